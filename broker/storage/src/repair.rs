//! Repairs a corrupt segment by writing a new one and swapping it in, as the log cleaner does.
//!
//! The first attempt copies everything from the first corrupt batch on from another replica. If no replica has all of that,
//! the second keeps the intact batches and fills each corrupt range separately: from another replica, by restoring a header,
//! or, if the caller accepts data loss, not at all. Transaction markers that are lost that way are written again.

mod markers;

use std::io::IoSlice;
use std::ops::Range;

use bytes::Bytes;
use env::{Disk, Env, File, OpenMode};
use model::{LeaderEpoch, Offset};
use records::{BATCH_HEADER_SIZE_BYTES, BatchHeader, Batches};

use self::markers::LostMarkers;
use crate::access::LogAccess;
use crate::cleaner::swap_in;
use crate::error::{ReadError, StorageError, is_media_error};
use crate::leader_epochs::LeaderEpochs;
use crate::log::{
    Derived, Reach, RepairRound, SET_ASIDE_SUFFIX, SourceSegment, derive_transactions, is_filler,
    replace_lost_files,
};
use crate::salvage::{Bounds, CorruptRange, Piece, Salvage, restore_batch};
use crate::segment::{AppendedBatch, LogLocation, Segment, file_path};
use crate::verification::IntactBatches;

/// How much of a corrupt range is copied at once when it is set aside.
const SET_ASIDE_STEP_BYTES: u64 = 64 << 10;

/// Why a corrupt segment was not repaired.
#[derive(Debug, thiserror::Error)]
pub enum RepairError {
    /// The log failed.
    #[error(transparent)]
    Log(#[from] ReadError),
    /// No other replica provided the records.
    #[error("offsets {} to {} are corrupt: {reason}", offsets.start, offsets.end.plus(-1))]
    NoCopy {
        /// The offsets of the corrupt batches.
        offsets: Range<Offset>,
        /// Why the copy failed.
        reason: String,
    },
}

impl From<StorageError> for RepairError {
    fn from(error: StorageError) -> Self {
        RepairError::Log(error.into())
    }
}

/// What a repair does with corrupt records that no replica provides.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unrecoverable {
    /// The repair fails, and the segment stays as it is.
    Keep,
    /// Their bytes move to a file that ends in `.damaged`, and their offsets become a hole in the log.
    SetAside,
}

#[derive(Clone, Copy)]
enum Strategy {
    /// Replaces the intact batches too.
    CopyAll,
    CopyRest,
    Salvage(Unrecoverable),
}

/// Repairs the segment that holds `at`, if it is corrupt. `copy` fetches another replica's committed batches from an offset
/// on. Returns whether the segment was rewritten; one of a log that is being moved or truncated is left alone.
///
/// # Errors
/// [`RepairError`]. The log is as it was, unless it [failed](crate::Log::failure).
pub async fn repair_segment<E: Env, C: Future<Output = Result<Bytes, String>> + Send>(
    log: &impl LogAccess<E>,
    at: Offset,
    unrecoverable: Unrecoverable,
    copy: impl Fn(Offset) -> C + Send + Sync,
) -> Result<bool, RepairError> {
    let locks = log.with(|log| log.file_locks());
    let _rewriting = locks.rewriting.lock().await;
    let had_lost_files = replace_lost_files(log).await?;
    correct_epochs(log, at).await?;
    let outcome = match rewrite(log, at, Strategy::CopyRest, &copy).await {
        Err(RepairError::NoCopy { .. }) => rewrite(log, at, Strategy::Salvage(unrecoverable), &copy).await?,
        outcome => outcome?,
    };
    if outcome == Outcome::Interrupted {
        return Ok(false);
    }
    let (env, base, is_marked) = log.with(|log| {
        log.distrust_transactions(at);
        (log.env.clone(), log.segment_base_of(at), log.corrupt_segments().contains(&at))
    });
    let reach = if is_marked { Reach::LogEnd } else { Reach::WhileDifferent };
    if derive_transactions(log, base, reach).await? && is_marked {
        let marker = log.with(|log| log.unmark_corrupt(at));
        // A marker that stays makes the next process verify the segment once more.
        let _ = env.disk().remove_file(&marker).await;
    }
    Ok(outcome == Outcome::Rewritten || had_lost_files)
}

/// Prepares the repair of the segment that holds `at` from a copy that is less compacted than the log. That repair brings
/// back records whose tombstones and abort markers the cleaner may have removed from later segments, so those segments
/// are replaced by the copy's first. Returns false if the log changed meanwhile.
///
/// # Errors
/// [`RepairError`]. The newest segment is replaced first, so no record is back without its tombstone.
pub async fn recopy_cleaned_segments<E: Env, C: Future<Output = Result<Bytes, String>> + Send>(
    log: &impl LogAccess<E>,
    at: Offset,
    copy: impl Fn(Offset) -> C + Send + Sync,
) -> Result<bool, RepairError> {
    let locks = log.with(|log| log.file_locks());
    let _rewriting = locks.rewriting.lock().await;

    for base in log.with(|log| log.cleaned_segments_after(at)).into_iter().rev() {
        if rewrite(log, base, Strategy::CopyAll, &copy).await? == Outcome::Interrupted {
            return Ok(false);
        }
    }
    Ok(true)
}

/// `leader-epoch-checkpoint` has no checksum either. One batch that contradicts it is corrupt, but if several intact ones
/// do, and their epochs never decrease, the checkpoint is wrong.
async fn correct_epochs<E: Env>(log: &impl LogAccess<E>, at: Offset) -> Result<(), ReadError> {
    let Some(round) = log.with(|log| log.begin_repair(at))? else { return Ok(()) };
    let SourceSegment { base, end, size_bytes, .. } = &round.source;
    let epochs = &round.unverified.epochs;
    let bounds = Bounds {
        base: *base,
        size_bytes: *size_bytes,
        end_offset: *end,
        batch_end: None,
        epochs,
        epochs_end: *base,
    };
    let mut pieces = Salvage::new(&*round.unverified.file, bounds);
    let mut found = LeaderEpochs::default();
    let mut conflict_count = 0;
    while let Some(piece) = pieces.next().await.map_err(StorageError::of("read", &round.unverified.path))? {
        let Piece::Batch(header, _) = piece else { continue };
        if found.latest() > Some(header.leader_epoch) {
            return Ok(());
        }
        found.assign(header.leader_epoch, header.base_offset);
        conflict_count += usize::from(epochs.verify(&header).is_err());
    }
    if conflict_count > 1 {
        log.with(|log| log.correct_epochs(*base..*end, &found, round.unverified.generation));
    }
    Ok(())
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Outcome {
    Intact,
    Rewritten,
    /// The log changed meanwhile.
    Interrupted,
}

async fn rewrite<E: Env, C: Future<Output = Result<Bytes, String>> + Send>(
    log: &impl LogAccess<E>,
    at: Offset,
    strategy: Strategy,
    copy: &(impl Fn(Offset) -> C + Send + Sync),
) -> Result<Outcome, RepairError> {
    if !log.with(|log| log.may_repair()) {
        return Ok(Outcome::Interrupted);
    }
    let Some(round) = log.with(|log| log.begin_repair(at))? else { return Ok(Outcome::Intact) };
    let Some(derivation) = log.with(|log| log.begin_derivation(round.source.base)) else {
        return Ok(Outcome::Interrupted);
    };
    let Some((Derived { aborted, lost, .. }, has_transactions)) = derivation.run(log).await? else {
        return Ok(Outcome::Interrupted);
    };
    let corrupt = match strategy {
        Strategy::CopyAll => Some((0, round.source.base)),
        Strategy::CopyRest | Strategy::Salvage(_) => first_corrupt(&round).await?,
    };
    if corrupt.is_none() && lost.is_empty() {
        return Ok(Outcome::Intact);
    }
    let Some((location, mut segment)) = log.with(|log| log.create_cleaned(round.source.base))? else {
        return Ok(Outcome::Interrupted);
    };
    aborted
        .into_iter()
        .filter(|entry| !entry.is_presumed())
        .for_each(|entry| segment.transactions.push(entry));
    let next = round.source.base;
    let markers = LostMarkers::new(lost);
    let set_aside = Vec::new();
    let mut output =
        Output { round: &round, location: &location, segment: &mut segment, next, markers, set_aside };
    // Another replica may have removed markers whose records are still here, or the other way round.
    let keeps_intact_batches = round.config.cleanup_policy.compact && has_transactions;
    let written = async {
        match (strategy, corrupt) {
            (Strategy::CopyAll, _) => output.copy_until(round.source.end, None, copy).await?,
            (Strategy::CopyRest, Some(corrupt)) if !keeps_intact_batches => {
                output.copy_rest(corrupt, copy).await?
            }
            (Strategy::CopyRest, _) => output.salvage(Unrecoverable::Keep, copy).await?,
            (Strategy::Salvage(unrecoverable), _) => output.salvage(unrecoverable, copy).await?,
        }
        output.finish().await.map(|()| true)
    };
    let written = written.await;
    let set_aside = output.set_aside;
    log.with(|log| log.set_aside.extend(set_aside));
    let RepairRound { env, dir, source, unverified, .. } = &round;
    let sources = (std::slice::from_ref(source), unverified.generation);
    if swap_in(log, (env, dir), sources, (&location, segment), written).await?.is_none() {
        return Ok(Outcome::Interrupted);
    }
    // The copied batches may be less compacted than those that they replace.
    log.with(|log| log.mark_dirty(source.base));
    Ok(Outcome::Rewritten)
}

/// The position of the first corrupt batch, and the offset after the batch before it.
async fn first_corrupt<E: Env>(round: &RepairRound<E>) -> Result<Option<(u64, Offset)>, ReadError> {
    let mut next = round.source.base;
    let mut batches = IntactBatches::new(&round.unverified).await?;
    loop {
        match batches.next().await {
            Ok(Some((header, _))) => next = header.next_offset(),
            Ok(None) => return Ok(None),
            Err(ReadError::Corrupt { position, .. }) => return Ok(Some((position, next))),
            Err(error) => return Err(error),
        }
    }
}

/// The segment that replaces the corrupt one.
struct Output<'a, E: Env> {
    round: &'a RepairRound<E>,
    location: &'a LogLocation<E>,
    segment: &'a mut Segment,
    /// The offset after its last batch.
    next: Offset,
    markers: LostMarkers,
    /// The first offsets of the ranges that were set aside.
    set_aside: Vec<Offset>,
}

impl<E: Env> Output<'_, E> {
    /// Appends a batch, after the lost markers that precede it.
    async fn append(&mut self, header: &BatchHeader, body: &[u8]) -> Result<(), StorageError> {
        // A marker may need its offset, and the end of the segment gets a new filler.
        if is_filler(header) && self.markers.has_hole_at(header.base_offset) {
            return Ok(());
        }
        self.markers.on_batch(header);
        self.append_markers(header.base_offset).await?;
        self.write(header, body).await
    }

    async fn append_markers(&mut self, end: Offset) -> Result<(), StorageError> {
        let unverified = &self.round.unverified;
        while let Some((header, body)) = self.markers.take_within(self.next..end, &unverified.path) {
            let leader_epoch = unverified.epochs.epoch_of(header.base_offset).unwrap_or(LeaderEpoch::NONE);
            self.write(&BatchHeader { leader_epoch, ..header }, &body).await?;
        }
        Ok(())
    }

    async fn write(&mut self, header: &BatchHeader, body: &[u8]) -> Result<(), StorageError> {
        let batch = AppendedBatch::of(header);
        let head = header.to_bytes();
        let buffers = &mut [IoSlice::new(&head), IoSlice::new(body)];
        let appended = self.segment.append(self.location, &self.round.config, &[batch], buffers);
        // The file is not part of the log yet.
        appended.map_err(|error| StorageError { is_log_usable: true, ..error })?;
        self.next = header.next_offset();
        self.round.env.settle().await;
        Ok(())
    }

    /// Keeps the batches before `position`, and copies the rest of the segment from `offset` on.
    async fn copy_rest<C: Future<Output = Result<Bytes, String>> + Send>(
        &mut self,
        (position, offset): (u64, Offset),
        copy: &(impl Fn(Offset) -> C + Send + Sync),
    ) -> Result<(), RepairError> {
        let round = self.round;
        let offsets = offset..round.source.end;
        // First, so that nothing is written in vain while no replica is available.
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
    async fn salvage<C: Future<Output = Result<Bytes, String>> + Send>(
        &mut self,
        unrecoverable: Unrecoverable,
        copy: &(impl Fn(Offset) -> C + Send + Sync),
    ) -> Result<(), RepairError> {
        let round = self.round;
        let file = &*round.unverified.file;
        let epochs = &round.unverified.epochs;
        let read_failed = |error| StorageError::new("read", &round.unverified.path, error);
        let SourceSegment { base, end, size_bytes, .. } = round.source;
        let batch_end = (!round.config.cleanup_policy.compact).then_some(end);
        let bounds = Bounds { base, size_bytes, end_offset: end, batch_end, epochs, epochs_end: end };
        let all_pieces = || {
            let mut pieces = Salvage::new(file, bounds);
            pieces.must_reach_end = round.unverified.must_reach_end;
            pieces
        };
        // A first pass, so that a repair that is retried for days does not write the segment each time.
        let mut pieces = all_pieces();
        while unrecoverable == Unrecoverable::Keep
            && let Some(piece) = pieces.next().await.map_err(read_failed)?
        {
            let Piece::Corrupt(corrupt) = piece else { continue };
            let offsets = corrupt.offsets.start.max(round.log_start_offset)..corrupt.offsets.end;
            if !offsets.is_empty() && restore_batch(file, &corrupt, epochs).await.is_none() {
                copy(offsets.start).await.map_err(|reason| RepairError::NoCopy { offsets, reason })?;
            }
        }
        let mut pieces = all_pieces();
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
                    self.set_aside(&corrupt, offsets).await?;
                    self.set_aside.push(corrupt.offsets.start);
                }
                copied => copied?,
            }
        }
        Ok(())
    }

    /// Appends another replica's batches up to `end`, starting with those that are `fetched` already. Records before the log
    /// start offset are deleted, and are not needed.
    async fn copy_until<C: Future<Output = Result<Bytes, String>> + Send>(
        &mut self,
        end: Offset,
        mut fetched: Option<Bytes>,
        copy: &(impl Fn(Offset) -> C + Send + Sync),
    ) -> Result<(), RepairError> {
        loop {
            let before = self.next;
            let from = self.next.max(self.round.log_start_offset);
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
                if header.base_offset < self.next || header.next_offset() > end {
                    return Err(no_copy(format!("the other replica has a batch at {}", header.base_offset)));
                }
                if !self.has_space_for(header) {
                    return Err(no_copy("the records do not fit into one segment".to_owned()));
                }
                self.round.unverified.epochs.verify(header).map_err(no_copy)?;
                self.append(header, &batch.bytes[BATCH_HEADER_SIZE_BYTES..]).await?;
            }
            if self.next == before {
                return Err(no_copy(format!("the other replica has nothing at offset {from}")));
            }
        }
    }

    /// Whether the indexes can hold the offset and the position of a batch.
    fn has_space_for(&self, header: &BatchHeader) -> bool {
        let relative_offset = header.last_offset().0 - self.segment.base.0;
        let size_bytes = self.segment.size_bytes + header.size_bytes() as u64;
        i32::try_from(relative_offset).is_ok() && i32::try_from(size_bytes).is_ok()
    }

    /// Saves the bytes of a corrupt range beside the segment. Those that cannot be read are zeros there.
    async fn set_aside(&self, corrupt: &CorruptRange, lost: Range<Offset>) -> Result<(), StorageError> {
        let RepairRound { env, dir, unverified, .. } = self.round;
        let path = file_path(dir, corrupt.offsets.start, SET_ASIDE_SUFFIX);
        let file = env.disk().open(&path, OpenMode::Create).map_err(StorageError::of("create", &path))?;
        let Range { start, end } = corrupt.bytes;
        file.set_size(end - start).map_err(StorageError::of("write", &path))?;
        for position in (start..end).step_by(SET_ASIDE_STEP_BYTES as usize) {
            let size_bytes = SET_ASIDE_STEP_BYTES.min(end - position) as usize;
            match unverified.file.read_at(position, size_bytes).await {
                Ok(bytes) => file
                    .write_at(&mut [IoSlice::new(&bytes)], position - start)
                    .map_err(StorageError::of("write", &path))?,
                Err(error) if is_media_error(&error) => {}
                Err(error) => return Err(StorageError::new("read", &unverified.path, error)),
            }
            env.settle().await;
        }
        file.sync().await.map_err(StorageError::of("fsync", &path))?;
        tracing::error!(file = %unverified.path.display(), first_offset = lost.start.0, last_offset = lost.end.0 - 1,
            saved_to = %path.display(), reason = corrupt.reason,
            "removing corrupt records that no replica has; consumers will skip their offsets");
        Ok(())
    }

    /// Completes the segment and makes it durable.
    async fn finish(&mut self) -> Result<(), RepairError> {
        let round = self.round;
        let SourceSegment { base, end, .. } = round.source;
        self.append_markers(end).await?;
        // Recovery takes a hole between segments for the end of the log, unless it is too large for one segment. An empty
        // batch for the last offset alone closes it: epochs, and the logs of other replicas, may end anywhere in the
        // hole.
        if self.next < end && i32::try_from(end.0 - 1 - base.0).is_ok() {
            let last = end.plus(-1);
            let epoch = round.unverified.epochs.epoch_of(last).unwrap_or(LeaderEpoch::NONE);
            self.write(&BatchHeader::empty_at(last, epoch), &[]).await?;
        }
        self.segment.seal(self.location)?;
        // The copied batches may have other transactions than the corrupt ones seemed to have.
        self.segment.transactions.distrust();
        for (path, file) in self.segment.files_to_sync(self.location, false)? {
            file.sync().await.map_err(StorageError::of("fsync", &path))?;
        }
        Ok(())
    }
}
