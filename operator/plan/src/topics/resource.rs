//! What the operator does about one `KafkaTopic`: whose the topic is, what is in the way, what the status says.
//!
//! A resource owns its topic while it carries the [`FINALIZER`]. That is put on before the topic is created, and only
//! when Kafka has none of that name or the spec says to adopt it; it is taken off once the topic is deleted. So the
//! operator may be killed between any two steps: who carries it goes on, who does not has changed nothing yet.

use api::{Condition, DeletionPolicy, DriftMode, KafkaTopicSpec, KafkaTopicStatus};

use super::{Change, Topic, changes};
use crate::Health;
use crate::Reason;
use crate::managed::{
    Approach, ClusterAvailability, Grants, Managed, ManagedSpec, ManagedStatus, News, Verdict, has_prefix,
    quoted,
};

/// What an owner carries.
pub const FINALIZER: &str = "ottla.dev/topic";

/// A `KafkaTopic` resource.
pub type KafkaTopic = Managed<KafkaTopicSpec, KafkaTopicStatus>;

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
}

/// A topic in Kafka.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Live {
    /// Its id.
    pub id: String,
    /// What it is like.
    pub topic: Topic,
}

/// What to do about a resource once its topic was looked at.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Next {
    /// The topic is as the spec says, but for these changes of others, which stay.
    Keep(Option<String>),
    /// Own it, then create it.
    Create(Option<News>),
    /// Own it, then make these changes.
    Change(Vec<Change>, Option<News>),
    /// Change nothing and say why.
    Refuse(Verdict),
}

/// The topic is as its spec says.
pub fn ready() -> Verdict {
    Verdict::ready("the topic is as its spec says")
}

/// The topic is as its spec says, but for what others have changed.
pub fn drifted(changes: &str) -> Verdict {
    let message = format!("others have changed the topic, which stays so: to be {changes}");
    Verdict { health: Health::Ready, reason: Reason::Drift, message }
}

impl KafkaTopic {
    /// The topic's name in Kafka.
    pub fn topic_name(&self) -> &str {
        self.spec.topic_name.as_ref().unwrap_or(&self.name)
    }

    /// Why the cluster does not allow this resource, if it does not.
    pub fn denial(&self, grants: &Grants) -> Option<Verdict> {
        let is_listed = |granted: &String| granted == "*" || *granted == self.namespace;
        if !self.is_foreign() {
            return None;
        }
        if let Some(prefixes) = grants.prefixes(&self.namespace) {
            return (!has_prefix(self.topic_name(), prefixes)).then(|| {
                let message = format!(
                    "the topic '{}' is outside this namespace's grant in spec.userNamespaces of KafkaCluster '{}': \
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
            "KafkaCluster '{}' in {} takes no topics of this namespace: add it to spec.topicNamespaces there",
            self.spec.cluster,
            self.place()
        );
        Some(Verdict::stalled(Reason::NotGranted, message))
    }

    /// The first step. `rivals` are the other resources of the cluster whose topics cannot exist beside this one's:
    /// of those the owner has the name, else the oldest.
    pub fn approach<'a>(
        &self,
        cluster: ClusterAvailability,
        denial: Option<Verdict>,
        rivals: impl IntoIterator<Item = &'a KafkaTopic>,
    ) -> Approach {
        let mut rivals = rivals.into_iter();
        if self.is_deleting {
            let is_heir = |rival: &KafkaTopic| !rival.is_deleting && rival.topic_name() == self.topic_name();
            return self.approach_deletion(cluster, denial.is_some(), rivals.any(is_heir));
        }
        if let Some(denial) = denial {
            return Approach::Say(denial);
        }
        let first = rivals
            .filter(|rival| rival.has_finalizer || !rival.is_deleting)
            .min_by_key(|rival| rival.precedence());
        match first.filter(|rival| rival.precedence() < self.precedence()) {
            Some(rival) => Approach::Say(self.taken_by(rival)),
            None => self.approach_cluster(cluster),
        }
    }

    fn approach_deletion(&self, cluster: ClusterAvailability, is_denied: bool, has_heir: bool) -> Approach {
        let name = &self.spec.cluster;
        if !self.has_finalizer {
            return Approach::Leave;
        }
        match cluster {
            ClusterAvailability::Unknown => Approach::Leave,
            _ if self.spec.deletion_policy == DeletionPolicy::Retain => {
                Approach::Release("spec.deletionPolicy is Retain".to_owned())
            }
            _ if is_denied => Approach::Release(format!("KafkaCluster '{name}' takes no topics from here")),
            ClusterAvailability::Missing => Approach::Release(format!("there is no KafkaCluster '{name}'")),
            ClusterAvailability::Deleting => {
                Approach::Release(format!("KafkaCluster '{name}' is being deleted"))
            }
            _ if has_heir => Approach::Release("another KafkaTopic wants the topic".to_owned()),
            ClusterAvailability::Reachable => Approach::Delete,
            ClusterAvailability::Unreachable => Approach::Say(Verdict::waits(
                Reason::ClusterNotReady,
                format!("the topic is deleted once the brokers of KafkaCluster '{name}' answer"),
            )),
        }
    }

    /// The smallest has the name.
    fn precedence(&self) -> (bool, i64, &str, &str) {
        (!self.has_finalizer, self.created_at, &self.namespace, &self.name)
    }

    fn taken_by(&self, rival: &KafkaTopic) -> Verdict {
        let (topic, theirs) = (self.topic_name(), rival.topic_name());
        let name = self.name_of(rival);
        if topic == theirs {
            let message = format!(
                "KafkaTopic '{name}' has the topic '{topic}' already: delete one of the two, or give this one \
                 another spec.topicName"
            );
            return Verdict::stalled(Reason::TopicTaken, message);
        }
        let message = format!(
            "'{topic}' and the topic '{theirs}' of KafkaTopic '{name}' differ in '.' and '_' only, which Kafka \
             refuses: rename one"
        );
        Verdict::stalled(Reason::NameCollides, message)
    }

    /// The second step, once the topic was looked for.
    pub fn next(&self, live: Option<&Live>) -> Next {
        let name = self.topic_name();
        let Some(live) = live else {
            let was_there = self.has_finalizer && self.status.topic_id.is_some();
            return Next::Create(was_there.then(|| News {
                is_warning: true,
                reason: Reason::TopicLost,
                note: format!(
                    "topic '{name}' was deleted in Kafka by other means and is created again: its records are gone"
                ),
            }));
        };
        if !self.has_finalizer && !self.spec.adopt {
            let message = format!(
                "Kafka has a topic '{name}' that this resource did not create: set spec.adopt to true to take it \
                 over as it is described here, or use another spec.topicName"
            );
            return Next::Refuse(Verdict::stalled(Reason::TopicExists, message));
        }
        let known = self.status.topic_id.as_ref();
        let stays = |key: &str| match self.spec.drift.mode_of(key) {
            DriftMode::Enforce => false,
            // What the spec says is carried out once, but of a topic that was there before.
            DriftMode::Observe => self.status.applied_generation == Some(self.generation) || known.is_none(),
            DriftMode::Ignore => true,
        };
        let wanted = Topic::from(&self.spec);
        let changes = match changes(&wanted.following(&live.topic, stays), &live.topic) {
            Ok(changes) => changes,
            Err(refused) => return Next::Refuse(Verdict::refused(Reason::NotPossible, &refused)),
        };
        if !self.has_finalizer {
            let note = format!("topic '{name}' was there already and follows this resource from now on");
            Next::Change(changes, Some(News { is_warning: false, reason: Reason::Adopted, note }))
        } else if known.is_some_and(|known| *known != live.id) {
            let note = format!(
                "topic '{name}' was deleted and created again in Kafka by other means: its earlier records are gone"
            );
            Next::Change(changes, Some(News { is_warning: true, reason: Reason::TopicReplaced, note }))
        } else if changes.is_empty() {
            Next::Keep(self.drift(&wanted, &live.topic))
        } else {
            let news = self.is_ready().then(|| News {
                is_warning: true,
                reason: Reason::Drift,
                note: format!("changed in Kafka by other means, and set back: {}", describe(&changes)),
            });
            Next::Change(changes, news)
        }
    }

    /// What others have changed that is to be told.
    fn drift(&self, wanted: &Topic, live: &Topic) -> Option<String> {
        let is_ignored = |key: &str| self.spec.drift.mode_of(key) == DriftMode::Ignore;
        match changes(&wanted.following(live, is_ignored), live) {
            Ok(changes) => (!changes.is_empty()).then(|| describe(&changes)),
            Err(impossible) => Some(impossible.to_string()),
        }
    }

    /// The status that says `verdict`; `live` is the topic when it was seen. `now` is in RFC 3339.
    pub fn status(&self, verdict: &Verdict, live: Option<&Live>, now: &str) -> KafkaTopicStatus {
        let before = &self.status;
        let seen = live.filter(|_| self.has_finalizer);
        KafkaTopicStatus {
            observed_generation: self.generation,
            conditions: verdict.conditions(&before.conditions, self.generation, now),
            applied_generation: match verdict.health {
                Health::Ready => Some(self.generation),
                Health::Reconciling | Health::Stalled => before.applied_generation,
            },
            topic_name: Some(self.topic_name().to_owned()),
            topic_id: seen.map(|live| live.id.clone()).or_else(|| before.topic_id.clone()),
            partitions: seen.map(|live| live.topic.partition_count).or(before.partitions),
            replicas: seen.and_then(|live| live.topic.replication_factor).or(before.replicas),
        }
    }
}

fn describe(changes: &[Change]) -> String {
    let texts: Vec<String> = changes.iter().map(|change| change.describe("the resource")).collect();
    texts.join(", ")
}

#[cfg(test)]
mod tests;
