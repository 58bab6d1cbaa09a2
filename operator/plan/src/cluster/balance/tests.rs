//! Tests of the balancer's guarantees.

mod bound;
mod leader_zones;
mod load;
mod over_time;

use model::PartitionIndex;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

fn balance(partitions: &Partitions, brokers: &Brokers) -> Result<Moves, TooFewBrokers> {
    super::balance(partitions, brokers, &Options::default())
}

fn resize(partitions: &Partitions, brokers: &Brokers) -> Result<Moves, TooFewBrokers> {
    super::resize(partitions, brokers, &Options::default())
}

/// Brokers with these ids; *id* is in rack *id* modulo `racks`.
fn brokers(ids: std::ops::Range<i32>, racks: i32) -> Brokers {
    ids.map(|id| (NodeId(id), Some(format!("rack-{}", id % racks)))).collect()
}

/// Assigns partitions of these sizes round-robin, changing the distance between replicas in each round, as Kafka does.
fn place(sizes: &[u64], brokers: &Brokers, replication_factor: usize) -> Partitions {
    let ids: Vec<NodeId> = brokers.keys().copied().collect();
    let placed = sizes.iter().enumerate().map(|(index, bytes)| {
        let distance = 1 + index / ids.len() % (ids.len() - 1);
        let follower = |place: usize| (distance - 1 + place) % (ids.len() - 1) + 1;
        let places = (0..replication_factor).map(|place| if place == 0 { 0 } else { follower(place - 1) });
        let replicas = places.map(|place| ids[(index + place) % ids.len()]).collect();
        let partition = TopicPartition::new("orders", PartitionIndex(index as i32));
        (partition, PlacedPartition { replicas, replication_factor, bytes: *bytes })
    });
    placed.collect()
}

fn execute(partitions: &mut Partitions, moves: &Moves) {
    for (partition, replicas) in &moves.targets {
        partitions.get_mut(partition).unwrap().replicas.clone_from(replicas);
    }
}

fn loads(partitions: &Partitions) -> BTreeMap<NodeId, u64> {
    let mut loads = BTreeMap::new();
    for placed in partitions.values() {
        placed.replicas.iter().for_each(|id| *loads.entry(*id).or_default() += placed.bytes);
    }
    loads
}

#[test]
fn a_new_broker_gets_its_share_and_a_removed_broker_is_drained() {
    let before = brokers(0..3, 3);
    let mut partitions = place(&[10; 90], &before, 3);
    let moves = balance(&partitions, &before).unwrap();
    assert_eq!(moves, Moves::default());

    let moves = balance(&partitions, &brokers(0..4, 4)).unwrap();
    execute(&mut partitions, &moves);
    // A quarter of 2,700 bytes, within the tolerance.
    let loads_now = loads(&partitions);
    assert!(loads_now.values().all(|load| (607..=743).contains(load)), "{loads_now:?}");
    assert_eq!(moves.bytes, loads_now[&NodeId(3)]);

    let moves = balance(&partitions, &brokers(1..4, 3)).unwrap();
    execute(&mut partitions, &moves);
    assert_eq!(loads(&partitions).len(), 3);
    assert_eq!(balance(&partitions, &brokers(1..4, 3)).unwrap(), Moves::default());

    let error = balance(&partitions, &brokers(1..3, 3)).unwrap_err();
    assert_eq!((error.replication_factor, error.brokers), (3, 2));
}

/// Version 0.2 tolerated 9 to 11 replicas here.
#[test]
fn what_an_earlier_release_has_balanced_starts_no_move() {
    let counts = [11, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9];
    let assignment = Vec::from_iter((0..).zip(counts).flat_map(|(id, count)| vec![[id]; count]));
    let partitions = load::topic("t", 0, &Vec::from_iter(assignment.iter().map(|it| &it[..])));
    let options = Options { threshold: Threshold::Start, ..Options::default() };
    assert_eq!(super::balance(&partitions, &brokers(0..13, 1), &options).unwrap(), Moves::default());
}

#[test]
fn a_replication_factor_grows_into_other_racks_and_shrinks_without_a_copy() {
    let all = brokers(0..6, 3);
    let mut partitions = place(&[10; 60], &all, 1);
    partitions.values_mut().for_each(|placed| placed.replication_factor = 3);

    let moves = balance(&partitions, &all).unwrap();
    assert_eq!(moves.bytes, 60 * 2 * 10);
    execute(&mut partitions, &moves);
    for placed in partitions.values() {
        let racks: BTreeSet<i32> = placed.replicas.iter().map(|id| id.0 % 3).collect();
        assert_eq!(racks.len(), 3);
    }

    partitions.values_mut().for_each(|placed| placed.replication_factor = 2);
    let moves = balance(&partitions, &all).unwrap();
    assert_eq!((moves.targets.len(), moves.bytes), (60, 0));
}

#[test]
fn partitions_with_enough_replicas_stay_when_others_get_more() {
    let all = brokers(0..5, 1);
    let mut partitions = place(&[10; 20], &brokers(0..3, 1), 2);
    let last = partitions.keys().last().unwrap().clone();
    assert_eq!(resize(&partitions, &all).unwrap(), Moves::default());

    partitions.get_mut(&last).unwrap().replication_factor = 3;
    let moves = resize(&partitions, &all).unwrap();
    let [(partition, replicas)] = &moves.targets.iter().collect::<Vec<_>>()[..] else { panic!("{moves:?}") };
    assert_eq!(
        (*partition, replicas[..2].to_vec(), moves.bytes),
        (&last, partitions[&last].replicas.clone(), 10)
    );
    assert!(replicas[2] >= NodeId(3), "{moves:?}");

    // Too few brokers is an error only for partitions whose replication factor changes.
    partitions.get_mut(&last).unwrap().replication_factor = 6;
    assert_eq!(resize(&partitions, &all).unwrap_err().partition, last);

    partitions.get_mut(&last).unwrap().replication_factor = 2;
    assert_eq!(resize(&partitions, &brokers(0..1, 1)).unwrap(), Moves::default());
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 60, max_shrink_iters: 0, ..ProptestConfig::default() })]

    /// A few partitions, some of them empty, on clusters that scale up and down.
    #[test]
    fn small_clusters_converge(
        sizes in vec(0..4u64, 1..12),
        (racks, replication_factor) in (1..=3i32, 1..=3usize),
        (removed, added) in (0..2i32, 0..3i32),
    ) {
        let mut partitions = place(&sizes, &brokers(0..4, racks), replication_factor);
        let brokers = brokers(removed..4 + added, racks);
        let moves = balance(&partitions, &brokers).unwrap();
        execute(&mut partitions, &moves);
        for placed in partitions.values() {
            let distinct: BTreeSet<&NodeId> = placed.replicas.iter().collect();
            prop_assert!(distinct.len() == replication_factor && distinct.iter().all(|id| brokers.contains_key(id)));
        }
        prop_assert_eq!(balance(&partitions, &brokers).unwrap(), Moves::default());
    }
}

proptest! {
    // The balancer is greedy: the 5 % bound is observed, not proven for every cluster.
    #![proptest_config(ProptestConfig {
        cases: 300, max_shrink_iters: 0, rng_seed: RngSeed::Fixed(0), ..ProptestConfig::default()
    })]

    /// Random clusters that scale up and down.
    #[test]
    fn plans_are_balanced_and_copy_close_to_the_minimum(
        sizes in vec(1..1_000u64, 600..1_500),
        (racks, replication_factor) in (1..=4i32, 1..=3usize),
        (count, removed, added) in (5..12i32, 0..3i32, 0..4i32),
    ) {
        let before = brokers(0..count, racks);
        let mut partitions = place(&sizes, &before, replication_factor);
        let first = balance(&partitions, &before).unwrap();
        execute(&mut partitions, &first);
        let brokers = brokers(removed..count + added, racks);
        let ids: Vec<NodeId> = brokers.keys().copied().collect();
        let drafted = Draft::new(&partitions, &brokers, &Options::default()).brokers;
        let shares = drafted.iter().map(|it| it.bytes.bounds(Threshold::Stop)).map(|bounds| (bounds.min, bounds.max));
        let shares = Vec::from_iter(shares.map(|(least, most)| (least as u64, most as u64)));
        let needed = bound::bytes_min(&partitions, &brokers, &shares);
        let moves = balance(&partitions, &brokers).unwrap();
        execute(&mut partitions, &moves);
        for placed in partitions.values() {
            let distinct: BTreeSet<&NodeId> = placed.replicas.iter().collect();
            prop_assert_eq!(distinct.len(), replication_factor);
            prop_assert!(distinct.iter().all(|id| brokers.contains_key(id)));
            let in_racks: BTreeSet<i32> = distinct.iter().map(|id| id.0 % racks).collect();
            prop_assert_eq!(in_racks.len(), replication_factor.min(racks as usize));
        }
        prop_assert_eq!(balance(&partitions, &brokers).unwrap().bytes, 0);
        for (load, (least, most)) in loads(&partitions).values().zip(&shares) {
            prop_assert!((least..=most).contains(&load), "{} is not in {}..={}", load, least, most);
        }
        prop_assert!((needed..=needed + needed / 20).contains(&moves.bytes), "{} for {}", moves.bytes, needed);
        let leads = |id: &NodeId| partitions.values().filter(|placed| placed.replicas[0] == *id).count();
        let leads: Vec<usize> = ids.iter().map(leads).collect();
        let share = partitions.len() / ids.len();
        prop_assert!(leads.iter().all(|count| count.abs_diff(share) <= share / 5), "leaders: {:?}", leads);
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 100, max_shrink_iters: 0, rng_seed: RngSeed::Fixed(0), ..ProptestConfig::default()
    })]

    /// Unevenly filled log directories, with up to one broker removed and one added.
    #[test]
    fn log_directories_get_their_shares_and_nothing_is_copied_twice(
        sizes in vec((1..1_000u64, 0..16usize), 600..1_000),
        (dir_count, removed, added, rebalance) in (2..=4usize, 0..2i32, 0..2i32, any::<bool>()),
    ) {
        let (bytes, draws): (Vec<u64>, Vec<usize>) = sizes.into_iter().unzip();
        let mut partitions = place(&bytes, &brokers(0..4, 1), 2);
        let brokers = brokers(removed..4 + added, 1);
        let empty = || (0..dir_count).map(|dir| (format!("/{dir}"), BTreeSet::new())).collect();
        let mut log_dirs: LogDirs = brokers.keys().map(|id| (*id, empty())).collect();
        for ((at, placed), draw) in partitions.iter().zip(draws) {
            for dirs in log_dirs.iter_mut().filter(|(id, _)| placed.replicas.contains(id)).map(|(_, dirs)| dirs) {
                dirs.values_mut().nth(draw.isqrt() % dir_count).unwrap().insert(at.clone());
            }
        }
        let mut moves = balance(&partitions, &brokers).unwrap();
        let between_brokers = moves.bytes;
let existing = if rebalance { ExistingReplicas::MayMove } else { ExistingReplicas::Stay };
        moves.choose_log_dirs(&partitions, &log_dirs, &Options::default(), existing);
        execute(&mut partitions, &moves);

        let mut needed = 0;
        for (id, dirs) in &mut log_dirs {
            dirs.values_mut().for_each(|held| held.retain(|at| partitions[at].replicas.contains(id)));
            let size = |held: &BTreeSet<TopicPartition>| held.iter().map(|at| partitions[at].bytes).sum::<u64>();
            let total = loads(&partitions)[id];
            let tenths = 10 * dir_count as u64;
            let least = (total * 9).div_ceil(tenths);
            let most = total * 11 / tenths;
            let arriving = loads(&partitions)[id] - dirs.values().map(size).sum::<u64>();
            let excess: u64 = dirs.values().map(|held| size(held).saturating_sub(most)).sum();
            let deficit: u64 = dirs.values().map(|held| least.saturating_sub(size(held))).sum();
            needed += excess.max(deficit.saturating_sub(arriving));
            for (at, path) in [&moves.new_replica_dirs, &moves.relocations].iter().filter_map(|of| of.get(id)).flatten() {
                dirs.values_mut().for_each(|held| held.retain(|other| other != at));
                dirs.get_mut(path).unwrap().insert(at.clone());
            }
            prop_assert_eq!(dirs.values().map(size).sum::<u64>(), loads(&partitions)[id]);
            prop_assert!(!rebalance || dirs.values().all(|held| (least..=most).contains(&size(held))));
        }
        let within = moves.bytes - between_brokers;
        let needed = if rebalance { needed } else { 0 };
        prop_assert!((needed..=needed + needed / 20).contains(&within), "{} for {}", within, needed);
        let mut again = Moves::default();
        again.choose_log_dirs(&partitions, &log_dirs, &Options::default(), existing);
        prop_assert_eq!(again, Moves::default());
    }
}
