//! The replicas on this broker: leading and following, ISR updates, truncation, fetches and repair.
//!
//! Replication works as in Apache Kafka. A leader appends, its followers fetch, and each fetch reports how far that
//! follower has come. A record is committed once all in-sync replicas have it. Only then do consumers see it, and only
//! then is a write with `acks=all` acknowledged. The crate `replication` makes these decisions; this module adds the
//! logs, the locks and the network.
//!
//! | Job | Modules |
//! |---|---|
//! | One replica, with its log and its role | [`partition`] |
//! | Giving replicas the roles in the metadata | [`assignment`] |
//! | Leading: serving fetches and maintaining the ISR | [`read`], [`fetch_session`], [`purgatory`], [`isr`] |
//! | Following | [`fetcher`], [`truncation`] |
//! | Replicating batches that came through the bucket | [`packed`] |
//! | Getting lost or corrupt records back | [`longest_log`], [`remote_recovery`], [`repair`] |
//!
//! Two rules shape all of them. Work that serves many partitions skips one whose disk is stalled, and returns to it
//! later. And work that repeats does not visit idle partitions, but [watches](watch) them.

mod assignment;
mod backoff;
mod changes;
mod fetch_params;
mod fetch_session;
mod fetcher;
mod fsync_proofs;
mod isr;
mod longest_log;
mod packed;
mod partition;
mod peers;
mod purgatory;
mod read;
mod read_positions;
mod remote_recovery;
mod repair;
mod throttle;
mod time_lookup;
mod truncation;
mod watch;

use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use env::Env;
use model::{ErrorCode, Instant, PartitionIndex};

use crate::context::NodeContext;
use crate::logs::LogManager;
use crate::metrics::{Counter, Traffic};
use crate::raft::{ControllerChannel, MetadataCache};
use crate::remote::RemoteStorage;
use fetch_session::FetchSessions;
use fetcher::{FetcherManager, Lag};
use fsync_proofs::FsyncProofs;
use isr::IsrUpdater;
use longest_log::LogComparison;
use remote_recovery::RemoteRecovery;
use repair::Repairer;
use throttle::ReplicationThrottle;
use truncation::Truncations;

pub(crate) use assignment::{Assigner, AssignmentChanges, LeadershipListener};
pub(crate) use fetch_params::{
    FetchParams, FollowerId, IsolationLevel, PartitionFetch, ReadConditions, TopicKey,
};
pub(crate) use fetch_session::{Activity, FetchContext, PartitionResult, SessionRequest, SessionResponse};
pub(crate) use fetcher::fetchers_per_leader;
pub(crate) use packed::{HeldBatches, PackPlace};
pub(crate) use partition::{Acks, LeaderAppend, Partition, PartitionError};
pub(crate) use peers::{ANY_REPLICA, EARLIEST, LATEST, LATEST_TIERED, PROVEN_END, connect_to_broker};
pub(crate) use purgatory::{FetchWaiter, WaiterList};
pub(crate) use read::{PartitionRead, ShareDelivery, read_allowed, read_shared};
pub(crate) use time_lookup::by_time;

/// The log manager of a broker, whose logs are owned by partitions.
pub(crate) type Logs<E> = LogManager<E, Partition<E>>;

/// The tiered storage of a broker.
pub(crate) type Remote<E> = RemoteStorage<E, Partition<E>>;

/// Makes this broker lead and follow the partitions that the metadata assigns to it, and finds them for requests.
pub(crate) struct ReplicaManager<E: Env> {
    pub(crate) node: Arc<NodeContext<E>>,
    pub(crate) metadata: Arc<MetadataCache>,
    pub(crate) logs: Arc<Logs<E>>,
    /// `None` without a bucket.
    pub(crate) remote: Option<Arc<Remote<E>>>,
    remote_recovery: Option<Arc<RemoteRecovery<E>>>,
    pub(crate) fetch_sessions: FetchSessions,
    leader_throttle: ReplicationThrottle<E>,
    restore_throttle: ReplicationThrottle<E>,
    pub(crate) truncations: Arc<Truncations<E>>,
    /// See [`ReadConditions::deposed_count`].
    pub(crate) deposed_count: AtomicU64,
    /// When the counting of traffic began.
    pub(crate) started_at: Instant,
    /// The bytes that consumers were sent from partitions that this broker follows.
    pub(crate) follower_bytes_out: Counter,
    pub(crate) held: Arc<HeldBatches>,
    fetchers: Arc<FetcherManager<E>>,
    isr: Arc<IsrUpdater<E>>,
    pub(crate) fsync_proofs: Arc<FsyncProofs<E>>,
    log_comparison: Arc<LogComparison<E>>,
}

impl<E: Env> ReplicaManager<E> {
    pub(crate) fn new(
        node: Arc<NodeContext<E>>,
        metadata: Arc<MetadataCache>,
        logs: Arc<Logs<E>>,
        remote: Option<Arc<Remote<E>>>,
        controller: &Arc<ControllerChannel<E>>,
    ) -> Self {
        let truncations = Arc::new(Truncations::new(&logs));
        let remote_recovery =
            remote.as_ref().map(|remote| RemoteRecovery::new(&node, &metadata, &logs, remote, &truncations));
        let fsync_proofs = Arc::new(FsyncProofs::new(&node, &logs));
        let held = Arc::default();

        Self {
            fetch_sessions: FetchSessions::new(
                node.config.fetch_session_slots,
                node.config.memory.fetch_session_bytes,
            ),
            leader_throttle: ReplicationThrottle::for_leader(&node, &metadata),
            restore_throttle: ReplicationThrottle::for_restores(&node, &metadata),
            fetchers: Arc::new(FetcherManager::new(
                &node,
                &metadata,
                &logs,
                remote.clone(),
                &truncations,
                &held,
            )),
            held,
            isr: Arc::new(IsrUpdater::new(&node, &metadata, &logs, controller)),
            log_comparison: Arc::new(LogComparison::new(
                &node,
                &metadata,
                &logs,
                remote_recovery.clone(),
                &fsync_proofs,
                controller,
            )),
            fsync_proofs,
            deposed_count: AtomicU64::new(0),
            started_at: node.env.now(),
            follower_bytes_out: Counter::default(),
            truncations,
            remote,
            remote_recovery,
            node,
            metadata,
            logs,
        }
    }

    /// Starts the background tasks. Fetchers start when a partition first follows their leader.
    pub(crate) fn start(&self) {
        self.node.spawn("isr", Arc::clone(&self.isr).run());
        self.node.spawn("longest-log", Arc::clone(&self.log_comparison).run());
        if self.logs.flushes_every_write {
            self.node.spawn("fsync-proofs", Arc::clone(&self.fsync_proofs).run());
        }

        let repairer = Repairer::new(&self.node, &self.metadata, &self.logs, self.remote.clone());
        self.node.spawn("repair", repairer.run());
        if let Some(remote) = &self.remote {
            remote.start();
        }
    }

    /// Stops leading and following, and drops the references to all partitions so that their logs can be closed.
    pub(crate) fn stop(&self) {
        self.fetchers.clear();
        self.truncations.clear();
        for partition in &self.logs.table.all() {
            // A stalled leader is deposed, which is enough.
            _ = partition.resign();
        }
    }

    /// Why the replicas outside their ISRs are behind, for each of their leaders.
    pub(crate) fn follower_lag(&self) -> Vec<Lag> {
        self.fetchers.lag()
    }

    /// A partition as a fetch request names it.
    fn partition_by_key(&self, topic: &TopicKey, partition: i32) -> Option<Arc<Partition<E>>> {
        match topic {
            TopicKey::Name(name) => self.logs.table.by_name(name, partition),
            TopicKey::Id(id) => self.logs.table.by_id(*id, partition),
        }
    }

    /// The throttle for what this broker sends to the followers of a partition.
    pub(crate) fn leader_throttle(&self, partition: &Partition<E>) -> &ReplicationThrottle<E> {
        if self.metadata.is_hidden(partition.topic_id) {
            &self.restore_throttle
        } else {
            &self.leader_throttle
        }
    }

    /// Counts traffic for the node, and for the partition if it is on this broker.
    pub(crate) fn count(&self, partition: Option<&Partition<E>>, kind: Traffic, count: u64) {
        self.node.metrics.traffic.add(kind, count);

        let Some(partition) = partition else { return };
        partition.traffic.add(kind, count);
        if kind == Traffic::BytesOut {
            match partition.leader_epoch() {
                Some(_) => partition.traffic.add(Traffic::LeaderBytesOut, count),
                None => self.follower_bytes_out.add(count),
            }
        }
    }

    /// Waits until an append is flushed, if its topic requires that, and committed.
    pub(crate) async fn wait_for_append(
        &self,
        partition: &Arc<Partition<E>>,
        written: LeaderAppend,
        deadline: Instant,
    ) -> Result<(), ErrorCode> {
        let end = written.info.last_offset.plus(1);
        if written.info.is_flush_due {
            self.logs.flush(partition, end).await.map_err(|error| error.code())?;
        }
        if written.awaits_followers {
            partition.wait_for_commit(&self.node.env, written.epoch, end, deadline).await?;
        }
        Ok(())
    }

    /// A partition by topic name, or the error code if it is not on this broker or its topic is hidden.
    pub(crate) fn partition(&self, topic: &str, partition: i32) -> Result<Arc<Partition<E>>, ErrorCode> {
        let found = self.partition_for_replica(topic, partition)?;
        if self.metadata.is_hidden(found.topic_id) {
            return Err(ErrorCode::UnknownTopicOrPartition);
        }
        Ok(found)
    }

    /// Like [`ReplicaManager::partition`] for another replica, which also copies hidden topics.
    pub(crate) fn partition_for_replica(
        &self,
        topic: &str,
        partition: i32,
    ) -> Result<Arc<Partition<E>>, ErrorCode> {
        let found = self.logs.table.by_name(topic, partition);
        found.ok_or_else(|| self.unknown_partition(&TopicKey::Name(topic.into()), partition))
    }

    /// See [`Partition::readable`]. Does not wait for a partition that is not on this broker.
    pub(crate) async fn readable(&self, topic: &str, partition: i32) {
        if let Some(partition) = self.logs.table.by_name(topic, partition) {
            partition.readable(&self.node.env).await;
        }
    }

    /// The error code for a partition that is not on this broker.
    pub(crate) fn unknown_partition(&self, topic: &TopicKey, partition: i32) -> ErrorCode {
        let image = self.metadata.image();
        let Some(known) = topic.find(&image) else {
            return match topic {
                TopicKey::Id(_) => ErrorCode::UnknownTopicId,
                TopicKey::Name(_) => ErrorCode::UnknownTopicOrPartition,
            };
        };

        if known.partitions.contains_key(&PartitionIndex(partition)) {
            // The leader also responds with this while it is still creating the log.
            ErrorCode::NotLeaderOrFollower
        } else {
            ErrorCode::UnknownTopicOrPartition
        }
    }
}
