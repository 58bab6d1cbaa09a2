//! Bulk produce to three brokers, from Kafka's Java producer.

use std::time::Duration;

use anyhow::Result;

use super::cases::{RECORD_BYTES, TOPIC, mebibytes, reading};
use super::events::Plan;
use super::{Reading, Scale, cluster, load, relay};
use crate::harness::broker::Kind;
use crate::harness::cluster::member::{Member, TLS_CLIENT_PORT};
use crate::harness::cluster::nodes::{COUNT, Cluster};
use crate::harness::context::Context;
use crate::harness::host::usage::{self, Cpu, KernelThreads};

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
        plan.producer.extend(tls_settings(&cluster));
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
    let bytes = plan.records * RECORD_BYTES;
    let mut readings = costs(bytes, sent.seconds, cpu, client, kernel.after_sync()?);
    readings.push(peak_memory(&cluster)?);
    if kind == Kind::Ottla {
        drop(clients);
        let batch_bytes = if batches == Batches::Large { 128 << 10 } else { 16 << 10 };
        let load = relay::Load { total_bytes: bytes, batch_bytes, bytes_per_second: None, has_tls };
        cluster.members.iter_mut().try_for_each(Member::kill)?;
        let relayed = relay::measure(context, &cluster, load, |member| member.host.disk().to_owned())?;

        let limits =
            costs(relayed.bytes, relayed.seconds, relayed.cpu, relayed.sender_cpu, relayed.write_back);
        readings.extend(limits.into_iter().map(|reading| Reading { is_limit: true, ..reading }));
    }
    Ok(readings)
}

/// The settings of a Java client for the cluster's TLS listener.
pub fn tls_settings(cluster: &Cluster) -> [(&'static str, String); 5] {
    [
        ("bootstrap.servers", cluster.bootstrap().replace(":9092", &format!(":{TLS_CLIENT_PORT}"))),
        ("security.protocol", "SSL".to_owned()),
        ("ssl.truststore.type", "PEM".to_owned()),
        ("ssl.truststore.location", cluster.certificates.join("authorities.pem").display().to_string()),
        ("ssl.endpoint.identification.algorithm", String::new()),
    ]
}

/// The figure [`MEMORY`].
pub fn peak_memory(cluster: &Cluster) -> Result<Reading> {
    let mut peak = 0;
    for member in &cluster.members {
        peak = peak.max(usage::memory(member.id()?)?.resident_peak);
    }
    Ok(reading(MEMORY, "MiB", mebibytes(peak)))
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
