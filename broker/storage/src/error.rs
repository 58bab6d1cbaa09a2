//! The errors of a log: rejected batches (reported to the client), disk failures (the log directory goes offline), and
//! data that is not in memory (fetched, then retried).

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use model::{CoordinatorEpoch, ErrorCode, LeaderEpoch, Offset, ProducerEpoch, ProducerId, TimestampMs};
use records::{BatchError, InvalidProduce};

use crate::log::parse_offset;
use crate::pages::Missing;

/// Whether the disk or the file system could not return stored bytes: `EIO`, `ENODATA` (a medium error), or `EBADMSG` and
/// `EUCLEAN` (a failed checksum in ext4 and XFS).
pub(crate) fn is_media_error(error: &io::Error) -> bool {
    // Linux's numbers; the standard library has no names for them.
    matches!(error.raw_os_error(), Some(5 | 61 | 74 | 117))
}

/// A disk operation failed. Clients get `KAFKA_STORAGE_ERROR`; the caller decides about the log directory.
#[derive(Clone, Debug, thiserror::Error)]
#[error("failed to {operation} {}: {source}", path.display())]
pub struct StorageError {
    /// The operation that failed, as a verb.
    pub operation: &'static str,
    /// The file or directory.
    pub path: PathBuf,
    /// The error from the operating system.
    pub source: Arc<io::Error>,
    /// Whether the log is unchanged and accepts further operations. If false, it rejects every change until it is
    /// reopened and recovered.
    pub is_log_usable: bool,
}

impl StorageError {
    pub(crate) fn new(operation: &'static str, path: &Path, source: io::Error) -> Self {
        Self { operation, path: path.to_owned(), source: Arc::new(source), is_log_usable: true }
    }

    /// An argument for `map_err` that adds the operation and the path to an I/O error.
    pub fn during(operation: &'static str, path: &Path) -> impl FnOnce(io::Error) -> StorageError {
        move |source| StorageError::new(operation, path, source)
    }

    /// Marks an error that has left the log's files in an unknown state.
    pub(crate) fn fatal(mut self) -> Self {
        self.is_log_usable = false;
        self
    }

    /// Marks an error as harmless to the log, because its file is not part of the log yet.
    pub(crate) fn non_fatal(mut self) -> Self {
        self.is_log_usable = true;
        self
    }

    /// Whether the log is unchanged and a retry may succeed: the disk is full, or the process is out of file handles.
    pub fn is_transient(&self) -> bool {
        self.is_log_usable && (self.is_disk_full() || env::is_out_of_file_descriptors(&self.source))
    }

    /// Whether stored bytes could not be read. That is corruption of one file, not a failure of the log directory.
    pub fn is_unreadable(&self) -> bool {
        self.is_log_usable && self.operation == "read" && is_media_error(&self.source)
    }

    /// The base offset of the segment whose log or index file [could not be read](Self::is_unreadable).
    pub fn unreadable_segment(&self) -> Option<Offset> {
        if self.is_unreadable() { self.segment() } else { None }
    }

    /// The base offset of the segment whose log or index file is gone. That is no failure of the log directory either.
    pub fn lost_segment(&self) -> Option<Offset> {
        let is_lost = self.is_log_usable && self.source.kind() == io::ErrorKind::NotFound;
        if is_lost { self.segment() } else { None }
    }

    fn segment(&self) -> Option<Offset> {
        let (stem, suffix) = self.path.file_name()?.to_str()?.split_once('.')?;
        match suffix {
            "log" | "index" | "timeindex" | "txnindex" => parse_offset(stem),
            _ => None,
        }
    }

    /// Whether the volume has no free space or quota left.
    pub fn is_disk_full(&self) -> bool {
        matches!(self.source.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
    }
}

/// Why a flush or a truncation failed.
#[derive(Clone, Debug, thiserror::Error)]
pub enum LogError {
    /// The log was [retired](crate::retire), so this node is no longer its leader.
    #[error("this broker is no longer the leader of the partition")]
    NotLeader,
    /// The disk failed.
    #[error(transparent)]
    Storage(#[from] StorageError),
}

impl LogError {
    /// The Kafka error code.
    pub fn code(&self) -> ErrorCode {
        match self {
            LogError::NotLeader => ErrorCode::NotLeaderOrFollower,
            LogError::Storage(_) => ErrorCode::KafkaStorageError,
        }
    }
}

/// Why a batch was not appended.
#[derive(Clone, Debug, thiserror::Error)]
pub enum AppendError {
    /// The batch failed validation; the inner error lists the invalid records.
    #[error(transparent)]
    Invalid(#[from] InvalidProduce),
    /// Larger than `max.message.bytes`.
    #[error("the batch of {size_bytes} bytes is larger than max.message.bytes ({max_bytes})")]
    MessageTooLarge {
        /// The batch, as it would be stored.
        size_bytes: usize,
        /// The limit.
        max_bytes: u32,
    },
    /// Larger than a segment.
    #[error("the batch of {size_bytes} bytes is larger than segment.bytes ({max_bytes})")]
    RecordListTooLarge {
        /// The batch, as it would be stored.
        size_bytes: usize,
        /// The limit.
        max_bytes: u32,
    },
    /// The producer has been replaced by one with a newer epoch.
    #[error("epoch {batch_epoch} of producer {producer_id} is older than its current epoch {current_epoch}")]
    InvalidProducerEpoch {
        /// The producer.
        producer_id: ProducerId,
        /// Its epoch in the batch.
        batch_epoch: ProducerEpoch,
        /// Its current epoch in this log.
        current_epoch: ProducerEpoch,
    },
    /// The batch does not continue the producer's sequence.
    #[error(
        "out of order sequence number: producer {producer_id} sent {first_sequence} after {last_sequence}"
    )]
    OutOfOrderSequence {
        /// The producer.
        producer_id: ProducerId,
        /// The batch's first sequence.
        first_sequence: i32,
        /// The last one appended, -1 for none.
        last_sequence: i32,
    },
    /// The producer is new to the log, and the broker has no memory for its state.
    #[error(
        "the broker has too many producer ids to accept the new producer {producer_id} until others have been idle for 15 \
         minutes; retry, and reuse producers or raise the broker's memory limit"
    )]
    TooManyProducers {
        /// The producer.
        producer_id: ProducerId,
    },
    /// A transactional batch has no transaction in this partition.
    #[error(
        "producer {producer_id} has no open transaction that includes the partition; abort the transaction"
    )]
    TransactionNotOpen {
        /// The producer.
        producer_id: ProducerId,
    },
    /// A marker was appended while the partition was being added to the producer's transaction.
    #[error("a transaction of producer {producer_id} ended while the partition was being added; retry")]
    TransactionEnding {
        /// The producer.
        producer_id: ProducerId,
    },
    /// A producer with an open transaction sent a batch that is not transactional.
    #[error("producer {producer_id} has an open transaction, so its batches must be transactional")]
    TransactionOpen {
        /// The producer.
        producer_id: ProducerId,
    },
    /// A marker that must bump the epoch has the epoch of the open transaction, so it belongs to an earlier one.
    #[error(
        "the marker for producer {producer_id} is late: a later transaction is open in its epoch {epoch}"
    )]
    LateMarker {
        /// The producer.
        producer_id: ProducerId,
        /// The epoch of the marker and of the open transaction.
        epoch: ProducerEpoch,
    },
    /// A marker comes from a transaction coordinator that has been replaced.
    #[error("coordinator epoch {marker_epoch} of the marker is older than the current one, {current_epoch}")]
    CoordinatorFenced {
        /// The coordinator epoch in the marker.
        marker_epoch: CoordinatorEpoch,
        /// The coordinator epoch of the producer's last marker.
        current_epoch: CoordinatorEpoch,
    },
    /// The log ends so close to the largest offset that a batch may not fit. No log gets there by appends.
    #[error(
        "the log ends at offset {end}, which leaves no offsets for further records; a checkpoint or the name of a segment \
         file was corrupt, so rebuild this replica or recreate the topic"
    )]
    OutOfOffsets {
        /// The log end offset.
        end: Offset,
    },
    /// The topic belongs to a mirror link, and producers may not write to it.
    #[error("{}", crate::ReadOnly::from_mark(.link))]
    ReadOnlyMirror {
        /// The link, as the topic's mark has it.
        link: Arc<str>,
    },
    /// The topic's mirror mark does not name the link that sent the request.
    #[error("{}", match .owner {
        Some(owner) => format!("the topic belongs to mirror link '{owner}'"),
        None => "the topic belongs to no mirror link".to_owned(),
    })]
    NotMirrorOf {
        /// The link that the mark names.
        owner: Option<Arc<str>>,
    },
    /// The log does not end where a mirror link expects it.
    #[error("the log ends at offset {log_end_offset}, not at {expected}; continue from its end")]
    UnexpectedEnd {
        /// The end that the link expects.
        expected: Offset,
        /// The actual end.
        log_end_offset: Offset,
    },
    /// A batch of a mirror link breaks the rules of [`crate::MirroredBatches`].
    #[error("the mirrored batch at offset {offset} is invalid: {problem}")]
    InvalidMirroredBatch {
        /// The batch's base offset.
        offset: Offset,
        /// The rule that it breaks.
        problem: &'static str,
    },
    /// A follower's batch does not continue the log.
    #[error("the batch at offset {offset} does not continue the log, which ends at {log_end_offset}")]
    UnexpectedOffset {
        /// The batch's base offset.
        offset: Offset,
        /// The lowest base offset that was acceptable.
        log_end_offset: Offset,
    },
    /// The active segment is corrupt.
    #[error("cannot append to the log: {0}")]
    LogCorrupt(Box<ReadError>),
    /// The log is being truncated; the same append may succeed shortly.
    #[error("the log is being truncated")]
    Truncating,
    /// This node is no longer the leader, or the log was [retired](crate::retire).
    #[error("this broker is no longer the leader of the partition")]
    NotLeader,
    /// The disk failed.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// Validating the records would block the task for too long; see [`crate::validate_large`].
    #[error("the records are too large to be validated inline")]
    LargeRecords,
    /// Data must be read from disk first; see [`crate::append_as_leader`].
    #[error("failed to load the required log data from disk")]
    Missing(Missing),
}

impl AppendError {
    /// The Kafka error code.
    pub fn code(&self) -> ErrorCode {
        match self {
            AppendError::Invalid(error) => error.error_code(),
            AppendError::LogCorrupt(_) => ErrorCode::KafkaStorageError,
            AppendError::MessageTooLarge { .. } => ErrorCode::MessageTooLarge,
            AppendError::RecordListTooLarge { .. } => ErrorCode::RecordListTooLarge,
            AppendError::InvalidProducerEpoch { .. } => ErrorCode::InvalidProducerEpoch,
            AppendError::OutOfOrderSequence { .. } => ErrorCode::OutOfOrderSequenceNumber,
            AppendError::TransactionNotOpen { .. } | AppendError::TransactionOpen { .. } => {
                ErrorCode::InvalidTxnState
            }
            // Producers retry this error after a backoff, and keep their sequence numbers.
            AppendError::TooManyProducers { .. } => ErrorCode::NotEnoughReplicas,
            AppendError::TransactionEnding { .. } => ErrorCode::ConcurrentTransactions,
            AppendError::LateMarker { .. } => ErrorCode::InvalidProducerEpoch,
            AppendError::CoordinatorFenced { .. } => ErrorCode::TransactionCoordinatorFenced,
            AppendError::OutOfOffsets { .. } => ErrorCode::UnknownServerError,
            AppendError::ReadOnlyMirror { .. } => ErrorCode::PolicyViolation,
            AppendError::NotMirrorOf { .. } => ErrorCode::ProducerFenced,
            AppendError::UnexpectedEnd { .. } => ErrorCode::OutOfOrderSequenceNumber,
            AppendError::InvalidMirroredBatch { .. } => ErrorCode::InvalidRecord,
            AppendError::UnexpectedOffset { .. } => ErrorCode::OffsetOutOfRange,
            AppendError::Truncating | AppendError::NotLeader => ErrorCode::NotLeaderOrFollower,
            AppendError::Storage(_) | AppendError::LargeRecords | AppendError::Missing(_) => {
                ErrorCode::KafkaStorageError
            }
        }
    }
}

/// Why a read failed.
#[derive(Clone, Debug, thiserror::Error)]
pub enum ReadError {
    /// Before the log's start or after its end.
    #[error("offset {offset} is outside the log's range of {log_start_offset} to {log_end_offset}")]
    OffsetOutOfRange {
        /// The requested offset.
        offset: Offset,
        /// The log start offset.
        log_start_offset: Offset,
        /// The next offset to be written.
        log_end_offset: Offset,
    },
    /// After the start of a tiered log, but before its first segment.
    #[error("offset {0} is only in the bucket")]
    Remote(Offset),
    /// What is stored is corrupt, or the disk cannot read it.
    #[error("{} is corrupt at or after byte {position}: {reason}", path.display())]
    Corrupt {
        /// The segment's file.
        path: PathBuf,
        /// The segment's base offset.
        segment: Offset,
        /// The position of the corrupt batch.
        position: u64,
        /// What is wrong.
        reason: String,
    },
    /// An intact batch needs a larger buffer than [`crate::LogMemory`] allows.
    #[error(
        "the batch at byte {position} of {} needs a decompression buffer of more than {limit_bytes} bytes; raise the \
         broker's memory limit",
        path.display()
    )]
    OutOfMemory {
        /// The segment's file.
        path: PathBuf,
        /// The position of the batch.
        position: u64,
        /// The size of the largest buffer.
        limit_bytes: usize,
    },
    /// The log was [retired](crate::retire), so this node is no longer its leader.
    #[error("this broker is no longer the leader of the partition")]
    NotLeader,
    /// The disk failed.
    #[error(transparent)]
    Storage(StorageError),
    /// Data must be read from disk first; see [`crate::read`].
    #[error("failed to load the required log data from disk")]
    Missing(Missing),
}

impl ReadError {
    /// The Kafka error code.
    pub fn code(&self) -> ErrorCode {
        match self {
            ReadError::OffsetOutOfRange { .. } => ErrorCode::OffsetOutOfRange,
            ReadError::Corrupt { .. } => ErrorCode::CorruptMessage,
            ReadError::NotLeader => ErrorCode::NotLeaderOrFollower,
            ReadError::Storage(_)
            | ReadError::Missing(_)
            | ReadError::OutOfMemory { .. }
            | ReadError::Remote(_) => ErrorCode::KafkaStorageError,
        }
    }
}

impl From<StorageError> for ReadError {
    fn from(error: StorageError) -> Self {
        match error.unreadable_segment() {
            Some(segment) => ReadError::Corrupt {
                segment,
                position: 0,
                reason: error.source.to_string(),
                path: error.path,
            },
            None => ReadError::Storage(error),
        }
    }
}

impl From<BatchError> for AppendError {
    fn from(error: BatchError) -> Self {
        AppendError::Invalid(error.into())
    }
}

impl From<ReadError> for AppendError {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::NotLeader => AppendError::NotLeader,
            ReadError::Storage(error) => AppendError::Storage(error),
            ReadError::Missing(missing) => AppendError::Missing(missing),
            error => AppendError::LogCorrupt(Box::new(error)),
        }
    }
}

impl From<LogError> for ReadError {
    fn from(error: LogError) -> Self {
        match error {
            LogError::NotLeader => ReadError::NotLeader,
            LogError::Storage(error) => ReadError::Storage(error),
        }
    }
}

/// Why a log could not be opened.
#[derive(Clone, Debug, thiserror::Error)]
pub enum OpenError {
    /// The disk failed.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// The log is corrupt in a place that recovery does not repair.
    #[error(transparent)]
    Read(ReadError),
}

impl From<ReadError> for OpenError {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Storage(error) => OpenError::Storage(error),
            error => OpenError::Read(error),
        }
    }
}

impl From<LogError> for OpenError {
    fn from(error: LogError) -> Self {
        ReadError::from(error).into()
    }
}

/// A record found by its timestamp.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimestampedOffset {
    /// The record's timestamp.
    pub timestamp: TimestampMs,
    /// The record's offset.
    pub offset: Offset,
    /// The leader epoch of its batch.
    pub leader_epoch: LeaderEpoch,
}
