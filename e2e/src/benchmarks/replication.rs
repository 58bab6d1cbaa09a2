//! Bulk produce to three brokers, from Kafka's Java producer.

use anyhow::Result;

use super::cases::{RECORD_BYTES, TOPIC, mebibytes, reading};
use super::events::Plan;
use super::{Reading, Scale, cluster, load};
use crate::harness::broker::Kind;
use crate::harness::cluster::member::TLS_CLIENT_PORT;
use crate::harness::cluster::nodes::COUNT;
use crate::harness::context::Context;
use crate::harness::usage;

pub const CPU: &str = "CPU of all brokers per GB";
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
    let (bootstrap, mut plan) = (cluster.bootstrap(), Plan::bulk(1_000_000 / scale.divisor));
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
    load::touch_memory(plan.records * RECORD_BYTES * u64::from(COUNT))?;

    let (before, client_before) = (cluster::cpu(&cluster)?, usage::cpu(clients.id())?);
    let sent = plan.send_to(&mut clients, &bootstrap, TOPIC, PARTITION_COUNT)?;
    let (cpu, client) =
        (cluster::cpu(&cluster)?.since(before), usage::cpu(clients.id())?.since(client_before));
    let peaks = cluster.members.iter().map(|member| Ok(usage::memory(member.id()?)?.resident_peak));
    let peak = peaks.collect::<Result<Vec<_>>>()?.into_iter().max().unwrap_or(0);
    let gigabytes = (plan.records * RECORD_BYTES) as f64 / 1e9;
    Ok(vec![
        reading(CPU, "s", cpu.total().as_secs_f64() / gigabytes),
        reading("of that, in the kernel", "s", cpu.system.as_secs_f64() / gigabytes),
        reading("client CPU per GB", "s", client.total().as_secs_f64() / gigabytes),
        reading("throughput", "MB/s", gigabytes * 1e3 / sent.seconds),
        reading(MEMORY, "MiB", mebibytes(peak)),
    ])
}
