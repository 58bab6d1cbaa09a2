//! The ways in which the copy of a partition can differ from its source, and their messages.

use api::kafka_mirror_link::MirrorMode;
use api::mirror_worker::Reason;
use model::TopicPartition;

use super::{Finding, recovery_advice};

/// How a copy differs from its source, with the first offset and the one after the last.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Difference {
    /// The source has lost these offsets, which were already copied.
    SourceTruncated(i64, i64),
    /// The source and the copy have different records at the first of these source offsets, and
    /// possibly before it.
    RecordDiffers(i64, i64),
    /// The source has deleted these offsets before they were copied, and the partition stops.
    RecordsLost(i64, i64),
    /// The source has deleted these offsets before they were copied, and the copy continues after
    /// them.
    RecordsSkipped(i64, i64),
    /// The source has deleted one offset after MirrorMaker 2's last record, which is a marker if that was transactional.
    MarkerExpired(i64),
    /// The copy has lost these offsets of its own, and their records cannot be copied again in
    /// their place.
    TargetTruncated(i64, i64),
    /// The copy has lost these offsets of its own, and their records are copied again.
    CopiedAgain(i64, i64),
}

/// The finding that stores a difference.
pub(crate) fn finding(mode: MirrorMode, partition: &TopicPartition, difference: Difference) -> Finding {
    let range = |from: i64, to: i64| format!("offsets {from} to {}", to - 1);
    let recovery_advice = recovery_advice(mode);
    let (reason, offsets, message) = match difference {
        Difference::SourceTruncated(from, to) => (
            Reason::SourceTruncated,
            (from, to),
            format!(
                "the source was truncated: the copy of {partition} has records at {} that the source has lost; {recovery_advice}",
                range(from, to)
            ),
        ),
        Difference::RecordDiffers(from, to) => {
            let cause = match mode {
                MirrorMode::OffsetPreserving => "the source was",
                MirrorMode::MirrorMaker2 => "the source or the copy was",
            };
            let message = format!(
                "the copy of {partition} differs from the source at offset {from} and possibly before it, so {cause} truncated, \
                 restored or recreated; {recovery_advice}"
            );
            (Reason::SourceTruncated, (from, to), message)
        }
        Difference::RecordsLost(from, to) => (
            Reason::RecordsLost,
            (from, to),
            format!(
                "the source deleted {} of {partition} before they were copied; set onGap: Skip on the link or in the topic's \
                 entry of topics.overrides to continue after them, {recovery_advice}",
                range(from, to)
            ),
        ),
        Difference::RecordsSkipped(from, to) => (
            Reason::RecordsSkipped,
            (from, to),
            format!(
                "skipped {} of {partition}, which the source deleted before they were copied",
                range(from, to)
            ),
        ),
        Difference::MarkerExpired(offset) => (
            Reason::CopyMayDiffer,
            (offset, offset + 1),
            format!(
                "the source deleted offset {offset} of {partition} after MirrorMaker 2 had stopped; it was a transaction's marker \
                 if the topic's producers are transactional, and otherwise a record that the copy lacks"
            ),
        ),
        Difference::TargetTruncated(from, to) => (
            Reason::TargetTruncated,
            (from, to),
            format!(
                "the copy of {partition} has lost its {} and possibly earlier ones, which cannot be copied again in their place; {recovery_advice}",
                range(from, to)
            ),
        ),
        Difference::CopiedAgain(from, to) => (
            Reason::RecordsCopiedAgain,
            (from, to),
            format!(
                "the copy of {partition} lost its {}, and their records are copied again; reset groups that have read the copy \
                 beyond offset {from} on the target to that offset",
                range(from, to)
            ),
        ),
    };
    Finding::new(reason, partition, offsets, message)
}
