//! The broker configs whose default in a `KafkaCluster` is not Kafka's.

use serde_json::{Value, json};

use crate::field::{merged, object};

/// Kafka's values of the timeouts that a cluster of several brokers shortens.
const TIMEOUTS: [(&str, i32); 5] = [
    ("broker.heartbeat.interval.ms", 2000),
    ("broker.session.timeout.ms", 9000),
    ("controller.quorum.election.backoff.max.ms", 1000),
    ("controller.quorum.election.timeout.ms", 1000),
    ("controller.quorum.fetch.timeout.ms", 2000),
];

/// `config` with Kafka's defaults added.
///
/// The replication factors of the internal topics are 3 in both. With fewer brokers Kafka cannot create those topics, so
/// Ottla's lower defaults stay.
pub(crate) fn with_kafkas(config: Value, brokers: i32, is_before_kafka_4: bool) -> Value {
    let factor = &config["transaction.state.log.replication.factor"];
    let factor = factor.as_i64().or_else(|| factor.as_str()?.trim().parse().ok());
    let defaults = object([
        // Also for few brokers, because Ottla's defaults rise when the cluster is scaled up.
        ("default.replication.factor", json!(1)),
        ("min.insync.replicas", json!(1)),
        ("transaction.state.log.min.isr", (brokers == 2 && factor == Some(2)).then_some(2).into()),
        // As a string, which Helm and other tools do not round.
        ("log.message.timestamp.after.max.ms", is_before_kafka_4.then(|| i64::MAX.to_string()).into()),
    ]);
    let timeouts = TIMEOUTS.into_iter().filter(|_| brokers > 1).map(|(key, millis)| (key, millis.into()));
    merged([defaults, object(timeouts), config])
}
