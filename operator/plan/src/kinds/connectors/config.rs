//! The config that Kafka Connect gets, and what is wrong with it before any request.

use std::collections::BTreeMap;

use super::{ManagedConnector, Workers};
use crate::Reason;
use crate::kinds::connect::SECRETS_DIRECTORY;
use crate::objects::verdict::Verdict;
use crate::rules::redact::literal_passwords;

/// A connector's config. It can contain passwords.
pub type Config = BTreeMap<String, String>;

/// The config key that marks a connector as a resource's. Unlike a status, it is written together with the connector.
pub const OWNER_KEY: &str = "ottla.owner";
const PLACEHOLDER: &str = "${secret:";

pub(super) fn owner(name: &str) -> String {
    format!("KafkaConnector/{name}")
}

/// A config value for workers that have their Secrets in `directory`.
pub fn with_secrets_in(directory: &str, value: &str) -> String {
    value.replace(&format!("{PLACEHOLDER}{SECRETS_DIRECTORY}/"), &format!("{PLACEHOLDER}{directory}/"))
}

/// The Secret and the key of each placeholder; `None` for a malformed one.
fn placeholders(value: &str) -> impl Iterator<Item = Option<(&str, &str)>> {
    value.split(PLACEHOLDER).skip(1).map(|rest| {
        let (path, key) = rest.split_once('}')?.0.split_once(':')?;
        let name = path.strip_prefix(SECRETS_DIRECTORY)?.strip_prefix('/')?.trim_end_matches('/');
        (!name.is_empty() && !name.contains('/') && !key.is_empty()).then_some((name, key))
    })
}

impl ManagedConnector {
    /// The config as Kafka Connect stores it.
    pub fn config(&self, workers: &Workers) -> Config {
        let derived = [
            ("name", self.name.clone()),
            ("connector.class", self.spec.class.clone()),
            ("tasks.max", self.spec.tasks_max.to_string()),
            (OWNER_KEY, owner(&self.name)),
        ];
        let given = self.spec.config.iter();
        given
            .map(|(key, value)| {
                (key.clone(), with_secrets_in(&workers.secrets_directory, &value.to_string()))
            })
            .chain(derived.map(|(key, value)| (key.to_owned(), value)))
            .collect()
    }

    /// Why the config must not be sent. A worker would use a placeholder that it cannot resolve as the value itself.
    pub fn config_problem(&self, workers: &Workers) -> Option<Verdict> {
        if let Some(violation) = self.spec.violations().first() {
            return Some(Verdict::refused(Reason::InvalidSpec, violation));
        }
        self.spec.config.iter().find_map(|(key, value)| {
            let value = value.to_string();
            let verdict = placeholders(&value).find_map(|it| self.placeholder_problem(it, workers))?;
            Some(Verdict { message: format!("spec.config.{key}: {}", verdict.message), ..verdict })
        })
    }

    fn placeholder_problem(&self, placeholder: Option<(&str, &str)>, workers: &Workers) -> Option<Verdict> {
        let connect = &self.spec.connect;
        let stalled = |message| Some(Verdict::stalled(Reason::InvalidPlaceholder, message));
        let Some((name, key)) = placeholder else {
            return stalled("write the placeholder as ${secret:/secrets/NAME:KEY}".to_owned());
        };

        match workers.secrets.get(name) {
            None => stalled(format!(
                "the workers cannot read Secret '{name}': add it to spec.secrets of KafkaConnect '{connect}'"
            )),
            Some(None) => Some(Verdict::reconciling(
                Reason::ConnectNotReady,
                format!(
                    "waiting until every worker has Secret '{name}': see the status of KafkaConnect '{connect}'"
                ),
            )),
            Some(Some(keys)) if keys.contains(key) => None,
            Some(Some(keys)) => stalled(format!(
                "Secret '{name}' has no key '{key}': add it, or use one of [{}]",
                keys.iter().take(20).cloned().collect::<Vec<_>>().join(", ")
            )),
        }
    }

    /// A warning for each key that names a provider which the workers lack. Some plugins resolve such text themselves.
    pub(super) fn unknown_providers(&self, workers: &Workers) -> Vec<String> {
        let warning = |(key, value): (&String, &api::ConfigValue)| {
            let value = value.to_string();
            let mut names =
                value.split("${").skip(1).filter_map(|rest| Some(rest.split_once('}')?.0.split_once(':')?.0));
            names.any(|name| name != "secret" && !workers.providers.contains(name)).then(|| {
                format!(
                    "spec.config.{key} has a placeholder of a provider that the workers lack, so it is passed on as text: \
                     for a Secret, write ${{secret:/secrets/NAME:KEY}}"
                )
            })
        };
        self.spec.config.iter().filter_map(warning).take(20).collect()
    }

    /// One warning for each key that has a password instead of a placeholder.
    pub(super) fn warnings(&self, password_keys: &[String]) -> Vec<String> {
        let literal = self.spec.config.iter().filter(|(key, value)| {
            !literal_passwords(key, &value.to_string(), password_keys.contains(key)).is_empty()
        });
        let warning = |(key, _)| {
            format!(
                "spec.config.{key} contains a password, which Kafka Connect stores in a topic as plain text: put it in a \
             Secret, and write ${{secret:/secrets/NAME:KEY}}"
            )
        };
        literal.take(20).map(warning).collect()
    }
}
