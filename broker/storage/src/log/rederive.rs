//! Derives the transaction index of a segment while its log is in use, and corrects the state that follows from it.
//!
//! Each round reads one segment without the log's lock, and then compares the result under the lock:
//!
//! - If the transaction index differs, it is rewritten.
//! - If other transactions are open at the end of a sealed segment than the next snapshot says, that snapshot is replaced,
//!   and the next segment gets a round too.
//! - If they differ at the end of the active segment, the producer state of the running log is wrong. The round is repeated
//!   while appends are rejected, and its result replaces that state. No other round delays an append.
//!
//! A round is discarded if anything but appends has changed the log meanwhile.

use std::path::PathBuf;
use std::sync::Arc;

use env::{Disk, Env, File, OpenMode};
use model::Offset;
use parking_lot::Mutex;

use super::corruption::CorruptScan;
use super::derivation::{Derived, DerivedSegment, LogFiles, OpenTransactions, Span};
use super::{Completion, Log, LogState};
use crate::aborted_transaction::AbortedTransaction;
use crate::access::LogAccess;
use crate::error::{ReadError, StorageError};
use crate::producer_state::ProducerState;

/// How far a derivation goes on after its first segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reach {
    /// For as long as the snapshots contradict the log.
    WhileDifferent,
    /// To the end of the log, because the producer state lacks batches of the segment.
    LogEnd,
}

/// The derivation of one segment of an open log.
pub(crate) struct DerivationRound<E: Env> {
    files: LogFiles<E>,
    span: Span,
    generation: u64,
    /// The log's id in the file cache. The round has its own, so that it leaves no handle of a deleted file behind.
    log_id: u64,
    /// The size of the segment's `.txnindex` at the start of the round.
    stored_bytes: u64,
    /// The entries that appends have added to the index since then.
    appended: Arc<Mutex<Vec<AbortedTransaction>>>,
}

/// What a round has read.
pub(crate) struct Findings {
    scanned: CorruptScan,
    pub derived: Derived,
    /// The contents of the `.txnindex`, if it is readable.
    stored: Option<bytes::Bytes>,
    /// The transactions that are recorded as open at the end of the segment.
    recorded: Option<OpenTransactions>,
}

impl Findings {
    /// Whether the segment has an intact transactional batch.
    pub fn has_transactions(&self) -> bool {
        self.scanned.scan.segment.has_transactions
    }

    /// The derived state alone, which frees the indexes that the scan has built.
    pub fn into_derived(self) -> Derived {
        self.derived
    }
}

/// Whether the log accepts appends while a round reads its segment.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Appends {
    Accepted,
    Paused,
}

/// What it means if a transaction index differs from its segment.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Difference {
    /// Compaction, corruption or a repair explains it.
    Expected,
    /// Nothing explains it, so it is logged.
    Unexpected,
}

/// What follows a round.
enum Step {
    Done,
    /// The log has changed meanwhile.
    Interrupted,
    /// The segment at this base offset must be derived too.
    Next(Offset),
    /// The active segment must be read again, without appends.
    ReplaceProducers,
}

/// Derives the transaction index of the segment at `base`, unless that has been done.
///
/// # Errors
/// [`ReadError::Corrupt`] if a [repair](crate::repair_segment) must write lost markers into a hole first.
pub(crate) async fn derive_transactions<E: Env>(
    log: &impl LogAccess<E>,
    mut base: Offset,
    reach: Reach,
) -> Result<Completion, ReadError> {
    let locks = log.with(|log| log.file_locks());
    let _deriving = locks.deriving.lock().await;

    let mut replaces_producers = false;
    loop {
        // Truncations, swaps and moves hold this lock while the files are not what the log says.
        let guard = locks.io.lock().await;
        let is_derived = log.with(|log| log.segments[log.segment_index(base)].transactions.is_derived());
        if is_derived && reach == Reach::WhileDifferent {
            return Ok(Completion::Finished);
        }
        let Some(round) = log.with(|log| log.begin_derivation(base)) else {
            return Ok(Completion::Interrupted);
        };

        // A round that replaces the producer state keeps the I/O lock and pauses appends. Any other lets both go on.
        let is_paused = round.is_for_active_segment() && (replaces_producers || reach == Reach::LogEnd);
        let guard = if is_paused {
            Some(guard)
        } else {
            drop(guard);
            None
        };
        let pause = if is_paused { Some(Pause::begin(log)) } else { None };
        let Some(findings) = round.run(log).await? else { return Ok(Completion::Interrupted) };

        let _guard = match guard {
            Some(guard) => guard,
            None => locks.io.lock().await,
        };
        let appends = if is_paused { Appends::Paused } else { Appends::Accepted };
        let mut written = Vec::new();
        let step = log.with(|log| log.finish_derivation(&round, findings, reach, appends, &mut written));
        drop(pause);

        // What was written is synced even if a later part of the step has failed.
        sync_paths(round.files.env.disk(), &written).await?;
        match step? {
            Step::Done => return Ok(Completion::Finished),
            Step::Interrupted => return Ok(Completion::Interrupted),
            Step::Next(next) => {
                base = next;
                replaces_producers = false;
            }
            Step::ReplaceProducers => replaces_producers = true,
        }
    }
}

async fn sync_paths(disk: &impl Disk, paths: &[PathBuf]) -> Result<(), StorageError> {
    for path in paths {
        let file = disk.open(path, OpenMode::Read).map_err(StorageError::during("open", path))?;
        file.sync().await.map_err(StorageError::during("fsync", path))?;
    }
    Ok(())
}

/// Refuses appends until it is dropped. Its owner holds the log's I/O lock.
struct Pause<'a> {
    resume: Box<dyn Fn() + Send + Sync + 'a>,
}

impl<'a> Pause<'a> {
    fn begin<E: Env>(log: &'a impl LogAccess<E>) -> Self {
        let was_healthy = log.with(|log| {
            let is_healthy = log.is_healthy();
            if is_healthy {
                log.state = LogState::Truncating;
            }
            is_healthy
        });

        let resume = move || {
            if was_healthy {
                // Without an error, this only changes the state.
                let _ = log.with(|log| log.end_truncation(Ok(())));
            }
        };
        Self { resume: Box::new(resume) }
    }
}

impl Drop for Pause<'_> {
    fn drop(&mut self) {
        (self.resume)();
    }
}

impl<E: Env> DerivationRound<E> {
    /// Derives the segment's state, and changes nothing. `None` if the log changed meanwhile.
    pub async fn run(&self, log: &impl LogAccess<E>) -> Result<Option<Findings>, StorageError> {
        let _permit = self.files.config.memory.clone().begin_scan().await;
        let findings = self.read_files().await;

        // This check comes first, because an error may concern a file that is no longer part of the log.
        if !log.with(|log| log.is_unchanged_since(self)) {
            return Ok(None);
        }
        findings.map(Some)
    }

    async fn read_files(&self) -> Result<Findings, StorageError> {
        let span = &self.span;
        let DerivedSegment { scanned, derived } = self.files.derive_segment(span).await?;

        let recorded = match &span.live_transactions {
            Some(open) => Some(open.clone()),
            None => {
                let snapshot = self.files.snapshot_within(span.end..span.end.plus(1)).await?;
                snapshot.map(|snapshot| snapshot.transactions)
            }
        };
        let stored = self.files.stored_index(span.base).await?;
        Ok(Findings { scanned, derived, stored, recorded })
    }

    fn is_for_active_segment(&self) -> bool {
        self.span.live_transactions.is_some()
    }
}

impl<E: Env> Drop for DerivationRound<E> {
    fn drop(&mut self) {
        self.files.location.files.close_log(self.files.location.log);
    }
}

impl<E: Env> Log<E> {
    /// The base offset and size of the first segment from `from` on that has transactions, and whose index this process has
    /// not compared with its batches.
    pub fn underived_segment_from(&self, from: Offset) -> Option<(Offset, u64)> {
        let mut segments = self.segments.iter().filter(|segment| segment.base >= from);
        let found = segments.find(|segment| {
            (segment.has_transactions || segment.transactions.has_file())
                && !segment.transactions.is_derived()
        });
        found.map(|segment| (segment.base, segment.size_bytes))
    }

    /// Makes the next `read_committed` fetch of the segment that holds `offset` derive its transaction index.
    pub(crate) fn distrust_transactions(&mut self, offset: Offset) {
        let index = self.segment_index(offset);
        self.segments[index].transactions.distrust();
    }

    /// Starts a round for the segment at `base`; `None` if the segment is gone, or if the log is retired.
    pub(crate) fn begin_derivation(&mut self, base: Offset) -> Option<DerivationRound<E>> {
        let index = self.segment_index(base);
        if self.is_retired() || self.segments[index].base != base {
            return None;
        }

        let mut files = self.files();
        files.location.log = self.location.files.register_log();

        let end = self.segment_end(index);
        let live_transactions =
            if self.is_active(index) { Some(self.producers.open_transactions()) } else { None };
        let segment = &mut self.segments[index];
        let pending = segment.transactions.pending().to_vec();
        let span = Span { pending, live_transactions, ..Span::whole(base, segment.size_bytes, end) };

        Some(DerivationRound {
            files,
            span,
            generation: self.generation,
            log_id: self.location.log,
            stored_bytes: segment.transactions.stored_bytes(),
            appended: segment.transactions.watch(),
        })
    }

    /// Whether the log has at most been appended to, and not rolled past the round's segment.
    fn is_unchanged_since(&self, round: &DerivationRound<E>) -> bool {
        let is_active = self.active().base == round.span.base;
        self.generation == round.generation
            && self.location.log == round.log_id
            && !self.is_retired()
            && self.segments[0].base == round.files.segments[0].base
            && is_active == round.is_for_active_segment()
    }

    /// Applies what a round has found, and lists the files that must be synced in `written`.
    fn finish_derivation(
        &mut self,
        round: &DerivationRound<E>,
        findings: Findings,
        reach: Reach,
        appends: Appends,
        written: &mut Vec<PathBuf>,
    ) -> Result<Step, ReadError> {
        let Span { base, end, .. } = round.span;
        let is_active = round.is_for_active_segment();
        let is_paused = appends == Appends::Paused;
        assert!(is_active || !is_paused, "only the active segment yields the log's producer state");
        if !self.is_unchanged_since(round) || (is_paused && end != self.log_end_offset) {
            return Ok(Step::Interrupted);
        }

        // A segment without corrupt bytes may still lack markers, which only a repair can write.
        let Findings { scanned, derived, stored, recorded } = findings;
        let is_corrupt = !scanned.corrupt.is_empty();
        let lacks_markers = !is_corrupt && !derived.lost.is_empty();
        if lacks_markers && reach == Reach::WhileDifferent {
            let reason =
                format!("it lacks the transaction marker at offset {}", derived.lost[0].marker.offset);
            return Err(ReadError::Corrupt {
                path: self.location.path(base, "log"),
                segment: base,
                position: 0,
                reason,
            });
        }

        let Derived { mut producers, aborted, .. } = derived;
        if is_active {
            producers.end_transactions_before(self.first_dirty_offset);
        }

        // Compare the open transactions, unless the recorded ones reflect batches that are corrupt or compacted away by now.
        let is_comparable = !is_corrupt && (is_active || end > self.first_dirty_offset);
        let open = producers.open_transactions();
        let differs = is_comparable && recorded.as_ref().is_some_and(|recorded| *recorded != open);
        if differs && is_active && !is_paused {
            return Ok(Step::ReplaceProducers);
        }
        let is_expected = reach == Reach::LogEnd || round.files.may_be_compacted(base);
        if differs && !is_expected {
            tracing::warn!(dir = %self.location.dir.display(), offset = end.0, ?recorded, derived = ?open,
                "the open transactions of the producer state contradict the log; correcting them from the log");
        }

        // Correct the segment's transaction index.
        let index = self.segment_index(base);
        let difference =
            if is_expected || is_corrupt { Difference::Expected } else { Difference::Unexpected };
        if self.correct_index(index, round, aborted, stored, difference)? {
            written.push(self.location.path(base, "txnindex"));
        }
        self.segments[index].transactions.stable_end = producers.first_open_offset().unwrap_or(end);
        if lacks_markers {
            self.segments[index].transactions.distrust();
        }

        // Correct the state of the running log.
        if reach == Reach::LogEnd || is_paused {
            self.mark_corrupt(base, &scanned.corrupt);
        }
        if is_paused {
            self.install_producers(producers.clone());
            self.remove_expired_producers(self.env.wall_clock());
        }

        // Correct the snapshot at the end of the segment. The active segment gets one too, because a start uses the newest.
        if differs || reach == Reach::LogEnd {
            written.push(self.write_derived_snapshot(end, &producers)?);
            self.invalidate_following(index);
            if let Some(next) = self.segments.get_mut(index + 1) {
                // Makes readers and the scrub derive that segment, even if its own round is interrupted.
                next.has_transactions = true;
            }
            return Ok(if is_active { Step::Done } else { Step::Next(end) });
        }

        // A missing snapshot only makes later derivations longer, so it may stay missing on a full disk.
        if recorded.is_none() && !is_corrupt {
            match self.write_derived_snapshot(end, &producers) {
                Ok(path) => written.push(path),
                Err(error) if error.is_transient() => {}
                Err(error) => return Err(error.into()),
            }
            self.invalidate_following(index);
        }
        Ok(Step::Done)
    }

    /// Writes the snapshot for `offset`, and returns its path.
    fn write_derived_snapshot(
        &mut self,
        offset: Offset,
        producers: &ProducerState,
    ) -> Result<PathBuf, StorageError> {
        self.write_snapshot_file(offset, producers.to_snapshot())?;
        Ok(self.snapshot_path(offset))
    }

    /// Notes that the segment after the one at `index` starts from a new snapshot.
    fn invalidate_following(&mut self, index: usize) {
        if let Some(next) = self.segments.get_mut(index + 1) {
            next.transactions.distrust();
            // A move must copy the new snapshot.
            next.has_only_grown = false;
        }
    }

    /// Makes the `derived` entries those of a segment's index. Returns whether its file was written.
    fn correct_index(
        &mut self,
        index: usize,
        round: &DerivationRound<E>,
        mut derived: Vec<AbortedTransaction>,
        stored: Option<bytes::Bytes>,
        difference: Difference,
    ) -> Result<bool, StorageError> {
        let segment = &mut self.segments[index];
        let has_grown = segment.transactions.stored_bytes() != round.stored_bytes;

        // The derived entries should be those in the file, followed by those that were buffered when the round began.
        let mut is_correct = false;
        if let Some(in_file) = derived.strip_suffix(&round.span.pending[..])
            && let Some(stored) = stored
        {
            let expected = segment.transactions.encode(in_file);
            is_correct = if has_grown { stored.starts_with(&expected) } else { stored == expected };
            if is_correct && !has_grown {
                segment.transactions.adopt(in_file);
                return Ok(false);
            }
        }
        if !is_correct && difference == Difference::Unexpected {
            tracing::warn!(path = %self.location.path(segment.base, "txnindex").display(),
                "a transaction index is missing or contradicts its segment; rebuilding it from the log");
        }

        derived.append(&mut round.appended.lock());
        // Readers have cached parts of the old file, and the cleaner may have used them.
        self.generation += 1;
        match segment.install_aborted(&self.location, derived) {
            // The entries stay in memory.
            Err(error) if error.is_transient() => Ok(false),
            installed => installed.map(|()| segment.transactions.has_file()),
        }
    }
}
