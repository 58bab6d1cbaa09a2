//! The members of share groups (KIP-932). A partition may have several, so nothing is revoked. It is assigned only once a
//! share coordinator has its state.

mod assignor;
mod heartbeat;
mod offsets;
mod partitions;

use std::sync::Arc;

use image::TopicsImage;
use model::{ErrorCode, Instant};
use wire::share_group_describe_response::{Assignment, DescribedGroup, Member, TopicPartitions};
use wire::{GroupRecordKey as Key, GroupRecordValue as Value};

use crate::consumer::{INITIAL_EPOCH, Partitions, Rejection, for_topic, reject};
use crate::coordinator::GroupCoordinator;
use crate::decision::Change;
use crate::draft::{ById, GroupKind, KindGroup, put};
use crate::record::KindRecord;
pub use heartbeat::is_share_member_id;
pub use partitions::StateChange;
use partitions::StatePartitions;

/// The key of a share coordinator is one string: the group's id, a topic's id and a partition.
const GROUP_ID_BYTES_MAX: usize = 32_700;

fn validate_group_id(group_id: &str) -> Result<(), Rejection> {
    if group_id.trim().is_empty() || group_id.len() > GROUP_ID_BYTES_MAX {
        let message =
            format!("The id of a share group must not be blank, nor longer than {GROUP_ID_BYTES_MAX} bytes.");
        return reject(ErrorCode::InvalidGroupId, message);
    }
    Ok(())
}

#[derive(Clone, Debug)]
pub(crate) struct ShareGroup {
    epoch: i32,
    /// Identifies the partitions that can be assigned.
    metadata_hash: i64,
    assignment_epoch: i32,
    assignment_timestamp: i64,
    pub(crate) members: ById<wire::ShareGroupMemberMetadataValue>,
    targets: ById<Partitions>,
    currents: ById<wire::ShareGroupCurrentMemberAssignmentValue>,
    partitions: Arc<StatePartitions>,
    /// Soft state: the topics that subscriptions and partitions were last compared with.
    checked_topics: Option<TopicsImage>,
    /// Soft state: the epoch of the running [`StateChange`], and when the next may begin even without its result.
    changing: Option<(i32, Instant)>,
}

impl Default for ShareGroup {
    fn default() -> Self {
        let (
            metadata_hash,
            assignment_timestamp,
            members,
            targets,
            currents,
            partitions,
            checked_topics,
            changing,
        ) = Default::default();

        let epoch = INITIAL_EPOCH;
        let assignment_epoch = INITIAL_EPOCH;
        Self {
            epoch,
            metadata_hash,
            assignment_epoch,
            assignment_timestamp,
            members,
            targets,
            currents,
            partitions,
            checked_topics,
            changing,
        }
    }
}

impl KindGroup for ShareGroup {
    const KIND: GroupKind = GroupKind::Share;

    fn all(coordinator: &GroupCoordinator) -> &ById<Self> {
        &coordinator.share_groups
    }

    fn apply(&mut self, KindRecord { key, value }: &KindRecord) {
        match (key, value) {
            (_, Some(Value::ShareGroupMetadata(it))) => {
                self.epoch = it.epoch;
                self.metadata_hash = it.metadata_hash;
            }
            (_, Some(Value::ShareGroupTargetAssignmentMetadata(it))) => {
                self.assignment_epoch = it.assignment_epoch;
                self.assignment_timestamp = it.assignment_timestamp;
            }
            (_, Some(Value::ShareGroupStatePartitionMetadata(it))) => {
                self.partitions = Arc::new(StatePartitions::from_record(it));
                self.checked_topics = None;
            }
            (Key::ShareGroupStatePartitionMetadata(_), _) => self.partitions = Arc::default(),
            (Key::ShareGroupMemberMetadata(key), _) => {
                let value = if let Some(Value::ShareGroupMemberMetadata(it)) = value {
                    Some(it.clone())
                } else {
                    None
                };
                put(&mut self.members, &key.member_id, value);
                self.checked_topics = None;
            }
            (
                Key::ShareGroupCurrentMemberAssignment(key),
                Some(Value::ShareGroupCurrentMemberAssignment(it)),
            ) => {
                put(&mut self.currents, &key.member_id, Some(it.clone()));
            }
            (
                Key::ShareGroupTargetAssignmentMember(key),
                Some(Value::ShareGroupTargetAssignmentMember(it)),
            ) => {
                let target =
                    it.topic_partitions.iter().flat_map(|topic| for_topic(topic.topic_id, &topic.partitions));
                put(&mut self.targets, &key.member_id, Some(target.collect()));
            }
            (Key::ShareGroupCurrentMemberAssignment(key), _) => {
                drop(put(&mut self.currents, &key.member_id, None))
            }
            (Key::ShareGroupTargetAssignmentMember(key), _) => {
                drop(put(&mut self.targets, &key.member_id, None))
            }
            _ => {}
        }
    }

    fn into_change(self, group_id: Arc<str>) -> Change {
        Change::ShareGroup { group_id, group: Arc::new(self) }
    }
}

impl ShareGroup {
    pub(crate) fn state(&self) -> &'static str {
        if self.members.is_empty() { "Empty" } else { "Stable" }
    }
}

impl GroupCoordinator {
    /// Describes one group for ShareGroupDescribe.
    pub fn describe_share_group(&self, group_id: &str, topics: &TopicsImage) -> DescribedGroup {
        let described = DescribedGroup { group_id: group_id.to_owned(), ..Default::default() };
        let group = match self.existing::<ShareGroup>(group_id) {
            Ok(group) => group,
            Err(Rejection { code, message }) => {
                return DescribedGroup { error_code: code.code(), error_message: Some(message), ..described };
            }
        };

        let members = group.members.iter().map(|(id, member)| {
            let current = group.currents.get(id).cloned().unwrap_or_default();
            let assigned = current.assigned_partitions.iter().filter_map(|it| {
                let topic_name = topics.by_id.get(&it.topic_id)?.name.to_string();
                Some(TopicPartitions { topic_id: it.topic_id, topic_name, partitions: it.partitions.clone() })
            });
            Member {
                member_id: id.to_string(),
                rack_id: member.rack_id.clone(),
                member_epoch: current.member_epoch,
                client_id: member.client_id.clone(),
                client_host: member.client_host.clone(),
                subscribed_topic_names: member.subscribed_topic_names.clone(),
                assignment: Assignment { topic_partitions: assigned.collect() },
            }
        });

        DescribedGroup {
            group_state: group.state().to_owned(),
            group_epoch: group.epoch,
            assignment_epoch: group.assignment_epoch,
            assignor_name: "simple".to_owned(),
            members: members.collect(),
            ..described
        }
    }

    /// The share groups from this id on, in order, each with its member count and the partitions for which it has state.
    pub fn share_groups_from<'a>(
        &'a self,
        group_id: &str,
    ) -> impl Iterator<Item = (&'a Arc<str>, usize, &'a Partitions)> + use<'a> {
        let groups = self.share_groups.range::<_, Arc<str>>(Arc::from(group_id)..);
        groups.map(|(id, group)| (id, group.members.len(), &group.partitions.initialized))
    }
}
