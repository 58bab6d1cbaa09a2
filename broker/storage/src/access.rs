//! Operations on a log that may have to wait for the disk, without its lock.

use env::{Env, FileOf};
use model::{LeaderEpoch, Offset, TimestampMs};

use crate::aborted_transaction::AbortedTransaction;
use crate::error::{AppendError, LogError, ReadError, StorageError, TimestampedOffset};
use crate::large_records::first_record;
use crate::leader_epochs::LeaderEpochs;
use crate::log::{AppendInfo, Dirt, Log, ReadRequest, ReadSlice, Removal};
use crate::mirrored_batches::MirroredBatches;
use crate::pages::{Missing, Pages};
use crate::produced_batch::ProducedBatch;

/// An operation that needs more attempts than this asks for bytes that never come.
const ATTEMPT_COUNT_MAX: usize = 1000;

/// A log behind its owner's short lock.
pub trait LogAccess<E: Env>: Send + Sync {
    /// Runs `operation` under the lock.
    fn with<R>(&self, operation: impl FnOnce(&mut Log<E>) -> R) -> R;
}

impl<E: Env> LogAccess<E> for parking_lot::Mutex<Log<E>> {
    fn with<R>(&self, operation: impl FnOnce(&mut Log<E>) -> R) -> R {
        operation(&mut self.lock())
    }
}

/// Appends a client's batch; see [`Log::append_as_leader`]. Waits only when a log that was idle since it was opened is
/// not in memory, or has no files yet. `epoch` is asked under the lock for the epoch that this node leads in, `None` when it does not.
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

/// Appends batches with their offsets; see [`Log::append_as_follower`], also for what `epochs` are. `may` is asked under the
/// lock whether they are still wanted.
pub async fn append_as_follower<E: Env>(
    log: &impl LogAccess<E>,
    records: &bytes::Bytes,
    epochs: &LeaderEpochs,
    may: impl Fn() -> bool,
) -> Result<AppendInfo, AppendError> {
    let append = |log: &mut Log<E>, pages: &Pages| match may() {
        true => log.append_as_follower(records, epochs, pages),
        false => Err(AppendError::NotLeader),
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

/// Reads by offset; see [`Log::read`]. Waits when an index or the headers of batches are not in memory, and to check
/// batches of an earlier process that nobody has read since. No damaged one is ever in an answer.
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

/// Reads by offset for who wants only what is committed; see [`Log::read_committed`].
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

/// Whether what was read may be passed on; else it has to be read again, since the log was changed or only what is on the way
/// to the batches was looked at.
async fn is_intact<E: Env>(log: &impl LogAccess<E>, slice: &ReadSlice<FileOf<E>>) -> Result<bool, ReadError> {
    match &slice.unchecked {
        Some(unchecked) => Ok(unchecked.check(log, u64::MAX).await?.is_some() && !unchecked.is_on_the_way),
        None => Ok(true),
    }
}

/// The first record with this timestamp or a later one. The caller drops an answer beyond what its client may see.
pub async fn offset_for_timestamp<E: Env>(
    log: &impl LogAccess<E>,
    timestamp: TimestampMs,
) -> Result<Option<TimestampedOffset>, ReadError> {
    let mut from = Offset(0);
    loop {
        let found = attempt(log, |log, pages| log.find_timestamp(timestamp, from, pages)).await?;
        let Some(batch) = found else { return Ok(None) };
        let record =
            first_record(log, &batch, |at, offset| at >= timestamp && offset >= batch.log_start_offset)
                .await?;
        if record.is_some() {
            return Ok(record);
        }
        // The header promised more than the records have, or the log starts within the batch.
        from = batch.header.next_offset();
    }
}

/// The first record that has the largest timestamp of the log.
pub async fn max_timestamp_offset<E: Env>(
    log: &impl LogAccess<E>,
) -> Result<Option<TimestampedOffset>, ReadError> {
    match attempt(log, |log, pages| log.find_max_timestamp(pages)).await? {
        Some(batch) => first_record(log, &batch, |at, _| at == batch.header.indexed_timestamp()).await,
        None => Ok(None),
    }
}

/// Flushes the log at least up to `up_to`. Calls at the same time share flushes: who waited while another flush ran
/// finds its records flushed by it, or by the next one, which then covers all who wait.
pub async fn flush<E: Env>(log: &impl LogAccess<E>, up_to: Offset) -> Result<(), LogError> {
    let gate = log.with(|log| log.file_gate());
    let _turn = gate.turn.lock().await;
    if log.with(|log| log.is_flushed(up_to)) {
        return Ok(());
    }
    flush_now(log).await
}

/// Flushes all that is there, names and indexes included; for use soon after a roll, and before checkpoints.
pub async fn flush_all<E: Env>(log: &impl LogAccess<E>) -> Result<(), LogError> {
    let gate = log.with(|log| log.file_gate());
    let _turn = gate.turn.lock().await;
    flush_now(log).await
}

async fn flush_now<E: Env>(log: &impl LogAccess<E>) -> Result<(), LogError> {
    let Some(job) = log.with(Log::begin_flush)? else { return Ok(()) };
    let result = job.run().await;
    log.with(|log| {
        let now = log.env.wall_clock();
        log.finish_flush(&job, result, now)
    })
}

/// Ends once nothing is at work on the log's files without its lock.
pub async fn settled<E: Env>(log: &impl LogAccess<E>) {
    let gate = log.with(|log| log.file_gate());
    drop(gate.turn.lock().await);
}

/// Ends a log, so that its directory may be renamed: lets every operation answer that the log is not led here, and waits
/// for what is at work on its files. Nothing touches a path after that, where the directory of another log may be by
/// then. What was read before can still be sent.
pub async fn retire<E: Env>(log: &impl LogAccess<E>) {
    log.with(Log::retire);
    settled(log).await;
    log.with(|log| log.close_files());
}

/// Applies retention; see [`Log::delete_old_segments`]. The files are hidden already; the caller purges them after
/// [`Removal::delay_ms`].
pub async fn delete_old_segments<E: Env>(
    env: &E,
    log: &impl LogAccess<E>,
    now: TimestampMs,
) -> Result<Removal, ReadError> {
    let gate = log.with(|log| log.file_gate());
    let _turn = gate.turn.lock().await;
    let removal = attempt(log, |log, pages| log.delete_old_segments(now, pages)).await?;
    removal.hide(env.disk()).await?;
    Ok(removal)
}

/// How much the log cleaner would find; see [`Log::dirt`].
pub async fn dirt<E: Env>(log: &impl LogAccess<E>, now: TimestampMs) -> Result<Option<Dirt>, ReadError> {
    attempt(log, |log, pages| log.dirt(now, pages)).await
}

/// Cuts off everything from `offset` on, if `may` says under the lock that it is still wanted. One truncation of a log runs
/// at a time. What is cut off does not come back after a loss of power.
pub async fn truncate_to<E: Env>(
    log: &impl LogAccess<E>,
    offset: Offset,
    may: impl FnOnce() -> bool,
) -> Result<(), LogError> {
    let gate = log.with(|log| log.file_gate());
    let _turn = gate.turn.lock().await;
    let begin = |log: &mut Log<E>| if may() { log.begin_truncate_to(offset) } else { Ok(None) };
    let Some(truncation) = log.with(begin)? else { return Ok(()) };
    let result = truncation.run().await;
    let synced = truncation.sync(log.with(|log| log.cut(result))?).await;
    Ok(log.with(|log| log.end_truncation(synced))?)
}

/// Cuts off everything and starts anew at `offset`, if `may` says under the lock that it is still wanted. That is on disk then:
/// no record says it.
pub async fn truncate_fully_and_start_at<E: Env>(
    log: &impl LogAccess<E>,
    offset: Offset,
    may: impl FnOnce() -> bool,
) -> Result<(), LogError> {
    let gate = log.with(|log| log.file_gate());
    let _turn = gate.turn.lock().await;
    create_now(log).await?;
    let begin = |log: &mut Log<E>| may().then(|| log.begin_truncate_fully(offset)).transpose();
    let Some(truncation) = log.with(begin)? else { return Ok(()) };
    let result = truncation.run().await;
    log.with(|log| log.finish_truncation(result))?;
    flush_now(log).await
}

/// An error that may ask for bytes.
pub(crate) trait Attempt: From<StorageError> {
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

/// Runs `operation` under the lock until it has all it needs. What is fetched in between is looked for by its path: where
/// that fails, the next look says whether the log still wants it, or whether its file went in the meantime (by
/// retention, or with the log). While files are on their way to other names, that is waited for.
pub(crate) async fn attempt<E: Env, T, X: Attempt>(
    log: &impl LogAccess<E>,
    mut operation: impl FnMut(&mut Log<E>, &Pages) -> Result<T, X>,
) -> Result<T, X> {
    let mut pages = Pages::default();
    let mut attempt_count = 0;
    let mut failed: Option<(Missing, StorageError)> = None;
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
        if attempt_count == ATTEMPT_COUNT_MAX {
            return result;
        }
        if let Some(gate) = renaming {
            drop(gate.turn.lock().await);
            continue;
        }
        if let Some((_, error)) = failed.take_if(|(asked, _)| asked == missing) {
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
        };
        failed = fetched.err().map(|error| (missing.clone(), error));
    }
}

/// Creates the files of a log that has none yet, which its first append does otherwise.
pub async fn create<E: Env>(log: &impl LogAccess<E>) -> Result<(), StorageError> {
    let gate = log.with(|log| log.file_gate());
    let _turn = gate.turn.lock().await;
    match create_now(log).await {
        Err(LogError::Storage(error)) => Err(error),
        // Of a log that is over, the next attempt says so.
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
