//! Retention by time, by size and by the log start offset. Only whole segments below the high watermark are deleted.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use env::{Disk, Env};
use model::{Offset, TimestampMs};

use super::Log;
use super::missing::is_placeholder;
use super::scan::{ScanRange, scan_segment};
use crate::access::LogAccess;
use crate::error::{LogError, ReadError, StorageError};
use crate::pages::{Missing, Pages};

/// The files of a segment, by suffix; the last two need not exist.
pub(super) const SUFFIXES: [&str; 5] = ["log", "index", "timeindex", "txnindex", "snapshot"];
/// The suffix of files that are about to be removed.
pub(super) const DELETED_SUFFIX: &str = ".deleted";

/// Files that are no longer part of a log. Call [`Removal::mark_deleted`] first, and [`Removal::purge`] `delay_ms` later.
#[derive(Debug, Default)]
#[must_use]
pub struct Removal {
    /// `file.delete.delay.ms`.
    pub delay_ms: i64,
    /// Whether retention was not applied, because other work needs the segments.
    pub is_postponed: bool,
    files: Vec<PathBuf>,
}

impl Removal {
    pub(super) fn new(files: Vec<PathBuf>, delay_ms: i64) -> Self {
        Self { delay_ms, files, is_postponed: false }
    }

    pub(crate) fn postponed() -> Self {
        Self { is_postponed: true, ..Self::default() }
    }

    /// Whether there is nothing to remove.
    pub fn is_empty(&self) -> bool {
        self.files.is_empty()
    }

    /// Renames the files to `.deleted`, in order, so that the log ignores them when it is reopened.
    pub async fn mark_deleted(&self, disk: &impl Disk) -> Result<(), StorageError> {
        for path in &self.files {
            ignore_missing(disk.rename(path, &deleted(path)).await)
                .map_err(StorageError::of("rename", path))?;
        }
        Ok(())
    }

    /// Removes the renamed files.
    pub async fn purge(self, disk: &impl Disk) -> Result<(), StorageError> {
        for path in self.files.iter().map(|path| deleted(path)) {
            ignore_missing(disk.remove_file(&path).await).map_err(StorageError::of("remove", &path))?;
        }
        Ok(())
    }
}

fn deleted(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(DELETED_SUFFIX);
    name.into()
}

/// Treats a missing file as success.
pub(crate) fn ignore_missing(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// Reads the batch headers of the segment at `base` to find out whether one has an unset maximum timestamp. A segment
/// that cannot be read to its end counts as having one.
pub(crate) async fn scan_for_unset_timestamps<E: Env>(log: &impl LogAccess<E>, base: Offset) {
    let source = log.with(|log| {
        let segment = log.segments.iter().find(|segment| segment.base == base)?;
        Some((log.location.clone(), Arc::clone(&log.config), segment.size_bytes, log.generation))
    });
    let Some((location, config, size_bytes, generation)) = source else { return };
    let range = ScanRange::headers(base, size_bytes);
    let scan = scan_segment(&location, &config, range, |_, _| {}).await;
    let has_none =
        scan.is_ok_and(|scan| scan.torn.is_none() && scan.segment.has_unset_timestamps == Some(false));
    log.with(|log| {
        let segment = log.segments.iter_mut().find(|segment| segment.base == base);
        if let Some(segment) = segment.filter(|_| log.generation == generation) {
            segment.has_unset_timestamps.get_or_insert(!has_none);
        }
    });
}

impl<E: Env> Log<E> {
    /// Removes the segments that breach `retention.ms` or `retention.bytes` or lie before the log start offset, and
    /// advances the log start offset. If that includes the active segment, a new one is rolled first. The
    /// [local retention](super::tiering) of a tiered log removes further segments, and leaves the log start offset.
    ///
    /// A segment's age is that of its largest timestamp. If its records have none, or a batch's maximum timestamp is unset,
    /// it does not expire before its file's modification time does.
    pub fn delete_old_segments(&mut self, now: TimestampMs, pages: &Pages) -> Result<Removal, ReadError> {
        self.check_mutable()?;
        let mut count = self.count_before_log_start();
        if self.config.cleanup_policy.delete {
            let retention_ms = self.config.retention_ms.filter(|_| self.has_remote_part_expired(now));
            count = count.max(self.count_beyond_size(self.config.retention_bytes)).max(self.count_expired(
                (retention_ms, false),
                now,
                pages,
            )?);
        }
        let log_start = count.checked_sub(1).map_or(self.log_start_offset, |last| self.end_of(last));
        let count = count.max(self.count_locally_expired(now, pages)?);
        self.remove_oldest(count, log_start).map_err(ReadError::from)
    }

    /// No segment expires before this time, unless the log changes. `None` if none ever does.
    pub fn earliest_expiry(&self) -> Option<TimestampMs> {
        let local_ms = self.config.tiering.and_then(|tiering| tiering.local_retention_ms);
        let retention_ms =
            local_ms.or(self.config.retention_ms).filter(|_| self.config.cleanup_policy.delete)?;
        self.is_removable(0).then(|| match self.segments[0].known_largest_timestamp() {
            Some(largest) if local_ms.is_some() && largest > self.env.wall_clock().0 => TimestampMs(0),
            Some(largest @ 0..) => TimestampMs(largest.saturating_add(retention_ms)),
            _ => TimestampMs(0),
        })
    }

    /// Advances the log start offset to `offset`, which is at most the high watermark; `None` means the high watermark.
    /// The next [`Log::delete_old_segments`] deletes the segments before it. Returns the new log start offset.
    pub fn delete_records(&mut self, offset: Option<Offset>) -> Result<Offset, ReadError> {
        self.check_mutable()?;
        let offset = offset.unwrap_or(self.high_watermark);
        if offset > self.high_watermark || offset.0 < 0 {
            return Err(ReadError::OffsetOutOfRange {
                offset,
                log_start_offset: self.log_start_offset,
                log_end_offset: self.high_watermark,
            });
        }
        self.move_log_start(offset);
        Ok(self.log_start_offset)
    }

    pub(super) fn move_log_start(&mut self, offset: Offset) {
        if offset > self.log_start_offset {
            self.log_start_offset = offset;
            self.unsynced.epochs |= self.epochs.truncate_from_start(offset);
            self.assert_invariants();
        }
    }

    /// The end offset of a segment.
    pub(super) fn end_of(&self, index: usize) -> Offset {
        self.segments.get(index + 1).map_or(self.log_end_offset, |next| next.base)
    }

    /// Whether the segment is below the high watermark, and is not an empty active segment.
    pub(super) fn is_removable(&self, index: usize) -> bool {
        let is_last = index + 1 == self.segments.len();
        self.high_watermark >= self.end_of(index) && !(is_last && self.segments[index].size_bytes == 0)
    }

    fn count_before_log_start(&self) -> usize {
        // The active segment is deleted too if disk space is needed.
        (0..self.segments.len() - usize::from(!self.space().is_low()))
            .take_while(|index| self.is_removable(*index) && self.end_of(*index) <= self.log_start_offset)
            .count()
    }

    pub(super) fn count_beyond_size(&self, limit: Option<u64>) -> usize {
        let Some(limit) = limit else { return 0 };
        let mut excess = self.size_bytes().saturating_sub(limit);
        (0..self.segments.len())
            .take_while(|index| {
                let size_bytes = self.segments[*index].size_bytes;
                let is_deleted = self.is_removable(*index) && excess > 0 && size_bytes <= excess;
                excess = excess.saturating_sub(size_bytes);
                is_deleted
            })
            .count()
    }

    pub(super) fn count_expired(
        &mut self,
        (limit_ms, is_local): (Option<i64>, bool),
        now: TimestampMs,
        pages: &Pages,
    ) -> Result<usize, ReadError> {
        let Some(retention_ms) = limit_ms else { return Ok(0) };
        let mut count = 0;
        for index in 0..self.segments.len() {
            if !self.is_removable(index) {
                return Ok(count);
            }
            let segment = &mut self.segments[index];
            // The timestamps of a lost segment are unknown, so it expires with the next one.
            if is_placeholder(segment.size_bytes) {
                continue;
            }
            let is_retained = |timestamp: i64| now.0.saturating_sub(timestamp) <= retention_ms;
            let largest = segment.largest(&self.location, pages)?.timestamp;
            // A timestamp in the future must not keep uploaded segments on the disk.
            let largest = if is_local && largest > now.0 { -1 } else { largest };
            if largest >= 0 && is_retained(largest) {
                return Ok(count);
            }
            let is_indexed =
                if largest < 0 { Some(false) } else { segment.has_unset_timestamps.map(|has| !has) };
            // A segment usually expires by both times, and is then deleted without a scan.
            if is_indexed != Some(true) && is_retained(segment.modified(&self.location)?.0) {
                return match is_indexed {
                    None => Err(ReadError::Missing(Missing::UnsetTimestamps(segment.base))),
                    Some(_) => Ok(count),
                };
            }
            count = index + 1;
        }
        Ok(count)
    }

    fn remove_oldest(&mut self, count: usize, log_start: Offset) -> Result<Removal, LogError> {
        if count == self.segments.len() {
            self.roll()?;
        }
        let removed: Vec<Offset> = self.segments.drain(..count).map(|segment| segment.base).collect();
        let mut files: Vec<PathBuf> = removed.iter().flat_map(|base| self.forget_segment(*base)).collect();
        if let Some(last) = removed.last() {
            self.move_log_start(log_start);
            // Only the snapshots of the remaining segments are needed.
            let kept = self.snapshots.split_off(&last.plus(1));
            let old = std::mem::replace(&mut self.snapshots, kept);
            files.extend(
                old.difference(&removed.iter().copied().collect()).map(|old| self.snapshot_path(*old)),
            );
        }
        Ok(Removal::new(files, self.config.file_delete_delay_ms))
    }

    /// The paths of a segment's files, except for its snapshot.
    pub(super) fn segment_files(&self, base: Offset) -> impl Iterator<Item = PathBuf> {
        SUFFIXES[..4].iter().map(move |suffix| self.location.path(base, suffix))
    }

    /// Closes a segment's files and returns their paths.
    pub(super) fn forget_segment(&self, base: Offset) -> Vec<PathBuf> {
        self.location.files.close_segment(self.location.log, base);
        SUFFIXES.iter().map(|suffix| self.location.path(base, suffix)).collect()
    }
}
