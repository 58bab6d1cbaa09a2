//! A transactional producer that follows the protocol of `transaction.version` 0 and 1 (KIP-98) or of 2 (KIP-890), and
//! records what it does in the history.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::time::Duration;

use client::{Client, ClientError};
use env::Env;
use model::{ErrorCode, Offset, ProducerEpoch, ProducerId, TopicPartition};
use records::BatchBuilder;
use sim_world::{Rng, SimEnv};
use wire::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use wire::txn_offset_commit_request::{TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic};
use wire::{
    AddOffsetsToTxnRequest, AddPartitionsToTxnRequest, AddPartitionsToTxnResponse, EndTxnRequest,
    InitProducerIdRequest, TxnOffsetCommitRequest, TxnOffsetCommitResponse,
};

use super::history::TransactionId;
use super::member::Membership;
use super::{GROUP, LEDGER_TOPIC, OPEN_LIMIT, Transactions};
use crate::value::Value;
use crate::workload::DEADLINE;
use crate::workload::coordinator::{BACKOFF, Coordinator, first_error, is_retriable};
use crate::workload::write::{ProduceOptions, produce_with};

/// Records of the ledger share this many keys, and one in [`TOMBSTONE_ONE_IN`] deletes its key.
const LEDGER_KEY_COUNT: u32 = 251;
const TOMBSTONE_ONE_IN: u32 = 4;

/// The key of a value in the ledger, and the value unless it becomes a tombstone.
pub(super) fn ledger_entry(value: Value) -> (String, Option<Value>) {
    (
        (value.number % LEDGER_KEY_COUNT).to_string(),
        Some(value).filter(|it| !it.number.is_multiple_of(TOMBSTONE_ONE_IN)),
    )
}

const INIT_PRODUCER_ID_VERSION: i16 = 5;
const ADD_PARTITIONS_VERSION: i16 = 3;
const ADD_OFFSETS_VERSION: i16 = 4;

/// The request versions that distinguish the two protocols.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Protocol {
    produce: i16,
    txn_offset_commit: i16,
    end_txn: i16,
}

impl Protocol {
    /// The client adds partitions to its transaction, and keeps its epoch.
    pub(super) const V1: Self = Self { produce: 11, txn_offset_commit: 4, end_txn: 4 };
    /// Brokers add the partitions, and each transaction has its own epoch.
    const V2: Self = Self { produce: 12, txn_offset_commit: 5, end_txn: 5 };

    /// One that the cluster supports. Older clients use version 1 in any cluster.
    pub(super) fn any(shared: &Transactions, rng: &mut Rng) -> Self {
        if shared.has_version_2.load(Ordering::Relaxed) && !rng.one_in(4) { Self::V2 } else { Self::V1 }
    }
}

/// One instance of a producer. A new instance with the same transactional id fences it.
pub(super) struct TransactionalProducer {
    shared: Transactions,
    client: Client<SimEnv>,
    coordinator: Coordinator,
    group_coordinator: Coordinator,
    transactional_id: String,
    writer: u32,
    protocol: Protocol,
    timeout: Duration,
    producer_id: i64,
    epoch: i16,
    /// Whether the next transaction needs InitProducerId first.
    needs_init: bool,
    /// Whether a request of this transaction has failed or may still be applied. In version 1 it could then become part of
    /// the next transaction, unless the epoch changes.
    has_failure: bool,
    sequences: BTreeMap<TopicPartition, i32>,
    transaction: TransactionId,
    /// The partitions that the client has added to this transaction.
    added: BTreeSet<TopicPartition>,
}

impl TransactionalProducer {
    pub(super) fn new(
        shared: &Transactions,
        transactional_id: &str,
        writer: u32,
        protocol: Protocol,
        timeout: Duration,
    ) -> Self {
        let context = &shared.context;
        let client = shared.context.client();
        context.history.mark_idempotent(writer);
        Self {
            shared: shared.clone(),
            coordinator: Coordinator::for_transaction(context, &client, transactional_id),
            group_coordinator: Coordinator::for_group(context, &client, GROUP),
            client,
            transactional_id: transactional_id.to_owned(),
            writer,
            protocol,
            timeout,
            producer_id: -1,
            epoch: -1,
            needs_init: true,
            has_failure: false,
            sequences: BTreeMap::new(),
            transaction: shared.history.begin(),
            added: BTreeSet::new(),
        }
    }

    /// Gets a new epoch if the producer is new or has had an error. That ends any open transaction of its id.
    pub(super) async fn recover(&mut self) {
        let env = self.shared.context.env.clone();
        let mut deadline = env.now() + OPEN_LIMIT;
        while self.needs_init {
            let Err(error) = self.init().await else { return };
            if !is_retriable(&error) {
                // It was fenced, perhaps by a delayed request of its own, and restarts.
                self.producer_id = -1;
                self.epoch = -1;
            }

            if !self.shared.is_healed() {
                deadline = env.now() + OPEN_LIMIT;
            }

            assert!(
                env.now() < deadline,
                "hanging transaction: InitProducerId keeps failing in a healthy cluster: {error}"
            );
            env.sleep(BACKOFF).await;
        }
    }

    async fn init(&mut self) -> Result<(), ClientError> {
        let request = InitProducerIdRequest {
            transactional_id: Some(self.transactional_id.clone()),
            transaction_timeout_ms: self.timeout.as_millis() as i32,
            producer_id: self.producer_id,
            producer_epoch: self.epoch,
            ..Default::default()
        };
        let response = self.coordinator.call(&request, INIT_PRODUCER_ID_VERSION, |it| it.error_code).await?;
        self.start_epoch(response.producer_id, response.producer_epoch);
        self.shared.context.succeeded("init-transactions");
        Ok(())
    }

    fn start_epoch(&mut self, producer_id: i64, epoch: i16) {
        tracing::debug!(transactional_id = self.transactional_id, producer_id, epoch, "new producer epoch");
        self.producer_id = producer_id;
        self.epoch = epoch;
        self.needs_init = false;
        self.has_failure = false;
        self.coordinator.has_unanswered = false;
        self.group_coordinator.has_unanswered = false;
        self.sequences.clear();
    }

    /// Begins a transaction. The previous one must have been ended.
    pub(super) async fn begin(&mut self) {
        self.recover().await;
        self.transaction = self.shared.history.begin();
        self.added.clear();
    }

    /// A value for a record of this transaction, which is the output for `input` if that is given.
    pub(super) fn new_value(&self, input: Option<Value>) -> Value {
        self.shared.history.new_value(self.transaction, self.writer, input)
    }

    /// Writes one batch in this transaction.
    pub(super) async fn write(
        &mut self,
        partition: &TopicPartition,
        values: &[Value],
    ) -> Result<(), ClientError> {
        if self.protocol == Protocol::V1 && self.added.insert(partition.clone()) {
            self.add_partition(partition).await?;
        }
        self.produce(partition, values).await
    }

    async fn add_partition(&mut self, partition: &TopicPartition) -> Result<(), ClientError> {
        let request = AddPartitionsToTxnRequest {
            v3_and_below_transactional_id: self.transactional_id.clone(),
            v3_and_below_producer_id: self.producer_id,
            v3_and_below_producer_epoch: self.epoch,
            v3_and_below_topics: vec![AddPartitionsToTxnTopic {
                name: partition.topic.clone(),
                partitions: vec![partition.partition.0],
            }],
            ..Default::default()
        };
        let error_code = |response: &AddPartitionsToTxnResponse| {
            let results =
                response.results_by_topic_v3_and_below.iter().flat_map(|it| &it.results_by_partition);
            first_error(results.map(|result| result.partition_error_code))
        };
        self.coordinator.call(&request, ADD_PARTITIONS_VERSION, error_code).await.map(drop)
    }

    /// Like [`TransactionalProducer::write`], but does not add the partition to the transaction.
    pub(super) async fn produce(
        &mut self,
        partition: &TopicPartition,
        values: &[Value],
    ) -> Result<(), ClientError> {
        let context = &self.shared.context;
        let sequence = self.sequences.entry(partition.clone()).or_default();
        let mut batch = BatchBuilder::new()
            .producer(ProducerId(self.producer_id), ProducerEpoch(self.epoch), *sequence)
            .transactional(true);
        *sequence += values.len() as i32;

        for value in values {
            let (key, value) = if partition.topic == LEDGER_TOPIC {
                Some(ledger_entry(*value)).unzip()
            } else {
                (None, Some(Some(*value)))
            };
            let value = value.flatten().map(Value::encode);
            batch.push(context.env.wall_clock(), key.as_deref().map(str::as_bytes), value.as_deref(), &[]);
        }

        let batch = batch.build();
        let deadline = context.env.now() + DEADLINE;
        let options = ProduceOptions {
            acks: -1,
            topic_id: None,
            transactional_id: Some(&self.transactional_id),
            version_max: self.protocol.produce,
        };

        let base = loop {
            let error = match produce_with(&self.client, partition, batch.clone(), options).await {
                Ok(base) => break base,
                Err(error) => error,
            };
            tracing::debug!(transactional_id = self.transactional_id, %error, "failed to produce");
            self.has_failure |= error.code().is_none();
            if !is_retriable(&error) || context.env.now() >= deadline {
                return Err(error);
            }

            context.env.sleep(BACKOFF).await;
            if error.code() != Some(ErrorCode::ConcurrentTransactions) {
                self.client.all_topics().await?;
            }
        };
        context.acknowledged(partition, Some(base), values);
        self.shared.history.acknowledged(partition, base, values);
        context.history.succeeded("produce-in-transaction", values.len() as u64, context.env.now());
        Ok(())
    }

    /// Adds the offsets of a member of the processors' group to this transaction (KIP-447).
    pub(super) async fn send_offsets(
        &mut self,
        membership: &Membership,
        offsets: &BTreeMap<TopicPartition, Offset>,
    ) -> Result<(), ClientError> {
        if self.protocol == Protocol::V1 {
            let request = AddOffsetsToTxnRequest {
                transactional_id: self.transactional_id.clone(),
                producer_id: self.producer_id,
                producer_epoch: self.epoch,
                group_id: GROUP.to_owned(),
            };
            self.coordinator.call(&request, ADD_OFFSETS_VERSION, |it| it.error_code).await?;
        }

        let partitions = offsets.iter().map(|(partition, offset)| TxnOffsetCommitRequestPartition {
            partition_index: partition.partition.0,
            committed_offset: offset.0,
            ..Default::default()
        });
        let request = TxnOffsetCommitRequest {
            transactional_id: self.transactional_id.clone(),
            group_id: GROUP.to_owned(),
            producer_id: self.producer_id,
            producer_epoch: self.epoch,
            generation_id_or_member_epoch: membership.epoch,
            member_id: membership.member_id.clone(),
            group_instance_id: membership.instance_id.clone(),
            topics: vec![TxnOffsetCommitRequestTopic {
                name: self.shared.input.name.clone(),
                partitions: partitions.collect(),
                ..Default::default()
            }],
        };
        let error_code = |response: &TxnOffsetCommitResponse| {
            first_error(response.topics.iter().flat_map(|topic| &topic.partitions).map(|it| it.error_code))
        };
        self.group_coordinator.call(&request, self.protocol.txn_offset_commit, error_code).await.map(drop)
    }

    /// Commits this transaction, whose writes must all have succeeded. After an error its result is unknown.
    pub(super) async fn commit(&mut self) -> Result<(), ClientError> {
        self.shared.history.commit_requested(self.transaction);
        self.end(/* is_commit */ true).await?;
        self.shared.history.committed(self.transaction);
        Ok(())
    }

    /// Aborts this transaction; `has_failed` if one of its operations did. If the abort fails too,
    /// [`TransactionalProducer::recover`] completes it.
    pub(super) async fn abort(&mut self, has_failed: bool) {
        self.has_failure |= has_failed;
        if self.end(/* is_commit */ false).await.is_ok() {
            self.shared.context.succeeded("abort-transaction");
        }
    }

    /// Crashes in the middle of this transaction.
    pub(super) fn abandon(self) {
        self.shared.history.abandoned(self.transaction);
    }

    /// Sends EndTxn, without recording anything in the history.
    pub(super) async fn end(&mut self, is_commit: bool) -> Result<(), ClientError> {
        let request = EndTxnRequest {
            transactional_id: self.transactional_id.clone(),
            producer_id: self.producer_id,
            producer_epoch: self.epoch,
            committed: is_commit,
        };
        self.needs_init = true;

        let response = self.coordinator.call(&request, self.protocol.end_txn, |it| it.error_code).await?;
        if self.protocol == Protocol::V2 {
            self.start_epoch(response.producer_id, response.producer_epoch);
            return Ok(());
        }

        // To a deposed coordinator, this request looks like a retry for an earlier transaction of the same epoch.
        self.coordinator.check_is_current()?;
        self.needs_init =
            self.has_failure || self.coordinator.has_unanswered || self.group_coordinator.has_unanswered;
        Ok(())
    }
}
