//! The state of a streams group, and how each record changes it.

use std::sync::Arc;

use image::TopicsImage;
use imbl::OrdSet;
use model::{ErrorCode, Instant};
use wire::{GroupRecordKey as Key, GroupRecordValue as Value, StreamsGroupHeartbeatRequest as Request};

use crate::groups::consumer::offset_validation::{CommitKind, OFFSET_COMMIT_MEMBER_EPOCH};
use crate::groups::kind::{ById, KindGroup, put};
use crate::groups::record::{GroupRecord, KindRecord};
use crate::groups::streams::layout::{Layout, sources};
use crate::groups::streams::task_offsets::{TaskOffsets, for_existing_tasks};
use crate::groups::streams::tasks::{Current, Role, Task, Tasks};
use crate::groups::streams::{tasks, validation};
use crate::protocol::epochs::INITIAL_EPOCH;
use crate::protocol::settings::GroupKind;

#[derive(Clone, Debug)]
pub(crate) struct StreamsGroup {
    pub(crate) metadata: Arc<wire::StreamsGroupMetadataValue>,
    pub(crate) assignment_epoch: i32,
    pub(crate) assignment_timestamp: i64,
    pub(crate) topology: Option<Arc<wire::StreamsGroupTopologyValue>>,
    pub(crate) members: ById<wire::StreamsGroupMemberMetadataValue>,
    pub(crate) targets: ById<Tasks>,
    pub(crate) currents: ById<Current>,
    /// Each assigned or unrevoked task, with its member.
    pub(crate) holders: OrdSet<(Task, Arc<str>)>,
    pub(crate) soft: SoftState,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct SoftState {
    /// With the topics that it was derived from.
    pub(crate) layout: Option<(TopicsImage, Arc<Layout>)>,
    /// The end of `streams.initial.rebalance.delay.ms`.
    pub(crate) delayed_until: Instant,
    /// The member that has requested the shutdown of the application.
    pub(crate) shutdown_by: Option<Arc<str>>,
    pub(crate) endpoint_epoch: Option<i32>,
    pub(crate) task_offsets: ById<TaskOffsets>,
}

impl Default for StreamsGroup {
    fn default() -> Self {
        let metadata =
            Arc::new(wire::StreamsGroupMetadataValue { epoch: INITIAL_EPOCH, ..Default::default() });
        Self {
            metadata,
            assignment_epoch: INITIAL_EPOCH,
            assignment_timestamp: Default::default(),
            topology: Default::default(),
            members: Default::default(),
            targets: Default::default(),
            currents: Default::default(),
            holders: Default::default(),
            soft: Default::default(),
        }
    }
}

impl KindGroup for StreamsGroup {
    const KIND: GroupKind = GroupKind::Streams;

    fn apply(&mut self, KindRecord { key, value }: &KindRecord) {
        self.soft.endpoint_epoch = None;
        match (key, value) {
            (_, Some(Value::StreamsGroupMetadata(it))) => self.metadata = Arc::new(it.clone()),
            (_, Some(Value::StreamsGroupTargetAssignmentMetadata(it))) => {
                self.assignment_epoch = it.assignment_epoch;
                self.assignment_timestamp = it.assignment_timestamp;
            }
            (_, Some(Value::StreamsGroupTopology(it))) => {
                self.topology = Some(Arc::new(validation::sorted(it.clone())));
                self.soft.layout = None;
            }
            (Key::StreamsGroupMemberMetadata(key), Some(Value::StreamsGroupMemberMetadata(it))) => {
                put(&mut self.members, &key.member_id, Some(it.clone()));
            }
            (
                Key::StreamsGroupTargetAssignmentMember(key),
                Some(Value::StreamsGroupTargetAssignmentMember(it)),
            ) => {
                put(
                    &mut self.targets,
                    &key.member_id,
                    Some(tasks::tasks!(&it.active_tasks, &it.standby_tasks)),
                );
            }
            (
                Key::StreamsGroupCurrentMemberAssignment(key),
                Some(Value::StreamsGroupCurrentMemberAssignment(it)),
            ) => {
                self.set_current(&key.member_id, Some(Current::from_record(it)));
            }
            (Key::StreamsGroupTopology(_), _) => {
                self.topology = None;
                self.soft.layout = None;
            }
            (Key::StreamsGroupMemberMetadata(key), _) => {
                self.members.remove(&*key.member_id);
                self.soft.task_offsets.remove(&*key.member_id);
            }
            (Key::StreamsGroupTargetAssignmentMember(key), _) => {
                drop(put(&mut self.targets, &key.member_id, None))
            }
            (Key::StreamsGroupCurrentMemberAssignment(key), _) => self.set_current(&key.member_id, None),
            _ => {}
        }
    }
}

impl StreamsGroup {
    fn set_current(&mut self, member_id: &str, current: Option<Current>) {
        let id = Arc::<str>::from(member_id);
        for task in put(&mut self.currents, member_id, current).iter().flat_map(|old| old.held()) {
            self.holders.remove(&(task.clone(), Arc::clone(&id)));
        }
        self.holders.extend(self.current(member_id).held().map(|task| (task.clone(), Arc::clone(&id))));
    }

    pub(crate) fn current(&self, member_id: &str) -> Arc<Current> {
        self.currents.get(member_id).cloned().unwrap_or_default()
    }

    pub(crate) fn is_revoking(&self, member_id: &str) -> bool {
        !self.current(member_id).revoking.is_empty()
    }

    pub(crate) fn state(&self) -> &'static str {
        if self.members.is_empty() {
            "Empty"
        } else if self
            .topology
            .as_ref()
            .is_none_or(|topology| topology.epoch != self.metadata.validated_topology_epoch)
        {
            "NotReady"
        } else if self.metadata.epoch > self.assignment_epoch {
            "Assigning"
        } else if self.currents.values().all(|current| current.is_stable_at(self.assignment_epoch)) {
            "Stable"
        } else {
            "Reconciling"
        }
    }

    /// The ids of the subtopologies that read a topic.
    fn readers<'a>(&'a self, topic: &'a str) -> impl Iterator<Item = &'a str> {
        let all = self.topology.iter().flat_map(|topology| &topology.subtopologies);
        all.filter(move |it| sources(it).any(|name| name == topic)).map(|it| &*it.subtopology_id)
    }

    pub(crate) fn is_subscribed_to(&self, topic: &str) -> bool {
        !self.members.is_empty() && self.readers(topic).next().is_some()
    }

    /// The records that delete an empty group, in the order that Kafka's loader requires.
    pub(crate) fn tombstones(group_id: &str) -> Vec<GroupRecord> {
        let keys: [Key; 3] = [
            wire::StreamsGroupTargetAssignmentMetadataKey { group_id: group_id.to_owned() }.into(),
            wire::StreamsGroupMetadataKey { group_id: group_id.to_owned() }.into(),
            wire::StreamsGroupTopologyKey { group_id: group_id.to_owned() }.into(),
        ];
        keys.map(Self::tombstone).into()
    }

    /// As in a consumer group, an older epoch is enough for the tasks that the member has held ever since.
    pub(crate) fn validate_offset_commit(
        &self,
        member_id: &str,
        epoch: i32,
        kind: CommitKind,
        records: &[GroupRecord],
    ) -> Result<(), ErrorCode> {
        let is_anonymous = epoch == -1
            && member_id.is_empty()
            && matches!(kind, CommitKind::Transactional { has_instance_id: false });
        if epoch < 0 && self.members.is_empty() || is_anonymous {
            return Ok(());
        }

        let current = self.currents.get(member_id).ok_or(ErrorCode::UnknownMemberId)?;
        let was_held = |record: &GroupRecord| {
            let GroupRecord::Offset { key, .. } = record else { return true };
            self.readers(&key.topic).any(|id| {
                current
                    .held_since(&(Role::Active, id.into(), key.partition))
                    .is_some_and(|since| since <= epoch)
            })
        };

        match kind {
            CommitKind::Plain { version: ..OFFSET_COMMIT_MEMBER_EPOCH } => Err(ErrorCode::UnsupportedVersion),
            _ if epoch == current.epoch || epoch < current.epoch && records.iter().all(was_held) => Ok(()),
            _ => Err(ErrorCode::StaleMemberEpoch),
        }
    }

    pub(crate) fn validate_offset_fetch(&self, member_id: Option<&str>, epoch: i32) -> Result<(), ErrorCode> {
        if member_id.is_none() && epoch < 0 {
            return Ok(());
        }
        let current = member_id.and_then(|id| self.currents.get(id)).ok_or(ErrorCode::UnknownMemberId)?;
        if current.epoch == epoch { Ok(()) } else { Err(ErrorCode::StaleMemberEpoch) }
    }
}

impl StreamsGroup {
    /// A heartbeat omits a list that has not changed.
    pub(crate) fn update_task_offsets(&mut self, request: &Request, layout: &Layout) {
        if request.task_offsets.is_none() && request.task_end_offsets.is_none() {
            return;
        }

        let member_id = Arc::from(&*request.member_id);
        let offsets = Arc::make_mut(self.soft.task_offsets.entry(member_id).or_default());
        if let Some(reported) = &request.task_offsets {
            offsets.positions = for_existing_tasks(reported, layout);
        }
        if let Some(reported) = &request.task_end_offsets {
            offsets.ends = for_existing_tasks(reported, layout);
        }
    }
}
