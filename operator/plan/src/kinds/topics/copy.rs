//! What a topic's spec leaves to the mirror link whose copy the topic is.

use std::collections::BTreeSet;

use super::{Change, changes};
use crate::objects::topic::Topic;

/// The starts of config keys that depend on the cluster. A link sets them only through its `configs.set`.
const LOCAL_KEYS: [&str; 3] = ["message.timestamp.", "min.insync.replicas", "unclean.leader.election.enable"];

/// The link that copies to a topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CopyOf {
    /// The link's id.
    pub link: String,
    /// Whether only the link can write to the topic and add partitions.
    pub is_read_only: bool,
    /// The keys of the link's `configs.set`; `None` if its spec is not known.
    pub link_configs: Option<BTreeSet<String>>,
}

impl CopyOf {
    /// Whether the link may have set this config.
    pub(super) fn may_set(&self, key: &str) -> bool {
        !LOCAL_KEYS.iter().any(|start| key.starts_with(start))
            || self.link_configs.as_ref().is_none_or(|keys| keys.contains(key))
    }

    /// `spec`, with the live value of everything that the link may have set. A config that the topic lacks is not the
    /// link's, so the spec still adds it.
    pub fn yielded(&self, spec: &Topic, live: &Topic) -> Topic {
        let mut topic =
            spec.with_live_values(live, |key| live.configs.contains_key(key) && self.may_set(key));
        if spec.requested_partitions().is_some_and(|count| self.is_read_only || count < live.partition_count)
        {
            topic.partition_count = live.partition_count;
        }
        topic
    }

    /// Describes what [`CopyOf::yielded`] leaves unapplied, if anything. `source` names where the spec comes from.
    pub fn unapplied(&self, spec: &Topic, live: &Topic, source: &str) -> Option<String> {
        let yielded = self.yielded(spec, live);
        let has = yielded.partition_count;
        let partitions = spec.requested_partitions().filter(|count| *count != has);
        let partitions = partitions.map(|count| format!("partitions is {has}, not {count}"));
        let configs = changes(&Topic { partition_count: has, ..spec.clone() }, &yielded).unwrap_or_default();
        let configs = configs.into_iter().filter_map(|change| match change {
            Change::Set { key, value, was } => Some(format!("{key} is {}, not {value}", was?)),
            Change::Reset { key, was } => Some(format!("{key}={was} is not in {source}")),
            Change::Grow { .. } | Change::Resize { .. } => None,
        });

        let differences: Vec<String> = partitions.into_iter().chain(configs).collect();
        let end = if self.is_read_only {
            "the topic is promoted or failed over"
        } else {
            "the link is deleted or excludes the topic"
        };

        (!differences.is_empty()).then(|| {
            format!(
                "the topic is a copy of mirror link '{}', and keeps these values at least until {end}: {}; to change a \
                 config before that, use spec.configs.set of the link",
                self.link,
                differences.join("; ")
            )
        })
    }
}
