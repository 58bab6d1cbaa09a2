//! The cases in which other partitions must not slow a producer down: idle ones, and one whose disk stalls.
//!
//! One client sends its next request when it has the previous response, always to the same partition. Each figure of
//! the idle partitions covers 10 seconds. Apache Kafka first gets 40 seconds of that load to warm up, and 30 more after
//! the idle partitions are created. "VmRSS per idle replica" is the growth of the resident set. In `stalled-write` `strace`
//! also slows down the other system calls of the traced broker.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};

use super::cases::{RECORD_BYTES, TOPIC, reading};
use super::cluster::{KAFKA_TIMEOUTS, cpu, resident, start};
use super::{Reading, Scale};
use crate::harness::broker::Kind;
use crate::harness::clients::batch;
use crate::harness::cluster::nodes::{COUNT, Cluster};
use crate::harness::cluster::stall::Stall;
use crate::harness::context::Context;

pub const LATENCY_RATIO: &str = "mean latency, relative to alone";
pub const CPU_RATIO: &str = "CPU per request, relative to alone";
pub const MEMORY: &str = "VmRSS per idle replica";
pub const STALLED: [&str; 2] =
    ["max latency, leader's write stalled", "max latency, follower's write stalled"];

/// One request creates fewer than 10,000 partitions.
const PARTITIONS_PER_TOPIC_MAX: u64 = 5_000;
const STALL: Duration = Duration::from_secs(6);

/// The latencies of `acks=all` requests that are sent one after the other for `duration`, in ascending order.
fn produce_for(cluster: &Cluster, duration: Duration) -> Result<Vec<Duration>> {
    let mut probe = cluster.probe_first()?;
    let record = batch::batch(0, &[&[7; RECORD_BYTES as usize]]);
    let began = Instant::now();
    let mut latencies = Vec::new();
    while latencies.is_empty() || began.elapsed() < duration {
        let sent = Instant::now();
        probe.produce(TOPIC, 0, &record)?;
        latencies.push(sent.elapsed());
    }
    latencies.sort_unstable();
    Ok(latencies)
}

/// Starts a cluster with the busy partition. Apache Kafka's JIT compilers need a warm-up.
pub fn warm_cluster(context: &Context, kind: Kind, scale: Scale, settings: &str) -> Result<Cluster> {
    let cluster = start(context, kind, settings)?;
    cluster.create_led_by_first(TOPIC, 1)?;
    produce_for(
        &cluster,
        Duration::from_secs(if kind == Kind::Kafka { 40 } else { 2 }) / scale.divisor as u32,
    )?;
    Ok(cluster)
}

/// One producer, alone and then beside `idle_count` idle partitions.
pub fn idle(context: &Context, kind: Kind, scale: Scale, idle_count: u64) -> Result<Vec<Reading>> {
    let mut cluster = warm_cluster(context, kind, scale, KAFKA_TIMEOUTS)?;
    // Two periods of the high watermark checkpoint.
    let duration = Duration::from_secs(10) / scale.divisor.min(20) as u32;
    let measure = |cluster: &Cluster| -> Result<[f64; 4]> {
        let before = cpu(cluster)?;
        let latencies = produce_for(cluster, duration)?;
        let each = |total: Duration| total.as_secs_f64() * 1e6 / latencies.len() as f64;
        let p99 = latencies[latencies.len() * 99 / 100].as_secs_f64() * 1e6;
        let max = latencies[latencies.len() - 1].as_secs_f64() * 1e3;
        Ok([each(latencies.iter().sum()), p99, each(cpu(cluster)?.since(before).total()), max])
    };

    let alone = measure(&cluster)?;
    let memory_before = resident(&cluster)?;
    let count = idle_count / scale.divisor;
    for first in (0..count).step_by(PARTITIONS_PER_TOPIC_MAX as usize) {
        cluster
            .create_topic(&format!("idle-{first}"), (count - first).min(PARTITIONS_PER_TOPIC_MAX) as i32)?;
    }

    cluster.wait_until_in_sync()?;
    // The brokers may still be opening the logs.
    produce_for(&cluster, duration * if kind == Kind::Kafka { 3 } else { 1 })?;

    let beside = measure(&cluster)?;
    let grown_kib = resident(&cluster)?.saturating_sub(memory_before) as f64 / 1024.0;
    Ok(vec![
        reading("mean latency alone", "µs", alone[0]),
        reading("mean latency beside them", "µs", beside[0]),
        reading(LATENCY_RATIO, "x", beside[0] / alone[0]),
        reading("p99 latency beside them", "µs", beside[1]),
        reading("max latency beside them", "ms", beside[3]),
        reading("CPU of all brokers per request alone", "µs", alone[2]),
        reading(CPU_RATIO, "x", beside[2] / alone[2]),
        reading(MEMORY, "KiB", grown_kib / (count * u64::from(COUNT)) as f64),
    ])
}

/// One producer, while a write to another partition in the same directory is held on the leader, and then on a follower.
pub fn stalled(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    let mut cluster = warm_cluster(context, kind, scale, KAFKA_TIMEOUTS)?;
    cluster.create_led_by_first("stalled", 1)?;
    let duration = STALL / scale.divisor.min(6) as u32;
    let mut readings = Vec::new();
    for (node, name) in (1..).zip(STALLED) {
        let dir = cluster.member(node).host.disk().join("data/stalled-0");
        let stall = Stall::begin(context, cluster.member(node), &[dir], duration)?;
        let mut probe = cluster.probe_first()?;
        let held = std::thread::spawn(move || {
            std::thread::sleep(duration / 6);
            probe.produce("stalled", 0, &batch::batch(0, &[b"held"]))
        });
        let latencies = produce_for(&cluster, duration * 4 / 3)?;
        held.join().ok().context("the client of the stalled partition panicked")??;
        stall.release()?;
        readings.push(reading(name, "ms", latencies[latencies.len() - 1].as_secs_f64() * 1e3));
    }
    Ok(readings)
}
