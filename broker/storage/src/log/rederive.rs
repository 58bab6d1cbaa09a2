//! Derives the transaction index of a segment while its log is in use, and corrects the state that follows from it.
//!
//! The segment is read without the log's lock. If other transactions are open at its end than the next snapshot says, that
//! snapshot is replaced and the next segment is derived too. Appends are refused only while the active segment is read to
//! replace the producer state of the running log.

use std::path::PathBuf;
use std::sync::Arc;

use env::{Disk, Env, File, OpenMode};
use model::Offset;
use parking_lot::Mutex;

use super::corruption::CorruptScan;
use super::derivation::{Derived, LogFiles, OpenTransactions, Span};
use super::{Log, LogState};
use crate::aborted_transaction::AbortedTransaction;
use crate::access::LogAccess;
use crate::error::{ReadError, StorageError};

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
    /// The size of the segment's `.txnindex` at the start, and the entries that appends have added since.
    stored_bytes: u64,
    appended: Arc<Mutex<Vec<AbortedTransaction>>>,
}

/// What a round has read.
struct Findings {
    scan: CorruptScan,
    derived: Derived,
    /// The contents of the `.txnindex`, if it is readable.
    stored: Option<bytes::Bytes>,
    /// The transactions that are recorded as open at the end of the segment.
    recorded: Option<OpenTransactions>,
}

enum Step {
    Done,
    /// The log has changed meanwhile.
    Interrupted,
    Next(Offset),
    /// The active segment must be read again, without appends.
    ReplaceProducers,
}

/// Derives the transaction index of the segment at `base`, unless that has been done. Returns false if the log changed
/// meanwhile.
///
/// # Errors
/// [`ReadError::Corrupt`] if a [repair](crate::repair_segment) must write lost markers into a hole first.
pub(crate) async fn derive_transactions<E: Env>(
    log: &impl LogAccess<E>,
    mut base: Offset,
    reach: Reach,
) -> Result<bool, ReadError> {
    let locks = log.with(|log| log.file_locks());
    let _deriving = locks.deriving.lock().await;
    let mut replaces_producers = false;
    loop {
        // Truncations, swaps and moves hold this lock while the files are not what the log says.
        let guard = locks.io.lock().await;
        let is_needed = |log: &Log<E>| {
            let segment = &log.segments[log.segment_of(base)];
            reach == Reach::LogEnd || !segment.transactions.is_derived()
        };
        if !log.with(|log| is_needed(log)) {
            return Ok(true);
        }
        let Some(round) = log.with(|log| log.begin_derivation(base)) else { return Ok(false) };
        replaces_producers = round.span.live.is_some() && (replaces_producers || reach == Reach::LogEnd);
        let guard = replaces_producers.then_some(guard);
        let pause = replaces_producers.then(|| Pause::begin(log));
        let Some(findings) = round.read(log).await? else { return Ok(false) };
        let _guard = match guard {
            Some(guard) => guard,
            None => locks.io.lock().await,
        };
        let mut written = Vec::new();
        let step =
            log.with(|log| log.finish_derivation(&round, findings, (reach, pause.is_some()), &mut written));
        drop(pause);
        for path in written {
            let file = round.files.env.disk().open(&path, OpenMode::Read);
            file.map_err(StorageError::of("open", &path))?
                .sync()
                .await
                .map_err(StorageError::of("fsync", &path))?;
        }
        match step? {
            Step::Done => return Ok(true),
            Step::Interrupted => return Ok(false),
            Step::Next(next) => {
                base = next;
                replaces_producers = false;
            }
            Step::ReplaceProducers => replaces_producers = true,
        }
    }
}

/// Refuses appends until it is dropped. Its owner holds the log's I/O lock.
struct Pause<'a>(Box<dyn Fn() + Send + Sync + 'a>);

impl<'a> Pause<'a> {
    fn begin<E: Env>(log: &'a impl LogAccess<E>) -> Self {
        let was_healthy = log.with(|log| {
            let is_healthy = matches!(log.state, LogState::Healthy);
            if is_healthy {
                log.state = LogState::Truncating;
            }
            is_healthy
        });
        Self(Box::new(move || {
            if was_healthy {
                // Without an error, this only changes the state.
                let _ = log.with(|log| log.end_truncation(Ok(())));
            }
        }))
    }
}

impl Drop for Pause<'_> {
    fn drop(&mut self) {
        self.0();
    }
}

impl<E: Env> DerivationRound<E> {
    /// Derives the segment's state and whether it has transactions, and changes nothing. `None` if the log changed meanwhile.
    pub async fn run(&self, log: &impl LogAccess<E>) -> Result<Option<(Derived, bool)>, StorageError> {
        Ok(self.read(log).await?.map(|found| (found.derived, found.scan.scan.segment.has_transactions)))
    }

    async fn read(&self, log: &impl LogAccess<E>) -> Result<Option<Findings>, StorageError> {
        let files = &self.files;
        let span = &self.span;
        let _scan = files.config.memory.clone().begin_scan().await;
        let findings = async {
            let (scan, derived) = files.derive_segment(span).await?;
            let recorded = match &span.live {
                Some(open) => Some(open.clone()),
                None => files.snapshot_within(span.end..span.end.plus(1)).await?.map(|(_, open)| open),
            };
            Ok(Findings { scan, derived, stored: files.stored_index(span.base).await?, recorded })
        };
        let findings = findings.await;
        // An error may be that of a file which is no longer part of the log.
        log.with(|log| log.is_unchanged_since(self)).then_some(findings).transpose()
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

    /// Makes the next `read_committed` fetch of the segment that holds `at` derive its transaction index.
    pub(crate) fn distrust_transactions(&mut self, at: Offset) {
        let index = self.segment_of(at);
        self.segments[index].transactions.distrust();
    }

    /// `None` if the segment is gone, or if the log is retired.
    pub(crate) fn begin_derivation(&mut self, base: Offset) -> Option<DerivationRound<E>> {
        let index = self.segment_of(base);
        if self.is_retired() || self.segments[index].base != base {
            return None;
        }
        let mut files = self.files();
        let end = self.end_of(index);
        files.location.log = self.location.files.register_log();
        let live = (index + 1 == self.segments.len()).then(|| self.producers.open_transactions());
        let segment = &mut self.segments[index];
        let pending = segment.transactions.pending().to_vec();
        let span = Span { pending, live, ..Span::whole(base, segment.size_bytes, end) };
        let generation = self.generation;
        let log_id = self.location.log;
        let stored_bytes = segment.transactions.stored_bytes();
        let appended = segment.transactions.watch();
        Some(DerivationRound { files, span, generation, log_id, stored_bytes, appended })
    }

    /// Whether the log has at most been appended to, and not rolled past the round's segment.
    fn is_unchanged_since(&self, round: &DerivationRound<E>) -> bool {
        let is_active = self.segments[self.segments.len() - 1].base == round.span.base;
        (self.generation, self.location.log) == (round.generation, round.log_id)
            && !self.is_retired()
            && self.segments[0].base == round.files.segments[0].0
            && is_active == round.span.live.is_some()
    }

    /// Applies what a round has found, and lists the files that must be synced in `written`.
    fn finish_derivation(
        &mut self,
        round: &DerivationRound<E>,
        Findings { scan, derived, stored, recorded }: Findings,
        (reach, is_paused): (Reach, bool),
        written: &mut Vec<PathBuf>,
    ) -> Result<Step, ReadError> {
        let Span { base, end, ref live, .. } = round.span;
        if !self.is_unchanged_since(round) || is_paused && end != self.log_end_offset {
            return Ok(Step::Interrupted);
        }
        let is_corrupt = !scan.corrupt.is_empty();
        let lacks_markers = !is_corrupt && !derived.lost.is_empty();
        if lacks_markers && reach == Reach::WhileDifferent {
            let reason = format!("it lacks the transaction marker at offset {}", derived.lost[0].0.offset);
            return Err(ReadError::Corrupt {
                path: self.location.path(base, "log"),
                segment: base,
                position: 0,
                reason,
            });
        }
        let Derived { mut producers, aborted, .. } = derived;
        if live.is_some() {
            producers.end_transactions_before(self.first_dirty_offset);
        }
        // The recorded state knows the batches that are corrupt now, and the markers that the cleaner has removed.
        let is_comparable = !is_corrupt && (live.is_some() || end > self.first_dirty_offset);
        let open = producers.open_transactions();
        let differs = is_comparable && recorded.as_ref().is_some_and(|recorded| *recorded != open);
        if differs && live.is_some() && !is_paused {
            return Ok(Step::ReplaceProducers);
        }
        let is_expected = reach == Reach::LogEnd || round.files.may_be_compacted(base);
        if differs && !is_expected {
            tracing::warn!(dir = %self.location.dir.display(), offset = end.0, ?recorded, derived = ?open,
                "the open transactions of the producer state contradict the log; correcting them from the log");
        }
        let index = self.segment_of(base);
        if self.correct_index(index, round, (aborted, stored), is_expected || is_corrupt)? {
            written.push(self.location.path(base, "txnindex"));
        }
        self.segments[index].transactions.stable_end = producers.first_open_offset().unwrap_or(end);
        if lacks_markers {
            self.segments[index].transactions.distrust();
        }
        if reach == Reach::LogEnd || is_paused {
            self.mark_corrupt(base, &scan.corrupt);
        }
        let goes_on = differs || reach == Reach::LogEnd;
        if is_paused {
            self.install_producers(producers.clone());
            self.remove_expired_producers(self.env.wall_clock());
        }
        if goes_on || recorded.is_none() && !is_corrupt {
            // For the active segment too, since a start takes the newest snapshot.
            match self.write_snapshot_of(end, producers.to_snapshot()) {
                Err(error) if !goes_on && error.is_transient() => {}
                result => written.push(result.map(|()| self.snapshot_path(end))?),
            }
            if let Some(next) = self.segments.get_mut(index + 1) {
                next.transactions.distrust();
                // A move must copy the new snapshot.
                next.has_transactions = next.has_transactions || goes_on;
                next.has_only_grown = false;
            }
        }
        Ok(if goes_on && live.is_none() { Step::Next(end) } else { Step::Done })
    }

    /// Makes the `derived` entries those of a segment's index. Returns whether its file was written.
    fn correct_index(
        &mut self,
        index: usize,
        round: &DerivationRound<E>,
        (mut derived, stored): (Vec<AbortedTransaction>, Option<bytes::Bytes>),
        is_expected: bool,
    ) -> Result<bool, StorageError> {
        let segment = &mut self.segments[index];
        let has_grown = segment.transactions.stored_bytes() != round.stored_bytes;
        let in_file = derived.strip_suffix(&round.span.pending[..]).filter(|in_file| {
            let bytes = segment.transactions.encode(in_file);
            stored.is_some_and(|stored| stored == bytes || has_grown && stored.starts_with(&bytes))
        });
        if let Some(in_file) = in_file.filter(|_| !has_grown) {
            segment.transactions.adopt(in_file);
            return Ok(false);
        }
        if in_file.is_none() && !is_expected {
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
