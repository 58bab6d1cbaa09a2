//! The Java system properties in `KAFKA_OPTS`, which name the JAAS file and `krb5.conf`.

use std::collections::BTreeMap;

use security::Secret;

pub(crate) const QUOTES: [char; 2] = ['"', '\''];

pub(crate) fn from_process() -> String {
    std::env::var_os("KAFKA_OPTS").unwrap_or_default().to_string_lossy().into_owned()
}

/// The last value of each `-Dname=value`. As in Kafka's scripts, every space separates options.
pub(crate) fn system_properties(options: &str) -> BTreeMap<String, Secret> {
    options
        .split_whitespace()
        .filter_map(|option| option.trim_start_matches(QUOTES).strip_prefix("-D")?.split_once('='))
        .map(|(name, value)| (name.to_owned(), value.into()))
        .collect()
}
