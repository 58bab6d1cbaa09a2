//! The configs that a topic got from a restore or a mirror link. It keeps them until its spec names them, because the
//! reset of `cleanup.policy` or `retention.ms` would delete the records that came with them.
//!
//! The keys are taken from the topic when it is first seen after its restore, while it is a copy, and once more after the
//! link has let go of it. A key that appears at any other time is drift, and is reset.
//!
//! The list is recorded in Kafka under the topic's id, so it outlives a resource's status and name, and every recovery point
//! has it. The status has it too, which is all that brokers before 0.5.0 without a bucket allow.

use std::collections::{BTreeMap, BTreeSet};

use api::KafkaTopicStatus;
use security::topic_policy::THROTTLE_KEYS;
use serde::{Deserialize, Serialize};

use super::{CopyOf, LiveTopic, ManagedTopic};
use crate::objects::topic::Topic;
use crate::objects::verdict::Verdict;

/// How the keys of the entries among the resource owners begin. The topic's id follows, and the brokers delete the entry
/// with the topic.
pub const PREFIX: &str = "inherited-configs/";

/// The link state of a topic that a link copies to.
const COPYING: &str = "Copying";
/// The link state of a former copy that has no mirror mark, as in mode `MirrorMaker2`.
pub const UNLINKED: &str = "Unlinked";

/// The link state of a topic after its promotion or failover. `generation` tells a failback from an earlier switch.
pub fn switched(generation: u64) -> String {
    format!("Switched-{generation}")
}

/// What one topic has inherited. Kafka and backups keep this JSON, so fields may only be added.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct InheritedConfigs {
    /// The config keys that keep their values.
    pub keys: BTreeSet<String>,
    /// The topic's link state when keys were last taken from a link; `None` if that has never happened.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub link_state: Option<String>,
}

/// The recorded entries, by topic id.
pub type Recorded = BTreeMap<String, InheritedConfigs>;

/// Reads the entries with the [`PREFIX`] that the brokers store.
pub fn parse(stored: &BTreeMap<String, String>) -> Recorded {
    let entry = |(key, text): (&String, &String)| {
        Some((key.strip_prefix(PREFIX)?.to_owned(), serde_json::from_str(text).ok()?))
    };
    stored.iter().filter_map(entry).collect()
}

impl InheritedConfigs {
    /// Adds the keys that a link may have set since they were last taken. `ended` is the link state of a former copy.
    pub fn follow_link(&mut self, spec: &Topic, live: &Topic, copy: Option<&CopyOf>, ended: Option<&str>) {
        let unnamed = live.configs.keys().filter(|key| !spec.configs.contains_key(*key));
        let unnamed = unnamed.filter(|key| !THROTTLE_KEYS.contains(&key.as_str()));

        if let Some(copy) = copy {
            // The link also removes keys.
            self.keys.retain(|key| live.configs.contains_key(key));
            self.keys.extend(unnamed.filter(|key| copy.may_set(key)).cloned());
            self.link_state = Some(COPYING.to_owned());
        } else if let Some(state) = new_end(self.link_state.as_deref(), ended) {
            self.keys.extend(unnamed.cloned());
            self.link_state = Some(state.to_owned());
        }
    }

    /// The change that records this for a topic, unless it is `recorded` already.
    pub fn change(&self, topic_id: &str, recorded: &Recorded) -> Option<(String, Option<String>)> {
        let text = serde_json::to_string(self).expect("inherited configs serialize to JSON");
        (recorded.get(topic_id) != Some(self)).then(|| (format!("{PREFIX}{topic_id}"), Some(text)))
    }

    fn from_status(status: &KafkaTopicStatus) -> Self {
        Self {
            keys: status.inherited_config.iter().cloned().collect(),
            link_state: status.inherited_from_link.clone(),
        }
    }
}

/// The link state of a topic that is no copy, if a link has let go of it since the `stored` state.
fn new_end<'a>(stored: Option<&str>, ended: Option<&'a str>) -> Option<&'a str> {
    let was_copy = stored == Some(COPYING);
    ended.or(was_copy.then_some(UNLINKED)).filter(|state| stored != Some(state))
}

impl ManagedTopic {
    /// Whether neither the status nor Kafka says what `live` has inherited, so that its origin must be looked up.
    pub fn needs_origin(&self, live: &LiveTopic, recorded: &Recorded) -> bool {
        !self.knows(live) && !recorded.contains_key(&live.id)
    }

    /// Whether a link has let go of `live` since the status was written. `ended` is the link state of a former copy.
    pub fn has_left_link(&self, live: &LiveTopic, ended: Option<&str>) -> bool {
        live.copy_of.is_none() && new_end(self.status.inherited_from_link.as_deref(), ended).is_some()
    }

    /// `status`, which [`Self::plan_restore`] has planned, with what Kafka has recorded and what a link has set.
    pub fn with_inherited_configs(
        &self,
        status: KafkaTopicStatus,
        live: Option<&LiveTopic>,
        ended: Option<&str>,
        recorded: &Recorded,
    ) -> KafkaTopicStatus {
        let Some(live) = live else { return KafkaTopicStatus { inherited_from_link: None, ..status } };
        let spec = Topic::from(&self.spec);
        let entry = recorded.get(&live.id).cloned();

        let mut inherited = InheritedConfigs::from_status(&status);
        if self.knows(live) {
            // Either may be behind: the entry if it could not be written, the status if it is from a backup of Kubernetes.
            let entry = entry.unwrap_or_default();
            inherited.keys.extend(entry.keys.into_iter().filter(|key| !spec.configs.contains_key(key)));
            inherited.link_state = inherited.link_state.or(entry.link_state);
        } else {
            // The planned keys are those that the topic has now, among which may be drift and keys that have left Git.
            inherited = entry.unwrap_or(InheritedConfigs { link_state: None, ..inherited });
        }

        inherited.follow_link(&spec, &live.topic, live.copy_of.as_ref(), ended);
        KafkaTopicStatus {
            inherited_config: inherited.keys.into_iter().collect(),
            inherited_from_link: inherited.link_state,
            ..status
        }
    }

    /// The change that records what the status with `verdict` will list, if Kafka lacks that.
    pub fn inherited_configs_change(
        &self,
        verdict: &Verdict,
        live: &LiveTopic,
        recorded: &Recorded,
    ) -> Option<(String, Option<String>)> {
        let inherited = InheritedConfigs {
            keys: self.inherited_keys_after(verdict).into_iter().collect(),
            link_state: self.status.inherited_from_link.clone(),
        };

        // Even an empty list matters for a restored topic. Without it, the next resource would inherit its drift.
        let matters = inherited != InheritedConfigs::default()
            || self.status.restore.is_some()
            || recorded.contains_key(&live.id);
        if !self.has_finalizer || !matters {
            return None;
        }
        inherited.change(&live.id, recorded)
    }

    /// Adds to a verdict that the brokers have refused the record of the inherited configs.
    pub fn explain_unrecorded_configs(&self, verdict: &mut Verdict) {
        if self.inherited_keys().next().is_some() {
            verdict.message += "; only status.inheritedConfig lists its inherited configs, because the brokers refuse to \
                                record them: upgrade the brokers, or add those configs to spec.config";
        }
    }

    /// The inherited keys once `verdict` is reported. A key that the spec names is listed until its value is applied, so
    /// that reverting a refused value resets nothing.
    pub(super) fn inherited_keys_after(&self, verdict: &Verdict) -> Vec<String> {
        if verdict.health == crate::Health::Ready {
            self.inherited_keys().map(str::to_owned).collect()
        } else {
            self.status.inherited_config.clone()
        }
    }

    /// The config keys that keep their values, although the spec does not name them.
    pub(super) fn inherited_keys(&self) -> impl Iterator<Item = &str> {
        let keys = self.status.inherited_config.iter().map(String::as_str);
        keys.filter(|key| !self.spec.config.contains_key(*key))
    }

    /// Whether the status is about `live`.
    fn knows(&self, live: &LiveTopic) -> bool {
        self.status.topic_id.as_ref() == Some(&live.id)
    }
}

#[cfg(test)]
mod tests;
