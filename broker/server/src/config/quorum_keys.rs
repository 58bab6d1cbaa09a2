//! The keys of the metadata quorum, its log, and the timeouts between nodes.

use std::collections::BTreeMap;
use std::time::Duration;

use controller::config::broker_settings;
use model::NodeId;
use node::{ClusterConfig, ControllerAddress, ListenerRole};
use quorum::{RetentionPolicy, SnapshotPolicy, Timeouts};

use super::ConfigError;
use super::entries::Entries;
use super::listeners::HostAndPort;

const VOTERS: &str = broker_settings::CONTROLLER_QUORUM_VOTERS.name();
const SERVERS: &str = broker_settings::CONTROLLER_QUORUM_BOOTSTRAP_SERVERS.name();

pub(super) fn snapshot_policy(entries: &Entries<'_>) -> SnapshotPolicy {
    let interval = entries.long(broker_settings::METADATA_LOG_MAX_SNAPSHOT_INTERVAL_MS) as u64;
    SnapshotPolicy {
        record_bytes_max: entries.long(broker_settings::METADATA_LOG_MAX_RECORD_BYTES_BETWEEN_SNAPSHOTS)
            as u64,
        interval_max: (interval > 0).then(|| Duration::from_millis(interval)),
    }
}

pub(super) fn retention_policy(entries: &Entries<'_>) -> RetentionPolicy {
    RetentionPolicy {
        bytes_max: u64::try_from(entries.long(broker_settings::METADATA_MAX_RETENTION_BYTES)).ok(),
        age_max: u64::try_from(entries.long(broker_settings::METADATA_MAX_RETENTION_MS))
            .ok()
            .map(Duration::from_millis),
    }
}

/// Kafka's own tests use the internal key for segments smaller than `metadata.log.segment.bytes` allows.
pub(super) fn segment_bytes(entries: &Entries<'_>) -> Result<u32, ConfigError> {
    let internal = broker_settings::INTERNAL_METADATA_LOG_SEGMENT_BYTES.name();
    let Some(bytes) = entries.get(broker_settings::INTERNAL_METADATA_LOG_SEGMENT_BYTES) else {
        return Ok(entries.get(broker_settings::METADATA_LOG_SEGMENT_BYTES) as u32);
    };
    u32::try_from(bytes)
        .ok()
        .filter(|bytes| *bytes > 0)
        .ok_or_else(|| entries.error(internal, format!("{internal} must be at least 1")))
}

/// The controllers from which a node discovers the quorum.
pub(super) fn bootstrap_controllers(entries: &Entries<'_>) -> Result<Vec<ControllerAddress>, ConfigError> {
    let address = |server: String| match HostAndPort::parse(&server) {
        Some(HostAndPort { host, port }) if !host.is_empty() => Ok(ControllerAddress { host, port }),
        _ => Err(entries.error(SERVERS, format!("{SERVERS}: '{server}' is not of the form host:port"))),
    };
    entries
        .get(broker_settings::CONTROLLER_QUORUM_BOOTSTRAP_SERVERS)
        .into_iter()
        .filter(|server| !server.is_empty())
        .map(address)
        .collect()
}

/// The voters of a static quorum. If the configuration names no controllers at all, this node is the only voter.
pub(super) fn static_voters(
    entries: &Entries<'_>,
    node_id: NodeId,
    only_role: Option<ListenerRole>,
    bootstrap_controllers: &[ControllerAddress],
) -> Result<BTreeMap<NodeId, ControllerAddress>, ConfigError> {
    let mut voters = BTreeMap::new();
    for voter in entries.get(broker_settings::CONTROLLER_QUORUM_VOTERS) {
        let parsed = || {
            let (id, address) = voter.split_once('@')?;
            let (host, port) = address.rsplit_once(':')?;
            let host = host.trim_start_matches('[').trim_end_matches(']').to_owned();
            let id = id.trim().parse().ok().filter(|id: &i32| *id >= 0)?;
            Some((NodeId(id), ControllerAddress { host, port: port.parse().ok()? }))
        };
        let (id, address) = parsed().ok_or_else(|| {
            entries.error(VOTERS, format!("{VOTERS}: '{voter}' is not of the form id@host:port"))
        })?;
        voters.insert(id, address);
    }

    let is_controller = only_role != Some(ListenerRole::Broker);
    if voters.is_empty() {
        return if !bootstrap_controllers.is_empty() {
            Ok(voters)
        } else if is_controller {
            Ok(BTreeMap::from([(node_id, ControllerAddress::default())]))
        } else {
            let message =
                format!("{SERVERS} is missing: a broker-only node needs the addresses of the controllers");
            Err(entries.error("process.roles", message))
        };
    }

    if voters.contains_key(&node_id) != is_controller {
        let message = if is_controller {
            format!("{VOTERS} must include node {node_id}, because its process.roles includes controller")
        } else {
            format!("{VOTERS} must not include node {node_id}, because its process.roles lacks controller")
        };
        return Err(entries.error(VOTERS, message));
    }
    Ok(voters)
}

/// The timeouts between nodes, and whether this node joins the quorum automatically.
pub(super) fn cluster(entries: &Entries<'_>) -> Result<ClusterConfig, ConfigError> {
    // Earlier releases ignored these keys, so values that cannot work are adjusted instead of refused.
    let positive = |ms: i64| Duration::from_millis(ms.max(1).unsigned_abs());
    let second = Duration::from_secs(1);
    let replica_lag_max = entries.millis(broker_settings::REPLICA_LAG_TIME_MAX_MS)?;
    let wait_max = positive(entries.long(broker_settings::REPLICA_FETCH_WAIT_MAX_MS))
        .min(positive(entries.long(broker_settings::REPLICA_LAG_TIME_MAX_MS)) / 2);
    Ok(ClusterConfig {
        joins_quorum: entries.get(broker_settings::CONTROLLER_QUORUM_AUTO_JOIN_ENABLE),
        quorum_timeouts: Timeouts {
            election: entries.millis(broker_settings::CONTROLLER_QUORUM_ELECTION_TIMEOUT_MS)?,
            election_backoff_max: entries
                .millis(broker_settings::CONTROLLER_QUORUM_ELECTION_BACKOFF_MAX_MS)?,
            fetch: entries.millis(broker_settings::CONTROLLER_QUORUM_FETCH_TIMEOUT_MS)?,
            retry: entries.millis(broker_settings::CONTROLLER_QUORUM_RETRY_BACKOFF_MS)?,
        },
        broker_session_timeout: entries.millis(broker_settings::BROKER_SESSION_TIMEOUT_MS)?,
        broker_heartbeat_interval: entries.millis(broker_settings::BROKER_HEARTBEAT_INTERVAL_MS)?,
        replica_lag_max,
        replica_fetch_wait_max: wait_max,
        replica_fetch_bytes_min: entries.get(broker_settings::REPLICA_FETCH_MIN_BYTES).max(1),
        replica_fetch_backoff: positive(entries.long(broker_settings::REPLICA_FETCH_BACKOFF_MS)),
        replica_fetch_timeout: positive(entries.long(broker_settings::REPLICA_SOCKET_TIMEOUT_MS))
            .max(wait_max + second),
        connect_timeout: positive(entries.long(broker_settings::SOCKET_CONNECTION_SETUP_TIMEOUT_MS))
            .max(second / 10),
        quorum_request_timeout: positive(entries.long(broker_settings::CONTROLLER_QUORUM_REQUEST_TIMEOUT_MS))
            .max(second),
        has_controlled_shutdown: entries.get(broker_settings::CONTROLLED_SHUTDOWN_ENABLE),
    })
}
