//! Derives a log's producer and transaction state from its batches. Opening, recovery, truncation, repair, the scrub and the
//! first `read_committed` fetch of a segment all use this code.
//!
//! The unit of work is a [`Span`] of one segment, and its result is the segment's transaction index and the producer state at
//! its end:
//!
//! 1. The state at the start comes from the newest producer [snapshot](snapshots) that the log does not contradict, and from
//!    the batches after that snapshot.
//! 2. The intact batches of the span are applied in order ([`Derivation`]).
//! 3. If offsets were lost while a transaction was open, its marker may be among them. The span is then read again to find
//!    its [holes]. The old transaction index and the next snapshot say which [markers were lost](lost_markers) there.
//!
//! So the batches always take precedence. Snapshots and transaction indexes add only what the log no longer holds.

mod holes;
mod lost_markers;
mod snapshots;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use env::Env;
use model::{Offset, ProducerId};
use records::BatchHeader;

use super::Log;
use super::corruption::{CorruptScan, ScanLimits, scan_past_corruption};
use super::scan::{ScanRange, scan_segment};
use crate::aborted_transaction::AbortedTransaction;
use crate::config::LogConfig;
use crate::error::StorageError;
use crate::log_location::LogLocation;
use crate::producer_state::ProducerState;
use crate::salvage::{Bounds, CorruptRange};

pub(crate) use lost_markers::{LostMarker, RebuiltMarker, TransactionOutcome};

/// The first offset of each open transaction.
pub(super) type OpenTransactions = BTreeMap<ProducerId, Offset>;

/// The files of a log at one moment, to be read without its lock.
pub(super) struct LogFiles<E: Env> {
    pub env: E,
    pub location: LogLocation<E>,
    pub config: Arc<LogConfig>,
    pub segments: Vec<SegmentFile>,
    pub snapshots: BTreeSet<Offset>,
    pub first_dirty: Offset,
    high_watermark: Offset,
    /// See [`Log::evicted_producers_end`].
    evicted_end: Offset,
    /// See [`Log::set_aside`].
    set_aside: BTreeSet<Offset>,
}

/// The log file of a segment.
#[derive(Clone, Copy)]
pub(super) struct SegmentFile {
    pub base: Offset,
    pub size_bytes: u64,
}

/// The batches of one segment from which state is derived.
pub(super) struct Span {
    pub base: Offset,
    pub size_bytes: u64,
    /// Only batches before this offset count.
    pub end: Offset,
    /// Whether the file also has batches after `end`.
    pub is_partial: bool,
    pub index: IndexState,
    /// The entries of the transaction index that are not in its file.
    pub pending: Vec<AbortedTransaction>,
    /// For the active segment of a log that is in use: the transactions that the log has open at `end`.
    pub live_transactions: Option<OpenTransactions>,
}

/// Which abort markers a segment's transaction index is known to list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum IndexState {
    /// The index lists all abort markers of its segment.
    Complete,
    /// After a crash, the index lists the markers before this offset, which were flushed.
    FlushedUpTo(Offset),
    /// The segment's other indexes are missing, so this one may have been deleted too.
    Lost,
}

/// The state that follows from the batches of a segment, which are applied in order.
#[derive(Clone)]
pub(super) struct Derivation {
    /// The state at `from`, where the derivation starts.
    start: ProducerState,
    from: Offset,
    high_watermark: Offset,
    /// See [`Log::evicted_producers_end`].
    evicted_end: Offset,

    /// The state after the batches that were applied.
    producers: ProducerState,
    aborted: Vec<AbortedTransaction>,
    next_offset: Offset,
    /// The end of the last gap in the offsets at which a transaction was open.
    skipped_end: Option<Offset>,
    /// The abort markers of the transactions that span no gap. A complete transaction index must list them.
    certain_aborts: Vec<Offset>,
}

/// The result for one segment.
pub(crate) struct Derived {
    /// The state at the end of the segment.
    pub producers: ProducerState,
    /// The entries of the segment's transaction index.
    pub aborted: Vec<AbortedTransaction>,
    /// The markers that were applied although the segment lacks them.
    pub lost: Vec<RebuiltMarker>,
}

/// The result for one segment, with the scan from which it was derived.
pub(super) struct DerivedSegment {
    pub scanned: CorruptScan,
    pub derived: Derived,
}

/// The producer state at an offset.
pub(super) struct LoadedProducers {
    pub producers: ProducerState,
    /// The offset of the snapshot from which the state was built, if one was usable.
    pub snapshot: Option<Offset>,
}

impl Derivation {
    fn new(mut start: ProducerState, from: Offset, high_watermark: Offset, evicted_end: Offset) -> Self {
        start.evict_before(evicted_end);
        let producers = start.clone();
        Self {
            start,
            from,
            high_watermark,
            evicted_end,
            producers,
            aborted: Vec::new(),
            next_offset: from,
            skipped_end: None,
            certain_aborts: Vec::new(),
        }
    }

    /// Forgets the batches that were applied.
    fn restart(self) -> Self {
        Self::new(self.start, self.from, self.high_watermark, self.evicted_end)
    }

    /// Applies the next intact batch, unless it is before the start.
    pub fn apply(&mut self, header: &BatchHeader, body: &[u8]) {
        if header.base_offset < self.from || is_filler(header) {
            return;
        }
        self.skip_to(header.base_offset);
        self.next_offset = header.next_offset();

        if let Some(aborted) = self.producers.apply(header, body) {
            let is_certain = self.skipped_end.is_none_or(|end| end <= aborted.first_offset);
            if is_certain {
                self.certain_aborts.push(aborted.last_offset);
            }
            self.aborted.push(aborted);
        }

        // Drop state as early as the running log did, so that a long scan needs no more memory than it.
        if header.last_offset() < self.evicted_end {
            self.producers.evict_one(header.producer_id);
        }
        if header.attributes.is_control() && header.last_offset() < self.high_watermark {
            self.producers.commit(self.high_watermark);
        }
    }

    /// Notes a gap before `offset`, if it could hide the marker of an open transaction.
    fn skip_to(&mut self, offset: Offset) {
        if offset > self.next_offset && self.producers.first_open_offset().is_some() {
            self.skipped_end = Some(offset);
        }
    }
}

/// Whether a batch only closes a gap in the offsets.
pub fn is_filler(header: &BatchHeader) -> bool {
    header.record_count == 0 && !header.has_producer_id()
}

impl Span {
    /// A whole segment of a log that is open.
    pub fn whole(base: Offset, size_bytes: u64, end: Offset) -> Self {
        Self {
            base,
            size_bytes,
            end,
            is_partial: false,
            index: IndexState::Complete,
            pending: Vec::new(),
            live_transactions: None,
        }
    }

    fn bounds(&self) -> Bounds<'static> {
        let bounds = Bounds::for_file(self.base, self.size_bytes);
        if self.is_partial { bounds } else { Bounds { end_offset: self.end, ..bounds } }
    }
}

impl<E: Env> Log<E> {
    pub(super) fn files(&self) -> LogFiles<E> {
        LogFiles {
            env: self.env.clone(),
            location: self.location.clone(),
            config: Arc::clone(&self.config),
            segments: self.segments().map(|(base, size_bytes)| SegmentFile { base, size_bytes }).collect(),
            snapshots: self.snapshots.clone(),
            first_dirty: self.first_dirty_offset,
            high_watermark: self.high_watermark,
            evicted_end: self.evicted_producers_end(),
            set_aside: self.set_aside.clone(),
        }
    }

    /// Makes a derivation's result the transaction index of the segment that ends at `end`, and returns the state there.
    pub(super) fn install_derived(
        &mut self,
        index: usize,
        end: Offset,
        derived: Derived,
    ) -> Result<ProducerState, StorageError> {
        let segment = &mut self.segments[index];
        segment.install_aborted(&self.location, derived.aborted)?;
        self.unsynced.transaction_index = true;

        segment.transactions.stable_end = derived.producers.first_open_offset().unwrap_or(end);
        if !derived.lost.is_empty() {
            // The first reader then derives the index again, and starts the repair that writes the lost markers.
            segment.transactions.distrust();
        }
        Ok(derived.producers)
    }

    /// Replaces the log's producer state by one that was derived up to the log end offset.
    pub(super) fn install_producers(&mut self, producers: ProducerState) {
        self.producers = producers;
        self.producers.end_transactions_before(self.first_dirty_offset);
        self.producers.commit(self.high_watermark);
        self.producers.evict_before(self.evicted_producers_end());
        self.count_producers();
    }
}

impl<E: Env> LogFiles<E> {
    /// Starts a derivation with the state at `from`, for a caller that scans the segment itself.
    pub fn begin(&self, producers: ProducerState, from: Offset) -> Derivation {
        Derivation::new(producers, from, self.high_watermark, self.evicted_end)
    }

    /// The producer state at `end`, from the newest intact snapshot at or before it and the later batches.
    pub async fn producers_at(&self, end: Offset) -> Result<LoadedProducers, StorageError> {
        let LoadedProducers { mut producers, snapshot } = self.snapshot_up_to(end).await?;

        for (index, &SegmentFile { base, size_bytes }) in self.segments.iter().enumerate() {
            let span = match self.segments.get(index + 1) {
                Some(next) if next.base <= end => Span::whole(base, size_bytes, next.base),
                _ => Span { is_partial: true, ..Span::whole(base, size_bytes, end) },
            };

            let from = snapshot.unwrap_or(Offset(0)).max(base);
            if from < span.end {
                let segment = self.derive(&span, self.begin(producers, from)).await?;
                producers = segment.derived.producers;
            }
        }
        Ok(LoadedProducers { producers, snapshot })
    }

    /// Derives the state of a span from that at its base offset.
    pub async fn derive_segment(&self, span: &Span) -> Result<DerivedSegment, StorageError> {
        let producers = self.producers_at(span.base).await?.producers;
        self.derive(span, self.begin(producers, span.base)).await
    }

    async fn derive(&self, span: &Span, mut derivation: Derivation) -> Result<DerivedSegment, StorageError> {
        let scanned = match self.apply_if_intact(span, &mut derivation).await? {
            Some(scanned) => scanned,
            None => {
                derivation = derivation.restart();
                let limits = ScanLimits { kept_end: span.end, stop: span.end };
                let apply = |header: &_, body: &Bytes| derivation.apply(header, body);
                scan_past_corruption(&self.location, &self.config, span.bounds(), limits, apply).await?
            }
        };

        let derived = self.finish(span, derivation, &scanned.corrupt).await?;
        Ok(DerivedSegment { scanned, derived })
    }

    /// Applies the batches of a span in a quick scan, which checks the CRCs only of transactional batches. Returns `None` if
    /// it meets corruption; the derivation must then be restarted.
    async fn apply_if_intact(
        &self,
        span: &Span,
        derivation: &mut Derivation,
    ) -> Result<Option<CorruptScan>, StorageError> {
        let range = ScanRange {
            end_offset: span.end,
            verifies_transactions: true,
            ..ScanRange::headers(span.base, span.size_bytes)
        };
        let apply = |header: &_, body: &Bytes| derivation.apply(header, body);
        let scan = match scan_segment(&self.location, &self.config, range, apply).await {
            Ok(scan) => scan,
            Err(error) if error.is_unreadable() => return Ok(None),
            Err(error) => return Err(error),
        };

        let has_stopped_early = !span.is_partial && scan.segment.size_bytes != span.size_bytes;
        if scan.torn.is_some() || has_stopped_early {
            return Ok(None);
        }
        Ok(Some(CorruptScan::intact(scan)))
    }

    /// Completes a derivation to which all intact batches of `span` were applied. If a transaction was open at a hole, the
    /// segment is read again.
    pub async fn finish(
        &self,
        span: &Span,
        mut derivation: Derivation,
        corrupt: &[CorruptRange],
    ) -> Result<Derived, StorageError> {
        derivation.skip_to(span.end);

        let may_have_lost_batches = !corrupt.is_empty() || self.may_have_hole(span.base..span.end);
        if derivation.skipped_end.is_some() && may_have_lost_batches {
            return self.derive_across_holes(span, derivation).await;
        }
        Ok(Derived { producers: derivation.producers, aborted: derivation.aborted, lost: Vec::new() })
    }
}
