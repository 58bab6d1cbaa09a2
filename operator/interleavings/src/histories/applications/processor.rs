//! The input of a transactional producer. As in Kafka Streams, it commits the input's offset with its output, so it never
//! writes that output again once it finds the offset committed.

use std::time::Duration;

use client::{Client, DescribedTransaction, Lane};
use model::{NodeId, Offset, TopicPartition};
use sim::SimEnv;
use wire::txn_offset_commit_request::{TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic};
use wire::{AddOffsetsToTxnRequest, FindCoordinatorRequest, TxnOffsetCommitRequest};

use super::Applications;
use crate::histories::ledger::{Input, TransactionId};
use crate::histories::reader;
use crate::histories::site::Site;

/// The last version of these requests that names one group, and its topics by name.
const REQUEST_VERSION: i16 = 3;
const REQUEST_TIME_MAX: Duration = Duration::from_secs(3);

/// One epoch of a transactional id, which is also the name of its group.
pub(super) struct Processor {
    transaction: DescribedTransaction,
    group_coordinator: NodeId,
}

impl Processor {
    pub async fn connect(client: &Client<SimEnv>, transactional_id: &str) -> Option<Self> {
        let transaction = client.describe_transaction(transactional_id).await.ok()?;

        let request = FindCoordinatorRequest { key: transactional_id.to_owned(), ..Default::default() };
        let broker = client.any_broker().await.ok()?;
        let found = broker.request_at(&request, REQUEST_VERSION, REQUEST_TIME_MAX).await.ok()?;
        (found.error_code == 0).then_some(Self { transaction, group_coordinator: NodeId(found.node_id) })
    }

    /// Adds an offset to the open transaction.
    async fn send_offset(
        &self,
        client: &Client<SimEnv>,
        partition: &TopicPartition,
        offset: Offset,
    ) -> Option<()> {
        let add = AddOffsetsToTxnRequest {
            transactional_id: self.transaction.id.clone(),
            producer_id: self.transaction.producer_id.0,
            producer_epoch: self.transaction.producer_epoch.0,
            group_id: self.transaction.id.clone(),
        };
        let coordinator = client.broker(self.transaction.coordinator, Lane::Shared).await.ok()?;
        if coordinator.request_at(&add, REQUEST_VERSION, REQUEST_TIME_MAX).await.ok()?.error_code != 0 {
            return None;
        }

        let partitions = vec![TxnOffsetCommitRequestPartition {
            partition_index: partition.partition.0,
            committed_offset: offset.0,
            ..Default::default()
        }];
        let topic =
            TxnOffsetCommitRequestTopic { name: partition.topic.clone(), partitions, ..Default::default() };
        let commit = TxnOffsetCommitRequest {
            transactional_id: add.transactional_id,
            group_id: add.group_id,
            producer_id: add.producer_id,
            producer_epoch: add.producer_epoch,
            topics: vec![topic],
            ..Default::default()
        };
        let coordinator = client.broker(self.group_coordinator, Lane::Shared).await.ok()?;
        let response = coordinator.request_at(&commit, REQUEST_VERSION, REQUEST_TIME_MAX).await.ok()?;
        (response.topics.first()?.partitions.first()?.error_code == 0).then_some(())
    }
}

impl Applications {
    /// Lets a transaction consume the next offset of any partition.
    pub(super) async fn advance_input(
        &self,
        client: &Client<SimEnv>,
        site: Site,
        processor: &Processor,
        transaction: TransactionId,
    ) -> Option<()> {
        let topic = self.any_topic(Some(site))?;
        let (partition, _) = self.any_partition(client, &topic).await?;
        let group = &processor.transaction.id;
        let offsets = client.fetch_stable_offsets(group, std::slice::from_ref(&partition)).await.ok()?;
        let committed = offsets.get(&partition).map_or(Offset(0), |commit| commit.offset);

        let input = Input { group: group.clone(), topic, partition: partition.partition.0 as usize };
        self.ledger.lock().resume_input(&input, committed.0);
        if committed >= reader::end_offset(client, &partition).await.ok()? {
            return Some(());
        }

        self.ledger.lock().consume_input(input, committed.0, transaction);
        processor.send_offset(client, &partition, Offset(committed.0 + 1)).await
    }
}
