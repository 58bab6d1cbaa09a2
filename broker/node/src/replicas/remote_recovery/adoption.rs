//! Gives a log the records that the bucket has and it lacks.
//!
//! A tiered log only restarts after them, because it can read them from the bucket. Any other log is truncated to where
//! it agrees with the bucket, and downloads the rest.
//!
//! A download that must not be given up first writes a *download marker*, a file in the log's directory. It is removed
//! once the log is complete and flushed, so that a part of the log is not taken for the whole after a crash.

use std::io::ErrorKind;
use std::sync::Arc;

use env::{Disk, Env, OpenMode};
use model::{LeaderEpoch, Offset};
use storage::{Log, LogAccess, RemoteHistory};

use super::{Election, RecoveryError, RemoteRecovery};
use crate::context::spawn_detached;
use crate::remote::Adoption;
use crate::replicas::Partition;
use crate::replicas::truncation::Truncation;

/// How a log is prepared for the records of the bucket.
pub(super) enum Restart {
    After(RemoteHistory),
    TruncatedTo(Offset),
    EmptyAt(Offset),
}

impl<E: Env> RemoteRecovery<E> {
    pub(super) async fn adopt(
        self: &Arc<Self>,
        partition: &Arc<Partition<E>>,
        election: Election,
        adoption: Adoption,
    ) -> Result<(), RecoveryError> {
        let epoch = election.epoch;
        let (log_end, latest_epoch) =
            partition.with(|log| (log.log_end_offset(), log.leader_epochs().latest()));

        let is_expected = election.restore.is_some() || partition.with(|log| has_download_marker(log));
        if !is_expected {
            warn_of_missing_records(partition, log_end, &adoption);
        }

        let (start, manifest) = match adoption {
            Adoption::Continue(history) => {
                return self.restart(partition, epoch, Restart::After(history)).await;
            }
            Adoption::Download(start, manifest) => (start, manifest),
        };

        if election.deadline.is_none() {
            self.write_download_marker(partition).await?;
        }

        let is_blank_at_start = log_end == start && latest_epoch.is_none();
        if !is_blank_at_start {
            let keeps_records = start > manifest.log_start;
            let restart = if keeps_records { Restart::TruncatedTo(start) } else { Restart::EmptyAt(start) };
            self.restart(partition, epoch, restart).await?;
        }

        self.remote.restores.refill(partition, &manifest, || self.may_append(partition, epoch)).await?;
        Ok(())
    }

    /// Truncates the log and checkpoints that, if the replica is still elected in `epoch`.
    pub(super) async fn restart(
        self: &Arc<Self>,
        partition: &Arc<Partition<E>>,
        epoch: LeaderEpoch,
        restart: Restart,
    ) -> Result<(), RecoveryError> {
        let truncation = Truncation::begin(partition);

        let recovery = Arc::clone(self);
        let log = Arc::clone(partition);
        let truncate = async move {
            let is_allowed = || recovery.is_elected(&log, epoch);
            match restart {
                Restart::After(history) => storage::restart_after(&*log, history, is_allowed).await,
                Restart::TruncatedTo(offset) => storage::truncate_to(&*log, offset, is_allowed).await,
                Restart::EmptyAt(offset) => {
                    storage::truncate_fully_and_start_at(&*log, offset, is_allowed).await
                }
            }
        };
        let result = spawn_detached(&self.node.env, "truncate", truncate).await;

        // Even a failed truncation may have changed the log.
        self.truncations.checkpoint(vec![truncation]).await;
        result.inspect_err(|error| self.logs.failures.log_failed(&partition.topic_partition, error))?;
        Ok(())
    }

    /// Creates the log's directory and files, unless it has them.
    pub(super) async fn create_files(&self, partition: &Arc<Partition<E>>) -> Result<(), RecoveryError> {
        let partition = Arc::clone(partition);
        spawn_detached(&self.node.env, "create", async move { storage::create(&*partition).await }).await?;
        Ok(())
    }

    async fn write_download_marker(&self, partition: &Arc<Partition<E>>) -> Result<(), RecoveryError> {
        self.create_files(partition).await?;

        let marker = partition.with(|log| log.download_marker());
        self.node.env.disk().write_atomic(&marker, Default::default()).await?;
        Ok(())
    }

    /// Removes the marker, if there is one. The removal is durable, because a log with the marker waits for the bucket.
    pub(super) async fn remove_download_marker(
        &self,
        partition: &Arc<Partition<E>>,
    ) -> Result<(), RecoveryError> {
        let paths = partition.with(|log| {
            if !has_download_marker(log) {
                return None;
            }
            Some((log.download_marker(), log.dir().to_owned()))
        });
        let Some((marker, dir)) = paths else { return Ok(()) };

        self.logs.flush_all(partition).await?;
        self.node.env.disk().remove_file(&marker).await?;
        self.node.env.disk().sync_dir(&dir).await?;
        Ok(())
    }
}

/// Whether the log has a download marker. If the disk cannot tell, the safe assumption is that it has.
pub(super) fn has_download_marker<E: Env>(log: &Log<E>) -> bool {
    if !log.has_files() {
        return false;
    }

    match log.env().disk().open(&log.download_marker(), OpenMode::Read) {
        Ok(_) => true,
        Err(error) => error.kind() != ErrorKind::NotFound,
    }
}

fn warn_of_missing_records<E: Env>(partition: &Partition<E>, log_end: Offset, adoption: &Adoption) {
    let bucket_end = match adoption {
        Adoption::Continue(history) => history.offsets.end,
        Adoption::Download(_, manifest) => manifest.end(),
    };
    tracing::warn!(partition = %partition.topic_partition, from = %log_end, to = %bucket_end,
        "the leader lacks records that the bucket has; adding them to its log");
}
