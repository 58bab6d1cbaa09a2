//! The tasks that a member holds.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use wire::StreamsGroupCurrentMemberAssignmentValue as Record;
use wire::streams_group_current_member_assignment_value::TaskIds;

use crate::protocol::epochs::{JOIN_EPOCH, STATIC_LEAVE_EPOCH};

/// The states of a member in its record.
pub(crate) const STABLE: i8 = 1;
pub(crate) const UNREVOKED: i8 = 2;
pub(crate) const UNRELEASED: i8 = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Role {
    Active,
    Standby,
}

/// One copy of a task: its role, subtopology and partition.
pub(crate) type Task = (Role, Arc<str>, i32);
pub(crate) type Tasks = BTreeSet<Task>;
/// Each with the member epoch in which the member got it.
pub(crate) type HeldTasks = BTreeMap<Task, i32>;

/// The [`Tasks`] in a message's lists of active and standby tasks.
macro_rules! tasks {
    ($active:expr, $standby:expr) => {{
        let mut all = Tasks::new();
        for (role, list) in [(Role::Active, $active), (Role::Standby, $standby)] {
            for it in list {
                let id = Arc::<str>::from(&*it.subtopology_id);
                all.extend(it.partitions.iter().map(|partition| (role, Arc::clone(&id), *partition)));
            }
        }
        all
    }};
}
pub(crate) use tasks;

/// Makes a message's lists of active and standby tasks, with an entry for each subtopology.
pub(crate) fn lists<'a, T>(
    tasks: impl IntoIterator<Item = &'a Task>,
    entry: impl Fn(String, Vec<i32>) -> T,
) -> [Vec<T>; 2] {
    let mut lists = [Vec::new(), Vec::new()];
    for run in Vec::from_iter(tasks).chunk_by(|a, b| (a.0, &a.1) == (b.0, &b.1)) {
        lists[run[0].0 as usize].push(entry(run[0].1.to_string(), run.iter().map(|task| task.2).collect()));
    }
    lists
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Current {
    pub(crate) epoch: i32,
    pub(crate) previous_epoch: i32,
    pub(crate) state: i8,
    pub(crate) assigned: HeldTasks,
    pub(crate) revoking: HeldTasks,
}

impl Current {
    pub(crate) fn from_record(record: &Record) -> Self {
        let held = |active: &[TaskIds], standby: &[TaskIds]| {
            let mut held = HeldTasks::new();
            for (role, it) in
                active.iter().map(|it| (Role::Active, it)).chain(standby.iter().map(|it| (Role::Standby, it)))
            {
                let id = Arc::<str>::from(&*it.subtopology_id);
                let epochs = it
                    .assignment_epochs
                    .iter()
                    .flatten()
                    .copied()
                    .chain(std::iter::repeat(record.member_epoch));
                held.extend(
                    it.partitions.iter().map(|partition| (role, Arc::clone(&id), *partition)).zip(epochs),
                );
            }
            held
        };
        Self {
            epoch: record.member_epoch,
            previous_epoch: record.previous_member_epoch,
            state: record.state,
            assigned: held(&record.active_tasks, &record.standby_tasks),
            revoking: held(&record.active_tasks_pending_revocation, &record.standby_tasks_pending_revocation),
        }
    }

    pub(crate) fn to_record(&self) -> Record {
        let by_role = |held: &HeldTasks| {
            let mut lists = lists(held.keys(), |subtopology_id, partitions| TaskIds {
                subtopology_id,
                partitions,
                ..Default::default()
            });
            let mut epochs = held.values().copied();
            lists[0].iter_mut().for_each(|it| {
                it.assignment_epochs = Some(epochs.by_ref().take(it.partitions.len()).collect())
            });
            lists
        };

        let [active_tasks, standby_tasks] = by_role(&self.assigned);
        let [active_tasks_pending_revocation, standby_tasks_pending_revocation] = by_role(&self.revoking);
        Record {
            member_epoch: self.epoch,
            previous_member_epoch: self.previous_epoch,
            state: self.state,
            active_tasks,
            standby_tasks,
            active_tasks_pending_revocation,
            standby_tasks_pending_revocation,
            ..Default::default()
        }
    }

    /// What a static member keeps while it is away. Its successor starts at epoch 0.
    pub(crate) fn while_away(&self) -> Self {
        Self {
            epoch: STATIC_LEAVE_EPOCH,
            previous_epoch: self.previous_epoch,
            state: STABLE,
            assigned: self.assigned.keys().map(|task| (task.clone(), JOIN_EPOCH)).collect(),
            revoking: HeldTasks::new(),
        }
    }

    pub(crate) fn held(&self) -> impl Iterator<Item = &Task> {
        self.assigned.keys().chain(self.revoking.keys())
    }

    pub(crate) fn held_since(&self, task: &Task) -> Option<i32> {
        self.assigned.get(task).or_else(|| self.revoking.get(task)).copied()
    }

    pub(crate) fn is_stable_at(&self, epoch: i32) -> bool {
        (self.state, self.epoch) == (STABLE, epoch)
    }
}
