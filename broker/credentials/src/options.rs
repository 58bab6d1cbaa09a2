//! The security keys and JAAS options of a client's file, and which of them the login has used.
//!
//! An option that changes who logs in, or that tightens a check, is followed or refused. Any other that nothing has read
//! gets a warning.

#[cfg(test)]
mod tests;

use std::cell::RefCell;
use std::collections::BTreeSet;

use security::jaas::JaasEntry;

use crate::{KeyError, Lookup, given};

pub(crate) const JAAS: &str = "sasl.jaas.config";
pub(crate) const LOGIN_HANDLER: &str = "sasl.login.callback.handler.class";

pub(crate) const KAFKA_HANDLER: &str = "OAuthBearerLoginCallbackHandler";
pub(crate) const UNSECURED_HANDLER: &str = "OAuthBearerUnsecuredLoginCallbackHandler";
pub(crate) const STRIMZI_HANDLER: &str = "JaasClientOauthLoginCallbackHandler";
pub(crate) const AWS_HANDLER: &str = "IAMOAuthBearerLoginCallbackHandler";

/// The keys that name a class, with the classes whose behaviour is built in.
const CLASSES: [(&str, &[&str]); 3] = [
    ("sasl.login.class", &["DefaultLogin", "KerberosLogin", "OAuthBearerRefreshingLogin"]),
    (
        LOGIN_HANDLER,
        &[
            KAFKA_HANDLER,
            UNSECURED_HANDLER,
            STRIMZI_HANDLER,
            AWS_HANDLER,
            "AbstractLogin$DefaultLoginCallbackHandler",
        ],
    ),
    (
        "sasl.client.callback.handler.class",
        &[
            "SaslClientCallbackHandler",
            "KerberosClientCallbackHandler",
            "OAuthBearerSaslClientCallbackHandler",
            "IAMClientCallbackHandler",
            AWS_HANDLER,
        ],
    ),
];
/// The packages of those classes. A shaded package has a prefix.
const PACKAGES: [&str; 3] = ["org.apache.kafka.", "io.strimzi.kafka.oauth.", "software.amazon.msk."];

/// How the keys start that concern security. A file is often shared with applications, whose other keys are no mistake.
const SECURITY_PREFIXES: [&str; 9] = [
    "ssl.",
    "sasl.",
    "security.",
    "oauth.",
    "https.ca.",
    "enable.ssl.",
    "enable.sasl.",
    "ottla.ssl.",
    "config.providers",
];
/// How the names of JAAS options start. After a stray quote a part of a password looks like a name, so a warning shows
/// no other.
const OPTION_PREFIXES: [&str; 13] = [
    "oauth.",
    "ssl.",
    "sasl.",
    "ottla.",
    "aws",
    "client",
    "scope",
    "extension_",
    "unsecured",
    "use",
    "debug",
    "renewTGT",
    "serviceName",
];

/// A JAAS entry, the keys beside it and the process's environment.
pub(crate) struct Options<'a> {
    pub(crate) entry: &'a JaasEntry,
    pub(crate) lookup: Lookup<'a>,
    pub(crate) variable: Lookup<'a>,
    used: RefCell<BTreeSet<String>>,
}

impl<'a> Options<'a> {
    pub(crate) fn new(entry: &'a JaasEntry, lookup: Lookup<'a>, variable: Lookup<'a>) -> Self {
        Self { entry, lookup, variable, used: RefCell::default() }
    }

    /// The value of a key, unless it is empty.
    pub(crate) fn key(&self, key: &str) -> Option<String> {
        given(self.lookup, key)
    }

    /// The value of a JAAS option, which now counts as used.
    pub(crate) fn option(&self, name: &str) -> Option<&'a str> {
        self.accept(&[name]);
        self.entry.option(name)
    }

    /// The JAAS options whose names start with `prefix`, by the rest of the name. They now count as used.
    pub(crate) fn with_prefix(&self, prefix: &'a str) -> Vec<(&'a str, &'a str)> {
        let options = self.entry.with_prefix(prefix).map(|(name, value)| (name, value.expose()));
        let options: Vec<_> = options.collect();
        self.used.borrow_mut().extend(options.iter().map(|(name, _)| format!("{prefix}{name}")));
        options
    }

    /// Counts JAAS options as used.
    pub(crate) fn accept(&self, names: &[&str]) {
        self.used.borrow_mut().extend(names.iter().map(|name| (*name).to_owned()));
    }

    /// A warning for each JAAS option that was not used.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let used = self.used.borrow();
        let unused = self.entry.options.keys().filter(|name| !used.contains(*name));
        let warning = |name: &String| {
            if OPTION_PREFIXES.iter().any(|prefix| name.starts_with(prefix)) {
                format!("{JAAS}: the option {} has no effect on this login", name.escape_debug())
            } else {
                format!("{JAAS}: an unknown option has no effect; check the names and the quotes")
            }
        };
        unused.map(warning).collect()
    }
}

/// Whether a key that nothing has read deserves a warning.
pub(crate) fn concerns_security(key: &str) -> bool {
    SECURITY_PREFIXES.iter().any(|prefix| key.starts_with(prefix))
}

/// Refuses the classes that may log in as anybody.
pub(crate) fn check_classes(lookup: Lookup<'_>) -> Result<(), KeyError> {
    CLASSES.into_iter().try_for_each(|(key, known)| class(lookup, key, known).map(drop))
}

/// The known class that [`LOGIN_HANDLER`] names, if it is set.
pub(crate) fn login_handler(lookup: Lookup<'_>) -> Result<Option<&'static str>, KeyError> {
    let [_, (key, known), _] = CLASSES;
    class(lookup, key, known)
}

/// Which of the `known` classes `key` names, if it is set.
pub(crate) fn class(
    lookup: Lookup<'_>,
    key: &'static str,
    known: &[&'static str],
) -> Result<Option<&'static str>, KeyError> {
    let Some(class) = given(lookup, key) else { return Ok(None) };
    let name = class.rsplit('.').next().unwrap_or_default();
    let has_known_package = name == class || PACKAGES.iter().any(|package| class.contains(package));

    match known.iter().find(|known| **known == name) {
        Some(known) if has_known_package => Ok(Some(*known)),
        _ => Err(KeyError::new(
            key,
            format!("Java classes cannot be loaded; remove it, or use one of {}", known.join(", ")),
        )),
    }
}

/// Refuses each of librdkafka's keys that is set without any of the Java client's keys for the same purpose. Beside one
/// of those it is ignored, as in Java.
pub(crate) fn refuse_librdkafka_keys(
    lookup: Lookup<'_>,
    keys: &[&'static str],
    java_keys: &[&str],
) -> Result<(), KeyError> {
    if java_keys.iter().any(|key| given(lookup, key).is_some()) {
        return Ok(());
    }
    let Some(key) = keys.iter().copied().find(|key| given(lookup, key).is_some()) else { return Ok(()) };

    let reason = match java_keys.first() {
        Some(instead) => format!("is a key of librdkafka; this file takes the Java client's {instead}"),
        None => {
            "is a key of librdkafka whose check is not supported; remove it to connect without".to_owned()
        }
    };
    Err(KeyError::new(key, reason))
}
