//! Finds the segments whose files were lost while their log was closed, and gives each a [placeholder](super::missing).
//!
//! The [segment list](super::segment_list) says which segments must exist. Apache Kafka and older releases leave it as it is,
//! so it is ignored if the checkpoints show that one of them has changed the log. Without a list, only a clean shutdown
//! gives evidence: indexes without their log file, or flushed offsets without any segment.

use std::collections::BTreeSet;
use std::ops::Range;

use env::Env;
use model::Offset;

use super::Log;
use super::listing::Listing;
use super::missing::PLACEHOLDER;
use super::open::Shutdown;
use super::scan::{ScanRange, scan_segment};
use super::segment_list::{ListState, SegmentList};
use crate::error::StorageError;
use crate::file_ops::remove_if_exists;
use crate::leader_epochs::LeaderEpochs;
use crate::offset_file::FLUSHED_OFFSET;
use crate::segment::Segment;
use crate::small_file;

impl<E: Env> Log<E> {
    /// Loads the segment list, and adds a placeholder for each lost segment to the log and to `listing`.
    pub(super) async fn mark_lost_segments(
        &mut self,
        listing: &mut Listing,
        shutdown: Shutdown,
    ) -> Result<(), StorageError> {
        if self.is_metadata_log() {
            return Ok(());
        }
        if listing.has_segment_list {
            self.load_segment_list(shutdown).await?;
        }

        let expected = self.expected_segments(listing, shutdown);
        mistakes::inject!(LostSegmentsCountAsDeleted => let expected = BTreeSet::new());
        for offsets in self.lost_ranges(&expected, shutdown).await? {
            self.create_placeholder(listing, offsets).await?;
        }
        self.segments = listing.segments();
        self.unlist_absent_segments().await?;

        // The checkpoint may be older than the list, and recovery must not take a placeholder for a torn write.
        if self.lost_segments().any(|base| self.listed.bases.contains(&base))
            && let Some(flushed_end) = self.listed.bases.last()
        {
            self.recovery_point = self.recovery_point.max(*flushed_end);
        }
        Ok(())
    }

    async fn load_segment_list(&mut self, shutdown: Shutdown) -> Result<(), StorageError> {
        match SegmentList::read(&self.env, &self.location.dir).await? {
            Some(list) if !self.has_changed_since(&list, shutdown) => {
                self.listed = list;
                self.list_state = ListState::Written;
            }
            _ => self.list_state = ListState::Uncertain,
        }
        Ok(())
    }

    /// Whether the log was rolled, cleaned or truncated without an update of its list.
    fn has_changed_since(&self, list: &SegmentList, shutdown: Shutdown) -> bool {
        let Some(&last) = list.bases.last() else { return false };

        let was_rolled = self.segment_base_offsets().any(|base| last < base && base < self.recovery_point);
        let was_cleaned = self.first_dirty_offset > list.cleaned_end;
        let was_truncated = shutdown == Shutdown::Clean && self.recovery_point < last;
        was_rolled || was_cleaned || was_truncated
    }

    /// The base offsets of the segments that are known to have existed, and that were not deleted.
    fn expected_segments(&self, listing: &Listing, shutdown: Shutdown) -> BTreeSet<Offset> {
        if self.list_state == ListState::Written || shutdown == Shutdown::Crash {
            return self.listed.bases.clone();
        }

        let mut expected: BTreeSet<Offset> =
            listing.orphaned_indexes().filter(|base| *base < self.recovery_point).collect();
        let had_records = self.log_start_offset < self.recovery_point;
        if self.segments.is_empty() && expected.is_empty() && had_records {
            expected.insert(Offset(0));
        }
        expected
    }

    /// The offsets of each segment that must be created. An empty range is a new active segment.
    async fn lost_ranges(
        &self,
        expected: &BTreeSet<Offset>,
        shutdown: Shutdown,
    ) -> Result<Vec<Range<Offset>>, StorageError> {
        let present: BTreeSet<Offset> = self.segment_base_offsets().collect();
        if expected.is_subset(&present) {
            return Ok(Vec::new());
        }

        let all = expected | &present;
        let deleted_end = self.deleted_end().await?;
        let recorded_end = FLUSHED_OFFSET.read(&self.env, &self.location.dir).await.unwrap_or_default();
        let flushed_end = self.recovery_point.max(recorded_end);

        let mut lost = Vec::new();
        for &base in expected.difference(&present) {
            let next = all.range(base.plus(1)..).next().copied();
            let end = next.unwrap_or(flushed_end.max(base));
            let was_deleted = match self.segments.iter().rfind(|segment| segment.base < base) {
                Some(previous) => self.has_batches_from(previous, base).await?,
                None => end <= deleted_end,
            };
            if was_deleted {
                continue;
            }

            // After a crash the end of the log is unknown. The bucket may have more than was flushed, and a leader
            // compares its log with the bucket before it serves.
            let is_at_end = present.range(base..).next().is_none();
            if is_at_end && shutdown == Shutdown::Crash && self.config.is_in_bucket() {
                tracing::error!(file = %self.location.path(base, "log").display(), first_offset = base.0,
                    "the newest segment files of a log are lost; fetching their records from the leader or the bucket");
                break;
            }

            lost.push(base..end);
            if next.is_none() && base < end {
                // The active segment was lost, and nothing may be appended to its placeholder.
                lost.push(end..end);
            }
        }
        Ok(lost)
    }

    /// The offset before which records were deliberately deleted. Apache Kafka checkpoints no log start offset that is the
    /// base of the first segment, but its leader epochs begin there.
    async fn deleted_end(&self) -> Result<Offset, StorageError> {
        let contents = small_file::read(&self.env, &self.location.dir.join(LeaderEpochs::FILE_NAME)).await?;
        let epochs = contents.and_then(|contents| LeaderEpochs::from_file(&contents)).unwrap_or_default();
        let epochs_start = epochs.entries().first().map_or(Offset(0), |(_, start)| *start);
        Ok(self.log_start_offset.max(epochs_start))
    }

    /// Whether a segment reaches beyond `offset`, as after a cleaner has merged the next one into it.
    async fn has_batches_from(&self, segment: &Segment, offset: Offset) -> Result<bool, StorageError> {
        let scan =
            scan_segment(&self.location, &self.config, ScanRange::for_segment(segment), |_, _| {}).await?;
        Ok(scan.next_offset > offset)
    }

    /// Creates the log file of a lost segment. Its old indexes are removed, so that they are rebuilt.
    async fn create_placeholder(
        &mut self,
        listing: &mut Listing,
        offsets: Range<Offset>,
    ) -> Result<(), StorageError> {
        let base = offsets.start;
        for path in ["index", "timeindex"].map(|suffix| self.location.path(base, suffix)) {
            remove_if_exists(self.env.disk(), &path).await?;
        }

        let contents = if offsets.is_empty() { &[] } else { PLACEHOLDER };
        small_file::write(&self.env, &self.location.path(base, "log"), contents).await?;
        listing.add_segment(base, contents.len() as u64);
        if offsets.is_empty() {
            return Ok(());
        }

        self.report_lost(&offsets);
        if !listing.has_snapshot_from(offsets.end) {
            self.mark_producers_incomplete(base);
        }
        Ok(())
    }
}
