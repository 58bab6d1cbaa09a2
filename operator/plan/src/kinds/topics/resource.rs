//! The plan for one `KafkaTopic`: which resource owns the topic, what blocks it, and its status.
//!
//! A resource owns its topic while it has the [`FINALIZER`]. The finalizer is added before the topic is created, and only
//! if Kafka has no topic of that name or the resource [may take it](super::adoption). It is removed when the resource is
//! deleted, and after its topic under `deletionPolicy: Delete`. So the operator can be killed between any two steps: a
//! resource with the finalizer continues, and one without it has changed nothing yet.
//!
//! `kubectl replace` drops the finalizer but not the status. A resource whose status has the id of the topic in Kafka
//! therefore gets the finalizer back.

use api::{Condition, DeletionPolicy, DriftMode, KafkaTopicSpec, KafkaTopicStatus, Violation};

use super::{Change, CopyOf, Risk, changes};
use crate::Health;
use crate::Reason;
use crate::objects::outage::Outage;
use crate::objects::topic::Topic;
use crate::objects::verdict::{Approach, ResourceEvent, Verdict};
use crate::rules::grants::{Grants, has_prefix, quoted};
use crate::rules::managed::{ClusterAvailability, Managed, ManagedSpec, ManagedStatus};
use crate::rules::state_topics::StateTopics;

/// The finalizer of a resource that owns its topic.
pub const FINALIZER: &str = "ottla.dev/topic";

/// A `KafkaTopic` resource.
pub type ManagedTopic = Managed<KafkaTopicSpec, KafkaTopicStatus>;

impl ManagedSpec for KafkaTopicSpec {
    fn cluster(&self) -> &str {
        &self.cluster
    }

    fn cluster_namespace(&self) -> Option<&str> {
        self.cluster_namespace.as_deref()
    }
}

impl ManagedStatus for KafkaTopicStatus {
    fn observed_generation(&self) -> i64 {
        self.observed_generation
    }

    fn conditions(&self) -> &[Condition] {
        &self.conditions
    }

    fn external_cluster(&self) -> Option<&api::ExternalBinding> {
        self.external_cluster.as_deref()
    }
}

/// A topic in Kafka.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LiveTopic {
    /// Its id.
    pub id: String,
    /// Its partitions, replication factor and configs.
    pub topic: Topic,
    /// The mirror link that copies to it.
    pub copy_of: Option<CopyOf>,
}

/// What to do about a resource once its topic has been read from Kafka.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TopicAction {
    /// Change nothing. The text describes drift that is reported but not corrected.
    Keep(Option<String>),
    /// Add the finalizer, then create the topic.
    Create(Option<ResourceEvent>),
    /// Add the finalizer, then make these changes.
    Change(Vec<Change>, Option<ResourceEvent>),
    /// Change nothing, and report why.
    Refuse(Verdict),
}

/// The verdict on a topic that matches its spec.
pub fn ready() -> Verdict {
    Verdict::ready("the topic matches its spec")
}

/// The verdict on a topic whose drift is reported but not corrected.
pub fn drifted(changes: &str) -> Verdict {
    let message = format!(
        "the topic differs from its spec and is left unchanged because of spec.drift; not applied: {changes}"
    );
    Verdict { health: Health::Ready, reason: Reason::Drift, message }
}

impl ManagedTopic {
    /// The topic's name in Kafka.
    pub fn topic_name(&self) -> &str {
        self.spec.topic_name.as_ref().unwrap_or(&self.name)
    }

    /// Why the cluster does not allow this resource, if it does not.
    pub fn denial(&self, grants: &Grants) -> Option<Verdict> {
        if let Some(denial) = self.missing_grant(grants) {
            return Some(denial);
        }

        StateTopics::for_cluster(grants).get(self.topic_name())?.denial(self)
    }

    fn missing_grant(&self, grants: &Grants) -> Option<Verdict> {
        let kind = grants.kind();
        let is_listed = |granted: &String| granted == "*" || *granted == self.namespace;
        if !self.is_foreign() {
            return None;
        }

        if let Some(prefixes) = grants.prefixes(&self.namespace) {
            return (!has_prefix(self.topic_name(), prefixes)).then(|| {
                let message = format!(
                    "the topic '{}' is outside this namespace's grant in spec.userNamespaces of {kind} '{}': \
                     use a name that starts with {}",
                    self.topic_name(),
                    self.spec.cluster,
                    quoted(prefixes)
                );
                Verdict::stalled(Reason::NotGranted, message)
            });
        }

        if grants.topic_namespaces.iter().any(is_listed) {
            return None;
        }

        let message = format!(
            "{kind} '{}' in {} accepts no topics from this namespace: add it to spec.topicNamespaces there",
            self.spec.cluster,
            self.cluster_location()
        );
        Some(Verdict::stalled(Reason::NotGranted, message))
    }

    /// Whether the resource would delete or adopt a topic that a resource in `namespace` may declare too.
    pub fn needs_namespace(&self, namespace: &str, grants: &Grants) -> bool {
        let mut rival = Self { namespace: namespace.to_owned(), ..self.clone() };
        rival.spec.cluster_namespace = Some(self.cluster_namespace().to_owned());
        (self.is_deleting || self.spec.adopt && !self.has_finalizer) && rival.denial(grants).is_none()
    }

    /// The verdict that replaces `verdict`, or else the stored one, while clients cannot use the topic. A verdict about the
    /// resource itself stays.
    pub fn during_outage(&self, outage: &Outage, verdict: Option<&Verdict>) -> Option<Verdict> {
        let is_replaced = verdict.map_or(self.is_ready(), |verdict| {
            let is_effect = matches!(verdict.reason, Reason::NoLeader | Reason::ClusterNotReady);
            verdict.health == Health::Ready || is_effect && self.status.topic_id.is_some()
        });
        (is_replaced && !self.is_deleting && outage.affects(self.topic_name())).then(|| {
            let message = format!(
                "clients cannot read or write some partitions of the topic: see the condition Available of \
                 KafkaCluster '{}'",
                self.spec.cluster
            );
            Verdict::reconciling(Reason::TopicUnavailable, message)
        })
    }

    /// The first step. `rivals` are the cluster's other resources whose topic names conflict with this one's. The name
    /// belongs to the owner among them, or else to the oldest.
    pub fn approach<'a>(
        &self,
        cluster: ClusterAvailability,
        denial: Option<Verdict>,
        rivals: impl IntoIterator<Item = &'a ManagedTopic>,
    ) -> Approach {
        let mut rivals = rivals.into_iter();
        if self.is_deleting {
            // A rival that is being deleted counts too: a rename that is reverted at once deletes both resources.
            let is_successor = |rival: &ManagedTopic| rival.topic_name() == self.topic_name();
            return self.approach_deletion(cluster, denial.is_some(), rivals.any(is_successor));
        }

        if let Some(denial) = denial {
            return Approach::Report(denial);
        }

        let first = rivals
            .filter(|rival| rival.has_finalizer || !rival.is_deleting && !rival.is_refused_as_harmful())
            .min_by_key(|rival| rival.precedence());
        match first.filter(|rival| rival.precedence() < self.precedence()) {
            Some(rival) => Approach::Report(self.taken_by(rival)),
            None => self.approach_cluster(cluster),
        }
    }

    /// Whether its topic holds state, and was protected from it. It must not keep the topic from the owner's resource.
    fn is_refused_as_harmful(&self) -> bool {
        self.status.conditions.iter().any(|condition| condition.reason == Reason::TopicProtected.as_str())
    }

    fn approach_deletion(
        &self,
        cluster: ClusterAvailability,
        is_denied: bool,
        has_successor: bool,
    ) -> Approach {
        let name = &self.spec.cluster;
        if !self.has_finalizer {
            return Approach::Skip;
        }
        match cluster {
            ClusterAvailability::Unknown => Approach::Skip,
            // This only cancels the restore. No client has seen its topic, so there is nothing to retain.
            ClusterAvailability::Reachable if self.is_restoring() => Approach::Delete,
            _ if self.spec.deletion_policy == DeletionPolicy::Retain => {
                Approach::Release("spec.deletionPolicy is Retain".to_owned())
            }
            _ if is_denied => Approach::Release(format!(
                "KafkaCluster '{name}' does not accept this topic from this namespace"
            )),
            ClusterAvailability::Missing => Approach::Release(format!("there is no KafkaCluster '{name}'")),
            ClusterAvailability::Deleting => {
                Approach::Release(format!("KafkaCluster '{name}' is being deleted"))
            }
            _ if has_successor => Approach::Release("another KafkaTopic declares the same topic".to_owned()),
            ClusterAvailability::Reachable => Approach::Delete,
            ClusterAvailability::Stopped => Approach::Report(self.stopped()),
            ClusterAvailability::Unreachable => Approach::Report(Verdict::reconciling(
                Reason::ClusterNotReady,
                format!(
                    "the topic will be deleted once the brokers of {} '{name}' respond",
                    self.cluster_kind()
                ),
            )),
        }
    }

    /// The verdict on a deleted resource whose topic is kept until `due`. A GitOps tool may be about to delete its
    /// cluster too, or to create it under another name.
    pub fn deletion_delayed(&self, due: jiff::Timestamp) -> Verdict {
        let message = format!(
            "the topic '{}' and its records will be deleted at {due}; to keep them, set spec.deletionPolicy to Retain",
            self.topic_name()
        );
        Verdict::reconciling(Reason::DeletionDelayed, message)
    }

    /// Of several resources for one topic name, the smallest comes first.
    fn precedence(&self) -> (bool, bool, i64, &str, &str) {
        (!self.has_finalizer, self.status.topic_id.is_none(), self.created_at, &self.namespace, &self.name)
    }

    fn taken_by(&self, rival: &ManagedTopic) -> Verdict {
        let topic = self.topic_name();
        let theirs = rival.topic_name();
        let name = self.name_of(rival);
        if topic == theirs && rival.is_deleting {
            let message =
                format!("waiting for the deleted KafkaTopic '{name}' to release the topic '{topic}'");
            return Verdict::reconciling(Reason::TopicTaken, message);
        }

        if topic == theirs {
            let message = format!(
                "KafkaTopic '{name}' already claims the topic '{topic}': change that resource instead, or give this \
                 one another spec.topicName"
            );
            return Verdict::stalled(Reason::TopicTaken, message);
        }

        let message = format!(
            "'{topic}' and the topic '{theirs}' of KafkaTopic '{name}' differ only in '.' and '_', which Kafka \
             does not allow: rename one of them"
        );
        Verdict::stalled(Reason::NameCollides, message)
    }

    /// The desired state. If the spec has no partition count, a lost topic gets the one that it had.
    pub fn desired(&self, live: Option<&LiveTopic>) -> Topic {
        let desired = self.yielded(live);
        let former = self.status.partitions.filter(|_| live.is_none());
        let partition_count = desired.requested_partitions().or(former).unwrap_or(desired.partition_count);
        Topic { partition_count, ..desired }
    }

    /// The spec with the inherited configs, and without what it leaves to a mirror link.
    fn yielded(&self, live: Option<&LiveTopic>) -> Topic {
        let mut spec = Topic::from(&self.spec);
        if let Some(live) = live {
            spec = spec
                .with_live_values(&live.topic, |key| self.inherited_keys().any(|inherited| inherited == key));
        }

        match live {
            Some(LiveTopic { topic, copy_of: Some(copy), .. }) => copy.yielded(&spec, topic),
            _ => spec,
        }
    }

    /// The verdict once the planned changes to `live` are made, if it is the copy of a mirror link.
    pub fn verdict_on_copy(&self, live: &LiveTopic) -> Option<Verdict> {
        let copy = live.copy_of.as_ref()?;
        let is_ignored = |key: &str| self.spec.drift.mode_of(key) == DriftMode::Ignore;
        let spec = Topic::from(&self.spec).with_live_values(&live.topic, is_ignored);
        Some(match copy.unapplied(&spec, &live.topic, "the resource") {
            Some(message) => Verdict { health: Health::Ready, reason: Reason::ManagedByLink, message },
            None => Verdict::ready(format!(
                "the topic matches its spec, and is a copy of mirror link '{}'",
                copy.link
            )),
        })
    }

    /// Adds `risks` to the message of `verdict`, whose health and reason stay. Returns a warning event unless the stored
    /// status has reported them.
    pub fn warn(&self, verdict: &mut Verdict, risks: &[Risk]) -> Option<ResourceEvent> {
        let mut texts: Vec<String> = risks.iter().map(Risk::to_string).collect();
        for text in &texts {
            verdict.message += &format!("; warning: {text}");
        }
        texts.retain(|text| !self.status.conditions.iter().any(|one| one.message.contains(text)));
        (!texts.is_empty()).then(|| ResourceEvent {
            is_warning: true,
            reason: Reason::RiskySettings,
            note: format!("topic '{}': {}", self.topic_name(), texts.join("; ")),
        })
    }

    /// The event for changes to a topic that has matched this spec before.
    fn drift_event(&self, live: &LiveTopic, changes: &[Change]) -> Option<ResourceEvent> {
        let name = self.topic_name();
        let was_yielding =
            self.status.conditions.iter().any(|one| one.reason == Reason::ManagedByLink.as_str());
        let is_of_link = |change: &Change| match (change, &live.copy_of) {
            (Change::Set { key, .. }, Some(copy)) => copy.may_set(key),
            _ => false,
        };

        if was_yielding && live.copy_of.is_none() {
            let note = format!(
                "topic '{name}' is no longer a mirror link's copy; applying its spec: {}",
                describe(changes)
            );
            return Some(ResourceEvent { is_warning: false, reason: Reason::Adopted, note });
        }

        (self.is_ready() && !changes.iter().all(is_of_link)).then(|| ResourceEvent {
            is_warning: true,
            reason: Reason::Drift,
            note: format!(
                "topic '{name}' was changed directly in Kafka; restoring its spec: {}",
                describe(changes)
            ),
        })
    }

    /// The verdict on a request that Kafka rejected while `ready` of the spec's `desired` brokers were ready.
    pub fn refused(&self, violation: &Violation, ready: usize, desired: usize) -> Verdict {
        let fits =
            self.spec.replicas.is_none_or(|replicas| usize::try_from(replicas).is_ok_and(|it| it <= desired));
        if violation.path != "spec.replicas" || !fits || ready >= desired {
            return Verdict::refused(Reason::KafkaRefuses, violation);
        }
        let message = format!(
            "waiting for the brokers of KafkaCluster '{}' to register: {ready} of {desired} are ready, too few for the \
             topic's replicas",
            self.spec.cluster
        );
        Verdict::reconciling(Reason::ClusterNotReady, message)
    }

    /// Whether the resource is the owner of `live` already.
    pub(super) fn owns(&self, live: &LiveTopic) -> bool {
        self.has_finalizer || self.status.topic_id.as_ref() == Some(&live.id)
    }

    /// The second step. `live` is the topic in Kafka, if it exists.
    pub fn next(&self, live: Option<&LiveTopic>) -> TopicAction {
        let name = self.topic_name();
        let Some(live) = live else {
            return TopicAction::Create(self.status.topic_id.as_ref().map(|id| ResourceEvent {
                is_warning: true,
                reason: Reason::TopicLost,
                note: format!(
                    "topic '{name}' (ID {id}) was deleted directly in Kafka, and a new, empty one has been created"
                ),
            }));
        };

        let is_owner = self.owns(live);
        if !is_owner && !self.spec.adopt {
            let message = format!(
                "Kafka has a topic '{name}' that this resource did not create: set spec.adopt to true to adopt it \
                 with this spec, or use another spec.topicName"
            );
            return TopicAction::Refuse(Verdict::stalled(Reason::TopicExists, message));
        }

        let known_id = self.status.topic_id.as_ref();
        let keeps_live_value = |key: &str| match self.spec.drift.mode_of(key) {
            DriftMode::Enforce => false,
            // Each generation of the spec is applied once, except to a topic that is being adopted.
            DriftMode::Observe => {
                self.status.applied_generation == Some(self.generation) || known_id.is_none()
            }
            DriftMode::Ignore => true,
        };

        let desired = self.yielded(Some(live));
        let changes = match changes(&desired.with_live_values(&live.topic, keeps_live_value), &live.topic) {
            Ok(changes) => changes,
            Err(refused) => return TopicAction::Refuse(Verdict::refused(Reason::NotPossible, &refused)),
        };

        if !is_owner {
            let note = format!("topic '{name}' already existed in Kafka and is now managed by this resource");
            TopicAction::Change(
                changes,
                Some(ResourceEvent { is_warning: false, reason: Reason::Adopted, note }),
            )
        } else if known_id.is_some_and(|known_id| *known_id != live.id) {
            let how = match &live.copy_of {
                Some(copy) => format!("as a copy of mirror link '{}'", copy.link),
                None => "directly in Kafka".to_owned(),
            };
            let note =
                format!("topic '{name}' was deleted and recreated {how}; its earlier records are lost");
            TopicAction::Change(
                changes,
                Some(ResourceEvent { is_warning: true, reason: Reason::TopicReplaced, note }),
            )
        } else if changes.is_empty() && !self.has_finalizer {
            TopicAction::Change(changes, None)
        } else if changes.is_empty() {
            TopicAction::Keep(self.drift(&desired, &live.topic))
        } else {
            let event = self.drift_event(live, &changes);
            TopicAction::Change(changes, event)
        }
    }

    /// Describes the differences from the spec that are not ignored.
    pub(super) fn drift(&self, desired: &Topic, live: &Topic) -> Option<String> {
        let is_ignored = |key: &str| self.spec.drift.mode_of(key) == DriftMode::Ignore;
        match changes(&desired.with_live_values(live, is_ignored), live) {
            Ok(changes) => (!changes.is_empty()).then(|| describe(&changes)),
            Err(impossible) => Some(impossible.to_string()),
        }
    }

    /// The status that reports `verdict`. `live` is the topic, if it was read. `now` is in RFC 3339.
    pub fn status(&self, verdict: &Verdict, live: Option<&LiveTopic>, now: &str) -> KafkaTopicStatus {
        let before = &self.status;
        // With the id of a topic that it has refused, the resource would be its owner at the next reconciliation.
        let is_owner = self.has_finalizer && verdict.reason != Reason::DeletesRecords;
        let seen = live.filter(|live| is_owner && (before.external_cluster.is_none() || self.may_own(live)));

        let mut conditions = verdict.conditions(&before.conditions, self.generation, now);
        conditions.extend(self.retention_hold_condition(now));

        KafkaTopicStatus {
            observed_generation: self.generation,
            conditions,
            applied_generation: match verdict.health {
                // What was left to a link is still to be applied, unless the topic is being adopted.
                Health::Ready if verdict.reason == Reason::ManagedByLink => {
                    before.applied_generation.or(Some(self.generation))
                }
                Health::Ready => Some(self.generation),
                Health::Reconciling | Health::Suspended | Health::Stalled => before.applied_generation,
            },
            topic_name: Some(self.topic_name().to_owned()),
            topic_id: seen.map(|live| live.id.clone()).or_else(|| before.topic_id.clone()),
            partitions: seen.map(|live| live.topic.partition_count).or(before.partitions),
            replicas: seen.and_then(|live| live.topic.replication_factor).or(before.replicas),
            restore: before.restore.clone(),
            retention_hold: before.retention_hold.clone(),
            inherited_config: self.inherited_keys_after(verdict),
            inherited_from_link: before.inherited_from_link.clone(),
            previous_topic: before.previous_topic.clone(),
            creating: before.creating && seen.is_none(),
            external_cluster: before.external_cluster.clone(),
            reverted_at: before.reverted_at.clone(),
        }
    }
}

pub(super) fn describe(changes: &[Change]) -> String {
    let texts: Vec<String> = changes.iter().map(|change| change.describe("the resource")).collect();
    texts.join(", ")
}

#[cfg(test)]
mod tests;
