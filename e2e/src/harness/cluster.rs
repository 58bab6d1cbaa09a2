//! A cluster of three nodes, each on a simulated host with its own network namespace and disk.

pub mod exactly_once;
pub mod faults;
pub mod host;
pub mod member;
pub mod nodes;
pub mod stall;
pub mod wan;
pub mod workload;

use anyhow::{Result, ensure};

/// The size of each host's disk.
pub const DISK_BYTES: u64 = 1 << 30;

/// The settings that `ottla up` and the operator write for clusters of several nodes.
pub const SETTINGS: &str = "default.replication.factor=3\nmin.insync.replicas=2\noffsets.topic.replication.factor=3\n\
                        broker.heartbeat.interval.ms=500\nbroker.session.timeout.ms=2000\n\
                        controller.quorum.election.timeout.ms=500\ncontroller.quorum.election.backoff.max.ms=500\n\
                        controller.quorum.fetch.timeout.ms=1000\n";

/// Milliseconds since 1970.
pub fn now_ms() -> Result<i64> {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH)?;
    ensure!(now.as_millis() > 0, "the system clock is not set");
    Ok(i64::try_from(now.as_millis())?)
}
