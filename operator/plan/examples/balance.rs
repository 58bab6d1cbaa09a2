//! Measures the plans for a large cluster: `cargo run --release --example balance`.

#![expect(clippy::print_stdout, reason = "the benchmark prints its results")]

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::ops::Range;
use std::time::Instant;

use api::{BrokerLoadStatus, RebalanceStrategy};
use model::{NodeId, PartitionIndex, TopicPartition, VolumeSpace};
use ottla_plan::cluster::balance::{
    Brokers, Options, Partitions, PlacedPartition, Rates, Traffic, balance, loads,
};

const BROKERS: i32 = 100;
const PARTITIONS: usize = 200_000;
const RACKS: i32 = 5;
const VOLUME_BYTES: u64 = 4 << 40;

fn random(seed: (i32, i32), below: u64) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(seed) % below
}

/// Topics of 1 to 1,000 partitions, of about 1 MB to 1 GB each.
fn partitions() -> Partitions {
    let all = (0..).flat_map(|topic| {
        let count = [1, 3, 6, 12, 24, 50, 100, 1000][topic as usize % 8];
        let start = random((topic, -1), 100) as i32;
        let size = 10_u64.pow(6 + random((topic, -2), 4) as u32);
        (0..count).map(move |index| {
            let distance = 1 + RACKS * ((topic + index / BROKERS) % 9);
            let replicas = (0..3).map(|rank| NodeId((start + index + rank * distance) % BROKERS)).collect();
            let placed = PlacedPartition {
                replicas,
                replication_factor: 3,
                bytes: size / 2 + random((topic, index), size),
            };
            (TopicPartition::new(format!("topic-{topic}"), PartitionIndex(index)), placed)
        })
    });
    all.take(PARTITIONS).collect()
}

/// No plan that brings every broker within 10% of its share copies less: the larger of what the brokers have above that,
/// and what they lack.
fn bytes_min(loads: &[BrokerLoadStatus], weight: impl Fn(i32) -> f64) -> f64 {
    let unit = loads.iter().map(|it| it.before.bytes as f64).sum::<f64>()
        / loads.iter().map(|it| weight(it.id)).sum::<f64>();
    let beyond = |sign: f64, bytes: fn(&BrokerLoadStatus) -> u64| -> f64 {
        loads
            .iter()
            .map(|it| (sign * (bytes(it) as f64 - unit * weight(it.id) * (1.0 + sign * 0.1))).max(0.0))
            .sum()
    };
    assert!(
        beyond(1.0, |it| it.after.bytes) + beyond(-1.0, |it| it.after.bytes) < 100.0,
        "the plan leaves the bytes uneven"
    );

    beyond(1.0, |it| it.before.bytes).max(beyond(-1.0, |it| it.before.bytes))
}

/// The first `large_count` brokers have twice the space, and the first `busy_count` lead partitions with twice the traffic.
fn measure(scenario: &str, partitions: &Partitions, ids: Range<i32>, large_count: i32, busy_count: i32) {
    let brokers =
        Brokers::from_iter(ids.clone().map(|id| (NodeId(id), Some(format!("rack-{}", id % RACKS)))));
    let size = |id: i32| u64::from(ids.contains(&id)) * (VOLUME_BYTES << u8::from(id < large_count));
    let volumes = ids.clone().map(|id| {
        (NodeId(id), [(String::new(), VolumeSpace { total_bytes: size(id), other_bytes: 0 })].into())
    });
    let rates = partitions.iter().map(|(name, placed)| {
        let rate = (placed.bytes / 20_000) << u8::from(placed.replicas[0].0 < busy_count);
        (name.clone(), [rate, 3 * rate])
    });
    let recent = Rates { partitions: rates.collect(), ..Rates::default() };
    let traffic = Some(Traffic { usual: recent.clone(), recent });
    let options = Options {
        strategy: RebalanceStrategy::Load,
        volumes: volumes.collect(),
        traffic,
        ..Options::default()
    };

    let started = Instant::now();
    let moves = balance(partitions, &brokers, &options).expect("enough brokers");
    let loads = loads(partitions, &brokers, &options, &moves);
    let seconds = started.elapsed().as_secs_f64();
    let bound = bytes_min(&loads, |id| size(id) as f64);
    let ratio = if bound > 0.0 { format!("{:.2}", moves.bytes as f64 / bound) } else { "–".to_owned() };
    let rates = || loads.iter().filter_map(|it| it.after.bytes_per_second);
    let peak = rates().max().unwrap_or_default() as f64 * brokers.len() as f64 / rates().sum::<u64>() as f64;
    println!(
        "| {scenario} | {seconds:.2} | {} | {:.1} | {ratio} | {peak:.2} |",
        moves.targets.len(),
        moves.bytes as f64 / 1e12
    );
}

fn main() {
    let mut partitions = partitions();
    let brokers = (0..BROKERS).map(|id| (NodeId(id), Some(format!("rack-{}", id % RACKS)))).collect();
    let by_topic = Options { strategy: RebalanceStrategy::Load, ..Options::default() };
    for (name, replicas) in balance(&partitions, &brokers, &by_topic).expect("enough brokers").targets {
        partitions.entry(name).and_modify(|placed| placed.replicas = replicas);
    }

    println!(
        "| change | seconds | partitions | TB copied | ÷ lower bound | highest traffic ÷ average |\n|---|---|---|---|---|---|"
    );
    measure("10 brokers added", &partitions, 0..BROKERS + 10, 0, 0);
    measure("10 brokers removed", &partitions, 10..BROKERS, 0, 0);
    measure("20 volumes doubled", &partitions, 0..BROKERS, 20, 0);
    measure("traffic doubled on 10 leaders", &partitions, 0..BROKERS, 0, 10);
    measure("none", &partitions, 0..BROKERS, 0, 0);
}
