//! Writes the segment that replaces a corrupt one, from its intact batches and those of another replica.
//!
//! The other replica is not trusted. Each of its batches must have a valid CRC, continue the new segment, end within the
//! range that it fills, and have the leader epoch that this log has recorded for its offset.

use std::io::IoSlice;
use std::ops::Range;

use bytes::Bytes;
use env::{Disk, Env, File, FileOf, OpenMode};
use model::{LeaderEpoch, Offset};
use records::{BATCH_HEADER_SIZE_BYTES, BatchHeader, Batches};

use super::markers::LostMarkers;
use super::{IntactEnd, RepairError, Unrecoverable};
use crate::error::{StorageError, is_media_error};
use crate::log::{RebuiltMarker, RepairRound, SET_ASIDE_SUFFIX, SourceSegment, is_filler};
use crate::log_location::{LogLocation, file_path};
use crate::salvage::{Bounds, CorruptRange, Piece, Salvage, restore_batch};
use crate::segment::{AppendedBatch, Segment};
use crate::verification::IntactBatches;

/// How much of a corrupt range is copied at once when it is set aside.
const SET_ASIDE_STEP_BYTES: u64 = 64 << 10;

/// The segment that replaces the corrupt one.
pub(super) struct RepairWriter<'a, E: Env> {
    round: &'a RepairRound<E>,
    location: &'a LogLocation<E>,
    segment: &'a mut Segment,
    /// The offset after the last batch that was written.
    next_offset: Offset,
    markers: LostMarkers,
    /// The first offsets of the ranges that were set aside.
    set_aside: Vec<Offset>,
}

impl<'a, E: Env> RepairWriter<'a, E> {
    /// Writes into the empty `segment`. The `lost` markers are added where no copied batch brings them back.
    pub fn new(
        round: &'a RepairRound<E>,
        location: &'a LogLocation<E>,
        segment: &'a mut Segment,
        lost: Vec<RebuiltMarker>,
    ) -> Self {
        assert!(location.is_temporary(), "a repair must not write to the files of the log");
        Self {
            round,
            location,
            segment,
            next_offset: round.source.base,
            markers: LostMarkers::new(lost),
            set_aside: Vec::new(),
        }
    }

    /// Keeps the batches before `intact_end`, and copies the rest of the segment.
    pub async fn copy_rest<C: Future<Output = Result<Bytes, String>> + Send>(
        &mut self,
        intact_end: IntactEnd,
        copy: &(impl Fn(Offset) -> C + Send + Sync),
    ) -> Result<(), RepairError> {
        let round = self.round;
        let IntactEnd { position, offset } = intact_end;

        // Fetch first, so that nothing is written in vain while no replica is available.
        let offsets = offset..round.source.end;
        let first = copy(offset).await.map_err(|reason| RepairError::NoCopy { offsets, reason })?;

        let mut batches = IntactBatches::new(&round.unverified).await?;
        while batches.position < position
            && let Some((header, body)) = batches.next().await?
        {
            self.append(&header, &body).await?;
        }
        self.copy_until(round.source.end, Some(first), copy).await
    }

    /// Keeps all intact batches, and fills the corrupt ranges between them.
    pub async fn salvage<C: Future<Output = Result<Bytes, String>> + Send>(
        &mut self,
        unrecoverable: Unrecoverable,
        copy: &(impl Fn(Offset) -> C + Send + Sync),
    ) -> Result<(), RepairError> {
        if unrecoverable == Unrecoverable::Keep {
            self.check_copies_exist(copy).await?;
        }

        let round = self.round;
        let file = &*round.unverified.file;
        let epochs = &round.unverified.epochs;
        let read_failed = |error| StorageError::new("read", &round.unverified.path, error);

        let mut pieces = source_pieces(round);
        while let Some(piece) = pieces.next().await.map_err(read_failed)? {
            let corrupt = match piece {
                Piece::Batch(header, body) => {
                    self.append(&header, &body).await?;
                    continue;
                }
                Piece::Corrupt(corrupt) => corrupt,
            };

            if let Some((header, body)) = restore_batch(file, &corrupt, epochs).await {
                self.append(&header, &body).await?;
                continue;
            }
            match self.copy_until(corrupt.offsets.end, None, copy).await {
                Err(RepairError::NoCopy { offsets, .. }) if unrecoverable == Unrecoverable::SetAside => {
                    self.markers.give_up(&offsets);
                    self.save_corrupt_bytes(&corrupt, offsets).await?;
                    self.set_aside.push(corrupt.offsets.start);
                }
                copied => copied?,
            }
        }
        Ok(())
    }

    /// Fails if a corrupt range can be neither restored nor fetched. This writes nothing, so a repair that is retried for
    /// days does not write the segment each time.
    async fn check_copies_exist<C: Future<Output = Result<Bytes, String>> + Send>(
        &self,
        copy: &(impl Fn(Offset) -> C + Send + Sync),
    ) -> Result<(), RepairError> {
        let round = self.round;
        let file = &*round.unverified.file;
        let epochs = &round.unverified.epochs;
        let read_failed = |error| StorageError::new("read", &round.unverified.path, error);

        let mut pieces = source_pieces(round);
        while let Some(piece) = pieces.next().await.map_err(read_failed)? {
            let Piece::Corrupt(corrupt) = piece else { continue };
            let offsets = corrupt.offsets.start.max(round.log_start_offset)..corrupt.offsets.end;
            if !offsets.is_empty() && restore_batch(file, &corrupt, epochs).await.is_none() {
                copy(offsets.start).await.map_err(|reason| RepairError::NoCopy { offsets, reason })?;
            }
        }
        Ok(())
    }

    /// Appends another replica's batches up to `end`, starting with those that are `fetched` already. Records before the log
    /// start offset are deleted, and are not needed.
    pub async fn copy_until<C: Future<Output = Result<Bytes, String>> + Send>(
        &mut self,
        end: Offset,
        mut fetched: Option<Bytes>,
        copy: &(impl Fn(Offset) -> C + Send + Sync),
    ) -> Result<(), RepairError> {
        loop {
            let before = self.next_offset;
            let from = self.next_offset.max(self.round.log_start_offset);
            let no_copy = |reason: String| RepairError::NoCopy { offsets: from..end, reason };
            let bytes = match fetched.take() {
                Some(bytes) => bytes,
                None if from >= end => return Ok(()),
                None => copy(from).await.map_err(no_copy)?,
            };

            for batch in Batches::new(&bytes) {
                let batch = batch.map_err(|error| no_copy(error.to_string()))?;
                batch.verify_crc().map_err(|error| no_copy(error.to_string()))?;
                let header = &batch.header;
                if header.base_offset >= end {
                    return Ok(());
                }

                self.check_copied(header, end).map_err(no_copy)?;
                self.append(header, &batch.bytes[BATCH_HEADER_SIZE_BYTES..]).await?;
            }

            if self.next_offset == before {
                return Err(no_copy(format!("the other replica has nothing at offset {from}")));
            }
        }
    }

    /// Checks that another replica's batch can be the next one in a range that ends at `end`.
    fn check_copied(&self, header: &BatchHeader, end: Offset) -> Result<(), String> {
        if header.base_offset < self.next_offset || header.next_offset() > end {
            return Err(format!("the other replica has a batch at {}", header.base_offset));
        }
        if !self.has_space_for(header) {
            return Err("the records do not fit into one segment".to_owned());
        }
        self.round.unverified.epochs.verify(header)
    }

    /// Whether the indexes can hold the offset and the position of a batch.
    fn has_space_for(&self, header: &BatchHeader) -> bool {
        let relative_offset = header.last_offset().0 - self.segment.base.0;
        let size_bytes = self.segment.size_bytes + header.size_bytes() as u64;
        i32::try_from(relative_offset).is_ok() && i32::try_from(size_bytes).is_ok()
    }

    /// Completes the segment and makes it durable.
    pub async fn finish(&mut self) -> Result<(), RepairError> {
        let round = self.round;
        let SourceSegment { base, end, .. } = round.source;
        self.append_markers(end).await?;

        // Recovery takes a hole between segments for the end of the log, unless it is too large for one segment. An empty
        // batch for the last offset alone closes it: epochs, and the logs of other replicas, may end anywhere in the
        // hole.
        if self.next_offset < end && i32::try_from(end.0 - 1 - base.0).is_ok() {
            let last = end.plus(-1);
            let epoch = round.unverified.epochs.epoch_at(last).unwrap_or(LeaderEpoch::NONE);
            self.write(&BatchHeader::empty_at(last, epoch), &[]).await?;
        }

        self.segment.seal(self.location)?;
        // The copied batches may have other transactions than the corrupt ones seemed to have.
        self.segment.transactions.distrust();
        Ok(self.segment.sync_files(self.location).await?)
    }

    /// The first offsets of the ranges that were set aside.
    pub fn into_set_aside(self) -> Vec<Offset> {
        self.set_aside
    }

    /// Appends a batch, after the lost markers that precede it.
    async fn append(&mut self, header: &BatchHeader, body: &[u8]) -> Result<(), StorageError> {
        // Drop a filler in a hole: a marker may need its offset, and `finish` writes a new filler if one is needed.
        if is_filler(header) && self.markers.has_hole_at(header.base_offset) {
            return Ok(());
        }

        self.markers.on_batch(header);
        self.append_markers(header.base_offset).await?;
        self.write(header, body).await
    }

    /// Writes the lost markers that belong before `end`.
    async fn append_markers(&mut self, end: Offset) -> Result<(), StorageError> {
        let unverified = &self.round.unverified;
        while let Some((header, body)) = self.markers.take_within(self.next_offset..end, &unverified.path) {
            let leader_epoch = unverified.epochs.epoch_at(header.base_offset).unwrap_or(LeaderEpoch::NONE);
            self.write(&BatchHeader { leader_epoch, ..header }, &body).await?;
        }
        Ok(())
    }

    async fn write(&mut self, header: &BatchHeader, body: &[u8]) -> Result<(), StorageError> {
        let batch = AppendedBatch::from_header(header);
        let head = header.to_bytes();
        let buffers = &mut [IoSlice::new(&head), IoSlice::new(body)];
        let appended = self.segment.append(self.location, &self.round.config, &[batch], buffers);
        appended.map_err(StorageError::non_fatal)?;

        self.next_offset = header.next_offset();
        self.round.env.settle().await;
        Ok(())
    }

    /// Saves the bytes of a corrupt range beside the segment. Those that cannot be read are zeros there.
    async fn save_corrupt_bytes(
        &self,
        corrupt: &CorruptRange,
        lost: Range<Offset>,
    ) -> Result<(), StorageError> {
        let RepairRound { env, dir, unverified, .. } = self.round;
        let path = file_path(dir, corrupt.offsets.start, SET_ASIDE_SUFFIX);
        let file = env.disk().open(&path, OpenMode::Create).map_err(StorageError::during("create", &path))?;
        let Range { start, end } = corrupt.bytes;
        file.set_size(end - start).map_err(StorageError::during("write", &path))?;

        for position in (start..end).step_by(SET_ASIDE_STEP_BYTES as usize) {
            let size_bytes = SET_ASIDE_STEP_BYTES.min(end - position) as usize;
            match unverified.file.read_at(position, size_bytes).await {
                Ok(bytes) => file
                    .write_at(&mut [IoSlice::new(&bytes)], position - start)
                    .map_err(StorageError::during("write", &path))?,
                Err(error) if is_media_error(&error) => {}
                Err(error) => return Err(StorageError::new("read", &unverified.path, error)),
            }
            env.settle().await;
        }
        file.sync().await.map_err(StorageError::during("fsync", &path))?;

        tracing::error!(file = %unverified.path.display(), first_offset = lost.start.0, last_offset = lost.end.0 - 1,
            saved_to = %path.display(), reason = corrupt.reason,
            "removing corrupt records that no replica has; consumers will skip their offsets");
        Ok(())
    }
}

/// The intact batches and the corrupt ranges of the segment that is being repaired.
fn source_pieces<E: Env>(round: &RepairRound<E>) -> Salvage<'_, FileOf<E>> {
    let SourceSegment { base, end, size_bytes, .. } = round.source;
    let epochs = &round.unverified.epochs;
    // In a compacted log, a segment may end in a gap.
    let batch_end = if round.config.cleanup_policy.compact { None } else { Some(end) };
    let bounds = Bounds { base, size_bytes, end_offset: end, batch_end, epochs, epochs_end: end };

    let mut pieces = Salvage::new(&*round.unverified.file, bounds);
    pieces.must_reach_end = round.unverified.must_reach_end;
    pieces
}
