//! After `OFFSET_MOVED_TO_TIERED_STORAGE`, a follower restarts its log where the uploaded records end.
//!
//! For that it needs their *history*: the leader epochs and the producer state at that offset. A task reads it from the
//! bucket while the partition backs off, so that a slow store does not hold up the fetcher's other partitions. The log
//! changes only at a later response with the same error.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use env::Env;
use storage::{LogAccess, RemoteHistory};
use tokio::sync::oneshot::{self, error::TryRecvError};

use super::error::ReplicationError;
use super::response::Follower;
use crate::context::spawn_detached;
use crate::remote::RemoteError;
use crate::replicas::LATEST_TIERED;
use crate::replicas::partition::{HistoryDownload, Partition};

/// How many downloads may fail before the first warning.
const QUIET_ATTEMPT_COUNT: u32 = 4;

impl<E: Env> Follower<E> {
    pub(super) async fn skip_uploaded(&self) -> Result<(), ReplicationError> {
        let log_end = self.partition.with(|log| log.log_end_offset());
        match self.take_history() {
            Ok(history) if history.offsets.end > log_end => self.restart_after(history).await,
            Err(TryRecvError::Empty) => Err(ReplicationError::HistoryPending),
            Ok(_) | Err(TryRecvError::Closed) => {
                self.start_download().await?;
                Err(ReplicationError::HistoryPending)
            }
        }
    }

    /// The downloaded history. The error is `Empty` while a download for this leader runs, and otherwise `Closed`.
    fn take_history(&self) -> Result<RemoteHistory, TryRecvError> {
        match &mut *self.partition.tiered().history.lock() {
            Some(download) if download.following == self.following => download.result.try_recv(),
            _ => Err(TryRecvError::Closed),
        }
    }

    async fn start_download(&self) -> Result<(), ReplicationError> {
        let remote = self.manager.remote.clone().ok_or(ReplicationError::NoBucket)?;
        let last_uploaded = self.list_offset(LATEST_TIERED).await?;

        let (sender, result) = oneshot::channel();
        let partition = Arc::clone(&self.partition);
        *partition.tiered().history.lock() = Some(HistoryDownload { following: self.following, result });

        self.manager.node.spawn("remote-history", async move {
            match remote.restores.history_through(&partition, last_uploaded.offset, last_uploaded.epoch).await
            {
                Ok(history) => drop(sender.send(history)),
                Err(error) => warn_of_failed_download(&partition, &error),
            }
        });
        Ok(())
    }

    async fn restart_after(&self, history: RemoteHistory) -> Result<(), ReplicationError> {
        // This broker's metadata may be behind the leader's.
        if self.partition.with(|log| log.config().tiering.is_none()) {
            return Err(ReplicationError::NotTiered);
        }

        let Some(truncation) = self.begin_truncation() else { return Ok(()) };
        let partition = Arc::clone(&self.partition);
        let following = self.following;
        tracing::info!(partition = %partition.topic_partition, leader = following.leader.0, offset = history.offsets.end.0,
            "starting the replica after the records that are in the bucket");

        let restart = async move {
            storage::restart_after(&*partition, history, || partition.follows(following)).await
        };
        let result = spawn_detached(&self.manager.node.env, "truncate", restart).await;
        self.finish_truncation(truncation, result).await
    }
}

fn warn_of_failed_download<E: Env>(partition: &Partition<E>, error: &RemoteError) {
    let attempts = partition.stalled_fetch_count.fetch_add(1, Ordering::Relaxed);
    if attempts >= QUIET_ATTEMPT_COUNT && attempts.is_power_of_two() {
        tracing::warn!(partition = %partition.topic_partition, %error, attempts,
            "failed to start a replica from the bucket; retrying");
    }
}
