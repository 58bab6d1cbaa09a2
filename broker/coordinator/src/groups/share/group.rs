//! The state of a share group, and how each record changes it.

use std::sync::Arc;

use image::TopicsImage;
use model::{ErrorCode, Instant};
use wire::{GroupRecordKey as Key, GroupRecordValue as Value};

use crate::groups::kind::{ById, KindGroup, put};
use crate::groups::record::KindRecord;
use crate::groups::share::partitions::StatePartitions;
use crate::protocol::epochs::INITIAL_EPOCH;
use crate::protocol::partitions::{Partitions, for_topic};
use crate::protocol::rejection::{Rejection, reject};
use crate::protocol::settings::GroupKind;

/// The key of a share coordinator is one string: the group's id, a topic's id and a partition.
const GROUP_ID_BYTES_MAX: usize = 32_700;

pub(crate) fn validate_group_id(group_id: &str) -> Result<(), Rejection> {
    if group_id.trim().is_empty() || group_id.len() > GROUP_ID_BYTES_MAX {
        let message =
            format!("The id of a share group must not be blank, nor longer than {GROUP_ID_BYTES_MAX} bytes.");
        return reject(ErrorCode::InvalidGroupId, message);
    }
    Ok(())
}

#[derive(Clone, Debug)]
pub(crate) struct ShareGroup {
    pub(crate) epoch: i32,
    /// Identifies the partitions that can be assigned.
    pub(crate) metadata_hash: i64,
    pub(crate) assignment_epoch: i32,
    pub(crate) assignment_timestamp: i64,
    pub(crate) members: ById<wire::ShareGroupMemberMetadataValue>,
    pub(crate) targets: ById<Partitions>,
    pub(crate) currents: ById<wire::ShareGroupCurrentMemberAssignmentValue>,
    pub(crate) partitions: Arc<StatePartitions>,
    /// Soft state: the topics that subscriptions and partitions were last compared with.
    pub(crate) checked_topics: Option<TopicsImage>,
    /// Soft state: the epoch of the running [`StateChange`], and when the next may begin even without its result.
    pub(crate) changing: Option<(i32, Instant)>,
}

impl Default for ShareGroup {
    fn default() -> Self {
        Self {
            epoch: INITIAL_EPOCH,
            metadata_hash: 0,
            assignment_epoch: INITIAL_EPOCH,
            assignment_timestamp: 0,
            members: ById::new(),
            targets: ById::new(),
            currents: ById::new(),
            partitions: Arc::default(),
            checked_topics: None,
            changing: None,
        }
    }
}

impl KindGroup for ShareGroup {
    const KIND: GroupKind = GroupKind::Share;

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
}

impl ShareGroup {
    pub(crate) fn state(&self) -> &'static str {
        if self.members.is_empty() { "Empty" } else { "Stable" }
    }
}
