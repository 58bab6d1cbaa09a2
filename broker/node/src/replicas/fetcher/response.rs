//! Applies the leader's response to one partition: appends its records, or truncates the log.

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

use super::epochs::{epochs_in_gaps, leader_log_range};
use super::{FetcherManager, first_copy, tiered};
use crate::replicas::partition::{FollowedLeader, Partition};
use crate::replicas::truncation::Truncation;

/// The offset to truncate to, for a response with a diverging epoch.
pub(super) fn common_end<E: Env>(partition: &Partition<E>, data: &PartitionData) -> Offset {
    let diverging = &data.diverging_epoch;
    let leader = EpochEnd { epoch: LeaderEpoch(diverging.epoch), end: Offset(diverging.end_offset) };
    partition.with(|log| {
        let own = log.epoch_end_offset(leader.epoch).map(EpochEnd::from);
        let end = replication::truncation_offset(leader, own, log.log_start_offset());
        mistakes::inject!(FollowerCutsToItsHighWatermark if own.is_some() => return end.min(leader.end).min(log.high_watermark()));
        end
    })
}

/// Rejects leader epochs that decrease or exceed the leader's. The CRC does not cover them, and a log that ends in an epoch that
/// the leader does not know can never fetch again.
fn check_epochs<E: Env>(
    partition: &Partition<E>,
    following: FollowedLeader,
    records: &Bytes,
) -> Result<(), String> {
    if records.is_empty() {
        return Ok(());
    }

    let last = partition.with(|log| log.leader_epochs().epoch_of(log.log_end_offset().plus(-1)));
    let mut last = last.unwrap_or(LeaderEpoch::NONE);
    for header in Batches::new(records).flatten().map(|batch| batch.header) {
        let offset = header.base_offset;
        let epoch = header.leader_epoch;
        if epoch != LeaderEpoch::NONE && !(last..=following.epoch).contains(&epoch) {
            return Err(format!(
                "the batch at offset {offset} has leader epoch {epoch}, not one from {last} to {}",
                following.epoch
            ));
        }
        last = last.max(epoch);
    }
    Ok(())
}

/// Warns, at exponentially growing intervals, that the leader sends corrupt batches or cannot read its log.
fn report_stall<E: Env>(partition: &Partition<E>, following: FollowedLeader, error: &dyn std::fmt::Display) {
    let attempts = partition.stalled_fetch_count.fetch_add(1, Ordering::Relaxed).wrapping_add(1);
    if attempts.is_power_of_two() {
        let offset = partition.with(|log| log.log_end_offset());
        tracing::warn!(partition = %partition.topic_partition, leader = following.leader.0, offset = offset.0, %error, attempts,
            "failed to replicate corrupt or unreadable records of the leader; retrying until the leader has repaired them");
    }
}

/// Processes the response for one partition that has no diverging epoch.
pub(super) async fn process_partition<E: Env>(
    manager: &FetcherManager<E>,
    connection: &Connection<E>,
    partition: &Arc<Partition<E>>,
    following: FollowedLeader,
    data: PartitionData,
    precede_marker: bool,
) -> Result<(), String> {
    let storage_failed = |error: LogError| {
        manager.logs.failures.log_failed(&partition.topic_partition, &error);
        error.to_string()
    };
    match ErrorCode::from_code(data.error_code) {
        ErrorCode::None => {
            let records = match data.records {
                Some(Records::Bytes(bytes)) => bytes,
                _ => Bytes::new(),
            };
            let high_watermark = Offset(data.high_watermark);
            let log_start = Offset(data.log_start_offset);

            if first_copy::must_restart(manager, partition, following.leader, (&records, high_watermark)) {
                let Some(truncation) = Truncation::begin_as_follower(partition, following) else {
                    return Ok(());
                };
                tracing::info!(partition = %partition.topic_partition, leader = following.leader.0,
                    "restarting the first copy of a compacted partition, because its leader may have removed tombstones or \
                     markers of the records copied so far");
                let truncated =
                    truncation.truncate_fully_and_start_at(&manager.node.env, following, log_start).await;
                manager.truncations.checkpoint(vec![truncation]).await;
                return truncated.map_err(storage_failed);
            }

            // The leader's log may start within a batch. If this log was truncated to that offset, because the leader
            // knows no earlier end of its old epoch, the leader has deleted all records that remain here.
            let (start, end) = partition.with(|log| (log.log_start_offset(), log.log_end_offset()));
            if (start == end || end <= log_start)
                && let Some(Ok(first)) = Batches::new(&records).next()
                && first.header.base_offset < end
            {
                let Some(truncation) = Truncation::begin_as_follower(partition, following) else {
                    return Ok(());
                };
                let truncated = truncation
                    .truncate_fully_and_start_at(&manager.node.env, following, first.header.base_offset)
                    .await;
                manager.truncations.checkpoint(vec![truncation]).await;
                truncated.map_err(storage_failed)?;
            }

            if let Err(reason) = check_epochs(partition, following, &records) {
                report_stall(partition, following, &reason);
                return Err(reason);
            }

            let epochs = epochs_in_gaps(&manager.node, connection, partition, following, &records).await;
            let epochs = epochs.map_err(|error| error.to_string())?;
            let replicated = partition
                .replicate(following, (&records, precede_marker), &epochs, high_watermark, log_start)
                .await;
            let info = replicated.map_err(|error| {
                if matches!(error, AppendError::Invalid(_) | AppendError::UnexpectedOffset { .. }) {
                    report_stall(partition, following, &error);
                }
                manager.logs.failures.append_failed(&partition.topic_partition, &error);
                error.to_string()
            })?;

            let Some(info) = info else { return Ok(()) };
            partition.stalled_fetch_count.store(0, Ordering::Relaxed);
            if info.has_rolled {
                manager.logs.flush_soon(partition);
            }

            // Epoch starts in offset gaps cannot be recovered from the batches, so they need a flush. The fetcher starts
            // those that the topic requires.
            if epochs.latest().is_some() {
                manager
                    .logs
                    .flush(partition, info.last_offset.plus(1))
                    .await
                    .map_err(|error| error.to_string())
            } else {
                Ok(())
            }
        }
        ErrorCode::OffsetOutOfRange => {
            let leader_range = leader_log_range(&manager.node, connection, partition, following).await;
            let leader_range = leader_range.map_err(|error| error.to_string())?;
            let end = partition.with(|log| log.log_end_offset());
            let Some(truncation) = Truncation::begin_as_follower(partition, following) else { return Ok(()) };
            let truncated = match replication::out_of_range(end, leader_range) {
                OutOfRange::TruncateTo(offset) => {
                    truncation.truncate_to(&manager.node.env, following, offset).await
                }
                OutOfRange::RestartAt(offset) => {
                    truncation.truncate_fully_and_start_at(&manager.node.env, following, offset).await
                }
                OutOfRange::Retry => return Ok(()),
            };
            manager.logs.failures.queue_corrupt_segments(&**partition);
            manager.truncations.checkpoint(vec![truncation]).await;
            truncated.map_err(storage_failed)
        }
        ErrorCode::OffsetMovedToTieredStorage => {
            Box::pin(tiered::skip_uploaded(manager, connection, partition, following)).await
        }
        error @ (ErrorCode::CorruptMessage | ErrorCode::KafkaStorageError) => {
            report_stall(partition, following, &error);
            Err(error.to_string())
        }
        // Usually the metadata of a new leader has not arrived yet.
        error => Err(error.to_string()),
    }
}
