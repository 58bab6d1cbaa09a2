//! Addresses of the other controllers, and connections to them.
//!
//! A controller can have three addresses: the one last learned from the network, the one in the voter set, and the one in
//! the configuration. Any of them can be outdated and lead to another node or another cluster. If they differ, all are tried
//! at once, and the first at which the controller proves its [identity](super::identity) is used. A single address needs
//! no proof for the quorum's own requests, which a wrong receiver rejects. Requests to the active controller carry no
//! cluster ID, so they are sent only to a verified address.

use std::collections::BTreeMap;
use std::time::Duration;

use client::{ClientError, Connection, ConnectionConfig};
use env::Env;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use model::{ErrorCode, NodeId};
use parking_lot::Mutex;

use super::identity::Identity;
use crate::config::{ControllerAddress, PeerDomain};
use crate::context::PeerFailures;

/// The purpose of a connection. Responses arrive in order, so the quorum's long polls need their own connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ConnectionKind {
    /// The quorum's own messages.
    Quorum,
    /// Requests to the active controller.
    Controller,
    /// The topics that a broker creates in its own name. The identity check, which only nodes may send, always opens this
    /// connection and so exempts it from client quotas. If a controller throttles it anyway, as Apache Kafka's does, no
    /// heartbeat is delayed.
    TopicCreation,
}

/// The error code of a controller's response, or why there was no response.
pub(super) type PeerResult = Result<ErrorCode, ClientError>;

/// One connection of each kind to each controller, opened on first use.
pub(super) struct Peers<E: Env> {
    env: E,
    identity: Identity,
    config: ConnectionConfig,
    pub(super) request_timeout: Duration,
    /// Static voters, and bootstrap servers under negative IDs.
    configured: BTreeMap<NodeId, ControllerAddress>,
    /// Other addresses than the configured ones are used only within this domain.
    domain: PeerDomain,
    learned: Mutex<BTreeMap<NodeId, ControllerAddress>>,
    outcomes: Mutex<BTreeMap<NodeId, PeerResult>>,
    pub(super) failures: PeerFailures,
    connections: Mutex<BTreeMap<(NodeId, ConnectionKind), Connected<E>>>,
}

struct Connected<E: Env> {
    address: ControllerAddress,
    connection: Connection<E>,
    /// Whether the other end is known to be the intended controller.
    is_verified: bool,
}

impl<E: Env> Peers<E> {
    pub(super) fn new(
        env: E,
        identity: Identity,
        configured: BTreeMap<NodeId, ControllerAddress>,
        domain: PeerDomain,
        sasl: Option<client::Sasl>,
    ) -> Self {
        let request_timeout = identity.request_timeout;
        let config = ConnectionConfig {
            client_id: format!("raft-client-{}", identity.replica.id),
            connect_timeout: request_timeout,
            sasl,
            ..ConnectionConfig::default()
        };
        Self {
            env,
            identity,
            config,
            request_timeout,
            configured,
            domain,
            learned: Mutex::default(),
            outcomes: Mutex::default(),
            failures: PeerFailures::new("metadata-quorum"),
            connections: Mutex::default(),
        }
    }

    /// This node.
    pub(super) fn node_id(&self) -> NodeId {
        self.identity.replica.id
    }

    pub(super) fn identity(&self) -> &Identity {
        &self.identity
    }

    /// `controller.quorum.bootstrap.servers` in the configured order, each with its negative stand-in ID.
    pub(super) fn bootstrap_servers(&self) -> Vec<(NodeId, ControllerAddress)> {
        self.configured.range(..NodeId(0)).rev().map(|(id, address)| (*id, address.clone())).collect()
    }

    /// The most recent address of a node. `recorded` is its address in the voter set.
    pub(super) fn address_of(
        &self,
        node: NodeId,
        recorded: Option<ControllerAddress>,
    ) -> Option<ControllerAddress> {
        self.candidates(node, recorded).into_iter().next()
    }

    /// The distinct addresses of a node, the most recent first.
    fn candidates(&self, node: NodeId, recorded: Option<ControllerAddress>) -> Vec<ControllerAddress> {
        let learned = self.learned.lock().get(&node).cloned();
        let mut addresses = Vec::new();
        for address in [learned, recorded, self.configured.get(&node).cloned()].into_iter().flatten() {
            if !addresses.contains(&address) && self.may_connect(&address) {
                addresses.push(address);
            }
        }
        addresses
    }

    fn may_connect(&self, address: &ControllerAddress) -> bool {
        self.domain.contains(&address.host) || self.configured.values().any(|known| known == address)
    }

    /// Records the address that another node has reported for `node`, or at which `node` was found.
    pub(super) fn learn(&self, node: NodeId, address: ControllerAddress) {
        self.learned.lock().insert(node, address);
    }

    pub(super) fn record_outcome(&self, node: NodeId, outcome: PeerResult) {
        self.outcomes.lock().insert(node, outcome);
    }

    /// How the last request to a node ended.
    pub(super) fn last_outcome(&self, node: NodeId) -> Option<PeerResult> {
        self.outcomes.lock().get(&node).cloned()
    }

    /// Records that `node` has served a fetch on `connection`, which only the leader can do.
    pub(super) fn mark_verified(&self, node: NodeId, connection: &Connection<E>) {
        if let Some(connected) = self.connections.lock().get_mut(&(node, ConnectionKind::Quorum)) {
            connected.is_verified |= connected.connection.address() == connection.address();
        }
    }

    /// A new connection to whichever node listens at `address`. It is not shared.
    pub(super) async fn connect(&self, address: &ControllerAddress) -> Result<Connection<E>, ClientError> {
        if !self.may_connect(address) {
            return Err(ClientError::Invalid(format!("{address} is outside ottla.peer.domain")));
        }
        Connection::connect(&self.env, &address.host, address.port, &self.config).await
    }

    /// The shared connection to a node. `recorded` is its address in the voter set.
    pub(super) async fn connection(
        &self,
        node: NodeId,
        kind: ConnectionKind,
        recorded: Option<ControllerAddress>,
    ) -> Result<Connection<E>, ClientError> {
        let addresses = self.candidates(node, recorded);
        if let Some(connection) = self.existing(node, kind, &addresses) {
            return Ok(connection);
        }

        let is_ambiguous = addresses.len() > 1;
        let must_verify = is_ambiguous || kind != ConnectionKind::Quorum;
        let mut attempts: FuturesUnordered<_> =
            addresses.into_iter().map(|address| self.attempt(node, kind, address, must_verify)).collect();
        let mut failure = None;
        while let Some(attempt) = attempts.next().await {
            match attempt {
                Ok(connected) => {
                    if is_ambiguous {
                        self.learn(node, connected.address.clone());
                    }
                    let connection = connected.connection.clone();
                    self.connections.lock().insert((node, kind), connected);
                    return Ok(connection);
                }
                // A refusal takes precedence: the quorum concludes from it that the node's process has exited.
                Err(_) if matches!(failure, Some(ClientError::Connect { is_refused: true, .. })) => {}
                Err(error) => failure = Some(error),
            }
        }

        Err(failure
            .unwrap_or_else(|| ClientError::Invalid(format!("the address of controller {node} is unknown"))))
    }

    pub(super) fn retire(&self, kind: ConnectionKind) {
        self.connections.lock().retain(|(_, other), _| *other != kind);
    }

    /// The open connection of this kind, unless the node's `addresses` make it doubtful.
    fn existing(
        &self,
        node: NodeId,
        kind: ConnectionKind,
        addresses: &[ControllerAddress],
    ) -> Option<Connection<E>> {
        let mut connections = self.connections.lock();
        let Connected { address, connection, is_verified } = connections.get(&(node, kind))?;
        if connection.is_closed() && kind == ConnectionKind::TopicCreation {
            // It is rarely used, so the controller closes it as idle.
            return None;
        }

        if connection.is_closed() {
            // The peer may have exited, and a long poll on the quorum's connection may never notice.
            if let Some(quorum) = connections.remove(&(node, ConnectionKind::Quorum)) {
                quorum.connection.close();
            }
            // The peer may also be only slow, so requests in flight continue. They fail if another leader is elected.
            connections.remove(&(node, ConnectionKind::Controller));
            connections.remove(&(node, ConnectionKind::TopicCreation));
            return None;
        }

        if addresses.contains(address) && (*is_verified || addresses.len() == 1) {
            return Some(connection.clone());
        }

        connections.remove(&(node, kind));
        None
    }

    async fn attempt(
        &self,
        node: NodeId,
        kind: ConnectionKind,
        address: ControllerAddress,
        must_verify: bool,
    ) -> Result<Connected<E>, ClientError> {
        let connection = self.connect(&address).await?;
        if kind == ConnectionKind::TopicCreation || must_verify && !self.is_verified_at(node, &address) {
            self.identity.verify(&connection, node).await?;
        }
        Ok(Connected { address, connection, is_verified: must_verify })
    }

    /// Whether the quorum's connection to `node` is open, verified, and leads to `address`.
    fn is_verified_at(&self, node: NodeId, address: &ControllerAddress) -> bool {
        self.connections.lock().get(&(node, ConnectionKind::Quorum)).is_some_and(|connected| {
            connected.is_verified && connected.address == *address && !connected.connection.is_closed()
        })
    }
}
