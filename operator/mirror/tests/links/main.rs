//! Links between simulated clusters. `faults` runs random seeds; the other modules are deterministic scenarios.
//!
//! Tests named `complaint_N` are the failures of other replication tools that users report most.

mod cluster;
mod copying;
mod exactly_once;
mod faults;
mod groups;
mod link;
mod loops;
mod origins;
mod problems;
mod source_transactions;
mod switching;
mod transactor;

use std::time::Duration;

use sim::World;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::FormatTime;

use cluster::Cluster;

const TOPIC: &str = "orders";
const GROUP: &str = "billing";
const SECOND: Duration = Duration::from_secs(1);
/// How long anything may take, in simulated time, unless a test is about a shorter limit.
const LIMIT: Duration = Duration::from_secs(180);
const PRESERVING: &str = "OffsetPreserving";
const MM2: &str = "MirrorMaker2";

struct SimulatedTime(World);

impl FormatTime for SimulatedTime {
    fn format_time(&self, writer: &mut Writer<'_>) -> std::fmt::Result {
        write!(writer, "{:.3}", self.0.now().since_origin().as_secs_f64())
    }
}

/// Runs `test` with the clusters `a` and `b`, of `size` nodes each.
fn with_clusters(seed: u64, size: i32, test: impl AsyncFnOnce(&Cluster, &Cluster)) {
    let world = World::new(seed);
    world.limit_time(Duration::from_secs(3600));
    let _log = std::env::var("OTTLA_LINK_LOG").ok().map(|level| {
        let level: tracing::Level = level.parse().expect("OTTLA_LINK_LOG is a level such as info");
        let log = tracing_subscriber::fmt().with_max_level(level).with_timer(SimulatedTime(world.clone()));
        tracing::subscriber::set_default(log.with_test_writer().finish())
    });
    world.block_on(async {
        let (a, b) = futures::join!(Cluster::start(&world, "a", size), Cluster::start(&world, "b", size));
        test(&a, &b).await;
    });
    world.end();
}

/// Runs `test` once for each mode, with clusters of one node.
fn in_both_modes(test: impl AsyncFn(&Cluster, &Cluster, &'static str)) {
    for mode in [PRESERVING, MM2] {
        with_clusters(1, 1, async |a, b| test(a, b, mode).await);
    }
}
