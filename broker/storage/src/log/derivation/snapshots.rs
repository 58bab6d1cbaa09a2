//! Reads producer snapshots, and confirms their open transactions against the log.
//!
//! A snapshot outlives the batches that it describes. The cleaner removes a marker only after all batches of its
//! transaction, so a transaction that has no batch left has ended, even if no marker follows.

use std::ops::Range;

use env::Env;
use model::{Offset, ProducerId};

use super::lost_markers::OpenAt;
use super::{LoadedProducers, LogFiles, SegmentFile};
use crate::batch_scanner::{BatchScanner, Scanned};
use crate::error::{StorageError, is_media_error};
use crate::file_cache::FileKind;
use crate::index_file::{OffsetEntry, entries};
use crate::producer_state::ProducerState;
use crate::small_file;

/// How much of the log one search reads. A hanging transaction must not delay every start; the scrub checks the rest.
const SEARCH_BYTES_MAX: u64 = 32 << 20;

/// A search for the first batch of a producer within some offsets.
struct Search {
    producer_id: ProducerId,
    offsets: Range<Offset>,
    /// How much more the search may read.
    bytes_left: u64,
}

/// What a search for a producer's batch found.
enum Found {
    At(Offset),
    Nothing,
    /// Corruption, or the limit on its length, ended the search.
    Unknown,
}

impl<E: Env> LogFiles<E> {
    /// The state in the newest intact snapshot at or before `end`, and its offset.
    pub(super) async fn snapshot_up_to(&self, end: Offset) -> Result<LoadedProducers, StorageError> {
        for offset in self.snapshots.range(..=end).rev() {
            let Some(mut producers) = self.read_snapshot(*offset).await? else { continue };
            if self.is_outdated(&producers, *offset).await? {
                tracing::warn!(path = %self.location.path(*offset, "snapshot").display(),
                    "ignoring a producer snapshot that lacks batches of the log; rebuilding the producer state from an \
                     older snapshot or the log");
                continue;
            }

            self.confirm(&mut producers, *offset).await?;
            return Ok(LoadedProducers { producers, snapshot: Some(*offset) });
        }
        Ok(LoadedProducers { producers: ProducerState::default(), snapshot: None })
    }

    /// The offset of the newest intact snapshot in `range`, and the transactions that it has open.
    pub(in crate::log) async fn snapshot_within(
        &self,
        range: Range<Offset>,
    ) -> Result<Option<OpenAt>, StorageError> {
        for offset in self.snapshots.iter().rev().filter(|offset| range.contains(offset)) {
            if let Some(producers) = self.read_snapshot(*offset).await? {
                return Ok(Some(OpenAt { offset: *offset, transactions: producers.open_transactions() }));
            }
        }
        Ok(None)
    }

    async fn read_snapshot(&self, offset: Offset) -> Result<Option<ProducerState>, StorageError> {
        let path = self.location.path(offset, "snapshot");
        let Some(contents) = small_file::read(&self.env, &path).await? else { return Ok(None) };
        let producers = ProducerState::from_snapshot(&contents).inspect_err(|error| {
            tracing::warn!(path = %path.display(), %error, "ignoring a corrupt producer snapshot; rebuilding the producer state from an older snapshot or the log");
        });
        Ok(producers.ok())
    }

    /// Whether the producer of an open transaction has a batch or marker before `end` that the snapshot does not know.
    async fn is_outdated(&self, producers: &ProducerState, end: Offset) -> Result<bool, StorageError> {
        for id in producers.open_transactions().into_keys() {
            let Some(last) = producers.get(id).and_then(|entry| entry.batches.back()) else { continue };
            let later = last.last_offset.plus(1)..end;
            if !later.is_empty() && matches!(self.find_producer(id, later).await?, Found::At(_)) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Makes each open transaction start at its first batch before `end`, and ends those that have none.
    async fn confirm(&self, producers: &mut ProducerState, end: Offset) -> Result<(), StorageError> {
        for (id, first) in producers.open_transactions() {
            // Retention does not wait for a transaction to end, and leaves its marker.
            let is_deleted = self.segments.first().is_none_or(|oldest| first < oldest.base);
            if is_deleted && !self.may_be_compacted(first) {
                continue;
            }

            match self.find_producer(id, first..end).await? {
                Found::At(offset) => producers.set_transaction_start(id, Some(offset)),
                Found::Nothing => producers.set_transaction_start(id, None),
                Found::Unknown => {}
            }
        }
        Ok(())
    }

    /// The first batch of a producer in `range`.
    async fn find_producer(&self, id: ProducerId, range: Range<Offset>) -> Result<Found, StorageError> {
        let first = self.segments.partition_point(|segment| segment.base <= range.start).saturating_sub(1);
        let mut search = Search { producer_id: id, offsets: range.clone(), bytes_left: SEARCH_BYTES_MAX };

        for segment in self.segments[first..].iter().take_while(|segment| segment.base < range.end) {
            let position = self.indexed_position(segment.base, range.start).await;
            let mut found = self.find_in_segment(*segment, position, &mut search).await?;
            if matches!(found, Found::Unknown) && position > 0 {
                // The offset index has no checksum, so the position may have been wrong.
                found = self.find_in_segment(*segment, 0, &mut search).await?;
            }

            if !matches!(found, Found::Nothing) {
                return Ok(found);
            }
        }
        Ok(Found::Nothing)
    }

    /// The position of a batch before `offset` according to the offset index, or 0.
    async fn indexed_position(&self, base: Offset, offset: Offset) -> u64 {
        let index = small_file::read(&self.env, &self.location.path(base, "index")).await;
        let entries: Vec<OffsetEntry> = entries(base, &index.ok().flatten().unwrap_or_default());
        let before = entries.iter().take_while(|entry| entry.last_offset < offset);
        before.map(|entry| u64::from(entry.position)).max().unwrap_or(0)
    }

    /// Continues a search in one segment, from `position` on.
    async fn find_in_segment(
        &self,
        segment: SegmentFile,
        position: u64,
        search: &mut Search,
    ) -> Result<Found, StorageError> {
        let SegmentFile { base, size_bytes } = segment;
        let file = self.location.file(base, FileKind::Log)?;
        let mut batches = BatchScanner::new(&*file, position, size_bytes, Some(Offset(i64::MIN)));

        // Whether the scan is known to have begun early enough, so that it has skipped none of the offsets.
        let mut has_start = position == 0;
        let mut next_offset = if position == 0 { Some(base) } else { None };
        loop {
            let header = match batches.next().await {
                Ok(Scanned::Batch { header, .. }) => header,
                Ok(Scanned::End) if has_start => return Ok(Found::Nothing),
                Err(error) if !is_media_error(&error) => {
                    return Err(StorageError::new("read", &self.location.path(base, "log"), error));
                }
                _ => return Ok(Found::Unknown),
            };
            has_start |= header.base_offset <= search.offsets.start;

            // The CRC does not cover the base offset. So an unexplained jump makes the result unknown, and an offset beyond
            // the range does not end the search.
            let has_jumped = next_offset.is_some_and(|next| {
                header.base_offset < next || (header.base_offset > next && !self.may_be_compacted(next))
            });
            next_offset = Some(header.next_offset());

            search.bytes_left = search.bytes_left.saturating_sub(header.size_bytes() as u64);
            if !has_start || has_jumped || search.bytes_left == 0 {
                return Ok(Found::Unknown);
            }
            if header.producer_id == search.producer_id && search.offsets.contains(&header.base_offset) {
                return Ok(Found::At(header.base_offset));
            }
        }
    }
}
