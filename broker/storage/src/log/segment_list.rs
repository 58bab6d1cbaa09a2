//! The file `segment-list`, which names the segments that a log must have. It tells a lost file from a deleted one.
//!
//! A flush adds segments once they are durable. Retention, compaction and truncation remove them from the list before they
//! touch their files, or remove the whole list if the disk is full. So no crash leaves a listed segment without its file.
//!
//! A log that has only the segment at offset 0 needs no list. The metadata log has none: snapshots replace its segments.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use env::Env;
use model::Offset;

use super::Log;
use crate::access::LogAccess;
use crate::error::StorageError;
use crate::file_ops::{remove_if_exists, sync_dir};
use crate::log_dir::METADATA_PARTITION_DIR_NAME;
use crate::small_file;

pub(super) const FILE_NAME: &str = "segment-list";

/// The contents of the file `segment-list`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SegmentList {
    /// The base offsets. Everything before the last one is flushed.
    pub bases: BTreeSet<Offset>,
    /// No cleaning pass that maintained the list went beyond this offset.
    pub cleaned_end: Offset,
}

/// What a log knows about its file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ListState {
    Absent,
    /// A write has begun, and is not known to have succeeded.
    Uncertain,
    Written,
}

/// A write of the file. Its owner holds the log's I/O lock.
pub(super) struct ListUpdate<E: Env> {
    env: E,
    dir: PathBuf,
    list: SegmentList,
}

/// Removes segments from the list, before their files are deleted. The caller holds the log's I/O lock.
pub(crate) async fn unlist_segments<E: Env>(
    log: &impl LogAccess<E>,
    is_deleted: impl Fn(Offset) -> bool,
) -> Result<(), StorageError> {
    let Some(update) = log.with(|log| log.begin_unlisting(is_deleted)) else { return Ok(()) };
    let state = update.write_or_remove().await?;
    log.with(|log| log.list_state = state);
    Ok(())
}

impl<E: Env> Log<E> {
    /// Whether the loss of a segment could go unnoticed until the next [flush](crate::flush_all).
    pub fn has_unlisted_segments(&self) -> bool {
        if !self.is_created || self.is_metadata_log() {
            return false;
        }
        match self.list_state {
            ListState::Absent => self.segment_base_offsets().ne([Offset(0)]),
            ListState::Uncertain => true,
            ListState::Written => self.listed.bases.len() < self.segments.len(),
        }
    }

    pub(super) fn is_metadata_log(&self) -> bool {
        self.location.dir.ends_with(METADATA_PARTITION_DIR_NAME)
    }

    /// The list of all segments, for a flush to write last; `None` if the file has them.
    pub(super) fn begin_listing(&mut self) -> Option<ListUpdate<E>> {
        if !self.has_unlisted_segments() {
            return None;
        }
        Some(self.begin_list_update(self.segment_base_offsets().collect()))
    }

    pub(super) fn finish_listing(&mut self, update: &ListUpdate<E>, state: ListState) {
        self.listed = update.list.clone();
        self.list_state = state;
    }

    /// The list without the deleted segments; `None` if the file can stay as it is.
    pub(super) fn begin_unlisting(&mut self, is_deleted: impl Fn(Offset) -> bool) -> Option<ListUpdate<E>> {
        let is_affected = match self.list_state {
            ListState::Absent => false,
            ListState::Uncertain => true,
            ListState::Written => {
                self.listed.cleaned_end < self.cleaned_end()
                    || self.listed.bases.iter().copied().any(&is_deleted)
            }
        };

        self.listed.bases.retain(|base| !is_deleted(*base));
        if !is_affected {
            return None;
        }
        Some(self.begin_list_update(self.listed.bases.clone()))
    }

    /// Like [`unlist_segments`] for all that the log no longer has, while it is being opened.
    pub(super) async fn unlist_absent_segments(&mut self) -> Result<(), StorageError> {
        let present: BTreeSet<Offset> = self.segment_base_offsets().collect();
        if let Some(update) = self.begin_unlisting(|base| !present.contains(&base)) {
            self.list_state = update.write_or_remove().await?;
        }
        Ok(())
    }

    fn begin_list_update(&mut self, bases: BTreeSet<Offset>) -> ListUpdate<E> {
        self.list_state = ListState::Uncertain;
        self.listed.cleaned_end =
            self.listed.cleaned_end.max(self.first_dirty_offset).max(self.cleaned_end());

        let list = SegmentList { bases, cleaned_end: self.listed.cleaned_end };
        ListUpdate { env: self.env.clone(), dir: self.location.dir.clone(), list }
    }
}

impl<E: Env> ListUpdate<E> {
    /// Writes the list. Without free disk space or file descriptors, the old one may stay.
    pub async fn write(&self) -> Result<ListState, StorageError> {
        match small_file::write(&self.env, &self.dir.join(FILE_NAME), self.list.encode()).await {
            Ok(()) => Ok(ListState::Written),
            Err(error) if error.is_transient() => Ok(ListState::Uncertain),
            Err(error) => Err(error),
        }
    }

    /// Writes the list, or else removes the old one: a full disk must not prevent a deletion.
    pub async fn write_or_remove(&self) -> Result<ListState, StorageError> {
        if self.write().await? == ListState::Written {
            return Ok(ListState::Written);
        }

        let disk = self.env.disk();
        remove_if_exists(disk, &self.dir.join(FILE_NAME)).await?;

        match sync_dir(disk, &self.dir).await {
            Err(error) if !error.is_transient() => Err(error),
            _ => Ok(ListState::Uncertain),
        }
    }
}

impl SegmentList {
    /// The list in `dir`; `None` if it is missing, unreadable or corrupt.
    pub(super) async fn read(env: &impl Env, dir: &Path) -> Result<Option<Self>, StorageError> {
        match small_file::read(env, &dir.join(FILE_NAME)).await {
            Err(error) if error.is_unreadable() => Ok(None),
            contents => Ok(contents?.and_then(|contents| Self::decode(&contents))),
        }
    }

    /// The text of the file.
    pub fn encode(&self) -> String {
        let mut text = format!("version 0\ncleaned {}\n", self.cleaned_end.0);
        text.extend(self.bases.iter().map(|base| format!("segment {}\n", base.0)));
        format!("{text}crc {:08x}\n", crc32c::crc32c(text.as_bytes()))
    }

    /// `None` if the file is corrupt, or of another version.
    pub fn decode(contents: &[u8]) -> Option<Self> {
        let text = str::from_utf8(contents).ok()?;
        let offsets = |label: &'static str| {
            text.lines().filter_map(move |line| line.strip_prefix(label)?.parse().ok()).map(Offset)
        };

        let list = Self { bases: offsets("segment ").collect(), cleaned_end: offsets("cleaned ").next()? };
        // Encoding the list again checks the version and the CRC.
        if list.encode() == text { Some(list) } else { None }
    }
}
