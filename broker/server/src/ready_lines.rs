//! The lines of Apache Kafka's log that Testcontainers and wait loops look for.

use std::io::Write;

use model::NodeId;

/// If this variable is set, as by `ottla start`, a node prints them at any log level.
pub const READY_LINES: &str = "OTTLA_KAFKA_READY_LINES";

pub(crate) fn print(id: NodeId) {
    if std::env::var_os(READY_LINES).is_some() {
        let lines = format!(
            "[BrokerLifecycleManager id={id}] Transitioning from RECOVERY to RUNNING.\n\
             [KafkaRaftServer nodeId={id}] Kafka Server started (kafka.server.KafkaRaftServer)\n"
        );
        // A closed pipe is no reason to stop.
        let _ = std::io::stdout().write_all(lines.as_bytes());
    }
}
