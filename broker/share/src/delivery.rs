//! The records of one partition that a group has in flight.
//!
//! A change takes effect at once, and belongs to the next write. The caller repeats that write until it succeeds, or drops the
//! whole delivery. Only then may it confirm an acknowledgement, and only then can a released record be acquired again.

mod acquisition;
mod archiving;

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use model::{ErrorCode, Instant};

use crate::acknowledgement::{Acknowledgements, Verdict};
use crate::state::{ACKNOWLEDGED, ARCHIVED, ARCHIVING, AVAILABLE, ShareState, StateBatch, combine};
pub use acquisition::{Acquired, Batch, Demand};
pub use archiving::{DeadLetter, DeadLetterCause};

/// An error for a client, with its message.
pub type Refusal = (ErrorCode, &'static str);

/// A group's configs.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// `share.record.lock.duration.ms`.
    pub lock_duration: Duration,
    /// `share.delivery.count.limit`.
    pub delivery_count_max: i16,
    /// `share.partition.max.record.locks`: how far from the start offset new records are acquired.
    pub lock_count_max: i64,
    /// `share.renew.acknowledge.enable`.
    pub allows_renewal: bool,
    /// Whether rejected and exhausted records go to a dead-letter queue.
    pub has_dead_letter_queue: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
enum Status {
    #[default]
    Available,
    /// By this member, until then.
    Acquired(Arc<str>, Instant),
    /// On its way to the dead-letter queue. The cause is not stored, so a new leader lacks it.
    Archiving(Option<DeadLetterCause>),
    /// With its stored state.
    Finished(i8),
}

impl Status {
    fn from_stored(state: i8) -> Self {
        match state {
            ARCHIVING => Self::Archiving(None),
            ACKNOWLEDGED.. => Self::Finished(state),
            _ => Self::Available,
        }
    }

    fn to_stored(&self) -> i8 {
        match self {
            Self::Available | Self::Acquired(..) => AVAILABLE,
            Self::Archiving(_) => ARCHIVING,
            Self::Finished(state) => *state,
        }
    }

    /// The status of a record that no member has accepted, and that is not delivered again.
    fn failed(cause: DeadLetterCause, limits: &Limits) -> Self {
        if limits.has_dead_letter_queue { Self::Archiving(Some(cause)) } else { Self::Finished(ARCHIVED) }
    }
}

#[derive(Clone, Debug, Default)]
struct Span {
    end: i64,
    status: Status,
    delivery_count: i16,
    /// How many records its last delivery had.
    delivered_with: i64,
    /// The write that stores its status.
    write: u64,
}

/// The state of each record from the start offset on.
#[derive(Debug, Default)]
pub struct Delivery {
    state_epoch: i32,
    /// What `spans` cover, without holes. The first record is not finished.
    offsets: Range<i64>,
    spans: BTreeMap<i64, Span>,
    /// The numbers of the last writes that are needed, begun and confirmed.
    needed: u64,
    begun: u64,
    stored: u64,
}

impl Delivery {
    /// Continues from a state that has a start offset.
    pub fn new(state: &ShareState) -> Self {
        let start = state.start_offset.max(0);
        let mut this = Self { state_epoch: state.state_epoch, offsets: start..start, ..Self::default() };
        for batch in combine(&state.batches, start) {
            let range = batch.first_offset..batch.last_offset + 1;
            mistakes::inject!(HolesAreArchived => this.archive(this.offsets.end..range.start));
            this.change(range.clone(), |span| {
                span.status =
                    Status::from_stored(batch.delivery_state);
                mistakes::inject!(ArchivingIsNotResumed if batch.delivery_state == ARCHIVING => span.status = Status::Finished(ARCHIVED));
                span.delivery_count = batch.delivery_count;
                span.delivered_with = range.end - range.start;
            });
        }
        this
    }

    /// From the start offset to the end of the records that were ever acquired.
    pub fn offsets(&self) -> Range<i64> {
        self.offsets.clone()
    }

    /// The memory that grows with its records.
    pub fn size_bytes(&self) -> usize {
        self.spans.len() * 2 * size_of::<(i64, Span)>()
    }

    /// Applies all of a member's acknowledgements, or none. They are stored with [`Delivery::needed_write`].
    pub fn acknowledge(
        &mut self,
        member_id: &str,
        all: &Acknowledgements,
        limits: &Limits,
        now: Instant,
    ) -> Result<(), Refusal> {
        let is_held = |span: &Span| matches!(&span.status, Status::Acquired(holder, until) if **holder == *member_id && now < *until);
        for (range, verdict) in &all.0 {
            if range.end > self.offsets.end || !self.overlapping(range.clone()).all(|(_, span)| is_held(span))
            {
                return Err(Self::NOT_HELD);
            }
            if *verdict == Verdict::Renew && !limits.allows_renewal {
                return Err((
                    ErrorCode::InvalidRecordState,
                    "The group has share.renew.acknowledge.enable=false.",
                ));
            }
        }
        for (range, verdict) in all.0.iter().cloned() {
            match verdict {
                Verdict::Accept => self.store(range, |_| Status::Finished(ACKNOWLEDGED)),
                Verdict::Reject => self.store(range, |_| Status::failed(DeadLetterCause::Rejected, limits)),
                Verdict::Gap => self.store(range, |_| Status::Finished(ARCHIVED)),
                Verdict::Release => self.release(range, limits),
                Verdict::Renew => self.change(range, |span| {
                    if let Status::Acquired(_, until) = &mut span.status {
                        *until = now + limits.lock_duration;
                    }
                }),
            }
        }
        Ok(())
    }

    /// The error for the acknowledgement of a record that is not the member's.
    pub const NOT_HELD: Refusal = (
        ErrorCode::InvalidRecordState,
        "The member holds no lock on these records: it has expired, or the leader or the session has changed.",
    );

    /// Releases the locks that `is_over` selects by their member and deadline.
    pub fn release_locks(&mut self, limits: &Limits, is_over: impl Fn(&str, Instant) -> bool) {
        let over = self.spans.iter().filter(
            |(_, span)| matches!(&span.status, Status::Acquired(holder, until) if is_over(holder, *until)),
        );
        for range in Vec::from_iter(over.map(|(start, span)| *start..span.end)) {
            self.release(range, limits);
        }
    }

    /// When the next lock expires.
    pub fn deadline(&self) -> Option<Instant> {
        let until =
            |span: &Span| if let Status::Acquired(_, until) = span.status { Some(until) } else { None };
        self.spans.values().filter_map(until).min()
    }

    /// Gives up the records before the log start offset, except those that the dead-letter queue still needs.
    pub fn start_at(&mut self, offset: i64) {
        let deleted = self
            .overlapping(self.offsets.start..offset)
            .filter(|(_, span)| matches!(span.status, Status::Available | Status::Acquired(..)));
        for range in Vec::from_iter(deleted.map(|(range, _)| range)) {
            self.store(range, |_| Status::Finished(ARCHIVED));
        }

        self.store(self.offsets.end..offset, |_| Status::Finished(ARCHIVED));
    }

    /// Needs a write even without a change. That write fails if the group's offsets were reset or deleted.
    pub fn request_write(&mut self) {
        self.needed = self.begun + 1;
    }

    /// The number of the write that stores all changes so far.
    pub fn needed_write(&self) -> u64 {
        self.needed
    }

    /// The number of the last confirmed write.
    pub fn stored_write(&self) -> u64 {
        self.stored
    }

    /// The changes that are not confirmed yet, if any. Only one write may be on its way.
    pub fn begin_write(&mut self, leader_epoch: i32) -> Option<ShareState> {
        if self.needed == self.stored {
            return None;
        }
        self.begun = self.needed;
        let mut batches = Vec::new();
        let mut complete_count = 0;
        for (&first_offset, &Span { end, ref status, delivery_count, write, .. }) in &self.spans {
            let delivery_state = status.to_stored();
            if matches!(status, Status::Finished(_)) {
                complete_count += end - first_offset;
            }
            batches.extend((write > self.stored).then_some(StateBatch {
                first_offset,
                last_offset: end - 1,
                delivery_state,
                delivery_count,
            }));
        }
        let start_offset = self.offsets.start;
        let complete_count = i32::try_from(complete_count).unwrap_or(i32::MAX);
        Some(ShareState {
            state_epoch: self.state_epoch,
            leader_epoch,
            start_offset,
            complete_count,
            batches,
        })
    }

    /// The last begun write is committed.
    pub fn confirm_write(&mut self) {
        self.stored = self.begun;
    }

    fn release(&mut self, range: Range<i64>, limits: &Limits) {
        self.store(range, |span| {
            if span.delivery_count < limits.delivery_count_max {
                Status::Available
            } else {
                Status::failed(DeadLetterCause::Exhausted, limits)
            }
        });
    }

    /// The spans in a range, each cut to it.
    fn overlapping(&self, range: Range<i64>) -> impl Iterator<Item = (Range<i64>, &Span)> {
        let first = self.spans.range(..=range.start).next_back().map_or(range.start, |(start, _)| *start);
        let cut = self
            .spans
            .range(first..)
            .map(move |(start, span)| (range.start.max(*start)..range.end.min(span.end), span));
        cut.take_while(|(range, _)| !range.is_empty())
    }

    fn store(&mut self, range: Range<i64>, status: impl Fn(&Span) -> Status) {
        if range.end > range.start.max(self.offsets.start) {
            let write = self.begun + 1;
            self.needed = write;
            self.change(range, |span| {
                span.status = status(span);
                span.write = write;
            });
        }
    }

    /// Edits the part of a range from the start offset on, which then passes the finished records.
    fn change(&mut self, range: Range<i64>, edit: impl Fn(&mut Span)) {
        let range = range.start.max(self.offsets.start)..range.end;
        if range.is_empty() {
            return;
        }
        if range.end > self.offsets.end {
            self.spans.insert(self.offsets.end, Span { end: range.end, ..Span::default() });
            self.offsets.end = range.end;
        }
        for offset in [range.start, range.end] {
            if let Some((_, span)) =
                self.spans.range_mut(..offset).next_back().filter(|(_, span)| span.end > offset)
            {
                let rest = span.clone();
                span.end = offset;
                self.spans.insert(offset, rest);
            }
        }
        self.spans.range_mut(range).for_each(|(_, span)| edit(span));
        while let Some(first) =
            self.spans.first_entry().filter(|it| matches!(it.get().status, Status::Finished(_)))
        {
            self.offsets.start = first.remove().end;
        }
    }
}
