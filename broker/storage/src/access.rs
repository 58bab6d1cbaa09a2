//! Log operations that may wait for the disk. They do not hold the log's lock while they wait.
//!
//! Appends and reads run under the lock through [`attempt`](fn@attempt), which fetches missing data and retries. Flushes,
//! truncations and retention hold the log's I/O lock from start to end, so they never overlap. They take the log's own
//! lock only to begin and to finish.
//!
//! Leadership may change while an operation waits. Callers therefore pass their condition as a closure, which runs under
//! the same lock as the change that it guards.

mod attempt;

use env::{Env, FileOf};
use model::{LeaderEpoch, Offset, TimestampMs};
use tokio::sync::Semaphore;

use crate::aborted_transaction::AbortedTransaction;
use crate::error::{AppendError, LogError, ReadError, StorageError};
use crate::leader_epochs::LeaderEpochs;
use crate::log::{
    AppendInfo, Dirtiness, Log, ReadRequest, ReadSlice, RemoteHistory, Removal, unlist_segments,
};
use crate::mirrored_batches::MirroredBatches;
use crate::pages::Pages;
use crate::produced_batch::ProducedBatch;

pub(crate) use attempt::attempt;

/// What a flush must make durable.
#[derive(Clone, Copy, Debug)]
pub enum FlushScope {
    /// As [`flush`].
    UpTo(Offset),
    /// As [`flush_all`].
    All,
}

/// A log protected by its owner's lock, which is only held briefly.
pub trait LogAccess<E: Env>: Send + Sync {
    /// Runs `operation` under the lock.
    fn with<R>(&self, operation: impl FnOnce(&mut Log<E>) -> R) -> R;
}

impl<E: Env> LogAccess<E> for parking_lot::Mutex<Log<E>> {
    fn with<R>(&self, operation: impl FnOnce(&mut Log<E>) -> R) -> R {
        operation(&mut self.lock())
    }
}

/// Appends a client's batch; see [`Log::append_as_leader`]. Waits only if the log has no files yet, or has been idle
/// since it was opened and is not in the page cache. `epoch` runs under the lock and returns the leader epoch, or `None`
/// if this node is not the leader.
pub async fn append_as_leader<E: Env>(
    log: &impl LogAccess<E>,
    batch: &ProducedBatch,
    epoch: impl Fn() -> Option<LeaderEpoch>,
) -> Result<AppendInfo, AppendError> {
    let append = |log: &mut Log<E>, pages: &Pages| {
        let epoch = epoch().ok_or(AppendError::NotLeader)?;
        log.append_as_leader(batch, epoch, pages)
    };
    attempt(log, append).await
}

/// Appends batches that already have offsets; see [`Log::append_as_follower`], which also explains `epochs`. `is_allowed`
/// runs under the lock and can cancel the append.
pub async fn append_as_follower<E: Env>(
    log: &impl LogAccess<E>,
    records: &bytes::Bytes,
    epochs: &LeaderEpochs,
    is_allowed: impl Fn() -> bool,
) -> Result<AppendInfo, AppendError> {
    let append = |log: &mut Log<E>, pages: &Pages| {
        if is_allowed() {
            log.append_as_follower(records, epochs, pages)
        } else {
            Err(AppendError::NotLeader)
        }
    };
    attempt(log, append).await
}

/// Appends a mirror link's batches at their own offsets. `admit` runs under the lock, and returns the epoch in which this
/// node leads or why the batches are refused; see [`Log::check_mirror`].
pub async fn append_mirrored<E: Env>(
    log: &impl LogAccess<E>,
    batches: &MirroredBatches,
    admit: impl Fn(&Log<E>) -> Result<LeaderEpoch, AppendError>,
) -> Result<AppendInfo, AppendError> {
    attempt(log, |log, pages| log.append_mirrored(batches, admit(log)?, pages)).await
}

/// Reads by offset; see [`Log::read`]. Waits if an index or batch headers are not in the page cache, and to verify
/// batches that an earlier process wrote. Never returns a corrupt batch.
pub async fn read<E: Env>(
    log: &impl LogAccess<E>,
    request: &ReadRequest,
) -> Result<ReadSlice<FileOf<E>>, ReadError> {
    loop {
        let slice = attempt(log, |log, pages| log.read(request, pages)).await?;
        if is_intact(log, &slice).await? {
            return Ok(slice);
        }
    }
}

/// Reads by offset with `read_committed` isolation; see [`Log::read_committed`].
pub async fn read_committed<E: Env>(
    log: &impl LogAccess<E>,
    request: &ReadRequest,
) -> Result<(ReadSlice<FileOf<E>>, Vec<AbortedTransaction>), ReadError> {
    loop {
        let (slice, aborted) = attempt(log, |log, pages| log.read_committed(request, pages)).await?;
        if is_intact(log, &slice).await? {
            return Ok((slice, aborted));
        }
    }
}

/// The aborted transactions that began before `offset`, and have their marker at or after it.
pub async fn aborted_across<E: Env>(
    log: &impl LogAccess<E>,
    offset: Offset,
) -> Result<Vec<AbortedTransaction>, ReadError> {
    let mut aborted =
        attempt(log, |log, pages| log.aborted_transactions(offset..offset.plus(1), pages)).await?;
    aborted.retain(|transaction| transaction.first_offset < offset);
    Ok(aborted)
}

/// Whether `slice` may be returned. If not, the read is repeated: the log has changed, or the read depends on what the
/// verification has found.
async fn is_intact<E: Env>(log: &impl LogAccess<E>, slice: &ReadSlice<FileOf<E>>) -> Result<bool, ReadError> {
    let Some(unverified) = &slice.unverified else { return Ok(true) };

    let is_log_unchanged = unverified.verify(log, u64::MAX).await?.is_some();
    Ok(is_log_unchanged && !unverified.repeats_read)
}

/// Flushes the log at least up to `up_to`. Concurrent calls share flushes (group commit): a caller that waited is covered
/// by the flush that was running, or by the next one, which covers all waiting callers.
pub async fn flush<E: Env>(log: &impl LogAccess<E>, up_to: Offset) -> Result<(), LogError> {
    let locks = log.with(|log| log.file_locks());
    let _guard = locks.io.lock().await;
    if log.with(|log| log.is_flushed(up_to)) {
        return Ok(());
    }
    flush_now(log).await
}

/// Flushes everything, including directory entries and indexes. Call it soon after a roll, and before a checkpoint.
pub async fn flush_all<E: Env>(log: &impl LogAccess<E>) -> Result<(), LogError> {
    let locks = log.with(|log| log.file_locks());
    let _guard = locks.io.lock().await;
    flush_now(log).await
}

/// Flushes while it holds one of `slots`, which limit the files and threads that the flushes of many logs use. A log takes at
/// most one slot, however many callers wait for it.
pub async fn flush_in_slot<E: Env>(
    log: &impl LogAccess<E>,
    scope: FlushScope,
    slots: &Semaphore,
) -> Result<(), LogError> {
    let locks = log.with(|log| log.file_locks());
    let _guard = locks.io.lock().await;
    if let FlushScope::UpTo(end) = scope
        && log.with(|log| log.is_flushed(end))
    {
        return Ok(());
    }

    let _slot = slots.acquire().await;
    flush_now(log).await
}

/// Runs one flush. The caller holds the log's I/O lock.
async fn flush_now<E: Env>(log: &impl LogAccess<E>) -> Result<(), LogError> {
    let Some(job) = log.with(Log::begin_flush)? else { return Ok(()) };
    let result = job.run().await;
    log.with(|log| log.finish_flush(&job, result))
}

/// Waits until no operation is using the log's files outside the log's lock.
pub async fn wait_for_file_io<E: Env>(log: &impl LogAccess<E>) {
    let locks = log.with(|log| log.file_locks());
    drop(locks.io.lock().await);
}

/// Retires a log so that its directory can be renamed: all further operations fail with `NotLeader`, and running file
/// operations are awaited. Afterwards nothing accesses the log's paths, which another log may reuse. Slices that were
/// read earlier can still be sent.
pub async fn retire<E: Env>(log: &impl LogAccess<E>) {
    log.with(Log::retire);
    wait_for_file_io(log).await;
    log.with(|log| log.close_files());
}

/// Applies retention; see [`Log::delete_old_segments`]. The files are already renamed to `.deleted`; the caller purges
/// them after [`Removal::delay_ms`].
///
/// Deleting a segment would restart a cleaning pass, a repair or a derivation, so it is [postponed](Removal::is_postponed)
/// while one runs, unless disk space is low.
pub async fn delete_old_segments<E: Env>(
    env: &E,
    log: &impl LogAccess<E>,
    now: TimestampMs,
) -> Result<Removal, ReadError> {
    delete_old_segments_after(env, log, now, async {}).await
}

/// Like [`delete_old_segments`], and runs `checkpoint` before any file is renamed. A tiered log needs that, because a restart
/// cannot infer its log start offset from its first segment.
pub async fn delete_old_segments_after<E: Env>(
    env: &E,
    log: &impl LogAccess<E>,
    now: TimestampMs,
    checkpoint: impl Future<Output = ()>,
) -> Result<Removal, ReadError> {
    let (locks, is_urgent) = log.with(|log| (log.file_locks(), log.space().is_low()));
    mistakes::inject!(RetentionAbortsTheCleaner => let is_urgent = true);

    let deleting = locks.deleting.try_lock();
    let conflicting = [locks.rewriting.try_lock(), locks.deriving.try_lock()];
    let would_interrupt = conflicting.iter().any(Result::is_err);
    if deleting.is_err() || (would_interrupt && !is_urgent) {
        return Ok(Removal::postponed());
    }
    let _guard = locks.io.lock().await;

    // A failure of this step is reported only if nothing is deleted: a full disk must not prevent the deletion of the
    // segments that are flushed already.
    let prepared = flush_for_local_retention(log, now).await;
    let removal = attempt(log, |log, pages| log.delete_old_segments(now, pages)).await?;
    if removal.is_empty() {
        prepared?;
        return Ok(removal);
    }

    checkpoint.await;
    let first_kept = log.with(|log| log.segment_base_for(Offset(0)));
    unlist_segments(log, |base| base < first_kept).await?;
    removal.mark_deleted(env.disk()).await?;
    Ok(removal)
}

/// Rolls and flushes a tiered log, if local retention could not delete its uploaded segments otherwise.
async fn flush_for_local_retention<E: Env>(
    log: &impl LogAccess<E>,
    now: TimestampMs,
) -> Result<(), ReadError> {
    let needs_flush = attempt(log, |log, pages| log.prepare_local_retention(now, pages)).await?;
    if needs_flush {
        Box::pin(flush_now(log)).await?;
    }
    Ok(())
}

/// How much of the log is dirty; see [`Log::dirtiness`].
pub async fn dirtiness<E: Env>(
    log: &impl LogAccess<E>,
    now: TimestampMs,
) -> Result<Option<Dirtiness>, ReadError> {
    attempt(log, |log, pages| log.dirtiness(now, pages)).await
}

/// Truncates the log to `offset`, unless `is_allowed`, which runs under the lock, returns false. Truncations of one log
/// run one at a time. The truncation survives a power loss.
pub async fn truncate_to<E: Env>(
    log: &impl LogAccess<E>,
    offset: Offset,
    is_allowed: impl FnOnce() -> bool,
) -> Result<(), LogError> {
    let locks = log.with(|log| log.file_locks());
    let _guard = locks.io.lock().await;

    let begin = |log: &mut Log<E>| if is_allowed() { log.begin_truncate_to(offset) } else { Ok(None) };
    let Some(truncation) = log.with(begin)? else { return Ok(()) };

    let result = truncation.run().await;
    let last_file = log.with(|log| log.truncate_last_segment(result))?;

    let synced = truncation.sync(last_file).await;
    Ok(log.with(|log| log.end_truncation(synced))?)
}

/// Deletes all records and restarts the log at `offset`, unless `is_allowed`, which runs under the lock, returns false.
/// The log is flushed, because no record holds the new start offset.
pub async fn truncate_fully_and_start_at<E: Env>(
    log: &impl LogAccess<E>,
    offset: Offset,
    is_allowed: impl FnOnce() -> bool,
) -> Result<(), LogError> {
    restart_after(log, RemoteHistory::empty_at(offset), is_allowed).await
}

/// Like [`truncate_fully_and_start_at`] at the end of records that are in a bucket. Records before the current log start
/// offset stay deleted, even if the bucket has them.
pub async fn restart_after<E: Env>(
    log: &impl LogAccess<E>,
    mut history: RemoteHistory,
    is_allowed: impl FnOnce() -> bool,
) -> Result<(), LogError> {
    let locks = log.with(|log| log.file_locks());
    let _guard = locks.io.lock().await;
    create_now(log).await?;

    let begin = |log: &mut Log<E>| {
        if !is_allowed() {
            return Ok(None);
        }
        history.offsets.start = log.log_start_offset().clamp(history.offsets.start, history.offsets.end);
        log.begin_restart(history).map(Some)
    };
    let Some(truncation) = log.with(begin)? else { return Ok(()) };

    let result = truncation.run().await;
    log.with(|log| log.finish_truncation(result))?;
    flush_now(log).await
}

/// Creates the files of a log that has none yet. Otherwise the first append creates them.
pub async fn create<E: Env>(log: &impl LogAccess<E>) -> Result<(), StorageError> {
    let locks = log.with(|log| log.file_locks());
    let _guard = locks.io.lock().await;
    match create_now(log).await {
        Err(LogError::Storage(error)) => Err(error),
        // The next attempt reports that the log is retired.
        Ok(()) | Err(LogError::NotLeader) => Ok(()),
    }
}

/// Like [`create`], for a caller that holds the log's I/O lock.
async fn create_now<E: Env>(log: &impl LogAccess<E>) -> Result<(), LogError> {
    let Some(creation) = log.with(Log::begin_creation)? else { return Ok(()) };
    let result = creation.run().await;
    log.with(|log| log.finish_creation(result))
}
