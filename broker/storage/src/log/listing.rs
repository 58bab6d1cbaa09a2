//! The files in a log's directory, classified by their names and sizes alone. Files with unknown names are left alone.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use env::{DirEntry, Disk};
use model::Offset;

use super::corruption::{CORRUPT_SUFFIX, SET_ASIDE_SUFFIX};
use super::replacement::CLEANED_SUFFIX;
use super::retention::DELETED_SUFFIX;
use super::{FAILED_FSYNC_FILE_NAME, SUPERSEDES_FILE_NAME, TRUNCATING_FILE_NAME, segment_list};
use crate::error::StorageError;
use crate::file_ops::remove_if_exists;
use crate::index_file::{Entry, OffsetEntry, TimeEntry};
use crate::leader_epochs::LeaderEpochs;
use crate::log_location::file_path;
use crate::offset_file::{EVICTED_PRODUCERS, FLUSHED_OFFSET};
use crate::segment::{FileSizes, Segment};

/// What a log's directory held when the log was opened.
#[derive(Default)]
pub(super) struct Listing {
    /// The files of each segment, by base offset.
    segments: BTreeMap<Offset, FileSizes>,
    /// The offsets of the producer snapshots.
    pub snapshots: BTreeSet<Offset>,
    /// The size of the leader epoch checkpoint, if it exists.
    pub epochs_bytes: Option<u64>,
    /// The files to remove.
    leftovers: Vec<PathBuf>,

    /// See [`FAILED_FSYNC_FILE_NAME`].
    pub has_failed_fsync: bool,
    /// See [`TRUNCATING_FILE_NAME`].
    pub was_truncating: bool,
    pub has_flushed_offset: bool,
    pub has_evicted_producers: bool,
    pub has_segment_list: bool,

    /// The segments whose log files were renamed for deletion.
    deleted: BTreeSet<Offset>,
    /// See [`super::Log::corrupt_segments`].
    pub corrupt_segments: BTreeSet<Offset>,
    /// See [`super::Log::set_aside`].
    pub set_aside: BTreeSet<Offset>,
}

impl Listing {
    pub fn from_entries(dir: &Path, entries: &[DirEntry]) -> Listing {
        let mut listing = Listing::default();
        for entry in entries.iter().filter(|entry| !entry.is_dir) {
            match entry.name.as_str() {
                LeaderEpochs::FILE_NAME => listing.epochs_bytes = Some(entry.size_bytes),
                FAILED_FSYNC_FILE_NAME => listing.has_failed_fsync = true,
                TRUNCATING_FILE_NAME => listing.was_truncating = true,
                segment_list::FILE_NAME => listing.has_segment_list = true,
                SUPERSEDES_FILE_NAME => listing.leftovers.push(dir.join(&entry.name)),
                name if name == FLUSHED_OFFSET.name => listing.has_flushed_offset = true,
                name if name == EVICTED_PRODUCERS.name => listing.has_evicted_producers = true,
                _ => listing.add_numbered_file(dir, entry),
            }
        }
        listing
    }

    /// Adds a file if it is named `<offset>.<suffix>`.
    fn add_numbered_file(&mut self, dir: &Path, entry: &DirEntry) {
        let Some((stem, suffix)) = entry.name.split_once('.') else { return };
        let Some(offset) = parse_offset(stem) else { return };

        let size_bytes = Some(entry.size_bytes);
        match suffix {
            "log" => self.sizes_mut(offset).log = size_bytes,
            "index" => self.sizes_mut(offset).offset_index = size_bytes,
            "timeindex" => self.sizes_mut(offset).time_index = size_bytes,
            "txnindex" => self.sizes_mut(offset).transaction_index = size_bytes,
            "snapshot" => {
                self.snapshots.insert(offset);
            }
            CORRUPT_SUFFIX => {
                self.corrupt_segments.insert(offset);
            }
            SET_ASIDE_SUFFIX => {
                self.set_aside.insert(offset);
            }
            _ if is_leftover(&entry.name) => {
                if suffix.strip_suffix(DELETED_SUFFIX) == Some("log") {
                    self.deleted.insert(offset);
                }
                self.leftovers.push(dir.join(&entry.name));
            }
            // Files of other tools.
            _ => {}
        }
    }

    fn sizes_mut(&mut self, base: Offset) -> &mut FileSizes {
        self.segments.entry(base).or_default()
    }

    /// Marks for removal the indexes without a log file, and the snapshots that are neither the newest nor at the start
    /// of a segment.
    pub fn drop_orphans(&mut self, dir: &Path) {
        for (base, sizes) in self.segments.extract_if(.., |_, sizes| sizes.log.is_none()) {
            let indexes = [
                ("index", sizes.offset_index),
                ("timeindex", sizes.time_index),
                ("txnindex", sizes.transaction_index),
            ];
            for (suffix, size_bytes) in indexes {
                if size_bytes.is_some() {
                    self.leftovers.push(file_path(dir, base, suffix));
                }
            }
        }

        let newest = self.snapshots.last().copied();
        let is_orphan = |offset: &Offset| Some(*offset) != newest && !self.segments.contains_key(offset);
        for offset in self.snapshots.extract_if(.., is_orphan) {
            self.leftovers.push(file_path(dir, offset, "snapshot"));
        }
    }

    pub async fn remove_leftovers(&mut self, disk: &impl Disk) -> Result<(), StorageError> {
        for path in std::mem::take(&mut self.leftovers) {
            remove_if_exists(disk, &path).await?;
        }
        Ok(())
    }

    /// The base offsets of the indexes whose log file is gone, although it was not being deleted.
    pub fn orphaned_indexes(&self) -> impl Iterator<Item = Offset> {
        let orphans = self.segments.iter().filter(|(_, sizes)| sizes.log.is_none());
        orphans.map(|(base, _)| *base).filter(|base| !self.deleted.contains(base))
    }

    pub fn has_snapshot_from(&self, offset: Offset) -> bool {
        self.snapshots.last().is_some_and(|newest| *newest >= offset)
    }

    /// Adds a log file that has no offset index and no time index.
    pub fn add_segment(&mut self, base: Offset, size_bytes: u64) {
        let sizes = self.sizes_mut(base);
        sizes.log = Some(size_bytes);
        sizes.offset_index = None;
        sizes.time_index = None;
    }

    /// The segments that have a log file, in order.
    pub fn segments(&self) -> Vec<Segment> {
        let segments = self.segments.iter().filter(|(_, sizes)| sizes.log.is_some());
        segments.map(|(base, sizes)| Segment::existing(*base, *sizes)).collect()
    }

    /// Whether an index of a segment is missing, or ends within an entry.
    pub fn has_bad_indexes(&self, base: Offset) -> bool {
        let Some(sizes) = self.segments.get(&base) else { return true };
        let is_complete = sizes.log.is_some()
            && has_whole_entries::<OffsetEntry>(sizes.offset_index)
            && has_whole_entries::<TimeEntry>(sizes.time_index);
        !is_complete
    }

    /// Whether a segment has batches but an empty time index. A complete time index has an entry, unless the batches have
    /// no timestamps.
    pub fn has_empty_time_index(&self, base: Offset) -> bool {
        matches!(self.segments.get(&base), Some(FileSizes { log: Some(1..), time_index: Some(0), .. }))
    }
}

fn has_whole_entries<T: Entry>(size_bytes: Option<u64>) -> bool {
    size_bytes.is_some_and(|size_bytes| size_bytes.is_multiple_of(T::SIZE_BYTES as u64))
}

/// Whether a file belongs to a deleted segment, or to a cleaned one that was not completed.
pub(crate) fn is_leftover(name: &str) -> bool {
    let Some((stem, suffix)) = name.split_once('.') else { return false };
    parse_offset(stem).is_some() && (suffix.ends_with(DELETED_SUFFIX) || suffix.ends_with(CLEANED_SUFFIX))
}

/// The offset in a file name, which has exactly 20 digits.
pub(crate) fn parse_offset(stem: &str) -> Option<Offset> {
    let is_number = stem.len() == 20 && stem.bytes().all(|byte| byte.is_ascii_digit());
    if !is_number {
        return None;
    }
    stem.parse().ok().map(Offset)
}
