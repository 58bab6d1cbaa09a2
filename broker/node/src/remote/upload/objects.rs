//! Copies a leader's stable batches into objects. One is built while the earlier ones are sent.
//!
//! Records wait until they fill an object, until the upload interval ends, or until a recovery point or the local retention
//! asks for them. The head's last small objects are uploaded again together with them, as [`merge_start`] decides.

use std::ops::Range;
use std::sync::Arc;

use controller::config::broker_settings;
use env::{Env, PutCondition};
use model::Offset;
use remote::keys::ObjectKind;
use remote::{BuiltObject, EndState, Entry, MergePolicy, ObjectBuilder, merge_start};
use storage::{LogConfig, ReadRequest, StorageError};

use super::head_writer::HeadWriter;
use super::timing::is_flush_due;
use crate::raft::read_parts;
use crate::remote::context::RemoteContext;
use crate::remote::context::with_log;
use crate::remote::read::LogShape;
use crate::remote::{RemoteError, RemoteOwner};

/// How many objects share one write of the head.
const OBJECTS_PER_PASS: u64 = 8;
/// Objects below this part of a full one are small.
const SMALL_OBJECT_DIVISOR: u64 = 16;

/// What an upload continues.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum UploadKind {
    /// The partition's head.
    Append,
    /// A new copy of the whole log, which takes compacted batches too.
    Recopy,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum UploadOutcome {
    Done,
    /// A full object is still waiting.
    HasMore,
    /// The log cleaner was first, so the next batches may lack tombstones, or values whose successors come later.
    IsCompacted,
}

/// The log at the start of an upload.
struct UploadPlan {
    kind: UploadKind,
    config: Arc<LogConfig>,
    /// The last stable offset.
    end: Offset,
    /// This replica's cleaner may have removed records before this offset.
    cleaned_end: Offset,
    /// Whether it takes all stable records, and not only full objects.
    flushes: bool,
    /// Whether `remote.copy.lag.ms` holds the records back.
    is_delayed: bool,
}

impl UploadPlan {
    /// Whether the batches must be as they were written.
    fn needs_originals(&self) -> bool {
        mistakes::inject!(CompactedBatchesAreAppendedToTheBackup => return false);
        self.config.cleanup_policy.compact && self.kind == UploadKind::Append
    }

    /// Whether a gap in the offsets shows compaction, by the replica from which this one has copied the log. A mirror link
    /// leaves gaps in any case.
    fn refuses_gaps(&self) -> bool {
        self.needs_originals() && self.config.mirror_link.is_none()
    }
}

impl<E: Env, P: RemoteOwner<E>> HeadWriter<'_, E, P> {
    /// Uploads what is due, and adds it to the head.
    pub(super) async fn upload(
        &mut self,
        shape: &LogShape,
        kind: UploadKind,
    ) -> Result<UploadOutcome, RemoteError> {
        let plan = self.plan_upload(kind)?;
        if plan.config.upload_interval().is_none() || plan.is_delayed || plan.end <= self.head.end() {
            return Ok(UploadOutcome::Done);
        }
        if plan.needs_originals() && self.head.end() < plan.cleaned_end {
            return Ok(UploadOutcome::IsCompacted);
        }

        let new_bytes = self.local_bytes(self.head.end()..plan.end).await?;
        if !plan.flushes && new_bytes < self.uploads.context.config.object_bytes() {
            return Ok(UploadOutcome::Done);
        }

        let mut state = self.state_at_end().await?;
        if kind == UploadKind::Append {
            Box::pin(self.amend_footers(&mut state)).await?;
        }

        let start = self.merged_start(&plan, shape, new_bytes).unwrap_or(self.head.end());
        self.send_objects(&plan, shape, start, state).await
    }

    fn plan_upload(&self, kind: UploadKind) -> Result<UploadPlan, RemoteError> {
        let now = self.uploads.context.node.env.now();
        with_log(self.partition, |log| {
            let mut progress = self.partition.remote().upload.progress.lock();
            let is_due = is_flush_due(log, &progress, now);

            progress.lag.update(log, now);
            if is_due
                && log.pending_bytes() < self.uploads.context.config.object_bytes() * OBJECTS_PER_PASS / 2
            {
                progress.lag.begin_full_upload(log, now);
            }

            let end = log.last_stable_offset();
            mistakes::inject!(UploadPassesTheStableOffset => let end = log.high_watermark());
            UploadPlan {
                kind,
                config: Arc::clone(log.config()),
                end,
                cleaned_end: log.cleaned_end(),
                flushes: is_due || kind == UploadKind::Recopy,
                is_delayed: kind == UploadKind::Append && progress.lag.delayed_since.is_some(),
            }
        })
    }

    /// The size of the log's batches with these offsets.
    pub(super) async fn local_bytes(&self, offsets: Range<Offset>) -> Result<u64, RemoteError> {
        let failed = |error| self.uploads.partitions.read_failed(self.partition, &error);
        let (start_position, _) = storage::locate(self.partition, offsets.start).await.map_err(failed)?;
        let (end_position, _) = storage::locate(self.partition, offsets.end).await.map_err(failed)?;

        with_log(self.partition, |log| {
            log.bytes_from(offsets.start, start_position)
                .saturating_sub(log.bytes_from(offsets.end, end_position))
        })
    }

    /// The first offset of the small objects that this upload replaces. The log must still have them unchanged.
    fn merged_start(&self, plan: &UploadPlan, shape: &LogShape, new_bytes: u64) -> Option<Offset> {
        let now = self.uploads.context.node.env.wall_clock();
        let unchanged_from = shape.local_start.max(self.head.log_start).max(plan.cleaned_end);
        let is_replaceable = |object: &Entry| {
            object.start >= unchanged_from
                && (object.last_crc != 0 || !plan.refuses_gaps())
                && now.0.saturating_sub(object.created.0) < plan.config.segment_ms
        };

        let policy = if self.head.has_manifests { MergePolicy::Geometric } else { MergePolicy::Always };
        let small_bytes = self.uploads.context.config.object_bytes() / SMALL_OBJECT_DIVISOR;
        merge_start(&self.head.objects, new_bytes, policy, small_bytes, is_replaceable)
    }

    /// Builds and sends the objects from `start` on, and adds them to the head. `state` is that at the head's end.
    async fn send_objects(
        &mut self,
        plan: &UploadPlan,
        shape: &LogShape,
        mut start: Offset,
        mut state: EndState,
    ) -> Result<UploadOutcome, RemoteError> {
        let uploads = self.uploads;
        let full_bytes = uploads.context.config.object_bytes();
        let mut waiting_bytes = self.local_bytes(start..plan.end).await?;

        let mut sending = Vec::new();
        let mut outcome = UploadOutcome::Done;
        while (sending.len() as u64) < OBJECTS_PER_PASS
            && start < plan.end
            && (plan.flushes || waiting_bytes >= full_bytes)
        {
            let quota =
                || uploads.context.setting(broker_settings::REMOTE_LOG_MANAGER_COPY_MAX_BYTES_PER_SECOND);
            uploads
                .store
                .writes
                .rate_limit
                .pace(&uploads.context.node.env, waiting_bytes.min(full_bytes), quota)
                .await;
            let memory = uploads.reserve_upload(waiting_bytes.min(full_bytes)).await;

            let builder = self.build(start..plan.end, std::mem::take(&mut state), shape).await?;
            let is_compacted = builder.is_compacted();
            if is_compacted && plan.refuses_gaps() {
                outcome = UploadOutcome::IsCompacted;
                break;
            }
            let Some(built) = builder.finish(plan.config.producer_id_expiration_ms) else { break };

            let BuiltObject { mut entry, parts, state: end_state } = built;
            if is_compacted && (plan.config.tiering.is_none() || plan.kind == UploadKind::Recopy) {
                entry.last_crc = 0;
            }
            start = entry.end;
            state = end_state;
            waiting_bytes = waiting_bytes.saturating_sub(entry.data_bytes);
            outcome = if waiting_bytes >= full_bytes { UploadOutcome::HasMore } else { UploadOutcome::Done };

            let store = Arc::clone(&uploads.store);
            let key = entry.data_key(&self.folder);
            sending.push(uploads.context.node.spawn_with_output("remote-upload", async move {
                let _memory = memory;
                store.put(&key, parts, PutCondition::Always).await.map(|_| entry)
            }));
            if uploads.store.writes.is_failing() {
                break;
            }
        }

        let sent = futures::future::join_all(sending).await;
        self.add_sent(sent, state, shape)?;
        Ok(outcome)
    }

    /// Adds the objects before the first failure, so that an unreliable store still makes progress. `state` is that after
    /// the last object that was built.
    fn add_sent(
        &mut self,
        sent: Vec<Result<Entry, RemoteError>>,
        state: EndState,
        shape: &LogShape,
    ) -> Result<(), RemoteError> {
        if with_log(self.partition, |log| log.generation())? != shape.generation {
            return Err(RemoteError::retry("the log was truncated, compacted or repaired"));
        }
        if let Some(Err(error)) = sent.first() {
            return Err(error.clone());
        }

        for entry in sent.into_iter().map_while(Result::ok) {
            let replaced = self.head.push(entry, &shape.epochs);
            self.dropped.extend(replaced.iter().map(|object| object.name(ObjectKind::Data)));
        }

        if let Some(last) = self.head.objects.last().filter(|last| last.end == state.offset) {
            self.uploads.store.remember_end_state(&self.folder, last, state);
        }
        Ok(())
    }

    /// The producers and aborted transactions at the head's end.
    async fn state_at_end(&self) -> Result<EndState, RemoteError> {
        if let Some(last) = self.head.objects.last() {
            let mut state = self.uploads.store.end_state(&self.folder, last).await?;
            state.producers.evict_before(with_log(self.partition, |log| log.evicted_producers_end())?);
            return Ok(state);
        }

        // The log start offset may be within a batch.
        let failed = |error| self.uploads.partitions.read_failed(self.partition, &error);
        let start = self.head.log_start;
        let (_, first_batch) = storage::locate(self.partition, start).await.map_err(failed)?;
        let offset = first_batch.map_or(start, |batch| batch.base_offset.min(start));

        let producers = storage::producers_at(self.partition, offset).await.map_err(failed)?;
        Ok(EndState { offset, producers, aborted: Vec::new() })
    }

    /// Reads the batches of one object: at least one new batch, and then as many as fit.
    async fn build(
        &self,
        offsets: Range<Offset>,
        state: EndState,
        shape: &LogShape,
    ) -> Result<ObjectBuilder, RemoteError> {
        let partition = self.partition;
        let RemoteContext { node, config, .. } = &*self.uploads.context;
        let failed = |error| self.uploads.partitions.read_failed(partition, &error);

        let known_end = state.offset.max(offsets.start);
        let mut builder = ObjectBuilder::new(
            offsets.start,
            state,
            (self.writer, node.env.random_u64()),
            node.env.wall_clock(),
        );

        while builder.end() <= known_end
            || builder.size_bytes() + config.block_bytes() <= config.object_bytes()
        {
            let request = ReadRequest {
                offset: builder.end(),
                bytes_max: config.block_bytes(),
                upper_bound: offsets.end,
                at_least_one: true,
            };
            let (slice, aborted) = storage::read_committed(partition, &request).await.map_err(failed)?;
            mistakes::inject!(UploadPassesTheStableOffset if slice.size_bytes == 0 => let slice = storage::read(partition, &request).await.map_err(failed)?);
            if slice.size_bytes == 0 {
                break;
            }

            let pushed = match read_parts(&slice.parts).await {
                Ok(batches) => {
                    builder.push(batches, slice.end_offset, &aborted, &shape.epochs).map_err(|it| it.0)
                }
                Err(error) => Err(with_log(partition, |log| {
                    StorageError::during("read", log.dir())(error).to_string()
                })?),
            };
            if let Err(reason) = pushed {
                // This starts the repair of a corrupt segment.
                storage::verify_again(partition, request.offset, slice.size_bytes).await.map_err(failed)?;
                return Err(RemoteError::retry(reason));
            }
        }
        Ok(builder)
    }
}
