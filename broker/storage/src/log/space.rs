//! A log's use of the free space of its log directory.

use std::sync::Arc;

use env::Env;

use super::Log;
use crate::disk_space::{DiskSpace, ReserveAccess};
use crate::error::{LogError, StorageError};

/// On a full disk, an active segment of at least this size is rolled so that it can be compacted.
const ROLL_BYTES_MIN: u64 = 1 << 20;

impl<E: Env> Log<E> {
    /// Makes the log count its writes in `space`, and reject those that `access` does not allow.
    pub fn set_space(&mut self, space: Arc<DiskSpace>, access: ReserveAccess) {
        (self.location.space, self.location.reserve_access) = (space, access);
    }

    /// The free space of the log's directory.
    pub fn space(&self) -> &DiskSpace {
        &self.location.space
    }

    /// Whether the log accepts records while its directory is full.
    pub fn may_use_reserve(&self) -> bool {
        self.location.reserve_access != ReserveAccess::None
    }

    /// Checks that there is free space for `size_bytes` of records.
    ///
    /// # Errors
    /// One for which [`StorageError::is_disk_full`] holds.
    pub fn check_space(&self, size_bytes: u64) -> Result<(), StorageError> {
        self.location.space.check(self.location.reserve_access, size_bytes, &self.location.dir)
    }

    /// Releases preallocated space. If the directory is full, also rolls a compacted log, whose active segment the cleaner
    /// could not shrink otherwise. Returns whether it rolled.
    pub fn release_space(&mut self) -> Result<bool, LogError> {
        if self.check_writable().is_err() {
            return Ok(false);
        }
        let active = self.segments.last_mut().expect("a log has a segment");
        active.release_preallocated(&self.location)?;
        let is_compactable = self.config.cleanup_policy.compact && active.size_bytes >= ROLL_BYTES_MIN;
        if is_compactable && self.space().is_full() { self.roll() } else { Ok(false) }
    }
}
