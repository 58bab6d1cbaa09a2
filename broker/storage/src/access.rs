//! Log operations that may wait for the disk. They do not hold the log's lock while they wait.

use std::path::PathBuf;

use env::{Env, FileOf};
use model::{LeaderEpoch, Offset, TimestampMs};
use tokio::sync::Semaphore;

use crate::aborted_transaction::AbortedTransaction;
use crate::error::{AppendError, LogError, ReadError, StorageError};
use crate::leader_epochs::LeaderEpochs;
use crate::log::{
    AppendInfo, Dirtiness, Log, Reach, ReadRequest, ReadSlice, RemoteHistory, Removal, derive_transactions,
    unlist_segments,
};
use crate::mirrored_batches::MirroredBatches;
use crate::pages::{Missing, Pages};
use crate::produced_batch::ProducedBatch;

/// An operation that needs more attempts than this, without getting to a later segment, is not making progress.
const ATTEMPT_COUNT_MAX: usize = 1000;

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
        log.append_as_leader(batch, epoch().ok_or(AppendError::NotLeader)?, pages)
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

/// Whether `slice` may be returned. If not, the read is repeated: the log has changed, or the read depends on what the
/// verification has found.
async fn is_intact<E: Env>(log: &impl LogAccess<E>, slice: &ReadSlice<FileOf<E>>) -> Result<bool, ReadError> {
    match &slice.unverified {
        Some(unverified) => Ok(unverified.verify(log, u64::MAX).await?.is_some() && !unverified.repeats_read),
        None => Ok(true),
    }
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
    if matches!(scope, FlushScope::UpTo(end) if log.with(|log| log.is_flushed(end))) {
        return Ok(());
    }

    let _slot = slots.acquire().await;
    flush_now(log).await
}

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

/// Like [`delete_old_segments`], and runs `checkpoint` before any file goes. The first segment of a tiered log does not show
/// its log start offset.
pub async fn delete_old_segments_after<E: Env>(
    env: &E,
    log: &impl LogAccess<E>,
    now: TimestampMs,
    checkpoint: impl Future<Output = ()>,
) -> Result<Removal, ReadError> {
    let (locks, is_urgent) = log.with(|log| (log.file_locks(), log.space().is_low()));
    mistakes::inject!(RetentionAbortsTheCleaner => let is_urgent = true);
    let deleting = locks.deleting.try_lock();
    let others = [locks.rewriting.try_lock(), locks.deriving.try_lock()];
    if deleting.is_err() || !is_urgent && others.iter().any(Result::is_err) {
        return Ok(Removal::postponed());
    }
    let _guard = locks.io.lock().await;
    let mut prepared = attempt(log, |log, pages| log.prepare_local_retention(now, pages)).await;
    if matches!(prepared, Ok(true)) {
        prepared = Box::pin(flush_now(log)).await.map(|()| true).map_err(ReadError::from);
    }
    let removal = attempt(log, |log, pages| log.delete_old_segments(now, pages)).await?;
    if removal.is_empty() {
        // Only now: a full disk must not keep the flushed segments from going.
        return prepared.map(|_| removal);
    }
    checkpoint.await;
    let first_kept = log.with(|log| log.segment_base_of(Offset(0)));
    unlist_segments(log, |base| base < first_kept).await?;
    removal.mark_deleted(env.disk()).await?;
    Ok(removal)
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
    let synced = truncation.sync(log.with(|log| log.truncate_last_segment(result))?).await;
    Ok(log.with(|log| log.end_truncation(synced))?)
}

/// Deletes all records and restarts the log at `offset`, unless `is_allowed`, which runs under the lock, returns false.
/// The log is flushed, because no record holds the new start offset.
pub async fn truncate_fully_and_start_at<E: Env>(
    log: &impl LogAccess<E>,
    offset: Offset,
    is_allowed: impl FnOnce() -> bool,
) -> Result<(), LogError> {
    let (epochs, producers) = Default::default();
    restart_after(log, RemoteHistory { offsets: offset..offset, epochs, producers }, is_allowed).await
}

/// Like [`truncate_fully_and_start_at`] at the end of records that are in a bucket. Those that the log has deleted stay
/// deleted.
pub async fn restart_after<E: Env>(
    log: &impl LogAccess<E>,
    mut history: RemoteHistory,
    is_allowed: impl FnOnce() -> bool,
) -> Result<(), LogError> {
    let locks = log.with(|log| log.file_locks());
    let _guard = locks.io.lock().await;
    create_now(log).await?;
    let begin = |log: &mut Log<E>| {
        history.offsets.start = log.log_start_offset().clamp(history.offsets.start, history.offsets.end);
        is_allowed().then(|| log.begin_restart(history)).transpose()
    };
    let Some(truncation) = log.with(begin)? else { return Ok(()) };
    let result = truncation.run().await;
    log.with(|log| log.finish_truncation(result))?;
    flush_now(log).await
}

/// An error that may name data to fetch before a retry.
pub(crate) trait Attempt: From<ReadError> {
    fn missing(&self) -> Option<&Missing>;
}

impl Attempt for AppendError {
    fn missing(&self) -> Option<&Missing> {
        match self {
            AppendError::Missing(missing) => Some(missing),
            _ => None,
        }
    }
}

impl Attempt for ReadError {
    fn missing(&self) -> Option<&Missing> {
        match self {
            ReadError::Missing(missing) => Some(missing),
            _ => None,
        }
    }
}

/// Runs `operation` under the lock, and fetches what it is missing between attempts. Fetches open files by path, so a
/// failed fetch is an error only if the next attempt needs the same data: retention may have deleted the file, or the log
/// may be gone. Waits while files are being renamed.
pub(crate) async fn attempt<E: Env, T, X: Attempt>(
    log: &impl LogAccess<E>,
    mut operation: impl FnMut(&mut Log<E>, &Pages) -> Result<T, X>,
) -> Result<T, X> {
    let mut pages = Pages::default();
    let mut attempt_count = 0;
    let mut furthest = PathBuf::new();
    let mut failed: Option<(Missing, ReadError)> = None;
    loop {
        let (result, env) = log.with(|log| {
            pages.enter_generation(log.generation);
            let result = operation(log, &pages);
            let wants_env = result.as_ref().err().and_then(Attempt::missing).is_some();
            (result, wants_env.then(|| (log.env.clone(), log.renaming())))
        });
        attempt_count += 1;
        let missing = result.as_ref().err().and_then(Attempt::missing);
        let (Some(missing), Some((env, renaming))) = (missing, env) else { return result };
        // The files of a segment are named after its base offset, with leading zeros.
        if let Missing::Bytes { path, .. } = missing
            && *path > furthest
        {
            attempt_count = 0;
            furthest = path.clone();
        }
        if attempt_count == ATTEMPT_COUNT_MAX {
            return result;
        }
        if let Some(locks) = renaming {
            drop(locks.io.lock().await);
            continue;
        }
        if let Some((_, error)) = failed.take_if(|(requested, _)| requested == missing) {
            return Err(error.into());
        }
        let fetched = match missing {
            Missing::Bytes { path, position, size_bytes } => {
                pages.fetch(&env, path.clone(), *position, *size_bytes).await
            }
            Missing::Indexes(base) => rebuild_indexes(log, *base).await,
            Missing::UnsetTimestamps(base) => {
                crate::log::scan_for_unset_timestamps(log, *base).await;
                Ok(())
            }
            Missing::Files => create(log).await,
            Missing::Transactions(base) => {
                // They may hold the bytes that failed their checksum.
                pages = Pages::default();
                // Boxed, because it is rare and would enlarge the future of every read and append.
                let derived = Box::pin(derive_transactions(log, *base, Reach::WhileDifferent)).await;
                match derived {
                    Err(error @ ReadError::Corrupt { .. }) => return Err(error.into()),
                    derived => failed = derived.err().map(|error| (missing.clone(), error)),
                }
                continue;
            }
        };
        failed = fetched.err().map(|error| (missing.clone(), ReadError::Storage(error)));
    }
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

async fn create_now<E: Env>(log: &impl LogAccess<E>) -> Result<(), LogError> {
    let Some(creation) = log.with(Log::begin_creation)? else { return Ok(()) };
    let result = creation.run().await;
    log.with(|log| log.finish_creation(result))
}

async fn rebuild_indexes<E: Env>(log: &impl LogAccess<E>, base: Offset) -> Result<(), StorageError> {
    let Some(rebuild) = log.with(|log| log.begin_index_rebuild(base)) else { return Ok(()) };
    let scan = rebuild.run().await;
    log.with(|log| log.finish_index_rebuild(&rebuild, scan))
}
