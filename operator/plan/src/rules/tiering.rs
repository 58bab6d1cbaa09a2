//! When a topic may turn tiered storage on and off.

use std::collections::BTreeMap;

use api::{KafkaClusterSpec, RemoteStorage, Violation};

use crate::Reason;
use crate::objects::topic::Topic;
use crate::objects::verdict::Verdict;

pub(crate) const ENABLE: &str = "remote.storage.enable";
pub(crate) const COPY_DISABLE: &str = "remote.log.copy.disable";
pub(crate) const DELETE_ON_DISABLE: &str = "remote.log.delete.on.disable";

/// Whether a cluster can have tiered topics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tiering {
    /// Its spec has no bucket.
    #[default]
    NoBucket,
    /// Its feature is off, and the spec does not change that.
    Disabled,
    /// Its feature is about to be on, or is not known.
    Pending,
    /// It can.
    Enabled,
}

impl Tiering {
    /// `level` is that of the feature, if it is known.
    pub fn from_spec(spec: &KafkaClusterSpec, level: Option<i16>) -> Self {
        match (level, spec.features.get(RemoteStorage::FEATURE)) {
            (Some(1..), _) => Self::Enabled,
            _ if spec.remote_storage.is_none() => Self::NoBucket,
            (None, _) | (_, Some(1..)) => Self::Pending,
            _ => Self::Disabled,
        }
    }

    /// Why the cluster with this name cannot have a topic, if that is tiered.
    pub fn refusal(self, topic: &Topic, cluster: &str) -> Option<Verdict> {
        let reason = Reason::RemoteStorageNotEnabled;
        let feature = RemoteStorage::FEATURE;
        let needs = |what: &str| {
            Verdict::stalled(reason, format!("{ENABLE} needs {what} of KafkaCluster '{cluster}'"))
        };

        match self {
            _ if !is_tiered(&topic.configs) => None,
            Self::Enabled => None,
            Self::NoBucket => Some(needs("a bucket: set spec.remoteStorage")),
            Self::Disabled => Some(needs(&format!("its feature: set {feature}: 2 in spec.features"))),
            Self::Pending => Some(Verdict::reconciling(
                reason,
                format!("waiting for KafkaCluster '{cluster}' to raise {feature}"),
            )),
        }
    }
}

/// Whether a topic with these configs is tiered.
pub fn is_tiered(configs: &BTreeMap<String, String>) -> bool {
    is_true(configs, ENABLE)
}

pub(crate) fn is_true(configs: &BTreeMap<String, String>, key: &str) -> bool {
    configs.get(key).is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
}

/// Turning it off deletes records, so the spec must say both. A removed line is never enough.
pub(crate) fn check_disabling(desired: &Topic, live: &Topic) -> Result<(), Violation> {
    let is_confirmed = desired.configs.contains_key(ENABLE) && is_true(&desired.configs, DELETE_ON_DISABLE);
    if !is_tiered(&live.configs) || is_tiered(&desired.configs) || is_confirmed {
        return Ok(());
    }
    let message = format!(
        "the topic is tiered, and turning that off deletes the records that are only in the bucket: set {ENABLE}: \
         true to keep them, or set it to false with {DELETE_ON_DISABLE}: true to delete them"
    );
    Err(Violation { path: "spec.config".to_owned(), message })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kinds::topics::{Risk, changes, risks};

    fn topic(configs: &[(&str, &str)]) -> Topic {
        let configs = configs.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect();
        Topic { configs, ..Topic::default() }
    }

    #[test]
    fn only_both_keys_turn_it_off() {
        let on = (ENABLE, "True");
        let off = (ENABLE, "false");
        let delete = (DELETE_ON_DISABLE, "true");
        for live in [topic(&[on]), topic(&[on, delete])] {
            for desired in [topic(&[]), topic(&[off]), topic(&[delete])] {
                assert!(changes(&desired, &live).unwrap_err().message.contains("only in the bucket"));
            }
            assert!(changes(&topic(&[off, delete]), &live).is_ok());
        }

        assert_eq!(changes(&topic(&[]), &topic(&[off, delete])).unwrap().len(), 2);
        assert_eq!(risks(1, 1, &topic(&[off, delete]).configs), [Risk::DeletesRemoteRecords]);
        assert_eq!(risks(1, 1, &topic(&[on, (COPY_DISABLE, "true")]).configs), [Risk::NoUploads]);
    }

    #[test]
    fn a_tiered_topic_names_what_its_cluster_lacks() {
        let tiered = topic(&[(ENABLE, "true")]);
        for (tiering, says) in [
            (Tiering::NoBucket, "spec.remoteStorage"),
            (Tiering::Disabled, "spec.features"),
            (Tiering::Pending, "waiting"),
        ] {
            assert!(tiering.refusal(&tiered, "demo").unwrap().message.contains(says));
            assert!(tiering.refusal(&topic(&[]), "demo").is_none());
        }
        assert!(Tiering::Enabled.refusal(&tiered, "demo").is_none());
    }
}
