//! Where the members run, and which of them may hold another copy of a task.
//!
//! A location is a process's values for `streams.rack.aware.assignment.tags`. Members are named by their indexes.

use std::collections::BTreeMap;

use wire::StreamsGroupMemberMetadataValue as Member;

type Location<'a> = Vec<Option<&'a str>>;

pub(crate) struct Locations<'a> {
    /// Each member's process, and the index of that process's location.
    members: Vec<(&'a str, usize)>,
    distinct: Vec<Location<'a>>,
    /// For some occupied locations, the greatest distance that any location has from them.
    distances_max: BTreeMap<Vec<usize>, usize>,
}

impl<'a> Locations<'a> {
    pub(crate) fn new(members: &[&'a Member], tags: &[String]) -> Self {
        let mut by_process = BTreeMap::<&str, Location<'a>>::new();
        for member in members {
            let value =
                |key: &String| member.client_tags.iter().find(|tag| tag.key == *key).map(|tag| &*tag.value);
            by_process.entry(&member.process_id).or_insert_with(|| tags.iter().map(value).collect());
        }

        let mut distinct = Vec::from_iter(by_process.values().cloned());
        distinct.sort();
        distinct.dedup();

        let members = members.iter().map(|member| {
            let process = &*member.process_id;
            (process, distinct.binary_search(&by_process[process]).expect("every location is listed"))
        });
        Self { members: members.collect(), distinct, distances_max: BTreeMap::new() }
    }

    /// Returns whether a member may get the next copy of a task that `holders` have: it is in another process, and no
    /// member is further away from them. Some member qualifies, unless every process has a copy.
    pub(crate) fn candidates<'s>(&'s mut self, holders: &'s [usize]) -> impl Fn(usize) -> bool + 's {
        let occupied = Vec::from_iter(holders.iter().map(|holder| self.members[*holder].1));
        let locations: &[Location<'s>] = &self.distinct;
        let distance_max = *self.distances_max.entry(occupied.clone()).or_insert_with(|| {
            (0..locations.len()).map(|index| distance(locations, index, &occupied)).max().unwrap_or(0)
        });

        let members: &[(&'s str, usize)] = &self.members;
        move |member| {
            let (process, location) = members[member];
            holders.iter().all(|holder| members[*holder].0 != process)
                && distance(locations, location, &occupied) == distance_max
        }
    }
}

/// The number of tags for which a location has a value that no occupied location has.
fn distance(locations: &[Location<'_>], index: usize, occupied: &[usize]) -> usize {
    let values = locations[index].iter().enumerate().filter(|(_, value)| value.is_some());
    values.filter(|(tag, value)| occupied.iter().all(|other| locations[*other][*tag] != **value)).count()
}
