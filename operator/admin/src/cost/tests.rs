//! Three brokers in three zones, whose counters are read twice with a minute between.

use std::time::Duration;

use client::TopicZoneTraffic;
use model::Uuid;

use super::*;
use crate::zones::BrokerCounters;

const MINUTE: Duration = Duration::from_secs(60);
const PRICES: Prices =
    Prices { cross_zone_gb: 0.02, thousand_writes: 0.005, thousand_reads: 0.0004, disk_gb_month: 0.08 };
/// What each broker receives in a second, unless a test says otherwise. A month of it is 7,776 GB, or $155.52.
const RATE: u64 = 3_000_000;

/// The cluster `seconds` after its start. Clients are spread evenly, and one group reads the topic `orders`.
fn reading(seconds: u64, rate: u64) -> Reading {
    let size_bytes = seconds * rate;
    let orders = TopicZoneTraffic {
        bytes_in: size_bytes,
        cross_zone_bytes_in: size_bytes * 2 / 3,
        cross_zone_bytes_out: size_bytes * 2 / 3,
        cross_zone_replicated_bytes: size_bytes * 2,
        ..TopicZoneTraffic::default()
    };
    let traffic = ZoneTraffic {
        elapsed: Duration::from_secs(seconds),
        topics: [("orders".to_owned(), orders)].into(),
        bucket_writes: seconds,
        ..ZoneTraffic::default()
    };

    let mut reading = Reading::default();
    for (id, zone) in [(0, "a"), (1, "b"), (2, "c")] {
        let counters = BrokerCounters { zone: Some(zone.to_owned()), traffic: Ok(traffic.clone()) };
        reading.brokers.insert(NodeId(id), counters);
        reading.volumes.insert(NodeId(id), Ok(100_000_000_000));
    }
    let replicas = vec![reading.brokers.keys().copied().collect()];
    reading.topics.insert("orders".to_owned(), Placement { id: Uuid::ZERO, is_internal: false, replicas });
    reading
}

fn between(first: &Reading, second: Reading) -> Estimate {
    estimate(&Measurement::between(first, second, MINUTE), &PRICES)
}

/// The estimate for a cluster in which `change` holds at both readings.
fn throughout(rate: u64, change: impl Fn(&mut Reading)) -> Estimate {
    let [mut first, mut second] = [reading(10, rate), reading(70, rate)];
    change(&mut first);
    change(&mut second);
    between(&first, second)
}

/// The estimate for a cluster in which `change` happens during the measurement.
fn meanwhile(change: impl FnOnce(&mut Reading)) -> Estimate {
    let mut second = reading(70, RATE);
    change(&mut second);
    between(&reading(10, RATE), second)
}

fn broker(reading: &mut Reading, id: i32) -> &mut BrokerCounters {
    reading.brokers.get_mut(&NodeId(id)).unwrap()
}

fn orders(reading: &mut Reading, id: i32) -> &mut TopicZoneTraffic {
    broker(reading, id).traffic.as_mut().unwrap().topics.get_mut("orders").unwrap()
}

fn cents(dollars: f64) -> i64 {
    (dollars * 100.0).round() as i64
}

fn cost(item: Option<Item>) -> Option<i64> {
    item.map(|item| cents(item.cost))
}

/// In cents: the zones of clients, the bucket transport, and the leaders' zone.
fn savings(estimate: &Estimate) -> [i64; 3] {
    let savings = estimate.savings.as_ref().unwrap();
    [savings.client_zones, savings.bucket_transport, savings.leader_zone].map(cents)
}

#[test]
fn a_minute_is_extended_to_thirty_days() {
    let estimate = meanwhile(|_| {});

    let Bill { produce, consume, replication, bucket_writes, bucket_reads, disks } = estimate.bill;
    assert_eq!(
        [produce, consume, replication, bucket_writes, bucket_reads, disks].map(cost),
        [31_104, 31_104, 93_312, 3888, 0, 2400].map(Some)
    );
    assert_eq!(estimate.total.map(cents), Some(161_808));
    assert_eq!(cents(estimate.topics[0].total), 155_520);
    assert!(estimate.unknown.is_empty() && estimate.assumptions.is_empty());

    // Each broker adds five packs a second, with one write and two reads: $75.168 a month.
    assert_eq!(savings(&estimate), [31_104, 93_312 - 22_550, 31_104]);
}

#[test]
fn the_saving_of_the_bucket_follows_the_size_of_its_packs() {
    let saving = |rate| savings(&throughout(rate, |_| {}))[1];

    assert_eq!(saving(600_000), 0, "packs under 128 KiB are not written");
    assert_eq!(saving(660_000), -2022, "the smallest packs cost more than they save");
    // Ten full packs a second cost $451.008, and avoid traffic for $13,045.963.
    assert_eq!(saving(40 << 20), 1_259_496);
}

#[test]
fn topics_that_cannot_switch_to_the_bucket_save_nothing() {
    let switched = throughout(RATE, |reading| (0..3).for_each(|id| orders(reading, id).uses_bucket = true));
    assert_eq!(savings(&switched)[1], 0);

    let internal = throughout(RATE, |reading| reading.topics.get_mut("orders").unwrap().is_internal = true);
    assert_eq!(savings(&internal)[1], 0);
}

#[test]
fn clients_save_only_in_zones_with_a_replica() {
    for (replica_count, saving) in [(1, 0), (2, 15_552)] {
        let estimate = throughout(RATE, |reading| {
            reading.topics.get_mut("orders").unwrap().replicas =
                vec![(0..replica_count).map(NodeId).collect()];
        });

        let [client_zones, _, leader_zone] = savings(&estimate);
        assert_eq!([client_zones, leader_zone], [saving; 2]);
    }
}

#[test]
fn clients_without_a_zone_are_assumed_to_be_spread_evenly() {
    let estimate = throughout(RATE, |reading| {
        for id in 0..3 {
            let orders = orders(reading, id);
            orders.cross_zone_bytes_in = 0;
            orders.unknown_zone_bytes_in = orders.bytes_in;
        }
    });

    assert_eq!(cost(estimate.bill.produce), Some(31_104));
    assert!(estimate.assumptions[0].ends_with("over the 3 zones, which makes $311.04 of the total"));
}

#[test]
fn without_racks_the_traffic_is_unknown_and_not_zero() {
    let estimate = throughout(RATE, |reading| (0..3).for_each(|id| broker(reading, id).zone = None));

    assert!(estimate.bill.replication.is_none() && estimate.savings.is_none());
    assert_eq!(estimate.total.map(cents), Some(3888 + 2400));
    assert_eq!(estimate.unknown, ["traffic of brokers 0, 1, 2: no rack is set (spec.rack, or broker.rack)"]);
}

#[test]
fn brokers_that_report_nothing_give_no_total() {
    let estimate = throughout(RATE, |reading| {
        for id in 0..3 {
            broker(reading, id).traffic = Err("denied".to_owned());
            reading.volumes.insert(NodeId(id), Err("denied".to_owned()));
        }
    });

    assert_eq!(estimate.total, None);
    assert_eq!(estimate.unknown, ["traffic of brokers 0, 1, 2: denied", "disks of brokers 0, 1, 2: denied"]);
}

#[test]
fn a_broker_that_does_not_run_throughout_is_left_out_and_named() {
    let restarted =
        |seconds| meanwhile(|second| *broker(second, 1) = broker(&mut reading(seconds, RATE), 1).clone());
    let mut without_broker = reading(10, RATE);
    without_broker.brokers.remove(&NodeId(1));

    for (estimate, cause) in [
        (restarted(5), "restarted during the measurement"),
        // Its uptime and all its counters are higher than at the first reading.
        (restarted(55), "restarted during the measurement"),
        (meanwhile(|second| broker(second, 1).traffic = Err("fenced".to_owned())), "fenced"),
        (between(&without_broker, reading(70, RATE)), "registered during the measurement"),
        (
            meanwhile(|second| second.brokers.retain(|id, _| id.0 != 1)),
            "left the cluster during the measurement",
        ),
    ] {
        assert_eq!(estimate.unknown, [format!("traffic of broker 1: {cause}")]);
        assert_eq!(cost(estimate.bill.replication), Some(62_208), "{cause}");
    }
}

#[test]
fn a_topic_that_is_deleted_or_reassigned_is_left_out_and_named() {
    for estimate in [
        meanwhile(|second| second.topics.clear()),
        meanwhile(|second| second.topics.get_mut("orders").unwrap().replicas = vec![[NodeId(0)].into()]),
        meanwhile(|second| broker(second, 0).traffic.as_mut().unwrap().topics.clear()),
        meanwhile(|second| orders(second, 0).bytes_in = 1),
    ] {
        assert_eq!(
            estimate.unknown,
            ["traffic of 1 topic (orders): deleted or reassigned during the measurement"]
        );
        assert!(estimate.topics.is_empty());
    }
}

#[test]
fn a_change_of_leader_loses_nothing() {
    // Halfway, broker 1 takes over the partitions of broker 0.
    let estimate = meanwhile(|second| {
        *orders(second, 0) = *orders(&mut reading(40, RATE), 0);
        *orders(second, 1) = *orders(&mut reading(100, RATE), 1);
    });

    assert_eq!(estimate.total.map(cents), Some(161_808));
    assert!(estimate.unknown.is_empty());
}
