//! A log's use of the free space of its log directory.

use std::sync::Arc;

use env::Env;
use records::{BatchHeader, Batches};

use super::Log;
use crate::disk_space::{DiskSpace, ReserveAccess};
use crate::error::{LogError, StorageError};

/// On a full disk, an active segment of at least this size is rolled so that it can be compacted.
const ROLL_BYTES_MIN: u64 = 1 << 20;

impl<E: Env> Log<E> {
    /// Makes the log count its writes in `space`, and reject those that `access` does not allow.
    pub fn set_space(&mut self, space: Arc<DiskSpace>, access: ReserveAccess) {
        self.location.space = space;
        self.location.reserve_access = access;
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
        self.check_space_with(ReserveAccess::None, size_bytes)
    }

    /// Like [`Log::check_space`], for a write that may use `access` of the reserve in any log.
    pub fn check_space_with(&self, access: ReserveAccess, size_bytes: u64) -> Result<(), StorageError> {
        self.location.space.check(access.max(self.location.reserve_access), size_bytes, &self.location.dir)
    }

    /// How much of the reserve a batch may use. Markers use it, because a transaction that cannot end blocks its producer.
    /// If it is open in this log, it also blocks consumers and compaction.
    pub fn reserve_access_for(&self, batch: &BatchHeader) -> ReserveAccess {
        if !batch.attributes.is_control() {
            return ReserveAccess::None;
        }
        match self.producers.get(batch.producer_id).and_then(|entry| entry.transaction_first_offset) {
            Some(_) => ReserveAccess::All,
            None => ReserveAccess::Half,
        }
    }

    /// Like [`Log::check_space`], for the batches that a follower has fetched. They may use at least `access` of the
    /// reserve: [`ReserveAccess::BeforeMarker`] if the leader has sent them only so that a marker can be committed.
    pub fn check_fetched_space(&self, records: &[u8], access: ReserveAccess) -> Result<(), StorageError> {
        let size_bytes = records.len() as u64;
        let Err(error) = self.check_space_with(access, size_bytes) else { return Ok(()) };

        // The batches may still be written if all of them are markers, which can use the reserve.
        let batches = Batches::new(records).map_while(Result::ok);
        match batches.map(|batch| self.reserve_access_for(&batch.header)).min() {
            Some(access) => self.check_space_with(access, size_bytes),
            None => Err(error),
        }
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
