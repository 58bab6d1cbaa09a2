//! The lines of Apache Kafka's log that Testcontainers and wait loops look for.

use std::io::Write;

use model::NodeId;

/// If this variable is set, as by `ottla start`, a node prints them at any log level.
pub const READY_LINES: &str = "OTTLA_KAFKA_READY_LINES";
/// With this value, they include the line of a broker that uses ZooKeeper.
pub const READY_LINES_ZOOKEEPER: &str = "zookeeper";

pub(crate) fn print(id: NodeId) {
    let Some(value) = std::env::var_os(READY_LINES) else { return };
    let mut lines = format!(
        "[BrokerLifecycleManager id={id}] Transitioning from RECOVERY to RUNNING.\n\
         [KafkaRaftServer nodeId={id}] Kafka Server started (kafka.server.KafkaRaftServer)\n"
    );
    if value == READY_LINES_ZOOKEEPER {
        lines += &format!("[KafkaServer id={id}] started (kafka.server.KafkaServer)\n");
    }

    // A closed pipe is no reason to stop.
    let _ = std::io::stdout().write_all(lines.as_bytes());
}
