//! The free disk space of a log directory, and the reserve that records may not use.
//!
//! The owner of the directory measures the file system from time to time. In between, the logs count the bytes that they
//! write, so that a fast writer cannot use up the reserve unnoticed.

use std::io;
use std::path::Path;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};

use env::DiskUsage;
use tokio::sync::Notify;

use crate::error::StorageError;

/// The bounds of the default reserve. The upper one keeps a large disk that is nearly full usable.
const RESERVE_BYTES_MIN: u64 = 16 << 20;
const RESERVE_BYTES_MAX: u64 = 256 << 20;

/// What the files of a new segment take before its first record: a few blocks each.
pub(crate) const NEW_SEGMENT_BYTES: u64 = 32 << 10;

/// The reserve of a volume unless one is configured: 5% of it, from 16 MiB to 256 MiB, but at most a quarter.
pub fn default_reserve_bytes(total_bytes: u64) -> u64 {
    (total_bytes / 20).clamp(RESERVE_BYTES_MIN, RESERVE_BYTES_MAX).min(total_bytes / 4)
}

/// How much of the reserve a write may use, in ascending order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReserveAccess {
    /// None of it: the records of clients.
    #[default]
    None,
    /// Three eighths of it: the records that a follower lacks before a transaction marker.
    BeforeMarker,
    /// Half of it: committed offsets, transaction markers, and segments that compaction or a repair rewrites.
    Half,
    /// All of it: the metadata log, and markers that end an open transaction.
    All,
}

/// One measurement of the volume of a log directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SpaceMeasurement {
    /// The size and the free space of the volume.
    pub usage: DiskUsage,
    /// The reserve; 0 for none.
    pub reserve_bytes: u64,
    /// [`DiskSpace::written_bytes`] from before the measurement began.
    pub written_bytes: u64,
}

impl SpaceMeasurement {
    /// The free space at which a full directory accepts records again.
    pub fn resume_bytes(&self) -> u64 {
        self.reserve_bytes.saturating_add(self.reserve_bytes / 2)
    }

    /// Whether the directory is full or about to be.
    pub fn is_low(&self) -> bool {
        self.usage.usable_bytes < self.resume_bytes()
    }
}

/// The free space of one log directory, shared by its logs. Without a reserve, as before the first measurement, it admits
/// every write.
#[derive(Debug, Default)]
pub struct DiskSpace {
    /// The bytes written or preallocated so far.
    written_bytes: AtomicU64,
    /// The value of `written_bytes` at which no free space is left.
    exhausted_at: AtomicU64,
    /// The value of `written_bytes` at which the next measurement is due.
    measure_at: AtomicU64,
    total_bytes: AtomicU64,
    reserve_bytes: AtomicU64,
    is_full: AtomicBool,
    is_low: AtomicBool,
    measurement_due: Notify,
}

impl DiskSpace {
    /// Applies a measurement. The directory is full from when only the reserve is free until it is no longer
    /// [low](SpaceMeasurement::is_low).
    pub fn update(&self, measured: &SpaceMeasurement) {
        let SpaceMeasurement { usage, reserve_bytes, written_bytes } = *measured;
        let is_full = measured.is_low() && (self.is_full() || usage.usable_bytes <= reserve_bytes);

        // Indexes and partly used blocks are not counted, so measure again well before the reserve is reached.
        let measure_at = if is_full || reserve_bytes == 0 {
            u64::MAX
        } else {
            written_bytes.saturating_add(usage.usable_bytes.saturating_sub(reserve_bytes) / 2)
        };

        self.exhausted_at.store(written_bytes.saturating_add(usage.usable_bytes), Relaxed);
        self.total_bytes.store(usage.total_bytes, Relaxed);
        self.reserve_bytes.store(reserve_bytes, Relaxed);
        self.is_full.store(is_full, Relaxed);
        self.is_low.store(measured.is_low(), Relaxed);
        self.measure_at.store(measure_at, Relaxed);

        // The writes during the measurement may have made the next one due already.
        self.count_written(0);
    }

    /// Completes when so much was written that the volume should be measured again.
    pub async fn measurement_due(&self) {
        self.measurement_due.notified().await;
    }

    /// Counts bytes that are written to the directory, or preallocated there.
    pub fn count_written(&self, size_bytes: u64) {
        let written_bytes = self.written_bytes.fetch_add(size_bytes, Relaxed) + size_bytes;
        if written_bytes > self.measure_at.load(Relaxed) {
            self.measure_at.store(u64::MAX, Relaxed);
            self.measurement_due.notify_one();
        }
    }

    /// The bytes counted so far.
    pub fn written_bytes(&self) -> u64 {
        self.written_bytes.load(Relaxed)
    }

    /// The size of the volume.
    pub fn total_bytes(&self) -> u64 {
        self.total_bytes.load(Relaxed)
    }

    /// The free space of the volume, including the reserve.
    pub fn free_bytes(&self) -> u64 {
        self.exhausted_at.load(Relaxed).saturating_sub(self.written_bytes())
    }

    /// The free space that records may not use.
    pub fn reserve_bytes(&self) -> u64 {
        self.reserve_bytes.load(Relaxed)
    }

    /// How much of `free_bytes` records may use.
    pub fn usable_for_records(&self, free_bytes: u64) -> u64 {
        if self.is_full() { 0 } else { free_bytes.saturating_sub(self.reserve_bytes()) }
    }

    /// Whether the directory rejects records.
    pub fn is_full(&self) -> bool {
        self.is_full.load(Relaxed)
    }

    /// Whether the directory is full or about to be, so that space should be freed without delay.
    pub fn is_low(&self) -> bool {
        self.is_low.load(Relaxed)
    }

    /// Checks that `size_bytes` may be written to `path`.
    pub(crate) fn check(
        &self,
        access: ReserveAccess,
        size_bytes: u64,
        path: &Path,
    ) -> Result<(), StorageError> {
        if self.admits(access, size_bytes) {
            return Ok(());
        }
        let reason = "the log directory is full; delete topics, lower their retention or enlarge the volume";
        Err(StorageError::new("write to", path, io::Error::new(io::ErrorKind::StorageFull, reason)))
    }

    fn admits(&self, access: ReserveAccess, size_bytes: u64) -> bool {
        let reserve_bytes = self.reserve_bytes();
        if reserve_bytes == 0 {
            return true;
        }

        let free_bytes = self.free_bytes();
        let left_bytes = free_bytes.saturating_sub(size_bytes);
        match access {
            // The last batch may reach into the reserve. Otherwise large batches would be rejected by a directory that
            // never becomes full.
            ReserveAccess::None => {
                self.usable_for_records(free_bytes) > 0 && left_bytes >= reserve_bytes / 4 * 3
            }
            ReserveAccess::BeforeMarker => left_bytes >= reserve_bytes / 8 * 5,
            ReserveAccess::Half => left_bytes >= reserve_bytes / 2,
            ReserveAccess::All => true,
        }
    }

    /// Whether there is so much space that other logs will not miss `size_bytes` of preallocation.
    pub(crate) fn may_preallocate(&self, size_bytes: u64) -> bool {
        if self.reserve_bytes() == 0 {
            return true;
        }
        !self.is_low() && self.usable_for_records(self.free_bytes()) / 4 >= size_bytes
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    const MIB: u64 = 1 << 20;

    fn measure(space: &DiskSpace, free_mib: u64) {
        let usage = DiskUsage { total_bytes: 200 * MIB, usable_bytes: free_mib * MIB };
        space.update(&SpaceMeasurement {
            usage,
            reserve_bytes: 16 * MIB,
            written_bytes: space.written_bytes(),
        });
    }

    #[test]
    fn the_default_reserve_fits_small_and_large_volumes() {
        let reserve_mib = |volume_mib: u64| default_reserve_bytes(volume_mib * MIB) / MIB;
        assert_eq!(reserve_mib(32), 8, "at most a quarter");
        assert_eq!(reserve_mib(64), 16);
        assert_eq!(reserve_mib(200), 16, "the lower bound");
        assert_eq!(reserve_mib(2000), 100, "5%");
        assert_eq!(reserve_mib(10 << 10), 256, "the upper bound");
        assert_eq!(reserve_mib(50 << 20), 256);
    }

    #[test]
    fn a_fast_writer_stops_at_the_reserve_without_another_measurement() {
        let space = DiskSpace::default();
        assert!(space.admits(ReserveAccess::None, u64::MAX));

        measure(&space, 100);
        assert!(space.measurement_due().now_or_never().is_none());
        assert!(space.may_preallocate(16 * MIB) && !space.admits(ReserveAccess::None, 90 * MIB));

        while space.admits(ReserveAccess::None, MIB) {
            space.count_written(MIB);
        }
        assert_eq!(space.free_bytes(), 16 * MIB);
        assert!(space.measurement_due().now_or_never().is_some());

        assert!(!space.admits(ReserveAccess::None, 1) && !space.may_preallocate(MIB));
        assert!(space.admits(ReserveAccess::Half, 8 * MIB) && !space.admits(ReserveAccess::Half, 9 * MIB));
        assert!(space.admits(ReserveAccess::BeforeMarker, 6 * MIB));
        assert!(!space.admits(ReserveAccess::BeforeMarker, 7 * MIB));
        assert!(space.admits(ReserveAccess::All, 16 * MIB));
    }

    #[test]
    fn a_directory_stays_full_until_half_a_reserve_more_is_free() {
        let space = DiskSpace::default();
        let usable_mib_at = |free_mib| {
            measure(&space, free_mib);
            let usable_mib = space.usable_for_records(space.free_bytes()) / MIB;
            assert_eq!(space.is_full(), usable_mib == 0, "with {free_mib} MiB free");
            usable_mib
        };

        assert_eq!(usable_mib_at(17), 1);
        assert_eq!(usable_mib_at(16), 0, "only the reserve is free");
        assert_eq!(usable_mib_at(23), 0, "still full");
        assert_eq!(usable_mib_at(24), 8);
        assert_eq!(usable_mib_at(17), 1, "not full again before the reserve is reached");
    }
}
