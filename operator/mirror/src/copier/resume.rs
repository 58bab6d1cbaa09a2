//! Decides where the copy of a partition resumes, or why it cannot. This module makes no requests.

use std::ops::Range;

use api::kafka_mirror_link::OnGap;
use api::mirror_worker::Reason;

use crate::findings::{Difference, Finding};
use crate::link::caches::PeerProgress;
use crate::partition::Progress;

/// The last copied record, compared with the source's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Comparison {
    Equal,
    /// The source has something else at this offset.
    Differs(i64),
    /// The copy has something at this offset that the link has not written.
    Replaced(i64),
    /// Nothing was copied, or one side has deleted or compacted the record.
    Unknown,
}

/// The state of one partition on both clusters.
#[derive(Clone, Debug)]
pub(super) struct Logs {
    pub(super) source: Range<i64>,
    pub(super) target: Range<i64>,
    /// The source offset at which a new copy starts.
    pub(super) first: i64,
    pub(super) last_record: Comparison,
    pub(super) on_gap: OnGap,
    /// Whether the source's retention keeps records at least as long as the copy's.
    pub(super) retains_as_long: bool,
}

/// The progress to continue from, with the differences to warn about; or the difference that stops
/// the partition.
pub(super) type Decision = Result<(Progress, Vec<Difference>), Difference>;

/// Mode OffsetPreserving: the target's log end is the progress, so a tail that it has lost is simply copied again.
pub(super) fn keeping_offsets(stored: Option<Progress>, logs: &Logs) -> Decision {
    let Logs { source, target, first, .. } = logs;
    let history_end = if target.start < source.start && !target.is_empty() { source.start } else { 0 };
    let mut progress = stored.unwrap_or(Progress {
        next: *first,
        history_end,
        history_follows: history_end > 0,
        first_end: Some(source.end),
        ..Progress::default()
    });
    progress.history_follows &= logs.retains_as_long;

    // Once an epoch is stored, a higher stored offset means that the target has lost records.
    if target.end > 0 || !progress.epochs.is_empty() {
        let first_fetched = progress.epochs.first().map_or(0, |(_, offset)| *offset);
        progress.next = if target.end == 0 && first_fetched == *first { *first } else { target.end };
    }

    within_source(progress, Vec::new(), logs)
}

/// Mode MirrorMaker2: the stored offset is the progress, or MirrorMaker 2's if that is further.
pub(super) fn renumbering(
    stored: Option<Progress>,
    peer: Option<&PeerProgress>,
    is_transactional: bool,
    logs: &Logs,
) -> Decision {
    let end = logs.target.end;
    let ignores_peer = stored.as_ref().map_or(peer.is_some() && end == 0, |stored| stored.ignores_peer);
    // After a rewind, MirrorMaker 2's topic may still have the link's own earlier progress.
    let is_further = |peer: &&PeerProgress| {
        stored.as_ref().is_none_or(|stored| {
            peer.next > stored.next.max(stored.rewound_from) && stored.lost_from(end).is_none()
        })
    };

    let peer = peer.filter(|_| !ignores_peer).filter(is_further);
    let mut progress = stored.unwrap_or_else(|| {
        let next = if peer.is_some() { 0 } else { logs.first };
        let mut fresh = Progress {
            next,
            ignores_peer,
            first_end: peer.is_none().then_some(logs.source.end),
            ..Progress::default()
        };
        // A group before the first record of a new copy misses nothing there.
        fresh.map.add(0, 0, 0);
        fresh.map.add(next, 0, 0);
        fresh
    });
    progress.completes();

    let mut warnings = Vec::new();
    if let Some(peer) = peer {
        let is_new =
            |(source, target): &&(i64, i64)| (progress.next..peer.next).contains(source) && *target < end;
        for (source, target) in peer.syncs.iter().filter(is_new).collect::<Vec<_>>() {
            progress.map.add(*source, *target, 1);
        }

        progress.map.add(peer.next, end, 0);
        progress.next = peer.next;
        progress.epochs = Vec::new();
        progress.exact_from = None;

        // MirrorMaker 2 stores the offset of its last record, and does not count the marker after it.
        if logs.source.start == peer.next + 1 {
            warnings.push(Difference::MarkerExpired(peer.next));
            progress.next += 1;
        }
    }

    if let Comparison::Replaced(offset) = logs.last_record {
        return Err(Difference::TargetTruncated(offset, progress.map.end()));
    }

    if let Some((from, to)) = progress.lost_from(end) {
        // What remains of a transaction may be aborted, so copying again could lose or repeat records.
        if is_transactional {
            return Err(Difference::TargetTruncated(from, to));
        }
        progress.rewind(end);
        warnings.push(Difference::CopiedAgain(from, to));
    }

    progress.exact_from.get_or_insert(progress.next);
    progress.note_gap(end);
    within_source(progress, warnings, logs)
}

/// Checks the progress against the source's log, in both modes.
fn within_source(mut progress: Progress, mut warnings: Vec<Difference>, logs: &Logs) -> Decision {
    let next = progress.next;
    let Range { start, end } = logs.source.clone();
    if next > end {
        return Err(Difference::SourceTruncated(end, next));
    }
    if let Comparison::Differs(offset) = logs.last_record {
        return Err(Difference::RecordDiffers(offset, next));
    }

    progress.completes();
    if next < start {
        // A copy that has never been complete skips the deleted records even with `onGap: Stop`. A
        // link that is created now would start after them too.
        if logs.on_gap == OnGap::Stop && progress.first_end.is_none() {
            return Err(Difference::RecordsLost(next, start));
        }
        warnings.push(Difference::RecordsSkipped(next, start));
        progress.next = start;
        progress.exact_from = Some(start);
        progress.first_end = progress.first_end.map(|_| end);
    }

    progress.epochs.retain(|(_, offset)| *offset < next);
    Ok((progress, warnings))
}

/// Whether a stored problem is over, although the logs alone would let the copy resume at `next`.
/// That takes a user's decision, or proof that the problem came from a leader that was out of date
/// or from a restore that was undone. The logs alone are not enough: a truncated source that has
/// grown again looks intact, with other records at the same offsets.
pub(super) fn is_resolved(problem: &Finding, next: i64, logs: &Logs) -> bool {
    let (from, to) = problem.offsets;
    let is_equal = logs.last_record == Comparison::Equal && !problem.is_final;
    match problem.reason {
        Reason::RecordsLost => logs.on_gap == OnGap::Skip || next > from,
        Reason::SourceTruncated => is_equal && next >= to,
        Reason::TargetTruncated => is_equal && logs.target.end >= to,
        _ => false,
    }
}

#[cfg(test)]
mod tests;
