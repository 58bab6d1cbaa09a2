//! Links between simulated clusters. `faults` and `disasters` run random seeds; the other tests are fixed scenarios.

mod active_active;
mod cluster;
mod copying;
mod deletions;
mod disasters;
mod disks;
mod divergence;
mod exactly_once;
mod existing_topics;
mod failback;
mod faults;
mod groups;
mod invariants;
mod link;
mod loops;
mod networks;
mod origins;
mod problems;
mod promotions;
mod rights;
mod schemas;
mod selection;
mod share_groups;
mod source_transactions;
mod starts;
mod switching;
mod tombstones;
mod topic_policies;
mod transactor;
mod way_back;

use std::time::Duration;

use serde_json::{Value, json};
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

/// Runs `test` for both modes and with `exactlyOnce`, each with the settings for it, with clusters of one node.
fn in_every_way(test: impl AsyncFn(&Cluster, &Cluster, &'static str, Value)) {
    for (mode, settings) in [(PRESERVING, json!({})), (MM2, json!({})), (MM2, exactly_once::on())] {
        with_clusters(1, 1, async |a, b| test(a, b, mode, settings).await);
    }
}

/// The items without their repetitions.
fn first_copies<T: Copy + Ord>(items: &[T]) -> Vec<T> {
    let mut seen = std::collections::BTreeSet::new();
    items.iter().copied().filter(|item| seen.insert(*item)).collect()
}

/// The seeds that `OTTLA_LINK_SEEDS` selects: a count, or a range such as `17..18`.
fn seeds() -> std::ops::Range<u64> {
    let text = std::env::var("OTTLA_LINK_SEEDS").unwrap_or_else(|_| "1".to_owned());
    let (first, end) = text.split_once("..").unwrap_or(("0", &text));
    let number =
        |text: &str| text.parse::<u64>().expect("OTTLA_LINK_SEEDS is a count, or a range such as 17..18");
    number(first)..number(end)
}
