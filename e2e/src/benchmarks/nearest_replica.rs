//! The case in which a consumer reads from a follower (KIP-392).

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};

use super::cases::{RECORD_BYTES, TOPIC, reading};
use super::cluster::KAFKA_TIMEOUTS;
use super::isolation::warm_cluster;
use super::{Reading, Scale};
use crate::harness::broker::Kind;
use crate::harness::clients::batch;
use crate::harness::cluster::nodes::Cluster;
use crate::harness::context::Context;

pub const EXTRA: &str = "extra median latency from a follower";

const SELECTOR: &str = "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector\n";
/// Lets all fetches start to wait.
const PAUSE: Duration = Duration::from_millis(20);

pub fn latency(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    let cluster = warm_cluster(context, kind, scale, &format!("{KAFKA_TIMEOUTS}{SELECTOR}"))?;
    let duration = Duration::from_secs(10) / scale.divisor.min(10) as u32;
    let leader = median_ms(&cluster, 1, duration)?;
    let follower = median_ms(&cluster, 2, duration)?;
    Ok(vec![
        reading("median latency from the leader", "ms", leader),
        reading("median latency from a follower", "ms", follower),
        reading(EXTRA, "ms", follower - leader),
    ])
}

/// Each record is sent only after the consumer at `node` has the previous one.
fn median_ms(cluster: &Cluster, node: u8, duration: Duration) -> Result<f64> {
    let mut producer = cluster.probe_first()?;
    let mut consumer = cluster.probe_node(node)?;
    let record = batch::batch(0, &[&[7; RECORD_BYTES as usize]]);
    let mut offset = producer.produce(TOPIC, 0, &record)? + 1;
    let began = Instant::now();

    let mut latencies = Vec::new();
    while began.elapsed() < duration {
        latencies.push(std::thread::scope(|scope| {
            let sending = scope.spawn(|| {
                std::thread::sleep(PAUSE);
                let sent = Instant::now();
                producer.produce(TOPIC, 0, &record).map(|_| sent)
            });
            while consumer.poll(TOPIC, offset)?.is_empty() {
                ensure!(began.elapsed() < duration * 10, "node {node} does not return offset {offset}");
            }
            let received = Instant::now();
            Ok(received - sending.join().ok().context("the producer panicked")??)
        })?);
        offset += 1;
    }

    latencies.sort_unstable();
    Ok(latencies[latencies.len() / 2].as_secs_f64() * 1e3)
}
