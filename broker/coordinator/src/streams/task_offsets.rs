//! How much of each task's state a member has on its disk. Members report this again, so it is not stored.

use std::collections::BTreeMap;
use std::sync::Arc;

use wire::StreamsGroupHeartbeatRequest as Request;
use wire::streams_group_heartbeat_request::TaskOffset;

use super::StreamsGroup;
use super::layout::Layout;

/// The sum of a task's changelog offsets, by subtopology and partition.
pub(super) type OffsetSums = BTreeMap<(Arc<str>, i32), i64>;

#[derive(Clone, Debug, Default)]
pub(super) struct TaskOffsets {
    pub(super) positions: OffsetSums,
    pub(super) ends: OffsetSums,
}

impl StreamsGroup {
    /// A heartbeat omits a list that has not changed.
    pub(super) fn update_task_offsets(&mut self, request: &Request, layout: &Layout) {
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

/// A disk can hold the state of an earlier topology. Ignoring it also bounds the memory of a member.
fn for_existing_tasks(reported: &[TaskOffset], layout: &Layout) -> OffsetSums {
    let mut sums = OffsetSums::new();
    for task in reported {
        if let Some((subtopology, count)) = layout.task_counts.get_key_value(&*task.subtopology_id)
            && (0..*count).contains(&task.partition)
        {
            sums.insert((Arc::clone(subtopology), task.partition), task.offset);
        }
    }
    sums
}
