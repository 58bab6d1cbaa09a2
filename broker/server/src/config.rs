//! Converts the entries of `server.properties` to a node's configuration.
//!
//! Every key and value is validated against the table in `controller::config` before any is read, and the error lists all
//! unknown keys and invalid values. An unsupported setting that would be unsafe to ignore is an error; other known keys
//! without an effect cause a warning or a notice.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use ::security::audit::{self, AuditPolicy};
use controller::config::{BrokerSetting, SettingValue, broker_settings};
use coordinator::{Assignor, ConsumerGroupConfig, GroupCoordinatorConfig};
use env::machine::{BufferSize, SocketSizes};
use model::NodeId;
use model::node_properties::{self, Directories, HostAndPort};
use node::{LOG_FILE_COUNT_MAX_DEFAULT, ListenerRole, NodeConfig, REQUEST_MEMORY_BYTES_DEFAULT};

use crate::properties::Properties;

mod entries;
mod extra_ports;
mod keys;
mod listeners;
mod memory;
mod quorum_keys;
mod remote;
mod security;
#[cfg(test)]
mod tests;
mod transport;
mod unknown_keys;
mod workers;

pub use self::security::SecuritySources;
pub use controller::config::{applies_at_run_time, has_effect, topic_key_has_effect};
pub use keys::{OWN_KEYS, OwnKey, UNSUPPORTED, check_value, is_known};
pub use memory::MemoryBudget;
pub use model::properties::ConfigError;

use entries::Entries;
use listeners::Listeners;

/// The maximum interval between checks of `flush.ms`.
const FLUSH_CHECK_INTERVAL_MAX: Duration = Duration::from_secs(1);

/// The parsed configuration.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The node's configuration.
    pub node: NodeConfig,
    /// The files and endpoints behind the node's security settings.
    pub security: SecuritySources,
    /// `ottla.http.listener`.
    pub http_listener: Option<HttpListener>,
    /// `ottla.advertised.listeners.reload`.
    pub reloads_advertised_listeners: bool,
    /// `None` without a memory limit.
    pub memory: Option<MemoryBudget>,
    /// The sizes of the kernel's buffers.
    pub sockets: SocketSizes,
    /// `ottla.audit.file`.
    pub audit_file: Option<PathBuf>,
    /// Warnings and notices to log at startup.
    pub remarks: Vec<Remark>,
}

/// Where the HTTP endpoint listens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HttpListener {
    /// A host name, an address, or empty for all interfaces.
    pub host: String,
    /// The port; 0 selects any free port.
    pub port: u16,
}

impl fmt::Display for HttpListener {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.host, self.port)
    }
}

/// A non-fatal finding about a configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Remark {
    /// A setting may not do what the user expects.
    Warning(String),
    /// A setting is ignored, harmlessly.
    Notice(String),
}

impl Settings {
    /// Reads a configuration for a process whose cgroup has no memory limit.
    ///
    /// # Errors
    /// If it is invalid or enables an unsupported feature.
    pub fn from_properties(properties: &Properties) -> Result<Self, ConfigError> {
        Self::under_limit(properties, None)
    }

    /// Reads a configuration whose defaults follow from the memory limit of the process's cgroup.
    ///
    /// # Errors
    /// If it is invalid or enables an unsupported feature.
    pub fn under_limit(properties: &Properties, cgroup_bytes: Option<u64>) -> Result<Self, ConfigError> {
        Self::from_process(properties, cgroup_bytes, None)
    }

    /// Like [`Self::under_limit`], with a JAAS file for the SASL listeners that have no `sasl.jaas.config`.
    ///
    /// # Errors
    /// If it is invalid or enables an unsupported feature.
    pub fn from_process(
        properties: &Properties,
        cgroup_bytes: Option<u64>,
        jaas_file: Option<credentials::JaasFile>,
    ) -> Result<Self, ConfigError> {
        let mut remarks = keys::check(properties)?;
        let mut entries = Entries { jaas_file, ..Entries::new(properties) };
        let memory = MemoryBudget::read(&entries, cgroup_bytes)?;
        entries.defaults = memory.map(|budget| budget.defaults(&entries)).unwrap_or_default();
        entries.reject_unsupported()?;

        let remote = remote::read(&entries, memory, &mut remarks)?;
        let node_id = node_properties::node_id(properties)?;
        let http_listener = match entries.own_text(keys::HTTP_LISTENER) {
            "" => None,
            text => {
                let HostAndPort { host, port } = HostAndPort::parse(text).ok_or_else(|| {
                    entries.error(keys::HTTP_LISTENER, "ottla.http.listener must be host:port, or empty")
                })?;
                Some(HttpListener { host, port })
            }
        };

        let only_role = listeners::only_role(&entries)?;
        let listeners = listeners::read(&entries, only_role, listeners::local_host_name)?;
        let (config, security) = security::read(&entries, &listeners, &mut remarks)?;
        let mut node = node_config(&entries, node_id, only_role, listeners, config, memory)?;
        node.transport = transport::read(&entries, remote.as_ref(), memory, &mut remarks)?;
        node.remote = remote;
        if entries.is_given("queued.max.request.bytes") && !entries.has_default("queued.max.request.bytes") {
            node.memory.arriving_request_bytes =
                node.memory.arriving_request_bytes.min(node.request_memory_bytes / 4);
        }

        remarks.extend(memory.and_then(|budget| budget.check(&entries, &node)));
        remarks.extend(consumer_group_warnings(&entries));
        let reloads_advertised_listeners = entries.own_boolean(keys::RELOAD_ADVERTISED)?;
        Ok(Self {
            node,
            memory,
            security,
            http_listener,
            reloads_advertised_listeners,
            sockets: socket_sizes(&entries),
            audit_file: Some(entries.own_text(audit::FILE_KEY).trim())
                .filter(|path| !path.is_empty())
                .map(PathBuf::from),
            remarks,
        })
    }
}

fn node_config(
    entries: &Entries<'_>,
    node_id: NodeId,
    only_role: Option<ListenerRole>,
    listeners: Listeners,
    security: node::SecurityConfig,
    budget: Option<MemoryBudget>,
) -> Result<NodeConfig, ConfigError> {
    const INITIAL_DELAY: &str = broker_settings::LOG_INITIAL_TASK_DELAY_MS.name();
    // The controller reads this key itself, so it is only validated here.
    entries.own_boolean(controller::IGNORE_CASE_KEY)?;

    let bootstrap_controllers = quorum_keys::bootstrap_controllers(entries)?;
    let request_bytes_max = entries.get(broker_settings::SOCKET_REQUEST_MAX_BYTES) as usize;
    Ok(NodeConfig {
        node_id,
        rack: entries.get(broker_settings::BROKER_RACK).filter(|rack| !rack.is_empty()),
        has_rack_aware_replica_selector: has_rack_aware_replica_selector(entries)?,
        extra_ports: extra_ports::read(entries, &listeners.own)?,
        listeners: listeners.own,
        inter_broker_listener: listeners.inter_broker,
        restricts_replica_fetches: entries.own_boolean(keys::REPLICATION_ONLY)?,
        replica_fetch_bytes_max: entries.get(broker_settings::REPLICA_FETCH_MAX_BYTES).max(1),
        peer_domain: node::PeerDomain::new(entries.own_text(keys::PEER_DOMAIN)),
        controller_listener: listeners.controller,
        log_dirs: log_dirs(entries.properties)?,
        // Without one, a relative log directory cannot be opened either, which is reported later.
        working_dir: std::env::current_dir().unwrap_or_default(),
        static_config: static_config(entries),
        auto_create_topics: entries.get(broker_settings::AUTO_CREATE_TOPICS_ENABLE),
        delete_topics: entries.get(broker_settings::DELETE_TOPIC_ENABLE),
        partition_count_default: entries
            .is_given("num.partitions")
            .then(|| entries.get(broker_settings::NUM_PARTITIONS)),
        replication_factor_default: entries
            .is_given("default.replication.factor")
            .then_some(replication_factor(entries, broker_settings::DEFAULT_REPLICATION_FACTOR)?),
        offsets_topic_partition_count: entries.get(broker_settings::OFFSETS_TOPIC_NUM_PARTITIONS),
        offsets_topic_replication_factor: replication_factor(
            entries,
            broker_settings::OFFSETS_TOPIC_REPLICATION_FACTOR,
        )?,
        offsets_topic_segment_bytes: entries.get(broker_settings::OFFSETS_TOPIC_SEGMENT_BYTES),
        offsets_topic_compression: u8::try_from(
            entries.get(broker_settings::OFFSETS_TOPIC_COMPRESSION_CODEC),
        )
        .ok()
        .and_then(records::Compression::from_id)
        .unwrap_or(records::Compression::None),
        offsets_commit_timeout: entries.millis(broker_settings::OFFSETS_COMMIT_TIMEOUT_MS)?,
        described_partition_count_max: entries.get(broker_settings::MAX_REQUEST_PARTITION_SIZE_LIMIT)
            as usize,
        groups: group_config(entries)?,
        transactions: transaction_config(entries)?,
        request_bytes_max,
        request_memory_bytes: request_memory_bytes(entries, request_bytes_max)?.max(request_bytes_max),
        fetch_bytes_max: entries.get(broker_settings::FETCH_MAX_BYTES),
        fetch_session_slots: entries.get(broker_settings::MAX_INCREMENTAL_FETCH_SESSION_CACHE_SLOTS) as usize,
        log_file_count_max: LOG_FILE_COUNT_MAX_DEFAULT,
        connection_count_max: entries.get(broker_settings::MAX_CONNECTIONS) as usize,
        socket_count_max: usize::MAX,
        connection_count_per_ip_max: connection_count_per_ip_max(entries)?,
        connection_idle_max: entries.millis_or_never(broker_settings::CONNECTIONS_MAX_IDLE_MS),
        request_timeout: entries.millis(broker_settings::REQUEST_TIMEOUT_MS)?,
        retention_check_interval: entries.millis(broker_settings::LOG_RETENTION_CHECK_INTERVAL_MS)?,
        first_retention_delay: entries
            .is_given(INITIAL_DELAY)
            .then_some(entries.millis(broker_settings::LOG_INITIAL_TASK_DELAY_MS)?),
        log_dir_reserve_bytes: log_dir_reserve_bytes(entries)?,
        scrub_bytes_per_second: scrub_bytes_per_second(entries)?,
        produce_validation: produce_validation(entries)?,
        cleaner: entries.get(broker_settings::LOG_CLEANER_ENABLE).then(|| storage::CleanerConfig {
            key_bytes_max: u64::try_from(entries.long(broker_settings::LOG_CLEANER_DEDUPE_BUFFER_SIZE))
                .unwrap_or(0),
            io_bytes_per_second_max: entries.get(broker_settings::LOG_CLEANER_IO_MAX_BYTES_PER_SECOND),
        }),
        cleaner_interval: entries.millis(broker_settings::LOG_CLEANER_BACKOFF_MS)?,
        recovery_point_checkpoint_interval: entries
            .millis(broker_settings::LOG_FLUSH_OFFSET_CHECKPOINT_INTERVAL_MS)?,
        log_start_checkpoint_interval: entries
            .millis(broker_settings::LOG_FLUSH_START_OFFSET_CHECKPOINT_INTERVAL_MS)?,
        high_watermark_checkpoint_interval: entries
            .millis(broker_settings::REPLICA_HIGH_WATERMARK_CHECKPOINT_INTERVAL_MS)?,
        flush_check_interval: entries
            .millis(broker_settings::LOG_FLUSH_SCHEDULER_INTERVAL_MS)?
            .min(FLUSH_CHECK_INTERVAL_MAX),
        producer_expiration_check_interval: entries
            .millis(broker_settings::PRODUCER_ID_EXPIRATION_CHECK_INTERVAL_MS)?,
        // `Settings::divide_work` sets it.
        worker_count: 1,
        recovery_concurrency: entries.get(broker_settings::NUM_RECOVERY_THREADS_PER_DATA_DIR) as usize,
        metadata_snapshot: quorum_keys::snapshot_policy(entries),
        metadata_retention: quorum_keys::retention_policy(entries),
        metadata_segment_bytes: quorum_keys::segment_bytes(entries)?,
        metadata_segment_ms: entries.long(broker_settings::METADATA_LOG_SEGMENT_MS).max(1),
        metadata_idle_max: Some(entries.millis(broker_settings::METADATA_MAX_IDLE_INTERVAL_MS)?)
            .filter(|max| !max.is_zero()),
        static_voters: quorum_keys::static_voters(entries, node_id, only_role, &bootstrap_controllers)?,
        bootstrap_controllers,
        cluster: quorum_keys::cluster(entries)?,
        security,
        memory: memory::node_limits(entries, budget),
        remote: None,
        transport: None,
        loggers: node::Loggers::default(),
        audit: node::AuditConfig { policy: audit_policy(entries)?, sink: None },
    })
}

fn audit_policy(entries: &Entries<'_>) -> Result<AuditPolicy, ConfigError> {
    AuditPolicy::read(&|key| entries.given_text(key)).map_err(|error| entries.error(error.key, error.message))
}

fn produce_validation(entries: &Entries<'_>) -> Result<storage::ProduceValidation, ConfigError> {
    let key = keys::PRODUCE_VALIDATION;
    match entries.own_text(key) {
        "records" => Ok(storage::ProduceValidation::Records),
        "header" => Ok(storage::ProduceValidation::Header),
        value => Err(entries.error(key, format!("{key} must be records or header, not '{value}'"))),
    }
}

fn log_dir_reserve_bytes(entries: &Entries<'_>) -> Result<Option<u64>, ConfigError> {
    let key = keys::LOG_DIR_RESERVE;
    let value = entries.own_text(key);
    let parsed = (!value.is_empty()).then(|| value.parse()).transpose();
    parsed.map_err(|_| entries.error(key, format!("{key} must be a number of bytes or empty, not '{value}'")))
}

fn scrub_bytes_per_second(entries: &Entries<'_>) -> Result<u64, ConfigError> {
    let key = keys::LOG_CHECK_BYTES;
    let value = entries.own_text(key);
    value.parse().map_err(|_| entries.error(key, format!("{key} must be a number of bytes, not '{value}'")))
}

/// `replica.selector.class`; only Kafka's built-in rack-aware selector is supported.
fn has_rack_aware_replica_selector(entries: &Entries<'_>) -> Result<bool, ConfigError> {
    const RACK_AWARE: &str = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
    let key = broker_settings::REPLICA_SELECTOR_CLASS.name();
    match entries.get(broker_settings::REPLICA_SELECTOR_CLASS).as_deref() {
        None | Some("") => Ok(false),
        Some(RACK_AWARE) => Ok(true),
        Some(_) => Err(entries.error(key, format!("{key} must be {RACK_AWARE}, or not set"))),
    }
}

/// The log directories, starting with the one that holds the metadata log.
fn log_dirs(properties: &Properties) -> Result<Vec<PathBuf>, ConfigError> {
    let directories = Directories::read(properties)?.find_kafkas_spelling(Path::exists);
    directories.check_supported(properties, node_properties::roles(properties)?)?;
    Ok(directories.all)
}

/// The keys as given. Kafka fills in `node.id` and `broker.id` from each other.
fn static_config(entries: &Entries<'_>) -> BTreeMap<String, String> {
    let mut config = entries.given();
    // The node has this key as a `TokenKey`, which cannot be printed.
    config.entry("delegation.token.secret.key".to_owned()).and_modify(|key| *key = "[hidden]".to_owned());
    for (key, other) in [("node.id", "broker.id"), ("broker.id", "node.id")] {
        if let (None, Some(id)) = (config.get(key), config.get(other).cloned()) {
            config.insert(key.to_owned(), id);
        }
    }
    config
}

fn replication_factor<T: SettingValue + Into<i64>>(
    entries: &Entries<'_>,
    key: BrokerSetting<T>,
) -> Result<i16, ConfigError> {
    let factor = entries.long(key);
    i16::try_from(factor)
        .map_err(|_| entries.error(key.name(), format!("{key} must be at most {}", i16::MAX)))
}

fn transaction_config(entries: &Entries<'_>) -> Result<transactions::TransactionConfig, ConfigError> {
    Ok(transactions::TransactionConfig {
        timeout_max_ms: entries.get(broker_settings::TRANSACTION_MAX_TIMEOUT_MS),
        timeout_check_interval: entries
            .millis(broker_settings::TRANSACTION_ABORT_TIMED_OUT_TRANSACTION_CLEANUP_INTERVAL_MS)?,
        id_expiration: entries.millis(broker_settings::TRANSACTIONAL_ID_EXPIRATION_MS)?,
        id_expiration_check_interval: entries
            .millis(broker_settings::TRANSACTION_REMOVE_EXPIRED_TRANSACTION_CLEANUP_INTERVAL_MS)?,
        add_partitions_backoff: entries.millis(broker_settings::ADD_PARTITIONS_TO_TXN_RETRY_BACKOFF_MS)?,
        completion_wait_max: entries.millis(broker_settings::ADD_PARTITIONS_TO_TXN_RETRY_BACKOFF_MAX_MS)?,
        topic_partition_count: entries.get(broker_settings::TRANSACTION_STATE_LOG_NUM_PARTITIONS),
        topic_replication_factor: replication_factor(
            entries,
            broker_settings::TRANSACTION_STATE_LOG_REPLICATION_FACTOR,
        )?,
        topic_isr_min: entries.get(broker_settings::TRANSACTION_STATE_LOG_MIN_ISR),
        topic_segment_bytes: entries.get(broker_settings::TRANSACTION_STATE_LOG_SEGMENT_BYTES),
    })
}

fn group_config(entries: &Entries<'_>) -> Result<GroupCoordinatorConfig, ConfigError> {
    Ok(GroupCoordinatorConfig {
        group_min_session_timeout_ms: entries.get(broker_settings::GROUP_MIN_SESSION_TIMEOUT_MS),
        group_max_session_timeout_ms: entries.get(broker_settings::GROUP_MAX_SESSION_TIMEOUT_MS),
        group_max_size: entries.get(broker_settings::GROUP_MAX_SIZE) as usize,
        group_initial_rebalance_delay: entries.millis(broker_settings::GROUP_INITIAL_REBALANCE_DELAY_MS)?,
        offset_metadata_bytes_max: usize::try_from(entries.get(broker_settings::OFFSET_METADATA_MAX_BYTES))
            .unwrap_or(0),
        offsets_retention: Duration::from_secs(
            entries.long(broker_settings::OFFSETS_RETENTION_MINUTES) as u64 * 60,
        ),
        offsets_retention_check_interval: entries
            .millis(broker_settings::OFFSETS_RETENTION_CHECK_INTERVAL_MS)?,
        consumer: consumer_group_config(entries)?,
    })
}

const ASSIGNORS: &str = broker_settings::GROUP_CONSUMER_ASSIGNORS.name();
const CONSUMER_SESSION: &str = broker_settings::GROUP_CONSUMER_SESSION_TIMEOUT_MS.name();
const CONSUMER_HEARTBEAT: &str = broker_settings::GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS.name();

/// These are not errors, because a node must keep starting with values that an earlier release ignored.
fn consumer_group_warnings(entries: &Entries<'_>) -> Vec<Remark> {
    let mut warnings = Vec::new();
    for name in entries
        .get(broker_settings::GROUP_CONSUMER_ASSIGNORS)
        .iter()
        .filter(|name| Assignor::named(name).is_none())
    {
        warnings.push(format!(
            "{ASSIGNORS} lists the custom assignor {name}, which is ignored; use uniform or range"
        ));
    }

    if entries.get(broker_settings::GROUP_CONSUMER_SESSION_TIMEOUT_MS)
        <= entries.get(broker_settings::GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS)
    {
        warnings.push(format!(
            "{CONSUMER_HEARTBEAT} must be less than {CONSUMER_SESSION}, or a third of the session timeout is used"
        ));
    }

    warnings.into_iter().map(Remark::Warning).collect()
}

fn consumer_group_config(entries: &Entries<'_>) -> Result<ConsumerGroupConfig, ConfigError> {
    let names = entries.get(broker_settings::GROUP_CONSUMER_ASSIGNORS);
    let mut assignors: Vec<Assignor> = names.iter().filter_map(|name| Assignor::named(name)).collect();
    if assignors.is_empty() {
        assignors = ConsumerGroupConfig::default().assignors;
    }

    let policy = entries.get(broker_settings::GROUP_CONSUMER_MIGRATION_POLICY).to_lowercase();
    Ok(ConsumerGroupConfig {
        is_enabled: entries
            .get(broker_settings::GROUP_COORDINATOR_REBALANCE_PROTOCOLS)
            .iter()
            .any(|name| name == "consumer"),
        assignors,
        max_size: entries.get(broker_settings::GROUP_CONSUMER_MAX_SIZE) as usize,
        session_timeout_max: entries
            .millis(broker_settings::GROUP_CONSUMER_MAX_SESSION_TIMEOUT_MS)?
            .max(entries.millis(broker_settings::GROUP_CONSUMER_SESSION_TIMEOUT_MS)?),
        allows_upgrade: matches!(policy.as_str(), "upgrade" | "bidirectional"),
        allows_downgrade: matches!(policy.as_str(), "downgrade" | "bidirectional"),
        regex_refresh_interval: entries.millis(broker_settings::GROUP_CONSUMER_REGEX_REFRESH_INTERVAL_MS)?,
    })
}

/// `queued.max.request.bytes`. A default limit applies if it is not positive.
fn request_memory_bytes(entries: &Entries<'_>, request_bytes_max: usize) -> Result<usize, ConfigError> {
    let key = memory::REQUEST_POOL;
    let derived = entries.defaults.get(key).and_then(|bytes| bytes.parse().ok());
    match usize::try_from(entries.long(broker_settings::QUEUED_MAX_REQUEST_BYTES)) {
        Err(_) | Ok(0) => Ok(derived.unwrap_or(REQUEST_MEMORY_BYTES_DEFAULT)),
        Ok(bytes) if entries.is_given(key) && bytes < request_bytes_max => Err(entries
            .error(key, format!("{key} must be at least socket.request.max.bytes={request_bytes_max}"))),
        Ok(bytes) => Ok(bytes),
    }
}

fn connection_count_per_ip_max(entries: &Entries<'_>) -> Result<usize, ConfigError> {
    let key = broker_settings::MAX_CONNECTIONS_PER_IP.name();
    let overrides_key = broker_settings::MAX_CONNECTIONS_PER_IP_OVERRIDES.name();
    let overrides = controller::config::connection_overrides(
        &entries.get(broker_settings::MAX_CONNECTIONS_PER_IP_OVERRIDES),
    );
    let overrides = overrides.ok_or_else(|| {
        entries.error(overrides_key, format!("{overrides_key} must be a list of address:count pairs"))
    })?;
    match entries.get(broker_settings::MAX_CONNECTIONS_PER_IP) {
        0 if overrides.is_empty() => Err(entries
            .error(key, "max.connections.per.ip=0 would reject every connection; set it to at least 1")),
        count => Ok(count as usize),
    }
}

/// Kafka's sample file sets the defaults, which are smaller than what the system chooses under load.
fn socket_sizes(entries: &Entries<'_>) -> SocketSizes {
    let configured = |key: BrokerSetting<i32>| {
        usize::try_from(entries.get(key)).ok().filter(|size| *size > 0 && !entries.has_default(key.name()))
    };
    let buffer = |key| match configured(key) {
        Some(bytes) => BufferSize::Fixed(bytes),
        None if entries.get(key) == -1 => BufferSize::Adaptive,
        None => BufferSize::Default,
    };

    SocketSizes {
        receive: buffer(broker_settings::SOCKET_RECEIVE_BUFFER_BYTES),
        send: buffer(broker_settings::SOCKET_SEND_BUFFER_BYTES),
        outgoing_receive: buffer(broker_settings::REPLICA_SOCKET_RECEIVE_BUFFER_BYTES),
        backlog: configured(broker_settings::SOCKET_LISTEN_BACKLOG_SIZE),
    }
}
