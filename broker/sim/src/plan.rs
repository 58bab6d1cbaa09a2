//! The configuration that a seed selects before the run starts: the nodes, their roles and settings, and the faults.
//!
//! Each run uses only some kinds of faults, because some faults mask the effects of others.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use model::NodeId;
use node::{ClusterConfig, ControllerAddress, ListenerConfig, ListenerRole, NodeConfig, SecurityProtocol};
use quorum::{RetentionPolicy, SnapshotPolicy, Timeouts};
use sim_world::{Rng, World};

use crate::cluster::{CONTROLLER_PORT, LOG_DIR, LOG_DIRS, PORT, host_name};
use crate::faults::{FAULTS, Fault};

/// The broker counts to choose from, weighted towards three.
const BROKERS_COUNTS: [i32; 8] = [1, 2, 3, 3, 3, 3, 4, 5];

/// The log directory counts to choose from, weighted towards one.
const LOG_DIRS_COUNTS: [usize; 8] = [1, 1, 1, 1, 1, 1, 2, 3];

/// The number of dedicated controllers, in runs that have them.
const CONTROLLERS_COUNT: i32 = 3;

/// The target operations per second to choose from. Low rates dominate, because many cheap seeds find more bugs than a
/// few busy ones.
const TARGET_RATES: [u64; 8] = [110, 110, 110, 110, 110, 110, 200, 400];

/// The reserve of a log directory: small, so that a full disk still makes writes fail.
pub(crate) const RESERVE_BYTES: u64 = 128 << 10;

/// The choices for [`Plan::pause_factor`].
const PAUSE_FACTORS: [u32; 12] = [1, 4, 4, 8, 8, 8, 8, 16, 16, 16, 16, 16];

/// The levels of `transaction.version` to choose from.
const TRANSACTION_VERSIONS: [i16; 5] = [0, 1, 2, 2, 2];

/// One in this many runs has the transactional workload.
const TRANSACTIONAL_ONE_IN: u64 = 4;

/// The choices for [`Plan::pool_bytes`].
const POOL_BYTES: [Option<usize>; 6] = [None, None, None, None, Some(4 << 10), Some(16 << 10)];

/// With small pools, the size of the largest request that is not counted: about that of a fetch of one partition.
const UNCOUNTED_BYTES_MAX: usize = 120;

/// The partition counts of `__consumer_offsets` and `__transaction_state`.
pub(crate) const OFFSETS_PARTITIONS_COUNT: i32 = 4;
pub(crate) const TRANSACTIONS_PARTITIONS_COUNT: i32 = 2;

/// `group.consumer.session.timeout.ms`.
pub(crate) const CONSUMER_SESSION_TIMEOUT: Duration = Duration::from_secs(3);

/// The set of clients that a run has, beside those that move replicas and change voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Workload {
    /// Plain and idempotent producers, consumers, classic groups and topic administration.
    Basic,
    /// Transactional producers, and exactly-once processors in a group of both protocols.
    Transactional,
    /// The basic workload, a share group and a streams group. No seed selects it.
    Queue,
}

/// The flush policy, which determines the faults that must lose no records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flush {
    /// Every record is synced before it is acknowledged, so a power loss loses nothing.
    EveryRecord,
    /// Kafka's default: the operating system decides. Nothing is lost by process kills, or by a power loss on fewer than
    /// `min.insync.replicas` nodes.
    ByOs,
}

/// The configuration of one run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The number of brokers.
    pub brokers_count: i32,
    /// The number of dedicated controllers; 0 in combined mode.
    pub dedicated_controllers_count: i32,
    /// The flush policy.
    pub flush: Flush,
    /// Whether [`Flush::EveryRecord`] comes from `ottla.durability`, so that elections need not wait for every replica.
    has_fsync_durability: bool,
    /// The clients.
    pub workload: Workload,
    /// The initial level of `transaction.version`.
    pub(crate) transaction_version: i16,
    /// The level of `group.version`.
    pub(crate) group_version: i16,
    /// The replication factor.
    pub(crate) replicas_count: i16,
    /// `min.insync.replicas`.
    pub(crate) isr_min: i16,
    /// Whether eligible leader replicas (ELR, KIP-966) are enabled.
    pub(crate) has_elr: bool,
    /// Whether any node may lose unflushed data at any time. Records may then be lost, but replicas must not diverge.
    pub allows_data_loss: bool,
    /// `unclean.leader.election.enable`.
    has_unclean_elections: bool,
    /// Whether metadata snapshots are frequent, or almost never taken.
    pub(crate) has_snapshots: bool,
    /// The faults to choose from; repeated entries have more weight.
    pub(crate) faults: Vec<Fault>,
    /// The maximum network latency.
    pub(crate) latency_max: Duration,
    /// The clients' target for operations per second.
    pub(crate) target_rate: u64,
    /// The multiplier of the clients' pauses. In most runs it is above 1: clients then send larger batches, which costs
    /// less CPU and leaves time for more runs and more faults.
    pub(crate) pause_factor: u32,
    /// Whether the nodes' clocks drift relative to the clients' clock.
    pub(crate) has_drifting_clocks: bool,
    /// Whether rare events are forced in the nodes' code; see [`Env::buggify`](env::Env::buggify).
    pub(crate) buggifies: bool,
    /// Whether the quorum is static (configured, as before KIP-853) instead of recorded in the metadata log.
    pub(crate) has_static_voters: bool,
    /// Whether all listeners use SASL, with an authorizer.
    pub(crate) is_secured: bool,
    /// Whether the topics that are not compacted are tiered.
    pub is_tiered: bool,
    /// Whether the cluster is backed up too, and restored at the end.
    pub has_backup: bool,
    /// Whether the brokers have racks, and all topics replicate through a bucket.
    pub has_transport: bool,
    /// The level of `ottla.remote.version`, if there is a bucket.
    pub(crate) remote_level: i16,
    /// How long recovery points and deleted topics stay in the bucket.
    pub(crate) delete_delay: Duration,
    /// The log directories of each node.
    pub(crate) log_dirs: &'static [&'static str],
    /// The request memory for clients and that for nodes, if it is so small that requests wait for it all the time.
    pool_bytes: Option<usize>,
    pub(crate) cluster: ClusterConfig,
}

impl Plan {
    /// Draws a random plan. `brokers_count` and `workload` override the seed's choices.
    pub(crate) fn draw(rng: &mut Rng, brokers_count: Option<i32>, workload: Option<Workload>) -> Self {
        let drawn = *rng.choose(&BROKERS_COUNTS);
        let brokers_count = brokers_count.unwrap_or(drawn);
        let replicas_count = brokers_count.min(if rng.one_in(5) { 2 } else { 3 }) as i16;
        let mut faults: Vec<Fault> =
            FAULTS.into_iter().filter(|fault| brokers_count > 1 || fault.applies_to_single_node()).collect();
        for _ in 0..faults.len() * 2 / 3 {
            let out = rng.below(faults.len() as u64) as usize;
            faults.swap_remove(out);
        }

        let mut millis = |range: std::ops::Range<u64>| Duration::from_millis(rng.range(range));
        let session = millis(1_500..4_000);
        let election = millis(300..1_000);
        let retry = millis(20..200);
        let cluster = ClusterConfig {
            quorum_timeouts: Timeouts {
                election,
                election_backoff_max: election,
                fetch: election * 2,
                retry,
            },
            broker_session_timeout: session,
            broker_heartbeat_interval: session / 5,
            replica_lag_max: millis(1_000..5_000),
            ..ClusterConfig::default()
        };

        let latency_max = millis(1..6);
        let flush = if rng.one_in(2) { Flush::EveryRecord } else { Flush::ByOs };
        let drawn = if rng.one_in(TRANSACTIONAL_ONE_IN) { Workload::Transactional } else { Workload::Basic };
        let workload = workload.unwrap_or(drawn);

        // Transactions guarantee nothing once records are lost.
        let allows_data_loss =
            flush == Flush::ByOs && replicas_count > 1 && rng.one_in(6) && workload == Workload::Basic;
        if allows_data_loss {
            faults.extend([Fault::PowerLoss, Fault::PowerLossOfAll]);
        }

        let log_dirs = &LOG_DIRS[..*rng.choose(&LOG_DIRS_COUNTS)];
        if log_dirs.len() > 1 {
            // Corruption would move with its log to another directory, where the simulated disk cannot track it.
            faults
                .iter_mut()
                .filter(|fault| **fault == Fault::CorruptRecords)
                .for_each(|fault| *fault = Fault::EmptyDisk);
        }

        Self {
            log_dirs,
            brokers_count,
            dedicated_controllers_count: if brokers_count > 2 && rng.one_in(4) {
                CONTROLLERS_COUNT
            } else {
                0
            },
            flush,
            workload,
            transaction_version: *rng.choose(&TRANSACTION_VERSIONS),
            group_version: i16::from(!rng.one_in(8)),
            replicas_count,
            isr_min: match rng.below(5) {
                0 => 1,
                // Then any node fault puts partitions below the minimum ISR.
                1 => replicas_count,
                _ => (replicas_count - 1).max(1),
            },
            has_elr: !rng.one_in(4),
            allows_data_loss,
            has_unclean_elections: allows_data_loss && rng.one_in(2),
            has_snapshots: !rng.one_in(3),
            faults,
            latency_max,
            target_rate: *rng.choose(&TARGET_RATES),
            pause_factor: *rng.choose(&PAUSE_FACTORS),
            has_drifting_clocks: rng.one_in(3),
            buggifies: rng.one_in(2),
            has_static_voters: rng.one_in(5),
            is_secured: rng.one_in(4),
            is_tiered: false,
            has_backup: false,
            has_transport: false,
            remote_level: 2,
            delete_delay: Duration::ZERO,
            pool_bytes: *rng.choose(&POOL_BYTES),
            cluster,
            has_fsync_durability: flush == Flush::EveryRecord && rng.one_in(2),
        }
    }

    /// The plan of a cluster that is restored from this one's bucket, with any number of brokers.
    pub(crate) fn restored(&self, rng: &mut Rng) -> Self {
        let brokers_count = *rng.choose(&BROKERS_COUNTS);
        Self {
            brokers_count,
            dedicated_controllers_count: i32::from(rng.one_in(4)),
            replicas_count: self.replicas_count.min(brokers_count as i16),
            has_drifting_clocks: false,
            has_backup: rng.one_in(2),
            // A download may start over. The comparison afterwards finds a loss.
            allows_data_loss: true,
            ..self.clone()
        }
    }

    /// All nodes, the brokers first.
    pub fn nodes(&self) -> impl Iterator<Item = NodeId> + use<> {
        (1..=self.brokers_count + self.dedicated_controllers_count).map(NodeId)
    }

    /// How many brokers at a time may lose unflushed data, combined with any other faults. A broker counts until its
    /// partitions are in sync again.
    pub(crate) fn lossy_brokers_max(&self) -> usize {
        let loses_power =
            self.faults.iter().any(|fault| matches!(fault, Fault::PowerLoss | Fault::PowerLossOfAll));
        match self.flush {
            Flush::ByOs if self.has_elr && loses_power => self.isr_min as usize - 1,
            _ => 0,
        }
    }

    pub(crate) fn brokers(&self) -> impl Iterator<Item = NodeId> + use<> {
        (1..=self.brokers_count).map(NodeId)
    }

    pub(crate) fn controllers(&self) -> impl Iterator<Item = NodeId> + use<> {
        let others_count = if self.dedicated_controllers_count > 0 { self.brokers_count as usize } else { 0 };
        self.nodes().skip(others_count)
    }

    /// Uses Kafka's defaults where they matter to the invariants, but runs hourly background work every few seconds.
    pub(crate) fn node_config(&self, world: &World, node_id: NodeId) -> NodeConfig {
        let listener = |name: &str, role, port| ListenerConfig {
            name: name.to_owned(),
            role,
            security_protocol: if self.is_secured {
                SecurityProtocol::SaslPlaintext
            } else {
                SecurityProtocol::Plaintext
            },
            host: String::new(),
            port,
            advertised_host: host_name(node_id),
            advertised_port: port,
        };

        let mut static_config = BTreeMap::from([
            ("node.id".to_owned(), node_id.to_string()),
            ("min.insync.replicas".to_owned(), self.isr_min.to_string()),
            // A run rolls and cleans many segments.
            ("log.roll.ms".to_owned(), "3000".to_owned()),
            ("log.cleaner.min.cleanable.ratio".to_owned(), "0.01".to_owned()),
            // Clock jumps must neither reject new records nor expire old ones.
            ("log.retention.ms".to_owned(), "-1".to_owned()),
            ("log.message.timestamp.after.max.ms".to_owned(), i64::MAX.to_string()),
            (
                "group.consumer.session.timeout.ms".to_owned(),
                CONSUMER_SESSION_TIMEOUT.as_millis().to_string(),
            ),
            ("group.consumer.heartbeat.interval.ms".to_owned(), "300".to_owned()),
            ("group.consumer.assignment.interval.ms".to_owned(), "200".to_owned()),
        ]);
        if self.has_fsync_durability {
            static_config.insert("ottla.durability".to_owned(), "fsync".to_owned());
        } else if self.flush == Flush::EveryRecord {
            static_config.insert("log.flush.interval.messages".to_owned(), "1".to_owned());
        }

        if self.workload == Workload::Queue {
            let session_ms = CONSUMER_SESSION_TIMEOUT.as_millis();
            static_config.extend(
                [
                    ("group.share.delivery.count.limit", 10),
                    ("group.share.heartbeat.interval.ms", 300),
                    ("group.share.partition.max.record.locks", 300),
                    ("group.share.record.lock.duration.ms", session_ms),
                    ("group.share.session.timeout.ms", session_ms),
                    ("group.streams.assignment.interval.ms", 200),
                    ("group.streams.heartbeat.interval.ms", 300),
                    ("group.streams.initial.rebalance.delay.ms", 200),
                    ("group.streams.num.standby.replicas", 1),
                    ("group.streams.session.timeout.ms", session_ms),
                    ("share.coordinator.snapshot.update.records.per.snapshot", 20),
                    ("share.coordinator.state.topic.min.isr", self.isr_min as u128),
                    ("share.coordinator.state.topic.num.partitions", 2),
                    ("share.coordinator.state.topic.prune.interval.ms", 2000),
                ]
                .map(|(key, value)| (key.to_owned(), value.to_string())),
            );
        }

        if self.has_backup {
            static_config.insert("ottla.remote.backup.enable".to_owned(), "true".to_owned());
            static_config.insert("ottla.remote.upload.interval.ms".to_owned(), "1500".to_owned());
        }
        if self.has_unclean_elections {
            static_config.insert("unclean.leader.election.enable".to_owned(), "true".to_owned());
        }

        if self.brokers().all(|id| id != node_id) {
            // These would lose or refuse records if they ever applied to a broker.
            let unfit =
                [("log.retention.bytes", "1"), ("message.max.bytes", "1"), ("cordoned.log.dirs", "*")];
            static_config.extend(unfit.map(|(key, value)| (key.to_owned(), value.to_owned())));
        }

        let mut listeners = Vec::new();
        if self.brokers().any(|id| id == node_id) {
            listeners.push(listener("PLAINTEXT", ListenerRole::Broker, PORT));
        }
        if self.controllers().any(|id| id == node_id) {
            listeners.push(listener("CONTROLLER", ListenerRole::Controller, CONTROLLER_PORT));
        }

        let controller = |id| ControllerAddress { host: host_name(id), port: CONTROLLER_PORT };
        let span = |from: u64, to: u64| world.random(|rng| Duration::from_millis(rng.range(from..to)));
        let names = listeners.iter().map(|listener| listener.name.clone());
        let mut config = NodeConfig {
            security: if self.is_secured { crate::secured::config(names) } else { Default::default() },
            listeners,
            static_voters: if self.has_static_voters {
                self.controllers().map(|id| (id, controller(id))).collect()
            } else {
                BTreeMap::new()
            },
            bootstrap_controllers: if self.has_static_voters {
                Vec::new()
            } else {
                self.controllers().map(controller).collect()
            },
            static_config,
            log_dirs: self.log_dirs.iter().map(PathBuf::from).collect(),
            log_dir_reserve_bytes: Some(RESERVE_BYTES),
            auto_create_topics: false,
            has_rack_aware_replica_selector: world.random(|rng| rng.one_in(8)),
            replication_factor_default: Some(self.replicas_count),
            offsets_topic_partition_count: OFFSETS_PARTITIONS_COUNT,
            offsets_topic_replication_factor: self.replicas_count,
            groups: coordinator::GroupCoordinatorConfig {
                group_initial_rebalance_delay: span(0, 3_000),
                ..coordinator::GroupCoordinatorConfig::default()
            },
            connection_count_max: 1_000,
            connection_count_per_ip_max: 1_000,
            retention_check_interval: span(500, 5_000),
            scrub_bytes_per_second: 10 << 20,
            produce_validation: storage::ProduceValidation::default(),
            cleaner: Some(storage::CleanerConfig::default()),
            // Markers are removed by the second pass, which must fit into an outage.
            cleaner_interval: span(
                500,
                if self.workload == Workload::Transactional { 2_000 } else { 15_000 },
            ),
            recovery_point_checkpoint_interval: span(500, 10_000),
            log_start_checkpoint_interval: span(500, 10_000),
            high_watermark_checkpoint_interval: span(500, 10_000),
            flush_check_interval: span(500, 5_000),
            producer_expiration_check_interval: span(1_000, 10_000),
            metadata_snapshot: if self.has_snapshots {
                SnapshotPolicy { record_bytes_max: 4 << 10, interval_max: Some(span(2_000, 20_000)) }
            } else {
                SnapshotPolicy::default()
            },
            metadata_retention: RetentionPolicy { bytes_max: Some(16 << 10), ..RetentionPolicy::default() },
            metadata_segment_bytes: 8 << 10,
            metadata_idle_max: Some(span(500, 5_000)),
            cluster: self.cluster,
            ..NodeConfig::new(node_id, PathBuf::from(LOG_DIR))
        };

        if let Some(bytes) = self.pool_bytes {
            config.request_memory_bytes = bytes;
            config.memory.node_request_bytes = bytes;
            config.memory.login_request_bytes = bytes;
            config.memory.uncounted_bytes_max = UNCOUNTED_BYTES_MAX;
        }

        config.groups.consumer.session_timeout_max = CONSUMER_SESSION_TIMEOUT;
        let transactions = &mut config.transactions;
        transactions.topic_partition_count = TRANSACTIONS_PARTITIONS_COUNT;
        transactions.topic_replication_factor = self.replicas_count;
        transactions.topic_isr_min = self.isr_min.into();
        transactions.timeout_check_interval = span(100, 1_000);
        transactions.id_expiration = span(5_000, 60_000);
        transactions.id_expiration_check_interval = span(1_000, 10_000);
        config
    }
}
