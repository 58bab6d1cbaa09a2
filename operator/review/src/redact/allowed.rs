//! The allow-lists: which values of free-form fields a report keeps.

use controller::config::{broker_key_of_name, group_key, topic_key};
use serde_json::Value;
use server::config::OWN_KEYS;

/// Keys of Connect's workers and connectors.
const CONNECT_KEYS: &[&str] = &[
    "connector.class",
    "errors.deadletterqueue.topic.name",
    "errors.tolerance",
    "exactly.once.source.support",
    "group.id",
    "header.converter",
    "key.converter",
    "name",
    "predicates",
    "topic",
    "topic.prefix",
    "topics",
    "topics.regex",
    "transforms",
    "value.converter",
];
/// The endings of keys whose numbers are quantities, and not PINs.
const QUANTITY_ENDINGS: &[&str] =
    &[".bytes", ".factor", ".max", ".ms", ".partitions", ".port", ".records", ".retries", ".size"];
const VARIABLES: &[&str] = &[
    "KAFKA_HEAP_OPTS",
    "OTTLA_BOOTSTRAP",
    "OTTLA_COMMAND_CONFIG",
    "OTTLA_DATA_DIR",
    "OTTLA_IMAGE",
    "OTTLA_LOG",
    "OTTLA_LOG_FORMAT",
    "OTTLA_NAMESPACES",
    "OTTLA_PRE_STOP_SECONDS",
    "RUST_BACKTRACE",
    "RUST_LOG",
    "TZ",
];
const ANNOTATION_PREFIXES: &[&str] = &[
    "deployment.kubernetes.io/",
    "meta.helm.sh/",
    "ottla.dev/",
    "pv.kubernetes.io/",
    "volume.kubernetes.io/",
];
/// The words that mark an annotation as a digest. It is hidden, because the digest of a password
/// would let a reader test guesses.
const DIGEST_WORDS: &[&str] = &["checked", "checksum", "digest", "hash", "ottla.dev/revision"];

/// Whether a container or a probe runs one of Ottla's programs, which take no secret as an argument and log none.
pub fn runs_ottla(container: &Value) -> bool {
    let program = container["command"][0].as_str().and_then(|path| path.rsplit('/').next());
    program.is_some_and(|name| name == "ottla" || name.starts_with("ottla-"))
}

pub(super) fn is_config_allowed(key: &str, value: &str) -> bool {
    if let Some(known) = broker_key_of_name(key).or_else(|| topic_key(key)).or_else(|| group_key(key)) {
        return !known.is_sensitive();
    }

    let is_quantity =
        value.parse::<i64>().is_ok() && QUANTITY_ENDINGS.iter().any(|ending| key.ends_with(ending));
    let is_own = OWN_KEYS.iter().any(|own| own.name == key);
    is_quantity || is_own || CONNECT_KEYS.contains(&key) || matches!(value, "" | "true" | "false")
}

pub(super) fn is_variable_allowed(name: &str, value: &str) -> bool {
    VARIABLES.contains(&name) || matches!(value, "" | "true" | "false")
}

pub(super) fn is_annotation_allowed(name: &str) -> bool {
    ANNOTATION_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
        && !DIGEST_WORDS.iter().any(|word| name.contains(word))
}
