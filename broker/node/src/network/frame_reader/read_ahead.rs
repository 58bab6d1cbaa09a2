//! A client's large frame that is read without a reservation, into a buffer that grows as its bytes arrive.
//!
//! It never waits for this memory, so frames cannot deadlock on it: one that cannot grow queues for a whole reservation.
//! Half of the memory is kept for frames that arrive quickly.

use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use model::Instant;

use super::{Progress, RATE_MIN};
use crate::network::memory::{Pool, RequestMemoryShare};

/// A frame is slow if it has taken longer than this, and a second for each [`QUICK_BYTES_PER_SECOND`] so far.
const QUICK_START: Duration = Duration::from_millis(250);
const QUICK_BYTES_PER_SECOND: f64 = (1 << 20) as f64;

pub(super) struct ReadAhead {
    pub(super) progress: Progress,
    started: Instant,
    /// One for each time that the buffer has grown.
    shares: Vec<RequestMemoryShare>,
}

impl ReadAhead {
    pub(super) fn new(frame_size: usize, arrived: usize, now: Instant) -> Self {
        let progress = Progress { frame_size, last_check: (now, arrived), rate_min: RATE_MIN };
        Self { progress, started: now, shares: Vec::new() }
    }

    /// Whether `buffer`, which starts with the frame's length, can take more bytes. It grows by half if it is full.
    pub(super) fn make_room(&mut self, buffer: &mut BytesMut, pool: &Arc<Pool>, now: Instant) -> bool {
        let arrived = buffer.len();
        let frame_size = self.progress.frame_size;
        if arrived < buffer.capacity() {
            return true;
        }

        let limit = QUICK_START + Duration::from_secs_f64(arrived as f64 / QUICK_BYTES_PER_SECOND);
        let kept_bytes = if now.saturating_since(self.started) > limit { pool.size_bytes() / 2 } else { 0 };
        let more_bytes = (arrived / 2).min(4 + frame_size - arrived);
        if frame_size > pool.size_bytes() / 2 || pool.free_bytes() < kept_bytes + more_bytes {
            return false;
        }

        let Some(share) = pool.try_take(more_bytes) else { return false };
        self.shares.push(share);
        let old = std::mem::replace(buffer, BytesMut::with_capacity(arrived + more_bytes));
        buffer.extend_from_slice(&old);
        true
    }

    pub(super) fn holds_memory(&self) -> bool {
        !self.shares.is_empty()
    }
}
