//! Read-only views of a running node: ports, readiness and the data for metrics.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use controller::LeaderZone;
use controller::config::topic_settings;
use env::{Disk, Env};
use image::{BrokerRegistration, Endpoint, MetadataImage, MetadataVersion};
use model::{BrokerEpoch, LeaderEpoch, NodeId, Offset, PartitionIndex, TimestampMs, TopicPartition, Uuid};
use security::topic_policy::{Action, InvalidPolicies};
use tokio::sync::oneshot;
use wire::describe_remote_storage_response::{DescribedBackup, DescribedRestore};

use super::Node;
use crate::coordinators::{GroupPositions, Groups};
use crate::metrics::{Metrics, TrafficCounts};
use crate::network::MemoryPoolView;
use crate::raft::QuorumState;
use crate::remote::{RemoteStatus, RemoteView};

/// How long after `transaction.max.timeout.ms` an open transaction counts as late (KIP-664).
const LATE_TRANSACTION_GRACE_MS: i64 = 5 * 60 * 1000;

/// How long a view waits for partitions whose disk is stalled. It then leaves them out.
const STALL_WAIT_MAX: Duration = Duration::from_secs(1);

/// The state of one replica on this node.
#[derive(Clone, Debug)]
pub struct PartitionView {
    /// The topic and partition.
    pub topic_partition: TopicPartition,
    /// Whether this node leads it.
    pub is_leader: bool,
    /// Its size in bytes.
    pub size_bytes: u64,
    /// Its first offset.
    pub log_start_offset: Offset,
    /// The offset after its last record.
    pub log_end_offset: Offset,
    /// The offset up to which consumers read.
    pub high_watermark: Offset,
    /// The offset up to which `read_committed` consumers read.
    pub last_stable_offset: Offset,
    /// Whether a transaction is open that its coordinator should have ended long ago.
    pub has_late_transaction: bool,
    /// How many segments it has.
    pub segment_count: usize,
    /// The leader, or [`NodeId::NONE`].
    pub leader: NodeId,
    /// The preferred leader, which is the first replica, or the first in the topic's leader zone.
    pub preferred_leader: NodeId,
    /// The number of replicas, without those that a reassignment is adding.
    pub replica_count: usize,
    /// The size of the ISR.
    pub in_sync_count: usize,
    /// The topic's `min.insync.replicas`, capped at the number of replicas.
    pub min_isr: usize,
    /// Whether a reassignment is in progress.
    pub is_reassigning: bool,
    /// For a follower: how many committed records it lacked at the leader's last response.
    pub fetch_lag: i64,
    /// The partition's traffic on this node.
    pub traffic: TrafficCounts,
}

/// The disk space of one log directory.
#[derive(Clone, Debug)]
pub struct LogDirView {
    /// The directory.
    pub path: PathBuf,
    /// The size of its volume.
    pub total_bytes: u64,
    /// The free space of its volume, including the reserve.
    pub free_bytes: u64,
    /// The free space that records may not use.
    pub reserve_bytes: u64,
    /// Whether it rejects records.
    pub is_full: bool,
    /// The writes that have not returned after 10 to 20 ms.
    pub stalled_write_count: usize,
}

/// The state of the whole node, for metrics.
#[derive(Clone, Debug)]
pub struct NodeView {
    /// The logs, in order.
    pub partitions: Vec<PartitionView>,
    /// The bucket and the tiered replicas; `None` unless the node is a broker with a bucket.
    pub remote: Option<(RemoteStatus, Vec<(TopicPartition, RemoteView)>)>,
    /// Whether the node is a broker with a rack.
    pub has_zone: bool,
    /// Whether it is a broker with bucket transport.
    pub has_transport: bool,
    /// The state of the backup, on a broker with a bucket.
    pub backup: Option<DescribedBackup>,
    /// That of the restore, if the cluster was created by one.
    pub restore: Option<DescribedRestore>,
    /// The restores of single topics, including complete ones.
    pub topic_restores: Vec<wire::describe_remote_storage_response::DescribedTopicRestore>,
    /// The restored topics whose retention is held.
    pub retention_holds: Vec<wire::describe_remote_storage_response::DescribedRetentionHold>,
    /// The log directories, in order.
    pub log_dirs: Vec<LogDirView>,
    /// The name and partition count of each topic in the cluster.
    pub topics: Vec<(Arc<str>, usize)>,
    /// Delegation tokens in the cluster, including expired ones that are not removed yet.
    pub delegation_token_count: usize,
    /// Partitions in the cluster.
    pub global_partition_count: usize,
    /// Partitions in the cluster that have no leader.
    pub offline_partition_count: usize,
    /// Partitions in the cluster whose leader is not the preferred replica, or that have none.
    pub imbalanced_partition_count: usize,
    /// Brokers that are registered and unfenced.
    pub active_broker_count: usize,
    /// The id of each of those brokers, and the address of its first listener.
    pub active_brokers: Vec<(NodeId, String)>,
    /// Brokers that are registered and fenced.
    pub fenced_broker_count: usize,
    /// Open fetch sessions.
    pub fetch_session_count: usize,
    /// Request memory that is free, in bytes.
    pub request_memory_free_bytes: usize,
    /// The budgets for requests and responses.
    pub memory_pools: Vec<MemoryPoolView>,
    /// The producer ids in all logs.
    pub producers: storage::ProducerCounts,
    /// Open files of logs.
    pub open_file_count: usize,
    /// How many may be open.
    pub open_file_count_max: usize,
    /// How often a thread has waited for a lock of the open files.
    pub file_lock_wait_count: u64,
    /// How often a thread has waited for a lock of the fetch sessions.
    pub session_lock_wait_count: u64,
    /// Groups by state.
    pub groups: coordinator::GroupCounts,
    /// The transactional ids that this node coordinates.
    pub transactions: transactions::TransactionCounts,
    /// How long ago the oldest of their open transactions began; 0 without one.
    pub oldest_transaction_age_ms: i64,
    /// The finalized level of `metadata.version`.
    pub metadata_version: Option<MetadataVersion>,
    /// The metadata quorum as this node sees it.
    pub quorum_state: QuorumState,
    /// The metadata quorum, while this node leads it.
    pub quorum: Option<quorum::QuorumDescription>,
    /// Metadata records that could not be applied. A healthy log has none.
    pub unapplied_record_count: u64,
    /// The existing violations of each topic policy; `None` unless this node is the active controller.
    pub policy_violations: Option<Result<BTreeMap<String, usize>, InvalidPolicies>>,
    /// The changes that this node has refused or warned of, by the policy's name and action.
    pub policy_verdicts: BTreeMap<(String, Action), u64>,
    /// The lines that the audit log has lost.
    pub dropped_audit_event_count: u64,
}

/// A node's view of its cluster. The views of a cluster's nodes must not contradict each other.
#[derive(Clone, Debug)]
pub struct ClusterView {
    /// The quorum's epoch, and its leader if known.
    pub quorum_leader: (LeaderEpoch, Option<NodeId>),
    /// The node's broker epoch; -1 before it is registered.
    pub broker_epoch: BrokerEpoch,
    /// The end offset of the metadata that is known to be committed.
    pub metadata_end: Offset,
    /// The metadata image at that offset.
    pub metadata: Arc<MetadataImage>,
    /// The partitions that the node leads, by topic id.
    pub led_partitions: Vec<(Uuid, PartitionIndex, LeaderEpoch)>,
}

impl<E: Env> Node<E> {
    /// This node's view of the cluster.
    pub fn cluster_view(&self) -> ClusterView {
        let leader = *self.raft.leader().borrow();
        let (metadata_end, metadata) = self.raft.committed_image();
        let partitions = self.logs.table.all().into_iter();
        let led = partitions
            .filter_map(|led| Some((led.topic_id, led.topic_partition.partition, led.leader_epoch()?)))
            .collect();
        ClusterView {
            quorum_leader: (leader.epoch, leader.node),
            broker_epoch: self.context.epoch(),
            metadata_end,
            metadata,
            led_partitions: led,
        }
    }

    /// The ports that are bound, by listener name.
    pub fn ports(&self) -> Vec<(String, u16)> {
        self.membership.listeners.iter().map(|listener| (listener.name.clone(), listener.port)).collect()
    }

    /// The node's counters and gauges.
    pub fn metrics(&self) -> &Metrics {
        &self.context.metrics
    }

    /// Starts to read the positions of the groups that this node coordinates. The channel closes without a value on a
    /// node that is not a broker, or that stops.
    pub fn group_positions(&self) -> oneshot::Receiver<GroupPositions> {
        let (sender, receiver) = oneshot::channel();
        if let Some(coordinators) = self.broker.as_ref().map(|broker| Arc::clone(&broker.coordinators)) {
            self.context.spawn("group-positions", async move {
                drop(sender.send(coordinators.lag.read(&coordinators.groups).await));
            });
        }
        receiver
    }

    /// Takes a snapshot of the node's state.
    pub fn view(&self) -> NodeView {
        let groups = self.broker.as_ref().map(|broker| &broker.coordinators.groups);
        // A topic that is being restored is not under-replicated.
        let image = self.metadata.visible_image();
        let configs = self.context.configs(&image);
        let late_after_ms =
            i64::from(self.context.config.transactions.timeout_max_ms) + LATE_TRANSACTION_GRACE_MS;
        let late_before = TimestampMs(self.context.env.wall_clock().0 - late_after_ms);
        let stall_deadline = self.context.env.now() + STALL_WAIT_MAX;
        let mut isr_min = (Uuid::ZERO, 0);
        let mut zone = LeaderZone::for_topic(&image, "");
        let partitions = self.logs.table.all().into_iter().filter_map(|partition| {
            let topic_partition = partition.topic_partition.clone();
            // Skip a partition that was deleted from the metadata and is about to be removed here.
            let registration = image.partition(partition.topic_id, topic_partition.partition)?;

            // The partitions of a topic are consecutive.
            if isr_min.0 != partition.topic_id {
                let value = usize::try_from(
                    configs.topic_value(&topic_partition.topic, topic_settings::MIN_INSYNC_REPLICAS),
                )
                .unwrap_or(0);
                isr_min = (partition.topic_id, value);
                zone = LeaderZone::for_topic(&image, &topic_partition.topic);
            }

            let traffic = partition.traffic.get();
            let is_leader = partition.leader_epoch().is_some();
            partition.with_within(stall_deadline.saturating_since(self.context.env.now()), |log| {
                PartitionView {
                    topic_partition,
                    is_leader,
                    size_bytes: log.size_bytes(),
                    log_start_offset: log.log_start_offset(),
                    log_end_offset: log.log_end_offset(),
                    high_watermark: log.high_watermark(),
                    last_stable_offset: log.last_stable_offset(),
                    has_late_transaction: log.producers().has_transaction_idle_since(late_before),
                    segment_count: log.segment_count(),
                    leader: registration.leader,
                    preferred_leader: zone.preferred_leader(&registration.replicas).unwrap_or(NodeId::NONE),
                    replica_count: registration.replicas.len() - registration.adding_replicas.len(),
                    in_sync_count: registration.isr.len(),
                    min_isr: isr_min.1.min(registration.replicas.len()),
                    is_reassigning: registration.is_reassigning(),
                    fetch_lag: if is_leader { 0 } else { partition.fetch_lag.get() },
                    traffic,
                }
            })
        });

        let brokers = &image.cluster.brokers;
        let mut global = 0;
        let mut offline = 0;
        let mut imbalanced = 0;
        for topic in image.topics.by_id.values() {
            let zone = LeaderZone::for_topic(&image, &topic.name);
            for partition in topic.partitions.values() {
                global += 1;
                offline += usize::from(!partition.is_available());
                imbalanced +=
                    usize::from(zone.preferred_leader(&partition.replicas) != Some(partition.leader));
            }
        }

        let topic_size = |name: &Arc<str>| Some((Arc::clone(name), image.topic(name)?.partitions.len()));
        let fenced_broker_count = brokers.values().filter(|broker| broker.fenced).count();
        let log_dirs = self.logs.dirs.all.iter().map(|dir| {
            let space = dir.log_dir.space();
            LogDirView {
                path: dir.log_dir.path().to_owned(),
                total_bytes: space.total_bytes(),
                free_bytes: space.free_bytes(),
                reserve_bytes: space.reserve_bytes(),
                is_full: space.is_full(),
                stalled_write_count: self.context.env.disk().stalled_call_count(dir.log_dir.path()),
            }
        });

        let transactions =
            self.broker.as_ref().map(|broker| broker.coordinators.transactions.counts()).unwrap_or_default();
        let now = self.context.env.wall_clock();
        let remote = self.broker.as_ref().and_then(|broker| broker.replicas.remote.as_ref());
        let remote_pool =
            remote.zip(self.context.config.remote.as_ref()).map(|(remote, config)| MemoryPoolView {
                name: "remote",
                bytes_max: config.memory_bytes,
                used_bytes: remote.memory_used_bytes(),
                // A fetch waits for its download, never for the pool.
                waiting_count: 0,
            });

        let transport = self.broker.as_ref().and_then(|broker| broker.transport.as_ref());
        let transport_pool =
            transport.zip(self.context.config.transport.as_ref()).map(|(transport, config)| MemoryPoolView {
                name: "transport",
                bytes_max: config.memory_bytes,
                used_bytes: transport.used_bytes(),
                // What does not fit travels directly.
                waiting_count: 0,
            });

        let share_pool = self.broker.as_ref().map(|broker| MemoryPoolView {
            name: "share_groups",
            bytes_max: self.context.config.memory.share_group_bytes,
            used_bytes: broker.shares.used_bytes(),
            // What does not fit is refused.
            waiting_count: 0,
        });

        let producers = self.logs.producers.counts();
        let producer_pool = self.broker.is_some().then_some(MemoryPoolView {
            name: "producers",
            bytes_max: self.context.config.memory.producer_state_bytes,
            used_bytes: producers.entries * storage::ProducerPool::ENTRY_BYTES,
            // What does not fit is refused.
            waiting_count: 0,
        });

        let backup = self.broker.as_ref().and_then(|broker| broker.backup.as_ref());
        NodeView {
            has_zone: self.broker.is_some() && self.context.config.rack.is_some(),
            has_transport: transport.is_some(),
            backup: backup.map(|it| it.backup_status()),
            restore: backup.and_then(|it| it.restore_status()),
            topic_restores: backup.map(|it| it.topic_restore_statuses()).unwrap_or_default(),
            retention_holds: backup.map(|it| it.retention_holds(&image)).unwrap_or_default(),
            remote: remote.map(|remote| {
                let replicas = self.logs.table.all().into_iter();
                (
                    remote.ownership.status(),
                    replicas
                        .filter_map(|it| remote.view(&it).map(|view| (it.topic_partition.clone(), view)))
                        .collect(),
                )
            }),
            transactions,
            oldest_transaction_age_ms: transactions
                .oldest_start
                .map_or(0, |start| now.0.saturating_sub(start.0).max(0)),
            partitions: partitions.collect(),
            log_dirs: log_dirs.collect(),
            topics: image.topics.by_name.keys().filter_map(topic_size).collect(),
            delegation_token_count: image.delegation_tokens.len(),
            global_partition_count: global,
            offline_partition_count: offline,
            imbalanced_partition_count: imbalanced,
            active_broker_count: brokers.len() - fenced_broker_count,
            active_brokers: brokers
                .values()
                .filter(|broker| !broker.fenced)
                .map(|broker| (broker.id, first_address(broker)))
                .collect(),
            fenced_broker_count,
            fetch_session_count: self
                .broker
                .as_ref()
                .map_or(0, |broker| broker.replicas.fetch_sessions.len()),
            request_memory_free_bytes: self.server.free_request_memory_bytes(),
            memory_pools: self
                .server
                .memory_pools()
                .into_iter()
                .chain(remote_pool)
                .chain(transport_pool)
                .chain(share_pool)
                .chain(producer_pool)
                .collect(),
            producers,
            open_file_count: self.logs.open_file_count(),
            open_file_count_max: self.logs.open_file_count_max(),
            file_lock_wait_count: self.logs.file_lock_wait_count(),
            session_lock_wait_count: self
                .broker
                .as_ref()
                .map_or(0, |broker| broker.replicas.fetch_sessions.lock_wait_count()),
            groups: groups.map(Groups::counts).unwrap_or_default(),
            metadata_version: image.features.metadata_version(),
            quorum_state: self.raft.quorum_state(self.context.config.node_id),
            quorum: self.raft.describe(),
            unapplied_record_count: image.unapplied.count,
            policy_violations: self
                .raft
                .is_active()
                .then(|| controller::count_policy_violations(&self.context.policies, configs)),
            policy_verdicts: self.context.policy_reporter.counts(),
            dropped_audit_event_count: self.context.audit.dropped_count(),
        }
    }

    /// Why the node cannot serve clients now, if it cannot.
    pub fn unready_reason(&self) -> Option<String> {
        if self.broker.is_none() {
            let has_leader = self.raft.leader().borrow().node.is_some();
            return (!has_leader).then(|| "the metadata quorum has no leader".to_owned());
        }
        let image = self.metadata.image();
        match image.cluster.brokers.get(&self.context.config.node_id) {
            Some(own) if own.is_active() => None,
            Some(_) => Some("the broker is fenced or shutting down".to_owned()),
            None => Some("the broker is not registered".to_owned()),
        }
    }
}

/// `host:port` of the first listener that a broker has registered.
fn first_address(broker: &BrokerRegistration) -> String {
    let Some(Endpoint { host, port, .. }) = broker.listeners.first() else { return String::new() };
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}
