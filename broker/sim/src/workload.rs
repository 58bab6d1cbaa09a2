//! Clients at work: what they do until they are stopped, each told apart by its kind in the run's totals.
//!
//! An operation that fails has an unknown outcome, unless the error says that nothing was done; a workload then goes on
//! with the next. What was acknowledged goes into the [`History`], which knows the promises.

mod balance;
mod group;
mod handover;
mod read;
mod table;
mod topics;
mod voters;
mod write;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use client::{Client, ClientConfig, ConnectionConfig};
use env::Env;
use model::{Instant, LeaderEpoch, Offset, PartitionIndex, TopicPartition};

pub(crate) use balance::{Moves, move_logs, move_replicas};
pub(crate) use group::{commit_and_peek, consume_in_group, group_offsets_are_kept, nobody_is_left};
pub(crate) use handover::hand_over;
pub(crate) use read::{drain, read_along, read_replicas, watch_bounds};
pub(crate) use table::Table;
pub(crate) use topics::{PASSING_PREFIX, Topics, change_topics, relax_isr_min};
pub(crate) use voters::change_voters;
pub(crate) use write::{overtake, trim, write_once, write_plain};

use crate::agreement::{Agreement, InSync};
use crate::cluster::{self, PORT, host_name};
use crate::history::History;
use crate::plan::Plan;
use crate::planted::Planted;
use crate::rng::Rng;
use crate::sim_env::SimEnv;
use crate::value::Value;

/// How long one request may take.
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

/// How long a call with all its retries may take.
const DEADLINE: Duration = Duration::from_secs(6);

/// How long a writer rests between two writes, at most, before [`Plan::leisure`].
const REST_MAX: Duration = Duration::from_millis(600);

/// The longest pause that leisure makes of a shorter one: every kind of work has to get on soon after the last fault.
const LEISURE_PAUSE_MAX: Duration = Duration::from_secs(4);

/// How many records a writer sends at once, at most: as a rule, and to make up for what the clients are behind their pace.
const RECORDS_MAX: u64 = 5;
const MORE_RECORDS_MAX: u64 = 200;

/// How long a node may take to act on metadata that it knows.
const REACTION_MAX: Duration = Duration::from_secs(1);

/// How many records of metadata may be committed without being known to [`Agreement`].
const METADATA_LAG_MAX: i64 = 5;

/// A topic that workloads share.
#[derive(Clone, Debug)]
pub(crate) struct SharedTopic {
    pub(crate) name: String,
    pub(crate) partitions_count: i32,
}

impl SharedTopic {
    pub(crate) fn partitions(&self) -> impl Iterator<Item = TopicPartition> + '_ {
        (0..self.partitions_count).map(|index| TopicPartition::new(self.name.clone(), PartitionIndex(index)))
    }

    fn any_partition(&self, rng: &mut Rng) -> TopicPartition {
        let index = rng.below(self.partitions_count as u64) as i32;
        TopicPartition::new(self.name.clone(), PartitionIndex(index))
    }
}

/// What every workload is given.
#[derive(Clone)]
pub(crate) struct Desk {
    pub(crate) env: SimEnv,
    pub(crate) history: History,
    bootstrap: Vec<String>,
    is_secured: bool,
    agreement: Agreement,
    /// How many replicas partitions have.
    pub(crate) replicas_count: i16,
    /// How many of them have to have a write with `acks=all`.
    isr_min: usize,
    /// See [`Plan::may_lose`].
    may_lose: bool,
    planted: Option<Planted>,
    /// When the clients began, and how many operations a second they aim at since.
    pace: (Instant, u64),
    /// See [`Plan::leisure`].
    leisure: u32,
    stopped: Arc<AtomicBool>,
    at_work: Arc<AtomicUsize>,
}

impl Desk {
    pub(crate) fn new(
        env: SimEnv,
        history: History,
        agreement: Agreement,
        plan: &Plan,
        planted: Option<Planted>,
    ) -> Self {
        let bootstrap = plan.brokers().map(|id| format!("{}:{PORT}", host_name(id))).collect();
        let (stopped, at_work) = Default::default();
        let (replicas_count, isr_min) = (plan.replicas_count, plan.isr_min as usize);
        let pace = (env.now(), plan.pace);
        let leisure = plan.leisure;
        Self {
            env,
            history,
            bootstrap,
            is_secured: plan.is_secured,
            agreement,
            replicas_count,
            isr_min,
            may_lose: plan.may_lose,
            planted,
            pace,
            leisure,
            stopped,
            at_work,
        }
    }

    /// A client of its own.
    pub(crate) fn client(&self) -> Client<SimEnv> {
        self.client_with(|_| {})
    }

    /// A client that tries everything once. What was sent and not answered may be done much later, by a node that was
    /// paused or cut off: also after what was done next, had that been tried again.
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
            // Topics that were deleted are looked at as well.
            unknown_topic_patience: Duration::from_millis(100),
            ..ClientConfig::default()
        };
        change(&mut config);
        Client::new(self.env.clone(), config).expect("the bootstrap address is host:port")
    }

    /// Lets a workload of this kind run until it is stopped. Each kind has to make progress.
    pub(crate) fn begin(&self, kind: &'static str, work: impl Future<Output = ()> + Send + 'static) {
        self.history.expect(kind);
        self.at_work.fetch_add(1, Ordering::Relaxed);
        let at_work = Arc::clone(&self.at_work);
        self.env.spawn(kind, async move {
            work.await;
            at_work.fetch_sub(1, Ordering::Relaxed);
        });
    }

    /// Asks the workloads to stop, and waits until they have.
    pub(crate) async fn stop(&self) {
        self.stopped.store(true, Ordering::Relaxed);
        while self.at_work.load(Ordering::Relaxed) > 0 {
            self.env.sleep(Duration::from_millis(50)).await;
        }
    }

    /// Whether an answer of the leader in `epoch` says nothing of what there is: another one has taken over, of which
    /// that one has not heard. Kafka's clients may ask such a leader, too.
    async fn is_outdated(&self, partition: &TopicPartition, epoch: LeaderEpoch) -> bool {
        // Until every node that runs has said what it knows by now.
        self.env.sleep(2 * cluster::LOOK).await;
        self.replicas_count > 1 && self.agreement.leader_epoch(partition).is_some_and(|newest| newest > epoch)
    }

    /// Whether too few replicas are in sync to write to a partition, and its leader has had the time to act on that.
    async fn lacks_replicas(&self, partition: &TopicPartition) -> Option<InSync> {
        let lacks = || self.agreement.in_sync(partition).filter(|known| known.count < self.isr_min);
        let known = lacks()?;
        self.env.sleep(REACTION_MAX).await;
        lacks().filter(|now| now.partition_epoch == known.partition_epoch)
    }

    /// A write with `acks=all` was acknowledged though the partition lacked replicas before: they have to have come in the
    /// meantime. It takes a while until that is known.
    fn taken_without_replicas(&self, partition: &TopicPartition, before: InSync) {
        let (agreement, env, partition) = (self.agreement.clone(), self.env.clone(), partition.clone());
        let Some((end, _)) = agreement.partition_epoch(&partition) else { return };
        self.env.spawn("judge", async move {
            while let Some((now_end, partition_epoch)) = agreement.partition_epoch(&partition)
                && partition_epoch == before.partition_epoch
            {
                let is_known = now_end > end.plus(METADATA_LAG_MAX);
                assert!(
                    !is_known,
                    "too few replicas: {partition} took a write, and {} were in sync",
                    before.count
                );
                env.sleep(cluster::LOOK).await;
            }
        });
    }

    /// A write was acknowledged for good, so it is committed; see [`History::acknowledged`].
    fn acknowledged(&self, partition: &TopicPartition, base: Option<Offset>, values: &[Value]) {
        if self.may_lose {
            return;
        }
        self.history.acknowledged(partition, base, values);
        let end = self.committed_count(|at| at == partition);
        let is_alone = self.replicas_count == 1;
        assert!(
            is_alone || base < Some(Offset(end)),
            "told too early: of {base:?} in {partition}, committed up to {end}"
        );
    }

    fn committed_count(&self, is_chosen: impl Fn(&TopicPartition) -> bool) -> i64 {
        self.agreement.witness.partitions.lock().committed_count(is_chosen)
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

    /// How many records to write next: more while the clients are behind their pace.
    fn records_count(&self, rng: &mut Rng) -> u64 {
        let (began, per_second) = self.pace;
        let expected = (per_second as f64 * self.env.now().saturating_since(began).as_secs_f64()) as u64;
        let behind = expected.saturating_sub(self.history.operations_count());
        rng.range(1..RECORDS_MAX + (behind / 4).min(MORE_RECORDS_MAX))
    }

    /// Sleeps for a time up to `most`, or longer in a run of leisure.
    async fn pause(&self, rng: &mut Rng, most: Duration) {
        let longer = (most * self.leisure).min(LEISURE_PAUSE_MAX).max(most);
        self.env.sleep(rng.duration(Duration::ZERO..longer)).await;
    }
}
