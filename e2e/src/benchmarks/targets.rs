//! The targets of the benchmarks. No test asserts them.

use super::{
    connections, events, isolation, logs, mirror, nearest_replica, rebalances, registry, replication,
    switches, tiered, transactions,
};

/// The bound for one of Ottla's figures.
#[derive(Clone, Copy, Debug)]
pub enum Target {
    /// At most an absolute value.
    Is(f64),
    /// At least an absolute value.
    AtLeast(f64),
    /// At most a multiple of Apache Kafka's figure in the same run.
    TimesKafka(f64),
    /// At least a multiple of Apache Kafka's figure in the same run.
    AtLeastKafka(f64),
}

use Target::{AtLeast, AtLeastKafka, Is, TimesKafka};

/// The targets, by case number and metric name.
pub const TARGETS: &[(&str, &str, Target)] = &[
    ("2", "broker user CPU per GB produced", Is(0.10)),
    ("5", "broker CPU per request", Is(12.0)),
    ("8b", events::CPU, TimesKafka(0.35)),
    ("8c", events::CPU, TimesKafka(0.35)),
    ("11", "broker user CPU per GB fetched", Is(0.01)),
    ("11", "broker system CPU per GB fetched", Is(0.35)),
    ("12", events::ACK_P99, TimesKafka(0.25)),
    ("14", events::END_TO_END[2], TimesKafka(0.2)),
    ("14", events::END_TO_END[3], TimesKafka(0.1)),
    ("17", replication::CPU, TimesKafka(0.1)),
    ("17", "throughput", AtLeastKafka(3.0)),
    ("17a", replication::CPU, TimesKafka(0.2)),
    ("17b", replication::CPU, TimesKafka(0.1)),
    ("17b", "throughput", AtLeastKafka(3.0)),
    ("17c", replication::CPU, TimesKafka(0.2)),
    ("18", "max ack latency after kill -9 of a leader", TimesKafka(1.0)),
    ("18", "controller failover", Is(4.0)),
    ("18a", "max ack latency after kill -9 of a leader", Is(3.0)),
    ("18a", "controller failover", Is(2.0)),
    ("18a", "max ack latency after SIGTERM of a leader", Is(0.5)),
    ("18a", "SIGTERM to process exit", TimesKafka(1.0)),
    ("18a", "restart to full ISR", Is(10.0)),
    ("19", "start to first Metadata response", Is(30.0)),
    ("19", "start to first ack", Is(60.0)),
    ("19", "idle CPU", Is(0.2)),
    ("19", "idle RssAnon", Is(4.0)),
    ("19", "idle VmRSS", Is(20.0)),
    ("19", "VmRSS after 10 GB", Is(40.0)),
    ("20", "topic creation to full ISR", Is(20.0)),
    ("20", "VmRSS per replica", Is(8.0)),
    ("20", "node restart to first ack", Is(3.0)),
    ("21", "load time per million committed offsets", Is(1.0)),
    ("21a", logs::CPU, TimesKafka(0.25)),
    ("21a", logs::MEMORY, TimesKafka(0.25)),
    ("23", logs::CPU, TimesKafka(0.25)),
    ("23", logs::MEMORY, TimesKafka(0.25)),
    ("24", transactions::CPU, TimesKafka(0.5)),
    ("24", transactions::COMMIT_P99, TimesKafka(1.0)),
    ("24", transactions::TRANSACTION_P99, TimesKafka(1.0)),
    ("25", connections::CPU, TimesKafka(0.25)),
    ("25", connections::MEMORY, TimesKafka(0.25)),
    ("26", "broker CPU per GB produced", TimesKafka(0.5)),
    ("27", "extra CPU with ACLs", Is(5.0)),
    ("28", mirror::CPU[0], TimesKafka(0.2)),
    ("28", mirror::CPU[1], TimesKafka(0.2)),
    ("28", mirror::THROUGHPUT[0], AtLeastKafka(1.0)),
    ("28", mirror::THROUGHPUT[1], AtLeastKafka(1.0)),
    ("28", mirror::DELAY_P99[0], TimesKafka(1.0)),
    ("28", mirror::DELAY_P99[1], TimesKafka(1.0)),
    ("28", mirror::MEMORY[0], Is(64.0)),
    ("28", mirror::MEMORY[1], Is(64.0)),
    ("28", mirror::MEMORY_TARGET_DOWN[0], Is(64.0)),
    ("28", mirror::MEMORY_TARGET_DOWN[1], Is(64.0)),
    ("28a", switches::OUTAGE, Is(3.0)),
    ("28a", switches::COPIED, Is(1100.0)),
    ("29", rebalances::LARGE_GROUP_AT_DEFAULTS[0], TimesKafka(1.0)),
    ("30", isolation::LATENCY_RATIO, Is(1.5)),
    ("30", isolation::CPU_RATIO, Is(1.5)),
    ("30", isolation::MEMORY, Is(4.0)),
    ("30a", isolation::LATENCY_RATIO, Is(3.0)),
    ("30a", isolation::CPU_RATIO, Is(3.0)),
    ("30a", isolation::MEMORY, Is(4.0)),
    ("31", isolation::STALLED[0], Is(100.0)),
    ("31", isolation::STALLED[1], Is(100.0)),
    ("32", registry::LOAD, Is(2.0)),
    ("32", registry::MEMORY, Is(128.0)),
    ("32", registry::LOOKUP_RATIO, Is(1.5)),
    ("35", nearest_replica::EXTRA, Is(5.0)),
    ("36", tiered::EXTRA_CPU, Is(25.0)),
    ("36a", tiered::reads::SHARE[0], AtLeast(70.0)),
    ("36a", tiered::reads::SHARE[1], AtLeast(70.0)),
    ("36b", tiered::reads::MEMORY, Is(64.0)),
    ("36c", tiered::REPLICA, Is(5.0)),
    ("36d", tiered::P99_RATIO, Is(1.0)),
];
