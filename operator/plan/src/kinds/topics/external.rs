//! A `KafkaTopic` in an [external cluster](crate::rules::external), and its move to a `KafkaCluster`.
//!
//! Other clients create and delete topics there, so the finalizer proves nothing. A resource owns only the topic whose id
//! is in its status. The id comes from the response to its own CreateTopics request, or from an adoption.

use api::{Deletable, DriftMode, KafkaTopicStatus};
use jiff::{SignedDuration, Timestamp};
use model::Uuid;
use security::topic_policy::THROTTLE_KEYS;

use super::resource::describe;
use super::{Change, LiveTopic, ManagedTopic, TopicAction};
use crate::Reason;
use crate::objects::verdict::Verdict;
use crate::rules::external::{self, External};
use crate::rules::grants::Grants;

/// After this many reverts within the window, the operator leaves a topic to the other manager.
const REVERTS_MAX: usize = 3;
const REVERT_WINDOW: SignedDuration = SignedDuration::from_hours(1);

impl ManagedTopic {
    /// Why the spec cannot work in an external cluster, if it cannot.
    pub fn needs_ottla(&self) -> Option<Verdict> {
        let field = if self.spec.restore.is_some() {
            "spec.restore".to_owned()
        } else {
            format!("spec.config.{}", self.spec.config.keys().find(|key| key.starts_with("ottla."))?)
        };
        Some(external::needs_ottla(&field, &self.spec.cluster, "remove the field"))
    }

    /// [`Self::next`] for an external cluster.
    pub fn next_in(&self, cluster: &External, live: Option<&LiveTopic>, now: Timestamp) -> TopicAction {
        if cluster.is_observed() {
            return TopicAction::Refuse(self.observed(live));
        }
        if let Some(live) = live.filter(|live| self.status.topic_id.is_some() && !self.may_own(live)) {
            return TopicAction::Refuse(self.replaced(live));
        }

        let mut limited = self.clone();
        limited.has_finalizer &= self.status.topic_id.is_some();
        if let Some(live) = live {
            limited.status.inherited_config.extend(self.kept_configs(cluster, live));
        }

        let action = limited.next(live);
        let refusal = match &action {
            TopicAction::Create(_) => self.conflict("the topic created again", now),
            TopicAction::Change(changes, _) if !changes.is_empty() => {
                self.resize_impossible(changes).or_else(|| self.conflict(&describe(changes), now))
            }
            _ => None,
        };
        refusal.map_or(action, TopicAction::Refuse)
    }

    /// The verdict once the planned changes to `live` are made, if it keeps configs that the spec lacks.
    pub fn verdict_on_kept_configs(&self, cluster: &External, live: &LiveTopic) -> Option<Verdict> {
        let keys = self.kept_configs(cluster, live);
        let configs: Vec<String> =
            keys.iter().map(|key| format!("{key}={}", live.topic.configs[key])).collect();
        (!configs.is_empty()).then(|| external::not_deleted(&self.spec.cluster, Deletable::Configs, &configs))
    }

    /// `status.revertedAt` after a write at `now`. A write for a spec that was applied before is a revert.
    pub fn reverts_after_write(&self, now: Timestamp) -> Vec<String> {
        if !self.was_applied() {
            return Vec::new();
        }
        self.recent_reverts(now).into_iter().chain([now]).map(|time| time.to_string()).collect()
    }

    /// The id by which the topic of this deleted resource is deleted.
    ///
    /// # Errors
    /// Why the topic stays.
    pub fn id_to_delete(&self, live: Uuid) -> Result<Uuid, &'static str> {
        if live == Uuid::ZERO {
            return Err("the cluster reports no topic IDs, so the topic could be another client's");
        }
        if self.status.topic_id != Some(live.to_string()) {
            return Err("the topic of that name is not the one that this resource has created or adopted");
        }
        Ok(live)
    }

    /// The status with which the resource starts in the `KafkaCluster` whose topic is `live`.
    ///
    /// # Errors
    /// Why it cannot move yet.
    pub fn moved_status(
        &self,
        live: Option<&LiveTopic>,
        grants: &Grants,
    ) -> Result<KafkaTopicStatus, Verdict> {
        let name = self.topic_name();
        let Some(live) = live else {
            // An empty topic would keep a link from copying the records.
            return Err(self.move_pending(&format!(
                "it has the topic '{name}': copy it with a KafkaMirrorLink, or delete this resource and create it again \
                 to get an empty topic"
            )));
        };

        if let Some(copy) = live.copy_of.as_ref().filter(|copy| copy.is_read_only) {
            return Err(
                self.move_pending(&format!("mirror link '{}' has promoted the topic '{name}'", copy.link))
            );
        }
        // An external cluster beside this one is its administrator's. Any other proves nothing about this topic.
        let left = self.status.external_cluster.as_ref();
        if !self.may_adopt(grants) && left.is_none_or(|left| left.namespace != self.cluster_namespace()) {
            return Err(self.never_owned(grants));
        }
        if !self.spec.adopt {
            let message = format!(
                "set spec.adopt to true to move to the topic '{name}' of KafkaCluster '{}'",
                self.spec.cluster
            );
            return Err(Verdict::stalled(Reason::TopicExists, message));
        }

        Ok(KafkaTopicStatus {
            topic_id: Some(live.id.clone()),
            // The link has copied configs that the spec lacks, such as the old brokers' default retention. Resetting them
            // could delete records.
            inherited_config: self.unlisted_configs(live),
            // Drift that was only observed stays, as in any adoption.
            applied_generation: Some(self.generation),
            ..KafkaTopicStatus::default()
        })
    }

    /// Whether `live` is the resource's topic, or one that it adopts. Kafka before 2.8 has only the zero id.
    pub(super) fn may_own(&self, live: &LiveTopic) -> bool {
        match &self.status.topic_id {
            Some(id) => *id == live.id || *id == Uuid::ZERO.to_string(),
            None => self.spec.adopt,
        }
    }

    fn observed(&self, live: Option<&LiveTopic>) -> Verdict {
        let differences = match live {
            Some(live) => self.drift(&self.desired(Some(live)), &live.topic),
            None => Some(format!("the creation of the topic '{}'", self.topic_name())),
        };

        let mut verdict = external::observed(&self.spec.cluster, differences.as_slice());
        if live.is_some() && self.status.topic_id.is_none() && !self.spec.adopt {
            verdict.message += "; managing the topic also needs spec.adopt";
        }
        verdict
    }

    fn replaced(&self, live: &LiveTopic) -> Verdict {
        let message = format!(
            "the topic '{}' was deleted and created again with the ID {}, so this resource no longer changes or deletes \
             it: to manage the new topic, delete this resource and create it again with spec.adopt",
            self.topic_name(),
            live.id
        );
        Verdict::stalled(Reason::TopicReplaced, message)
    }

    /// The keys that would be reset if the cluster allowed it.
    fn kept_configs(&self, cluster: &External, live: &LiveTopic) -> Vec<String> {
        if cluster.spec.allows_deletion(Deletable::Configs) {
            return Vec::new();
        }
        self.unlisted_configs(live)
    }

    /// The keys of `live` that applying the spec would reset.
    fn unlisted_configs(&self, live: &LiveTopic) -> Vec<String> {
        let desired = self.desired(Some(live));
        let is_unlisted = |key: &&String| {
            !desired.configs.contains_key(*key)
                && !THROTTLE_KEYS.contains(&key.as_str())
                && self.spec.drift.mode_of(key) != DriftMode::Ignore
        };
        live.topic.configs.keys().filter(is_unlisted).cloned().collect()
    }

    fn resize_impossible(&self, changes: &[Change]) -> Option<Verdict> {
        let resize = changes.iter().find(|change| matches!(change, Change::Resize { .. }))?;
        let message = format!(
            "spec.replicas: the operator reassigns no partitions in {} '{}': use 'ottla reassign', or remove the field; \
             not applied: {}",
            external::KIND,
            self.spec.cluster,
            resize.describe("the resource")
        );
        Some(Verdict::stalled(Reason::NotPossible, message))
    }

    /// The verdict if `write` would be one revert too many.
    fn conflict(&self, write: &str, now: Timestamp) -> Option<Verdict> {
        let reverts = self.recent_reverts(now);
        if !self.was_applied() || reverts.len() < REVERTS_MAX {
            return None;
        }

        let message = format!(
            "another manager keeps changing the topic '{}', which was reverted {REVERTS_MAX} times within an hour: stop \
             that tool, or leave these settings to it with spec.drift; not applied until {} or until the spec changes: \
             {write}",
            self.topic_name(),
            reverts[0] + REVERT_WINDOW
        );
        Some(Verdict::stalled(Reason::ManagerConflict, message))
    }

    fn was_applied(&self) -> bool {
        self.status.topic_id.is_some() && self.status.applied_generation == Some(self.generation)
    }

    fn recent_reverts(&self, now: Timestamp) -> Vec<Timestamp> {
        let times = self.status.reverted_at.iter().filter_map(|time| time.parse().ok());
        times.filter(|time| now.duration_since(*time).abs() < REVERT_WINDOW).collect()
    }
}
