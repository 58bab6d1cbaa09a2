//! The problems that stop a partition.

use api::mirror_worker::{Problem, Reason};
use client::{ClientError, FetchFailure};
use model::{ErrorCode, TopicPartition};
use records::BatchError;

use super::convert::ConversionError;
use crate::problem::{Side, for_link};

pub(super) fn fetch_problem(partition: &TopicPartition, failure: FetchFailure) -> Problem {
    match failure {
        // The next start compares both logs, and reports the exact range of offsets.
        FetchFailure::OutOfRange | FetchFailure::Interrupted | FetchFailure::Truncated { .. } => for_link(
            Reason::SourceUnavailable,
            format!("the position in {partition} is outside the source's log"),
        ),
        FetchFailure::Unreadable(offset, error) => {
            conversion_problem(partition, ConversionError::Unreadable(offset.0, error))
        }
        FetchFailure::Refused(error) => Side::Source.failed("fetch", &error),
    }
}

pub(super) fn conversion_problem(partition: &TopicPartition, failure: ConversionError) -> Problem {
    let (reason, message) = match failure {
        ConversionError::Unreadable(offset, BatchError::OldMagic(magic)) => (
            Reason::UnsupportedMessageFormat,
            format!(
                "{partition} has records in message format v{magic} at offset {offset}, and only v2 is copied; set \
                 message.format.version to 0.11 or later on the source, let the old records expire and use onGap: Skip, \
                 or exclude the topic"
            ),
        ),
        ConversionError::Unreadable(offset, error) => (
            Reason::CorruptRecords,
            format!(
                "the batch at offset {offset} of {partition} on the source is unreadable: {error}; repair it there, or exclude the topic"
            ),
        ),
        ConversionError::TooLarge { offset, size_bytes, limit } => (
            Reason::RecordTooLarge,
            format!(
                "the record at offset {offset} of {partition} needs {size_bytes} bytes, and the copy's max.message.bytes is \
                 {limit}; raise it with configs.set"
            ),
        ),
    };
    for_link(reason, message)
}

pub(super) fn write_problem(error: &ClientError) -> Problem {
    use ErrorCode::{DuplicateSequenceNumber, OutOfOrderSequenceNumber, ProducerFenced, UnknownProducerId};
    let problem = Side::Target.failed("write", error);
    match error.code() {
        // A new start finds the target's log end, and gets a new producer id.
        Some(OutOfOrderSequenceNumber | DuplicateSequenceNumber | UnknownProducerId | ProducerFenced) => {
            Problem { reason: Reason::TargetUnavailable, ..problem }
        }
        Some(ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge) => {
            Problem { reason: Reason::RecordTooLarge, ..problem }
        }
        _ => problem,
    }
}
