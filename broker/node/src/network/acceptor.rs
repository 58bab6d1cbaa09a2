//! Accepts the connections of a listener, within the limits on their number and rate.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use env::{Conn, Env, Listener, Net};

use super::connection::{self, Unauthenticated};
use super::{BoundListener, ListenerOf, SocketServer, env_of_listener};
use crate::config::SecurityProtocol;

/// How long to wait before accepting again when the process has no file descriptor left.
const ACCEPT_RETRY: Duration = Duration::from_millis(100);
/// At `max.connections`, a listener's unauthenticated connections may keep one in this many.
const UNAUTHENTICATED_SHARE: usize = 8;

/// Accepts connections until the process ends.
pub(crate) async fn accept<E: Env>(
    server: Arc<SocketServer<E>>,
    mut socket: ListenerOf<E>,
    listener: Arc<BoundListener>,
) {
    // Connections from other nodes are exempt from limits if clients have their own listener: the node depends on them.
    let is_for_nodes = listener.is_for_nodes(&server.node.config);
    let unauthenticated = Arc::new(Unauthenticated::default());
    server.unauthenticated.lock().push(Arc::clone(&unauthenticated));

    let env = env_of_listener(&server.node.env, listener.role);
    let limits = &server.node.config.security;
    loop {
        let conn = match socket.accept().await {
            Ok(conn) => conn,
            Err(error) => {
                tracing::warn!(listener = %listener.name, %error, "failed to accept a connection; retrying");
                server.node.env.sleep(ACCEPT_RETRY).await;
                continue;
            }
        };

        let address = conn.peer_addr();
        if let Some(delay) = accept_delay(&server, &listener.name, is_for_nodes) {
            server.node.env.sleep(delay).await;
        }

        let Some(slot) = ConnectionSlot::take(&server, &listener, (!is_for_nodes).then(|| address.ip()))
        else {
            server.node.metrics.connections_refused.add(1);
            tracing::info!(peer = %address, "closed a new connection: max.connections or max.connections.per.ip is reached");
            continue;
        };

        server.node.metrics.connections_accepted.add(1);
        let is_secured = listener.security_protocol != SecurityProtocol::Plaintext;
        let login_slot = is_secured.then(|| unauthenticated.enter(limits.unauthenticated_count_max));
        let listener = Arc::clone(&listener);
        server.node.spawn_on(&env, "connection", async move {
            let server = &slot.server;
            let mut excess =
                if is_for_nodes { None } else { server.client_quotas.charge_connection(address.ip()) };

            // Where no broker is expected, the connection costs no TLS handshake.
            let is_admitted = match excess.take_if(|_| !expects_brokers(server, &listener)) {
                Some(excess) => Box::pin(connection::wait_for_admission(server, address, excess)).await,
                None => true,
            };
            if is_admitted {
                connection::serve(Arc::clone(server), listener, conn, login_slot, excess).await;
            }
            drop(slot);
        });
    }
}

/// The delay that `max.connection.creation.rate` of the broker and of the listener require, if one is set.
fn accept_delay<E: Env>(server: &SocketServer<E>, listener: &str, is_for_nodes: bool) -> Option<Duration> {
    let config = server.node.dynamic.borrow();
    let quotas = &server.client_quotas;
    let for_broker =
        config.connections.rate_max.filter(|_| !is_for_nodes).map(|rate| quotas.accept_delay(rate, None));
    let for_listener = config.listener_connections[listener].rate_max;
    for_broker.max(for_listener.map(|rate| quotas.accept_delay(rate, Some(listener))))
}

/// Whether other brokers connect to this listener.
fn expects_brokers<E: Env>(server: &SocketServer<E>, listener: &BoundListener) -> bool {
    let config = &server.node.config;
    listener.name == config.inter_broker_listener
        && server.metadata.image().cluster.brokers.keys().any(|broker| *broker != config.node_id)
}

/// Keeps the addresses of `max.connections.per.ip.overrides` up to date.
pub(super) async fn resolve_overrides<E: Env>(server: Arc<SocketServer<E>>) {
    let mut configs = server.node.dynamic.subscribe();
    let mut overrides = Vec::new();
    loop {
        match configs.wait_for(|config| config.connection_overrides != overrides).await {
            Ok(config) => overrides = config.connection_overrides.clone(),
            Err(_) => return,
        }

        let mut resolved = HashMap::new();
        for (host, count_max) in &overrides {
            match server.node.env.net().resolve(host).await {
                Ok(addresses) => {
                    resolved.extend(addresses.iter().map(|address| (address.to_canonical(), *count_max)))
                }
                Err(error) => tracing::info!(host, %error,
                    "failed to resolve a host of max.connections.per.ip.overrides; its limit has no effect. Use its IP address"),
            }
        }

        server.connection_counts.lock().overrides = resolved;
    }
}

/// The open connections.
#[derive(Default)]
pub(crate) struct ConnectionCounts {
    /// Without those on listeners for nodes.
    by_address: HashMap<IpAddr, usize>,
    by_listener: HashMap<String, usize>,
    /// The addresses with a limit of their own.
    overrides: HashMap<IpAddr, usize>,
}

/// Counts one connection until dropped.
struct ConnectionSlot<E: Env> {
    server: Arc<SocketServer<E>>,
    listener: Arc<BoundListener>,
    /// `None` on a listener for nodes, to which only its own limit applies.
    address: Option<IpAddr>,
}

impl<E: Env> ConnectionSlot<E> {
    fn take(
        server: &Arc<SocketServer<E>>,
        listener: &Arc<BoundListener>,
        address: Option<IpAddr>,
    ) -> Option<Self> {
        let ConnectionCounts { by_address, by_listener, overrides } = &mut *server.connection_counts.lock();
        let config = server.node.dynamic.borrow();
        let for_listener = by_listener.entry(listener.name.clone()).or_default();
        if *for_listener >= config.listener_connections[&listener.name].count_max {
            return None;
        }

        if let Some(address) = address {
            let all = server.node.metrics.connections.get();
            let count_max = config.connections.count_max;
            if by_address.get(&address).unwrap_or(&0)
                >= overrides.get(&address).unwrap_or(&config.connection_count_per_ip_max)
                || all >= count_max as i64 && !evict_unauthenticated(server, count_max)
            {
                return None;
            }
            *by_address.entry(address).or_default() += 1;
        }

        *for_listener += 1;
        server.node.metrics.connections.add(1);
        Some(Self { server: Arc::clone(server), listener: Arc::clone(listener), address })
    }
}

/// Closes an unauthenticated connection if a listener has many, so that they cannot lock out clients and followers.
fn evict_unauthenticated<E: Env>(server: &SocketServer<E>, connection_count_max: usize) -> bool {
    let count_max = (connection_count_max / UNAUTHENTICATED_SHARE).max(1);
    server.unauthenticated.lock().iter().any(|connections| connections.evict_beyond(count_max))
}

impl<E: Env> Drop for ConnectionSlot<E> {
    fn drop(&mut self) {
        self.server.node.metrics.connections.add(-1);
        let ConnectionCounts { by_address, by_listener, .. } = &mut *self.server.connection_counts.lock();
        by_listener.get_mut(&self.listener.name).into_iter().for_each(|count| *count -= 1);
        if let Some(address) = &self.address
            && let Some(count) = by_address.get_mut(address)
        {
            *count -= 1;
            if *count == 0 {
                by_address.remove(address);
            }
        }
    }
}
