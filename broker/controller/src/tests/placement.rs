//! Placement, over clusters of many shapes.

use std::collections::{BTreeMap, BTreeSet};

use image::MetadataImage;
use model::NodeId;
use wire::RegisterBrokerRecord;

use crate::placement::place;

fn cluster(racks: &[Option<&str>], fenced: &[i32]) -> MetadataImage {
    let mut image = MetadataImage::default();
    for (index, rack) in racks.iter().enumerate() {
        let broker_id = index as i32 + 1;
        let record = RegisterBrokerRecord {
            broker_id,
            rack: rack.map(str::to_owned),
            fenced: fenced.contains(&broker_id),
            ..Default::default()
        };
        image.apply(&record.into());
    }
    image
}

/// Goal: replicas are distinct, leaders unfenced and evenly spread, racks used before they repeat. Method: every
/// cluster of up to 7 brokers in up to 3 racks (or none), some fenced, every factor, several starts.
#[test]
fn replicas_are_spread_over_brokers_and_racks() {
    for brokers in 1..=7usize {
        for rack_count in 0..=3usize {
            let names = ["a", "b", "c"];
            let racks: Vec<_> = (0..brokers)
                .map(|index| (rack_count > 0).then(|| names[index % rack_count.max(1)]))
                .collect();
            for fenced in [&[][..], &[2], &[1, 3]] {
                let image = cluster(&racks, fenced);
                let unfenced: BTreeSet<_> = image
                    .cluster
                    .brokers
                    .values()
                    .filter(|broker| !broker.fenced)
                    .map(|broker| broker.id)
                    .collect();

                for factor in 1..=brokers {
                    for start in 0..3 {
                        let placed = place(&image, "t", 60, factor as i16, &mut || start);
                        if unfenced.is_empty() {
                            assert!(placed.is_err());
                            continue;
                        }
                        check(&image, &placed.unwrap(), factor, &unfenced);
                    }
                }

                assert!(place(&image, "t", 1, brokers as i16 + 1, &mut || 0).is_err());
                assert!(place(&image, "t", 1, 0, &mut || 0).is_err());
            }
        }
    }
}

fn check(image: &MetadataImage, placed: &[Vec<NodeId>], factor: usize, unfenced: &BTreeSet<NodeId>) {
    assert_eq!(placed.len(), 60);
    let mut leaders: BTreeMap<NodeId, usize> = BTreeMap::new();
    for replicas in placed {
        let unique: BTreeSet<_> = replicas.iter().collect();
        assert_eq!((replicas.len(), unique.len()), (factor, factor));
        assert!(unfenced.contains(&replicas[0]), "a fenced broker is the leader");

        *leaders.entry(replicas[0]).or_default() += 1;
        let rack = |id: &NodeId| image.cluster.brokers[id].rack.clone();
        let all: BTreeSet<_> = image.cluster.brokers.keys().filter_map(rack).collect();
        let used: BTreeSet<_> = replicas.iter().filter_map(rack).collect();
        assert_eq!(
            used.len(),
            all.len().min(if all.is_empty() { 0 } else { factor }),
            "racks are used first"
        );
    }

    let min = leaders.values().min().unwrap();
    let max = leaders.values().max().unwrap();
    assert!(leaders.len() == unfenced.len() && max - min <= 1, "leaders are uneven: {leaders:?}");
}

#[test]
fn followers_of_one_leader_are_not_always_the_same() {
    let image = cluster(&[None; 5], &[]);
    let placed = place(&image, "t", 20, 2, &mut || 0).unwrap();
    for leader in (1..=5).map(NodeId) {
        let followers: BTreeSet<_> =
            placed.iter().filter(|replicas| replicas[0] == leader).map(|replicas| replicas[1]).collect();
        assert_eq!(followers.len(), 4, "each of the others follows {leader} once");
    }
}

#[test]
fn a_topic_is_spread_evenly_when_it_is_created_and_when_it_grows() {
    let racks = ["a", "b", "c"].map(Some).repeat(3);
    for racks in [&[None; 4][..], &[None; 7], &[None; 12], &racks] {
        for (factor, count) in (1..=3).flat_map(|factor| (1..30).map(move |count| (factor, count))) {
            let mut image = cluster(racks, &[]);
            let topic_id = model::Uuid::ONE;
            let mut all = Vec::<Vec<NodeId>>::new();
            image.apply(&wire::TopicRecord { name: "t".to_owned(), topic_id }.into());

            // A leader that is added later may land on a broker that has enough followers.
            for (added, replica_gap_max) in [(count, 1), (1, 2), (count, 2)] {
                for replicas in place(&image, "t", added, factor, &mut || 5).unwrap() {
                    let partition_id = all.len() as i32;
                    let ids = replicas.iter().map(|id| id.0).collect();
                    image.apply(
                        &wire::PartitionRecord {
                            topic_id,
                            partition_id,
                            replicas: ids,
                            ..Default::default()
                        }
                        .into(),
                    );
                    all.push(replicas);
                }
                let gap = |ranks: usize| {
                    let counts = image
                        .cluster
                        .brokers
                        .keys()
                        .map(|id| all.iter().filter(|it| it[..ranks].contains(id)).count());
                    let counts = BTreeSet::from_iter(counts);
                    counts.last().unwrap() - counts.first().unwrap()
                };
                assert!(gap(1) <= 1 && gap(factor as usize) <= replica_gap_max, "{racks:?}: {all:?}");
            }
        }
    }
}

#[test]
fn many_small_topics_load_all_brokers_equally() {
    let racks = ["a", "b", "c"].map(Some).repeat(4);
    for racks in [&[None; 5][..], &[None; 12], &[None; 100], &racks] {
        let image = cluster(racks, &[]);
        for count in 1..=12 {
            let mut hosted = vec![0; racks.len()];
            for start in 0..racks.len() as u64 {
                let placed = place(&image, "t", count, 3, &mut || start).unwrap();
                placed.iter().flatten().for_each(|id| hosted[id.0 as usize - 1] += 1);
            }
            assert_eq!(hosted, vec![3 * count; racks.len()], "topics of {count} partitions");
        }
    }
}

#[test]
fn all_other_brokers_take_over_the_small_topics_of_a_leader() {
    let image = cluster(&[None; 5], &[]);
    for count in [1, 5] {
        let mut successors = [0; 5];
        let placed = (0..20).flat_map(|draw| place(&image, "t", count, 3, &mut || draw).unwrap());
        for replicas in placed.filter(|replicas| replicas[0] == NodeId(1)) {
            successors[replicas[1].0 as usize - 1] += 1;
        }
        assert_eq!(successors, [0, count, count, count, count]);
    }
}
