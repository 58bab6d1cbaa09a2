//! Bulk produce to three brokers, from Kafka's Java producer.

use std::time::Duration;

use anyhow::Result;

use super::cases::{RECORD_BYTES, TOPIC, mebibytes, reading};
use super::events::Plan;
use super::{Reading, Scale, cluster, load, relay};
use crate::harness::broker::Kind;
use crate::harness::cluster::member::TLS_CLIENT_PORT;
use crate::harness::cluster::nodes::COUNT;
use crate::harness::context::Context;
use crate::harness::usage::{self, Cpu, KernelThreads};

pub const CPU: &str = "CPU of all brokers per GB";
pub const CPU_WITH_WRITE_BACK: &str = "CPU per GB with write-back";
pub const MEMORY: &str = "peak VmRSS of the largest broker";
const PARTITION_COUNT: i32 = 16;

/// The size of the producer's batches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Batches {
    Default,
    Large,
}

/// With `has_tls`, every connection of the producer and the nodes has TLS.
pub fn produce(
    context: &Context,
    kind: Kind,
    scale: Scale,
    batches: Batches,
    has_tls: bool,
) -> Result<Vec<Reading>> {
    let mut cluster = cluster::start_cluster(context, kind, cluster::KAFKA_TIMEOUTS, has_tls)?;
    let mut clients = load::fast_java_clients(context, |java| cluster.network.command(java))?;
    let bootstrap = cluster.bootstrap();
    let mut plan = Plan::bulk(1_000_000 / scale.divisor);
    if batches == Batches::Default {
        plan.producer.clear();
    }
    if has_tls {
        plan.producer.extend([
            ("bootstrap.servers", bootstrap.replace(":9092", &format!(":{TLS_CLIENT_PORT}"))),
            ("security.protocol", "SSL".to_owned()),
            ("ssl.truststore.type", "PEM".to_owned()),
            ("ssl.truststore.location", cluster.certificates.join("authorities.pem").display().to_string()),
            ("ssl.endpoint.identification.algorithm", String::new()),
        ]);
    }
    cluster.create_topic("warm-up", PARTITION_COUNT)?;
    cluster.create_topic(TOPIC, PARTITION_COUNT)?;
    cluster.wait_until_in_sync()?;
    // With Ottla, only the producer's JIT compiler needs it.
    let warm_up = Plan { records: plan.records / if kind == Kind::Kafka { 1 } else { 2 }, ..plan.clone() };
    warm_up.send_to(&mut clients, &bootstrap, "warm-up", PARTITION_COUNT)?;
    rustix::fs::sync();
    load::touch_memory(plan.records * RECORD_BYTES * u64::from(COUNT))?;

    let kernel = KernelThreads::now()?;
    let before = cluster::cpu(&cluster)?;
    let client_before = usage::cpu(clients.id())?;
    let sent = plan.send_to(&mut clients, &bootstrap, TOPIC, PARTITION_COUNT)?;
    let cpu = cluster::cpu(&cluster)?.since(before);
    let client = usage::cpu(clients.id())?.since(client_before);
    let peaks = cluster.members.iter().map(|member| Ok(usage::memory(member.id()?)?.resident_peak));
    let peak = peaks.collect::<Result<Vec<_>>>()?.into_iter().max().unwrap_or(0);
    let bytes = plan.records * RECORD_BYTES;
    let mut readings = costs(bytes, sent.seconds, cpu, client, kernel.after_sync()?);
    readings.push(reading(MEMORY, "MiB", mebibytes(peak)));
    if kind == Kind::Ottla {
        drop(clients);
        let batch_bytes = if batches == Batches::Large { 128 << 10 } else { 16 << 10 };
        readings.extend(relay::measure(context, &mut cluster, bytes, batch_bytes, has_tls)?);
    }
    Ok(readings)
}

/// The figures of replicating `bytes`.
pub fn costs(bytes: u64, seconds: f64, brokers: Cpu, client: Cpu, write_back: Duration) -> Vec<Reading> {
    let per_gigabyte = |name, cpu: Duration| reading(name, "s", cpu.as_secs_f64() * 1e9 / bytes as f64);
    vec![
        per_gigabyte(CPU, brokers.total()),
        per_gigabyte(CPU_WITH_WRITE_BACK, brokers.total() + write_back),
        per_gigabyte("system CPU of all brokers per GB", brokers.system),
        per_gigabyte("client CPU per GB", client.total()),
        reading("throughput", "MB/s", bytes as f64 / 1e6 / seconds),
    ]
}
