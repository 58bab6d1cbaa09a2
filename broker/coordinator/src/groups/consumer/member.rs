//! A member of a consumer group: what it subscribes to and what it holds, with the records of both.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use wire::consumer_group_current_member_assignment_value::TopicPartitions;
use wire::consumer_group_member_metadata_value::{ClassicMemberMetadata, ClassicProtocol};
use wire::{ConsumerGroupCurrentMemberAssignmentValue, ConsumerGroupMemberMetadataValue};

use crate::groups::classic::Protocols;
use crate::protocol::partitions::{Partition, by_topic, for_topic};

/// Partitions, each with the member epoch in which the member got it (KIP-1251).
pub(crate) type HeldPartitions = BTreeMap<Partition, i32>;

/// The topics that a member wants. Members with equal subscriptions share one.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Subscription {
    pub(crate) names: BTreeSet<Arc<str>>,
    /// Never empty.
    pub(crate) regex: Option<Arc<str>>,
}

impl Subscription {
    pub(crate) fn new(names: &[String], regex: Option<&str>) -> Self {
        Self {
            names: names.iter().map(|name| Arc::from(name.as_str())).collect(),
            regex: regex.filter(|regex| !regex.is_empty()).map(Arc::from),
        }
    }
}

/// What a member of the classic protocol sent in its JoinGroup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ClassicMetadata {
    pub(crate) session_timeout_ms: i32,
    pub(crate) protocols: Protocols,
}

/// What a member has told the coordinator about itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct MemberMetadata {
    pub(crate) instance_id: Option<Arc<str>>,
    pub(crate) rack_id: Option<Arc<str>>,
    pub(crate) client_id: Arc<str>,
    pub(crate) client_host: Arc<str>,
    pub(crate) subscription: Arc<Subscription>,
    pub(crate) rebalance_timeout_ms: i32,
    pub(crate) assignor: Option<Arc<str>>,
    /// `None` for a member of the consumer protocol.
    pub(crate) classic: Option<ClassicMetadata>,
}

impl MemberMetadata {
    pub(crate) fn from_record(value: &ConsumerGroupMemberMetadataValue) -> Self {
        let classic = value.classic_member_metadata.as_ref().map(|classic| ClassicMetadata {
            session_timeout_ms: classic.session_timeout_ms,
            protocols: (classic.supported_protocols.iter())
                .map(|protocol| {
                    (Arc::from(protocol.name.as_str()), Bytes::copy_from_slice(&protocol.metadata))
                })
                .collect(),
        });
        let regex = value.subscribed_topic_regex.as_deref();
        Self {
            instance_id: value.instance_id.as_deref().map(Arc::from),
            rack_id: value.rack_id.as_deref().map(Arc::from),
            client_id: Arc::from(value.client_id.as_str()),
            client_host: Arc::from(value.client_host.as_str()),
            subscription: Arc::new(Subscription::new(&value.subscribed_topic_names, regex)),
            rebalance_timeout_ms: value.rebalance_timeout_ms,
            assignor: value.server_assignor.as_deref().map(Arc::from),
            classic,
        }
    }

    pub(crate) fn to_record(&self) -> ConsumerGroupMemberMetadataValue {
        let classic = self.classic.as_ref().map(|classic| ClassicMemberMetadata {
            session_timeout_ms: classic.session_timeout_ms,
            supported_protocols: (classic.protocols.iter())
                .map(|(name, metadata)| ClassicProtocol {
                    name: name.to_string(),
                    metadata: metadata.clone(),
                })
                .collect(),
        });
        ConsumerGroupMemberMetadataValue {
            instance_id: self.instance_id.as_deref().map(str::to_owned),
            rack_id: self.rack_id.as_deref().map(str::to_owned),
            client_id: self.client_id.to_string(),
            client_host: self.client_host.to_string(),
            subscribed_topic_names: self.subscription.names.iter().map(|name| name.to_string()).collect(),
            subscribed_topic_regex: Some(self.subscription.regex.as_deref().unwrap_or_default().to_owned()),
            rebalance_timeout_ms: self.rebalance_timeout_ms,
            server_assignor: self.assignor.as_deref().map(str::to_owned),
            classic_member_metadata: classic,
        }
    }
}

/// How far a member is from its target assignment, numbered as in the record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum MemberState {
    /// It holds the target of its epoch.
    #[default]
    Stable = 0,
    /// It must confirm that it has revoked partitions.
    UnrevokedPartitions = 1,
    /// It waits for partitions that other members still hold.
    UnreleasedPartitions = 2,
    /// A newer version wrote a state that this one does not know. The member must rejoin.
    Unknown = 127,
}

/// A member's epoch and the partitions that it holds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct CurrentAssignment {
    pub(crate) epoch: i32,
    pub(crate) previous_epoch: i32,
    pub(crate) state: MemberState,
    pub(crate) assigned: HeldPartitions,
    /// Partitions that the member was told to revoke, and may still be consuming.
    pub(crate) revoking: HeldPartitions,
}

impl CurrentAssignment {
    pub(crate) fn from_record(value: &ConsumerGroupCurrentMemberAssignmentValue) -> Self {
        let held = |topics: &[TopicPartitions]| {
            let mut held = HeldPartitions::new();
            for topic in topics {
                // Records from before Kafka 4.3 have no epochs.
                let epochs = topic.assignment_epochs.as_deref().unwrap_or_default();
                let epochs = epochs.iter().copied().chain(std::iter::repeat(value.member_epoch.max(0)));
                held.extend(for_topic(topic.topic_id, &topic.partitions).zip(epochs));
            }
            held
        };
        Self {
            epoch: value.member_epoch,
            previous_epoch: value.previous_member_epoch,
            state: match value.state {
                0 => MemberState::Stable,
                1 => MemberState::UnrevokedPartitions,
                2 => MemberState::UnreleasedPartitions,
                _ => MemberState::Unknown,
            },
            assigned: held(&value.assigned_partitions),
            revoking: held(&value.partitions_pending_revocation),
        }
    }

    pub(crate) fn to_record(&self) -> ConsumerGroupCurrentMemberAssignmentValue {
        let topics = |held: &HeldPartitions| {
            let mut epochs = held.values().copied();
            let topics = by_topic(held.keys()).into_iter().map(|(topic_id, partitions)| TopicPartitions {
                topic_id,
                assignment_epochs: Some(epochs.by_ref().take(partitions.len()).collect()),
                partitions,
            });
            topics.collect()
        };
        ConsumerGroupCurrentMemberAssignmentValue {
            member_epoch: self.epoch,
            previous_member_epoch: self.previous_epoch,
            state: self.state as i8,
            assigned_partitions: topics(&self.assigned),
            partitions_pending_revocation: topics(&self.revoking),
        }
    }

    /// The partitions that no other member may get.
    pub(crate) fn held(&self) -> impl Iterator<Item = &Partition> {
        self.assigned.keys().chain(self.revoking.keys())
    }

    /// The member epoch in which the member got a partition that it holds.
    pub(crate) fn held_since(&self, partition: &Partition) -> Option<i32> {
        self.assigned.get(partition).or_else(|| self.revoking.get(partition)).copied()
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Member {
    pub(crate) id: Arc<str>,
    pub(crate) metadata: Arc<MemberMetadata>,
    pub(crate) current: Arc<CurrentAssignment>,
}

impl Member {
    pub(crate) fn is_classic(&self) -> bool {
        self.metadata.classic.is_some()
    }
}
