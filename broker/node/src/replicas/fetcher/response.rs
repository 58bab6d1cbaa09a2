//! Applies the leader's response to one partition.
//!
//! | The response has | The follower |
//! |---|---|
//! | records, or only offsets | appends the records, and takes the high watermark and the log start offset |
//! | a diverging epoch | truncates to the [end of what both logs have in common](common_end) |
//! | `OFFSET_OUT_OF_RANGE` | queries the leader's offsets, and truncates or restarts its log |
//! | `OFFSET_MOVED_TO_TIERED_STORAGE` | [restarts its log](super::tiered) after the uploaded records |
//! | any other error | backs off |
//!
//! Every change of the log checks that this node still follows in the epoch of the request, so a late response has no
//! effect.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use client::Connection;
use env::Env;
use model::{ErrorCode, LeaderEpoch, Offset};
use records::Batches;
use replication::{EpochEnd, OutOfRange};
use storage::{AppendError, LogAccess, LogError};
use wire::Records;
use wire::fetch_response::PartitionData;

use super::error::ReplicationError;
use super::{FetcherManager, first_copy};
use crate::replicas::partition::{FetchedRecords, FollowedLeader, Partition};
use crate::replicas::truncation::Truncation;

/// One partition, with the leader from which it was fetched.
pub(super) struct Follower<E: Env> {
    pub(super) manager: Arc<FetcherManager<E>>,
    pub(super) connection: Connection<E>,
    pub(super) partition: Arc<Partition<E>>,
    pub(super) following: FollowedLeader,
    /// See [`FetchedRecords::precede_marker`].
    pub(super) records_precede_marker: bool,
}

impl<E: Env> Follower<E> {
    /// Applies a response that has no diverging epoch.
    pub(super) async fn apply(&self, data: PartitionData) -> Result<(), ReplicationError> {
        match ErrorCode::from_code(data.error_code) {
            ErrorCode::None => self.apply_records(&self.fetched_records(data)).await,
            ErrorCode::OffsetOutOfRange => self.move_into_leader_range().await,
            ErrorCode::OffsetMovedToTieredStorage => Box::pin(self.skip_uploaded()).await,
            error @ (ErrorCode::CorruptMessage | ErrorCode::KafkaStorageError) => {
                self.warn_of_corrupt_leader(&error);
                Err(ReplicationError::Leader(error))
            }
            // Usually the metadata of a new leader has not arrived yet.
            error => Err(ReplicationError::Leader(error)),
        }
    }

    fn fetched_records(&self, data: PartitionData) -> FetchedRecords {
        FetchedRecords {
            records: match data.records {
                Some(Records::Bytes(bytes)) => bytes,
                _ => Bytes::new(),
            },
            precede_marker: self.records_precede_marker,
            high_watermark: Offset(data.high_watermark),
            log_start: Offset(data.log_start_offset),
        }
    }

    async fn apply_records(&self, fetched: &FetchedRecords) -> Result<(), ReplicationError> {
        let leader = self.following.leader;
        if first_copy::must_restart(&self.manager, &self.partition, leader, fetched) {
            let Some(truncation) = self.begin_truncation() else { return Ok(()) };
            tracing::info!(partition = %self.partition.topic_partition, leader = leader.0,
                "restarting the first copy of a compacted partition, because its leader may have removed tombstones or \
                 markers of the records copied so far");
            return self.restart_log(truncation, fetched.log_start).await;
        }

        if let Some(base_offset) = self.overlapping_first_batch(fetched) {
            let Some(truncation) = self.begin_truncation() else { return Ok(()) };
            self.restart_log(truncation, base_offset).await?;
        }

        self.check_epochs(&fetched.records).inspect_err(|error| self.warn_of_corrupt_leader(error))?;
        self.append(fetched).await
    }

    /// The base offset of the first fetched batch, if the log must restart there to take that batch.
    ///
    /// The leader's log start offset may lie within a batch. A follower that was truncated to that offset gets the whole
    /// batch, which begins before its own log end. Restarting loses nothing if the follower has no records, or only
    /// those that the leader has deleted.
    fn overlapping_first_batch(&self, fetched: &FetchedRecords) -> Option<Offset> {
        let own = self.partition.with(|log| log.log_start_offset()..log.log_end_offset());
        let has_live_records = own.start != own.end && own.end > fetched.log_start;
        if has_live_records {
            return None;
        }

        let first_batch = Batches::new(&fetched.records).next()?.ok()?;
        let base_offset = first_batch.header.base_offset;
        if base_offset < own.end { Some(base_offset) } else { None }
    }

    /// Rejects leader epochs that decrease or exceed the leader's. The CRC does not cover them, and a log that ends in an
    /// epoch that the leader does not know can never fetch again.
    fn check_epochs(&self, records: &Bytes) -> Result<(), ReplicationError> {
        if records.is_empty() {
            return Ok(());
        }

        let last_epoch =
            self.partition.with(|log| log.leader_epochs().epoch_at(log.log_end_offset().plus(-1)));
        let mut lowest = last_epoch.unwrap_or(LeaderEpoch::NONE);
        let highest = self.following.epoch;

        for batch in Batches::new(records).flatten() {
            let epoch = batch.header.leader_epoch;
            if epoch != LeaderEpoch::NONE && !(lowest..=highest).contains(&epoch) {
                let offset = batch.header.base_offset;
                return Err(ReplicationError::ImpossibleEpoch { offset, epoch, lowest, highest });
            }
            lowest = lowest.max(epoch);
        }
        Ok(())
    }

    async fn append(&self, fetched: &FetchedRecords) -> Result<(), ReplicationError> {
        let logs = &self.manager.logs;
        let partition = &self.partition;
        let epochs_in_gaps = self.epochs_in_gaps(&fetched.records).await?;

        let info = match partition.replicate(self.following, fetched, &epochs_in_gaps).await {
            Ok(Some(info)) => info,
            Ok(None) => return Ok(()),
            Err(error) => {
                if matches!(error, AppendError::Invalid(_) | AppendError::UnexpectedOffset { .. }) {
                    self.warn_of_corrupt_leader(&error);
                }
                logs.failures.append_failed(&partition.topic_partition, &error);
                return Err(error.into());
            }
        };

        partition.stalled_fetch_count.store(0, Ordering::Relaxed);
        if info.has_rolled {
            logs.flush_soon(partition);
        }

        // Recovery cannot derive the epochs in gaps from the batches, so they are flushed now. A flush that the topic's
        // config requires is left to the fetcher's next round.
        if epochs_in_gaps.latest().is_some() {
            logs.flush(partition, info.last_offset.plus(1)).await?;
        }
        Ok(())
    }

    /// Makes the log end at an offset that the leader has.
    async fn move_into_leader_range(&self) -> Result<(), ReplicationError> {
        let env = &self.manager.node.env;
        let leader_range = self.leader_log_range().await?;
        let own_end = self.partition.with(|log| log.log_end_offset());

        let Some(truncation) = self.begin_truncation() else { return Ok(()) };
        let result = match replication::out_of_range(own_end, leader_range) {
            OutOfRange::TruncateTo(offset) => truncation.truncate_to(env, self.following, offset).await,
            OutOfRange::RestartAt(offset) => {
                truncation.truncate_fully_and_start_at(env, self.following, offset).await
            }
            OutOfRange::Retry => return Ok(()),
        };

        self.manager.logs.failures.queue_corrupt_segments(&*self.partition);
        self.finish_truncation(truncation, result).await
    }

    async fn restart_log(&self, truncation: Truncation<E>, offset: Offset) -> Result<(), ReplicationError> {
        let result =
            truncation.truncate_fully_and_start_at(&self.manager.node.env, self.following, offset).await;
        self.finish_truncation(truncation, result).await
    }

    /// Begins a truncation, unless the epoch of the request is over.
    pub(super) fn begin_truncation(&self) -> Option<Truncation<E>> {
        Truncation::begin_as_follower(&self.partition, self.following)
    }

    /// Writes the checkpoints, and reports a failure. Even a failed truncation may have changed the log.
    pub(super) async fn finish_truncation(
        &self,
        truncation: Truncation<E>,
        result: Result<(), LogError>,
    ) -> Result<(), ReplicationError> {
        self.manager.truncations.checkpoint(vec![truncation]).await;

        if let Err(error) = &result {
            self.manager.logs.failures.log_failed(&self.partition.topic_partition, error);
        }
        Ok(result?)
    }

    /// Warns, at exponentially growing intervals, that the leader sends corrupt batches or cannot read its log.
    fn warn_of_corrupt_leader(&self, error: &dyn std::fmt::Display) {
        let attempts = self.partition.stalled_fetch_count.fetch_add(1, Ordering::Relaxed).wrapping_add(1);
        if !attempts.is_power_of_two() {
            return;
        }

        let offset = self.partition.with(|log| log.log_end_offset());
        tracing::warn!(partition = %self.partition.topic_partition, leader = self.following.leader.0,
            offset = offset.0, %error, attempts,
            "failed to replicate corrupt or unreadable records of the leader; retrying until the leader has repaired them");
    }
}

/// The offset to truncate to, given the diverging epoch that the leader has reported.
pub(super) fn common_end<E: Env>(partition: &Partition<E>, leader: EpochEnd) -> Offset {
    partition.with(|log| {
        let own = log.epoch_end_offset(leader.epoch).map(EpochEnd::from);
        let end = replication::truncation_offset(leader, own, log.log_start_offset());
        mistakes::inject!(FollowerCutsToItsHighWatermark if own.is_some() => return end.min(leader.end).min(log.high_watermark()));
        end
    })
}
