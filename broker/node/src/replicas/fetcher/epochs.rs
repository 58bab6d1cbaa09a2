//! A follower's queries of its leader's offsets and epochs.
//!
//! Usually a follower learns where a leader epoch starts from the first batch that has it. In a compacted log, and in
//! the largest gaps of a mirror topic, an epoch's first records or all of them may be missing. If the follower took the
//! first remaining batch as the start, it would miss diverging records of other replicas once it leads (KIP-101). So
//! whenever a new epoch follows a gap in the offsets, it queries the leader for the epochs that start in that gap.

use std::ops::Range;

use client::ClientError;
use env::Env;
use model::{LeaderEpoch, Offset};
use records::Batches;
use replication::EpochEnd;
use storage::{LeaderEpochs, LogAccess};
use wire::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use wire::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use wire::{ListOffsetsRequest, OffsetForLeaderEpochRequest};

use super::response::Follower;
use crate::replicas::{EARLIEST, LATEST};

/// An offset of the leader's log, and its epoch.
pub(super) struct OffsetAndEpoch {
    pub(super) offset: Offset,
    pub(super) epoch: LeaderEpoch,
}

impl<E: Env> Follower<E> {
    /// The epochs that start in offset gaps before the fetched batches. Usually there are none.
    pub(super) async fn epochs_in_gaps(&self, records: &[u8]) -> Result<LeaderEpochs, ClientError> {
        // The last epoch and the end offset that the log will have before each batch.
        let mut known = self.partition.with(|log| EpochEnd {
            epoch: log.leader_epochs().latest().unwrap_or(LeaderEpoch::NONE),
            end: log.log_end_offset(),
        });

        let mut epochs = LeaderEpochs::default();
        for batch in Batches::new(records).map_while(Result::ok) {
            let header = &batch.header;
            if header.leader_epoch > known.epoch && header.base_offset > known.end {
                for start in self.epoch_starts_after(known, header.leader_epoch).await? {
                    epochs.assign(start.epoch, start.offset);
                }
            }

            known = EpochEnd { epoch: known.epoch.max(header.leader_epoch), end: header.next_offset() };
        }
        Ok(epochs)
    }

    /// The start of each of the leader's epochs after `known`, up to `newest`, in order.
    async fn epoch_starts_after(
        &self,
        known: EpochEnd,
        newest: LeaderEpoch,
    ) -> Result<Vec<OffsetAndEpoch>, ClientError> {
        let mut starts = Vec::<OffsetAndEpoch>::new();

        // The leader reports only where epochs end. So walk backwards: each epoch starts where the previous one ends.
        let mut epoch = newest;
        loop {
            let previous = self.leader_epoch_end(LeaderEpoch(epoch.0 - 1)).await?;
            let offset = previous.end.max(known.end);
            let is_epoch_empty = starts.last().is_some_and(|later| later.offset <= offset);
            if is_epoch_empty {
                break;
            }

            starts.push(OffsetAndEpoch { offset, epoch });
            if offset == known.end || previous.epoch <= known.epoch {
                break;
            }
            epoch = previous.epoch;
        }

        starts.reverse();
        Ok(starts)
    }

    /// The leader's largest epoch that is not after `epoch`, and its end offset; the log start offset if there is none.
    async fn leader_epoch_end(&self, epoch: LeaderEpoch) -> Result<EpochEnd, ClientError> {
        let config = &self.manager.node.config;
        let name = &self.partition.topic_partition;
        let requested = OffsetForLeaderPartition {
            partition: name.partition.0,
            current_leader_epoch: self.following.epoch.0,
            leader_epoch: epoch.0,
        };
        let request = OffsetForLeaderEpochRequest {
            replica_id: config.node_id.0,
            topics: vec![OffsetForLeaderTopic { topic: name.topic.clone(), partitions: vec![requested] }],
        };

        let response = self.connection.request(&request, config.request_timeout).await?;

        let Some(result) = response.topics.iter().flat_map(|topic| &topic.partitions).next() else {
            return Err(ClientError::NotAvailable(format!(
                "the leader returned no epoch end offset for {name}"
            )));
        };
        ClientError::check(|| format!("epochs of {name}"), result.error_code, None)?;
        Ok(EpochEnd { epoch: LeaderEpoch(result.leader_epoch), end: Offset(result.end_offset) })
    }

    /// The leader's log start and end offsets.
    pub(super) async fn leader_log_range(&self) -> Result<Range<Offset>, ClientError> {
        let start = self.list_offset(EARLIEST).await?;
        let end = self.list_offset(LATEST).await?;
        Ok(start.offset..end.offset)
    }

    /// The leader's offset for one of the special timestamps of ListOffsets.
    pub(super) async fn list_offset(&self, timestamp: i64) -> Result<OffsetAndEpoch, ClientError> {
        let config = &self.manager.node.config;
        let name = &self.partition.topic_partition;
        let requested = ListOffsetsPartition {
            partition_index: name.partition.0,
            current_leader_epoch: self.following.epoch.0,
            timestamp,
        };
        let request = ListOffsetsRequest {
            replica_id: config.node_id.0,
            topics: vec![ListOffsetsTopic { name: name.topic.clone(), partitions: vec![requested] }],
            ..ListOffsetsRequest::default()
        };

        let response = self.connection.request(&request, config.request_timeout).await?;

        let Some(result) = response.topics.iter().flat_map(|topic| &topic.partitions).next() else {
            return Err(ClientError::NotAvailable(format!("the leader returned no offset for {name}")));
        };
        ClientError::check(|| format!("offsets of {name}"), result.error_code, None)?;
        Ok(OffsetAndEpoch { offset: Offset(result.offset), epoch: LeaderEpoch(result.leader_epoch) })
    }
}
