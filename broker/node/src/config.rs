//! A node's static configuration, as plain values. `server` reads it from `server.properties`.

mod audit;
mod dynamic;
mod logging;
mod memory;
mod peer_domain;
mod remote;
mod security;
mod transport;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use model::NodeId;
pub use peer_domain::PeerDomain;

pub use self::audit::AuditConfig;
pub(crate) use self::dynamic::DynamicConfig;
pub use self::logging::Loggers;
pub use self::memory::MemoryConfig;
pub use self::remote::{RemoteConfig, RestoreConfig};
pub use self::security::{ClientTrust, ListenerSecurity, QuotaWindows, SecurityConfig};
pub use self::transport::TransportConfig;

/// The address of a controller listener.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ControllerAddress {
    /// A host name or an IP address.
    pub host: String,
    /// The port.
    pub port: u16,
}

impl std::fmt::Display for ControllerAddress {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { host, port } = self;
        if host.contains(':') { write!(f, "[{host}]:{port}") } else { write!(f, "{host}:{port}") }
    }
}

/// Who connects to a listener, and so which APIs it serves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ListenerRole {
    /// Clients and other brokers.
    Broker,
    /// Controllers, and tools given `--bootstrap-controller`.
    Controller,
}

/// A listener's encryption and authentication (`listener.security.protocol.map`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SecurityProtocol {
    /// Neither TLS nor SASL.
    #[default]
    Plaintext,
    /// TLS.
    Ssl,
    /// SASL without TLS.
    SaslPlaintext,
    /// SASL over TLS.
    SaslSsl,
}

impl SecurityProtocol {
    /// Kafka's numeric ID of the protocol.
    pub fn code(self) -> i16 {
        match self {
            SecurityProtocol::Plaintext => 0,
            SecurityProtocol::Ssl => 1,
            SecurityProtocol::SaslPlaintext => 2,
            SecurityProtocol::SaslSsl => 3,
        }
    }

    /// Its name in `security.protocol`.
    pub fn name(self) -> &'static str {
        match self {
            SecurityProtocol::Plaintext => "PLAINTEXT",
            SecurityProtocol::Ssl => "SSL",
            SecurityProtocol::SaslPlaintext => "SASL_PLAINTEXT",
            SecurityProtocol::SaslSsl => "SASL_SSL",
        }
    }

    /// Whether connections use TLS.
    pub fn has_tls(self) -> bool {
        matches!(self, Self::Ssl | Self::SaslSsl)
    }

    /// Whether clients must log in.
    pub fn has_sasl(self) -> bool {
        matches!(self, Self::SaslPlaintext | Self::SaslSsl)
    }
}

/// A listener's bind address and advertised address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListenerConfig {
    /// The listener's name, upper case.
    pub name: String,
    /// Broker or controller.
    pub role: ListenerRole,
    /// Its security protocol. The environment holds the certificates.
    pub security_protocol: SecurityProtocol,
    /// The host to bind; empty for all addresses.
    pub host: String,
    /// The port to bind; 0 for any free port.
    pub port: u16,
    /// The advertised host; never empty.
    pub advertised_host: String,
    /// The advertised port; 0 for the bound one.
    pub advertised_port: u16,
}

/// Settings for quorum membership, heartbeats and replication.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClusterConfig {
    /// `controller.quorum.auto.join.enable`: whether a controller makes itself a voter.
    pub joins_quorum: bool,
    /// The quorum's election and fetch timeouts.
    pub quorum_timeouts: quorum::Timeouts,
    /// How long a broker may miss heartbeats before the controller fences it.
    pub broker_session_timeout: Duration,
    /// How often a broker sends a heartbeat.
    pub broker_heartbeat_interval: Duration,
    /// How long a follower may lag before it is removed from the ISR.
    pub replica_lag_max: Duration,
    /// `replica.fetch.wait.max.ms`: how long a leader may wait for new records.
    pub replica_fetch_wait_max: Duration,
    /// `replica.fetch.min.bytes`.
    pub replica_fetch_bytes_min: i32,
    /// `replica.fetch.backoff.ms`: how long a follower waits after a failure.
    pub replica_fetch_backoff: Duration,
    /// `replica.socket.timeout.ms`, which exceeds the wait for records.
    pub replica_fetch_timeout: Duration,
    /// `socket.connection.setup.timeout.ms`, for connections to brokers.
    pub connect_timeout: Duration,
    /// `controller.quorum.request.timeout.ms`, which exceeds the wait of the quorum's fetches.
    pub quorum_request_timeout: Duration,
    /// `controlled.shutdown.enable`.
    pub has_controlled_shutdown: bool,
}

impl Default for ClusterConfig {
    /// Kafka's defaults.
    fn default() -> Self {
        Self {
            joins_quorum: false,
            quorum_timeouts: quorum::Timeouts::default(),
            broker_session_timeout: Duration::from_secs(9),
            broker_heartbeat_interval: Duration::from_secs(2),
            replica_lag_max: Duration::from_secs(30),
            replica_fetch_wait_max: Duration::from_millis(500),
            replica_fetch_bytes_min: 1,
            replica_fetch_backoff: Duration::from_secs(1),
            replica_fetch_timeout: Duration::from_secs(30),
            connect_timeout: Duration::from_secs(10),
            quorum_request_timeout: Duration::from_secs(2),
            has_controlled_shutdown: true,
        }
    }
}

/// The complete static configuration of a node. Each field names its Kafka config key.
#[derive(Clone, Debug)]
pub struct NodeConfig {
    /// `node.id`.
    pub node_id: NodeId,
    /// `broker.rack`.
    pub rack: Option<String>,
    /// Whether a consumer is sent to a follower in its rack (KIP-392): `replica.selector.class` is Kafka's
    /// `RackAwareReplicaSelector`.
    pub has_rack_aware_replica_selector: bool,
    /// `listeners`, with `advertised.listeners`.
    pub listeners: Vec<ListenerConfig>,
    /// By a listener's name, a second port on which it accepts connections. That port is not advertised.
    pub extra_ports: BTreeMap<String, u16>,
    /// `inter.broker.listener.name`.
    pub inter_broker_listener: String,
    /// `ottla.replication.by.inter.broker.listener.only`: whether replica fetches on other listeners are rejected. A
    /// client that poses as a caught-up follower could get records committed that only the leader has.
    pub restricts_replica_fetches: bool,
    /// `replica.fetch.max.bytes`, at least 1.
    pub replica_fetch_bytes_max: i32,
    /// `ottla.peer.domain`.
    pub peer_domain: PeerDomain,
    /// The first of `controller.listener.names`: the listener for requests to controllers.
    pub controller_listener: String,
    /// `log.dirs`: at least one. The first also holds the metadata log.
    pub log_dirs: Vec<PathBuf>,
    /// The directory in which relative paths begin.
    pub working_dir: PathBuf,
    /// `ottla.log.dir.reserved.bytes`: the free space of each log directory that records may not use; `None` derives it
    /// from the size of the volume.
    pub log_dir_reserve_bytes: Option<u64>,
    /// The keys of `server.properties` as given, for DescribeConfigs and as defaults of topics.
    pub static_config: BTreeMap<String, String>,
    /// `auto.create.topics.enable`.
    pub auto_create_topics: bool,
    /// `delete.topic.enable`.
    pub delete_topics: bool,
    /// `num.partitions`, if this node sets it. Otherwise the controller's applies to auto-created topics.
    pub partition_count_default: Option<i32>,
    /// `default.replication.factor`, likewise.
    pub replication_factor_default: Option<i16>,
    /// `offsets.topic.num.partitions`.
    pub offsets_topic_partition_count: i32,
    /// `offsets.topic.replication.factor`.
    pub offsets_topic_replication_factor: i16,
    /// `offsets.topic.segment.bytes`.
    pub offsets_topic_segment_bytes: i32,
    /// `offsets.topic.compression.codec`.
    pub offsets_topic_compression: records::Compression,
    /// `offsets.commit.timeout.ms`: how long the in-sync replicas may take to fetch a group coordinator's records.
    pub offsets_commit_timeout: Duration,
    /// `max.request.partition.size.limit`: the most partitions in a DescribeTopicPartitions response.
    pub described_partition_count_max: usize,
    /// Group and offset settings.
    pub groups: coordinator::GroupCoordinatorConfig,
    /// Transaction settings.
    pub transactions: transactions::TransactionConfig,
    /// `socket.request.max.bytes`.
    pub request_bytes_max: usize,
    /// `queued.max.request.bytes`: the memory for the requests of all connections; -1 means
    /// [`REQUEST_MEMORY_BYTES_DEFAULT`].
    pub request_memory_bytes: usize,
    /// `fetch.max.bytes`.
    pub fetch_bytes_max: i32,
    /// `max.incremental.fetch.session.cache.slots`.
    pub fetch_session_slots: usize,
    /// The maximum number of open log files.
    pub log_file_count_max: usize,
    /// `max.connections`, over all listeners.
    pub connection_count_max: usize,
    /// The file descriptors for connections, which a dynamic `max.connections` cannot exceed.
    pub socket_count_max: usize,
    /// `max.connections.per.ip`.
    pub connection_count_per_ip_max: usize,
    /// `connections.max.idle.ms`.
    pub connection_idle_max: Duration,
    /// `request.timeout.ms`: also the time within which a client must read a response.
    pub request_timeout: Duration,
    /// `log.retention.check.interval.ms`.
    pub retention_check_interval: Duration,
    /// `log.initial.task.delay.ms`, if it is set: the time until the first retention check.
    pub first_retention_delay: Option<Duration>,
    /// `ottla.log.check.max.bytes.per.second`: the rate at which segments from before the last start are scrubbed; 0
    /// disables scrubbing.
    pub scrub_bytes_per_second: u64,
    /// `ottla.produce.validation`.
    pub produce_validation: storage::ProduceValidation,
    /// The log cleaner's settings; `None` if `log.cleaner.enable` is false.
    pub cleaner: Option<storage::CleanerConfig>,
    /// `log.cleaner.backoff.ms`: how often the cleaner checks for logs to compact.
    pub cleaner_interval: Duration,
    /// `log.flush.offset.checkpoint.interval.ms`.
    pub recovery_point_checkpoint_interval: Duration,
    /// `log.flush.start.offset.checkpoint.interval.ms`.
    pub log_start_checkpoint_interval: Duration,
    /// `replica.high.watermark.checkpoint.interval.ms`.
    pub high_watermark_checkpoint_interval: Duration,
    /// `log.flush.scheduler.interval.ms`, at most: how often `flush.ms` is checked.
    pub flush_check_interval: Duration,
    /// `producer.id.expiration.check.interval.ms`.
    pub producer_expiration_check_interval: Duration,
    /// How many logs are opened at the same time, in all log directories together.
    pub recovery_concurrency: usize,
    /// The number of worker threads.
    pub worker_count: usize,
    /// `metadata.log.max.record.bytes.between.snapshots` and `metadata.log.max.snapshot.interval.ms`.
    pub metadata_snapshot: quorum::SnapshotPolicy,
    /// `metadata.max.retention.bytes` and `metadata.max.retention.ms`.
    pub metadata_retention: quorum::RetentionPolicy,
    /// `metadata.log.segment.bytes`.
    pub metadata_segment_bytes: u32,
    /// `metadata.log.segment.ms`.
    pub metadata_segment_ms: i64,
    /// `metadata.max.idle.interval.ms`: the idle time after which the active controller writes a no-op record.
    pub metadata_idle_max: Option<Duration>,
    /// `controller.quorum.voters`: the voters when the directory was formatted for static voters.
    pub static_voters: BTreeMap<NodeId, ControllerAddress>,
    /// `controller.quorum.bootstrap.servers`: the controllers through which this node discovers the quorum.
    pub bootstrap_controllers: Vec<ControllerAddress>,
    /// Quorum, heartbeat and replication settings.
    pub cluster: ClusterConfig,
    /// Authentication, authorization and quotas.
    pub security: SecurityConfig,
    /// `None` without a bucket.
    pub remote: Option<RemoteConfig>,
    /// `None` without `ottla.transport.enable`.
    pub transport: Option<TransportConfig>,
    /// The limits that follow from the memory limit.
    pub memory: MemoryConfig,
    /// The log levels, which change at run time.
    pub loggers: Loggers,
    /// The audit log.
    pub audit: AuditConfig,
}

/// The request memory if `queued.max.request.bytes` is not set. Half is for small requests, and the other half fits one
/// request of the maximum size.
pub const REQUEST_MEMORY_BYTES_DEFAULT: usize = 2 * 104_857_600;

/// The default maximum number of open log files, if the file descriptor limit allows it.
pub const LOG_FILE_COUNT_MAX_DEFAULT: usize = storage::OPEN_FILE_COUNT_MAX_DEFAULT;

/// File descriptors reserved for listeners, HTTP and short-lived files.
const OTHER_HANDLE_COUNT: usize = 128;

impl NodeConfig {
    /// The name by which clients know a log directory: its absolute path, without a trailing slash.
    pub(crate) fn log_dir_name(&self, path: &std::path::Path) -> String {
        self.working_dir.join(path).components().collect::<PathBuf>().display().to_string()
    }

    /// Kafka's defaults for a node that keeps its data in `log_dir`; without listeners.
    pub fn new(node_id: NodeId, log_dir: PathBuf) -> Self {
        let second = Duration::from_secs(1);
        let minute = Duration::from_secs(60);
        Self {
            node_id,
            rack: None,
            has_rack_aware_replica_selector: false,
            listeners: Vec::new(),
            extra_ports: BTreeMap::new(),
            inter_broker_listener: "PLAINTEXT".to_owned(),
            restricts_replica_fetches: false,
            replica_fetch_bytes_max: 1 << 20,
            peer_domain: PeerDomain::default(),
            controller_listener: "CONTROLLER".to_owned(),
            log_dirs: vec![log_dir],
            working_dir: PathBuf::from("/"),
            log_dir_reserve_bytes: None,
            static_config: BTreeMap::new(),
            auto_create_topics: true,
            delete_topics: true,
            partition_count_default: None,
            replication_factor_default: None,
            offsets_topic_partition_count: 50,
            offsets_topic_replication_factor: 3,
            offsets_topic_segment_bytes: 100 << 20,
            offsets_topic_compression: records::Compression::None,
            offsets_commit_timeout: 5 * second,
            described_partition_count_max: 2000,
            groups: coordinator::GroupCoordinatorConfig::default(),
            transactions: transactions::TransactionConfig::default(),
            request_bytes_max: 100 << 20,
            request_memory_bytes: REQUEST_MEMORY_BYTES_DEFAULT,
            fetch_bytes_max: 55 << 20,
            fetch_session_slots: 1000,
            log_file_count_max: LOG_FILE_COUNT_MAX_DEFAULT,
            connection_count_max: i32::MAX as usize,
            socket_count_max: usize::MAX,
            connection_count_per_ip_max: i32::MAX as usize,
            connection_idle_max: 10 * minute,
            request_timeout: 30 * second,
            retention_check_interval: 5 * minute,
            first_retention_delay: None,
            scrub_bytes_per_second: 10 << 20,
            produce_validation: storage::ProduceValidation::default(),
            cleaner: Some(storage::CleanerConfig::default()),
            cleaner_interval: 15 * second,
            recovery_point_checkpoint_interval: minute,
            log_start_checkpoint_interval: minute,
            high_watermark_checkpoint_interval: 5 * second,
            flush_check_interval: second,
            producer_expiration_check_interval: 10 * minute,
            recovery_concurrency: 2,
            worker_count: 1,
            metadata_snapshot: quorum::SnapshotPolicy::default(),
            metadata_retention: quorum::RetentionPolicy::default(),
            metadata_segment_bytes: 1 << 30,
            metadata_segment_ms: storage::LogConfig::default().segment_ms,
            metadata_idle_max: Some(second / 2),
            static_voters: BTreeMap::from([(node_id, ControllerAddress::default())]),
            bootstrap_controllers: Vec::new(),
            cluster: ClusterConfig::default(),
            remote: None,
            transport: None,
            security: SecurityConfig::default(),
            memory: MemoryConfig::default(),
            loggers: Loggers::default(),
            audit: AuditConfig::default(),
        }
    }

    /// Whether the node has a role (`process.roles`), which follows from its listeners.
    pub fn has_role(&self, role: ListenerRole) -> bool {
        self.listeners.iter().any(|listener| listener.role == role)
    }

    /// Divides the process's file descriptor limit: logs get up to half and connections the rest, so that clients cannot
    /// starve the logs.
    pub fn budget_file_descriptors(&mut self, handle_count_max: usize) {
        let shared = handle_count_max.saturating_sub(OTHER_HANDLE_COUNT);
        self.log_file_count_max = self.log_file_count_max.min(shared / 2).max(1);
        self.socket_count_max = shared.saturating_sub(self.log_file_count_max).max(1);
        self.connection_count_max = self.connection_count_max.clamp(1, self.socket_count_max);
    }
}
