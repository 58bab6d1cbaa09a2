//! The head has object 3. Point 1 has saved object 1, and point 2 object 2. Object 4 is an orphan.

use model::Uuid;

use super::*;
use crate::keys::{ObjectKind, ObjectName};

const PARTITION: PartitionId = (Uuid([1; 16]), 0);

fn object(id: u64) -> Entry {
    entry(id as i64 * 10..id as i64 * 10 + 10, id)
}

fn point(number: u64) -> String {
    format!("20270131T120000Z-{number:012x}")
}

fn manifest(number: u64) -> (ManifestName, Head) {
    let head = head_with(&[object(number)]);
    (ManifestName { point: point(number), random: head.random }, head)
}

/// A topic that names the manifest which was written for this point.
fn naming(number: u64) -> Vec<PointTopic> {
    let (name, head) = manifest(number);
    let log = SavedLog { start: head.log_start, fingerprint: head.fingerprint(), manifest: Some(name) };
    let partition =
        PointPartition { end: head.end(), epoch: LeaderEpoch(3), content: PointContent::Saved(log) };
    vec![PointTopic {
        name: "orders".into(),
        id: PARTITION.0,
        replication_factor: 1,
        is_tiered: false,
        partitions: vec![partition],
    }]
}

fn begin(later_points: LaterPoints, add_points: impl FnOnce(&mut KeptPoints)) -> FolderSweep {
    let mut listing = FolderListing::default();
    (1..=4).for_each(|id| listing.add(&object(id).data_key("")));
    (1..=2).for_each(|number| listing.add(&manifest(number).0.key("")));
    listing.add(&Entry { writer: writer(1, 4), ..object(5) }.data_key(""));
    listing.add("notes.txt");

    let mut points = KeptPoints::new([PARTITION]);
    add_points(&mut points);
    FolderSweep::new(PARTITION, listing, Some(&head_with(&[object(3)])), writer(1, 3), &points, later_points)
}

/// The ids of the data objects that are garbage.
fn finish(sweep: FolderSweep) -> Vec<u64> {
    let garbage = sweep.finish().garbage;
    let names = garbage.iter().map(|it| it.key().rsplit('/').next().unwrap());
    names
        .filter(|name| !name.ends_with(".manifest"))
        .map(|name| ObjectName::parse(name).unwrap().random)
        .collect()
}

fn garbage(later_points: LaterPoints, add_points: impl FnOnce(&mut KeptPoints)) -> Vec<u64> {
    let mut sweep = begin(later_points, add_points);
    for (name, head) in [manifest(1), manifest(2)] {
        if sweep.needed_manifests().contains(&name) {
            sweep.keep_manifest(&name, &head);
        }
    }
    finish(sweep)
}

#[test]
fn an_object_stays_while_any_point_names_its_manifest() {
    assert_eq!(garbage(LaterPoints::Possible, |points| points.add_complete(&point(2), &naming(2))), [1, 4]);
    assert_eq!(garbage(LaterPoints::Possible, |points| points.add_complete(&point(9), &naming(1))), [2, 4]);
}

#[test]
fn the_manifest_of_an_unknown_point_stays_until_that_point_is_over() {
    let only_first = |points: &mut KeptPoints| points.add_complete(&point(1), &naming(1));
    assert_eq!(garbage(LaterPoints::Possible, only_first), [4]);
    assert_eq!(garbage(LaterPoints::None, only_first), [2, 4]);
    assert_eq!(garbage(LaterPoints::Possible, |_| {}), [4]);
}

#[test]
fn unfinished_and_unreadable_points_keep_what_they_may_name() {
    assert_eq!(garbage(LaterPoints::None, |points| points.add_unfinished(&point(2))), [1, 4]);
    assert_eq!(garbage(LaterPoints::None, |points| points.add_unreadable(&point(2))), [4]);
}

#[test]
fn an_unread_manifest_or_page_keeps_every_object_that_it_could_name() {
    assert_eq!(finish(begin(LaterPoints::None, |points| points.add_complete(&point(2), &naming(2)))), [4]);

    let mut sweep = begin(LaterPoints::None, |_| {});
    let pages = vec![Page(vec![object(2)]).entry(writer(1, 3), 9)];
    sweep.keep_manifest(&manifest(9).0, &Head { pages, ..head_with(&[object(3)]) });
    assert_eq!(finish(sweep), [1, 4]);
}

#[test]
fn a_dropped_object_is_garbage_only_without_manifests() {
    let head = head_with(&[object(3)]);
    let dropped = [object(2).name(ObjectKind::Data)];

    assert_eq!(Garbage::dropped("f/", &head, &dropped)[0].key(), object(2).data_key("f/"));
    assert_eq!(Garbage::dropped("f/", &Head { has_manifests: true, ..head }, &dropped), []);
}

#[test]
fn a_topic_with_manifests_is_read_as_it_was_written() {
    let mut topics = naming(1);
    let stale = PointPartition::unavailable(LeaderEpoch(4), Some((&topics[0].partitions[0], NOW)));
    topics[0].partitions.extend([stale, PointPartition::unavailable(LeaderEpoch(4), None)]);
    assert_eq!(decode_items(&encode_items(&topics)).as_ref(), Ok(&topics));

    let partition = &topics[0].partitions[1];
    assert!(partition.decode_manifest(&manifest(1).1.encode().unwrap()).is_ok());
    assert!(partition.decode_manifest(&manifest(2).1.encode().unwrap()).is_err());
}
