//! How fast this node gives or takes copies for replicas that are not in sync yet, so that a reassignment leaves room for
//! clients (KIP-73).

use std::sync::Arc;
use std::time::Duration;

use controller::config::ConfigValue;
use env::Env;
use model::{Instant, NodeId};
use parking_lot::Mutex;

use super::Partition;
use crate::context::NodeContext;
use crate::raft::MetadataCache;

/// How often it is looked whether the rate has changed.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);

/// One direction.
pub(crate) struct ReplicationThrottle<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    /// The broker's key with the bytes a second.
    rate: &'static str,
    /// The topic's key that names replicas of this node for which the rate holds, as `partition:node`.
    replicas: &'static str,
    /// How much was copied that the rate does not allow yet, as of some time.
    debt: Mutex<(Instant, f64)>,
}

impl<E: Env> ReplicationThrottle<E> {
    /// For what this node's followers are sent.
    pub(super) fn of_leader(node: &Arc<NodeContext<E>>, metadata: &Arc<MetadataCache>) -> Self {
        Self::new(
            node,
            metadata,
            "leader.replication.throttled.rate",
            "leader.replication.throttled.replicas",
        )
    }

    /// For what this node fetches.
    pub(super) fn of_follower(node: &Arc<NodeContext<E>>, metadata: &Arc<MetadataCache>) -> Self {
        Self::new(
            node,
            metadata,
            "follower.replication.throttled.rate",
            "follower.replication.throttled.replicas",
        )
    }

    fn new(
        node: &Arc<NodeContext<E>>,
        metadata: &Arc<MetadataCache>,
        rate: &'static str,
        replicas: &'static str,
    ) -> Self {
        let debt = Mutex::new((Instant::from_origin(Duration::ZERO), 0.0));
        Self { node: Arc::clone(node), metadata: Arc::clone(metadata), rate, replicas, debt }
    }

    /// Until when nothing of throttled replicas may be copied, at least; `None` when something may.
    pub(crate) fn spent_until(&self) -> Option<Instant> {
        let mut debt = self.debt.lock();
        if debt.1 == 0.0 {
            return None;
        }
        let rate = self.bytes_per_second_max();
        *debt = left(*debt, rate, self.node.env.now());
        wait(debt.1, rate).map(|wait| debt.0 + wait)
    }

    /// `size_bytes` were copied to the replica on node `to`, whether it is throttled or not.
    pub(crate) fn copied(&self, partition: &Partition<E>, to: NodeId, size_bytes: u64) {
        if self.holds_for(partition, to) {
            let mut debt = self.debt.lock();
            let (now, bytes) = left(*debt, self.bytes_per_second_max(), self.node.env.now());
            *debt = (now, bytes + size_bytes as f64);
        }
    }

    /// Whether the rate holds for copies to the replica on node `to`.
    pub(crate) fn holds_for(&self, partition: &Partition<E>, to: NodeId) -> bool {
        let (image, at) = (self.metadata.image(), &partition.at);
        let registration = image.partition(partition.topic_id, at.partition);
        if registration.is_none_or(|registration| registration.isr.contains(&to)) {
            return false;
        }
        let named = self.node.configs(&image).topic_value(&at.topic, self.replicas);
        let Some(ConfigValue::List(named)) = named else { return false };
        let own = format!("{}:{}", at.partition, self.node.config.node_id);
        named.iter().any(|replica| *replica == own || replica == "*")
    }

    fn bytes_per_second_max(&self) -> f64 {
        let image = self.metadata.image();
        match self.node.configs(&image).effective_broker(self.rate) {
            Some(ConfigValue::Long(rate)) => rate.max(1) as f64,
            _ => f64::MAX,
        }
    }
}

fn left((since, bytes): (Instant, f64), bytes_per_second: f64, now: Instant) -> (Instant, f64) {
    (now, (bytes - now.saturating_since(since).as_secs_f64() * bytes_per_second).max(0.0))
}

/// How long so many bytes take, until the rate is looked at again; `None` when no clock would show it.
fn wait(bytes: f64, bytes_per_second: f64) -> Option<Duration> {
    let seconds = (bytes / bytes_per_second).min(LOOK_INTERVAL.as_secs_f64());
    Some(Duration::from_secs_f64(seconds)).filter(|wait| !wait.is_zero())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What rounding left of a debt was waited for until now, again and again: no time passed to pay it off.
    #[test]
    fn nobody_waits_for_less_than_a_nanosecond() {
        assert_eq!(wait(1e-4, 1e6), None);
        assert_eq!(wait(1e6, f64::MAX), None);
        assert_eq!(wait(1.0, 1e6), Some(Duration::from_micros(1)));
        assert_eq!(wait(1e9, 1e6), Some(LOOK_INTERVAL));
    }
}
