//! An application that writes in transactions.

use client::{BatchProducer, ClientError, TransactionalProducer};
use model::TopicPartition;
use records::BatchBuilder;
use sim::SimEnv;
use wire::txn_offset_commit_request::{TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic};
use wire::{AddOffsetsToTxnRequest, TxnOffsetCommitRequest};

use crate::cluster::Cluster;
use crate::{LIMIT, SECOND};

pub struct Transactor<'a> {
    cluster: &'a Cluster,
    id: &'static str,
    producer: TransactionalProducer,
    batches: BatchProducer<SimEnv, ()>,
}

impl<'a> Transactor<'a> {
    /// Its transactions time out after ten minutes.
    pub async fn new(cluster: &'a Cluster, id: &'static str) -> Self {
        let producer = cluster.client.init_transactions(id, 600 * SECOND).await.unwrap();
        let batches = BatchProducer::transactional(cluster.client.clone(), &producer, LIMIT);
        Self { cluster, id, producer, batches }
    }

    /// Writes one batch in the open transaction, or in a new one.
    pub async fn write(
        &mut self,
        partition: &TopicPartition,
        numbers: std::ops::Range<u64>,
    ) -> Result<(), ClientError> {
        let client = &self.cluster.client;
        let refused =
            client.add_partitions_to_transaction(&self.producer, &[partition.clone()].into()).await?;
        assert!(refused.is_empty(), "{refused:?}");

        if self.batches.topic_id(partition).is_none() {
            self.batches.assign(
                partition,
                client.topic(&partition.topic).await?.id,
                Some(self.producer.identity()),
            );
        }

        let mut builder = BatchBuilder::new();
        for number in numbers.map(|number| number.to_string()) {
            let now = env::Env::wall_clock(client.env());
            builder.push(now, Some(number.as_bytes()), Some(number.as_bytes()), &[]);
        }

        self.batches.produce(partition, builder.build().into(), ());
        self.batches.next().await.remove(0).1.map(drop)
    }

    /// Adds a group's offset to the open transaction, or to a new one. Only for a cluster with one node.
    pub async fn commit_offset(&self, group: &str, partition: &TopicPartition, offset: i64) {
        let client = &self.cluster.client;
        let described = client.describe_transaction(self.id).await.unwrap();
        let producer_id = described.producer_id.0;
        let producer_epoch = described.producer_epoch.0;
        let transactional_id = self.id.to_owned();
        let group_id = group.to_owned();
        let broker = client.any_broker().await.unwrap();
        let add = AddOffsetsToTxnRequest { transactional_id, producer_id, producer_epoch, group_id };
        assert_eq!(broker.request_at(&add, 3, LIMIT).await.unwrap().error_code, 0);

        let partitions = vec![TxnOffsetCommitRequestPartition {
            partition_index: partition.partition.0,
            committed_offset: offset,
            ..Default::default()
        }];
        let commit = TxnOffsetCommitRequest {
            transactional_id: add.transactional_id,
            group_id: add.group_id,
            producer_id,
            producer_epoch,
            topics: vec![TxnOffsetCommitRequestTopic {
                name: partition.topic.clone(),
                partitions,
                ..Default::default()
            }],
            ..Default::default()
        };
        assert_eq!(broker.request_at(&commit, 3, LIMIT).await.unwrap().topics[0].partitions[0].error_code, 0);
    }

    /// Commits or aborts, and waits until the markers are written.
    pub async fn end(&self, commits: bool) {
        let client = &self.cluster.client;
        client.end_transaction(&self.producer, commits).await.unwrap();
        while !client.describe_transaction(self.id).await.unwrap().state.starts_with("Complete") {
            self.cluster.world.sleep(SECOND / 100).await;
        }
    }
}
