//! Retention by time, by size and by the log start offset. Only whole segments below the high watermark are deleted.
//!
//! The rules are those of [`model::retention`]. Each counts how many of the oldest segments it would delete, and the largest
//! count applies. So the log always stays contiguous. The segments leave the log under its lock. Their files are returned as
//! a [`Removal`], which renames them at once and removes them after `file.delete.delay.ms`.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use env::{Disk, Env};
use model::retention::{Expiry, Retention, Span};
use model::{Offset, TimestampMs};

use super::Log;
use super::missing::is_placeholder;
use super::scan::{ScanRange, scan_segment};
use crate::access::{LogAccess, attempt};
use crate::error::{LogError, ReadError, StorageError};
use crate::file_ops::{ignore_missing, remove_if_exists};
use crate::pages::{Missing, Pages};
use crate::segment::TimeCoverage;

/// The files of a segment, by suffix; the last two need not exist.
pub(super) const SUFFIXES: [&str; 5] = ["log", "index", "timeindex", "txnindex", "snapshot"];
/// The suffix of files that are about to be removed.
pub(super) const DELETED_SUFFIX: &str = ".deleted";

/// What a retention limit deletes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RetentionScope {
    /// The records themselves: `retention.ms`.
    Log,
    /// Only the local copy of uploaded records: `local.retention.ms`.
    Local,
}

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
                .map_err(StorageError::during("rename", path))?;
        }
        Ok(())
    }

    /// Removes the renamed files.
    pub async fn purge(self, disk: &impl Disk) -> Result<(), StorageError> {
        for path in self.files.iter().map(|path| deleted(path)) {
            remove_if_exists(disk, &path).await?;
        }
        Ok(())
    }
}

/// What a limit of time deletes `now`, whatever the log's size is.
pub(super) fn expiry_by_time(limit_ms: Option<i64>, now: TimestampMs) -> Expiry {
    Retention { ms: limit_ms, bytes: None }.expiry(0, now)
}

fn deleted(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(DELETED_SUFFIX);
    name.into()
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
    let coverage = match scan {
        Ok(scan) if scan.torn.is_none() => scan.segment.time_coverage,
        _ => TimeCoverage::Partial,
    };

    log.with(|log| {
        let Some(index) = log.find_segment(base) else { return };
        let segment = &mut log.segments[index];
        // An append may have settled the question meanwhile.
        if log.generation == generation && segment.time_coverage == TimeCoverage::Unknown {
            segment.time_coverage = coverage;
        }
    });
}

/// The least that retention could delete of a log's local records: their first batch. `None` if there is none.
///
/// Each replica rolls its own segments, so one of them may end after any batch. A retention that keeps this span keeps the
/// whole log on every replica.
pub async fn oldest_span<E: Env>(log: &impl LogAccess<E>) -> Result<Option<Span>, ReadError> {
    attempt(log, |log, pages| log.oldest_span(pages)).await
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
            count = count.max(self.count_beyond_size(self.config.retention_bytes));
            if self.has_remote_part_expired(now) {
                let expired_count =
                    self.count_expired(self.config.retention_ms, RetentionScope::Log, now, pages)?;
                count = count.max(expired_count);
            }
        }
        let log_start = if count == 0 { self.log_start_offset } else { self.segment_end(count - 1) };

        let count = count.max(self.count_locally_expired(now, pages)?);
        self.remove_oldest(count, log_start).map_err(ReadError::from)
    }

    /// No segment expires before this time, unless the log changes. `None` if none ever does.
    pub fn earliest_expiry(&self) -> Option<TimestampMs> {
        /// The result for a segment that may have expired already.
        const ANY_TIME: TimestampMs = TimestampMs(0);

        if !self.config.cleanup_policy.delete || !self.is_removable(0) {
            return None;
        }
        let local_ms = self.config.tiering.and_then(|tiering| tiering.local_retention_ms);
        let retention_ms = local_ms.or(self.config.retention_ms)?;

        let Some(largest) = self.segments[0].known_largest_timestamp() else { return Some(ANY_TIME) };
        let is_ignored = local_ms.is_some() && largest > self.env.wall_clock().0;
        if is_ignored || largest < 0 {
            // The file's modification time decides.
            return Some(ANY_TIME);
        }
        Some(TimestampMs(largest.saturating_add(retention_ms)))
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

        self.advance_log_start(offset);
        Ok(self.log_start_offset)
    }

    pub(super) fn advance_log_start(&mut self, offset: Offset) {
        if offset > self.log_start_offset {
            self.log_start_offset = offset;
            self.unsynced.epochs |= self.epochs.truncate_from_start(offset);
            self.assert_invariants();
        }
    }

    /// Whether the segment is below the high watermark, and is not an empty active segment.
    pub(super) fn is_removable(&self, index: usize) -> bool {
        let is_empty_active = self.is_active(index) && self.segments[index].size_bytes == 0;
        self.high_watermark >= self.segment_end(index) && !is_empty_active
    }

    /// How many of the oldest segments have only records before the log start offset.
    fn count_before_log_start(&self) -> usize {
        // The active segment is deleted too if disk space is needed.
        let candidate_count =
            if self.space().is_low() { self.segments.len() } else { self.segments.len() - 1 };
        (0..candidate_count)
            .take_while(|index| {
                self.is_removable(*index) && self.segment_end(*index) <= self.log_start_offset
            })
            .count()
    }

    /// How many of the oldest segments can be deleted without the log becoming smaller than `limit` bytes.
    pub(super) fn count_beyond_size(&self, limit: Option<u64>) -> usize {
        if limit.is_none() {
            return 0;
        }

        let retention = Retention { ms: None, bytes: limit };
        let mut expiry = retention.expiry(self.size_bytes(), TimestampMs::NONE);
        for (index, segment) in self.segments.iter().enumerate() {
            if !expiry.is_excess(segment.size_bytes) || !self.is_removable(index) {
                return index;
            }
            expiry.remove(segment.size_bytes);
        }
        self.segments.len()
    }

    /// How many of the oldest segments are older than `limit_ms`.
    pub(super) fn count_expired(
        &mut self,
        limit_ms: Option<i64>,
        scope: RetentionScope,
        now: TimestampMs,
        pages: &Pages,
    ) -> Result<usize, ReadError> {
        if limit_ms.is_none() {
            return Ok(0);
        }
        let expiry = expiry_by_time(limit_ms, now);

        let mut count = 0;
        for index in 0..self.segments.len() {
            if !self.is_removable(index) {
                break;
            }
            // The timestamps of a lost segment are unknown, so it expires with the next one.
            if is_placeholder(self.segments[index].size_bytes) {
                continue;
            }
            if !self.has_expired(index, expiry, scope, now, pages)? {
                break;
            }
            count = index + 1;
        }
        Ok(count)
    }

    /// Whether all records of a segment are too old.
    fn has_expired(
        &mut self,
        index: usize,
        expiry: Expiry,
        scope: RetentionScope,
        now: TimestampMs,
        pages: &Pages,
    ) -> Result<bool, ReadError> {
        let is_old = |timestamp: i64| expiry.is_too_old(TimestampMs(timestamp));
        let segment = &mut self.segments[index];
        let largest = segment.largest(&self.location, pages)?.timestamp;

        // A timestamp in the future must not keep uploaded segments on the disk.
        let is_ignored = scope == RetentionScope::Local && largest > now.0;
        if largest < 0 || is_ignored {
            return Ok(is_old(segment.modified(&self.location)?.0));
        }
        if !is_old(largest) {
            return Ok(false);
        }

        // Records that the time index does not cover count as written when the file was last modified. A segment usually
        // expires by both times, and is then deleted without a scan for such records.
        if segment.time_coverage == TimeCoverage::Complete || is_old(segment.modified(&self.location)?.0) {
            return Ok(true);
        }
        if segment.time_coverage == TimeCoverage::Unknown {
            return Err(ReadError::Missing(Missing::UnsetTimestamps(segment.base)));
        }
        Ok(false)
    }

    fn oldest_span(&mut self, pages: &Pages) -> Result<Option<Span>, ReadError> {
        self.check_mutable()?;

        let start = self.local_start_offset();
        for index in self.segment_index(start)..self.segments.len() {
            let segment = &mut self.segments[index];
            if segment.size_bytes == 0 || is_placeholder(segment.size_bytes) {
                continue;
            }
            let Some((position, first)) = segment.batch_at_or_after(&self.location, pages, start)? else {
                continue;
            };

            // A batch without a timestamp expires with the later ones of its segment, or else by the file's time.
            let largest = segment.largest(&self.location, pages)?.timestamp;
            let retained_from = if largest < 0 {
                segment.modified(&self.location)?
            } else {
                TimestampMs(segment.first_timestamp_from(&self.location, pages, position)?.unwrap_or(largest))
            };
            mistakes::inject!(HoldJudgesByNewestTimestamp => let retained_from = TimestampMs(self.active().known_largest_timestamp().unwrap_or(largest)));

            let size_bytes = first.size_bytes() as u64;
            return Ok(Some(Span { end: first.next_offset(), size_bytes, retained_from }));
        }
        Ok(None)
    }

    /// Takes the first `count` segments out of the log, which then starts at `log_start`.
    fn remove_oldest(&mut self, count: usize, log_start: Offset) -> Result<Removal, LogError> {
        if count == 0 {
            return Ok(Removal::new(Vec::new(), self.config.file_delete_delay_ms));
        }
        assert!(self.segment_end(count - 1) <= self.high_watermark, "retention reached uncommitted records");

        if count == self.segments.len() {
            self.roll()?;
        }
        let removed: Vec<Offset> = self.segments.drain(..count).map(|segment| segment.base).collect();
        let mut files: Vec<PathBuf> = removed.iter().flat_map(|base| self.forget_segment(*base)).collect();
        self.advance_log_start(log_start);

        // Only the snapshots of the remaining segments are needed. `files` has those at the removed base offsets already.
        let kept = self.snapshots.split_off(&removed[count - 1].plus(1));
        for snapshot in std::mem::replace(&mut self.snapshots, kept) {
            if removed.binary_search(&snapshot).is_err() {
                files.push(self.snapshot_path(snapshot));
            }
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
