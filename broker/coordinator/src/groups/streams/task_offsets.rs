//! How much of each task's state a member has on its disk. Members report this again, so it is not stored.

use std::collections::BTreeMap;
use std::sync::Arc;

use wire::streams_group_heartbeat_request::TaskOffset;

use crate::groups::streams::layout::Layout;

/// The sum of a task's changelog offsets, by subtopology and partition.
pub(crate) type OffsetSums = BTreeMap<(Arc<str>, i32), i64>;

#[derive(Clone, Debug, Default)]
pub(crate) struct TaskOffsets {
    pub(crate) positions: OffsetSums,
    pub(crate) ends: OffsetSums,
}

/// A disk can hold the state of an earlier topology. Ignoring it also bounds the memory of a member.
pub(crate) fn for_existing_tasks(reported: &[TaskOffset], layout: &Layout) -> OffsetSums {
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
