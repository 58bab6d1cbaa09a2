//! Partition logs and their checkpoints, in Kafka's on-disk layout.
//!
//! A [`Log`] is one partition: its segments, indexes, leader epochs, producer state and offsets. Its methods never wait,
//! and run under its owner's lock ([`LogAccess`]). Operations that may wait for the disk are free functions
//! ([`append_as_leader`], [`read`], [`flush`] …), which take the lock only briefly. All logs of a broker share one
//! bounded [`FileCache`].
//!
//! Invariant: only this crate knows the file layout, and it owns every value that it checkpoints or that limits deletion.

mod aborted_transaction;
mod access;
mod batch_scanner;
mod bootstrap_file;
mod checkpoint;
mod clean_shutdown;
mod cleaner;
mod config;
mod decompression_pool;
mod disk_space;
mod error;
mod file_cache;
mod file_ops;
mod format;
mod fsync_proof;
mod index_file;
mod large_records;
mod leader_epochs;
mod log;
mod log_dir;
mod log_location;
mod memory;
mod meta_properties;
mod mirrored_batches;
mod offset_file;
mod pages;
mod partition_metadata;
mod produced_batch;
mod producer_pool;
mod producer_state;
mod quorum_state_file;
mod read_only;
mod repair;
mod salvage;
mod segment;
mod segment_swap;
mod shards;
mod small_file;
mod snapshot_file;
#[cfg(test)]
mod testing;
mod time_lookup;
mod transaction_index;
mod transaction_marker;
mod verification;
mod verified_ranges;

pub use aborted_transaction::AbortedTransaction;
pub use access::{
    FlushScope, LogAccess, aborted_across, append_as_follower, append_as_leader, append_mirrored, create,
    delete_old_segments, delete_old_segments_after, dirtiness, flush, flush_all, flush_in_slot, read,
    read_committed, restart_after, retire, truncate_fully_and_start_at, truncate_to, wait_for_file_io,
};
pub use bootstrap_file::{read_bootstrap, write_bootstrap};
pub use checkpoint::OffsetCheckpoint;
pub use clean_shutdown::CleanShutdown;
pub use cleaner::{CleanerConfig, CleanerPace, clean, clean_at_pace};
pub use config::{
    BrokerCompression, CleanupPolicy, CopyDelay, FlushRule, LogConfig, ProduceValidation, Tiering,
};
pub use decompression_pool::{DecompressionPermit, DecompressionPool};
pub use disk_space::{DiskSpace, ReserveAccess, SpaceMeasurement, default_reserve_bytes};
pub use error::{AppendError, LogError, OpenError, ReadError, StorageError, TimestampedOffset};
pub use file_cache::{FileCache, OPEN_FILE_COUNT_MAX_DEFAULT};
pub use format::{ControllerEndpoint, Format, FormatError, InitialController, InitialControllers};
pub use fsync_proof::{FsyncProof, LastIsr};
pub use large_records::{first_record_in, validate_large};
pub use leader_epochs::LeaderEpochs;
pub use log::{
    AppendInfo, Dirtiness, EpochBump, FutureLog, Log, LogCheckpoint, OpenLog, ReadRequest, ReadSlice,
    Relocation, RemoteHistory, Removal, SegmentList, TransactionCheck, Uploaded, VerificationGuard,
    is_filler, locate, oldest_span, producers_at, segments_without_files,
};
pub use log_dir::{
    LogDir, LogDirContents, LogDirError, PartitionDir, PartitionDirState, RetireError,
    metadata_partition_dir, retire_superseded,
};
pub use memory::LogMemory;
pub use meta_properties::MetaProperties;
pub use mirrored_batches::MirroredBatches;
pub use pages::{Missing, Pages};
pub use partition_metadata::{read_partition_metadata, write_partition_metadata};
pub use produced_batch::ProducedBatch;
pub use producer_pool::{PRODUCER_IDLE_MIN, ProducerCounts, ProducerPool};
pub use producer_state::{PRODUCER_COUNT_MAX, ProducedRange, ProducerEntry, ProducerState, SnapshotError};
pub use quorum_state_file::{read_quorum_state, write_quorum_state};
pub use read_only::ReadOnly;
pub use repair::{RepairError, Unrecoverable, recopy_cleaned_segments, repair_segment};
pub use shards::Shards;
pub use small_file::FileError;
pub use snapshot_file::{
    PartialSnapshot, SnapshotHead, SnapshotId, SnapshotReader, SnapshotWriter, list_snapshots,
    remove_snapshots_before,
};
pub use time_lookup::{max_timestamp_offset, offset_for_timestamp};
pub use transaction_marker::TransactionMarker;
pub use verification::{scrub_segment, scrub_transactions, verify_again};
