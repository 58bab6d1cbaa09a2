//! The tasks that a member holds, and its next step towards its target.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use wire::StreamsGroupCurrentMemberAssignmentValue as Record;
use wire::streams_group_current_member_assignment_value::TaskIds;

use super::StreamsGroup;
use crate::consumer::{JOIN_EPOCH, STATIC_LEAVE_EPOCH};

/// The states of a member in its record.
const STABLE: i8 = 1;
const UNREVOKED: i8 = 2;
const UNRELEASED: i8 = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    Active,
    Standby,
}

/// One copy of a task: its role, subtopology and partition.
pub(super) type Task = (Role, Arc<str>, i32);
pub(super) type Tasks = BTreeSet<Task>;
/// Each with the member epoch in which the member got it.
type HeldTasks = BTreeMap<Task, i32>;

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
pub(super) use tasks;

/// Makes a message's lists of active and standby tasks, with an entry for each subtopology.
pub(super) fn lists<'a, T>(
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
pub(super) struct Current {
    pub(super) epoch: i32,
    pub(super) previous_epoch: i32,
    state: i8,
    pub(super) assigned: HeldTasks,
    pub(super) revoking: HeldTasks,
}

impl Current {
    pub(super) fn from_record(record: &Record) -> Self {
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

    pub(super) fn to_record(&self) -> Record {
        let of = |held: &HeldTasks| {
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

        let [active_tasks, standby_tasks] = of(&self.assigned);
        let [active_tasks_pending_revocation, standby_tasks_pending_revocation] = of(&self.revoking);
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
    pub(super) fn while_away(&self) -> Self {
        Self {
            epoch: STATIC_LEAVE_EPOCH,
            previous_epoch: self.previous_epoch,
            state: STABLE,
            assigned: self.assigned.keys().map(|task| (task.clone(), JOIN_EPOCH)).collect(),
            revoking: HeldTasks::new(),
        }
    }

    pub(super) fn held(&self) -> impl Iterator<Item = &Task> {
        self.assigned.keys().chain(self.revoking.keys())
    }

    pub(super) fn held_since(&self, task: &Task) -> Option<i32> {
        self.assigned.get(task).or_else(|| self.revoking.get(task)).copied()
    }

    pub(super) fn is_stable_at(&self, epoch: i32) -> bool {
        (self.state, self.epoch) == (STABLE, epoch)
    }
}

impl StreamsGroup {
    /// A member's next assignment, if it differs. `owned` is what the member says that it runs, if that has changed.
    pub(super) fn reconcile(&self, member_id: &str, owned: Option<&Tasks>) -> Option<Current> {
        let current = self.current(member_id);
        let may_own_any =
            |held: &HeldTasks| held.keys().any(|task| owned.is_none_or(|owned| owned.contains(task)));
        if current.is_stable_at(self.assignment_epoch) || may_own_any(&current.revoking) {
            return None;
        }

        let target = self.targets.get(member_id).cloned().unwrap_or_default();
        let previous_epoch = current.epoch;
        let (mut assigned, revoking): (HeldTasks, HeldTasks) =
            current.assigned.clone().into_iter().partition(|(task, _)| target.contains(task));
        if may_own_any(&revoking) {
            return Some(Current {
                epoch: current.epoch,
                previous_epoch,
                state: UNREVOKED,
                assigned,
                revoking,
            });
        }

        let epoch = self.assignment_epoch;
        for task in target.iter().filter(|task| self.is_free_for(member_id, task)) {
            assigned.entry(task.clone()).or_insert(epoch);
        }

        let state = if assigned.len() == target.len() { STABLE } else { UNRELEASED };
        let next = Current {
            epoch,
            previous_epoch: current.previous_epoch,
            state,
            assigned,
            revoking: HeldTasks::new(),
        };
        (next != *current).then_some(Current { previous_epoch, ..next })
    }

    /// A task is active once, and a process has one copy of it at most.
    fn is_free_for(&self, member_id: &str, (role, subtopology, partition): &Task) -> bool {
        mistakes::inject!(TaskRevocationIsNotAwaited => return true);
        let process = |id: &str| self.members.get(id).map(|member| &member.process_id);
        [Role::Active, Role::Standby].into_iter().all(|held_as| {
            let task = (held_as, Arc::clone(subtopology), *partition);
            let mut holders = self
                .holders
                .range((task.clone(), Arc::<str>::default())..)
                .take_while(|(held, _)| *held == task);
            holders.all(|(_, holder)| {
                **holder == *member_id
                    || [*role, held_as].contains(&Role::Standby) && process(holder) != process(member_id)
            })
        })
    }
}
