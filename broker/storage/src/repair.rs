//! Repairs a corrupt segment by writing a new one and swapping it in, as the log cleaner does.
//!
//! The first attempt copies everything from the first corrupt batch on from another replica. If no replica has all of that,
//! the second keeps the intact batches and fills each corrupt range separately: from another replica, by restoring a header,
//! or, if the caller accepts data loss, not at all. Transaction markers that are lost that way are written again.
//!
//! The old segment stays in place until the new one is complete and durable, so a failed repair loses nothing. Offsets never
//! change. Afterwards the transaction state is derived again, because it was built without the corrupt batches.
//!
//! This file decides what is rewritten, and [`writer`] writes it.

mod markers;
mod writer;

use std::ops::Range;

use bytes::Bytes;
use env::{Disk, Env};
use model::Offset;

use self::writer::RepairWriter;
use crate::access::LogAccess;
use crate::error::{ReadError, StorageError};
use crate::leader_epochs::LeaderEpochs;
use crate::log::{Completion, Reach, RepairRound, SourceSegment, derive_transactions, replace_lost_files};
use crate::salvage::{Bounds, Piece, Salvage};
use crate::segment_swap::SegmentSwap;
use crate::verification::IntactBatches;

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
    /// The records' bytes move to a file that ends in `.damaged`, and their offsets become a hole in the log.
    SetAside,
}

/// Where the batches of a rewritten segment come from.
#[derive(Clone, Copy)]
enum Strategy {
    /// All come from another replica, even those that are intact here.
    CopyAll,
    /// Those from the first corrupt one on come from another replica.
    CopyRest,
    /// The intact ones stay, and each corrupt range is filled separately.
    Salvage(Unrecoverable),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum RewriteOutcome {
    /// The segment needed no repair.
    Intact,
    Rewritten,
    /// The log changed meanwhile.
    Interrupted,
}

/// Where the intact batches at the start of a segment end.
#[derive(Clone, Copy)]
struct IntactEnd {
    position: u64,
    offset: Offset,
}

/// Repairs the segment that holds `offset`, if it is corrupt. `copy` fetches another replica's committed batches from an offset
/// on. Returns whether the segment was rewritten; one of a log that is being moved or truncated is left alone.
///
/// # Errors
/// [`RepairError`]. The log is as it was, unless it [failed](crate::Log::failure).
pub async fn repair_segment<E: Env, C: Future<Output = Result<Bytes, String>> + Send>(
    log: &impl LogAccess<E>,
    offset: Offset,
    unrecoverable: Unrecoverable,
    copy: impl Fn(Offset) -> C + Send + Sync,
) -> Result<bool, RepairError> {
    let locks = log.with(|log| log.file_locks());
    let _rewriting = locks.rewriting.lock().await;

    let had_lost_files = replace_lost_files(log).await?;
    correct_epochs(log, offset).await?;

    let outcome = match rewrite(log, offset, Strategy::CopyRest, &copy).await {
        Err(RepairError::NoCopy { .. }) => {
            rewrite(log, offset, Strategy::Salvage(unrecoverable), &copy).await?
        }
        outcome => outcome?,
    };
    if outcome == RewriteOutcome::Interrupted {
        return Ok(false);
    }

    rederive_transactions(log, offset).await?;
    Ok(outcome == RewriteOutcome::Rewritten || had_lost_files)
}

/// Derives the transaction state of the repaired segment that holds `offset`. If recovery or a truncation had marked it as
/// corrupt, the producer state lacks its batches, and is rebuilt up to the end of the log.
async fn rederive_transactions<E: Env>(log: &impl LogAccess<E>, offset: Offset) -> Result<(), ReadError> {
    let (env, base, is_marked) = log.with(|log| {
        log.distrust_transactions(offset);
        (log.env.clone(), log.segment_base_for(offset), log.corrupt_segments().contains(&offset))
    });

    let reach = if is_marked { Reach::LogEnd } else { Reach::WhileDifferent };
    let completion = derive_transactions(log, base, reach).await?;

    if is_marked && completion == Completion::Finished {
        let marker = log.with(|log| log.unmark_corrupt(offset));
        // A marker that stays makes the next process verify the segment once more.
        let _ = env.disk().remove_file(&marker).await;
    }
    Ok(())
}

/// Prepares the repair of the segment that holds `offset` from a copy that is less compacted than the log. That repair brings
/// back records whose tombstones and abort markers the cleaner may have removed from later segments, so those segments
/// are replaced by the copy's first. Returns false if the log changed meanwhile.
///
/// # Errors
/// [`RepairError`]. The newest segment is replaced first, so no record is back without its tombstone.
pub async fn recopy_cleaned_segments<E: Env, C: Future<Output = Result<Bytes, String>> + Send>(
    log: &impl LogAccess<E>,
    offset: Offset,
    copy: impl Fn(Offset) -> C + Send + Sync,
) -> Result<bool, RepairError> {
    let locks = log.with(|log| log.file_locks());
    let _rewriting = locks.rewriting.lock().await;

    for base in log.with(|log| log.cleaned_segments_after(offset)).into_iter().rev() {
        if rewrite(log, base, Strategy::CopyAll, &copy).await? == RewriteOutcome::Interrupted {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Corrects the leader epochs of the segment that holds `offset` from its batches, if they are wrong.
///
/// No checksum covers a leader epoch, in a batch or in `leader-epoch-checkpoint`. One batch that contradicts the checkpoint
/// is corrupt, but if several intact ones do, and their epochs never decrease, the checkpoint is wrong.
async fn correct_epochs<E: Env>(log: &impl LogAccess<E>, offset: Offset) -> Result<(), ReadError> {
    let Some(round) = log.with(|log| log.begin_repair(offset))? else { return Ok(()) };
    let SourceSegment { base, end, size_bytes, .. } = round.source;
    let epochs = &round.unverified.epochs;
    let bounds = Bounds { end_offset: end, ..Bounds::for_file(base, size_bytes) };

    let mut pieces = Salvage::new(&*round.unverified.file, bounds);
    let mut found = LeaderEpochs::default();
    let mut conflict_count = 0;
    while let Some(piece) =
        pieces.next().await.map_err(StorageError::during("read", &round.unverified.path))?
    {
        let Piece::Batch(header, _) = piece else { continue };
        if found.latest() > Some(header.leader_epoch) {
            return Ok(());
        }
        found.assign(header.leader_epoch, header.base_offset);
        if epochs.verify(&header).is_err() {
            conflict_count += 1;
        }
    }

    if conflict_count > 1 {
        log.with(|log| log.correct_epochs(base..end, &found, round.unverified.generation));
    }
    Ok(())
}

/// Writes the segment that holds `offset` again and swaps it in, unless it is intact and lacks no marker.
async fn rewrite<E: Env, C: Future<Output = Result<Bytes, String>> + Send>(
    log: &impl LogAccess<E>,
    offset: Offset,
    strategy: Strategy,
    copy: &(impl Fn(Offset) -> C + Send + Sync),
) -> Result<RewriteOutcome, RepairError> {
    if !log.with(|log| log.may_repair()) {
        return Ok(RewriteOutcome::Interrupted);
    }
    let Some(round) = log.with(|log| log.begin_repair(offset))? else { return Ok(RewriteOutcome::Intact) };

    // Find out what is wrong: lost markers, corrupt batches, or both.
    let Some(derivation) = log.with(|log| log.begin_derivation(round.source.base)) else {
        return Ok(RewriteOutcome::Interrupted);
    };
    let Some(findings) = derivation.run(log).await? else {
        return Ok(RewriteOutcome::Interrupted);
    };
    let intact_end = match strategy {
        Strategy::CopyAll => Some(IntactEnd { position: 0, offset: round.source.base }),
        Strategy::CopyRest | Strategy::Salvage(_) => first_corrupt(&round).await?,
    };
    if intact_end.is_none() && findings.derived.lost.is_empty() {
        return Ok(RewriteOutcome::Intact);
    }

    // In a compacted log, another replica may have removed markers whose records are still here, or the other way round.
    let keeps_intact_batches = round.config.cleanup_policy.compact && findings.has_transactions();
    let derived = findings.into_derived();

    let Some((location, mut segment)) = log.with(|log| log.create_cleaned(round.source.base))? else {
        return Ok(RewriteOutcome::Interrupted);
    };
    for entry in derived.aborted {
        if !entry.is_presumed() {
            segment.transactions.push(entry);
        }
    }

    let mut writer = RepairWriter::new(&round, &location, &mut segment, derived.lost);
    let written = async {
        match strategy {
            Strategy::CopyAll => writer.copy_until(round.source.end, None, copy).await?,
            Strategy::CopyRest => match intact_end {
                Some(intact_end) if !keeps_intact_batches => writer.copy_rest(intact_end, copy).await?,
                _ => writer.salvage(Unrecoverable::Keep, copy).await?,
            },
            Strategy::Salvage(unrecoverable) => writer.salvage(unrecoverable, copy).await?,
        }
        writer.finish().await.map(|()| Completion::Finished)
    };
    let written = written.await;

    // The files of the ranges that were set aside exist, whether or not the swap succeeds.
    let set_aside = writer.into_set_aside();
    log.with(|log| log.set_aside.extend(set_aside));

    let swap = SegmentSwap {
        env: &round.env,
        sources: std::slice::from_ref(&round.source),
        generation: round.unverified.generation,
        location: &location,
    };
    if swap.run(log, segment, written).await?.is_none() {
        return Ok(RewriteOutcome::Interrupted);
    }

    // The copied batches may be less compacted than those that they replace.
    log.with(|log| log.mark_dirty(round.source.base));
    Ok(RewriteOutcome::Rewritten)
}

/// Where the first corrupt batch of a segment starts; `None` if all batches are intact.
async fn first_corrupt<E: Env>(round: &RepairRound<E>) -> Result<Option<IntactEnd>, ReadError> {
    let mut next = round.source.base;
    let mut batches = IntactBatches::new(&round.unverified).await?;
    loop {
        match batches.next().await {
            Ok(Some((header, _))) => next = header.next_offset(),
            Ok(None) => return Ok(None),
            Err(ReadError::Corrupt { position, .. }) => {
                return Ok(Some(IntactEnd { position, offset: next }));
            }
            Err(error) => return Err(error),
        }
    }
}
