//! The client workloads. Each runs until it is stopped, and its operations are counted by kind in the run's totals.
//!
//! A failed operation has an unknown outcome, unless the error says that it had no effect; the workload then continues
//! with the next one. Acknowledged operations are recorded in the [`History`], which checks the guarantees.

mod coordinator;
mod group;
mod progress;
mod queue;
mod read;
mod reassign;
mod rebalance;
mod restored;
mod table;
mod tasks;
mod topics;
mod transactions;
mod voters;
mod write;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use client::{Client, ClientConfig, ConnectionConfig};
use env::Env;
use model::{Instant, LeaderEpoch, Offset, PartitionIndex, TopicPartition};
use sim_world::{Rng, SimEnv};

pub(crate) use group::{await_empty_group, check_group_offsets, commit_and_peek, consume_in_group};
pub(crate) use progress::check_progress;
pub(crate) use queue::Queue;
pub(crate) use read::{drain, poll_log_offsets, read_replicas, tail_partitions};
pub(crate) use reassign::{Reassignments, move_logs, reassign_replicas};
pub(crate) use rebalance::check_rebalances;
pub(crate) use restored::{Original, Promise};
pub(crate) use table::Table;
pub(crate) use tasks::start_streams_members;
pub(crate) use topics::{TRANSIENT_TOPIC_PREFIX, Topics, change_topics, relax_isr_min};
pub(crate) use transactions::{LEDGER_DELETE_RETENTION, LEDGER_TOPIC, Transactions};
pub(crate) use voters::change_voters;
pub(crate) use write::{check_sequence_gap_is_rejected, delete_old_records, write_idempotent, write_plain};

use crate::agreement::{Agreement, InSync};
use crate::cluster::{self, PORT, host_name};
use crate::history::History;
use crate::plan::{OFFSETS_PARTITIONS_COUNT, Plan, TRANSACTIONS_PARTITIONS_COUNT};
use crate::planted::Planted;
use crate::value::Value;

/// How long one request may take.
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

/// How long a call with all its retries may take.
const DEADLINE: Duration = Duration::from_secs(6);

/// A writer's maximum pause between two writes, before scaling by [`Plan::pause_factor`].
const WRITE_PAUSE_MAX: Duration = Duration::from_millis(600);

/// The cap on a scaled pause, because every workload must make progress soon after the last fault.
const SCALED_PAUSE_MAX: Duration = Duration::from_secs(4);

/// The maximum number of records in one write, and the maximum extra while the clients are behind their target rate.
const RECORDS_MAX: u64 = 5;
const MORE_RECORDS_MAX: u64 = 200;

/// How long a node may take to act on metadata that it knows.
const REACTION_MAX: Duration = Duration::from_secs(1);

/// How many metadata records may be committed before [`Agreement`] sees them.
const METADATA_LAG_MAX: i64 = 5;

/// A topic that workloads share.
#[derive(Clone, Debug)]
pub(crate) struct SharedTopic {
    pub(crate) name: String,
    pub(crate) partitions_count: i32,
}

impl SharedTopic {
    /// The topic of the group coordinators.
    pub(crate) fn group_offsets() -> Self {
        Self { name: "__consumer_offsets".to_owned(), partitions_count: OFFSETS_PARTITIONS_COUNT }
    }

    /// The topic of the transaction coordinators.
    pub(crate) fn transaction_state() -> Self {
        Self { name: "__transaction_state".to_owned(), partitions_count: TRANSACTIONS_PARTITIONS_COUNT }
    }

    pub(crate) fn partitions(&self) -> impl Iterator<Item = TopicPartition> + '_ {
        (0..self.partitions_count).map(|index| TopicPartition::new(self.name.clone(), PartitionIndex(index)))
    }

    fn any_partition(&self, rng: &mut Rng) -> TopicPartition {
        let index = rng.below(self.partitions_count as u64) as i32;
        TopicPartition::new(self.name.clone(), PartitionIndex(index))
    }
}

/// The state that all workloads share.
#[derive(Clone)]
pub(crate) struct WorkloadContext {
    pub(crate) env: SimEnv,
    pub(crate) history: History,
    bootstrap: Vec<String>,
    is_secured: bool,
    agreement: Agreement,
    /// The replication factor.
    pub(crate) replicas_count: i16,
    /// `min.insync.replicas`.
    isr_min: usize,
    /// See [`Plan::allows_data_loss`].
    allows_data_loss: bool,
    planted: Option<Planted>,
    /// When the clients started, and their target for operations per second.
    target_rate: (Instant, u64),
    /// See [`Plan::pause_factor`].
    pause_factor: u32,
    stopped: Arc<AtomicBool>,
    running_count: Arc<AtomicUsize>,
}

impl WorkloadContext {
    pub(crate) fn new(
        env: SimEnv,
        history: History,
        agreement: Agreement,
        plan: &Plan,
        planted: Option<Planted>,
    ) -> Self {
        let bootstrap = plan.brokers().map(|id| format!("{}:{PORT}", host_name(id))).collect();
        let replicas_count = plan.replicas_count;
        let isr_min = plan.isr_min as usize;
        let target_rate = (env.now(), plan.target_rate);
        let pause_factor = plan.pause_factor;
        Self {
            env,
            history,
            bootstrap,
            is_secured: plan.is_secured,
            agreement,
            replicas_count,
            isr_min,
            allows_data_loss: plan.allows_data_loss,
            planted,
            target_rate,
            pause_factor,
            stopped: Default::default(),
            running_count: Default::default(),
        }
    }

    /// A new client.
    pub(crate) fn client(&self) -> Client<SimEnv> {
        self.client_with(|_| {})
    }

    /// A client that never retries. A paused or partitioned node may execute an unanswered request much later, so with
    /// retries an old attempt could take effect after the next operation.
    pub(crate) fn client_without_retries(&self) -> Client<SimEnv> {
        self.client_with(|config| {
            config.deadline = REQUEST_TIMEOUT;
            config.retry_backoff_min = 2 * REQUEST_TIMEOUT;
            config.retry_backoff_max = 2 * REQUEST_TIMEOUT;
        })
    }

    fn client_with(&self, change: impl FnOnce(&mut ClientConfig)) -> Client<SimEnv> {
        let mut config = ClientConfig {
            bootstrap: self.bootstrap.clone(),
            connection: ConnectionConfig {
                connect_timeout: Duration::from_secs(1),
                sasl: self.is_secured.then(|| crate::secured::login(crate::secured::CLIENT)),
                ..ConnectionConfig::default()
            },
            request_timeout: REQUEST_TIMEOUT,
            deadline: DEADLINE,
            retry_backoff_min: Duration::from_millis(20),
            retry_backoff_max: Duration::from_millis(200),
            metadata_age_max: Duration::from_secs(5),
            // The workloads also query deleted topics.
            unknown_topic_patience: Duration::from_millis(100),
            ..ClientConfig::default()
        };
        change(&mut config);
        Client::new(self.env.clone(), config).expect("the bootstrap address is host:port")
    }

    /// Spawns a workload that runs until it is stopped. Each kind must make progress.
    pub(crate) fn start(&self, kind: &'static str, work: impl Future<Output = ()> + Send + 'static) {
        self.history.expect(kind);
        self.running_count.fetch_add(1, Ordering::Relaxed);
        let running_count = Arc::clone(&self.running_count);
        self.env.spawn(kind, async move {
            work.await;
            running_count.fetch_sub(1, Ordering::Relaxed);
        });
    }

    /// Asks the workloads to stop, and waits until they have.
    pub(crate) async fn stop(&self) {
        self.stopped.store(true, Ordering::Relaxed);
        while self.running_count.load(Ordering::Relaxed) > 0 {
            self.env.sleep(Duration::from_millis(50)).await;
        }
    }

    /// Whether a response from the leader of `epoch` may be stale because it has been deposed without knowing it. Kafka's
    /// clients can get such responses too.
    async fn is_deposed(&self, partition: &TopicPartition, epoch: LeaderEpoch) -> bool {
        // Wait until every running node has reported its current state.
        self.env.sleep(2 * cluster::POLL_INTERVAL).await;
        self.replicas_count > 1 && self.agreement.leader_epoch(partition).is_some_and(|newest| newest > epoch)
    }

    /// The ISR state if the partition is below its minimum ISR and its leader has had time to act on that.
    async fn under_min_isr(&self, partition: &TopicPartition) -> Option<InSync> {
        let lacks = || self.agreement.in_sync(partition).filter(|known| known.count < self.isr_min);
        let known = lacks()?;
        self.env.sleep(REACTION_MAX).await;
        lacks().filter(|now| now.partition_epoch == known.partition_epoch)
    }

    /// Checks an `acks=all` write that was acknowledged although the partition was below its minimum ISR before: the ISR
    /// must have changed in between. That takes a while to become visible here.
    fn check_isr_changed(&self, partition: &TopicPartition, before: InSync) {
        let agreement = self.agreement.clone();
        let env = self.env.clone();
        let partition = partition.clone();
        let Some((end, _)) = agreement.partition_epoch(&partition) else { return };
        self.env.spawn("check-min-isr", async move {
            while let Some((now_end, partition_epoch)) = agreement.partition_epoch(&partition)
                && partition_epoch == before.partition_epoch
            {
                let is_known = now_end > end.plus(METADATA_LAG_MAX);
                assert!(
                    !is_known,
                    "too few replicas: {partition} accepted an acks=all write with an ISR of {}",
                    before.count
                );
                env.sleep(cluster::POLL_INTERVAL).await;
            }
        });
    }

    /// Records a durably acknowledged write, and checks that it is committed; see [`History::acknowledged`].
    fn acknowledged(&self, partition: &TopicPartition, base: Option<Offset>, values: &[Value]) {
        if self.allows_data_loss {
            return;
        }
        self.history.acknowledged(partition, base, values);
        let end = self.committed_count(|topic_partition| topic_partition == partition);
        let is_unreplicated = self.replicas_count == 1;
        assert!(
            is_unreplicated || base < Some(Offset(end)),
            "acknowledged before commit: {base:?} in {partition}, which is committed up to {end}"
        );
    }

    fn committed_count(&self, is_chosen: impl Fn(&TopicPartition) -> bool) -> i64 {
        self.agreement.checker.partitions.lock().committed_count(is_chosen)
    }

    fn is_running(&self) -> bool {
        !self.stopped.load(Ordering::Relaxed)
    }

    fn succeeded(&self, kind: &'static str) {
        self.history.succeeded(kind, 1, self.env.now());
    }

    fn rng(&self) -> Rng {
        Rng::new(self.env.random_u64())
    }

    /// How many records to write next: more while the clients are behind their target rate.
    fn records_count(&self, rng: &mut Rng) -> u64 {
        let (began, per_second) = self.target_rate;
        let expected = (per_second as f64 * self.env.now().saturating_since(began).as_secs_f64()) as u64;
        let behind = expected.saturating_sub(self.history.operations_count());
        rng.range(1..RECORDS_MAX + (behind / 4).min(MORE_RECORDS_MAX))
    }

    /// Sleeps for a random time of up to `most`, scaled by the run's pause factor.
    async fn pause(&self, rng: &mut Rng, most: Duration) {
        let longer = (most * self.pause_factor).min(SCALED_PAUSE_MAX).max(most);
        self.env.sleep(rng.duration(Duration::ZERO..longer)).await;
    }
}
