//! Loading a coordinator from its partition, and giving it up.

use std::sync::Arc;
use std::time::Duration;

use coordinator::{GroupCoordinator, LogRecord, RecordPosition};
use env::Env;
use model::{Offset, PartitionIndex};
use records::{ControlRecordType, DECOMPRESSED_BYTES_MAX, RecordIter};
use storage::{LogAccess, ReadError};

use super::{Groups, Host};
use crate::replicas::partition::Partition;

/// How long to wait before reading the log again when there was no file handle for it, or it is damaged.
const LOAD_RETRY: Duration = Duration::from_millis(100);

impl<E: Env> Groups<E> {
    /// Begins to coordinate the groups of a partition: answers that it is loading until its log has been read, which
    /// is what the future does.
    pub(crate) fn lead(self: &Arc<Self>, partition: Arc<Partition<E>>) -> impl Future<Output = ()> + use<E> {
        let host =
            Arc::new(Host { partition: Arc::clone(&partition), coordinator: tokio::sync::Mutex::new(None) });
        self.hosts.write().insert(partition.at.partition.0, Arc::clone(&host));
        Arc::clone(self).load(host)
    }

    /// Stops to coordinate all groups, and tells those who wait.
    pub(crate) async fn resign(&self) {
        let hosts = std::mem::take(&mut *self.hosts.write());
        for host in hosts.into_values() {
            self.stop(&host).await;
        }
    }

    /// Stops to coordinate the groups of one partition.
    pub(crate) async fn resign_one(&self, partition: PartitionIndex) {
        let host = self.hosts.write().remove(&partition.0);
        if let Some(host) = host {
            self.stop(&host).await;
        }
    }

    async fn stop(&self, host: &Host<E>) {
        if let Some(coordinator) = host.coordinator.lock().await.take() {
            self.answer(coordinator.stop());
        }
    }

    async fn load(self: Arc<Self>, host: Arc<Host<E>>) {
        let started = self.env.now();
        let (mut coordinator, record_count) = loop {
            let mut coordinator = GroupCoordinator::new(Arc::clone(&self.config));
            match apply_log(&host.partition, &mut coordinator).await {
                Ok(record_count) => break (coordinator, record_count),
                Err(ReadError::NotLeader) => return,
                // Its groups go on to answer that they are loading, which clients take as a reason to wait.
                Err(error) => {
                    self.failure.read_failed(&host.partition, &error);
                    match &error {
                        ReadError::Storage(error) if !error.is_transient() => return,
                        _ if host.partition.leader_epoch().is_none() => return,
                        _ => self.env.sleep(LOAD_RETRY).await,
                    }
                }
            }
        };
        if record_count > 0 {
            let load_ms = self.env.now().saturating_since(started).as_millis() as u64;
            tracing::info!(partition = %host.partition.at, record_count, load_ms, "loaded groups");
        }
        // Nothing is said of what other replicas may still not have.
        let end = host.partition.with(|log| log.log_end_offset());
        while !host.partition.is_committed(end) {
            if host.partition.leader_epoch().is_none() {
                return;
            }
            // Where flushes are asked for, this log counts as far as it is on disk.
            if let Err(error) = host.partition.flush(&self.env, end).await {
                self.failure.log_failed(&host.partition.at, &error);
            }
            self.env.sleep(LOAD_RETRY).await;
        }
        coordinator.start(self.now());
        *host.coordinator.lock().await = Some(coordinator);
        self.deadlines_changed.notify_one();
    }
}

/// How many records there were.
async fn apply_log<E: Env>(
    partition: &Partition<E>,
    coordinator: &mut GroupCoordinator,
) -> Result<u64, ReadError> {
    let end = partition.with(|log| log.log_end_offset());
    mistakes::inject!(NewestCommitsAreNotLoaded => let end = partition.with(|log| log.high_watermark()));
    let mut record_count = 0;
    partition.visit(end, |batch| record_count += apply_batch(partition, batch, coordinator)).await?;
    Ok(record_count)
}

/// How many records it has.
fn apply_batch<E: Env>(
    partition: &Partition<E>,
    batch: &bytes::Bytes,
    coordinator: &mut GroupCoordinator,
) -> u64 {
    let skip = |offset: Offset, error: &dyn std::fmt::Display| {
        tracing::warn!(partition = %partition.at, offset = offset.0, %error, "skip group record");
    };
    let records = match RecordIter::new(batch, DECOMPRESSED_BYTES_MAX) {
        Ok(records) => records,
        Err(error) => {
            skip(Offset::UNKNOWN, &error);
            return 0;
        }
    };
    let header = *records.header();
    let producer_id =
        if header.attributes.is_transactional() { header.producer_id } else { model::ProducerId::NONE };
    let mut record_count = 0;
    for record in records {
        let record = match record {
            Ok(record) => record,
            Err(error) => {
                skip(header.base_offset, &error);
                break;
            }
        };
        mistakes::inject!(OneRecordOfEachBatchIsLoaded if record_count > 0 => break);
        record_count += 1;
        let key = record.key.unwrap_or_default();
        if header.attributes.is_control() {
            if let Ok(kind @ (ControlRecordType::Commit | ControlRecordType::Abort)) =
                ControlRecordType::from_key(&key)
            {
                coordinator.apply_end_transaction(header.producer_id, kind == ControlRecordType::Commit);
            }
            continue;
        }
        mistakes::inject!(DeletedOffsetsAreLoaded if record.value.is_none() => continue);
        match LogRecord::decode(key, record.value) {
            Ok(decoded) => {
                coordinator.apply(&decoded, RecordPosition { offset: record.offset, producer_id });
            }
            Err(error) => skip(record.offset, &error),
        }
    }
    record_count
}
