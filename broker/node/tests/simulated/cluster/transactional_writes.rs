//! The partition's side of transactions: verification, markers, transactional offsets, and hanging transactions.

use client::{Lane, TransactionFilter, UpgradeType};
use model::{ProducerEpoch, ProducerId, TimestampMs};
use records::BatchBuilder;
use wire::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use wire::fetch_response::PartitionData;
use wire::offset_fetch_request::OffsetFetchRequestTopic;
use wire::produce_request::{PartitionProduceData, TopicProduceData};
use wire::txn_offset_commit_request::{TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic};
use wire::{
    AddPartitionsToTxnRequest, EndTxnRequest, FetchRequest, FindCoordinatorRequest, InitProducerIdRequest,
    OffsetFetchRequest, ProduceRequest, Request, TxnOffsetCommitRequest,
};

use super::*;

pub(super) const ID: &str = "writer";
const GROUP: &str = "group";

/// A transactional producer that sends single requests, and retries those that fail with a retriable error.
pub(super) struct Writer {
    pub(super) client: Client<SimEnv>,
    pub(super) id: i64,
    pub(super) epoch: i16,
}

/// Where a request goes.
#[derive(Clone, Copy)]
pub(super) enum Target {
    Leader(i32),
    GroupCoordinator,
    TransactionCoordinator,
}

impl Writer {
    /// Starts a cluster with `transaction.version` 2 and these broker configs, and initializes the producer.
    pub(super) async fn start(world: &World, hosts: &[Host; 3], configs: &[(&str, &str)]) -> Writer {
        for (host, node) in hosts.iter().zip(NODES) {
            format(host, node).await;
            let static_config = configs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned()));
            start_with(host, NodeConfig { static_config: static_config.collect(), ..config(node) });
        }

        let client = client_of_all(world, &NODES).await;
        client
            .update_features(&[("transaction.version".to_owned(), (2, UpgradeType::Upgrade))].into())
            .await
            .unwrap();
        create(&client, TOPIC, 3).await;

        let mut writer = Writer { client, id: -1, epoch: -1 };
        writer.init(600_000).await;
        writer
    }

    pub(super) async fn init(&mut self, transaction_timeout_ms: i32) {
        let init = InitProducerIdRequest {
            transactional_id: Some(ID.to_owned()),
            transaction_timeout_ms,
            ..Default::default()
        };
        let (error, response) =
            self.ask(Target::TransactionCoordinator, &init, 5, |response| response.error_code).await;
        assert_eq!(error, ErrorCode::None);
        self.id = response.producer_id;
        self.epoch = response.producer_epoch;
    }

    pub(super) async fn find(&self, target: Target) -> Option<NodeId> {
        let (key_type, key) = match target {
            Target::Leader(index) => {
                let metadata = self.client.all_topics().await.ok()?;
                return Some(metadata.leader(TOPIC, PartitionIndex(index))?.0);
            }
            Target::GroupCoordinator => (0, GROUP),
            Target::TransactionCoordinator => (1, ID),
        };
        let request = FindCoordinatorRequest { key: key.to_owned(), key_type, ..Default::default() };
        let found = self.client.any_broker().await.ok()?.send(&request, 3).ok()?.wait().await.ok()?;
        (found.error_code == 0).then_some(NodeId(found.node_id))
    }

    pub(super) async fn ask<R: Request>(
        &self,
        target: Target,
        request: &R,
        version: i16,
        code: impl Fn(&R::Response) -> i16,
    ) -> (ErrorCode, R::Response) {
        loop {
            if let Some(node) = self.find(target).await
                && let Ok(connection) = self.client.broker(node, Lane::Shared).await
                && let Ok(response) = connection.request_at(request, version, Duration::from_secs(20)).await
            {
                let error = ErrorCode::from_code(code(&response));
                if !error.is_retriable() || error == ErrorCode::UnstableOffsetCommit {
                    return (error, response);
                }
            }
            self.client.env().sleep(Duration::from_millis(100)).await;
        }
    }

    pub(super) async fn produce(&self, version: i16, index: i32, sequence: i32) -> ErrorCode {
        let mut batch = BatchBuilder::new()
            .producer(ProducerId(self.id), ProducerEpoch(self.epoch), sequence)
            .transactional(true);
        batch.push(TimestampMs(1), None, Some(&[7; 1000]), &[]);

        let records = Some(wire::Records::Bytes(batch.build()));
        let partition_data = vec![PartitionProduceData { index, records }];
        let request = ProduceRequest {
            transactional_id: Some(ID.to_owned()),
            topic_data: vec![TopicProduceData {
                name: TOPIC.to_owned(),
                partition_data,
                ..Default::default()
            }],
            ..crate::produce()
        };
        let code = |response: &wire::ProduceResponse| response.responses[0].partition_responses[0].error_code;
        self.ask(Target::Leader(index), &request, version, code).await.0
    }

    pub(super) async fn add_partition(&self, index: i32) {
        let request = AddPartitionsToTxnRequest {
            v3_and_below_transactional_id: ID.to_owned(),
            v3_and_below_producer_id: self.id,
            v3_and_below_producer_epoch: self.epoch,
            v3_and_below_topics: vec![AddPartitionsToTxnTopic {
                name: TOPIC.to_owned(),
                partitions: vec![index],
            }],
            ..Default::default()
        };
        let code = |response: &wire::AddPartitionsToTxnResponse| {
            response.results_by_topic_v3_and_below[0].results_by_partition[0].partition_error_code
        };
        assert_eq!(self.ask(Target::TransactionCoordinator, &request, 3, code).await.0, ErrorCode::None);
    }

    pub(super) async fn commit_offset(&self, version: i16, offset: i64) -> ErrorCode {
        let partitions =
            vec![TxnOffsetCommitRequestPartition { committed_offset: offset, ..Default::default() }];
        let request = TxnOffsetCommitRequest {
            transactional_id: ID.to_owned(),
            group_id: GROUP.to_owned(),
            producer_id: self.id,
            producer_epoch: self.epoch,
            topics: vec![TxnOffsetCommitRequestTopic {
                name: TOPIC.to_owned(),
                partitions,
                ..Default::default()
            }],
            ..Default::default()
        };
        let code = |response: &wire::TxnOffsetCommitResponse| response.topics[0].partitions[0].error_code;
        self.ask(Target::GroupCoordinator, &request, version, code).await.0
    }

    /// Ends the transaction, and waits until all its markers are written.
    pub(super) async fn end(&mut self, version: i16, committed: bool) {
        let request = EndTxnRequest {
            transactional_id: ID.to_owned(),
            producer_id: self.id,
            producer_epoch: self.epoch,
            committed,
        };

        let (error, response) =
            self.ask(Target::TransactionCoordinator, &request, version, |response| response.error_code).await;
        assert_eq!(error, ErrorCode::None);

        if version >= 5 {
            self.id = response.producer_id;
            self.epoch = response.producer_epoch;
        }

        while !self
            .client
            .describe_transaction(ID)
            .await
            .is_ok_and(|described| described.state.starts_with("Complete"))
        {
            self.client.env().sleep(Duration::from_millis(100)).await;
        }
    }

    pub(super) async fn stable_offset(&self) -> Result<i64, ErrorCode> {
        let topic = OffsetFetchRequestTopic { name: TOPIC.to_owned(), partition_indexes: vec![0] };
        let request = OffsetFetchRequest {
            group_id: GROUP.to_owned(),
            topics: Some(vec![topic]),
            require_stable: true,
            ..Default::default()
        };

        let code = |response: &wire::OffsetFetchResponse| match response.error_code {
            0 => response.topics[0].partitions[0].error_code,
            code => code,
        };
        match self.ask(Target::GroupCoordinator, &request, 7, code).await {
            (ErrorCode::None, response) => Ok(response.topics[0].partitions[0].committed_offset),
            (error, _) => Err(error),
        }
    }

    /// Reads partition 0 from its start with `read_committed`.
    pub(super) async fn read(&self) -> PartitionData {
        let request = FetchRequest { isolation_level: 1, ..crate::fetch(0) };
        let code = |response: &wire::FetchResponse| response.responses[0].partitions[0].error_code;
        self.ask(Target::Leader(0), &request, 12, code).await.1.responses.remove(0).partitions.remove(0)
    }
}

/// The last stable offset, the high watermark, and the first offsets of the aborted transactions.
pub(super) fn summary(data: &PartitionData) -> (i64, i64, Vec<i64>) {
    let aborted = data.aborted_transactions.iter().flatten().map(|aborted| aborted.first_offset);
    (data.last_stable_offset, data.high_watermark, aborted.collect())
}

#[test]
fn a_partition_must_be_added_before_an_old_client_writes_to_it() {
    let (world, hosts) = new_world(1, 120);
    world.block_on(async {
        let mut writer = Writer::start(&world, &hosts, &[]).await;
        assert_eq!(writer.produce(10, 0, 0).await, ErrorCode::InvalidTxnState);
        assert_eq!(writer.produce(11, 0, 0).await, ErrorCode::TransactionAbortable);
        assert_eq!(writer.commit_offset(3, 5).await, ErrorCode::InvalidTxnState);
        assert_eq!(writer.commit_offset(4, 5).await, ErrorCode::TransactionAbortable);

        // The partitions have different leaders, so the coordinator is local for some and remote for others.
        for index in 0..PARTITION_COUNT {
            writer.add_partition(index).await;
            assert_eq!(writer.produce(11, index, 0).await, ErrorCode::None);
        }

        assert_eq!(summary(&writer.read().await), (0, 1, vec![]));
        writer.end(3, false).await;
        assert_eq!(writer.produce(11, 0, 1).await, ErrorCode::TransactionAbortable, "a late batch");
        assert_eq!(summary(&writer.read().await), (2, 2, vec![0]));
    });
}

#[test]
fn records_and_offsets_commit_together_after_their_leaders_fail() {
    for (seed, victim) in [(1, Target::Leader(0)), (2, Target::GroupCoordinator)] {
        let (world, hosts) = new_world(seed, 300);
        world.block_on(async {
            let mut writer = Writer::start(&world, &hosts, &[]).await;
            assert_eq!(writer.produce(12, 0, 0).await, ErrorCode::None);
            assert_eq!(writer.commit_offset(5, 5).await, ErrorCode::None);
            hosts[writer.find(victim).await.unwrap().0 as usize - 1].kill();
            assert_eq!(writer.stable_offset().await, Err(ErrorCode::UnstableOffsetCommit));
            assert_eq!(writer.produce(12, 0, 1).await, ErrorCode::None);
            assert_eq!(summary(&writer.read().await), (0, 2, vec![]));
            let fenced = Writer { client: writer.client.clone(), ..writer };
            writer.end(5, true).await;
            assert_eq!(writer.stable_offset().await, Ok(5));
            let (stable, end, aborted) = summary(&writer.read().await);
            assert!(stable == end && aborted.is_empty(), "{stable} {end} {aborted:?}");
            assert_eq!(fenced.produce(12, 0, 2).await, ErrorCode::InvalidProducerEpoch);
            assert_eq!(fenced.commit_offset(5, 6).await, ErrorCode::InvalidProducerEpoch);

            assert_eq!(writer.commit_offset(5, 9).await, ErrorCode::None);
            writer.end(5, false).await;
            assert_eq!(writer.stable_offset().await, Ok(5));
        });
    }
}

#[test]
fn a_marker_ends_the_wait_of_a_read_committed_fetch() {
    let (world, hosts) = new_world(3, 120);
    world.block_on(async {
        let mut writer = Writer::start(&world, &hosts, &[]).await;
        let partition = TopicPartition::new(TOPIC, PartitionIndex(0));
        // Without followers, an append wakes a fetch by its size, and a marker is smaller than `min_bytes`.
        let leader = writer.find(Target::Leader(0)).await.unwrap();
        reassign(&world, &writer.client, &partition, &[leader.0]).await;
        assert_eq!(writer.produce(12, 0, 0).await, ErrorCode::None);

        let waiting =
            FetchRequest { isolation_level: 1, min_bytes: 500, max_wait_ms: 600_000, ..crate::fetch(0) };
        let consumer = writer.client.broker(leader, Lane::Fetch).await.unwrap();
        let fetched = consumer.send(&waiting, 12).unwrap();
        world.sleep(Duration::from_secs(1)).await;
        writer.end(5, true).await;
        assert_eq!(summary(&fetched.wait().await.unwrap().responses[0].partitions[0]), (2, 2, vec![]));
    });
}

#[test]
fn a_hanging_transaction_is_found_and_aborted() {
    let (world, hosts) = new_world(4, 120);
    world.block_on(async {
        let writer =
            Writer::start(&world, &hosts, &[("transaction.partition.verification.enable", "false")]).await;
        writer.add_partition(1).await;
        for index in [0, 1] {
            assert_eq!(writer.produce(11, index, 0).await, ErrorCode::None);
        }
        let partitions = [0, 1].map(|index| TopicPartition::new(TOPIC, PartitionIndex(index)));
        let client = &writer.client;
        let hanging = client.find_hanging_transactions(&partitions).await.unwrap();
        let [found] = &hanging[..] else { panic!("{hanging:?}") };
        assert_eq!((&found.partition, found.transactional_id.as_deref()), (&partitions[0], Some(ID)));
        assert_eq!(
            (found.producer.transaction_start, found.producer.coordinator_epoch.0),
            (Some(Offset(0)), -1)
        );
        client.abort_hanging_transaction(found).await.unwrap();
        assert_eq!(summary(&writer.read().await), (2, 2, vec![0]));
        assert_eq!(client.find_hanging_transactions(&partitions).await.unwrap(), []);

        let ongoing = TransactionFilter { states: vec!["Ongoing".to_owned()], ..Default::default() };
        assert_eq!(client.list_transactions(&ongoing).await.unwrap().len(), 1);
        client.fence_producer(ID).await.unwrap();
        assert_eq!(client.list_transactions(&ongoing).await.unwrap(), []);
        assert_eq!(client.open_transactions(&partitions[1]).await.unwrap(), []);
        assert_eq!(writer.produce(11, 1, 1).await, ErrorCode::InvalidProducerEpoch);
    });
}

#[test]
fn a_small_request_cannot_demand_gigabytes() {
    let (world, hosts) = new_world(11, 120);
    world.block_on(async {
        let writer = Writer::start(&world, &hosts, &[]).await;
        let topic = AddPartitionsToTxnTopic { name: "t".repeat(32_000), partitions: (0..100_000).collect() };
        let add = AddPartitionsToTxnRequest {
            v3_and_below_transactional_id: ID.to_owned(),
            v3_and_below_topics: vec![topic],
            ..Default::default()
        };
        let (_, added) = writer.ask(Target::TransactionCoordinator, &add, 3, |_| 0).await;
        let results = &added.results_by_topic_v3_and_below[0].results_by_partition;
        assert_eq!(results.len(), 100_000);
        assert_eq!(results[99_999].partition_error_code, ErrorCode::UnknownTopicOrPartition.code());

        let describe =
            wire::DescribeGroupsRequest { groups: vec![GROUP.to_owned(); 1_000], ..Default::default() };
        assert_eq!(writer.ask(Target::GroupCoordinator, &describe, 5, |_| 0).await.1.groups.len(), 2);
    });
}
