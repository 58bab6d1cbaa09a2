//! Derives a log's producer and transaction state from its batches. Opening, recovery, truncation, repair, the scrub and the
//! first `read_committed` fetch of a segment all use this code.
//!
//! Two kinds of files add what the log no longer holds. A producer snapshot is the starting point, once the log has
//! confirmed its open transactions. And where a segment has a hole, its transaction index and the next snapshot say which
//! [markers were lost](lost_markers) in it.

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
use super::corruption::{CorruptScan, scan_past_corruption};
use super::scan::{ScanRange, scan_segment};
use crate::aborted_transaction::AbortedTransaction;
use crate::config::LogConfig;
use crate::error::StorageError;
use crate::leader_epochs::LeaderEpochs;
use crate::producer_state::ProducerState;
use crate::salvage::Bounds;
use crate::segment::LogLocation;

pub(crate) use lost_markers::{LostMarker, Outcome};

/// The first offset of each open transaction.
pub(super) type OpenTransactions = BTreeMap<ProducerId, Offset>;

/// The files of a log at one moment, to be read without its lock.
pub(super) struct LogFiles<E: Env> {
    pub env: E,
    pub location: LogLocation<E>,
    pub config: Arc<LogConfig>,
    /// The base offsets and sizes of the segments.
    pub segments: Vec<(Offset, u64)>,
    pub snapshots: BTreeSet<Offset>,
    pub first_dirty: Offset,
    high_watermark: Offset,
    /// See [`Log::evicted_producers_end`].
    evicted_end: Offset,
    /// See [`Log::set_aside`].
    set_aside: BTreeSet<Offset>,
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
    /// The transactions that the running log has open at `end`, if that is its end.
    pub live: Option<OpenTransactions>,
}

/// Which abort markers a segment's transaction index is known to list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum IndexState {
    Complete,
    /// After a crash: those before this offset, which were flushed.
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
    producers: ProducerState,
    aborted: Vec<AbortedTransaction>,
    next_offset: Offset,
    /// The end of the last offsets that were missing while a transaction was open.
    skipped_end: Option<Offset>,
    /// The abort markers of the transactions that had no such offsets.
    certain_aborts: Vec<Offset>,
}

/// The result for one segment.
pub(crate) struct Derived {
    /// The state at its end.
    pub producers: ProducerState,
    /// Its transaction index.
    pub aborted: Vec<AbortedTransaction>,
    /// The markers that were applied although the segment lacks them, each with a batch to take its place.
    pub lost: Vec<(LostMarker, BatchHeader, Bytes)>,
}

impl Derivation {
    fn new(mut start: ProducerState, from: Offset, high_watermark: Offset, evicted_end: Offset) -> Self {
        start.evict_before(evicted_end);
        let producers = start.clone();
        let aborted = Vec::new();
        Self {
            start,
            from,
            high_watermark,
            evicted_end,
            producers,
            aborted,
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
            self.certain_aborts.extend(is_certain.then_some(aborted.last_offset));
            self.aborted.push(aborted);
        }
        if header.last_offset() < self.evicted_end {
            self.producers.evict_one(header.producer_id);
        }
        if header.attributes.is_control() && header.last_offset() < self.high_watermark {
            self.producers.commit(self.high_watermark);
        }
    }

    fn skip_to(&mut self, offset: Offset) {
        if offset > self.next_offset && self.producers.first_open_offset().is_some() {
            self.skipped_end = Some(offset);
        }
    }
}

/// Whether a batch only closes a gap in the offsets.
pub(crate) fn is_filler(header: &BatchHeader) -> bool {
    header.record_count == 0 && !header.has_producer_id()
}

impl Span {
    /// A whole segment of a log that is open.
    pub fn whole(base: Offset, size_bytes: u64, end: Offset) -> Self {
        let index = IndexState::Complete;
        let pending = Vec::new();
        Self { base, size_bytes, end, is_partial: false, index, pending, live: None }
    }

    fn bounds<'a>(&self, epochs: &'a LeaderEpochs) -> Bounds<'a> {
        let Span { base, size_bytes, .. } = *self;
        let end_offset = if self.is_partial { Offset(i64::MAX) } else { self.end };
        Bounds { base, size_bytes, end_offset, batch_end: None, epochs, epochs_end: base }
    }
}

impl<E: Env> Log<E> {
    pub(super) fn files(&self) -> LogFiles<E> {
        LogFiles {
            env: self.env.clone(),
            location: self.location.clone(),
            config: Arc::clone(&self.config),
            segments: self.segments().collect(),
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
        (index, end): (usize, Offset),
        derived: Derived,
    ) -> Result<ProducerState, StorageError> {
        let segment = &mut self.segments[index];
        segment.install_aborted(&self.location, derived.aborted)?;
        self.unsynced.aborted = true;
        segment.transactions.stable_end = derived.producers.first_open_offset().unwrap_or(end);
        if !derived.lost.is_empty() {
            // The first reader then has the markers written.
            segment.transactions.distrust();
        }
        Ok(derived.producers)
    }

    /// Makes derived state that of the log's end.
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

    /// The producer state at `end`, from the newest intact snapshot at or before it and the later batches. Also returns that
    /// snapshot's offset.
    pub async fn producers_at(&self, end: Offset) -> Result<(ProducerState, Option<Offset>), StorageError> {
        let (mut producers, snapshot) = self.snapshot_up_to(end).await?;
        let from = snapshot.unwrap_or(Offset(0));
        let ends = self.segments.iter().skip(1).map(|(base, _)| Some(*base)).chain([None]);
        for ((base, size_bytes), next) in self.segments.iter().copied().zip(ends) {
            let is_partial = next.is_none_or(|next| next > end);
            let span = Span { is_partial, ..Span::whole(base, size_bytes, next.unwrap_or(end).min(end)) };
            if from.max(base) < span.end {
                producers = self.derive(&span, self.begin(producers, from.max(base))).await?.1.producers;
            }
        }
        Ok((producers, snapshot))
    }

    /// Derives the state of a span from that at its base offset.
    pub async fn derive_segment(&self, span: &Span) -> Result<(CorruptScan, Derived), StorageError> {
        let (producers, _) = self.producers_at(span.base).await?;
        self.derive(span, self.begin(producers, span.base)).await
    }

    async fn derive(
        &self,
        span: &Span,
        mut derivation: Derivation,
    ) -> Result<(CorruptScan, Derived), StorageError> {
        let location = &self.location;
        let config = &*self.config;
        let Span { base, size_bytes, end, .. } = span;
        let range = ScanRange {
            end_offset: *end,
            verifies_transactions: true,
            ..ScanRange::headers(*base, *size_bytes)
        };
        let found = match scan_segment(location, config, range, |header, body| derivation.apply(header, body))
            .await
        {
            Ok(scan)
                if scan.torn.is_none() && (span.is_partial || scan.segment.size_bytes == *size_bytes) =>
            {
                CorruptScan::intact(scan)
            }
            Err(error) if !error.is_unreadable() => return Err(error),
            _ => {
                derivation = derivation.restart();
                let epochs = LeaderEpochs::default();
                let apply = |header: &_, body: &Bytes| derivation.apply(header, body);
                scan_past_corruption((location, config), span.bounds(&epochs), (*end, *end), apply).await?
            }
        };
        let derived = self.finish(span, derivation, !found.corrupt.is_empty()).await?;
        Ok((found, derived))
    }

    /// Completes a derivation to which all intact batches of `span` were applied. If a transaction was open at a hole, the
    /// segment is read again.
    pub async fn finish(
        &self,
        span: &Span,
        mut derivation: Derivation,
        is_corrupt: bool,
    ) -> Result<Derived, StorageError> {
        derivation.skip_to(span.end);
        if derivation.skipped_end.is_some() && (is_corrupt || self.may_have_hole(span.base..span.end)) {
            return self.derive_across_holes(span, derivation).await;
        }
        Ok(Derived { producers: derivation.producers, aborted: derivation.aborted, lost: Vec::new() })
    }
}
