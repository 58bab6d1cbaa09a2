//! Measures the time to plan a rebalance of a large cluster: `cargo run --release --example balance`.

#![expect(clippy::print_stdout, reason = "the benchmark prints its results")]

use std::collections::BTreeMap;
use std::time::Instant;

use model::{NodeId, PartitionIndex, TopicPartition};
use ottla_plan::balance::{PlacedPartition, balance};

const BROKERS: i32 = 100;
const PARTITIONS: i32 = 50_000;
const RACKS: i32 = 5;

fn main() {
    let brokers = |ids: std::ops::Range<i32>| -> BTreeMap<NodeId, Option<String>> {
        ids.map(|id| (NodeId(id), Some(format!("rack-{}", id % RACKS)))).collect()
    };
    let mut partitions: BTreeMap<TopicPartition, PlacedPartition> = (0..PARTITIONS)
        .map(|index| {
            let replicas = (0..3).map(|place| NodeId((index + place * (1 + index / BROKERS % 7)) % BROKERS));
            // Sizes from 1 kB to 1 GB, most of them small.
            let bytes =
                1_000 * 10_u64.pow((index as u32).wrapping_mul(2_654_435_761) >> 16 & 7).min(1_000_000);
            let placed = PlacedPartition { replicas: replicas.collect(), replication_factor: 3, bytes };
            (TopicPartition::new("orders", PartitionIndex(index)), placed)
        })
        .collect();
    let first = balance(&partitions, &brokers(0..BROKERS)).expect("enough brokers");
    for (at, replicas) in first.targets {
        partitions.entry(at).and_modify(|placed| placed.replicas = replicas);
    }
    for (scenario, brokers) in [
        ("10 brokers added", brokers(0..BROKERS + 10)),
        ("10 brokers removed", brokers(10..BROKERS)),
        ("nothing changes", brokers(0..BROKERS)),
    ] {
        let started = Instant::now();
        let moves = balance(&partitions, &brokers).expect("enough brokers");
        println!(
            "{scenario}: {} of {PARTITIONS} partitions move, {:.1} GB, planned in {:.2} s",
            moves.targets.len(),
            moves.bytes as f64 / 1e9,
            started.elapsed().as_secs_f64()
        );
    }
}
