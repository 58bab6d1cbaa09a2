//! The vocabulary of the scenarios in the modules below. All ranges include their last offset, as on the wire.

mod archiving;
mod coordinator;
mod delivery;

use std::ops::{Range, RangeInclusive};
use std::time::Duration;

use model::{ErrorCode, Instant, LeaderEpoch, Offset};

use super::DeliveryState::{Acknowledged, Archived, Archiving, Available};
use super::*;

const LIMITS: Limits = Limits {
    lock_duration: Duration::from_secs(30),
    delivery_count_max: 5,
    lock_count_max: 100,
    allows_renewal: true,
    has_dead_letter_queue: false,
};
const MEMBER: &str = "a";

const GAP: i8 = 0;
const ACCEPT: i8 = 1;
const RELEASE: i8 = 2;
const REJECT: i8 = 3;
const RENEW: i8 = 4;

/// The leader of a partition. Unless a test replaces the log, it has batches of 40 records.
struct Leader {
    delivery: Delivery,
    log: Vec<LogBatch>,
    limits: Limits,
    now: Instant,
}

impl Leader {
    fn starting_at(start_offset: i64) -> Self {
        Self::load(&state(start_offset, &[]))
    }

    fn load(state: &ShareState) -> Self {
        let log = (0..800).step_by(40).map(|first| data_batch(first..=first + 39)).collect();
        Self { delivery: Delivery::new(state), log, limits: LIMITS, now: second(0) }
    }

    fn next_offset(&self) -> Option<Offset> {
        self.delivery.next_offset(&self.limits)
    }

    fn fetch(&mut self, request: AcquireRequest) -> Vec<Acquired> {
        let Some(offset) = self.next_offset() else { return Vec::new() };
        let first_batch = self.log.partition_point(|batch| batch.offsets.end <= offset);
        self.delivery.acquire(&request, offset, &self.log[first_batch..], &self.limits, self.now)
    }

    fn acknowledge(&mut self, batches: &[RequestBatch]) -> Result<(), ErrorCode> {
        self.acknowledge_as(MEMBER, batches)
    }

    fn acknowledge_as(&mut self, member_id: &str, batches: &[RequestBatch]) -> Result<(), ErrorCode> {
        let mut parsed = Acknowledgements::default();
        for RequestBatch { offsets, types } in batches {
            let renewals = if types.contains(&RENEW) { Renewals::Announced } else { Renewals::NotAnnounced };
            parsed.add(offsets.clone(), types, renewals).map_err(|error| error.code)?;
        }
        self.delivery.acknowledge(member_id, &parsed, &self.limits, self.now).map_err(|error| error.code)
    }

    fn close_session(&mut self) {
        self.delivery.release_member_locks(&self.limits, MEMBER);
    }

    fn begin_write(&mut self) -> Option<ShareState> {
        self.delivery.begin_write(LeaderEpoch(0))
    }

    /// Makes a successful write, and returns what it has stored.
    fn write(&mut self) -> ShareState {
        let change = self.begin_write().expect("there is a change to store");
        self.delivery.confirm_write();
        change
    }
}

/// A batch of acknowledgements, as in a request.
struct RequestBatch {
    offsets: RangeInclusive<Offset>,
    types: Vec<i8>,
}

fn with_types(offsets: RangeInclusive<i64>, types: &[i8]) -> RequestBatch {
    RequestBatch { offsets: Offset(*offsets.start())..=Offset(*offsets.end()), types: types.to_vec() }
}

fn accept(offsets: RangeInclusive<i64>) -> RequestBatch {
    with_types(offsets, &[ACCEPT])
}

fn release(offsets: RangeInclusive<i64>) -> RequestBatch {
    with_types(offsets, &[RELEASE])
}

fn reject(offsets: RangeInclusive<i64>) -> RequestBatch {
    with_types(offsets, &[REJECT])
}

fn renew(offsets: RangeInclusive<i64>) -> RequestBatch {
    with_types(offsets, &[RENEW])
}

fn at_most(record_count: i64) -> AcquireRequest {
    AcquireRequest { member_id: MEMBER.into(), record_count, mode: AcquireMode::RecordLimit, range_size: 500 }
}

fn whole_batches_for(record_count: i64) -> AcquireRequest {
    AcquireRequest { mode: AcquireMode::BatchOptimized, ..at_most(record_count) }
}

fn first_delivery(offsets: RangeInclusive<i64>) -> Acquired {
    nth_delivery(1, offsets)
}

fn nth_delivery(delivery_count: i16, offsets: RangeInclusive<i64>) -> Acquired {
    Acquired { offsets: half_open(offsets), delivery_count }
}

fn data_batch(offsets: RangeInclusive<i64>) -> LogBatch {
    LogBatch { offsets: half_open(offsets), is_skipped: false }
}

fn marker(offset: i64) -> LogBatch {
    LogBatch { offsets: half_open(offset..=offset), is_skipped: true }
}

fn state(start_offset: i64, batches: &[StateBatch]) -> ShareState {
    ShareState { start_offset: Offset(start_offset), batches: batches.to_vec(), ..ShareState::default() }
}

/// The stored state of records that were delivered once.
fn stored(offsets: RangeInclusive<i64>, delivery_state: DeliveryState) -> StateBatch {
    let (first, last) = offsets.into_inner();
    StateBatch { first_offset: Offset(first), last_offset: Offset(last), delivery_state, delivery_count: 1 }
}

impl StateBatch {
    fn after_deliveries(self, delivery_count: i16) -> Self {
        Self { delivery_count, ..self }
    }
}

fn half_open(offsets: RangeInclusive<i64>) -> Range<Offset> {
    Offset(*offsets.start())..Offset(offsets.end() + 1)
}

fn second(seconds: u64) -> Instant {
    Instant::default() + Duration::from_secs(seconds)
}
