//! How long a recovery point pauses the commits of transactions, and what that adds to their latency.
//!
//! One cluster runs the same load twice, first with the pause switched off. Both times a point is requested each second.
//! A point's pause is the growth of the sum of `ottla_backup_commit_pause_seconds` on the broker that paused longest, so
//! the percentiles are not rounded to the histogram's buckets.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use client::ConfigResource;
use serde_json::{Value, json};

use super::replicas::{set_config, take_recovery_point};
use super::restore::BACKUP;
use super::store::LIMIT;
use crate::benchmarks::cases::{RECORD_BYTES, TOPIC, reading};
use crate::benchmarks::transactions::{DriverReport, PACED, Plan};
use crate::benchmarks::{Reading, Scale, cluster, load};
use crate::harness::broker::Kind;
use crate::harness::broker::kafka::Release;
use crate::harness::clients::http;
use crate::harness::clients::java_driver::JavaDriver;
use crate::harness::cluster::host::Network;
use crate::harness::cluster::nodes::{self, Cluster, Voters};
use crate::harness::context::Context;
use crate::harness::ottla::Ottla;
use crate::harness::servers::minio::Minio;

const PAUSE_CONFIG: &str = "ottla.remote.backup.commit.pause.ms";
const PAUSE_SUM: &str = "ottla_backup_commit_pause_seconds_sum";
const HTTP_PORT: u16 = 9404;
const PARTITION_COUNT: i32 = 6;
const DISK_BYTES: u64 = 4 << 30;

const POINT_INTERVAL: Duration = Duration::from_secs(1);
const LOAD: Plan = Plan { per_second: 100, millis: 300_000, ..PACED };
const WARM_UP: Plan = Plan { millis: 20_000, ..LOAD };

/// What one run of the load has measured.
struct Phase {
    transactions: DriverReport,
    points: Vec<Point>,
}

struct Point {
    name: String,
    pause_ms: f64,
}

/// Apache Kafka has no backup.
pub fn run(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    if kind == Kind::Kafka {
        return Ok(Vec::new());
    }

    let network = Network::new(context)?;
    let minio = network.inside(|| Minio::start_at(context, Network::ADDRESS))?;
    let cluster = start_cluster(context, network, &minio)?;

    let mut clients = load::fast_java_clients(context, |java| cluster.network.command(java))?;
    let producers = json!({
        "topics": [TOPIC],
        "partitionsEach": PARTITION_COUNT,
        "producers": LOAD.producers,
        "recordBytes": RECORD_BYTES,
    });
    clients.call::<()>("open-producers", &cluster.bootstrap(), producers)?;

    let mut run_phase = |pause_ms: &str, plan: Plan| {
        set_config(&cluster, ConfigResource::broker(None), (PAUSE_CONFIG, pause_ms))?;
        measure(&cluster, &mut clients, Plan { millis: plan.millis / scale.divisor, ..plan })
    };
    run_phase("0", WARM_UP)?;
    let off = run_phase("0", LOAD)?.transactions;
    let Phase { transactions: on, points } = run_phase("1000", LOAD)?;

    let mut pauses: Vec<f64> = points.iter().map(|point| point.pause_ms).collect();
    pauses.sort_by(f64::total_cmp);
    let longest = *pauses.last().context("no point was written")?;
    ensure!(longest > 0.0, "no broker reports a pause in {PAUSE_SUM}");

    Ok(vec![
        reading("points with the pause", "", points.len() as f64),
        reading("consistent points", "%", consistent_percent(context, &cluster, &points)?),
        reading("median pause", "ms", pauses[pauses.len() / 2]),
        reading("p99 pause", "ms", pauses[pauses.len() * 99 / 100]),
        reading("longest pause", "ms", longest),
        reading("median commit time, pause off", "ms", off.commit_ms.p50),
        reading("median commit time, pause on", "ms", on.commit_ms.p50),
        reading("p99 commit time, pause off", "ms", off.commit_ms.p99),
        reading("p99 commit time, pause on", "ms", on.commit_ms.p99),
        reading("longest commit time, pause off", "ms", off.commit_ms.max),
        reading("longest commit time, pause on", "ms", on.commit_ms.max),
        reading("p99 transaction time, pause off", "ms", off.transaction_ms.p99),
        reading("p99 transaction time, pause on", "ms", on.transaction_ms.p99),
    ])
}

fn start_cluster(context: &Context, network: Network, minio: &Minio) -> Result<Cluster> {
    let line = |(key, value): (&str, &str)| format!("{key}={value}\n");
    let mut settings = cluster::KAFKA_TIMEOUTS.to_owned();
    settings.extend(minio.properties("bench").iter().map(|(key, value)| line((key, value))));
    settings += &line(BACKUP);
    settings += &line(("ottla.http.listener", &format!("10.0.0.{{id}}:{HTTP_PORT}")));
    // A periodic point's pause would be added to that of a requested one.
    settings += &line(("ottla.remote.upload.interval.ms", "3600000"));

    let plan = nodes::Plan {
        kind: Kind::Ottla,
        settings: &settings,
        voters: Voters::Dynamic,
        has_node_tls: false,
        disk_bytes: DISK_BYTES,
    };
    let mut cluster = Cluster::start_in(context, network, &plan, Release::Oracle)?;
    cluster.create_topic(TOPIC, PARTITION_COUNT)?;
    cluster.wait_until_in_sync()?;
    Ok(cluster)
}

/// Runs the load, and requests points meanwhile.
fn measure(cluster: &Cluster, clients: &mut JavaDriver, plan: Plan) -> Result<Phase> {
    let is_done = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let points = scope.spawn(|| request_points(cluster, &is_done));
        let transactions = clients.call("transact", &cluster.bootstrap(), json!({"plan": plan}));
        is_done.store(true, Ordering::Relaxed);

        let points = points.join().ok().context("the thread that requests points panicked")?;
        Ok(Phase { transactions: transactions?, points: points? })
    })
}

/// Requests one point at a time. One that takes longer than the interval delays the next.
fn request_points(cluster: &Cluster, is_done: &AtomicBool) -> Result<Vec<Point>> {
    let mut points = Vec::new();
    let mut before = paused_seconds(cluster)?;
    while !is_done.load(Ordering::Relaxed) {
        let started = Instant::now();
        let name = take_recovery_point(cluster)?;

        let after = paused_seconds(cluster)?;
        let longest = after.iter().zip(&before).map(|(after, before)| after - before).fold(0.0, f64::max);
        points.push(Point { name, pause_ms: longest * 1e3 });
        before = after;

        std::thread::sleep(POINT_INTERVAL.saturating_sub(started.elapsed()));
    }
    Ok(points)
}

/// How long each broker has paused commits so far.
fn paused_seconds(cluster: &Cluster) -> Result<Vec<f64>> {
    let mut sums = Vec::new();
    for member in &cluster.members {
        let address = SocketAddr::from((member.host.address(), HTTP_PORT));
        let page = cluster.network.inside(|| http::get(address, "/metrics"))?;
        let line = page.lines().find(|line| line.starts_with(PAUSE_SUM));
        sums.push(line.and_then(|line| line.rsplit(' ').next()).unwrap_or("0").parse()?);
    }
    Ok(sums)
}

/// A pause that is given up may be short, so the percentiles mean little without this share.
fn consistent_percent(context: &Context, cluster: &Cluster, points: &[Point]) -> Result<f64> {
    let list = Ottla::from_command(cluster.network.command(context.cli()?)).words("backups list -o json");
    let output = list.bootstrap_server(&cluster.bootstrap()).limit(LIMIT).run()?;
    let listed: Value = serde_json::from_str(&output.stdout)?;
    let listed = listed["items"].as_array().context("no points")?;

    let mut consistent_count = 0;
    for point in points {
        let found = listed.iter().find(|item| item["point"] == point.name);
        let found = found.with_context(|| format!("point {} is not listed", point.name))?;
        consistent_count += u32::from(found["consistent"] == true);
    }
    Ok(f64::from(consistent_count) * 100.0 / points.len() as f64)
}
