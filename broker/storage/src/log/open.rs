//! Opens a log: from its directory listing after a clean shutdown, and with [recovery](super::recovery) otherwise.
//!
//! 1. An interrupted [replacement](super::replacement) of segments is completed or rolled back, and leftovers are removed.
//! 2. Segments whose files were [lost](super::lost_at_open) get placeholders.
//! 3. The leader epochs are loaded, and invalid indexes are rebuilt.
//! 4. The log end offset and the producer state are loaded or recovered.
//! 5. The checkpointed offsets are clamped to the records that exist.
//!
//! After a clean shutdown only the last few batch headers are read. If they, the newest producer snapshot and the
//! recovery point agree, that is the log end offset. If they do not, or the snapshot is corrupt, the last segments are
//! read. In both cases an index that is missing or has an invalid size is rebuilt; other index corruption is detected on
//! use.

use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use env::{Disk, Env, File};
use model::Offset;
use records::{BATCH_HEADER_SIZE_BYTES, BatchHeader};

use super::corruption::scan_for_indexes;
use super::derivation::{IndexState, LoadedProducers, Span};
use super::listing::Listing;
use super::missing::is_placeholder;
use super::producer_limit::ProducerLimit;
use super::replacement::finish_replacement;
use super::scan::{ScanRange, scan_segment};
use super::segment_list::ListState;
use super::{FAILED_FSYNC_FILE_NAME, Log, LogState, TRUNCATING_FILE_NAME, Unsynced};
use crate::config::LogConfig;
use crate::disk_space::ReserveAccess;
use crate::error::{OpenError, StorageError};
use crate::file_cache::{FileCache, FileKind};
use crate::file_ops::remove_if_exists;
use crate::leader_epochs::LeaderEpochs;
use crate::log_location::LogLocation;
use crate::offset_file::{EVICTED_PRODUCERS, FLUSHED_OFFSET};
use crate::producer_state::ProducerState;
use crate::salvage::{Bounds, Piece, Salvage};
use crate::segment::Segment;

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

/// How the last process ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Shutdown {
    /// The checkpoints are exact.
    Clean,
    /// The checkpoints may be older than the files, and the last writes may be torn.
    Crash,
}

/// The size of an epochs file without epochs.
const EMPTY_EPOCHS_BYTES: u64 = 4;

impl<E: Env> OpenLog<E> {
    /// Opens the log, and recovers it if needed. A log that does not exist starts empty, and has no files until its first
    /// record.
    pub async fn open(self) -> Result<Log<E>, OpenError> {
        let disk = self.env.disk().clone();
        let shutdown = if self.is_clean { Shutdown::Clean } else { Shutdown::Crash };
        let had_flushed_records = self.log_start_offset < self.recovery_point;
        let checkpointed_recovery_point = self.recovery_point;

        let mut listing = self.list_files().await?;
        // First, because a placeholder needs free disk space.
        listing.remove_leftovers(&disk).await?;
        let mut log = self.into_log(&mut listing).await;

        Box::pin(log.mark_lost_segments(&mut listing, shutdown)).await?;
        listing.drop_orphans(&log.location.dir);
        listing.remove_leftovers(&disk).await?;
        log.snapshots = std::mem::take(&mut listing.snapshots);

        if log.segments.is_empty() {
            if had_flushed_records {
                tracing::warn!(dir = %log.location.dir.display(), flushed_offset = %checkpointed_recovery_point,
                    "a log has no segments: it was truncated just before the shutdown, or files were removed; starting it empty");
            }
            log.load_empty(&listing).await?;
            return Ok(log);
        }

        if shutdown == Shutdown::Clean && checkpointed_recovery_point == Offset(0) && log.size_bytes() > 0 {
            log.recovery_point = log.end_of_intact_batches().await?;
        }
        log.load_segments(&listing, shutdown).await?;
        Ok(log)
    }

    /// Lists the log's directory, after finishing an interrupted replacement of segments.
    async fn list_files(&self) -> Result<Listing, StorageError> {
        let disk = self.env.disk();
        let mut entries = match disk.list(&self.dir).await {
            Ok(entries) => entries,
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            Err(error) => return Err(StorageError::new("list", &self.dir, error)),
        };

        let has_changed_files = finish_replacement(&self.env, &self.dir, &entries).await?;
        if has_changed_files {
            entries = disk.list(&self.dir).await.map_err(StorageError::during("list", &self.dir))?;
        }
        Ok(Listing::from_entries(&self.dir, &entries))
    }

    /// A log with the listed segments and the checkpointed offsets, which are yet to be compared with each other.
    async fn into_log(self, listing: &mut Listing) -> Log<E> {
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
        log
    }
}

impl<E: Env> Log<E> {
    /// Initializes a log without segments as empty.
    async fn load_empty(&mut self, listing: &Listing) -> Result<(), OpenError> {
        if listing.has_flushed_offset {
            self.remove_marker(FLUSHED_OFFSET.name).await?;
        }

        let start = self.log_start_offset;
        self.segments = vec![Segment::empty(start)];
        self.high_watermark = start;
        self.log_end_offset = start;
        self.recovery_point = start;
        self.is_created = false;

        // Snapshots left by an earlier log do not apply to this one.
        self.remove_snapshots_after(Offset(-1)).await?;
        self.finish_loading_producers().await?;
        self.env.expose(self);
        Ok(())
    }

    /// Loads the state of a log that has segments: steps 3 to 5.
    async fn load_segments(&mut self, listing: &Listing, shutdown: Shutdown) -> Result<(), OpenError> {
        self.load_epochs(listing).await?;
        if !listing.was_truncating {
            self.mark_emptied_segments()?;
        }

        // Everything before the recovery point was flushed, so the log cannot end at an empty segment that starts before
        // it.
        let ends_too_early = self.active().size_bytes == 0 && self.active().base < self.recovery_point;
        let is_loaded = if shutdown == Shutdown::Clean && !ends_too_early {
            self.repair_indexes(listing, self.segments.len()).await?;
            self.load_clean().await?
        } else {
            // Recovery rebuilds the indexes of the later segments anyway.
            self.repair_indexes(listing, self.first_segment_to_recover()).await?;
            false
        };
        if !is_loaded {
            self.recover(listing, shutdown).await?;
        }

        if listing.was_truncating {
            self.remove_marker(TRUNCATING_FILE_NAME).await?;
        }
        if listing.has_failed_fsync {
            self.remove_marker(FAILED_FSYNC_FILE_NAME).await?;
        }

        self.clamp_offsets().await?;
        self.finish_loading_producers().await?;
        if !is_loaded && self.config.has_flush_policy() {
            self.flush_recovered().await?;
        }
        Ok(())
    }

    /// The recovery point of a log that has none although the broker shut down cleanly, as after a restore of its `.log`
    /// files. No write was torn before its last intact batch.
    async fn end_of_intact_batches(&self) -> Result<Offset, StorageError> {
        let Segment { base, size_bytes, .. } = *self.active();
        let (path, file) = self.location.named_file(base, FileKind::Log)?;

        let mut pieces = Salvage::new(&*file, Bounds::for_file(base, size_bytes));
        let mut end = base;
        while let Some(piece) = pieces.next().await.map_err(StorageError::during("read", &path))? {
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
            let contents = self.env.disk().read(&path).await.map_err(StorageError::during("read", &path))?;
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
            scan_segment(&self.location, &self.config, ScanRange::for_segment(segment), |header, _| {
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
    pub(super) fn first_segment_to_recover(&self) -> usize {
        let mut first = self.segment_index(self.recovery_point.plus(-1));
        while first > 0 && self.segments[first].size_bytes == 0 {
            first -= 1;
        }
        first
    }

    /// Rebuilds the invalid indexes of the first `segment_count` segments.
    async fn repair_indexes(&mut self, listing: &Listing, segment_count: usize) -> Result<(), OpenError> {
        for index in 0..segment_count {
            let segment = &mut self.segments[index];
            if !needs_new_indexes(&self.location, listing, segment).await? {
                continue;
            }

            let scan =
                scan_for_indexes(&self.location, &self.config, ScanRange::for_segment(segment)).await?;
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
        let derived = self.files().derive_segment(&span).await?.derived;
        let producers = self.install_derived(index, end, derived)?;

        // The derivation of the next segment starts from the snapshot at its base offset.
        if let Some(next) = next
            && !self.snapshots.contains(&next)
        {
            self.write_snapshot_file(next, producers.to_snapshot())?;
        }
        Ok(())
    }

    /// Loads the log end offset and the producer state, from the newest snapshot if possible. Returns false, with nothing
    /// changed, if the active segment does not end as a clean shutdown leaves it.
    async fn load_clean(&mut self) -> Result<bool, OpenError> {
        let Some(end) = self.clean_end_offset().await? else { return Ok(false) };
        self.log_end_offset = end;
        self.recovery_point = end;
        self.unsynced_base = self.active().base;

        // Producer state outlives the deletion of its batches, so an empty log may have some too.
        let may_have_producers = !self.snapshots.is_empty() || self.size_bytes() > 0;
        self.remove_snapshots_after(end).await?;
        if may_have_producers {
            let loaded = self.producers_at(end).await?;
            self.producers = loaded.producers;
            self.intact_snapshot = loaded.snapshot.filter(|offset| *offset == end);
        }
        Ok(true)
    }

    /// The log end offset after a clean shutdown; `None` if the active segment contradicts the recovery point.
    async fn clean_end_offset(&self) -> Result<Option<Offset>, StorageError> {
        let active = self.active();
        if active.size_bytes == 0 {
            return Ok(Some(active.base));
        }

        // A clean shutdown leaves a snapshot at the end of the log. Any other snapshot may be from an earlier shutdown.
        let end = self.recovery_point;
        if end > active.base && self.snapshots.last() == Some(&end) {
            let was_shortened = self.must_reach(active.base, end) && self.ends_before(end).await;
            return Ok(if was_shortened { None } else { Some(end) });
        }

        match scan_segment(&self.location, &self.config, ScanRange::for_segment(active), |_, _| {}).await {
            Ok(scan) if scan.torn.is_none() && scan.next_offset == end => Ok(Some(end)),
            Err(error) if !error.is_unreadable() => Err(error),
            _ => Ok(None),
        }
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

        // Installing the producer state again applies the clamped offsets to it.
        let producers = std::mem::take(&mut self.producers);
        self.install_producers(producers);

        let end = self.log_end_offset;
        self.active_mut().transactions.continue_at(end);
        self.assert_invariants();
        Ok(())
    }

    /// The producer state at `offset`, without the producers that have expired by now.
    pub(super) async fn producers_at(&self, offset: Offset) -> Result<LoadedProducers, StorageError> {
        let mut loaded = self.files().producers_at(offset).await?;
        loaded.producers.remove_expired(self.env.wall_clock(), self.config.producer_id_expiration_ms);
        Ok(loaded)
    }

    /// Removes the file `name` from the log's directory, if it exists.
    pub(super) async fn remove_marker(&self, name: &str) -> Result<(), StorageError> {
        remove_if_exists(self.env.disk(), &self.location.dir.join(name)).await
    }

    pub(super) async fn remove_snapshots_after(&mut self, offset: Offset) -> Result<(), StorageError> {
        for snapshot in self.snapshots.split_off(&offset.plus(1)) {
            remove_if_exists(self.env.disk(), &self.snapshot_path(snapshot)).await?;
        }
        Ok(())
    }
}

/// Whether the sizes of a segment's index files show that they are incomplete.
async fn needs_new_indexes<E: Env>(
    location: &LogLocation<E>,
    listing: &Listing,
    segment: &Segment,
) -> Result<bool, StorageError> {
    if listing.has_empty_time_index(segment.base) {
        let first = first_header(location, segment).await?;
        let may_have_timestamps = first.is_none_or(|header| header.max_timestamp.0 >= 0);
        if may_have_timestamps {
            return Ok(true);
        }
    }
    Ok(listing.has_bad_indexes(segment.base))
}

/// The header of a segment's first batch; `None` if it is corrupt.
async fn first_header<E: Env>(
    location: &LogLocation<E>,
    segment: &Segment,
) -> Result<Option<BatchHeader>, StorageError> {
    let head = segment.log_file(location)?.read_at(0, BATCH_HEADER_SIZE_BYTES).await;
    let head = head.map_err(StorageError::during("read", &location.path(segment.base, "log")))?;
    Ok(BatchHeader::parse(&head).ok())
}
