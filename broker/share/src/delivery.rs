//! The records of one partition that a group has in flight, as the partition's leader tracks them.
//!
//! A record starts as available. A fetch acquires it, which locks it for one member and counts one delivery. Then:
//!
//! - If the member accepts the record, it is finished.
//! - If the member releases it, or the lock ends, it is available again. After its last allowed delivery it fails instead.
//! - If the member rejects it, it fails.
//!
//! A failed record is finished at once, unless it has to go to the group's dead-letter queue first. The start offset
//! passes only finished records, so every record is delivered at least once while the log has it.
//!
//! # Storing changes
//!
//! A change takes effect in memory at once, and belongs to the next write to the share coordinator. The caller gets that
//! write from [`Delivery::begin_write`], and calls [`Delivery::confirm_write`] once it is committed. After a failure it
//! begins again, or drops the whole delivery. Two things wait for the confirmation: the response to an acknowledgement,
//! and the next delivery of a released record.
//!
//! Acquiring a record and renewing its lock are not stored. A new leader therefore delivers locked records again.

mod acquisition;
mod archiving;
mod spans;
mod writes;

use std::ops::Range;
use std::time::Duration;

use model::{ErrorCode, Instant, LeaderEpoch, Offset};

use crate::ShareError;
use crate::acknowledgement::{AcknowledgeType, AcknowledgedRange, Acknowledgements};
use crate::state::{DeliveryState, ShareState, StateBatch, combine};
pub use acquisition::{AcquireMode, AcquireRequest, Acquired, LogBatch};
pub use archiving::{DeadLetter, DeadLetterCause};
use spans::{Lock, Span, Spans, Status, offset_count};
pub use writes::WriteNumber;
use writes::Writes;

const RENEWAL_DISABLED: ShareError =
    ShareError::new(ErrorCode::InvalidRecordState, "The group has share.renew.acknowledge.enable=false.");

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

/// The state of each record from the start offset on.
#[derive(Debug)]
pub struct Delivery {
    state_epoch: i32,
    spans: Spans,
    writes: Writes,
}

impl Delivery {
    /// Continues from a stored state that has a start offset. The records between its batches are available.
    pub fn new(state: &ShareState) -> Self {
        let start_offset = state.start_offset.max(Offset(0));
        let mut delivery = Self {
            state_epoch: state.state_epoch,
            spans: Spans::new(start_offset),
            writes: Writes::default(),
        };

        for batch in combine(&state.batches, start_offset) {
            let offsets = batch.first_offset..batch.last_offset.plus(1);
            let status = Status::from_stored(batch.delivery_state);
            mistakes::inject!(HolesAreArchived => delivery.archive_available(delivery.spans.end()..offsets.start));
            mistakes::inject!(ArchivingIsNotResumed if status.is_archiving() => let status = Status::ARCHIVED);

            delivery.spans.edit(offsets.clone(), |span| {
                span.status = status.clone();
                span.delivery_count = batch.delivery_count;
                span.last_delivery_size = offset_count(&offsets);
            });
        }
        delivery
    }

    /// The offsets in flight: from the start offset to the end of the records that were ever acquired.
    pub fn offsets(&self) -> Range<Offset> {
        self.spans.start()..self.spans.end()
    }

    /// An estimate of the memory that grows with the records in flight.
    pub fn size_bytes(&self) -> usize {
        self.spans.size_bytes()
    }

    /// Applies all of a member's acknowledgements, or none. [`Delivery::needed_write`] then names the write that stores
    /// them. Offsets before the start offset are already finished, and are ignored.
    pub fn acknowledge(
        &mut self,
        member_id: &str,
        acknowledgements: &Acknowledgements,
        limits: &Limits,
        now: Instant,
    ) -> Result<(), ShareError> {
        for range in &acknowledgements.ranges {
            if !self.is_held_by(member_id, range.offsets.clone(), now) {
                return Err(ShareError::NOT_HELD);
            }
            if range.kind == AcknowledgeType::Renew && !limits.allows_renewal {
                return Err(RENEWAL_DISABLED);
            }
        }

        for AcknowledgedRange { offsets, kind } in acknowledgements.ranges.iter().cloned() {
            match kind {
                AcknowledgeType::Accept => {
                    self.transition(offsets, |_| Status::Finished(DeliveryState::Acknowledged))
                }
                AcknowledgeType::Reject => {
                    self.transition(offsets, |_| failed_status(DeadLetterCause::Rejected, limits))
                }
                AcknowledgeType::Gap => self.transition(offsets, |_| Status::ARCHIVED),
                AcknowledgeType::Release => self.release(offsets, limits),
                AcknowledgeType::Renew => self.renew(offsets, now + limits.lock_duration),
            }
        }
        Ok(())
    }

    /// Releases the records whose locks have expired.
    pub fn release_expired_locks(&mut self, limits: &Limits, now: Instant) {
        self.release_locks(limits, |lock| lock.deadline <= now);
    }

    /// Releases all records that a member holds.
    pub fn release_member_locks(&mut self, limits: &Limits, member_id: &str) {
        self.release_locks(limits, |lock| *lock.member_id == *member_id);
    }

    /// The time at which the next lock expires; `None` if no record is locked.
    pub fn next_lock_deadline(&self) -> Option<Instant> {
        let locks = self.spans.iter().filter_map(|(_, span)| span.status.lock());
        locks.map(|lock| lock.deadline).min()
    }

    /// Archives the records that the log has deleted, except those that still go to the dead-letter queue.
    pub fn archive_deleted(&mut self, log_start_offset: Offset) {
        let deleted_in_flight: Vec<_> = self
            .spans
            .overlapping(self.spans.start()..log_start_offset)
            .filter(|(_, span)| matches!(span.status, Status::Available | Status::Acquired(_)))
            .map(|(offsets, _)| offsets)
            .collect();
        for offsets in deleted_in_flight {
            self.transition(offsets, |_| Status::ARCHIVED);
        }

        let never_acquired = self.spans.end()..log_start_offset;
        self.transition(never_acquired, |_| Status::ARCHIVED);
    }

    /// Requests a write even without a change. That write fails if the group's offsets were reset or deleted.
    pub fn request_write(&mut self) {
        self.writes.request();
    }

    /// The write that stores all changes so far.
    pub fn needed_write(&self) -> WriteNumber {
        self.writes.needed()
    }

    /// The last confirmed write.
    pub fn stored_write(&self) -> WriteNumber {
        self.writes.stored()
    }

    /// Whether dropping the delivery loses nothing: it has no lock, no dead letter and no change to store.
    pub fn is_idle(&self) -> bool {
        self.next_lock_deadline().is_none() && !self.is_archiving() && self.writes.are_all_stored()
    }

    /// Returns all changes that are not confirmed yet, if there are any. Only one write may be in flight.
    pub fn begin_write(&mut self, leader_epoch: LeaderEpoch) -> Option<ShareState> {
        if self.writes.are_all_stored() {
            return None;
        }
        debug_assert!(self.spans.are_contiguous(), "every record in flight has exactly one state");
        self.writes.begin();

        let mut batches = Vec::new();
        let mut complete_count = 0;
        for (offsets, span) in self.spans.iter() {
            if span.status.is_finished() {
                complete_count += offset_count(&offsets);
            }
            if !self.writes.is_stored(span.write) {
                batches.push(StateBatch {
                    first_offset: offsets.start,
                    last_offset: offsets.end.plus(-1),
                    delivery_state: span.status.to_stored(),
                    delivery_count: span.delivery_count,
                });
            }
        }

        Some(ShareState {
            state_epoch: self.state_epoch,
            leader_epoch,
            start_offset: self.spans.start(),
            complete_count: i32::try_from(complete_count).unwrap_or(i32::MAX),
            batches,
        })
    }

    /// Records that the share coordinator has committed the write that was begun last.
    pub fn confirm_write(&mut self) {
        self.writes.confirm();
    }

    fn is_held_by(&self, member_id: &str, offsets: Range<Offset>, now: Instant) -> bool {
        if offsets.end > self.spans.end() {
            return false;
        }
        self.spans.overlapping(offsets).all(|(_, span)| {
            span.status.lock().is_some_and(|lock| *lock.member_id == *member_id && now < lock.deadline)
        })
    }

    fn renew(&mut self, offsets: Range<Offset>, deadline: Instant) {
        self.spans.edit(offsets, |span| {
            if let Status::Acquired(lock) = &mut span.status {
                lock.deadline = deadline;
            }
        });
    }

    fn release_locks(&mut self, limits: &Limits, has_ended: impl Fn(&Lock) -> bool) {
        let ended: Vec<_> = self
            .spans
            .iter()
            .filter(|(_, span)| span.status.lock().is_some_and(&has_ended))
            .map(|(offsets, _)| offsets)
            .collect();
        for offsets in ended {
            self.release(offsets, limits);
        }
    }

    fn release(&mut self, offsets: Range<Offset>, limits: &Limits) {
        self.transition(offsets, |span| {
            assert!(span.status.lock().is_some(), "only a locked record is released");
            if span.delivery_count < limits.delivery_count_max {
                Status::Available
            } else {
                failed_status(DeadLetterCause::Exhausted, limits)
            }
        });
    }

    /// Gives records a new status, which the next write stores. Offsets before the start offset are ignored.
    fn transition(&mut self, offsets: Range<Offset>, new_status: impl Fn(&Span) -> Status) {
        if offsets.is_empty() || offsets.end <= self.spans.start() {
            return;
        }

        let write = self.writes.request();
        self.spans.edit(offsets, |span| {
            assert!(!span.status.is_finished(), "a finished record keeps its state");
            span.status = new_status(span);
            span.write = write;
        });
    }
}

/// The status of a record that no member has accepted, and that is not delivered again.
fn failed_status(cause: DeadLetterCause, limits: &Limits) -> Status {
    if limits.has_dead_letter_queue { Status::Archiving(Some(cause)) } else { Status::ARCHIVED }
}
