//! Single plans with the strategy `Load`.

use super::*;

pub(super) const MIB: u64 = 1 << 20;

fn by_load() -> Options {
    Options { strategy: RebalanceStrategy::Load, ..Options::default() }
}

/// A topic whose partitions have one size.
pub(super) fn topic(name: &str, bytes: u64, assignment: &[&[i32]]) -> Partitions {
    let placed = (0..).zip(assignment).map(|(index, ids)| {
        let replicas = Vec::from_iter(ids.iter().copied().map(NodeId));
        (
            TopicPartition::new(name, PartitionIndex(index)),
            PlacedPartition { replication_factor: ids.len(), replicas, bytes },
        )
    });
    placed.collect()
}

/// One volume for each broker, with its size and the size of its other files.
pub(super) fn volumes(sizes: &[(u64, u64)]) -> Volumes {
    let one =
        |&(total_bytes, other_bytes)| [("/0".to_owned(), VolumeSpace { total_bytes, other_bytes })].into();
    (0..).map(NodeId).zip(sizes.iter().map(one)).collect()
}

pub(super) fn with_traffic(partitions: &Partitions, rates: &[[u64; 2]]) -> Options {
    let rates = rates.iter().map(|it| it.map(|rate| rate * MIB));
    let recent = Rates { partitions: partitions.keys().cloned().zip(rates).collect(), ..Rates::default() };
    Options { traffic: Some(Traffic { usual: recent.clone(), recent }), ..by_load() }
}

/// Executes a plan, after which no other starts, with or without traffic. Returns the loads after it too.
fn settle(
    partitions: &mut Partitions,
    brokers: &Brokers,
    options: &Options,
) -> (Moves, Vec<api::BrokerLoad>) {
    let moves = crate::cluster::balance::balance(partitions, brokers, options).unwrap();
    let after = explain::loads(partitions, brokers, options, &moves).iter().map(|it| it.after).collect();
    execute(partitions, &moves);
    for traffic in [None, options.traffic.clone()] {
        let again = Options { traffic, traffic_bytes_max: 0, threshold: Threshold::Start, ..options.clone() };
        assert_eq!(
            crate::cluster::balance::balance(partitions, brokers, &again).unwrap().targets,
            BTreeMap::new()
        );
    }
    (moves, after)
}

fn causes(moves: &Moves) -> Vec<(String, u64)> {
    moves.reasons().into_iter().map(|it| (it.reason, it.partitions)).collect()
}

fn traffic_of(loads: &[api::BrokerLoad]) -> Vec<u64> {
    loads.iter().map(|it| it.bytes_per_second.unwrap() / MIB).collect()
}

fn warnings_of(partitions: &Partitions, brokers: &Brokers, options: &Options) -> String {
    let moves = crate::cluster::balance::balance(partitions, brokers, options).unwrap();
    warnings(partitions, brokers, options, &moves, &explain::loads(partitions, brokers, options, &moves))
        .join("\n")
}

#[test]
fn topics_are_spread_although_the_totals_are_even() {
    let all = brokers(0..3, 1);
    for (factor, cause, bytes) in [(1, "TopicReplicas", 120), (3, "TopicLeaders", 0)] {
        let one_each = (0..3)
            .flat_map(|id| topic(&format!("t{id}"), 10, &[&[id, (id + 1) % 3, (id + 2) % 3][..factor]; 6]));
        let mut partitions = Partitions::from_iter(one_each);
        assert_eq!(balance(&partitions, &all).unwrap(), Moves::default());

        let (moves, _) = settle(&mut partitions, &all, &by_load());
        assert_eq!((causes(&moves), moves.bytes), (vec![(cause.to_owned(), 12)], bytes));
        for (name, placed) in &partitions {
            let beside = partitions
                .iter()
                .filter(|it| it.0.topic == name.topic && it.1.replicas[0] == placed.replicas[0]);
            assert_eq!(beside.count(), 2);
        }
    }
}

#[test]
fn a_leadership_is_passed_on_through_another_broker() {
    let mut partitions = topic("t", 0, &[&[0, 1], &[0, 2], &[1, 3], &[2, 3]]);
    let (moves, after) = settle(&mut partitions, &brokers(0..4, 1), &by_load());
    assert!(moves.targets.len() == 2 && after.iter().all(|it| it.leaders == 1), "{moves:?}");
}

#[test]
fn large_partitions_of_a_spread_topic_are_swapped_for_small_ones() {
    let all = brokers(0..2, 1);
    let (_, after) = settle(&mut place(&[100, 1, 100, 1], &all, 1), &all, &by_load());
    assert!(after.iter().all(|it| (it.replicas, it.bytes) == (2, 101)), "{after:?}");
}

#[test]
fn shares_follow_the_volumes() {
    let all = brokers(0..4, 1);
    let options =
        Options { volumes: volumes(&[(10_000, 0), (10_000, 0), (20_000, 0), (20_000, 0)]), ..by_load() };
    let (_, after) = settle(&mut place(&[100; 90], &all, 2), &all, &options);
    assert!(after.iter().all(|it| (27..=33).contains(&it.volume_percent.unwrap())), "{after:?}");
    // No broker can have more than one replica of each partition.
    assert_eq!(settle(&mut place(&[10; 80], &all, 4), &all, &options).0, Moves::default());
    let unknown = Options { volumes: volumes(&[(10_000, 0), (20_000, 0)]), ..by_load() };
    assert_eq!(settle(&mut place(&[10; 80], &all, 2), &all, &unknown).0, Moves::default());
}

#[test]
fn a_full_volume_is_relieved_unless_all_are_full() {
    let all = brokers(0..3, 1);
    let with_others =
        |bytes: [u64; 3]| Options { volumes: volumes(&bytes.map(|it| (1000, it))), ..by_load() };
    let mut partitions = place(&[10; 90], &all, 1);
    for (others, warning) in [([500, 0, 0], false), ([600, 590, 600], true)] {
        assert_eq!(settle(&mut partitions, &all, &with_others(others)).0, Moves::default());
        assert_eq!(
            warnings_of(&partitions, &all, &with_others(others)).contains("0,1,2 stay more than 80%"),
            warning
        );
    }

    let (moves, after) = settle(&mut partitions, &all, &with_others([550, 0, 0]));
    assert_eq!((causes(&moves), after[0].volume_percent), (vec![("VolumeFull".to_owned(), 10)], Some(75)));
}

#[test]
fn no_volume_is_filled_to_spread_a_partition_over_racks() {
    let all = brokers(0..3, 2);
    let mut partitions = topic("t", 300, &[&[0, 2]]);
    for (other_bytes, copied) in [(740, 0), (400, 300)] {
        let options = Options { volumes: volumes(&[(1000, 0), (1000, other_bytes), (1000, 0)]), ..by_load() };
        assert_eq!(warnings_of(&partitions, &all, &options).contains("share a rack"), copied == 0);
        assert_eq!(settle(&mut partitions, &all, &options).0.bytes, copied);
    }
}

#[test]
fn a_full_log_directory_is_relieved_within_its_broker() {
    let partitions = topic("t", 10, &[&[0][..]; 20]);
    let half = |skip| partitions.keys().skip(skip).take(10).cloned().collect();
    let log_dirs = [(NodeId(0), [("/0".to_owned(), half(0)), ("/1".to_owned(), half(10))].into())].into();
    let mut options = Options { volumes: volumes(&[(1000, 720)]), ..by_load() };
    let mut moves = Moves::default();
    options
        .volumes
        .entry(NodeId(0))
        .or_default()
        .insert("/1".to_owned(), VolumeSpace { total_bytes: 1000, other_bytes: 0 });
    moves.choose_log_dirs(&partitions, &log_dirs, &options, ExistingReplicas::MayMove);
    assert_eq!((causes(&moves), moves.bytes), (vec![("VolumeFull".to_owned(), 7)], 70));
}

#[test]
fn busy_leaders_are_swapped_for_quiet_ones() {
    let all = brokers(0..3, 3);
    let mut partitions = place(&[10; 9], &all, 3);
    let options = with_traffic(&partitions, &[[1, 4], [0, 0], [0, 0]].repeat(3));
    let (moves, after) = settle(&mut partitions, &all, &options);
    assert_eq!((causes(&moves), moves.bytes), (vec![("LeaderTraffic".to_owned(), 4)], 0));
    assert_eq!(traffic_of(&after), [9, 9, 9]);
}

#[test]
fn leaders_rotate_where_no_two_brokers_can_swap() {
    let mut partitions = topic("t", 10, &[&[0, 1][..], &[1, 2], &[2, 0]].repeat(2));
    let options = with_traffic(&partitions, &[[0, 10], [0, 0], [0, 10], [0, 10]]);
    let (moves, after) = settle(&mut partitions, &brokers(0..3, 1), &options);
    assert_eq!((moves.targets.len(), traffic_of(&after)), (3, vec![10, 10, 10]));
}

#[test]
fn replicas_move_for_traffic_only_within_the_budget() {
    let all = brokers(0..3, 1);
    for (traffic_bytes_max, busiest) in [(0, 6), (19, 6), (39, 4), (40, 2)] {
        let mut partitions = place(&[10; 9], &all, 1);
        let options =
            Options { traffic_bytes_max, ..with_traffic(&partitions, &[[1, 1], [0, 0], [0, 0]].repeat(3)) };
        let (moves, after) = settle(&mut partitions, &all, &options);
        assert!(
            moves.bytes <= traffic_bytes_max && traffic_of(&after).into_iter().max() == Some(busiest),
            "{moves:?}"
        );
    }
}

#[test]
fn a_partition_above_one_share_is_reported_and_stays() {
    let all = brokers(0..3, 3);
    let mut partitions = place(&[10; 6], &all, 3);
    let options = with_traffic(&partitions, &[[0, 100], [0, 1], [0, 1], [0, 30]]);
    let (_, after) = settle(&mut partitions, &all, &options);
    assert!((100..=101).contains(&traffic_of(&after)[0]), "{after:?}");
    assert!(warnings_of(&partitions, &all, &options).ends_with("spread the keys better: orders-0"));
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 200, max_shrink_iters: 0, rng_seed: RngSeed::Fixed(0), ..ProptestConfig::default()
    })]

    #[test]
    fn random_clusters_keep_their_racks_and_come_to_rest(
        topics in vec((1..=3usize, vec(0..1_000u64, 1..30)), 1..8),
        rates in vec([0..10u64, 0..40u64], 0..60),
        spaces in vec((60_000..200_000u64, 0..50_000u64), 12),
        (racks, count, removed, added) in (1..=4i32, 5..9i32, 0..2i32, 0..4i32),
        traffic_bytes_max in 0..5_000u64,
    ) {
        let mut partitions = Partitions::new();
        for (name, (factor, sizes)) in topics.iter().enumerate() {
            let placed = place(sizes, &brokers(0..count, racks), *factor).into_iter();
            partitions.extend(placed.map(|(id, placed)| (TopicPartition::new(name.to_string(), id.partition), placed)));
        }
        let all = brokers(removed..count + added, racks);
        let options = Options { volumes: volumes(&spaces), traffic_bytes_max, ..with_traffic(&partitions, &rates) };
        prop_assert!(settle(&mut partitions, &all, &options).0.traffic_bytes <= traffic_bytes_max);
        for PlacedPartition { replicas, replication_factor, .. } in partitions.values() {
            prop_assert_eq!(BTreeSet::from_iter(replicas).len(), *replication_factor);
            prop_assert_eq!(BTreeSet::from_iter(replicas.iter().map(|id| &all[id])).len(), replicas.len().min(racks as usize));
        }
    }
}
