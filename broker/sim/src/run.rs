//! One run: a cluster, its clients, its faults, and the verdict, all from one seed.
//!
//! The steps: draw a plan; format and start the nodes; let clients work while faults strike; end the faults and demand that
//! all replicas are in sync soon, and progress of every kind of work; stop the clients; read everything, restart the
//! nodes one by one, and read everything again; stop them and compare their disks. A broken promise panics.

use std::collections::BTreeMap;
use std::time::Duration;

use client::CreateTopic;
use env::Env;
use model::Instant;

use crate::World;
use crate::agreement::Agreement;
use crate::cluster::{Cluster, SYNC_LIMIT};
use crate::faults::strike;
use crate::history::History;
use crate::plan::Plan;
use crate::planted::Planted;
use crate::replicas;
use crate::trace::TraceHash;
use crate::workload::{
    Desk, Moves, SharedTopic, Table, Topics, change_topics, change_voters, commit_and_peek, consume_in_group,
    drain, group_offsets_are_kept, hand_over, move_logs, move_replicas, nobody_is_left, overtake, read_along,
    read_replicas, relax_isr_min, trim, watch_bounds, write_once, write_plain,
};

/// How long faults strike.
const STRUCK: std::ops::Range<Duration> = Duration::from_secs(65)..Duration::from_secs(75);

/// How long clients work at least.
const WORKED_MIN: Duration = Duration::from_secs(87);

/// How soon after the last fault every kind of work has to get on.
const PROGRESS_LIMIT: Duration = Duration::from_secs(30);

/// The time that a whole run may take.
const RUN_LIMIT: Duration = Duration::from_secs(900);

/// How long healthy nodes may take to start for the first time.
const START_LIMIT: Duration = Duration::from_secs(30);

/// Fewer acknowledged operations a simulated second mean that a run shows too little.
const OPERATIONS_PER_SECOND_MIN: f64 = 100.0;

/// Fewer faults mean the same.
const FAULTS_MIN: u64 = 5;

const GROUP: &str = "readers";
const QUIET_GROUP: &str = "pair";

/// A topic that keeps the newest value of each key.
pub(crate) const COMPACTED_TOPIC: &str = "table";

/// What a run did.
#[derive(Clone, Debug)]
pub struct RunReport {
    /// Its seed.
    pub seed: u64,
    /// The hash of everything that happened.
    pub hash: TraceHash,
    /// What it was made of.
    pub plan: Plan,
    /// The time that passed in the world.
    pub simulated: Duration,
    /// How many steps were taken.
    pub events_count: u64,
    /// The faults, by kind.
    pub faults: BTreeMap<&'static str, u64>,
    /// The acknowledged operations, by kind.
    pub operations: BTreeMap<&'static str, u64>,
    /// Acknowledged operations a simulated second while the clients worked.
    pub operations_per_second: f64,
}

impl RunReport {
    /// All faults.
    pub fn faults_count(&self) -> u64 {
        self.faults.values().sum()
    }

    /// All acknowledged operations.
    pub fn operations_count(&self) -> u64 {
        self.operations.values().sum()
    }
}

/// Runs in a world without hosts, with so many brokers if that is said; the world's trace can be looked at afterwards.
///
/// # Panics
/// When the cluster breaks a promise, or makes no progress; that is what a planted bug is for.
pub fn run_in(world: &World, brokers_count: Option<i32>, planted: Option<Planted>) -> RunReport {
    world.limit_time(RUN_LIMIT);
    let plan = world.random(|rng| Plan::draw(rng, brokers_count));
    tracing::info!(?plan, "run");
    if plan.buggifies {
        world.buggify();
    }
    world.set_latency(Duration::from_micros(20), plan.latency_max);
    let history = History::new();
    if plan.replicas_count > 1 {
        history.starts_may_go_back();
    }
    let clients = world.host("clients");
    let agreement = Agreement::new(&plan);
    let desk = Desk::new(clients.boot(), history.clone(), agreement.clone(), &plan, planted);
    let rate = world.block_on(async {
        let cluster = Cluster::start(world, &plan, &history, &agreement).await;
        if let Err(missing) = cluster.in_sync(START_LIMIT).await {
            panic!("healthy nodes do not start: {missing}");
        }
        let events = SharedTopic { name: "events".to_owned(), partitions_count: 3 };
        let trimmed = SharedTopic { name: "trimmed".to_owned(), partitions_count: 1 };
        let shared = [events.clone(), trimmed.clone()];
        let compacted = SharedTopic { name: COMPACTED_TOPIC.to_owned(), partitions_count: 1 };
        create(&desk, &shared, "delete").await;
        create(&desk, std::slice::from_ref(&compacted), "compact").await;
        if let Some(planted) = planted {
            cluster.members().iter().for_each(|member| planted.plant(&member.host));
        }
        let kept = Kept { topics: Topics::new(&desk), tables: compacted.partitions().map(Table::new).collect() };
        begin_writing(&desk, &events, &trimmed);
        // Where records may be lost, nothing is promised to who reads.
        let is_read = !plan.may_lose;
        if is_read {
            begin_other_work(&desk, &kept, &events, &trimmed);
        }
        if is_read && plan.losers_max() == 0 {
            desk.env.spawn("relax", relax_isr_min(desk.clone(), COMPACTED_TOPIC));
        }
        if plan.controllers().count() > 2 && !plan.has_static_voters {
            desk.begin("change-voters", change_voters(desk.clone(), plan.controllers().collect()));
        }
        let moves = Moves::default();
        let groups = SharedTopic { name: "__consumer_offsets".to_owned(), partitions_count: 4 };
        let mut moved = vec![events.clone(), trimmed.clone(), compacted];
        moved.extend(is_read.then_some(groups));
        if plan.log_dirs.len() > 1 {
            let brokers = plan.brokers().collect();
            desk.begin("move-logs", move_logs(desk.clone(), moved.clone(), brokers, plan.log_dirs));
        }
        if plan.brokers_count > 1 {
            let brokers = plan.brokers().collect();
            desk.begin("move-replicas", move_replicas(desk.clone(), moved, brokers, moves.clone()));
        }

        let began = world.now();
        let length = world.random(|rng| rng.duration(STRUCK));
        let read_damaged = |node| {
            if !is_read {
                return;
            }
            let read = read_replicas(desk.clone(), node, events.clone());
            desk.env.spawn("read-replicas", async { read.await.unwrap_or_default() });
        };
        strike(world, &cluster, &clients, &plan, length, read_damaged).await;
        let healed = world.now();
        tracing::info!(at = ?healed.since_origin(), "all is well again");
        if let Err(missing) = cluster.in_sync(SYNC_LIMIT).await {
            panic!("not in sync {SYNC_LIMIT:?} after the last fault: {missing}");
        }
        demand_progress(world, &history, healed).await;
        overtake(&desk, 30, &events).await;
        let hands_over = is_read && world.random(|rng| rng.one_in(4));
        if hands_over {
            hand_over(&desk, QUIET_GROUP, &events).await;
        }
        let rate = make_up(world, &history, began).await;
        desk.stop().await;
        tracing::info!(at = ?world.now().since_origin(), operations = ?history.operations(), "clients have stopped");

        if is_read {
            read_everything(&desk, &shared, &kept).await;
            nobody_is_left(&desk, GROUP).await;
        }
        if hands_over {
            nobody_is_left(&desk, QUIET_GROUP).await;
        }
        if let Err(missing) = cluster.in_sync(SYNC_LIMIT).await {
            panic!("not in sync after the clients have stopped: {missing}");
        }
        moves.have_ended(&agreement);
        cluster.roll().await;
        if is_read {
            read_everything(&desk, &shared, &kept).await;
        }
        cluster.stop().await;
        replicas::compare(&cluster, &plan, &history).await;
        rate
    });
    let report = RunReport {
        seed: world.seed(),
        hash: world.trace_hash(),
        plan,
        simulated: world.now().since_origin(),
        events_count: world.events_count(),
        faults: world.faults(),
        operations: history.operations(),
        operations_per_second: rate,
    };
    let shown = format!("seed {}: {} faults, {rate:.0} operations/s", report.seed, report.faults_count());
    assert!(
        report.faults_count() >= FAULTS_MIN && rate >= OPERATIONS_PER_SECOND_MIN,
        "shows too little: {shown}"
    );
    report
}

/// What holds what was written last.
struct Kept {
    topics: Topics,
    tables: Vec<Table>,
}

async fn read_everything(desk: &Desk, shared: &[SharedTopic], kept: &Kept) {
    drain(desk, shared).await;
    kept.topics.look_at_all(desk).await;
    for table in &kept.tables {
        table.look_at_all(desk).await;
    }
    group_offsets_are_kept(desk, GROUP, &shared[0]).await;
}

async fn create(desk: &Desk, topics: &[SharedTopic], cleanup_policy: &str) {
    let client = desk.client();
    let configs = BTreeMap::from([("cleanup.policy".to_owned(), cleanup_policy.to_owned())]);
    let wanted: Vec<CreateTopic> = topics
        .iter()
        .map(|topic| CreateTopic {
            name: topic.name.clone(),
            partition_count: Some(topic.partitions_count),
            replication_factor: Some(desk.replicas_count),
            configs: configs.clone(),
            ..CreateTopic::default()
        })
        .collect();
    for (name, created) in client.create_topics(&wanted, false).await {
        created.unwrap_or_else(|error| panic!("{name} cannot be created in a healthy cluster: {error}"));
    }
}

fn begin_writing(desk: &Desk, events: &SharedTopic, trimmed: &SharedTopic) {
    for writer in 0..3 {
        desk.begin("produce", write_plain(desk.clone(), writer, events.clone()));
    }
    for writer in 10..12 {
        desk.begin("produce-once", write_once(desk.clone(), writer, events.clone()));
    }
    desk.begin("produce", write_plain(desk.clone(), 20, trimmed.clone()));
}

fn begin_other_work(desk: &Desk, kept: &Kept, events: &SharedTopic, trimmed: &SharedTopic) {
    desk.begin("delete-records", trim(desk.clone(), trimmed.clone()));
    let both = vec![events.clone(), trimmed.clone()];
    desk.begin("fetch", read_along(desk.clone(), both.clone()));
    desk.begin("list-offsets", watch_bounds(desk.clone(), both));
    for _ in 0..2 {
        desk.begin("group-fetch", consume_in_group(desk.clone(), GROUP.to_owned(), events.clone()));
    }
    desk.history.expect("commit-offset");
    if desk.replicas_count > 1 && desk.env.random_u64().is_multiple_of(3) {
        desk.begin("commit-and-peek", commit_and_peek(desk.clone(), events.clone()));
    }
    desk.begin("change-topic", change_topics(desk.clone(), kept.topics.clone()));
    for table in &kept.tables {
        desk.begin("write-table", table.clone().keep(desk.clone()));
    }
}

/// Lets the clients make up for what long outages have kept them from, for as long again at most, and go on for a while in any
/// case. Returns how many operations a second there were.
async fn make_up(world: &World, history: &History, began: Instant) -> f64 {
    let worked = || world.now().saturating_since(began);
    let latest = worked() * 2;
    loop {
        let rate = history.operations_count() as f64 / worked().as_secs_f64();
        if rate >= OPERATIONS_PER_SECOND_MIN && worked() >= WORKED_MIN || worked() > latest {
            return rate;
        }
        world.sleep(Duration::from_millis(100)).await;
    }
}

/// Waits until every kind of work has had a success since the last fault.
async fn demand_progress(world: &World, history: &History, healed: Instant) {
    loop {
        let stuck = history.stuck(healed);
        if stuck.is_empty() {
            return;
        }
        let waited = world.now().saturating_since(healed);
        assert!(
            waited < PROGRESS_LIMIT,
            "no progress within {PROGRESS_LIMIT:?} after the last fault: {stuck:?}"
        );
        world.sleep(Duration::from_millis(100)).await;
    }
}
