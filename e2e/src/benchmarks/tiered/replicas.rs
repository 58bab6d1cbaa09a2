//! What uploads add to the CPU time of three brokers, with TLS on every connection.
//!
//! Each variant has a new cluster with the default upload interval. After the load, the records that do not fill an
//! object are uploaded on request, so the time covers every byte.

use anyhow::{Context as _, Result};
use client::{AlterConfig, AlterConfigOp, ConfigResource, OffsetSpec, Recovery, RemoteSelection};

use super::SHORT_INTERVAL;
use super::restore::BACKUP;
use super::store::{LIMIT, TIERED, offset_sum};
use crate::benchmarks::cases::{RECORD_BYTES, TOPIC, reading};
use crate::benchmarks::{Reading, Scale, cluster, events, load, replication};
use crate::harness::broker::Kind;
use crate::harness::broker::kafka::Release;
use crate::harness::cluster::host::Network;
use crate::harness::cluster::nodes::{COUNT, Cluster, Plan, Voters};
use crate::harness::context::Context;
use crate::harness::servers::minio::Minio;
use crate::harness::wait;

pub const EXTRA_CPU_TIERED: &str = "extra CPU of all brokers, tiered";
pub const EXTRA_CPU_BACKUP: &str = "extra CPU of all brokers, with a backup";

const PARTITION_COUNT: i32 = 16;
const DISK_BYTES: u64 = 16 << 30;
const WARM_UP: &str = "warm-up";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Uploads {
    None,
    Tiered,
    Backup,
}

/// Apache Kafka has no backup, and no plugin for S3 of its own.
pub fn run(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    if kind == Kind::Kafka {
        return Ok(Vec::new());
    }

    // The baseline runs between the others, because the machine's speed drifts.
    let tiered = cpu_seconds_per_gigabyte(context, scale, Uploads::Tiered)?;
    let plain = cpu_seconds_per_gigabyte(context, scale, Uploads::None)?;
    let backup = cpu_seconds_per_gigabyte(context, scale, Uploads::Backup)?;
    Ok(vec![
        reading("CPU of all brokers per GB, not tiered", "s", plain),
        reading("CPU of all brokers per GB, tiered", "s", tiered),
        reading("CPU of all brokers per GB, with a backup", "s", backup),
        reading(EXTRA_CPU_TIERED, "%", (tiered / plain - 1.0) * 100.0),
        reading(EXTRA_CPU_BACKUP, "%", (backup / plain - 1.0) * 100.0),
    ])
}

fn cpu_seconds_per_gigabyte(context: &Context, scale: Scale, uploads: Uploads) -> Result<f64> {
    let network = Network::new(context)?;
    let mut minio = network.inside(|| Minio::start_at(context, Network::ADDRESS)?.with_tls())?;
    let cluster = start_cluster(context, network, &minio, uploads)?;

    let mut clients = load::fast_java_clients(context, |java| cluster.network.command(java))?;
    let mut produce = |topic: &str, record_count: u64| {
        producer_plan(&cluster, record_count).send_to(
            &mut clients,
            &cluster.bootstrap(),
            topic,
            PARTITION_COUNT,
        )?;
        match uploads {
            Uploads::None => Ok(()),
            Uploads::Tiered => upload_rest(&cluster, topic, record_count),
            Uploads::Backup => take_recovery_point(&cluster).map(drop),
        }
    };

    let record_count = 1_000_000 / scale.divisor;
    let size_bytes = record_count * RECORD_BYTES;
    produce(WARM_UP, record_count / 4)?;
    rustix::fs::sync();
    load::touch_memory(size_bytes * u64::from(COUNT + 1))?;

    let before = cluster::cpu(&cluster)?;
    produce(TOPIC, record_count)?;
    let cpu = cluster::cpu(&cluster)?.since(before).total();

    minio.stop()?;
    std::fs::remove_dir_all(minio.dir())?;
    Ok(cpu.as_secs_f64() * 1e9 / size_bytes as f64)
}

/// A cluster with both topics.
fn start_cluster(context: &Context, network: Network, minio: &Minio, uploads: Uploads) -> Result<Cluster> {
    let line = |(key, value): (&str, &str)| format!("{key}={value}\n");
    let mut settings = cluster::KAFKA_TIMEOUTS.to_owned();
    if uploads != Uploads::None {
        settings.extend(minio.properties("bench").iter().map(|(key, value)| line((key, value))));
    }
    if uploads == Uploads::Backup {
        settings += &line(BACKUP);
    }

    let plan = Plan {
        kind: Kind::Ottla,
        settings: &settings,
        voters: Voters::Dynamic,
        has_node_tls: true,
        disk_bytes: DISK_BYTES,
    };
    let mut cluster = Cluster::start_in(context, network, &plan, Release::Oracle)?;

    for topic in [WARM_UP, TOPIC] {
        cluster.create_topic(topic, PARTITION_COUNT)?;
        if uploads == Uploads::Tiered {
            set_config(&cluster, ConfigResource::topic(topic), TIERED)?;
        }
    }
    cluster.wait_until_in_sync()?;
    Ok(cluster)
}

fn producer_plan(cluster: &Cluster, record_count: u64) -> events::Plan {
    let producer = replication::tls_settings(cluster);
    events::Plan { producer: producer.into(), ..events::Plan::bulk(record_count) }
}

fn upload_rest(cluster: &Cluster, topic: &str, record_count: u64) -> Result<()> {
    set_config(cluster, ConfigResource::topic(topic), SHORT_INTERVAL)?;

    // Each partition reports the offset of its last uploaded record.
    let complete_sum = record_count.cast_signed() - i64::from(PARTITION_COUNT);
    wait::until_slowly("the last uploads", LIMIT, || {
        let sum =
            cluster.with_client(|client| offset_sum(client, topic.to_owned(), OffsetSpec::LatestTiered))?;
        Ok((sum >= complete_sum).then_some(()))
    })
}

/// Requests a point, waits until it is complete, and returns its name.
pub(super) fn take_recovery_point(cluster: &Cluster) -> Result<String> {
    let request = cluster.with_client(|client| async move { Ok(client.request_recovery_point().await?) })?;

    wait::until_slowly("a recovery point", LIMIT, || {
        let responses = cluster.with_client(|client| async move {
            Ok(client.describe_remote_storage_of_all(RemoteSelection::None).await?)
        })?;
        let recovery = Recovery::from_responses(responses.iter().flat_map(|(_, response)| response));
        Ok(recovery.and_then(|recovery| Some(request.point_in(&recovery.backup)?.name.clone())))
    })
}

pub(super) fn set_config(
    cluster: &Cluster,
    resource: ConfigResource,
    (key, value): (&str, &str),
) -> Result<()> {
    let change = AlterConfig { name: key.to_owned(), op: AlterConfigOp::Set, value: Some(value.to_owned()) };
    let changes = [(resource, vec![change])].into();
    cluster.with_client(|client| async move {
        let mut outcomes = client.incremental_alter_configs(&changes, /* validate_only */ false).await;
        Ok(outcomes.pop().context("no outcome")?.1?)
    })
}
