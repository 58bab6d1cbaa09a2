//! Rebuilds the metadata image and the voter history from snapshots and log records.

use std::path::Path;

use bytes::Bytes;
use env::{Env, File};
use image::MetadataImage;
use model::{Offset, TimestampMs};
use quorum::{KRAFT_VERSION_MAX, QuorumError, VoterHistory, VoterSet};
use records::{Batches, ControlRecordType, DECOMPRESSED_BYTES_MAX, RecordIter};
use storage::{LogAccess, ReadRequest, SnapshotId, SnapshotReader, StorageError};
use wire::{KRaftVersionRecord, Message, MetadataRecord, VotersRecord};

use super::MetadataLogError;

/// How much of the log is read at once.
const READ_BYTES: u64 = 1 << 20;

/// The state after replaying records.
#[derive(Clone, Debug)]
pub(super) struct Replayed {
    pub(super) image: MetadataImage,
    /// `None` where neither log nor snapshot names voters: they come from the configuration.
    pub(super) voters: Option<VoterHistory>,
    /// Whether the voters are in the log or a later snapshot than the one that formatting writes.
    pub(super) voters_are_recorded: bool,
    /// The end of the last record that [needs a snapshot](needs_snapshot).
    pub(super) snapshot_due_at: Option<Offset>,
    /// The changes of feature levels and users in a log that lacks its bootstrap records. Ottla 0.3.0 wrote such a log
    /// in a directory that Kafka 4.4 had formatted.
    pub(super) changes_before_bootstrap: Vec<MetadataRecord>,
    /// Whether the bootstrap records of such a log have reached only a later snapshot.
    pub(super) has_unlogged_bootstrap: bool,
    pub(super) last_append_time: TimestampMs,
}

/// The decoded content of one batch.
pub(super) struct BatchContent {
    pub(super) records: Vec<MetadataRecord>,
    /// Sets of voters, each with its record's offset.
    pub(super) voters: Vec<(Offset, VoterSet)>,
    pub(super) last_append_time: TimestampMs,
}

impl Replayed {
    /// The state before any record.
    pub(super) fn empty() -> Self {
        Self {
            image: MetadataImage::default(),
            voters: None,
            voters_are_recorded: false,
            snapshot_due_at: None,
            changes_before_bootstrap: Vec::new(),
            has_unlogged_bootstrap: false,
            last_append_time: TimestampMs::NONE,
        }
    }

    /// Loads a snapshot from `dir`.
    pub(super) async fn snapshot<E: Env>(
        env: &E,
        dir: &Path,
        id: SnapshotId,
    ) -> Result<Self, MetadataLogError> {
        let mut replayed = Self::empty();
        let mut reader = SnapshotReader::open(env, &id.path(dir)).await?;
        while let Some(values) = reader.next().await? {
            // These are only a proposal, which counts once the first leader has appended it to the log.
            if id == SnapshotId::BOOTSTRAP {
                continue;
            }
            for value in values {
                replayed.image.apply(&decode(value, id.end_offset)?);
            }
        }

        let head = reader.head();
        replayed.last_append_time = head.last_contained_log_timestamp;
        let voters = head.voters.as_ref().map(VoterSet::from_record).transpose();
        replayed.voters = voters.map_err(MetadataLogError::from)?.map(VoterHistory::new);
        replayed.voters_are_recorded = id != SnapshotId::BOOTSTRAP;
        Ok(replayed)
    }

    /// Adds the records of the log from `start` to `end`.
    pub(super) async fn read_log<E: Env>(
        &mut self,
        dir: &Path,
        log: &impl LogAccess<E>,
        start: Offset,
        end: Offset,
    ) -> Result<(), MetadataLogError> {
        let mut next = start;
        while next < end {
            let request =
                ReadRequest { offset: next, bytes_max: READ_BYTES, upper_bound: end, at_least_one: true };
            let slice = storage::read(log, &request).await?;
            let bytes = read_parts(&slice.parts).await.map_err(StorageError::during("read", dir))?;
            if bytes.is_empty() {
                break;
            }

            for batch in Batches::new(&bytes) {
                let batch = batch.map_err(|error| record_error(next, error))?;
                if batch.header.next_offset() > start {
                    next = batch.header.next_offset();
                    let content = read_batch(&bytes.slice_ref(batch.bytes), start)?;
                    if content.records.iter().any(needs_snapshot) {
                        self.snapshot_due_at = Some(next);
                    }
                    self.add(content);
                }
            }
        }
        Ok(())
    }

    fn add(&mut self, content: BatchContent) {
        for record in content.records {
            self.image.apply(&record);

            let lacks_bootstrap =
                self.image.features.metadata_version().is_none() && !self.image.in_transaction();
            if lacks_bootstrap && overrides_bootstrap(&record) {
                self.changes_before_bootstrap.push(record);
            }
        }

        self.last_append_time = content.last_append_time;
        for (offset, set) in content.voters {
            // Start from an empty set, so that a truncation can also revert the first voter set.
            let no_voters = || VoterHistory::new(VoterSet::from_static([]));
            self.voters.get_or_insert_with(no_voters).push(offset, set);
            self.voters_are_recorded = true;
        }
    }
}

/// Whether a node that fetches this log from offset 0 does not begin with the bootstrap records.
pub(super) async fn lacks_bootstrap<E: Env>(dir: &Path, log: &impl LogAccess<E>) -> bool {
    /// Only leader changes precede the bootstrap.
    const HEAD_END: Offset = Offset(100);

    let offsets = log.with(|log| log.log_start_offset()..log.log_end_offset().min(HEAD_END));
    if offsets.start > Offset(0) || offsets.is_empty() {
        return false;
    }

    let mut head = Replayed::empty();
    if let Err(error) = head.read_log(dir, log, offsets.start, offsets.end).await {
        tracing::debug!(%error, "failed to replay the start of the metadata log; a snapshot covers it");
    }
    head.image.features.metadata_version().is_none() && !head.image.in_transaction()
}

/// Whether a record can change what formatting has proposed.
fn overrides_bootstrap(record: &MetadataRecord) -> bool {
    matches!(
        record,
        MetadataRecord::FeatureLevel(_)
            | MetadataRecord::UserScramCredential(_)
            | MetadataRecord::RemoveUserScramCredential(_)
    )
}

/// Whether it switches tiered storage off. Apache Kafka cannot replay the record that switched it on.
pub(super) fn needs_snapshot(record: &MetadataRecord) -> bool {
    matches!(record, MetadataRecord::FeatureLevel(it) if it.name == controller::REMOTE_FEATURE && it.feature_level == 0)
}

/// Decodes a batch's records from offset `start` on.
pub(super) fn read_batch(batch: &Bytes, start: Offset) -> Result<BatchContent, MetadataLogError> {
    let records =
        RecordIter::new(batch, DECOMPRESSED_BYTES_MAX).map_err(|error| record_error(start, error))?;
    let is_control = records.header().attributes.is_control();
    let mut content =
        BatchContent { records: Vec::new(), voters: Vec::new(), last_append_time: TimestampMs::NONE };
    for record in records {
        let record = record.map_err(|error| record_error(start, error))?;
        if record.offset < start {
            continue;
        }

        content.last_append_time = record.timestamp;
        let value = record.value.unwrap_or_default();
        if !is_control {
            content.records.push(decode(value, record.offset)?);
            continue;
        }

        let fault = |error| record_error(record.offset, error);
        let key = record.key.unwrap_or_default();
        let kind = ControlRecordType::from_key(&key).map_err(|error| record_error(record.offset, error))?;
        match kind {
            ControlRecordType::KRaftVersion => {
                let version = KRaftVersionRecord::from_bytes(value, 0).map_err(fault)?.k_raft_version;
                if version > KRAFT_VERSION_MAX {
                    return Err(QuorumError::UnsupportedKraftVersion(version).into());
                }
            }
            ControlRecordType::KRaftVoters => {
                let voters = VotersRecord::from_bytes(value, 0).map_err(fault)?;
                content.voters.push((record.offset, VoterSet::from_record(&voters)?));
            }
            _ => {}
        }
    }
    Ok(content)
}

fn decode(value: Bytes, offset: Offset) -> Result<MetadataRecord, MetadataLogError> {
    MetadataRecord::decode(value).map_err(|error| record_error(offset, error))
}

fn record_error(offset: Offset, reason: impl ToString) -> MetadataLogError {
    MetadataLogError::Record { offset, reason: reason.to_string() }
}

/// Reads `parts` into one buffer.
pub(crate) async fn read_parts<F: File>(parts: &[env::Part<F>]) -> std::io::Result<Bytes> {
    let mut whole = Vec::new();
    for part in parts {
        match part {
            env::Part::Bytes(bytes) if parts.len() == 1 => return Ok(bytes.clone()),
            env::Part::Bytes(bytes) => whole.extend_from_slice(bytes),
            env::Part::File { file, position, size_bytes } => {
                let bytes = file.read_at(*position, *size_bytes as usize).await?;
                if parts.len() == 1 {
                    return Ok(bytes);
                }
                whole.extend_from_slice(&bytes);
            }
        }
    }
    Ok(whole.into())
}
