//! Snapshot scheduling.

use std::time::Duration;

use model::{Instant, LeaderEpoch, Offset};

use crate::{SnapshotId, SnapshotPolicy};

/// How long to wait before a failed snapshot is tried again.
const RETRY: Duration = Duration::from_secs(30);

/// Decides when the next snapshot is due under a [`SnapshotPolicy`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct SnapshotSchedule {
    policy: SnapshotPolicy,
    newest: Option<SnapshotId>,
    /// Bytes committed since the latest snapshot.
    bytes: u64,
    /// Bytes appended since the last commit; added to `bytes` at the next one.
    bytes_uncommitted: u64,
    interval_start: Instant,
    in_flight: Option<SnapshotId>,
    not_before: Instant,
}

impl SnapshotSchedule {
    pub(crate) fn new(
        policy: SnapshotPolicy,
        newest: Option<SnapshotId>,
        log_bytes: u64,
        now: Instant,
    ) -> Self {
        Self {
            policy,
            newest,
            bytes: 0,
            bytes_uncommitted: log_bytes,
            interval_start: now,
            in_flight: None,
            not_before: now,
        }
    }

    /// The newest snapshot that is complete.
    pub(crate) fn newest(&self) -> Option<SnapshotId> {
        self.newest
    }

    pub(crate) fn appended(&mut self, size_bytes: u64) {
        self.bytes_uncommitted += size_bytes;
    }

    pub(crate) fn committed(&mut self) {
        self.bytes = self.bytes.saturating_add(std::mem::take(&mut self.bytes_uncommitted));
    }

    /// Makes the next snapshot due now.
    pub(crate) fn request(&mut self) {
        self.bytes = self.policy.record_bytes_max;
    }

    fn covers(&self, offset: Offset) -> bool {
        offset <= self.newest.map_or(Offset(0), |id| id.end_offset)
    }

    /// The snapshot to take now, of everything below `committed`, whose last record has `epoch`.
    pub(crate) fn due(&mut self, committed: Offset, epoch: LeaderEpoch, now: Instant) -> Option<SnapshotId> {
        if self.in_flight.is_some() || self.covers(committed) || now < self.not_before {
            return None;
        }

        let waited = now.saturating_since(self.interval_start);
        if self.bytes < self.policy.record_bytes_max
            && self.policy.interval_max.is_none_or(|max| waited < max)
        {
            return None;
        }

        let id = SnapshotId { end_offset: committed, epoch };
        self.in_flight = Some(id);
        self.bytes = 0;
        self.interval_start = now;
        Some(id)
    }

    /// When the interval makes a snapshot due; `None` while one is being written or the latest is up to date.
    pub(crate) fn deadline(&self, committed: Offset) -> Option<Instant> {
        let interval = self.policy.interval_max?;
        if self.in_flight.is_some() || self.covers(committed) {
            return None;
        }
        Some((self.interval_start + interval).max(self.not_before))
    }

    /// Records the result of the snapshot in flight.
    pub(crate) fn done(&mut self, id: SnapshotId, is_written: bool, now: Instant) {
        if self.in_flight != Some(id) {
            return;
        }
        self.in_flight = None;
        if is_written {
            self.newest = self.newest.max(Some(id));
        } else {
            self.not_before = now + RETRY;
            self.bytes = self.policy.record_bytes_max;
        }
    }

    /// Records that a snapshot fetched from the leader has replaced the log.
    pub(crate) fn installed(&mut self, id: SnapshotId, now: Instant) {
        self.newest = Some(id);
        self.bytes = 0;
        self.bytes_uncommitted = 0;
        self.interval_start = now;
    }
}
