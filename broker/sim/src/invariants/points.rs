//! The invariant of recovery points: from when a point is complete until it is revoked, every object that it names exists.

use std::collections::{BTreeMap, BTreeSet};

use remote::{Head, PointTopic, RecoveryPoint, Section, keys};
use sim_world::Objects;

use super::bucket::named_keys;

/// The keys that each complete point names.
#[derive(Default)]
pub(crate) struct Points(BTreeMap<String, BTreeSet<String>>);

impl Points {
    /// Called after each write or deletion of `key`.
    pub(crate) fn check_change(&mut self, objects: &Objects, key: &str) {
        // The bucket of a restore has points from its start.
        if key.ends_with("/complete") || key == keys::OWNER {
            let names = complete_points(objects);
            self.0.retain(|name, _| names.contains(name));
            for name in names {
                self.0.entry(name).or_insert_with_key(|name| point_keys(objects, name));
            }
        }

        if !objects.contains_key(key)
            && let Some(point) = self.naming(key)
        {
            panic!("recovery point: {key} was deleted, although {point} names it");
        }
    }

    /// A complete point that names an object.
    pub(crate) fn naming(&self, key: &str) -> Option<&str> {
        self.0.iter().find(|(_, keys)| keys.contains(key)).map(|(name, _)| name.as_str())
    }
}

/// Their names, from the oldest.
pub(crate) fn complete_points(objects: &Objects) -> Vec<String> {
    let paths = objects.range(keys::POINTS.to_owned()..).map_while(|(key, _)| key.strip_prefix(keys::POINTS));
    paths.filter_map(|path| path.strip_suffix("/complete")).map(str::to_owned).collect()
}

pub(crate) fn read_point(objects: &Objects, name: &str) -> (RecoveryPoint, Vec<PointTopic>) {
    let point =
        RecoveryPoint::decode(name, &objects[&keys::point_complete(name)]).expect("a point is intact");

    let mut topics = Vec::new();
    for index in 0..point.part_count(Section::Topics) {
        let bytes = require(objects, &keys::point_part(name, Section::Topics, index));
        topics.extend(point.decode_part::<PointTopic>(index, bytes).expect("a part is intact"));
    }
    (point, topics)
}

/// The key and the content of a partition's manifest, if the point names one.
pub(crate) fn read_manifest(objects: &Objects, topic: &PointTopic, index: usize) -> Option<(String, Head)> {
    let partition = &topic.partitions[index];
    let key = partition.manifest()?.key(&keys::partition(topic.id, index as i32));
    let manifest = partition.decode_manifest(require(objects, &key));
    Some((key, manifest.unwrap_or_else(|error| panic!("recovery point: a manifest is wrong: {error}"))))
}

fn point_keys(objects: &Objects, name: &str) -> BTreeSet<String> {
    let (point, topics) = read_point(objects, name);

    let mut named = BTreeSet::new();
    for section in [Section::Topics, Section::Metadata, Section::Offsets] {
        named.extend((0..point.part_count(section)).map(|index| keys::point_part(name, section, index)));
    }
    for topic in &topics {
        for index in 0..topic.partitions.len() {
            let Some((key, manifest)) = read_manifest(objects, topic, index) else { continue };
            named.extend(named_keys(objects, &keys::partition(topic.id, index as i32), &manifest));
            named.insert(key);
        }
    }

    for key in &named {
        require(objects, key);
    }
    named
}

fn require<'a>(objects: &'a Objects, key: &str) -> &'a [u8] {
    objects
        .get(key)
        .unwrap_or_else(|| panic!("recovery point: a complete one names {key}, which does not exist"))
}
