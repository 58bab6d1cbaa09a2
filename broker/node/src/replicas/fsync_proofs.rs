//! What lets a replica say after a crash that it has lost nothing, with `ottla.durability=fsync`.
//!
//! The controller cannot tell, so it would wait for [every replica](super::longest_log) that had all committed records. A
//! replica has a *proof* if, since it was last in its ISR, every process of its broker has run with fsync and has recovered
//! its log without damage. The proof also names that ISR. The metadata does not: brokers that lose power together are fenced
//! one after the other, so the first seems to have left an ISR that went on without it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use image::{MetadataImage, PartitionRegistration};
use model::{LeaderEpoch, NodeId, Offset, PartitionIndex, TopicPartition, Uuid};
use parking_lot::Mutex;
use replication::ProvenEnd;
use storage::{FsyncProof, LastIsr, Log, LogAccess};
use tokio::sync::Notify;

use super::{Logs, Partition};
use crate::context::NodeContext;

/// The pause after a write of the file, for each of its replicas. A file that is out of date proves less, but nothing wrong.
const WRITE_PAUSE_PER_REPLICA: Duration = Duration::from_micros(50);
const RETRY_BACKOFF: Duration = Duration::from_secs(10);

/// The proofs of this broker's replicas.
pub(crate) struct FsyncProofs<E: Env> {
    node: Arc<NodeContext<E>>,
    logs: Arc<Logs<E>>,
    /// The last ISR of each replica that has a proof, by topic id and partition.
    last_isrs: Mutex<BTreeMap<(Uuid, PartitionIndex), Vec<NodeId>>>,
    has_changed: Notify,
}

impl<E: Env> FsyncProofs<E> {
    pub(super) fn new(node: &Arc<NodeContext<E>>, logs: &Arc<Logs<E>>) -> Self {
        Self {
            node: Arc::clone(node),
            logs: Arc::clone(logs),
            last_isrs: Mutex::default(),
            has_changed: Notify::new(),
        }
    }

    /// Takes over the proofs of the previous process that still hold. The logs must be open, and `image` must be current and
    /// still have that process's registration. `high_watermarks` are those of its checkpoints.
    pub(crate) async fn load(
        &self,
        image: &MetadataImage,
        high_watermarks: &BTreeMap<TopicPartition, Offset>,
    ) {
        if !self.logs.flushes_every_write {
            return;
        }
        let Some(proof) = FsyncProof::read(&self.node.env, self.logs.dirs.all[0].log_dir.path()).await else {
            return;
        };

        let log_dirs = self.logs.dirs.ids();
        let is_of_previous_process =
            image.cluster.brokers.get(&self.node.config.node_id).is_some_and(|previous| {
                previous.epoch.0 == proof.broker_epoch
                    && previous.log_dirs.iter().all(|dir| log_dirs.contains(dir))
            });
        mistakes::inject!(AnyRestartedReplicaProvesFsync => let is_of_previous_process = true);
        if !is_of_previous_process {
            return;
        }

        for LastIsr { topic_id, partition, isr } in proof.partitions {
            let Some(replica) = topic_id.parse().ok().and_then(|id| self.logs.table.by_id(id, partition))
            else {
                continue;
            };

            // A replica's high watermark is within what it has flushed, so a shorter log has lost files.
            let flushed_end = high_watermarks.get(&replica.topic_partition).copied().unwrap_or_default();
            let is_whole = replica.with(|log| is_intact(log) && log.log_end_offset() >= flushed_end);
            mistakes::inject!(AnyRestartedReplicaProvesFsync => let is_whole = true);
            if is_whole {
                let isr = isr.into_iter().map(NodeId).collect();
                self.last_isrs.lock().insert((replica.topic_id, PartitionIndex(partition)), isr);
            }
        }
    }

    /// Notes a partition's ISR, if this process's replica is in it.
    pub(super) fn note(
        &self,
        image: &MetadataImage,
        partition: &Partition<E>,
        registration: &PartitionRegistration,
    ) {
        // An ISR of the previous process says nothing about this one, and a replica that compares logs is only a candidate.
        let is_in_sync = self.logs.flushes_every_write
            && registration.isr.contains(&self.node.config.node_id)
            && self.node.is_registered_in(image)
            && !registration.is_comparing_logs();
        if is_in_sync
            && self.last_isrs.lock().insert(key(partition), registration.isr.clone()).as_ref()
                != Some(&registration.isr)
        {
            self.has_changed.notify_one();
        }
    }

    /// The last ISR of a replica that has a proof.
    pub(super) fn last_isr(&self, partition: &Partition<E>) -> Option<Vec<NodeId>> {
        self.last_isrs.lock().get(&key(partition)).cloned()
    }

    /// Where the log of a replica ends, if it has a proof and no damage has been found since.
    pub(crate) fn proven_end(&self, partition: &Partition<E>) -> Option<ProvenEnd> {
        self.last_isr(partition)?;
        partition.with(|log| {
            let offset = log.log_end_offset();
            let epoch = log.leader_epochs().epoch_at(offset.plus(-1)).unwrap_or(LeaderEpoch::NONE);
            is_intact(log).then_some(ProvenEnd { epoch, offset })
        })
    }

    /// Keeps the file up to date. The broker must have registered, because the file has its epoch.
    pub(super) async fn run(self: Arc<Self>) {
        let env = &self.node.env;
        loop {
            let contents = self.contents();
            match contents.write(env, self.logs.dirs.all[0].log_dir.path()).await {
                Ok(()) => {
                    env.sleep(WRITE_PAUSE_PER_REPLICA * contents.partitions.len() as u32).await;
                    self.has_changed.notified().await;
                }
                Err(error) => {
                    tracing::warn!(%error,
                        "failed to note the in-sync replicas; after a power loss, partitions may wait for all of them");
                    env.sleep(RETRY_BACKOFF).await;
                }
            }
        }
    }

    fn contents(&self) -> FsyncProof {
        let mut last_isrs = self.last_isrs.lock();
        last_isrs.retain(|(topic_id, index), _| self.logs.table.by_id(*topic_id, index.0).is_some());

        let partitions = last_isrs.iter().map(|((topic_id, index), isr)| LastIsr {
            topic_id: topic_id.to_string(),
            partition: index.0,
            isr: isr.iter().map(|id| id.0).collect(),
        });
        FsyncProof { broker_epoch: self.node.epoch().0, partitions: partitions.collect() }
    }

    /// Ends the proof of a replica whose log is created or opened anew, which may have lost its files.
    pub(super) fn forget(&self, partition: &Partition<E>) {
        if self.last_isrs.lock().remove(&key(partition)).is_some() {
            self.has_changed.notify_one();
        }
    }
}

fn key<E: Env>(partition: &Partition<E>) -> (Uuid, PartitionIndex) {
    (partition.topic_id, partition.topic_partition.partition)
}

fn is_intact<E: Env>(log: &Log<E>) -> bool {
    log.corrupt_segments().is_empty() && log.lost_segments().next().is_none()
}
