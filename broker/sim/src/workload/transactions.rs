//! The transactional workload: producers write transactions to an input topic, a group of processors copies it exactly
//! once to an output topic, and a `read_committed` consumer checks both. The producers also update a compacted ledger, whose
//! markers and tombstones expire during the run.
//!
//! While faults are injected, the clients misbehave too: they crash, stall, and go on after they have been replaced.

mod history;
mod member;
mod owners;
mod processor;
mod producer;
mod reader;
mod replicas;
mod writer;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use client::{Client, IsolationLevel, OffsetSpec, UpgradeType};
use env::Env;
use futures::future::join_all;
use model::{Offset, TopicPartition};
use sim_world::{Rng, SimEnv};

use super::{SharedTopic, WorkloadContext, await_empty_group};
use crate::plan::Plan;
use history::TransactionHistory;
use owners::Owners;

/// The group of the processors.
const GROUP: &str = "processors";

/// The compacted topic, and its `delete.retention.ms`: shorter than many outages.
pub(crate) const LEDGER_TOPIC: &str = "ledger";
pub(crate) const LEDGER_DELETE_RETENTION: Duration = Duration::from_secs(1);

/// The writer ids of the producers' and the processors' values.
const WRITERS: std::ops::Range<u32> = 100..102;
const PROCESSORS: std::ops::Range<u32> = 110..113;

/// How long a transaction may stay open in a healthy cluster: its timeout, plus the drift between the clocks of its
/// successive coordinators.
const OPEN_LIMIT: Duration = Duration::from_secs(30);

/// How long the processors of a healthy cluster may take to catch up.
const CATCH_UP_LIMIT: Duration = Duration::from_secs(60);

/// How often a check is repeated while it waits.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// What the clients of the transactional workload share. Clones share it too.
#[derive(Clone)]
pub(crate) struct Transactions {
    context: WorkloadContext,
    history: TransactionHistory,
    owners: Owners,
    input: SharedTopic,
    output: SharedTopic,
    pub(crate) ledger: SharedTopic,
    /// Whether the cluster has `transaction.version` 2.
    has_version_2: Arc<AtomicBool>,
    /// Whether the cluster has `group.version` 1.
    has_consumer_protocol: bool,
    is_healed: Arc<AtomicBool>,
}

impl Transactions {
    pub(crate) fn new(context: &WorkloadContext, plan: &Plan) -> Self {
        Self {
            context: context.clone(),
            history: TransactionHistory::default(),
            owners: Owners::default(),
            input: SharedTopic { name: "input".to_owned(), partitions_count: 3 },
            output: SharedTopic { name: "output".to_owned(), partitions_count: 2 },
            ledger: SharedTopic { name: LEDGER_TOPIC.to_owned(), partitions_count: 1 },
            has_version_2: Arc::new(AtomicBool::new(plan.transaction_version >= 2)),
            has_consumer_protocol: plan.group_version >= 1,
            is_healed: Arc::default(),
        }
    }

    /// The topics beside the ledger that must exist before the clients start.
    pub(crate) fn topics(&self) -> [SharedTopic; 2] {
        [self.input.clone(), self.output.clone()]
    }

    /// Starts the clients. One run in three upgrades to `transaction.version` 2 while they work.
    pub(crate) fn start(&self) {
        let context = &self.context;
        for writer in WRITERS {
            context.start("commit-transaction", writer::write_transactions(self.clone(), writer));
        }
        for writer in PROCESSORS {
            context.start("transform", processor::process(self.clone(), writer));
        }
        context.start("read-committed", reader::tail_committed(self.clone()));
        if !self.has_version_2.load(Ordering::Relaxed) && context.rng().one_in(3) {
            context.env.spawn("upgrade-transactions", self.clone().upgrade());
        }
    }

    async fn upgrade(self) {
        let context = &self.context;
        let client = self.context.client();
        context.env.sleep(context.rng().duration(Duration::ZERO..Duration::from_secs(60))).await;
        let levels = BTreeMap::from([("transaction.version".to_owned(), (2, UpgradeType::Upgrade))]);
        if client.update_features(&levels).await.is_ok() {
            self.has_version_2.store(true, Ordering::Relaxed);
            context.succeeded("upgrade-transactions");
        }
    }

    /// After the last fault: makes the clients behave, and checks that all transactions so far end and that their records
    /// are processed. A fetch of a tiered topic gets a few tiny blocks, so there the limit counts from the last progress.
    pub(crate) async fn check_recovery(&self, is_tiered: bool) {
        self.is_healed.store(true, Ordering::Relaxed);
        self.await_stable_offsets().await;
        let env = &self.context.env;
        let inputs = self.history.inputs();
        let mut deadline = env.now() + CATCH_UP_LIMIT;
        let mut left_count = inputs.len();
        while let Some(input) = inputs.iter().find(|input| !self.history.has_output(**input)) {
            let count = inputs.iter().filter(|input| !self.history.has_output(**input)).count();
            if is_tiered && count < std::mem::replace(&mut left_count, count) {
                deadline = env.now() + CATCH_UP_LIMIT;
            }
            assert!(
                env.now() < deadline,
                "exactly once: input {input} has no output {CATCH_UP_LIMIT:?} after the last fault"
            );
            env.sleep(CHECK_INTERVAL).await;
        }
    }

    /// After the clients have stopped: reads the topics on every replica, and checks them against the group's offsets.
    pub(crate) async fn check_all(&self) {
        self.await_stable_offsets().await;
        reader::drain_committed(self).await;
        // One after the other, the reads of a bucket's tiny objects can take most of a run's time.
        let topics = [&self.input, &self.output, &self.ledger];
        let partitions: Vec<TopicPartition> = topics.into_iter().flat_map(SharedTopic::partitions).collect();
        join_all(partitions.iter().map(|partition| replicas::compare_committed(self, partition))).await;
        self.history.check_processed(&processor::final_offsets(self).await);
        await_empty_group(&self.context, GROUP).await;
    }

    /// Adds what a restore must have of the ledger, the group and its outputs.
    pub(super) fn describe(&self, original: &mut super::Original) {
        original.tables.extend(
            self.ledger.partitions().map(|partition| (self.history.ledger_writes(&partition), partition)),
        );
        original.group = GROUP;
        original.outputs = self.history.outputs();
    }

    /// Waits until the last stable offset of each partition has reached its current high watermark.
    async fn await_stable_offsets(&self) {
        let env = &self.context.env;
        let client = self.context.client();
        let deadline = env.now() + OPEN_LIMIT;
        let offsets = SharedTopic::group_offsets();
        let topics = [&self.input, &self.output, &self.ledger, &offsets];

        for partition in topics.into_iter().flat_map(SharedTopic::partitions).collect::<Vec<_>>() {
            let mut end = None;
            loop {
                if end.is_none() {
                    end = latest_offset(&client, &partition, IsolationLevel::ReadUncommitted).await;
                }

                let stable = latest_offset(&client, &partition, IsolationLevel::ReadCommitted).await;
                if end.is_some() && stable >= end {
                    break;
                }

                assert!(
                    env.now() < deadline,
                    "hanging transaction: the last stable offset of {partition} stays at {stable:?}, below {end:?}"
                );
                env.sleep(CHECK_INTERVAL).await;
            }
        }
    }

    fn is_healed(&self) -> bool {
        self.is_healed.load(Ordering::Relaxed)
    }

    /// Whether a client misbehaves now: one time in `count`, until the faults have ended.
    fn misbehaves(&self, rng: &mut Rng, count: u64) -> bool {
        !self.is_healed() && rng.one_in(count)
    }

    /// Sleeps for a random time of up to `most`. Unlike [`WorkloadContext::pause`] it is not scaled, because it competes
    /// with the timeouts of sessions and transactions.
    async fn sleep_up_to(&self, rng: &mut Rng, most: Duration) {
        self.context.env.sleep(rng.duration(Duration::ZERO..most)).await;
    }
}

async fn latest_offset(
    client: &Client<SimEnv>,
    partition: &TopicPartition,
    isolation: IsolationLevel,
) -> Option<Offset> {
    let expected = BTreeMap::from([(partition.clone(), OffsetSpec::Latest)]);
    let (_, listed) = client.list_offsets(&expected, isolation).await.into_iter().next()?;
    listed.ok()?.offset
}
