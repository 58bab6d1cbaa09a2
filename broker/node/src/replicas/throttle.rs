//! Throttles replication to replicas outside the ISR, so that a reassignment leaves bandwidth for clients (KIP-73).
//!
//! Each throttled transfer adds its size to a debt, which time pays off at the configured rate. While there is debt,
//! throttled replicas get no records. A replica in the ISR is never throttled, because writes wait for it.

use std::sync::Arc;
use std::time::Duration;

use controller::config::{BrokerSetting, TopicSetting, broker_settings, topic_settings};
use env::Env;
use model::{Instant, NodeId};
use parking_lot::Mutex;

use super::Partition;
use crate::context::NodeContext;
use crate::raft::MetadataCache;

/// How often a throttled replica checks whether the rate has changed.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How much unused time may be made up for. Without it, each round trip and each append would lower the rate.
const CREDIT: Duration = Duration::from_millis(100);

/// The throttle for one direction: leader or follower.
pub(crate) struct ReplicationThrottle<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    /// The broker config with the rate in bytes per second.
    rate_key: BrokerSetting<i64>,
    /// The topic config that lists the throttled replicas as `partition:node`. Without it, all are.
    replicas_key: Option<TopicSetting<Vec<String>>>,
    debt: Mutex<Debt>,
}

struct Debt {
    /// The bytes that were replicated in excess of the rate. A negative number is credit.
    bytes: f64,
    updated_at: Instant,
}

impl Debt {
    /// Subtracts what the rate has allowed since the last call.
    fn pay_off(&mut self, bytes_per_second: f64, now: Instant) {
        let paid_bytes = now.saturating_since(self.updated_at).as_secs_f64() * bytes_per_second;
        let credit_bytes_max = bytes_per_second * CREDIT.as_secs_f64();

        self.bytes = (self.bytes - paid_bytes).max(-credit_bytes_max);
        self.updated_at = now;
    }
}

impl<E: Env> ReplicationThrottle<E> {
    /// The throttle for records that this node sends to followers.
    pub(super) fn for_leader(node: &Arc<NodeContext<E>>, metadata: &Arc<MetadataCache>) -> Self {
        Self::new(
            node,
            metadata,
            broker_settings::LEADER_REPLICATION_THROTTLED_RATE,
            Some(topic_settings::LEADER_REPLICATION_THROTTLED_REPLICAS),
        )
    }

    /// The throttle for records that this node fetches.
    pub(super) fn for_follower(node: &Arc<NodeContext<E>>, metadata: &Arc<MetadataCache>) -> Self {
        Self::new(
            node,
            metadata,
            broker_settings::FOLLOWER_REPLICATION_THROTTLED_RATE,
            Some(topic_settings::FOLLOWER_REPLICATION_THROTTLED_REPLICAS),
        )
    }

    /// The throttle for the records of topics that are being restored.
    pub(super) fn for_restores(node: &Arc<NodeContext<E>>, metadata: &Arc<MetadataCache>) -> Self {
        Self::new(node, metadata, broker_settings::OTTLA_REMOTE_RESTORE_MAX_BYTES_PER_SECOND, None)
    }

    fn new(
        node: &Arc<NodeContext<E>>,
        metadata: &Arc<MetadataCache>,
        rate_key: BrokerSetting<i64>,
        replicas_key: Option<TopicSetting<Vec<String>>>,
    ) -> Self {
        let debt = Mutex::new(Debt { bytes: 0.0, updated_at: Instant::from_origin(Duration::ZERO) });
        Self { node: Arc::clone(node), metadata: Arc::clone(metadata), rate_key, replicas_key, debt }
    }

    /// The earliest time at which throttled replication may resume; `None` if it is within the rate.
    pub(crate) fn throttled_until(&self) -> Option<Instant> {
        let mut debt = self.debt.lock();
        if debt.bytes <= 0.0 {
            return None;
        }

        let rate = self.bytes_per_second_max();
        debt.pay_off(rate, self.node.env.now());
        wait(debt.bytes, rate).map(|wait| debt.updated_at + wait)
    }

    /// Records that `size_bytes` were replicated to `follower`. Does nothing if that replica is not throttled.
    pub(crate) fn record(&self, partition: &Partition<E>, follower: NodeId, size_bytes: u64) {
        if self.applies_to(partition, follower) {
            let mut debt = self.debt.lock();
            debt.pay_off(self.bytes_per_second_max(), self.node.env.now());
            debt.bytes += size_bytes as f64;
        }
    }

    /// Whether replication to `follower` is throttled.
    pub(crate) fn applies_to(&self, partition: &Partition<E>, follower: NodeId) -> bool {
        let image = self.metadata.image();
        let topic_partition = &partition.topic_partition;
        let registration = image.partition(partition.topic_id, topic_partition.partition);
        if registration.is_none_or(|registration| registration.isr.contains(&follower)) {
            return false;
        }

        let Some(key) = self.replicas_key else { return true };
        let throttled = self.node.configs(&image).topic_value(&topic_partition.topic, key);

        let own = format!("{}:{}", topic_partition.partition, self.node.config.node_id);
        throttled.iter().any(|replica| *replica == own || replica == "*")
    }

    fn bytes_per_second_max(&self) -> f64 {
        let image = self.metadata.image();
        self.node.configs(&image).broker_value(self.rate_key).max(1) as f64
    }
}

/// How long `bytes` take at the rate, at most [`CHECK_INTERVAL`]; `None` if that rounds to zero.
fn wait(bytes: f64, bytes_per_second: f64) -> Option<Duration> {
    let seconds = (bytes / bytes_per_second).clamp(0.0, CHECK_INTERVAL.as_secs_f64());
    let wait = Duration::from_secs_f64(seconds);
    if wait.is_zero() { None } else { Some(wait) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A zero wait for a rounding remainder would loop forever, because no time passes to pay off the debt.
    #[test]
    fn a_wait_below_one_nanosecond_is_skipped() {
        assert_eq!(wait(1e-4, 1e6), None);
        assert_eq!(wait(1e6, f64::MAX), None);
        assert_eq!(wait(1.0, 1e6), Some(Duration::from_micros(1)));
        assert_eq!(wait(1e9, 1e6), Some(CHECK_INTERVAL));
    }
}
