//! Subject names. `:.team:orders-value` is the subject `orders-value` in the context `.team`, which has ids of its own.

use crate::error::{ApiError, Result, code};

/// The context of a subject without a prefix.
pub const DEFAULT_CONTEXT: &str = ".";
/// The scope whose config and mode all contexts inherit.
pub const GLOBAL_SCOPE: &str = ":.__GLOBAL:";
/// As a prefix, it stands for all contexts.
const ANY_CONTEXT: &str = ":*:";
/// The longest subject.
pub const BYTES_MAX: usize = 1024;

/// The context and the rest of a name. The rest is empty in the name of a whole context.
pub fn split(subject: &str) -> (&str, &str) {
    match subject.strip_prefix(':').filter(|rest| rest.starts_with('.')) {
        Some(rest) => rest.split_once(':').unwrap_or((rest, "")),
        None => (DEFAULT_CONTEXT, subject),
    }
}

/// The name of a subject in a context, as it is stored.
pub fn join(context: &str, name: &str) -> String {
    if context == DEFAULT_CONTEXT { name.to_owned() } else { format!(":{context}:{name}") }
}

/// A name as it is stored. Without a context of its own, it is in `context`.
pub fn qualify(context: &str, subject: &str) -> String {
    let (own, name) = split(subject);
    join(if subject.starts_with(":.") { own } else { context }, name)
}

/// Whether a subject starts with the value of `subjectPrefix`.
pub fn has_prefix(subject: &str, prefix: &str) -> bool {
    let (context, name) = split(subject);
    match prefix.strip_prefix(ANY_CONTEXT) {
        Some(prefix) => name.starts_with(prefix),
        None => split(prefix).0 == context && name.starts_with(split(prefix).1),
    }
}

/// The topic of a subject `TOPIC-key` or `TOPIC-value` in the default context.
pub fn topic(subject: &str) -> Option<&str> {
    let topic = subject.strip_suffix("-value").or(subject.strip_suffix("-key"));
    topic.filter(|topic| model::validate_topic_name(topic).is_ok())
}

/// Fails for a name that cannot be written. `may_be_context` allows the name of a whole context.
pub fn validate(subject: &str, may_be_context: bool) -> Result<()> {
    let (_, name) = split(subject);
    let problem = if subject.len() > BYTES_MAX {
        format!("it is longer than {BYTES_MAX} bytes")
    } else if subject.chars().any(char::is_control) {
        "it has a control character".to_owned()
    } else if (name.is_empty() && !may_be_context)
        || ["__GLOBAL", "__EMPTY", "*"].contains(&name)
        || subject.starts_with(ANY_CONTEXT)
    {
        "the name is empty or reserved".to_owned()
    } else {
        return Ok(());
    };

    let shown = &subject[..subject.floor_char_boundary(100)];
    Err(ApiError::new(
        code::INVALID_SUBJECT,
        format!("The subject '{}' is not valid: {problem}", shown.escape_debug()),
    ))
}
