//! Topics with `ottla.leader.zone`.

use super::load::{topic, volumes, with_traffic};
use super::*;
use crate::cluster::balance;

/// Gives `orders` the zone `rack-0`.
fn in_first_rack(brokers: &Brokers, options: Options) -> Options {
    let zone = brokers.iter().filter(|(_, rack)| rack.as_deref() == Some("rack-0")).map(|(id, _)| *id);
    Options { leader_zones: [("orders".to_owned(), zone.collect())].into(), ..options }
}

#[test]
fn leaders_in_their_zone_are_counted_there_and_start_no_move() {
    let all = brokers(0..3, 3);
    let partitions = place(&[10; 12], &all, 3);
    for strategy in [RebalanceStrategy::Size, RebalanceStrategy::Load] {
        let options = in_first_rack(&all, Options { strategy, ..with_traffic(&partitions, &[[5, 5]; 12]) });
        let moves = balance::balance(&partitions, &all, &options).unwrap();
        assert_eq!(moves, Moves::default());

        let loads = balance::loads(&partitions, &all, &options, &moves);
        assert_eq!(Vec::from_iter(loads.iter().map(|load| load.before.leaders)), [12, 0, 0]);
    }
}

#[test]
fn a_partition_gets_a_replica_in_the_zone_if_there_is_space() {
    let all = brokers(0..3, 3);
    let partitions = topic("orders", 10, &[&[1, 2]]);
    let options = in_first_rack(&all, Options { strategy: RebalanceStrategy::Load, ..Options::default() });

    let moves = balance::balance(&partitions, &all, &options).unwrap();
    assert_eq!(Vec::from_iter(moves.targets.into_values()), [[NodeId(0), NodeId(1)]]);
    assert_eq!(Vec::from_iter(moves.causes.into_values()), [Cause::LeaderZone]);

    let full = Options { volumes: volumes(&[(1000, 900), (1000, 0), (1000, 0)]), ..options };
    assert_eq!(balance::balance(&partitions, &all, &full).unwrap(), Moves::default());
}

#[test]
fn a_new_replication_factor_keeps_or_gains_the_replica_in_the_zone() {
    let all = brokers(0..4, 4);
    let options = in_first_rack(&all, Options::default());
    for (replicas, replication_factor) in [(&[1, 2, 0][..], 1), (&[3], 2)] {
        let mut partitions = topic("orders", 10, &[replicas]);
        partitions.values_mut().for_each(|placed| placed.replication_factor = replication_factor);

        let moves = balance::resize(&partitions, &all, &options).unwrap();
        assert_eq!(Vec::from_iter(moves.targets.values().map(|target| target[0])), [NodeId(0)]);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, rng_seed: RngSeed::Fixed(124), ..ProptestConfig::default() })]

    #[test]
    fn every_plan_ends_with_all_leaders_in_the_zone(
        sizes_and_rates in vec((0..100u64, 0..20u64), 1..30),
        (before, after, racks) in (3..8, 3..8, 1..4),
        replication_factor in 1..=3usize,
        strategy in prop_oneof![Just(RebalanceStrategy::Size), Just(RebalanceStrategy::Load)],
    ) {
        let (sizes, rates): (Vec<u64>, Vec<[u64; 2]>) = sizes_and_rates.iter().map(|(size, rate)| (*size, [*rate; 2])).unzip();
        let mut partitions = place(&sizes, &brokers(0..before, racks), replication_factor);
        partitions.extend(topic("other", 50, &[&[0, 1], &[1, 2], &[2, 0]]));
        let options = Options { strategy, traffic_bytes_max: 1000, ..with_traffic(&partitions, &rates) };
        let options = in_first_rack(&brokers(0..8, racks), options);

        let moves = balance::balance(&partitions, &brokers(0..after, racks), &options).unwrap();
        execute(&mut partitions, &moves);
        for (partition, placed) in partitions.iter().filter(|(partition, _)| partition.topic == "orders") {
            prop_assert_eq!(options.leader_first(partition, &placed.replicas)[0].0 % racks, 0);
        }
    }
}
