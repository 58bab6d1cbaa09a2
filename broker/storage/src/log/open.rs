//! Opens a log: from its directory listing after a clean shutdown, and with [recovery](super::recovery) otherwise.
//!
//! After a clean shutdown only the last few batch headers are read. If they, the newest producer snapshot and the
//! recovery point agree, that is the log end offset. If they do not, or the snapshot is corrupt, the last segments are
//! read. In both cases an index that is missing or has an invalid size is rebuilt; other index corruption is detected on
//! use.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use env::{DirEntry, Disk, Env, File};
use model::{Offset, TimestampMs};
use records::{BATCH_HEADER_SIZE_BYTES, BatchHeader};

use super::corruption::{CORRUPT_SUFFIX, SET_ASIDE_SUFFIX, scan_for_indexes};
use super::derivation::{IndexState, Span};
use super::lost_at_open::Shutdown;
use super::missing::is_placeholder;
use super::producer_limit::ProducerLimit;
use super::replacement::{CLEANED_SUFFIX, finish_replacement};
use super::retention::{DELETED_SUFFIX, ignore_missing};
use super::scan::{ScanRange, scan_segment};
use super::segment_list::{self, ListState};
use super::{FAILED_FSYNC_FILE_NAME, Log, LogState, SUPERSEDES_FILE_NAME, TRUNCATING_FILE_NAME, Unsynced};
use crate::config::LogConfig;
use crate::disk_space::ReserveAccess;
use crate::error::{OpenError, StorageError};
use crate::file_cache::{FileCache, FileKind};
use crate::leader_epochs::LeaderEpochs;
use crate::offset_file::{EVICTED_PRODUCERS, FLUSHED_OFFSET};
use crate::producer_state::ProducerState;
use crate::salvage::{Bounds, Piece, Salvage};
use crate::segment::{LogLocation, Segment, file_path};

/// How to open a log.
pub struct OpenLog<E: Env> {
    /// The environment.
    pub env: E,
    /// The open files that all logs share.
    pub files: Arc<FileCache<E>>,
    /// The log's directory.
    pub dir: PathBuf,
    /// The settings.
    pub config: Arc<LogConfig>,
    /// Whether the log directory was cleanly shut down after the checkpoints were written.
    pub is_clean: bool,
    /// From the checkpoint file; 0 when it has none.
    pub recovery_point: Offset,
    /// From the checkpoint file; 0 when it has none.
    pub log_start_offset: Offset,
    /// From the checkpoint file; 0 when it has none.
    pub high_watermark: Offset,
    /// From the checkpoint file of the cleaner; 0 when it has none.
    pub first_dirty_offset: Offset,
}

/// The files of a log, classified by name.
#[derive(Default)]
pub(super) struct Listing {
    /// Base offsets of segments, with the sizes of their batches, offset index, time index and aborted transactions.
    segments: BTreeMap<Offset, [Option<u64>; 4]>,
    snapshots: BTreeSet<Offset>,
    epochs_bytes: Option<u64>,
    leftovers: Vec<PathBuf>,
    /// See [`Log::write_failed_fsync_marker`].
    pub has_failed_fsync: bool,
    /// See [`TRUNCATING_FILE_NAME`].
    pub was_truncating: bool,
    pub has_flushed_offset: bool,
    has_evicted_producers: bool,
    pub has_segment_list: bool,
    /// The segments whose log files were renamed for deletion.
    deleted: BTreeSet<Offset>,
    /// See [`Log::corrupt_segments`].
    corrupt_segments: BTreeSet<Offset>,
    /// See [`Log::set_aside`].
    set_aside: BTreeSet<Offset>,
}

/// The size of an epochs file without epochs.
const EMPTY_EPOCHS_BYTES: u64 = 4;

impl<E: Env> OpenLog<E> {
    /// Opens the log, and recovers it if needed. A log that does not exist starts empty, and has no files until its first
    /// record.
    pub async fn open(self) -> Result<Log<E>, OpenError> {
        let disk = self.env.disk().clone();
        let mut entries = match disk.list(&self.dir).await {
            Ok(entries) => entries,
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            Err(error) => return Err(StorageError::new("list", &self.dir, error).into()),
        };
        if finish_replacement(&self.env, &self.dir, &entries).await? {
            entries = disk.list(&self.dir).await.map_err(StorageError::of("list", &self.dir))?;
        }
        let mut listing = Listing::read(&self.dir, &entries);
        // First, because a placeholder needs free disk space.
        listing.remove_leftovers(&disk).await?;
        let location = LogLocation {
            log: self.files.register_log(),
            files: self.files,
            dir: self.dir,
            temporary_suffix: "",
            space: Arc::default(),
            reserve_access: ReserveAccess::None,
        };
        let evicted_end = if listing.has_evicted_producers {
            EVICTED_PRODUCERS.read(&self.env, &location.dir).await.unwrap_or_default()
        } else {
            Offset(0)
        };
        let mut log = Log {
            last_flush: self.env.now(),
            linked_transaction_index: None,
            required_flush_end: Offset(0),
            producer_limit: ProducerLimit::new(&self.config, evicted_end),
            env: self.env,
            location,
            config: self.config,
            segments: listing.segments(),
            listed: Default::default(),
            list_state: ListState::Absent,
            log_start_offset: self.log_start_offset,
            high_watermark: self.high_watermark,
            log_end_offset: self.log_start_offset,
            recovery_point: self.recovery_point,
            first_dirty_offset: self.first_dirty_offset,
            cleaning_target: Offset(0),
            unsynced_base: self.log_start_offset,
            producers: ProducerState::default(),
            recent_markers: Default::default(),
            epochs: LeaderEpochs::default(),
            snapshots: BTreeSet::new(),
            intact_snapshot: None,
            topic: None,
            is_created: true,
            jitter_ms: 0,
            active_since: model::Instant::default(),
            unsynced: Unsynced::default(),
            syncing: Unsynced::default(),
            file_locks: Arc::default(),
            generation: 0,
            state: LogState::Healthy,
            is_renaming: false,
            corrupt_segments: std::mem::take(&mut listing.corrupt_segments),
            set_aside: std::mem::take(&mut listing.set_aside),
            future: None,
            uploaded: None,
            backup: Default::default(),
            local_retention_end: Offset(0),
        };
        log.start_segment_age();

        let shutdown = if self.is_clean { Shutdown::Clean } else { Shutdown::Crash };
        Box::pin(log.mark_lost_segments(&mut listing, shutdown)).await?;
        listing.drop_orphans(&log.location.dir);
        listing.remove_leftovers(&disk).await?;
        log.snapshots = std::mem::take(&mut listing.snapshots);

        if log.segments.is_empty() {
            if self.log_start_offset < self.recovery_point {
                tracing::warn!(dir = %log.location.dir.display(), flushed_offset = %self.recovery_point,
                    "a log has no segments: it was truncated just before the shutdown, or files were removed; starting it empty");
            }
            if listing.has_flushed_offset {
                log.remove_marker(FLUSHED_OFFSET.name).await?;
            }
            log.begin_empty().await?;
            log.finish_loading_producers().await?;
            log.env.expose(&log);
            return Ok(log);
        }
        if self.is_clean && self.recovery_point == Offset(0) && log.size_bytes() > 0 {
            log.recovery_point = log.end_of_intact_batches().await?;
        }
        log.load_epochs(&listing).await?;
        if !listing.was_truncating {
            log.mark_emptied_segments()?;
        }
        // Everything before the recovery point was flushed, so the log cannot end at an empty segment that starts before
        // it.
        let recovery_point = log.recovery_point;
        let is_clean = self.is_clean && !(log.active().size_bytes == 0 && log.active().base < recovery_point);
        log.repair_indexes(&listing, if is_clean { None } else { Some(recovery_point) }).await?;
        let is_clean = is_clean && log.load_clean().await?;
        if !is_clean {
            log.recover(&listing, self.is_clean).await?;
        }
        if listing.was_truncating {
            log.remove_marker(TRUNCATING_FILE_NAME).await?;
        }
        if listing.has_failed_fsync {
            log.remove_marker(FAILED_FSYNC_FILE_NAME).await?;
        }
        log.clamp_offsets().await?;
        log.finish_loading_producers().await?;
        if !is_clean && log.config.has_flush_policy() {
            log.flush_recovered().await?;
        }
        Ok(log)
    }
}

impl Listing {
    fn read(dir: &std::path::Path, entries: &[DirEntry]) -> Listing {
        let mut listing = Listing::default();
        for entry in entries.iter().filter(|entry| !entry.is_dir) {
            let path = || dir.join(&entry.name);
            if entry.name == LeaderEpochs::FILE_NAME {
                listing.epochs_bytes = Some(entry.size_bytes);
                continue;
            }
            if entry.name == FAILED_FSYNC_FILE_NAME {
                listing.has_failed_fsync = true;
                continue;
            }
            listing.was_truncating |= entry.name == TRUNCATING_FILE_NAME;
            listing.has_flushed_offset |= entry.name == FLUSHED_OFFSET.name;
            listing.has_evicted_producers |= entry.name == EVICTED_PRODUCERS.name;
            listing.has_segment_list |= entry.name == segment_list::FILE_NAME;
            if entry.name == SUPERSEDES_FILE_NAME {
                listing.leftovers.push(path());
                continue;
            }
            let Some((stem, suffix)) = entry.name.split_once('.') else { continue };
            let Some(offset) = parse_offset(stem) else { continue };
            let kind = match suffix {
                "log" => 0,
                "index" => 1,
                "timeindex" => 2,
                "txnindex" => 3,
                "snapshot" => {
                    listing.snapshots.insert(offset);
                    continue;
                }
                CORRUPT_SUFFIX => {
                    listing.corrupt_segments.insert(offset);
                    continue;
                }
                SET_ASIDE_SUFFIX => {
                    listing.set_aside.insert(offset);
                    continue;
                }
                _ if is_leftover(&entry.name) => {
                    if suffix.strip_suffix(DELETED_SUFFIX) == Some("log") {
                        listing.deleted.insert(offset);
                    }
                    listing.leftovers.push(path());
                    continue;
                }
                // Files of other tools.
                _ => continue,
            };
            listing.segments.entry(offset).or_default()[kind] = Some(entry.size_bytes);
        }
        listing
    }

    /// Marks for removal the indexes without a log file, and the snapshots that are neither the newest nor at the start
    /// of a segment.
    fn drop_orphans(&mut self, dir: &std::path::Path) {
        let leftovers = &mut self.leftovers;
        self.segments.retain(|base, sizes| {
            let suffixes = [(1, "index"), (2, "timeindex"), (3, "txnindex")].into_iter();
            let suffixes = suffixes.filter(|(kind, _)| sizes[*kind].is_some());
            if sizes[0].is_none() {
                leftovers.extend(suffixes.map(|(_, suffix)| file_path(dir, *base, suffix)));
            }
            sizes[0].is_some()
        });
        let newest = self.snapshots.last().copied();
        self.snapshots.retain(|offset| {
            let is_wanted = Some(*offset) == newest || self.segments.contains_key(offset);
            if !is_wanted {
                leftovers.push(file_path(dir, *offset, "snapshot"));
            }
            is_wanted
        });
    }

    async fn remove_leftovers(&mut self, disk: &impl Disk) -> Result<(), StorageError> {
        for path in std::mem::take(&mut self.leftovers) {
            ignore_missing(disk.remove_file(&path).await).map_err(StorageError::of("remove", &path))?;
        }
        Ok(())
    }

    /// The base offsets of the indexes whose log file is gone, although it was not being deleted.
    pub(super) fn orphaned_indexes(&self) -> impl Iterator<Item = Offset> {
        let orphans = self.segments.iter().filter(|(_, [log_bytes, ..])| log_bytes.is_none());
        orphans.map(|(base, _)| *base).filter(|base| !self.deleted.contains(base))
    }

    pub(super) fn has_snapshot_from(&self, offset: Offset) -> bool {
        self.snapshots.last().is_some_and(|newest| *newest >= offset)
    }

    /// Adds a log file that has no offset index and no time index.
    pub(super) fn add_segment(&mut self, base: Offset, size_bytes: u64) {
        let sizes = self.segments.entry(base).or_default();
        let [.., aborted_bytes] = *sizes;
        *sizes = [Some(size_bytes), None, None, aborted_bytes];
    }

    pub(super) fn segments(&self) -> Vec<Segment> {
        let segments = self.segments.iter().filter(|(_, [log_bytes, ..])| log_bytes.is_some());
        segments.map(|(base, sizes)| Segment::existing(*base, sizes.map(Option::unwrap_or_default))).collect()
    }

    /// Whether an index of a segment is missing, or ends within an entry.
    pub(super) fn has_bad_indexes(&self, base: Offset) -> bool {
        let Some([Some(_), index_bytes, time_index_bytes, _]) = self.segments.get(&base) else {
            return true;
        };
        !index_bytes.is_some_and(|bytes| bytes.is_multiple_of(8))
            || !time_index_bytes.is_some_and(|bytes| bytes.is_multiple_of(12))
    }

    /// Whether a segment has batches but an empty time index. A complete time index has an entry, unless the batches have
    /// no timestamps.
    fn has_empty_time_index(&self, base: Offset) -> bool {
        matches!(self.segments.get(&base), Some([Some(1..), _, Some(0), _]))
    }
}

/// Whether a file belongs to a deleted segment, or to a cleaned one that was not completed.
pub(crate) fn is_leftover(name: &str) -> bool {
    name.split_once('.').is_some_and(|(stem, suffix)| {
        parse_offset(stem).is_some() && (suffix.ends_with(DELETED_SUFFIX) || suffix.ends_with(CLEANED_SUFFIX))
    })
}

pub(crate) fn parse_offset(stem: &str) -> Option<Offset> {
    let is_number = stem.len() == 20 && stem.bytes().all(|byte| byte.is_ascii_digit());
    is_number.then(|| stem.parse().ok().map(Offset)).flatten()
}

impl<E: Env> Log<E> {
    /// Initializes a log without segments as empty.
    async fn begin_empty(&mut self) -> Result<(), OpenError> {
        let start = self.log_start_offset;
        self.segments = vec![Segment::empty(start)];
        self.high_watermark = start;
        self.log_end_offset = start;
        self.recovery_point = start;
        self.is_created = false;
        // Snapshots left by an earlier log do not apply to this one.
        Ok(self.remove_snapshots_after(Offset(-1)).await?)
    }

    /// The recovery point of a log that has none although the broker shut down cleanly, as after a restore of its `.log`
    /// files. No write was torn before its last intact batch.
    async fn end_of_intact_batches(&self) -> Result<Offset, StorageError> {
        let Segment { base, size_bytes, .. } = self.segments[self.segments.len() - 1];
        let file = self.location.file(base, FileKind::Log)?;
        let end_offset = Offset(i64::MAX);
        let epochs = &LeaderEpochs::default();
        let bounds = Bounds { base, size_bytes, end_offset, batch_end: None, epochs, epochs_end: base };
        let mut pieces = Salvage::new(&*file, bounds);
        let mut end = base;
        let path = self.location.path(base, "log");
        while let Some(piece) = pieces.next().await.map_err(StorageError::of("read", &path))? {
            if let Piece::Batch(header, _) = piece {
                end = header.next_offset();
            }
        }
        Ok(end)
    }

    /// Reads the leader epochs, and rebuilds from the batches those that the file lacks: all if it is missing or corrupt,
    /// and the oldest if the log start offset moved back to its checkpoint.
    async fn load_epochs(&mut self, listing: &Listing) -> Result<(), OpenError> {
        if listing.epochs_bytes == Some(EMPTY_EPOCHS_BYTES) {
            return Ok(());
        }
        let path = self.location.dir.join(LeaderEpochs::FILE_NAME);
        let mut known = None;
        if listing.epochs_bytes.is_some() {
            let contents = self.env.disk().read(&path).await.map_err(StorageError::of("read", &path))?;
            known = LeaderEpochs::from_file(&contents);
        }
        let known = known.unwrap_or_else(|| {
            tracing::warn!(path = %path.display(), "the leader epoch checkpoint is missing or corrupt; gathering leader epochs from the log");
            LeaderEpochs::default()
        });
        let first_known = known.entries().first().map_or(Offset(i64::MAX), |(_, start)| *start);
        if first_known <= self.log_start_offset.max(self.segments[0].base) {
            self.epochs = known;
            return Ok(());
        }
        let mut rebuilt = LeaderEpochs::default();
        for segment in self.segments.iter().take_while(|segment| segment.base < first_known) {
            // The file's first epoch starts at the old log start offset, which may be within a batch.
            scan_segment(&self.location, &self.config, range_of(segment), |header, _| {
                if header.base_offset < first_known {
                    rebuilt.assign(header.leader_epoch, header.base_offset);
                }
            })
            .await?;
        }
        for (epoch, start) in known.entries() {
            rebuilt.assign(*epoch, *start);
        }
        self.epochs = rebuilt;
        self.unsynced.epochs = true;
        Ok(())
    }

    /// The segment at which recovery starts: the one with the last record before the recovery point. Even if that is its
    /// last record, it may have been rolled after the last flush, which then did not cover its indexes. Empty segments
    /// are skipped, because they do not show whether the previous segment is complete.
    pub(super) fn first_unclean(&self, recovery_point: Offset) -> usize {
        let mut first = self.segment_of(recovery_point.plus(-1));
        while first > 0 && self.segments[first].size_bytes == 0 {
            first -= 1;
        }
        first
    }

    /// Rebuilds invalid indexes, except in the segments that recovery scans anyway.
    async fn repair_indexes(&mut self, listing: &Listing, recovery: Option<Offset>) -> Result<(), OpenError> {
        let end = recovery.map_or(self.segments.len(), |offset| self.first_unclean(offset));
        for index in 0..end {
            let segment = &mut self.segments[index];
            let lacks_times = listing.has_empty_time_index(segment.base)
                && first_header(&self.location, segment)
                    .await?
                    .is_none_or(|header| header.max_timestamp.0 >= 0);
            if !lacks_times && !listing.has_bad_indexes(segment.base) {
                continue;
            }
            let scan = scan_for_indexes(&self.location, &self.config, range_of(segment)).await?;
            if let Some(reason) = scan.torn
                && !is_placeholder(segment.size_bytes)
            {
                // Recovery does not reach back here; a read of these batches reports the corruption.
                let path = self.location.path(segment.base, "log");
                tracing::error!(path = %path.display(), reason, "found corrupt records before the recovery point while rebuilding indexes; reads of them fail until the segment is repaired");
            }
            segment.install_indexes(&self.location, scan.segment)?;
            if segment.has_transactions && listing.has_bad_indexes(segment.base) {
                self.rebuild_transaction_index(index, scan.next_offset).await?;
            }
        }
        Ok(())
    }

    /// Derives the transaction index of a segment whose other indexes were missing, and whose batches end at `scanned_end`.
    async fn rebuild_transaction_index(
        &mut self,
        index: usize,
        scanned_end: Offset,
    ) -> Result<(), StorageError> {
        let segment = &self.segments[index];
        let next = self.segments.get(index + 1).map(|next| next.base);
        // Missing or corrupt batches at the end of the log take up the offsets up to the recovery point.
        let end = match next {
            Some(next) => next,
            None if scanned_end == Offset(i64::MAX) => self.recovery_point.max(segment.base),
            None => scanned_end.max(self.recovery_point),
        };
        let span = Span { index: IndexState::Lost, ..Span::whole(segment.base, segment.size_bytes, end) };
        let (_, derived) = self.files().derive_segment(&span).await?;
        let producers = self.install_derived((index, end), derived)?;
        // The next segment's derivation starts there.
        match next.filter(|next| !self.snapshots.contains(next)) {
            Some(next) => self.write_snapshot_of(next, producers.to_snapshot()),
            None => Ok(()),
        }
    }

    /// Loads the log end offset and the producer state, from the newest snapshot if possible. Returns false, with nothing
    /// changed, if the active segment does not end as a clean shutdown leaves it.
    async fn load_clean(&mut self) -> Result<bool, OpenError> {
        let active = &self.segments[self.segments.len() - 1];
        let newest = self.snapshots.last().copied();
        self.log_end_offset = match newest {
            _ if active.size_bytes == 0 => active.base,
            // An older one may be all that is left, from an earlier shutdown.
            Some(offset) if offset > active.base && offset == self.recovery_point => {
                if self.must_reach(active.base, offset) && self.ends_before(offset).await {
                    return Ok(false);
                }
                offset
            }
            _ => match scan_segment(&self.location, &self.config, range_of(active), |_, _| {}).await {
                Ok(scan) if scan.torn.is_none() && scan.next_offset == self.recovery_point => {
                    scan.next_offset
                }
                Err(error) if !error.is_unreadable() => return Err(error.into()),
                _ => return Ok(false),
            },
        };
        self.unsynced_base = active.base;
        self.recovery_point = self.log_end_offset;
        self.remove_snapshots_after(self.log_end_offset).await?;
        // Producer state outlives the deletion of its batches.
        let is_untouched = newest.is_none() && self.segments.iter().all(|segment| segment.size_bytes == 0);
        if !is_untouched {
            let snapshot;
            (self.producers, snapshot) = self.producers_at(self.log_end_offset).await?;
            self.intact_snapshot = snapshot.filter(|offset| *offset == self.log_end_offset);
        }
        Ok(true)
    }

    /// Flushes the recovered records before they are read, since a power loss could still lose them.
    async fn flush_recovered(&mut self) -> Result<(), OpenError> {
        let Some(job) = self.begin_flush()? else { return Ok(()) };
        let result = job.run().await;
        Ok(self.finish_flush(&job, result)?)
    }

    /// Clamps the checkpointed offsets to the records that exist.
    async fn clamp_offsets(&mut self) -> Result<(), OpenError> {
        if self.log_start_offset > self.log_end_offset {
            tracing::warn!(dir = %self.location.dir.display(), log_start_offset = %self.log_start_offset,
                log_end_offset = %self.log_end_offset, "the log ends before its start offset; restarting it empty at the start offset");
            let truncation = self.begin_truncate_fully(self.log_start_offset)?;
            let result = truncation.run().await;
            self.finish_truncation(result)?;
        }
        if self.config.tiering.is_none() {
            self.log_start_offset = self.local_start_offset();
        }
        self.high_watermark = self.high_watermark.clamp(self.local_start_offset(), self.log_end_offset);
        self.first_dirty_offset = self.first_dirty_offset.min(self.log_end_offset);
        let producers = std::mem::take(&mut self.producers);
        let end = self.log_end_offset;
        self.install_producers(producers);
        self.active().transactions.continue_at(end);
        self.assert_invariants();
        Ok(())
    }

    /// The producer state at `offset`, and the snapshot from which it was built.
    pub(super) async fn producers_at(
        &self,
        offset: Offset,
    ) -> Result<(ProducerState, Option<Offset>), StorageError> {
        let (mut producers, snapshot) = self.files().producers_at(offset).await?;
        let now: TimestampMs = self.env.wall_clock();
        producers.remove_expired(now, self.config.producer_id_expiration_ms);
        Ok((producers, snapshot))
    }

    pub(super) async fn remove_marker(&self, name: &str) -> Result<(), StorageError> {
        let path = self.location.dir.join(name);
        ignore_missing(self.env.disk().remove_file(&path).await).map_err(StorageError::of("remove", &path))
    }

    pub(super) async fn remove_snapshots_after(&mut self, offset: Offset) -> Result<(), StorageError> {
        for stray in self.snapshots.split_off(&offset.plus(1)) {
            let path = self.snapshot_path(stray);
            let removed = self.env.disk().remove_file(&path).await;
            ignore_missing(removed).map_err(StorageError::of("remove", &path))?;
        }
        Ok(())
    }
}

/// The header of a segment's first batch; `None` if it is corrupt.
async fn first_header<E: Env>(
    location: &LogLocation<E>,
    segment: &Segment,
) -> Result<Option<BatchHeader>, StorageError> {
    let head = segment.log_file(location)?.read_at(0, BATCH_HEADER_SIZE_BYTES).await;
    let head = head.map_err(StorageError::of("read", &location.path(segment.base, "log")))?;
    Ok(BatchHeader::parse(&head).ok())
}

pub(super) fn range_of(segment: &Segment) -> ScanRange {
    ScanRange::headers(segment.base, segment.size_bytes)
}
