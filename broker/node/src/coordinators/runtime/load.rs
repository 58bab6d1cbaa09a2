//! Loading a shard from its partition when this broker becomes the leader, and unloading it.

use std::sync::Arc;
use std::time::Duration;

use coordinator::RecordPosition;
use env::Env;
use model::Offset;
use records::{ControlRecordType, DECOMPRESSED_BYTES_MAX, RecordIter};
use storage::{LogAccess, ReadError};

use super::{CoordinatorRuntime, Shard, StateMachine};
use crate::replicas::Partition;

/// The backoff before reading the log again, after a lack of file descriptors or corruption.
const LOAD_RETRY: Duration = Duration::from_millis(100);

impl<E: Env, S: StateMachine> CoordinatorRuntime<E, S> {
    /// Starts to load a partition of this runtime's topic. Until that is done, requests get
    /// `COORDINATOR_LOAD_IN_PROGRESS`. The future of `after_load` runs once the shard is loaded, or
    /// loading has been abandoned.
    pub(crate) fn on_elected<F: Future<Output = ()> + Send + 'static>(
        self: &Arc<Self>,
        partition: &Arc<Partition<E>>,
        after_load: impl FnOnce(Arc<Shard<E, S>>) -> F,
    ) {
        if partition.topic_partition.topic != S::TOPIC {
            return;
        }

        assert!(
            !self.is_unloading(partition),
            "this broker leads {} again while a request may still use the state of its last leadership",
            partition.topic_partition
        );

        let shard = Arc::new(Shard {
            partition: Arc::clone(partition),
            state: Default::default(),
            deadlines_changed: Default::default(),
            listed_end: Default::default(),
        });
        self.shards.write().insert(partition.topic_partition.partition, Arc::clone(&shard));

        let load = Arc::clone(self).load(Arc::clone(&shard));
        let after_load = after_load(shard);
        self.node.spawn("load-coordinator", async move {
            load.await;
            after_load.await;
        });
    }

    /// Unloads a partition of this runtime's topic, after the request that is using it.
    pub(crate) fn on_resigned(self: &Arc<Self>, partition: &Partition<E>) {
        if partition.topic_partition.topic != S::TOPIC {
            return;
        }
        let runtime = Arc::clone(self);
        let index = partition.topic_partition.partition;
        let Some(shard) = self.shards.write().remove(&index) else { return };
        self.unloading.lock().insert(index);
        self.node.spawn("unload-coordinator", async move {
            runtime.unload(&shard).await;
            runtime.unloading.lock().remove(&index);
        });
    }

    /// Whether a request may still decide on the state of an earlier leadership. The broker must
    /// not lead the partition again until that has ended. The request's append would succeed, with
    /// records that ignore what other leaders have written meanwhile.
    pub(crate) fn is_unloading(&self, partition: &Partition<E>) -> bool {
        partition.topic_partition.topic == S::TOPIC
            && self.unloading.lock().contains(&partition.topic_partition.partition)
    }

    pub(crate) async fn unload_all(&self) {
        let shards = std::mem::take(&mut *self.shards.write());
        for shard in shards.into_values() {
            self.unload(&shard).await;
        }
    }

    async fn unload(&self, shard: &Shard<E, S>) {
        shard.deadlines_changed.notify_one();
        if let Some(state) = shard.state.lock().await.take() {
            self.respond(state.on_unloaded());
        }
    }

    async fn load(self: Arc<Self>, shard: Arc<Shard<E, S>>) {
        let started = self.node.env.now();
        let (mut state, record_count) = loop {
            let mut state = S::empty(&self.config, shard.partition.topic_partition.partition);
            match apply_log(&shard.partition, &mut state).await {
                Ok(record_count) => break (state, record_count),
                Err(ReadError::NotLeader) => return,
                // Requests keep getting COORDINATOR_LOAD_IN_PROGRESS, so clients wait.
                Err(error) => {
                    self.logs.failures.read_failed(&shard.partition.topic_partition, &error);
                    match &error {
                        ReadError::Storage(error) if !error.is_transient() => return,
                        _ if shard.partition.leader_epoch().is_none() => return,
                        _ => self.node.env.sleep(LOAD_RETRY).await,
                    }
                }
            }
        };
        if record_count > 0 {
            let load_ms = self.node.env.now().saturating_since(started).as_millis() as u64;
            tracing::info!(partition = %shard.partition.topic_partition, record_count, load_ms, "loaded the coordinator's state");
        }

        // The loaded state may include records that other replicas still lack, and that the next
        // leader would not have. It is served only once all of it is committed.
        let end = shard.partition.with(|log| log.log_end_offset());
        while !shard.partition.is_committed(end) {
            if shard.partition.leader_epoch().is_none() {
                return;
            }
            // With `flush.messages`, only flushed records count as committed.
            let _ = self.logs.flush(&shard.partition, end).await;
            self.node.env.sleep(LOAD_RETRY).await;
        }

        // The broker may have resigned and been elected again during a wait above. Its new shard then loads by itself,
        // and a request that still holds this one must find it empty. A later resignation waits for this lock.
        let mut loaded = shard.state.lock().await;
        let index = shard.partition.topic_partition.partition;
        if !self.shards.read().get(&index).is_some_and(|current| Arc::ptr_eq(current, &shard)) {
            return;
        }

        state.on_loaded(self.now());
        *loaded = Some(state);
        drop(loaded);
        self.node.spawn("coordinator-timers", Arc::clone(&self).run_timers(shard));
    }
}

/// Replays the whole log, and returns the number of records. It reads beyond the high watermark,
/// because a new leader's may still be below records that the previous coordinator has
/// acknowledged.
async fn apply_log<E: Env>(
    partition: &Partition<E>,
    state: &mut impl StateMachine,
) -> Result<u64, ReadError> {
    let end = partition.with(|log| log.log_end_offset());
    mistakes::inject!(NewestCommitsAreNotLoaded => let end = partition.with(|log| log.high_watermark()));
    let mut record_count = 0;
    partition.visit(end, |batch| record_count += apply_batch(partition, batch, state)).await?;
    Ok(record_count)
}

/// Replays one batch, and returns the number of records.
fn apply_batch<E: Env>(partition: &Partition<E>, batch: &bytes::Bytes, state: &mut impl StateMachine) -> u64 {
    let skip = |offset: Offset, error: &dyn std::fmt::Display| {
        tracing::warn!(partition = %partition.topic_partition, offset = offset.0, %error, "skipping a coordinator record that cannot be decoded");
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
                state.replay_marker(header.producer_id, kind == ControlRecordType::Commit);
            }
            continue;
        }
        mistakes::inject!(DeletedOffsetsAreLoaded if record.value.is_none() => continue);
        if let Err(error) =
            state.replay(key, record.value, RecordPosition { offset: record.offset, producer_id })
        {
            skip(record.offset, &error);
        }
    }
    record_count
}
