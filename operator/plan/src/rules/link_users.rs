//! The names that are reserved for the users of mirror links.
//!
//! A link's principal is `ottla-mirror-<the link's UID>-<side>`. The `KafkaUser` and its Secret have that name too,
//! followed by `.<the link's namespace>`.

/// What the principal of every link starts with.
pub(crate) const PREFIX: &str = "ottla-mirror-";

const UID_LENGTH: usize = 36;

/// Whether only a link may have this user name.
pub(crate) fn is_link_principal(name: &str) -> bool {
    let rest = name.strip_prefix(PREFIX);
    let uid = rest.and_then(|rest| rest.strip_suffix("-source").or_else(|| rest.strip_suffix("-target")));
    uid.is_some_and(|uid| {
        uid.len() == UID_LENGTH && uid.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-')
    })
}

/// The namespace of the link whose `KafkaUser` has this name.
pub(crate) fn link_namespace(name: &str) -> Option<&str> {
    name.split_once('.').filter(|(name, _)| is_link_principal(name)).map(|(_, namespace)| namespace)
}
