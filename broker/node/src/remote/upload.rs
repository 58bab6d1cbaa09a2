//! Copies a leader's stable batches into objects. One is built while the earlier ones are sent.

use std::sync::Arc;

use env::{Env, PutCondition};
use model::Offset;
use remote::{BuiltObject, EndState, ObjectBuilder};
use storage::{ReadRequest, StorageError};
use tokio::sync::OwnedSemaphorePermit;

use super::agreement::LogShape;
use super::head_writer::HeadWriter;
use super::schedule::is_flush_due;
use super::{RemoteError, RemoteOwner, RemoteStorage, with_log};
use crate::raft::read_parts;

/// How many objects share one write of the head.
const OBJECTS_PER_VISIT: u64 = 8;
/// A last object below this part of a full one is replaced together with the next records.
const SMALL_OBJECT_DIVISOR: u64 = 16;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Upload {
    Done,
    /// A full object is still waiting.
    HasMore,
    /// The log cleaner was first, so the next batches may lack tombstones, or values whose successors come later.
    IsCompacted,
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    pub(super) async fn reserve_upload(&self, bytes: u64) -> Option<OwnedSemaphorePermit> {
        let bytes = bytes.min(self.config.upload_bytes() as u64) as u32;
        Arc::clone(&self.upload_memory).acquire_many_owned(bytes).await.ok()
    }
}

impl<E: Env, P: RemoteOwner<E>> HeadWriter<'_, E, P> {
    /// Uploads what is due, and adds it to the head. A copy of the whole log takes compacted batches too.
    pub(super) async fn upload(&mut self, shape: &LogShape, is_recopy: bool) -> Result<Upload, RemoteError> {
        let (remote, partition, full) = (self.remote, self.partition, self.remote.config.object_bytes());
        let (env, failed) = (&remote.node.env, |error| remote.read_failed(partition, &error));
        let (config, end, cleaned_end, flushes) = with_log(partition, |log| {
            let mut progress = partition.remote().progress.lock();
            let flushes = is_flush_due(log, &progress, env.now());
            progress.lag.update(
                log,
                env.now(),
                flushes && log.pending_bytes() < full * OBJECTS_PER_VISIT / 2,
            );
            let end = log.last_stable_offset();
            mistakes::inject!(UploadPassesTheStableOffset => let end = log.high_watermark());
            (Arc::clone(log.config()), end, log.cleaned_end(), flushes || is_recopy)
        })?;
        if config.upload_interval().is_none() || end <= self.head.end() {
            return Ok(Upload::Done);
        }
        let needs_originals = config.cleanup_policy.compact && !is_recopy;
        mistakes::inject!(CompactedBatchesAreAppendedToTheBackup => let needs_originals = false);
        if needs_originals && self.head.end() < cleaned_end {
            return Ok(Upload::IsCompacted);
        }
        // A replica may have copied a compacted log. A mirror link leaves gaps in any case.
        let refuses_gaps = needs_originals && config.mirror_link.is_none();
        let small = self.head.objects.last().filter(|last| {
            last.data_bytes < full / SMALL_OBJECT_DIVISOR
                && last.start >= shape.local_start.max(self.head.log_start).max(cleaned_end)
                && (last.last_crc != 0 || !refuses_gaps)
                && env.wall_clock().0.saturating_sub(last.created.0) < config.segment_ms
        });
        let mut start = small.map_or(self.head.end(), |last| last.start);
        let (from, first) = storage::locate(partition, start).await.map_err(failed)?;
        let (to, _) = storage::locate(partition, end).await.map_err(failed)?;
        let mut waiting =
            with_log(partition, |log| log.bytes_from(start, from).saturating_sub(log.bytes_from(end, to)))?;
        if !flushes && waiting < full {
            return Ok(Upload::Done);
        }
        let mut state = self.state_at_end(first.map_or(start, |it| it.base_offset.min(start))).await?;
        let (mut sending, mut has_gap) = (Vec::new(), false);
        while (sending.len() as u64) < OBJECTS_PER_VISIT && start < end && (flushes || waiting >= full) {
            let quota = || remote.setting("remote.log.manager.copy.max.bytes.per.second");
            remote.store.writes.pace(env, waiting.min(full), quota).await;
            let memory = remote.reserve_upload(waiting.min(full)).await;
            let builder = self.build(start..end, std::mem::take(&mut state), shape).await?;
            let is_compacted = builder.is_compacted();
            has_gap = is_compacted && refuses_gaps;
            let Some(BuiltObject { mut entry, parts, state: next }) =
                builder.finish(config.producer_id_expiration_ms).filter(|_| !has_gap)
            else {
                break;
            };
            if is_compacted && config.tiering.is_none() {
                entry.last_crc = 0;
            }
            (start, waiting, state) = (entry.end, waiting.saturating_sub(entry.data_bytes), next);
            let (this, key) = (Arc::clone(remote), entry.data_key(&self.folder));
            sending.push(remote.node.spawn_with_output("remote-upload", async move {
                let _memory = memory;
                this.store.put(&key, parts, PutCondition::Always).await.map(|_| entry)
            }));
            if remote.store.writes.is_failing() {
                break;
            }
        }
        let sent = futures::future::join_all(sending).await;
        if with_log(partition, |log| log.generation())? != shape.generation {
            return Err(RemoteError::retry("the log was truncated, compacted or repaired"));
        }
        // Those before a failure count, so that an unreliable store still makes progress.
        let has_sent = sent.first().cloned().transpose()?.is_some();
        for entry in sent.into_iter().map_while(Result::ok) {
            let replaced = self.head.push(entry, &shape.epochs);
            self.unused.extend(replaced.map(|it| it.data_key(&self.folder)));
            if entry.end == state.offset {
                remote.store.remember_end_state(&self.folder, &entry, std::mem::take(&mut state));
            }
        }
        Ok(match has_sent && waiting >= full {
            _ if has_gap => Upload::IsCompacted,
            true => Upload::HasMore,
            false => Upload::Done,
        })
    }

    /// The state at the head's end. Without an object, the log's first batch starts at `first_offset`.
    async fn state_at_end(&self, first_offset: Offset) -> Result<EndState, RemoteError> {
        if let Some(last) = self.head.objects.last() {
            return self.remote.store.end_state(&self.folder, last).await;
        }
        let producers = storage::producers_at(self.partition, first_offset).await;
        let producers = producers.map_err(|error| self.remote.read_failed(self.partition, &error))?;
        Ok(EndState { offset: first_offset, producers, aborted: Vec::new() })
    }

    /// Reads the batches of one object.
    async fn build(
        &self,
        offsets: std::ops::Range<Offset>,
        state: EndState,
        shape: &LogShape,
    ) -> Result<ObjectBuilder, RemoteError> {
        let (partition, env, config) = (self.partition, &self.remote.node.env, &self.remote.config);
        let (failed, known_end) =
            (|error| self.remote.read_failed(partition, &error), state.offset.max(offsets.start));
        let mut builder =
            ObjectBuilder::new(offsets.start, state, (self.writer, env.random_u64()), env.wall_clock());
        while builder.end() <= known_end
            || builder.size_bytes() + config.block_bytes() <= config.object_bytes()
        {
            let (offset, bytes_max) = (builder.end(), config.block_bytes());
            let request = ReadRequest { offset, bytes_max, upper_bound: offsets.end, at_least_one: true };
            let (slice, aborted) = storage::read_committed(partition, &request).await.map_err(failed)?;
            mistakes::inject!(UploadPassesTheStableOffset if slice.size_bytes == 0 => let slice = storage::read(partition, &request).await.map_err(failed)?);
            if slice.size_bytes == 0 {
                break;
            }
            let pushed = match read_parts(&slice.parts).await {
                Ok(batches) => {
                    builder.push(batches, slice.end_offset, &aborted, &shape.epochs).map_err(|it| it.0)
                }
                Err(error) => {
                    Err(with_log(partition, |log| StorageError::of("read", log.dir())(error).to_string())?)
                }
            };
            if let Err(reason) = pushed {
                storage::verify_again(partition, offset, slice.size_bytes).await.map_err(failed)?;
                return Err(RemoteError::retry(reason));
            }
        }
        Ok(builder)
    }
}
