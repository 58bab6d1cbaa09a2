//! Which records a fetch acquires.

use std::ops::Range;
use std::sync::Arc;

use model::Instant;

use super::{Delivery, Limits, Span, Status};
use crate::state::ARCHIVED;

/// How far a large batch may exceed the lock limit. This bounds the spans that acknowledgements can make of it.
const OVERSHOOT_MAX: i64 = 10_000;

/// A batch of the log.
#[derive(Clone, Debug)]
pub struct Batch {
    /// Its offsets.
    pub offsets: Range<i64>,
    /// Whether no member gets it: it is a marker, empty, or aborted.
    pub is_skipped: bool,
}

/// What a fetch wants.
#[derive(Clone, Debug)]
pub struct Demand {
    /// Who gets the locks.
    pub member_id: Arc<str>,
    /// How many records. The last batch is completed unless `is_exact`.
    pub record_count: i64,
    /// Whether the mode is `record_limit` (KIP-1206).
    pub is_exact: bool,
    /// From this size, a range ends with its batch.
    pub range_size: i64,
}

/// Records that a member has locked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Acquired {
    /// Their offsets.
    pub offsets: Range<i64>,
    /// Including this delivery.
    pub delivery_count: i16,
}

impl Delivery {
    /// The first offset that can be acquired; `None` at the lock limit.
    pub fn next_offset(&self, limits: &Limits) -> Option<i64> {
        self.available(self.offsets.start..self.window_end(limits)).next().map(|(range, _)| range.start)
    }

    /// Locks records of `batches`, which are what the log has from the offset `from` on.
    pub fn acquire(
        &mut self,
        demand: &Demand,
        mut from: i64,
        batches: &[Batch],
        limits: &Limits,
        now: Instant,
    ) -> Vec<Acquired> {
        let mut acquired = Vec::<Acquired>::new();
        let mut left = demand.record_count;
        let mut is_exact = demand.is_exact;
        // The delivery count of records that have failed often. They are delivered apart from all others.
        let mut suspects = None;
        'batches: for Batch { offsets, is_skipped } in batches {
            self.archive(from..offsets.start);
            from = offsets.end;
            if offsets.start >= self.window_end(limits) || left <= 0 && !is_skipped {
                break;
            }
            if *is_skipped {
                self.archive(offsets.clone());
                continue;
            }
            let end = offsets.end.min(self.offsets.end.max(self.limit(limits).saturating_add(if is_exact {
                0
            } else {
                OVERSHOOT_MAX
            })));
            for (mut range, span) in self.available(offsets.start..end) {
                let reduced = reduced_size(&span, limits);
                if let Some(size) = reduced.filter(|_| acquired.is_empty()) {
                    left = left.min(size);
                    is_exact = true;
                    suspects = Some(span.delivery_count);
                }
                if reduced.map(|_| span.delivery_count) != suspects || is_exact && left <= 0 {
                    break 'batches;
                }
                if is_exact {
                    range.end = range.end.min(range.start.saturating_add(left));
                }
                left -= range.end - range.start;
                let delivery_count = span.delivery_count.saturating_add(1);
                let is_open = |last: &Acquired| {
                    is_exact
                        || range.start > offsets.start
                        || range.start - last.offsets.start < demand.range_size
                };
                match acquired.last_mut() {
                    Some(last)
                        if (last.offsets.end, last.delivery_count) == (range.start, delivery_count)
                            && is_open(last) =>
                    {
                        last.offsets.end = range.end;
                    }
                    _ => acquired.push(Acquired { offsets: range, delivery_count }),
                }
            }
            // Archiving anything later would move the window past the rest of this batch.
            if end < offsets.end || is_exact && left <= 0 {
                break;
            }
        }

        let acquired_count: i64 = acquired.iter().map(|it| it.offsets.end - it.offsets.start).sum();
        for Acquired { offsets, delivery_count } in &acquired {
            self.change(offsets.clone(), |span| {
                span.status = Status::Acquired(Arc::clone(&demand.member_id), now + limits.lock_duration);
                span.delivery_count = *delivery_count;
                span.delivered_with = acquired_count;
            });
        }
        acquired
    }

    /// Finishes the offsets of a range that nobody holds.
    pub(super) fn archive(&mut self, range: Range<i64>) {
        for (range, _) in Vec::from_iter(self.available(range)) {
            self.store(range, |_| Status::Finished(ARCHIVED));
        }
    }

    fn limit(&self, limits: &Limits) -> i64 {
        self.offsets.start.saturating_add(limits.lock_count_max)
    }

    fn window_end(&self, limits: &Limits) -> i64 {
        self.offsets.end.max(self.limit(limits))
    }

    /// The parts of a range that can be acquired, including the one after all spans.
    fn available(&self, range: Range<i64>) -> impl Iterator<Item = (Range<i64>, Span)> {
        let new = Some(range.start.max(self.offsets.end)..range.end).filter(|new| !new.is_empty());
        let known = self.overlapping(range).filter(|(_, span)| {
            mistakes::inject!(LocksAreIgnored if matches!(span.status, Status::Acquired(..)) && span.delivery_count == 1 => return true);
            span.status == Status::Available && span.write <= self.stored
        });
        known.map(|(range, span)| (range, span.clone())).chain(new.map(|new| (new, Span::default())))
    }
}

/// From half the limit, each delivery is half as large, and the last has one record. So a record that crashes its consumer
/// takes no other with it.
fn reduced_size(span: &Span, limits: &Limits) -> Option<i64> {
    let is_last = span.delivery_count >= limits.delivery_count_max - 1;
    (span.delivery_count >= 2.max((limits.delivery_count_max + 1) / 2))
        .then(|| if is_last { 1 } else { 1.max(span.delivered_with / 2) })
}
