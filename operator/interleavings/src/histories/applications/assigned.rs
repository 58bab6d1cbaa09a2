//! A consumer with `assign()`, which has no group and keeps up with the producers. It remembers its position with the leader
//! epoch, and after a switch asks the new cluster where that epoch ends (KIP-320).

use std::collections::BTreeMap;
use std::time::Duration;

use client::{Client, Lane};
use model::{ErrorCode, LeaderEpoch, Offset, TopicPartition, Uuid};
use records::Batches;
use sim::SimEnv;
use wire::OffsetForLeaderEpochRequest;
use wire::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};

use super::Applications;
use crate::histories::ledger::Resumption;
use crate::histories::reader;
use crate::histories::site::{Site, TopicAt};

const REQUEST_TIME_MAX: Duration = Duration::from_secs(3);

/// Where the consumer has read up to, and in which topic.
#[derive(Clone, Copy)]
struct Position {
    site: Site,
    topic_id: Uuid,
    offset: Offset,
    /// The leader epoch of the last batch that it has read.
    epoch: LeaderEpoch,
}

impl Applications {
    pub(super) async fn consume_assigned(self) {
        let mut positions = BTreeMap::new();
        let mut session = None;
        loop {
            self.harness.pause(2000..6000).await;
            let Some(topic) = self.any_topic(None) else { continue };
            let Some(client) = self.connect(&mut session, topic.site) else { continue };

            if self.poll(&client, &topic, &mut positions).await.is_none() {
                session = None;
            }
        }
    }

    /// Reads any partition to its end.
    async fn poll(
        &self,
        client: &Client<SimEnv>,
        topic: &TopicAt,
        positions: &mut BTreeMap<TopicPartition, Position>,
    ) -> Option<()> {
        let (partition, topic_id) = self.any_partition(client, topic).await?;
        let offset = match positions.get(&partition) {
            Some(position) if position.site != topic.site => {
                let offset = self.resume_after_switch(client, topic, &partition, *position).await?;
                positions.remove(&partition);
                offset
            }
            Some(position) if position.topic_id == topic_id => position.offset,
            _ => reader::start_offset(client, &partition).await.ok()?,
        };

        let fetched = client.fetch_batches(&partition, offset).await;
        if fetched.as_ref().is_err_and(|error| error.code() == Some(ErrorCode::OffsetOutOfRange)) {
            positions.remove(&partition);
        }
        let fetched = fetched.ok()?;

        if let Some(batch) = Batches::new(&fetched.bytes).map_while(Result::ok).last() {
            let epoch = batch.header.leader_epoch;
            positions.insert(
                partition,
                Position { site: topic.site, topic_id, offset: fetched.next_offset, epoch },
            );
        }
        Some(())
    }

    /// Validates a position as the clients of Java and librdkafka do, and returns the offset at which they continue.
    async fn resume_after_switch(
        &self,
        client: &Client<SimEnv>,
        topic: &TopicAt,
        partition: &TopicPartition,
        position: Position,
    ) -> Option<Offset> {
        let offset = match epoch_end(client, partition, position.epoch).await? {
            // They take an unknown epoch for a truncation at an unknown offset, and by default reset to the end.
            Offset::UNKNOWN => reader::end_offset(client, partition).await.ok()?,
            end => end.min(position.offset),
        };

        let resumption = Resumption {
            source_id: position.topic_id.to_string(),
            partition: partition.partition.0 as usize,
            position: position.offset.0,
            offset: offset.0,
        };
        self.ledger.lock().resume_consumer(topic, &resumption);
        Some(offset)
    }
}

/// The offset at which a partition's leader says that an epoch ends.
async fn epoch_end(
    client: &Client<SimEnv>,
    partition: &TopicPartition,
    epoch: LeaderEpoch,
) -> Option<Offset> {
    let (leader, current_epoch) = client.metadata().leader(&partition.topic, partition.partition)?;
    let partitions = vec![OffsetForLeaderPartition {
        partition: partition.partition.0,
        current_leader_epoch: current_epoch.0,
        leader_epoch: epoch.0,
    }];
    let topics = vec![OffsetForLeaderTopic { topic: partition.topic.clone(), partitions }];

    let connection = client.broker(leader, Lane::Shared).await.ok()?;
    let request = OffsetForLeaderEpochRequest { replica_id: -1, topics };
    let response = connection.request(&request, REQUEST_TIME_MAX).await.ok()?;
    let end = response.topics.first()?.partitions.first()?;
    (end.error_code == 0).then_some(Offset(end.end_offset))
}
