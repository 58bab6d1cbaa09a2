//! The broker's `transaction.*` configs.

use std::time::Duration;

/// The settings of every transaction coordinator of a broker, with Kafka's defaults.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionConfig {
    /// `transaction.max.timeout.ms`: producers that request a longer timeout are rejected.
    pub timeout_max_ms: i32,
    /// `transaction.abort.timed.out.transaction.cleanup.interval.ms`.
    pub timeout_check_interval: Duration,
    /// `transactional.id.expiration.ms`: how long an id without an open transaction is kept after its last change.
    pub id_expiration: Duration,
    /// `transaction.remove.expired.transaction.cleanup.interval.ms`.
    pub id_expiration_check_interval: Duration,
    /// `add.partitions.to.txn.retry.backoff.ms`: the wait before adding a partition is retried.
    pub add_partitions_backoff: Duration,
    /// `add.partitions.to.txn.retry.backoff.max.ms`: how long a request waits for the previous transaction to complete.
    pub completion_wait_max: Duration,
    /// `transaction.state.log.num.partitions`.
    pub topic_partition_count: i32,
    /// `transaction.state.log.replication.factor`.
    pub topic_replication_factor: i16,
    /// `transaction.state.log.min.isr`.
    pub topic_isr_min: i32,
    /// `transaction.state.log.segment.bytes`.
    pub topic_segment_bytes: i32,
}

impl Default for TransactionConfig {
    fn default() -> Self {
        Self {
            timeout_max_ms: 900_000,
            timeout_check_interval: Duration::from_secs(10),
            id_expiration: Duration::from_secs(7 * 24 * 3600),
            id_expiration_check_interval: Duration::from_secs(3600),
            add_partitions_backoff: Duration::from_millis(20),
            completion_wait_max: Duration::from_millis(100),
            topic_partition_count: 50,
            topic_replication_factor: 3,
            topic_isr_min: 2,
            topic_segment_bytes: 100 << 20,
        }
    }
}
