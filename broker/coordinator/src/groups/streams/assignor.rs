//! Spreads the tasks evenly over the members, and keeps each where its state is.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::groups::spread::spread;
use crate::groups::streams::group::StreamsGroup;
use crate::groups::streams::layout::Layout;
use crate::groups::streams::locations::Locations;
use crate::groups::streams::tasks::{Role, Tasks};
use crate::protocol::settings::StreamsSettings;

/// The name of this assignor in Kafka's configs.
pub(crate) const NAME: &str = "sticky";

impl StreamsGroup {
    /// Each member's target, which is empty while the topology has a problem.
    pub(crate) fn assign(&self, layout: &Layout, settings: &StreamsSettings) -> Vec<(Arc<str>, Tasks)> {
        // The first thread of every process comes first, so that few tasks still reach all processes.
        let mut thread_counts = BTreeMap::<&str, usize>::new();
        let mut members = Vec::from_iter(self.members.iter().map(|(id, member)| {
            (
                *thread_counts.entry(&member.process_id).and_modify(|count| *count += 1).or_default(),
                &member.process_id,
                id,
            )
        }));
        members.sort();
        let counts = layout.task_counts.iter().filter(|_| layout.problem.is_none());
        let tasks =
            Vec::from_iter(counts.flat_map(|(id, count)| (0..*count).map(move |partition| (id, partition))));
        let mut held = Vec::new();
        for (member, target) in
            members.iter().enumerate().filter_map(|(member, (.., id))| Some((member, self.targets.get(*id)?)))
        {
            held.extend(target.iter().filter_map(|(role, id, partition)| {
                Some((*role, *partition, tasks.binary_search(&(id, *partition)).ok()?, member))
            }));
        }
        // By partition, so that a member with too many gives up some tasks of each subtopology.
        held.sort();
        let on_disk = self.states_on_disk(members.iter().map(|(.., id)| *id), &tasks);
        let wishes = || held.iter().map(|&(.., task, member)| (task, member)).chain(on_disk.iter().copied());
        let active = spread(tasks.len(), members.len(), wishes());

        let mut copies = Vec::from_iter(active.iter().map(|member| vec![*member]));
        let mut loads = vec![0; members.len()];
        active.iter().for_each(|member| loads[*member] += 1);
        let copy_count = |task: usize| {
            if layout.stateful.contains(tasks[task].0) {
                thread_counts.len().min(1 + settings.standby_count)
            } else {
                1
            }
        };
        let quota = (0..tasks.len()).map(copy_count).sum::<usize>().div_ceil(members.len().max(1));
        let metadata = Vec::from_iter(members.iter().map(|(.., id)| &*self.members[*id]));
        let mut locations = Locations::new(&metadata, &settings.location_tags);
        for (task, member) in wishes() {
            if copies[task].len() < copy_count(task)
                && loads[member] < quota
                && locations.candidates(&copies[task])(member)
            {
                copies[task].push(member);
                loads[member] += 1;
            }
        }

        let mut by_load = BTreeSet::from_iter(loads.into_iter().zip(0..));
        let mut targets = Vec::from_iter(members.iter().map(|(.., id)| (Arc::clone(id), Tasks::new())));
        for (task, mut copies) in copies.into_iter().enumerate() {
            while copies.len() < copy_count(task) {
                let is_candidate = locations.candidates(&copies);
                let least_loaded = by_load.iter().find(move |(_, member)| is_candidate(*member));
                let &(load, member) = least_loaded.expect("a process without a copy is left");
                by_load.remove(&(load, member));
                by_load.insert((load + 1, member));
                copies.push(member);
            }
            for (member, role) in
                copies.into_iter().zip([Role::Active].into_iter().chain(std::iter::repeat(Role::Standby)))
            {
                targets[member].1.insert((role, Arc::clone(tasks[task].0), tasks[task].1));
            }
        }
        targets
    }

    /// The indexes of a task and of a member that has reported state for it. The most complete state comes first.
    fn states_on_disk<'a>(
        &self,
        member_ids: impl Iterator<Item = &'a Arc<str>>,
        tasks: &[(&Arc<str>, i32)],
    ) -> Vec<(usize, usize)> {
        let mut states = Vec::new();
        for (member, id) in member_ids.enumerate() {
            let Some(offsets) = self.soft.task_offsets.get(id) else { continue };
            for ((subtopology, partition), position) in &offsets.positions {
                if let Ok(task) = tasks.binary_search(&(subtopology, *partition)) {
                    states.push((Reverse(*position), task, member));
                }
            }
        }

        states.sort();
        states.into_iter().map(|(_, task, member)| (task, member)).collect()
    }
}
