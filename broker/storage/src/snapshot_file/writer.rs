//! Writes a snapshot, record by record.

use std::path::{Path, PathBuf};

use bytes::Bytes;
use env::Env;
use model::{Offset, TimestampMs};
use records::{BatchBuilder, ControlRecordType};
use wire::{KRaftVersionRecord, Message, SnapshotFooterRecord, SnapshotHeaderRecord};

use super::{PartialSnapshot, SnapshotHead, SnapshotId};
use crate::error::StorageError;

/// A batch is closed once it has this many bytes.
const BATCH_BYTES: usize = 1 << 20;

/// A snapshot being written. If it is dropped before [`SnapshotWriter::finish`], it leaves a partial file that is
/// ignored.
pub struct SnapshotWriter<E: Env> {
    file: PartialSnapshot<E>,
    id: SnapshotId,
    /// The timestamp of all records.
    created_at: TimestampMs,
    next_offset: Offset,
    data: BatchBuilder,
}

impl<E: Env> SnapshotWriter<E> {
    /// Starts the snapshot `id` in the directory `dir`, which exists.
    pub async fn create(
        env: &E,
        dir: &Path,
        id: SnapshotId,
        head: &SnapshotHead,
    ) -> Result<Self, StorageError> {
        Self::create_at(env, id.path(dir), id, head).await
    }

    /// Starts a file of the same format under another name.
    pub(crate) async fn create_at(
        env: &E,
        path: PathBuf,
        id: SnapshotId,
        head: &SnapshotHead,
    ) -> Result<Self, StorageError> {
        let mut writer = Self {
            file: PartialSnapshot::create_at(env, path)?,
            id,
            created_at: env.wall_clock(),
            next_offset: Offset(0),
            data: BatchBuilder::new(),
        };

        let header = SnapshotHeaderRecord {
            version: 0,
            last_contained_log_timestamp: head.last_contained_log_timestamp.0,
        };
        let mut records = vec![(ControlRecordType::SnapshotHeader, control_value(&header))];
        if let Some(voters) = &head.voters {
            let version = KRaftVersionRecord { version: 0, k_raft_version: 1 };
            records.push((ControlRecordType::KRaftVersion, control_value(&version)));
            records.push((ControlRecordType::KRaftVoters, control_value(voters)));
        }
        writer.write_control(&records).await?;
        Ok(writer)
    }

    /// Appends a metadata record by its value (frame included).
    pub async fn append(&mut self, value: &[u8]) -> Result<(), StorageError> {
        if !self.data.is_empty() && self.data.size_bytes() + value.len() > BATCH_BYTES {
            self.write_data().await?;
        }
        self.data.push(self.created_at, None, Some(value), &[]);
        Ok(())
    }

    /// Completes the snapshot and makes it durable. Returns its size in bytes.
    pub async fn finish(mut self) -> Result<u64, StorageError> {
        if !self.data.is_empty() {
            self.write_data().await?;
        }
        let footer = control_value(&SnapshotFooterRecord { version: 0 });
        self.write_control(&[(ControlRecordType::SnapshotFooter, footer)]).await?;

        let size_bytes = self.file.size_bytes();
        self.file.finish().await?;
        Ok(size_bytes)
    }

    async fn write_control(&mut self, records: &[(ControlRecordType, Bytes)]) -> Result<(), StorageError> {
        let mut builder = BatchBuilder::control();
        for (kind, value) in records {
            builder.push_control(*kind, self.created_at, value);
        }
        self.write(builder).await
    }

    async fn write_data(&mut self) -> Result<(), StorageError> {
        let data = std::mem::take(&mut self.data);
        self.write(data).await
    }

    async fn write(&mut self, builder: BatchBuilder) -> Result<(), StorageError> {
        let record_count = builder.record_count();
        let batch = builder.base_offset(self.next_offset).leader_epoch(self.id.epoch).build();
        self.file.append(&batch).await?;
        self.next_offset = self.next_offset.plus(i64::from(record_count));
        Ok(())
    }
}

fn control_value(message: &impl Message) -> Bytes {
    message.to_bytes(0).expect("version 0 expresses every control record")
}
