//! Detects that a broker's process has exited, so that the active controller can fence it before its session expires.
//!
//! The evidence is a refused connection to an address that accepted one from this controller shortly before, under the same
//! broker epoch. A refusal alone proves nothing: an advertised address may be valid only for clients, or a firewall may
//! reject the controller. Every controller, active or not, therefore probes the brokers' advertised listeners at a low rate,
//! and has the evidence when it becomes active. A broker without such evidence is fenced when its session expires.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use env::{Conn, Env, Net};
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use image::Endpoint;
use model::{BrokerEpoch, Instant, NodeId};
use parking_lot::Mutex;

use super::ActiveController;

/// How often a controller checks which listeners of a broker accept its connections.
const PROBE_INTERVAL: Duration = Duration::from_secs(5);
/// How long an accepted connection counts as evidence: one interval, and the time for an election.
const EVIDENCE_LIFETIME: Duration = Duration::from_secs(10);
/// How long a periodic probe waits for DNS and for its connection.
const CONNECT_LIMIT: Duration = Duration::from_secs(2);
/// How long the probe of a broker that may have exited waits for a refusal.
const EXIT_CONNECT_LIMIT: Duration = Duration::from_millis(500);
/// The pauses before the probes of a broker that may have exited. An exiting process closes its sockets in any order.
const EXIT_PROBE_DELAYS: [Duration; 3] =
    [Duration::ZERO, Duration::from_millis(20), Duration::from_millis(200)];

/// The addresses at which this controller has reached each registered broker, and when it last did.
#[derive(Default)]
pub(super) struct ReachableBrokers(Mutex<BTreeMap<(NodeId, BrokerEpoch), BTreeMap<SocketAddr, Instant>>>);

impl ReachableBrokers {
    /// Starts to track a registration. Returns `false` if it is tracked already.
    fn track(&self, broker: (NodeId, BrokerEpoch)) -> bool {
        let mut brokers = self.0.lock();
        let is_new = !brokers.contains_key(&broker);
        brokers.entry(broker).or_default();
        is_new
    }

    fn forget(&self, broker: (NodeId, BrokerEpoch)) {
        self.0.lock().remove(&broker);
    }

    fn accepted(&self, broker: (NodeId, BrokerEpoch), address: SocketAddr, now: Instant) {
        if let Some(addresses) = self.0.lock().get_mut(&broker) {
            addresses.insert(address, now);
        }
    }

    /// The addresses that accepted a connection within [`EVIDENCE_LIFETIME`].
    fn addresses(&self, broker: (NodeId, BrokerEpoch), now: Instant) -> Vec<SocketAddr> {
        let mut brokers = self.0.lock();
        let Some(addresses) = brokers.get_mut(&broker) else { return Vec::new() };
        addresses.retain(|_, accepted_at| now.saturating_since(*accepted_at) < EVIDENCE_LIFETIME);
        addresses.keys().copied().collect()
    }
}

impl<E: Env> ActiveController<E> {
    /// Probes every other broker from its registration on. Runs on every controller.
    pub(super) async fn track_brokers(self: Arc<Self>) {
        let mut commits = self.raft.publications();
        // The first image may have been published before this task started.
        commits.mark_changed();

        while commits.changed().await.is_ok() {
            for other in self.metadata.image().cluster.brokers.values() {
                let node = other.id;
                let epoch = other.epoch;
                if node != self.node.config.node_id && self.reachable_brokers.track((node, epoch)) {
                    self.node.spawn_reserved("probe-broker", Arc::clone(&self).probe_listeners(node, epoch));
                }
            }
        }
    }

    /// Records which listeners of a broker accept connections, until its registration is replaced or removed.
    async fn probe_listeners(self: Arc<Self>, node: NodeId, epoch: BrokerEpoch) {
        let mut is_first = true;
        while let Some((endpoints, is_fenced)) = self.probe_targets(node, epoch) {
            let was_reachable =
                !self.reachable_brokers.addresses((node, epoch), self.node.env.now()).is_empty();
            // A fenced broker may be recovering its logs, or be gone for good.
            if std::mem::take(&mut is_first) || was_reachable || !is_fenced {
                let this = &*self;
                let probes = endpoints.into_iter().map(|endpoint| async move {
                    let connecting = this.node.env.net().connect(&endpoint.host, endpoint.port);
                    if let Some(Ok(conn)) = env::timeout(&this.node.env, CONNECT_LIMIT, connecting).await {
                        this.reachable_brokers.accepted((node, epoch), conn.peer_addr(), this.node.env.now());
                    }
                });
                futures::future::join_all(probes).await;
            }

            self.node.env.sleep(PROBE_INTERVAL).await;
        }
        self.reachable_brokers.forget((node, epoch));
    }

    /// The listeners to probe and whether the broker is fenced; `None` if it is not registered with this epoch. A dedicated
    /// controller does not know the name of the inter-broker listener, and probes all listeners.
    fn probe_targets(&self, node: NodeId, epoch: BrokerEpoch) -> Option<(Vec<Endpoint>, bool)> {
        let image = self.metadata.image();
        let other = image.cluster.brokers.get(&node)?;
        let endpoints = match other.endpoint(&self.node.config.inter_broker_listener) {
            Some(endpoint) => vec![endpoint.clone()],
            None => other.listeners.clone(),
        };
        let endpoints = if self.node.config.peer_domain.has_broker(other) { endpoints } else { Vec::new() };
        (other.epoch == epoch).then_some((endpoints, other.fenced))
    }

    /// Ends a broker's session at once if its process has exited. Called when a connection from the broker closes, and when
    /// this controller becomes active.
    pub(crate) async fn probe_liveness(&self, node: NodeId, epoch: BrokerEpoch) {
        for delay in EXIT_PROBE_DELAYS {
            self.node.env.sleep(delay).await;
            let addresses = self.reachable_brokers.addresses((node, epoch), self.node.env.now());
            if addresses.is_empty() || !self.raft.is_active() {
                return;
            }

            if let Some(address) = self.first_refusing(addresses).await {
                tracing::debug!(node = node.0, %address, "broker stopped accepting connections; ending its session");
                self.heartbeats.lock().process_exited(node, epoch);
                if let Err(error) = self.fence_stale_brokers().await {
                    tracing::warn!(node = node.0, %error, "failed to fence a broker that has exited; retrying");
                }
                return;
            }
        }
    }

    /// The first of `addresses` that refuses a connection. They are IP addresses, so failover does not depend on DNS.
    async fn first_refusing(&self, addresses: Vec<SocketAddr>) -> Option<SocketAddr> {
        let probe = |address: SocketAddr| async move {
            let host = address.ip().to_string();
            let connecting = self.node.env.net().connect(&host, address.port());
            let connected = env::timeout(&self.node.env, EXIT_CONNECT_LIMIT, connecting).await;
            matches!(connected, Some(Err(error)) if error.kind() == ErrorKind::ConnectionRefused)
                .then_some(address)
        };

        let mut probes: FuturesUnordered<_> = addresses.into_iter().map(probe).collect();
        while let Some(refusing) = probes.next().await {
            if refusing.is_some() {
                return refusing;
            }
        }
        None
    }
}
