//! Moves one member a step towards its target tasks.

use std::sync::Arc;

use crate::groups::streams::group::StreamsGroup;
use crate::groups::streams::tasks::{Current, HeldTasks, Role, STABLE, Task, Tasks, UNRELEASED, UNREVOKED};

impl StreamsGroup {
    /// A member's next assignment, if it differs. `owned` is what the member says that it runs, if that has changed.
    pub(crate) fn reconcile(&self, member_id: &str, owned: Option<&Tasks>) -> Option<Current> {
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
