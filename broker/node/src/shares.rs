//! Delivers the records of the partitions that this broker leads to share groups (KIP-932).

mod batches;
mod dead_letters;
mod fetch;
mod partition;
mod sessions;
mod task;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use env::Env;
use model::{ConfigValue, ErrorCode, Uuid};
use parking_lot::Mutex;
use share::{Acknowledgements, Delivery, Limits, Refusal, ShareKey};

use crate::coordinators::{Coordinators, ShareStore, number};
use crate::replicas::{Partition, ReplicaManager};
use dead_letters::DeadLetterWriter;
pub(crate) use dead_letters::dead_letter_topic;
pub(crate) use fetch::{Fetched, ShareFetch};
use partition::SharePartition;
pub(crate) use sessions::{FINAL_EPOCH, INITIAL_EPOCH, Member, SessionOwner};

/// A topic's id and a partition's index.
pub(crate) type PartitionId = (Uuid, i32);

const NOT_LEADER: Refusal = (ErrorCode::NotLeaderOrFollower, "This broker does not lead the partition.");

pub(crate) struct Shares<E: Env> {
    pub(crate) replicas: Arc<ReplicaManager<E>>,
    store: Arc<ShareStore<E>>,
    dead_letters: DeadLetterWriter<E>,
    sessions: Mutex<sessions::Sessions>,
    partitions: Mutex<BTreeMap<ShareKey, Arc<SharePartition<E>>>>,
    /// The memory of both.
    used_bytes: Arc<AtomicUsize>,
}

/// Counts as used memory until it is dropped.
struct Charge(Arc<AtomicUsize>, usize);

impl Charge {
    fn set(&mut self, bytes: usize) {
        self.0.fetch_add(bytes.wrapping_sub(std::mem::replace(&mut self.1, bytes)), Ordering::Relaxed);
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        self.set(0);
    }
}

impl<E: Env> Shares<E> {
    pub(crate) fn new(replicas: &Arc<ReplicaManager<E>>, coordinators: &Coordinators<E>) -> Arc<Self> {
        let (sessions, partitions, used_bytes) = Default::default();
        Arc::new(Self {
            replicas: Arc::clone(replicas),
            store: Arc::clone(&coordinators.groups.store),
            dead_letters: DeadLetterWriter::new(replicas, &coordinators.groups.store),
            sessions,
            partitions,
            used_bytes,
        })
    }

    fn env(&self) -> &E {
        &self.replicas.node.env
    }

    pub(crate) fn used_bytes(&self) -> usize {
        self.used_bytes.load(Ordering::Relaxed)
    }

    fn has_memory(&self, bytes: usize) -> bool {
        self.used_bytes() + bytes <= self.replicas.node.config.memory.share_group_bytes
    }

    fn charge(&self) -> Charge {
        Charge(Arc::clone(&self.used_bytes), 0)
    }

    fn config(&self, group_id: &str, key: &str) -> Option<ConfigValue> {
        self.replicas.node.configs(&self.replicas.metadata.image()).group_value(group_id, key)
    }

    /// Without memory, a partition has one batch in flight.
    pub(crate) fn limits(&self, group_id: &str) -> Limits {
        let number = |key| number(self.config(group_id, key));
        Limits {
            lock_duration: Duration::from_millis(number("share.record.lock.duration.ms").into()),
            delivery_count_max: number("share.delivery.count.limit") as i16,
            lock_count_max: if self.has_memory(0) {
                number("share.partition.max.record.locks").into()
            } else {
                1
            },
            allows_renewal: self.config(group_id, "share.renew.acknowledge.enable")
                != Some(ConfigValue::Boolean(false)),
            has_dead_letter_queue: self.dead_letter_queue(group_id).is_some(),
        }
    }

    fn reads_committed(&self, group_id: &str) -> bool {
        matches!(self.config(group_id, "share.isolation.level"), Some(ConfigValue::String(level)) if level.eq_ignore_ascii_case("read_committed"))
    }

    fn leader(&self, key: &ShareKey) -> Result<(Arc<Partition<E>>, model::LeaderEpoch), Refusal> {
        let image = self.replicas.metadata.image();
        let topic =
            image.topic_by_id(key.topic_id).ok_or((ErrorCode::UnknownTopicId, "No topic has this id."))?;
        let partition =
            self.replicas.partition(&topic.name, key.partition).map_err(|error| (error, NOT_LEADER.1))?;
        partition
            .leader_epoch()
            .filter(|_| partition.topic_id == key.topic_id)
            .map(|epoch| (partition, epoch))
            .ok_or(NOT_LEADER)
    }

    fn find(&self, key: &ShareKey) -> Option<Arc<SharePartition<E>>> {
        self.partitions.lock().get(key).filter(|it| it.is_current()).cloned()
    }

    /// Starts to load the state, unless that has happened in this leadership.
    fn open(self: &Arc<Self>, key: ShareKey) -> Result<Arc<SharePartition<E>>, Refusal> {
        let mut partitions = self.partitions.lock();
        if let Some(known) = partitions.get(&key).filter(|it| it.is_current()) {
            return Ok(Arc::clone(known));
        }
        let (log, epoch) = self.leader(&key)?;
        if !self.has_memory(0) {
            return Err((
                ErrorCode::UnknownServerError,
                "The broker's memory for share groups is full. Raise its memory limit, or add brokers.",
            ));
        }
        let shared = Arc::new(SharePartition::new(key.clone(), log, epoch, self.charge(), self.env().now()));
        partitions.insert(key, Arc::clone(&shared));
        drop(partitions);
        self.start(&shared);
        Ok(shared)
    }

    /// Applies acknowledgements at the first poll, and completes once they are stored.
    pub(crate) async fn acknowledge(
        &self,
        member: &Member,
        id: PartitionId,
        all: Acknowledgements,
        limits: &Limits,
    ) -> Result<(), Refusal> {
        let key = member.key(id);
        let Some(shared) = self.find(&key) else { return self.leader(&key).and(Err(Delivery::NOT_HELD)) };
        let applied = shared.change(|it| {
            it.acknowledge(&member.id, &all, limits, self.env().now()).map(|()| it.needed_write())
        });
        let write = applied.unwrap_or(Err(Delivery::NOT_HELD))?;
        mistakes::inject!(AcknowledgementIsNotAwaited => return Ok(()));
        shared.stored(self.env(), write).await
    }

    /// Releases all records of a member.
    fn release(&self, member: &Member) {
        let of_group = member.key((Uuid::ZERO, i32::MIN))..;
        let partitions = Vec::from_iter(
            self.partitions
                .lock()
                .range(of_group)
                .take_while(|it| it.0.group_id == member.group_id)
                .map(|it| Arc::clone(it.1)),
        );
        let limits = self.limits(&member.group_id);
        for shared in partitions {
            shared.change(|delivery| delivery.release_locks(&limits, |holder, _| *holder == *member.id));
        }
    }
}
