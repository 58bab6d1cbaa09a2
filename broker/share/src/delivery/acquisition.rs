//! Decides which records a fetch acquires.
//!
//! The caller reads the log from [`Delivery::next_offset`] on, and passes the batches to [`Delivery::acquire`]. That
//! selects their available records in order until the request is satisfied, and then locks them. Three rules apply:
//!
//! - **The window.** New records are acquired only up to `share.partition.max.record.locks` offsets after the start
//!   offset. Records that are already in flight stay in the window even if that limit is lowered.
//! - **Offsets without a record for members** (compacted, aborted, or transaction markers) are archived on the way. No
//!   member would acknowledge them, so they would hold the start offset for ever.
//! - **Suspect records** have used half of their deliveries, and one of them may be crashing its consumer. They are
//!   delivered apart from all others, in half the number each time, and alone the last time. So a bad record takes no
//!   other record with it when it fails.

use std::ops::{ControlFlow, Range};
use std::sync::Arc;

use model::{Instant, Offset};

use super::spans::{Lock, Span, Status, offset_count};
use super::{Delivery, Limits};

/// How far a large batch may exceed the lock limit. This bounds the spans that acknowledgements can make of it.
const OVERSHOOT_MAX: i64 = 10_000;
/// The fewest deliveries after which a record is suspect, however low the group's limit is.
const SUSPECT_DELIVERY_COUNT_MIN: i16 = 2;

/// A batch of the log.
#[derive(Clone, Debug)]
pub struct LogBatch {
    /// The offsets that the batch covers.
    pub offsets: Range<Offset>,
    /// Whether no member gets the batch, because it is a marker, empty, or aborted.
    pub is_skipped: bool,
}

/// The records that a fetch requests.
#[derive(Clone, Debug)]
pub struct AcquireRequest {
    /// The member that gets the locks.
    pub member_id: Arc<str>,
    /// The number of records.
    pub record_count: i64,
    /// Whether `record_count` may be exceeded.
    pub mode: AcquireMode,
    /// The preferred number of records in one [`Acquired`]. A range of this size ends at the next batch boundary.
    pub range_size: i64,
}

/// The consumer's `share.acquire.mode` (KIP-1206).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AcquireMode {
    /// The last batch is acquired to its end, even if that gives more records than requested.
    BatchOptimized,
    /// No more records are acquired than requested.
    RecordLimit,
}

/// Consecutive records that a member has locked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Acquired {
    /// The offsets of the records.
    pub offsets: Range<Offset>,
    /// The number of their deliveries, including this one.
    pub delivery_count: i16,
}

impl Acquired {
    /// The number of offsets in the range.
    pub fn record_count(&self) -> i64 {
        offset_count(&self.offsets)
    }
}

impl Delivery {
    /// The first offset that can be acquired; `None` if the window has no available record.
    pub fn next_offset(&self, limits: &Limits) -> Option<Offset> {
        let window = self.spans.start()..self.window_end(limits, 0);
        let (offsets, _) = self.available(window).next()?;
        Some(offsets.start)
    }

    /// Locks records of `batches` and returns them in order.
    ///
    /// `batches` must be what the log has from `read_offset` on, because the offsets between them are archived.
    pub fn acquire(
        &mut self,
        request: &AcquireRequest,
        read_offset: Offset,
        batches: &[LogBatch],
        limits: &Limits,
        now: Instant,
    ) -> Vec<Acquired> {
        let mut selection = Selection::new(request);
        let mut previous_end = read_offset;

        for batch in batches {
            let compacted = previous_end..batch.offsets.start;
            self.archive_available(compacted);
            previous_end = batch.offsets.end;

            if batch.offsets.start >= self.window_end(limits, 0) {
                break;
            }
            if batch.is_skipped {
                self.archive_available(batch.offsets.clone());
                continue;
            }
            if self.select_from_batch(batch, &mut selection, limits).is_break() {
                break;
            }
        }

        self.lock(&selection.ranges, &request.member_id, now + limits.lock_duration);
        selection.ranges
    }

    /// Archives those records of `range` that could be acquired.
    pub(super) fn archive_available(&mut self, range: Range<Offset>) {
        let available: Vec<_> = self.available(range).map(|(offsets, _)| offsets).collect();
        for offsets in available {
            self.transition(offsets, |_| Status::ARCHIVED);
        }
    }

    /// Adds the available records of a batch to `selection`. Breaks if the fetch must not go on to the next batch.
    fn select_from_batch(
        &self,
        batch: &LogBatch,
        selection: &mut Selection,
        limits: &Limits,
    ) -> ControlFlow<()> {
        if selection.missing_count <= 0 {
            return ControlFlow::Break(());
        }

        let overshoot = match selection.mode {
            AcquireMode::BatchOptimized => OVERSHOOT_MAX,
            AcquireMode::RecordLimit => 0,
        };
        let end = batch.offsets.end.min(self.window_end(limits, overshoot));
        for (offsets, span) in self.available(batch.offsets.start..end) {
            selection.offer(offsets, &span, batch, limits)?;
        }

        // Archiving any later offset would extend the window over the rest of this batch.
        let may_have_rest = end < batch.offsets.end || selection.is_at_record_limit();
        if may_have_rest { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    fn lock(&mut self, ranges: &[Acquired], member_id: &Arc<str>, deadline: Instant) {
        let delivery_size = ranges.iter().map(Acquired::record_count).sum();
        for range in ranges {
            self.spans.edit(range.offsets.clone(), |span| {
                span.status = Status::Acquired(Lock { member_id: Arc::clone(member_id), deadline });
                span.delivery_count = range.delivery_count;
                span.last_delivery_size = delivery_size;
            });
        }
    }

    /// The offset before which records may be acquired, if the lock limit may be exceeded by `overshoot` records.
    fn window_end(&self, limits: &Limits, overshoot: i64) -> Offset {
        let lock_limit = self.spans.start().0.saturating_add(limits.lock_count_max);
        self.spans.end().max(Offset(lock_limit.saturating_add(overshoot)))
    }

    /// The parts of `range` that can be acquired, in order, each with its state.
    fn available(&self, range: Range<Offset>) -> impl Iterator<Item = (Range<Offset>, Span)> {
        let never_acquired = range.start.max(self.spans.end())..range.end;

        self.spans
            .overlapping(range)
            .filter(|(_, span)| self.can_acquire(span))
            .map(|(offsets, span)| (offsets, span.clone()))
            .chain([(never_acquired, Span::default())])
            .filter(|(offsets, _)| !offsets.is_empty())
    }

    /// A released record waits until its delivery count is stored, so that a new leader does not forget that delivery.
    fn can_acquire(&self, span: &Span) -> bool {
        mistakes::inject!(LocksAreIgnored if span.status.lock().is_some() && span.delivery_count == 1 => return true);
        span.status == Status::Available && self.writes.is_stored(span.write)
    }
}

/// The records that a fetch has chosen so far, and not locked yet.
struct Selection {
    ranges: Vec<Acquired>,
    /// The number of records still to select. Completing a batch can make it negative.
    missing_count: i64,
    mode: AcquireMode,
    range_size: i64,
    /// The delivery count of the selected records, if they are suspect.
    suspect_delivery_count: Option<i16>,
}

impl Selection {
    fn new(request: &AcquireRequest) -> Self {
        Self {
            ranges: Vec::new(),
            missing_count: request.record_count,
            mode: request.mode,
            range_size: request.range_size,
            suspect_delivery_count: None,
        }
    }

    fn is_at_record_limit(&self) -> bool {
        self.mode == AcquireMode::RecordLimit && self.missing_count <= 0
    }

    /// Selects as many of these available records of `batch` as the rules allow. Breaks if they allow none.
    fn offer(
        &mut self,
        mut offsets: Range<Offset>,
        span: &Span,
        batch: &LogBatch,
        limits: &Limits,
    ) -> ControlFlow<()> {
        // The first record decides whether this is a delivery of suspect records.
        let is_suspect = is_suspect(span, limits);
        if is_suspect && self.ranges.is_empty() {
            self.missing_count = self.missing_count.min(suspect_delivery_size(span, limits));
            self.mode = AcquireMode::RecordLimit;
            self.suspect_delivery_count = Some(span.delivery_count);
        }

        let belongs_to_delivery = match self.suspect_delivery_count {
            Some(delivery_count) => span.delivery_count == delivery_count,
            None => !is_suspect,
        };
        if !belongs_to_delivery || self.is_at_record_limit() {
            return ControlFlow::Break(());
        }

        if self.mode == AcquireMode::RecordLimit {
            let limit = Offset(offsets.start.0.saturating_add(self.missing_count));
            offsets.end = offsets.end.min(limit);
        }
        self.push(Acquired { offsets, delivery_count: span.delivery_count.saturating_add(1) }, batch);
        ControlFlow::Continue(())
    }

    /// Adds records of `batch`, as a part of the last range if they continue it.
    fn push(&mut self, range: Acquired, batch: &LogBatch) {
        self.missing_count -= range.record_count();

        let may_split_here =
            self.mode == AcquireMode::BatchOptimized && range.offsets.start == batch.offsets.start;
        if let Some(last) = self.ranges.last_mut()
            && last.offsets.end == range.offsets.start
            && last.delivery_count == range.delivery_count
            && (last.record_count() < self.range_size || !may_split_here)
        {
            last.offsets.end = range.offsets.end;
        } else {
            self.ranges.push(range);
        }
    }
}

fn is_suspect(span: &Span, limits: &Limits) -> bool {
    let half_of_limit = (limits.delivery_count_max + 1) / 2;
    span.delivery_count >= half_of_limit.max(SUSPECT_DELIVERY_COUNT_MIN)
}

/// The most records in a delivery that starts with these suspect ones.
fn suspect_delivery_size(span: &Span, limits: &Limits) -> i64 {
    let is_last_delivery = span.delivery_count >= limits.delivery_count_max - 1;
    if is_last_delivery { 1 } else { (span.last_delivery_size / 2).max(1) }
}
