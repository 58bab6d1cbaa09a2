//! One run: a cluster, its clients, its faults and the checks, all from one seed.
//!
//! The steps are: draw a plan; format and start the nodes; run the clients while injecting faults; end the faults, and
//! require that all replicas get in sync and every workload makes progress; stop the clients; read everything;
//! check that background work finishes; do a rolling restart, and read everything again; stop the nodes and compare their
//! disks; with a backup, destroy the disks and restore. A violated invariant panics.

use std::collections::BTreeMap;
use std::time::Duration;

use client::CreateTopic;
use env::Env;
use model::Instant;
use sim_world::{TraceHash, World};

use crate::agreement::Agreement;
use crate::cluster::{Cluster, SYNC_LIMIT};
use crate::faults::{Fault, inject_faults};
use crate::history::History;
use crate::plan::{Plan, Workload};
use crate::planted::Planted;
use crate::replicas;
use crate::restore::Disaster;
use crate::tiered;
use crate::workload::{
    LEDGER_DELETE_RETENTION, Original, Queue, Reassignments, SharedTopic, Table, Topics, Transactions,
    WorkloadContext, await_empty_group, change_topics, change_voters, check_group_offsets, check_progress,
    check_rebalances, check_sequence_gap_is_rejected, commit_and_peek, consume_in_group, delete_old_records,
    drain, move_logs, poll_log_offsets, read_replicas, reassign_replicas, relax_isr_min,
    start_streams_members, tail_partitions, write_idempotent, write_plain,
};

/// How long faults are injected.
const FAULT_PHASE: std::ops::Range<Duration> = Duration::from_secs(65)..Duration::from_secs(75);

/// The minimum duration of the workload.
const WORKLOAD_DURATION_MIN: Duration = Duration::from_secs(87);

/// How soon after the last fault every workload must make progress.
const PROGRESS_LIMIT: Duration = Duration::from_secs(30);

/// The time that a whole run may take.
const RUN_LIMIT: Duration = Duration::from_secs(900);

/// How long healthy nodes may take to start for the first time.
const START_LIMIT: Duration = Duration::from_secs(30);

/// A run with fewer acknowledged operations per simulated second tests too little.
const OPERATIONS_PER_SECOND_MIN: f64 = 100.0;

/// A run with fewer faults tests too little.
const FAULTS_MIN: u64 = 5;

/// One in this many seeds has a bucket.
const TIERED_ONE_IN: u64 = 5;
/// One in this many of those has no backup.
const WITHOUT_BACKUP_ONE_IN: u64 = 3;
/// One in this many has level 1 of `ottla.remote.version`, as after an upgrade.
const FIRST_LEVEL_ONE_IN: u64 = 7;
/// One in this many seeds with followers has the bucket transport.
const TRANSPORT_ONE_IN: u64 = 3;
/// In half of the runs with a backup, all points are kept for this time. In the others, they expire as early as possible.
const DELETE_DELAY: Duration = Duration::from_secs(15);

pub(crate) const GROUP: &str = "readers";
const QUIET_GROUP: &str = "pair";

/// The name of the compacted topic.
pub(crate) const COMPACTED_TOPIC: &str = "table";

const COMPACTED: (&str, &str) = ("cleanup.policy", "compact");

/// What a run did.
#[derive(Clone, Debug)]
pub struct RunReport {
    /// Its seed.
    pub seed: u64,
    /// The hash of everything that happened.
    pub hash: TraceHash,
    /// Its configuration.
    pub plan: Plan,
    /// The simulated duration.
    pub simulated: Duration,
    /// How many steps were taken.
    pub events_count: u64,
    /// The faults, by kind.
    pub faults: BTreeMap<&'static str, u64>,
    /// The acknowledged operations, by kind.
    pub operations: BTreeMap<&'static str, u64>,
    /// Acknowledged operations per simulated second while the clients ran.
    pub operations_per_second: f64,
}

impl RunReport {
    /// The total number of faults.
    pub fn faults_count(&self) -> u64 {
        self.faults.values().sum()
    }

    /// The total number of acknowledged operations.
    pub fn operations_count(&self) -> u64 {
        self.operations.values().sum()
    }
}

/// Runs one simulation in an empty world, whose trace can be inspected afterwards. `brokers_count`, `workload` and
/// `is_tiered` override the seed's choices.
///
/// # Panics
/// If the cluster violates an invariant or makes no progress, as a planted bug should cause.
pub fn run_in(
    world: &World,
    brokers_count: Option<i32>,
    workload: Option<Workload>,
    is_tiered: bool,
    planted: Option<Planted>,
) -> RunReport {
    world.limit_time(RUN_LIMIT);
    let mut plan = world.random(|rng| Plan::draw(rng, brokers_count, workload));
    plan.is_tiered = is_tiered || planted.is_none() && world.seed() % TIERED_ONE_IN == TIERED_ONE_IN - 1;
    plan.has_backup = plan.is_tiered && !world.seed().is_multiple_of(WITHOUT_BACKUP_ONE_IN);
    plan.has_transport = plan.replicas_count > 1 && world.seed() % TRANSPORT_ONE_IN == TRANSPORT_ONE_IN - 1;
    if world.seed().is_multiple_of(FIRST_LEVEL_ONE_IN) {
        plan.remote_level = 1;
    }
    if plan.has_backup && world.seed().is_multiple_of(2) {
        plan.delete_delay = DELETE_DELAY;
    }

    tracing::info!(?plan, "starting a run");
    if plan.buggifies {
        world.buggify();
    }

    world.set_latency(Duration::from_micros(20), plan.latency_max);
    let history = History::new();
    if plan.replicas_count > 1 {
        history.allow_start_regression();
    }

    let clients = world.host("clients");
    let agreement = Agreement::new(&plan);
    let context = WorkloadContext::new(clients.boot(), history.clone(), agreement.clone(), &plan, planted);
    let rate = world.block_on(async {
        let cluster = Cluster::start(world, &plan, &history, &agreement, None).await;
        if let Err(reason) = cluster.in_sync(START_LIMIT).await {
            panic!("healthy nodes failed to start: {reason}");
        }
        let events = SharedTopic { name: "events".to_owned(), partitions_count: 3 };
        let trimmed = SharedTopic { name: "trimmed".to_owned(), partitions_count: 1 };
        let shared = [events.clone(), trimmed.clone()];
        let compacted = SharedTopic { name: COMPACTED_TOPIC.to_owned(), partitions_count: 1 };
        let tiering = if plan.is_tiered { tiered::topic_configs(world) } else { Vec::new() };
        create(&context, &shared, &tiering).await;
        create(&context, std::slice::from_ref(&compacted), &[COMPACTED]).await;
        let transactions = (plan.workload == Workload::Transactional).then(|| Transactions::new(&context, &plan));
        if let Some(transactions) = &transactions {
            create(&context, &transactions.topics(), &tiering).await;
            let retention_ms = LEDGER_DELETE_RETENTION.as_millis().to_string();
            let configs = [COMPACTED, ("delete.retention.ms", &retention_ms), ("segment.ms", "300")];
            create(&context, std::slice::from_ref(&transactions.ledger), &configs).await;
        }
        if plan.workload == Workload::Queue {
            create(&context, &[Queue::dead_letter_topic()], &[("errors.deadletterqueue.group.enable", "true")]).await;
        }
        if let Some(planted) = planted {
            cluster.members().iter().for_each(|member| planted.plant(&member.host));
        }
        let tables = compacted.partitions().map(Table::new).collect();
        let expected = ExpectedState { topics: Topics::new(&context), tables, transactions: transactions.clone() };
        // If records may be lost, readers have no guarantees to check.
        let checks_reads = !plan.allows_data_loss;
        let has_basic_readers = checks_reads && transactions.is_none();
        if let Some(transactions) = &transactions {
            transactions.start();
            context.start("produce-once", write_idempotent(context.clone(), 10, events.clone()));
        } else {
            start_producers(&context, &events, &trimmed);
        }
        if has_basic_readers {
            start_other_workloads(&context, &expected, &events, &trimmed);
        }
        let queue = (checks_reads && plan.workload == Workload::Queue).then(|| Queue::new(&context, &events));
        if let Some(queue) = &queue {
            queue.start().await;
            start_streams_members(&context, &events);
        }
        if has_basic_readers && plan.lossy_brokers_max() == 0 {
            context.env.spawn("relax", relax_isr_min(context.clone(), COMPACTED_TOPIC));
        }
        if plan.controllers().count() > 2 && !plan.has_static_voters {
            context.start("change-voters", change_voters(context.clone(), plan.controllers().collect()));
        }
        let reassignments = Reassignments::default();
        let mut moved = match &transactions {
            Some(transactions) => [&transactions.topics()[..], &[transactions.ledger.clone(), SharedTopic::transaction_state()]].concat(),
            None => vec![events.clone(), trimmed.clone(), compacted],
        };
        moved.extend(checks_reads.then(SharedTopic::group_offsets));
        if plan.log_dirs.len() > 1 {
            let brokers = plan.brokers().collect();
            context.start("move-logs", move_logs(context.clone(), moved.clone(), brokers, plan.log_dirs));
        }
        if plan.brokers_count > 1 {
            let brokers = plan.brokers().collect();
            context.start("move-replicas", reassign_replicas(context.clone(), moved, brokers, reassignments.clone()));
        }

        let began = world.now();
        let length = world.random(|rng| rng.duration(FAULT_PHASE));
        let read_corrupt = |node| {
            if !checks_reads {
                return;
            }
            let read = read_replicas(context.clone(), node, events.clone());
            context.env.spawn("read-replicas", async { read.await.unwrap_or_default() });
        };
        cluster.bucket.iter().chain(&cluster.packs).for_each(|bucket| tiered::start_faults(world, bucket, length));
        let disaster = plan.has_backup.then(|| Disaster::schedule(world, &cluster, &history, length));
        inject_faults(world, &cluster, &clients, &plan, length, read_corrupt).await;
        let healed = world.now();
        tracing::info!(at = ?healed.since_origin(), "all faults have ended");
        if let Err(reason) = cluster.in_sync(SYNC_LIMIT).await {
            panic!("not in sync {SYNC_LIMIT:?} after the last fault: {reason}");
        }
        if let Some(transactions) = &transactions {
            transactions.check_recovery(plan.is_tiered).await;
        }
        await_progress(world, &history, healed).await;
        check_sequence_gap_is_rejected(&context, 30, &events).await;
        let checks_rebalances = has_basic_readers && world.random(|rng| rng.one_in(4));
        if checks_rebalances {
            check_rebalances(&context, QUIET_GROUP, &events).await;
        }
        let rate = reach_minimum_rate(world, &history, began).await;
        context.stop().await;
        tracing::info!(at = ?world.now().since_origin(), operations = ?history.operations(), "clients have stopped");

        if transactions.is_some() && plan.faults.contains(&Fault::BitRot) {
            corrupt_transaction_indexes(world, &cluster);
        }
        if checks_reads {
            read_everything(&context, &shared, &expected).await;
        }
        if has_basic_readers {
            await_empty_group(&context, GROUP).await;
        }
        if checks_rebalances {
            await_empty_group(&context, QUIET_GROUP).await;
        }
        if let Err(reason) = cluster.in_sync(SYNC_LIMIT).await {
            panic!("not in sync after the clients have stopped: {reason}");
        }
        reassignments.assert_completed(&agreement);
        assert!(cluster.has_sent_references() || !plan.has_transport, "too little activity: no pack was used");
        if let Some(bucket) = &cluster.bucket {
            tiered::await_settled(world, bucket, &plan, cluster.checker()).await;
        }
        check_progress(&context, &cluster, &plan).await;
        cluster.rolling_restart().await;
        if let Some(queue) = &queue {
            queue.drain().await;
            queue.check_dead_letters().await;
        }
        if checks_reads {
            read_everything(&context, &shared, &expected).await;
        }
        let original = if disaster.is_some() && checks_reads {
            Some(Original::read(&context, &shared, &expected.tables, transactions.as_ref()).await)
        } else {
            None
        };
        cluster.stop().await;
        replicas::compare(&cluster, &plan, &history).await;
        if let Some(disaster) = disaster {
            disaster.restore(world, &cluster, &plan, original).await;
        }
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
        "too little activity: {shown}"
    );
    report
}

/// The expected state of the transient topics, the compacted topic and the transactions.
struct ExpectedState {
    topics: Topics,
    tables: Vec<Table>,
    transactions: Option<Transactions>,
}

/// A bit that flips during the faults rarely hits an entry that is read before a restart derives it again.
fn corrupt_transaction_indexes(world: &World, cluster: &Cluster) {
    const BITS_COUNT: usize = 16;
    let member = world.random(|rng| rng.choose(cluster.members()));
    member.host.flip_random_bits(BITS_COUNT, |_, name| name.ends_with(".txnindex"));
}

async fn read_everything(context: &WorkloadContext, shared: &[SharedTopic], expected: &ExpectedState) {
    drain(context, shared).await;
    expected.topics.check_all(context).await;
    for table in &expected.tables {
        table.check_all(context).await;
    }
    match &expected.transactions {
        Some(transactions) => transactions.check_all().await,
        None => check_group_offsets(context, GROUP, &shared[0]).await,
    }
}

async fn create(context: &WorkloadContext, topics: &[SharedTopic], configs: &[(&str, &str)]) {
    let client = context.client();
    let configs = configs
        .iter()
        .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()))
        .collect::<BTreeMap<_, _>>();
    let expected: Vec<CreateTopic> = topics
        .iter()
        .map(|topic| CreateTopic {
            name: topic.name.clone(),
            partition_count: Some(topic.partitions_count),
            replication_factor: Some(context.replicas_count),
            configs: configs.clone(),
            ..CreateTopic::default()
        })
        .collect();
    for (name, created) in client.create_topics(&expected, /* validate_only */ false).await {
        created.unwrap_or_else(|error| panic!("failed to create topic {name} in a healthy cluster: {error}"));
    }
}

fn start_producers(context: &WorkloadContext, events: &SharedTopic, trimmed: &SharedTopic) {
    for writer in 0..3 {
        context.start("produce", write_plain(context.clone(), writer, events.clone()));
    }
    for writer in 10..12 {
        context.start("produce-once", write_idempotent(context.clone(), writer, events.clone()));
    }
    context.start("produce", write_plain(context.clone(), 20, trimmed.clone()));
}

fn start_other_workloads(
    context: &WorkloadContext,
    expected: &ExpectedState,
    events: &SharedTopic,
    trimmed: &SharedTopic,
) {
    context.start("delete-records", delete_old_records(context.clone(), trimmed.clone()));
    let both = vec![events.clone(), trimmed.clone()];
    context.start("fetch", tail_partitions(context.clone(), both.clone()));
    context.start("list-offsets", poll_log_offsets(context.clone(), both));
    for _ in 0..2 {
        context.start("group-fetch", consume_in_group(context.clone(), GROUP.to_owned(), events.clone()));
    }

    context.history.expect("commit-offset");
    if context.replicas_count > 1 && context.env.random_u64().is_multiple_of(3) {
        context.start("commit-and-peek", commit_and_peek(context.clone(), events.clone()));
    }

    context.start("change-topic", change_topics(context.clone(), expected.topics.clone()));
    for table in &expected.tables {
        context.start("write-table", table.clone().run(context.clone()));
    }
}

/// Keeps the clients running until they reach the minimum duration and the minimum rate, which long outages may have
/// lowered, but for at most as long again. Returns the operations per second.
async fn reach_minimum_rate(world: &World, history: &History, began: Instant) -> f64 {
    let elapsed = || world.now().saturating_since(began);
    let latest = elapsed() * 2;
    loop {
        let rate = history.operations_count() as f64 / elapsed().as_secs_f64();
        if rate >= OPERATIONS_PER_SECOND_MIN && elapsed() >= WORKLOAD_DURATION_MIN || elapsed() > latest {
            return rate;
        }
        world.sleep(Duration::from_millis(100)).await;
    }
}

/// Waits until every workload has had a successful operation since the last fault.
async fn await_progress(world: &World, history: &History, healed: Instant) {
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
