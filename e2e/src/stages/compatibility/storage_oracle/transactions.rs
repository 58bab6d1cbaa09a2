//! Transactions that one broker begins and the next broker on its volume ends, with transaction version 2.

use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Result, ensure};
use client::{Client, ClientConfig};
use model::{ErrorCode, ProducerEpoch, ProducerId, TimestampMs};
use records::BatchBuilder;
use wire::fetch_request::{FetchPartition, FetchTopic};
use wire::offset_fetch_request::OffsetFetchRequestTopic;
use wire::produce_request::{PartitionProduceData, TopicProduceData};
use wire::txn_offset_commit_request::{TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic};
use wire::{
    EndTxnRequest, FetchRequest, FindCoordinatorRequest, InitProducerIdRequest, OffsetFetchRequest,
    ProduceRequest, TxnOffsetCommitRequest,
};

use crate::harness::broker::Broker;
use crate::harness::wait;

const LIMIT: Duration = Duration::from_secs(120);
const OFFSET: i64 = 7;

/// A partition's last stable offset, its high watermark, and the first offsets of its aborted transactions.
type Stability = (i64, i64, Vec<i64>);

/// Two open transactions in one partition, behind an aborted one. The first has a pending group offset.
pub(super) struct OpenTransactions {
    to_commit: Producer,
    to_abort: Producer,
}

impl OpenTransactions {
    /// Creates `topic`, which is also the name of the group.
    pub(super) fn begin(broker: &Broker, topic: &'static str) -> Result<Self> {
        broker.create_topic(topic, 1, &[])?;
        for key_type in [0, 1] {
            let find = FindCoordinatorRequest { key: topic.to_owned(), key_type, ..Default::default() };
            succeed(broker, &find, 3, |response| response.error_code)?;
        }

        let mut to_commit = Producer::init(broker, topic, "commit")?;
        to_commit.produce(broker, 0)?;
        to_commit.end(broker, false)?;
        to_commit.produce(broker, 0)?;
        to_commit.commit_offset(broker)?;

        let to_abort = Producer::init(broker, topic, "abort")?;
        to_abort.produce(broker, 0)?;
        wait_for_stability(broker, topic, (2, 4, vec![0]))?;
        Ok(Self { to_commit, to_abort })
    }

    /// Checks that both are still open, continues and commits one, and aborts the other.
    pub(super) fn finish(mut self, broker: &Broker) -> Result<()> {
        let topic = self.to_commit.topic;
        wait_for_stability(broker, topic, (2, 4, vec![0]))?;
        let pending = stable_offset(broker, topic)?;
        ensure!(pending.is_none(), "the offset of an open transaction is stable: {pending:?}");
        self.to_commit.produce(broker, 1)?;
        self.to_commit.end(broker, true)?;
        self.to_abort.end(broker, false)?;
        wait_for_stability(broker, topic, (7, 7, vec![0, 3]))?;
        let offset = wait::until("a stable offset", LIMIT, || stable_offset(broker, topic))?;
        ensure!(offset == OFFSET, "the committed offset is {offset}, not {OFFSET}");
        Ok(())
    }
}

struct Producer {
    topic: &'static str,
    transactional_id: String,
    id: i64,
    epoch: i16,
}

impl Producer {
    fn init(broker: &Broker, topic: &'static str, name: &str) -> Result<Self> {
        let transactional_id = format!("{topic}-{name}");
        let request = InitProducerIdRequest {
            transactional_id: Some(transactional_id.clone()),
            transaction_timeout_ms: 900_000,
            ..Default::default()
        };
        let response = succeed(broker, &request, 5, |response| response.error_code)?;
        Ok(Self { topic, transactional_id, id: response.producer_id, epoch: response.producer_epoch })
    }

    fn produce(&self, broker: &Broker, sequence: i32) -> Result<()> {
        let mut batch = BatchBuilder::new()
            .producer(ProducerId(self.id), ProducerEpoch(self.epoch), sequence)
            .transactional(true);
        let now = SystemTime::UNIX_EPOCH.elapsed()?.as_millis();
        batch.push(TimestampMs(now.try_into()?), None, Some(b"value"), &[]);

        let records = Some(wire::Records::Bytes(batch.build()));
        let request = ProduceRequest {
            transactional_id: Some(self.transactional_id.clone()),
            acks: -1,
            timeout_ms: 60_000,
            topic_data: vec![TopicProduceData {
                name: self.topic.to_owned(),
                partition_data: vec![PartitionProduceData { index: 0, records }],
                ..Default::default()
            }],
        };
        succeed(broker, &request, 12, |response| response.responses[0].partition_responses[0].error_code)?;
        Ok(())
    }

    fn commit_offset(&self, broker: &Broker) -> Result<()> {
        let partition = TxnOffsetCommitRequestPartition { committed_offset: OFFSET, ..Default::default() };
        let request = TxnOffsetCommitRequest {
            transactional_id: self.transactional_id.clone(),
            group_id: self.topic.to_owned(),
            producer_id: self.id,
            producer_epoch: self.epoch,
            topics: vec![TxnOffsetCommitRequestTopic {
                name: self.topic.to_owned(),
                partitions: vec![partition],
                ..Default::default()
            }],
            ..Default::default()
        };
        succeed(broker, &request, 5, |response| response.topics[0].partitions[0].error_code).map(drop)
    }

    fn end(&mut self, broker: &Broker, committed: bool) -> Result<()> {
        let request = EndTxnRequest {
            transactional_id: self.transactional_id.clone(),
            producer_id: self.id,
            producer_epoch: self.epoch,
            committed,
        };
        let response = succeed(broker, &request, 5, |response| response.error_code)?;
        self.id = response.producer_id;
        self.epoch = response.producer_epoch;
        Ok(())
    }
}

fn wait_for_stability(broker: &Broker, topic: &str, expected: Stability) -> Result<()> {
    let partitions = vec![FetchPartition { partition_max_bytes: 1 << 20, ..Default::default() }];
    let request = FetchRequest {
        isolation_level: 1,
        session_epoch: -1,
        topics: vec![FetchTopic { topic: topic.to_owned(), partitions, ..Default::default() }],
        ..Default::default()
    };

    let mut found = Stability::default();
    let reached = wait::until("a read_committed fetch", LIMIT, || {
        let response =
            succeed(broker, &request, 12, |response| response.responses[0].partitions[0].error_code)?;
        let data = &response.responses[0].partitions[0];
        let aborted = data.aborted_transactions.iter().flatten().map(|aborted| aborted.first_offset);
        found = (data.last_stable_offset, data.high_watermark, aborted.collect());
        Ok((found == expected).then_some(()))
    });
    reached.with_context(|| format!("(last stable offset, end, aborted) is {found:?}, not {expected:?}"))
}

/// The group's offset; `None` while a transaction may still change it.
fn stable_offset(broker: &Broker, topic: &str) -> Result<Option<i64>> {
    let request = OffsetFetchRequest {
        group_id: topic.to_owned(),
        topics: Some(vec![OffsetFetchRequestTopic { name: topic.to_owned(), partition_indexes: vec![0] }]),
        require_stable: true,
        ..Default::default()
    };

    let response = succeed(broker, &request, 7, |response| response.error_code)?;
    let partition = &response.topics[0].partitions[0];
    match ErrorCode::from_code(partition.error_code) {
        ErrorCode::None => Ok(Some(partition.committed_offset)),
        ErrorCode::UnstableOffsetCommit => Ok(None),
        error => anyhow::bail!("OffsetFetch failed: {error}"),
    }
}

/// Sends a request until the error code that `code` finds in its response is none. Fails unless it is retriable.
fn succeed<R>(
    broker: &Broker,
    request: &R,
    version: i16,
    code: impl Fn(&R::Response) -> i16,
) -> Result<R::Response>
where
    R: wire::Request<Response: Send + 'static> + Send + Sync + 'static,
{
    wait::until(R::NAME, LIMIT, || {
        let config = ClientConfig { bootstrap: vec![broker.bootstrap()], ..ClientConfig::default() };
        let request = request.clone();
        let response = env::machine::run(1, |machine| async move {
            let client = Client::new(machine, config)?;
            client.any_broker().await?.request_at(&request, version, LIMIT).await
        })??;
        let error = ErrorCode::from_code(code(&response));
        ensure!(error == ErrorCode::None || error.is_retriable(), "{} failed: {error}", R::NAME);
        Ok((error == ErrorCode::None).then_some(response))
    })
}
