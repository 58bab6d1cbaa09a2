//! Creates and deletes the state of a group at the share coordinators. Each change has three steps: its intent is
//! recorded, the caller carries it out, and its result is recorded. After a failover, the client's next request repeats it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use image::TopicsImage;
use model::Uuid;
use wire::GroupRecordValue as Value;

use crate::groups::share::group::ShareGroup;
use crate::groups::share::partitions::{StateChange, StatePartitions, in_topic};
use crate::handlers::draft::Draft;
use crate::protocol::partitions::by_topic;
use crate::protocol::time::Now;
use crate::state::coordinator::GroupCoordinator;
use crate::state::decision::Decision;

/// When a change without a result is presumed lost.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(30);
const FAILURE_BACKOFF: Duration = Duration::from_secs(1);

impl Draft<ShareGroup> {
    pub(super) fn is_changing(&self) -> bool {
        self.group.changing.is_some_and(|(_, until)| self.now.instant < until)
    }

    pub(super) fn begin(&mut self, change: StateChange, topics: &TopicsImage) {
        self.bump_epoch(self.group.metadata_hash);
        let mut next = StatePartitions::clone(&self.group.partitions);
        for (topic_id, _) in by_topic(change.initialized.keys()) {
            next.names.extend(topics.by_id.get(&topic_id).map(|topic| (topic_id, topic.name.to_string())));
            next.deleting.remove(&topic_id);
        }

        next.initializing.extend(change.initialized.keys());
        next.deleting.extend(change.deleted.iter().map(|(topic_id, _)| topic_id));
        for partitions in [&mut next.initialized, &mut next.initializing] {
            partitions.retain(|(topic_id, _)| !next.deleting.contains(topic_id));
        }

        self.write_partitions(&next);
        let group_id = Arc::clone(&self.group_id);
        let state_epoch = self.group.epoch;
        self.group.changing = Some((state_epoch, self.now.instant + CHANGE_TIMEOUT));
        self.decision.state_change = Some(StateChange { group_id, state_epoch, ..change });
    }

    fn write_partitions(&mut self, partitions: &StatePartitions) {
        let key = wire::ShareGroupStatePartitionMetadataKey { group_id: self.group_id.to_string() };
        self.write(key, Some(Value::ShareGroupStatePartitionMetadata(partitions.to_record())));
    }
}

impl GroupCoordinator {
    /// Whether no success of a change is recorded, and no other change has begun.
    pub fn awaits_change(&self, change: &StateChange) -> bool {
        self.share_groups
            .get(&change.group_id)
            .and_then(|group| group.changing)
            .is_some_and(|(epoch, _)| epoch == change.state_epoch)
    }

    /// Records the result of a change, unless that comes too late.
    pub fn on_state_changed(&self, change: &StateChange, has_succeeded: bool, now: Now) -> Option<Decision> {
        let mut draft = self
            .draft::<ShareGroup>(&change.group_id, false, now)
            .ok()
            .filter(|_| self.awaits_change(change))?;
        draft.group.changing = (!has_succeeded).then(|| (change.state_epoch, now.instant + FAILURE_BACKOFF));

        if has_succeeded && change.deletes_group && draft.group.members.is_empty() {
            // In the order that Kafka's loader requires.
            let group_id = || change.group_id.to_string();
            draft.write(wire::ShareGroupTargetAssignmentMetadataKey { group_id: group_id() }, None);
            draft.write(wire::ShareGroupStatePartitionMetadataKey { group_id: group_id() }, None);
            draft.write(wire::ShareGroupMetadataKey { group_id: group_id() }, None);
        } else if has_succeeded {
            let mut next = StatePartitions::clone(&draft.group.partitions);
            next.initializing.retain(|partition| !change.initialized.contains_key(partition));
            next.initialized.extend(change.initialized.keys());
            next.deleting.retain(|topic_id| in_topic(&change.deleted, *topic_id).next().is_none());
            draft.write_partitions(&next);
        }
        Some(draft.finish())
    }

    /// Makes the next share group that has one of these deleted topics forget them.
    pub fn forget_shared_topics(&self, topics: &BTreeMap<String, Uuid>, now: Now) -> Option<Decision> {
        let is_deleted = |(id, name): (&Uuid, &String)| topics.get(name) == Some(id);
        let (group_id, group) =
            self.share_groups.iter().find(|(_, group)| group.partitions.names.iter().any(is_deleted))?;
        let mut draft = self.draft_of(group_id, ShareGroup::clone(group), now);
        let mut next = StatePartitions::clone(&group.partitions);
        next.names.retain(|id, name| !is_deleted((id, name)));
        draft.write_partitions(&next);
        Some(draft.finish())
    }
}
