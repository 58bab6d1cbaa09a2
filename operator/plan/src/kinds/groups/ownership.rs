//! Which resource may change a group's configs, and to what.
//!
//! `topicNamespaces` grants no group. It has no prefixes, so a namespace could have the rejected records of any group
//! copied into a topic of its own.

use super::{ConfigChanges, ManagedGroup, QUEUE_TOPIC_KEY};
use crate::Reason;
use crate::objects::verdict::{Approach, Verdict};
use crate::rules::grants::{Grants, has_prefix, quoted};
use crate::rules::managed::ClusterAvailability;
use crate::rules::recovery::{ADOPT, Inheritance};
use crate::rules::state_topics;

impl ManagedGroup {
    /// Why the cluster does not allow this resource to own its group, if it does not.
    pub fn denial(&self, grants: &Grants) -> Option<Verdict> {
        let kind = grants.kind();
        if self.is_granted_to(&self.namespace, grants) {
            return None;
        }

        let cluster = &self.spec.cluster;
        let message = match grants.prefixes(&self.namespace) {
            Some(prefixes) => format!(
                "the group '{}' is outside this namespace's grant in spec.userNamespaces of {kind} \
                 '{cluster}': use a spec.groupId that starts with {}",
                self.group_id(),
                quoted(prefixes)
            ),
            None => format!(
                "{kind} '{cluster}' in {} accepts no groups from this namespace: add it to \
                 spec.userNamespaces there",
                self.cluster_location()
            ),
        };
        Some(Verdict::stalled(Reason::NotGranted, message))
    }

    /// Why the spec's configs may not be applied. The resource keeps its group meanwhile.
    pub fn config_refusal(&self, grants: &Grants) -> Option<Verdict> {
        let kind = grants.kind();
        if let Some(violation) = self.spec.violations().first() {
            return Some(Verdict::refused(Reason::InvalidSpec, violation));
        }

        let topic = self.dead_letter_topic()?;
        if let Err(error) = model::validate_topic_name(&topic) {
            return Some(Verdict::stalled(
                Reason::InvalidSpec,
                format!("spec.config.{QUEUE_TOPIC_KEY}: {error}"),
            ));
        }
        if let Some(contents) = state_topics::contents(&topic) {
            let message = format!(
                "spec.config.{QUEUE_TOPIC_KEY}: the topic '{topic}' holds {contents}: use another one"
            );
            return Some(Verdict::stalled(Reason::TopicProtected, message));
        }

        // The brokers check only the operator's permissions on the topic.
        let prefixes = grants.prefixes(&self.namespace).unwrap_or_default();
        if !self.is_foreign() || has_prefix(&topic, prefixes) {
            return None;
        }
        let message = format!(
            "spec.config.{QUEUE_TOPIC_KEY}: the topic '{topic}' is outside this namespace's grant in \
             spec.userNamespaces of {kind} '{}', which allows {}: use such a name, or add a prefix there that \
             starts with 'dlq.' and covers only this namespace's queues",
            self.spec.cluster,
            quoted(prefixes)
        );
        Some(Verdict::stalled(Reason::NotGranted, message))
    }

    /// Why a new resource may not make these changes: they reset configs that were set by other means.
    pub fn adoption_refusal(&self, changes: &ConfigChanges, inheritance: &Inheritance) -> Option<Verdict> {
        if self.is_owner() || self.adopts() || inheritance.ownership(self).is_some() {
            return None;
        }

        let reset =
            Vec::from_iter(changes.iter().filter(|(_, value)| value.is_none()).map(|(key, _)| key.as_str()));
        if reset.is_empty() {
            return None;
        }
        let message = format!(
            "the group '{}' has configs that spec.config lacks ({}): add them, or annotate this resource with \
             {ADOPT}=true to reset them",
            self.group_id(),
            reset.join(", ")
        );
        Some(Verdict::stalled(Reason::GroupHasConfigs, message))
    }

    /// Whether the resource would claim a group that a resource in `namespace` may declare too.
    pub fn needs_namespace(&self, namespace: &str, grants: &Grants) -> bool {
        !self.is_owner() && self.is_granted_to(namespace, grants)
    }

    /// The first step. `rivals` are the cluster's other resources with the same group. It belongs to the one that has
    /// applied its configs, or else to the oldest.
    pub fn approach(
        &self,
        cluster: ClusterAvailability,
        denial: Option<Verdict>,
        rivals: &[&Self],
    ) -> Approach {
        if self.is_deleting {
            return Approach::Skip;
        }
        if let Some(denial) = denial {
            return Approach::Report(denial);
        }

        let first = rivals.iter().filter(|rival| !rival.is_deleting).min_by_key(|rival| rival.precedence());
        if let Some(first) = first
            && first.precedence() < self.precedence()
        {
            let message = format!(
                "KafkaGroup '{}' already claims the group '{}': change that resource instead, or delete it",
                self.name_of(first),
                self.group_id()
            );
            return Approach::Report(Verdict::stalled(Reason::GroupConfigsTaken, message));
        }
        self.approach_cluster(cluster)
    }

    pub(crate) fn is_owner(&self) -> bool {
        self.status.group_id.as_deref() == Some(self.group_id())
    }

    pub(crate) fn adopts(&self) -> bool {
        self.request.as_deref() == Some("true")
    }

    fn is_granted_to(&self, namespace: &str, grants: &Grants) -> bool {
        namespace == self.cluster_namespace()
            || grants.prefixes(namespace).is_some_and(|prefixes| has_prefix(self.group_id(), prefixes))
    }

    /// Of several resources for one group, the smallest comes first.
    fn precedence(&self) -> (bool, i64, &str, &str) {
        (!self.is_owner(), self.created_at, &self.namespace, &self.name)
    }
}
