//! The consumer group. It starts each turn at its committed offset.

use std::collections::BTreeMap;

use client::{Client, OffsetCommit};
use model::{LeaderEpoch, PartitionIndex, TopicPartition, Uuid};
use sim::SimEnv;

use super::Applications;
use crate::histories::ledger::GROUP;
use crate::histories::reader;
use crate::histories::site::TopicAt;

/// How many records the group reads at a time.
const RECORDS_PER_TURN: usize = 2;

impl Applications {
    /// Reads fewer records than are written, so that every procedure meets unread ones.
    pub(super) async fn consume(self) {
        let mut session = None;
        loop {
            self.harness.pause(3000..9000).await;
            let Some(topic) = self.any_topic(None) else { continue };
            let Some(client) = self.connect(&mut session, topic.site) else { continue };

            let consumed = async {
                let (partition, topic_id) = self.any_partition(&client, &topic).await?;
                self.consume_some(&client, &topic, (partition, topic_id), RECORDS_PER_TURN).await
            };
            if consumed.await.is_none() {
                session = None;
            }
        }
    }

    /// Lets the group read all that a topic has now.
    pub async fn catch_up(&self, client: &Client<SimEnv>, topic: &TopicAt) -> Option<()> {
        let metadata = client.topic(&topic.name).await.ok()?;
        for index in 0..metadata.partitions.len() as i32 {
            let partition = (TopicPartition::new(&topic.name, PartitionIndex(index)), metadata.id);
            while self.consume_some(client, topic, partition.clone(), usize::MAX).await? > 0 {}
        }
        Some(())
    }

    /// Reads what one fetch returns, up to a number of records, and commits. Returns how many offsets it has advanced.
    async fn consume_some(
        &self,
        client: &Client<SimEnv>,
        topic: &TopicAt,
        (partition, topic_id): (TopicPartition, Uuid),
        record_count_max: usize,
    ) -> Option<usize> {
        let committed = reader::group_offsets(client).await.ok()?.get(&partition).copied();
        // As with `auto.offset.reset=earliest`.
        let start = reader::start_offset(client, &partition).await.ok()?;
        if committed < Some(start) {
            self.ledger.lock().reset_group(topic, partition.partition.0 as usize, start.0);
        }
        let position = committed.unwrap_or(start).max(start);
        let fetched = client.fetch_batches(&partition, position).await.ok()?;

        let mut next = fetched.next_offset;
        for (index, record) in fetched.records().enumerate() {
            let record = record.ok()?;
            if index == record_count_max {
                next = record.offset;
                break;
            }
            self.ledger.lock().consume(reader::record_id(&record));
        }

        let commit =
            OffsetCommit { offset: next, leader_epoch: LeaderEpoch(-1), metadata: String::new(), topic_id };
        client.commit_offsets(GROUP, &BTreeMap::from([(partition, commit)])).await.pop()?.1.ok()?;
        usize::try_from(next.0 - position.0).ok()
    }
}
