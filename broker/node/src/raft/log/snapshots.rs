//! Writes, fetches and serves metadata snapshots, and deletes the segments and snapshots that they make obsolete.

use std::sync::Arc;

use bytes::Bytes;
use env::{Disk, Env, File, OpenMode};
use image::MetadataImage;
use model::{ErrorCode, LeaderEpoch, NodeId, Offset, TimestampMs};
use quorum::{Event, LogEnd, LogExtent, ReplicaKey, SnapshotFile, VoterSet};
use storage::{
    FileError, LogAccess, PartialSnapshot, SnapshotHead, SnapshotId, SnapshotReader, SnapshotWriter,
    StorageError, list_snapshots, remove_snapshots_before,
};
use wire::{FetchSnapshotRequest, Records, fetch_snapshot_request};

use super::MetadataLog;
use super::messages::METADATA_TOPIC;
use super::peers::ConnectionKind;
use super::run::QuorumInput;

/// How much of a snapshot is fetched at once.
const SNAPSHOT_PART_BYTES: i32 = 1 << 20;

impl<E: Env> MetadataLog<E> {
    /// Writes the snapshot that the quorum requested, and then applies retention.
    pub(super) async fn take_snapshot(
        self: &Arc<Self>,
        id: quorum::SnapshotId,
        image: Arc<MetadataImage>,
        voters: VoterSet,
    ) {
        let event = match self.write_snapshot(id, image, &voters).await {
            Ok(size_bytes) => {
                tracing::info!(
                    end_offset = id.end_offset.0,
                    epoch = id.epoch.0,
                    size_bytes,
                    "wrote snapshot"
                );
                Event::SnapshotWritten(id)
            }
            Err(reason) => {
                tracing::warn!(end_offset = id.end_offset.0, %reason, "failed to write a metadata snapshot; retrying later");
                Event::SnapshotFailed(id)
            }
        };

        let is_written = matches!(event, Event::SnapshotWritten(_));
        self.enqueue(QuorumInput::Event(event)).await;
        if is_written && let Err(error) = self.apply_retention().await {
            tracing::warn!(%error, "failed to delete old metadata snapshots or segments; retrying after the next snapshot");
        }
    }

    async fn write_snapshot(
        &self,
        id: quorum::SnapshotId,
        image: Arc<MetadataImage>,
        voters: &VoterSet,
    ) -> Result<u64, String> {
        let records = self.env.compute(move || image.to_records()).await;
        let records = records.map_err(|_| "a metadata transaction is open".to_owned())?;
        let head = SnapshotHead {
            last_contained_log_timestamp: self.state.lock().last_append_time,
            voters: (voters.kraft_version() > 0).then(|| voters.to_record()),
        };
        let id = SnapshotId { end_offset: id.end_offset, epoch: id.epoch };
        let written = async {
            let mut writer = SnapshotWriter::create(&self.env, &self.dir, id, &head).await?;
            for (record, version) in &records {
                let value = record.encode(*version).map_err(|error| error.to_string());
                match value {
                    Ok(value) => writer.append(&value).await?,
                    Err(reason) => return Ok(Err(reason)),
                }
            }
            writer.finish().await.map(Ok)
        };
        let result: Result<Result<u64, String>, StorageError> = written.await;
        result.map_err(|error| error.to_string())?
    }

    /// Deletes the snapshots and segments that are beyond retention.
    async fn apply_retention(&self) -> Result<(), FileError> {
        let mut snapshots = Vec::new();
        for id in list_snapshots(&self.env, &self.dir).await? {
            snapshots.push(self.describe_snapshot(id).await?);
        }

        let now = self.env.wall_clock();
        let (extent, high_watermark) = self.with(|log| (extent(log), log.high_watermark()));
        let cleanup = quorum::cleanup(self.retention, now, high_watermark, &extent, &snapshots);
        if let Some(kept) = snapshots.iter().find(|snapshot| !cleanup.delete.contains(&snapshot.id)) {
            let oldest = SnapshotId { end_offset: kept.id.end_offset, epoch: kept.id.epoch };
            remove_snapshots_before(&self.env, &self.dir, oldest).await?;
        }

        if let Some(start) = cleanup.log_start {
            self.remove_log_before(start, now).await?;
            // Every start is the end of a snapshot.
            let epoch = snapshots.iter().find(|snapshot| snapshot.id.end_offset == start);
            let epoch = epoch.map_or(LeaderEpoch(0), |snapshot| snapshot.id.epoch);
            self.enqueue(QuorumInput::Event(Event::LogStartMoved(LogEnd { epoch, offset: start }))).await;
        }
        Ok(())
    }

    /// Fetches a snapshot from another node. Returns whether it is complete.
    pub(super) async fn fetch_snapshot(&self, from: NodeId, id: quorum::SnapshotId) -> bool {
        let _turn = self.fetching.lock().await;
        let fetched = self.fetch_snapshot_parts(from, id).await;
        let fetched = fetched.inspect_err(|reason| {
            tracing::warn!(from = from.0, %reason, "failed to fetch a metadata snapshot; retrying");
        });
        fetched.is_ok()
    }

    async fn fetch_snapshot_parts(&self, from: NodeId, id: quorum::SnapshotId) -> Result<(), String> {
        let connection =
            self.connection(from, ConnectionKind::Quorum).await.map_err(|error| error.to_string())?;
        let file_id = SnapshotId { end_offset: id.end_offset, epoch: id.epoch };
        let mut file =
            PartialSnapshot::create(&self.env, &self.dir, file_id).map_err(|error| error.to_string())?;
        loop {
            let snapshot_id =
                fetch_snapshot_request::SnapshotId { end_offset: id.end_offset.0, epoch: id.epoch.0 };
            let partition = fetch_snapshot_request::PartitionSnapshot {
                current_leader_epoch: self.leader.borrow().epoch.0,
                snapshot_id,
                position: file.size_bytes() as i64,
                replica_directory_id: self.state.lock().quorum.replica().directory_id,
                ..Default::default()
            };

            let request = FetchSnapshotRequest {
                cluster_id: Some(self.cluster_id.clone()),
                replica_id: self.peers.node_id().0,
                max_bytes: SNAPSHOT_PART_BYTES,
                topics: vec![fetch_snapshot_request::TopicSnapshot {
                    name: METADATA_TOPIC.to_owned(),
                    partitions: vec![partition],
                }],
            };

            let exchange = std::pin::pin!(connection.request(&request, self.peers.request_timeout));
            let response =
                self.await_response(from, &connection, exchange).await.map_err(|error| error.to_string())?;
            let part = response.topics.into_iter().flat_map(|topic| topic.partitions).next();
            let part = part.filter(|part| response.error_code == 0 && part.error_code == 0);
            let part =
                part.ok_or_else(|| format!("node {from} rejected the request for snapshot {file_id}"))?;
            let Some(Records::Bytes(bytes)) = part.unaligned_records else {
                return Err("the FetchSnapshot response has no records".to_owned());
            };

            file.append(&bytes).await.map_err(|error| error.to_string())?;
            self.enqueue(QuorumInput::Event(Event::SnapshotPartFetched)).await;
            if file.size_bytes() as i64 >= part.size {
                return file.finish().await.map_err(|error| error.to_string());
            }
            if bytes.is_empty() {
                return Err(format!("node {from} sent an empty chunk of snapshot {file_id}"));
            }
        }
    }

    /// Reads a chunk of a snapshot for another node. Also returns the snapshot's total size.
    pub(crate) async fn snapshot_part(
        &self,
        replica: ReplicaKey,
        id: SnapshotId,
        position: i64,
        bytes_max: usize,
    ) -> Result<(Bytes, u64), ErrorCode> {
        let not_found = |_| ErrorCode::SnapshotNotFound;
        // The bootstrap snapshot describes only how this node was formatted.
        if id.end_offset == Offset(0) {
            return Err(ErrorCode::SnapshotNotFound);
        }

        let file = self.env.disk().open(&id.path(&self.dir), OpenMode::Read).map_err(not_found)?;
        let size_bytes = file.size_bytes().map_err(not_found)?;
        let position = u64::try_from(position).ok().filter(|position| *position < size_bytes);
        let position = position.ok_or(ErrorCode::PositionOutOfRange)?;
        let part = file
            .read_at(position, bytes_max.min((size_bytes - position) as usize))
            .await
            .map_err(not_found)?;
        self.enqueue(QuorumInput::Event(Event::SnapshotPartSent(replica))).await;
        Ok((part, size_bytes))
    }

    async fn describe_snapshot(&self, id: SnapshotId) -> Result<SnapshotFile, FileError> {
        let path = id.path(&self.dir);
        let reader = SnapshotReader::open(&self.env, &path).await?;
        let file = self.env.disk().open(&path, OpenMode::Read).and_then(|file| file.size_bytes());
        Ok(SnapshotFile {
            id: quorum::SnapshotId { end_offset: id.end_offset, epoch: id.epoch },
            size_bytes: file.map_err(StorageError::during("read", &path))?,
            last_contained_log_timestamp: reader.head().last_contained_log_timestamp,
        })
    }

    async fn remove_log_before(&self, start: Offset, now: TimestampMs) -> Result<(), FileError> {
        let moved = self.with(|log| log.delete_records(Some(start)));
        if let Err(error) = moved {
            tracing::warn!(%error, "failed to advance the start offset of the metadata log; keeping its old segments");
            return Ok(());
        }
        match storage::delete_old_segments(&self.env, self, now).await {
            Ok(removal) => Ok(removal.purge(self.env.disk()).await?),
            Err(error) => {
                tracing::warn!(%error, "failed to delete old segments of the metadata log; they remain on disk");
                Ok(())
            }
        }
    }
}

fn extent<E: Env>(log: &storage::Log<E>) -> LogExtent {
    LogExtent { start: log.log_start_offset(), segments: log.segments().collect() }
}
