//! Delivers the records of the partitions that this broker leads to share groups (KIP-932).
//!
//! A member opens a share session, which lists the partitions that it fetches from this broker. The first fetch of a
//! group from a partition opens a [`SharePartition`]. Its task loads the group's state from the share coordinator, and
//! from then on stores every change there. Fetches lock records in that state, and acknowledgements finish or release
//! them. The crate `share` makes these decisions; this module adds the log, the clock and the network.
//!
//! - An acknowledgement succeeds only once it is stored, so no later leader delivers an accepted record again.
//! - A share partition belongs to one leader epoch. Its locks end with it.
//! - Sessions and share partitions have a common memory limit. At the limit no new ones are opened, and each share
//!   partition has one batch in flight.

mod batches;
mod dead_letters;
mod fetch;
mod group_config;
mod memory;
mod partition;
mod sessions;
mod task;

use std::collections::BTreeMap;
use std::sync::Arc;

use env::Env;
use model::{ErrorCode, LeaderEpoch, Uuid};
use parking_lot::Mutex;
use share::{Acknowledgements, Limits, ShareError, ShareKey};

use crate::coordinators::{Coordinators, ShareStore};
use crate::replicas::{Partition, ReplicaManager};
use dead_letters::DeadLetterWriter;
pub(crate) use dead_letters::dead_letter_topic;
pub(crate) use fetch::{FetchResults, Fetched, ShareFetch};
use memory::ShareMemory;
use partition::SharePartition;
use sessions::Sessions;
pub(crate) use sessions::{FINAL_EPOCH, INITIAL_EPOCH, Member, SessionOwner};

const NOT_LEADER: ShareError =
    ShareError::new(ErrorCode::NotLeaderOrFollower, "This broker does not lead the partition.");
const UNKNOWN_TOPIC: ShareError = ShareError::new(ErrorCode::UnknownTopicId, "No topic has this id.");
const MEMORY_FULL: ShareError = ShareError::new(
    ErrorCode::UnknownServerError,
    "The broker's memory for share groups is full. Raise its memory limit, or add brokers.",
);

/// A partition, as the requests of share groups name it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PartitionId {
    pub(crate) topic_id: Uuid,
    pub(crate) index: i32,
}

impl PartitionId {
    const MIN: Self = Self { topic_id: Uuid::ZERO, index: i32::MIN };
}

/// The share sessions and share partitions of a broker.
pub(crate) struct Shares<E: Env> {
    pub(crate) replicas: Arc<ReplicaManager<E>>,
    store: Arc<ShareStore<E>>,
    dead_letters: DeadLetterWriter<E>,
    sessions: Mutex<Sessions>,
    partitions: Mutex<BTreeMap<ShareKey, Arc<SharePartition<E>>>>,
    memory: ShareMemory,
}

impl<E: Env> Shares<E> {
    pub(crate) fn new(replicas: &Arc<ReplicaManager<E>>, coordinators: &Coordinators<E>) -> Arc<Self> {
        Arc::new(Self {
            replicas: Arc::clone(replicas),
            store: Arc::clone(&coordinators.groups.store),
            dead_letters: DeadLetterWriter::new(replicas, &coordinators.groups.store),
            sessions: Mutex::default(),
            partitions: Mutex::default(),
            memory: ShareMemory::new(replicas.node.config.memory.share_group_bytes),
        })
    }

    /// The memory that sessions and share partitions use.
    pub(crate) fn used_bytes(&self) -> usize {
        self.memory.used_bytes()
    }

    /// Applies acknowledgements at the first poll, and completes once they are stored.
    pub(crate) async fn acknowledge(
        &self,
        member: &Member,
        id: PartitionId,
        acknowledgements: Acknowledgements,
        limits: &Limits,
    ) -> Result<(), ShareError> {
        let key = member.key(id);
        let Some(partition) = self.find_partition(&key) else {
            // If the leader has changed, that is the more useful error.
            self.led_log(&key)?;
            return Err(ShareError::NOT_HELD);
        };

        let applied = partition.with_delivery(|delivery| {
            delivery.acknowledge(&member.id, &acknowledgements, limits, self.env().now())?;
            Ok(delivery.needed_write())
        });
        let write = applied.unwrap_or(Err(ShareError::NOT_HELD))?;

        mistakes::inject!(AcknowledgementIsNotAwaited => return Ok(()));
        partition.wait_until_stored(self.env(), write).await
    }

    /// Releases the records that a member holds in any partition.
    fn release_member_locks(&self, member: &Member) {
        let group_partitions: Vec<_> = self
            .partitions
            .lock()
            .range(member.key(PartitionId::MIN)..)
            .take_while(|(key, _)| key.group_id == member.group_id)
            .map(|(_, partition)| Arc::clone(partition))
            .collect();

        let limits = self.limits(&member.group_id);
        for partition in group_partitions {
            partition.with_delivery(|delivery| delivery.release_member_locks(&limits, &member.id));
        }
    }

    /// The share partition of the current leader epoch, if it is open.
    fn find_partition(&self, key: &ShareKey) -> Option<Arc<SharePartition<E>>> {
        self.partitions.lock().get(key).filter(|partition| partition.is_current()).cloned()
    }

    /// Finds the share partition of the current leader epoch, or opens it. Does not wait until its state is loaded.
    fn open_partition(self: &Arc<Self>, key: ShareKey) -> Result<Arc<SharePartition<E>>, ShareError> {
        let mut partitions = self.partitions.lock();
        if let Some(partition) = partitions.get(&key)
            && partition.is_current()
        {
            return Ok(Arc::clone(partition));
        }

        let (log, leader_epoch) = self.led_log(&key)?;
        if self.memory.is_exceeded() {
            return Err(MEMORY_FULL);
        }

        let charge = self.memory.new_charge();
        let partition =
            Arc::new(SharePartition::new(key.clone(), log, leader_epoch, charge, self.env().now()));
        partitions.insert(key, Arc::clone(&partition));
        drop(partitions);

        self.spawn_task(&partition);
        Ok(partition)
    }

    /// The local replica of a key's partition and its leader epoch. Fails unless this broker is the leader.
    fn led_log(&self, key: &ShareKey) -> Result<(Arc<Partition<E>>, LeaderEpoch), ShareError> {
        let image = self.replicas.metadata.image();
        let topic = image.topic_by_id(key.topic_id).ok_or(UNKNOWN_TOPIC)?;
        let log = self
            .replicas
            .partition(&topic.name, key.partition)
            .map_err(|code| ShareError { code, ..NOT_LEADER })?;

        let leader_epoch = log.leader_epoch().ok_or(NOT_LEADER)?;
        if log.topic_id != key.topic_id {
            // The replica belongs to another topic of the same name.
            return Err(NOT_LEADER);
        }
        Ok((log, leader_epoch))
    }

    fn env(&self) -> &E {
        &self.replicas.node.env
    }
}
