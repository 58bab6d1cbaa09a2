//! Accepts the connections of a listener, within the limits on their number and rate.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use env::{Conn, Env, Listener};
use parking_lot::Mutex;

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
        if let Some(rate) = limits.connection_rate_max.filter(|_| !is_for_nodes) {
            server.node.env.sleep(server.client_quotas.accept_delay(rate)).await;
        }
        let Some(slot) = ConnectionSlot::take(&server, is_for_nodes, address.ip()) else {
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

/// Whether other brokers connect to this listener.
fn expects_brokers<E: Env>(server: &SocketServer<E>, listener: &BoundListener) -> bool {
    let config = &server.node.config;
    listener.name == config.inter_broker_listener
        && server.metadata.image().cluster.brokers.keys().any(|broker| *broker != config.node_id)
}

/// How many connections there are from each address.
pub(crate) type ConnectionCounts = Mutex<HashMap<IpAddr, usize>>;

/// Counts one connection until dropped.
struct ConnectionSlot<E: Env> {
    server: Arc<SocketServer<E>>,
    address: IpAddr,
}

impl<E: Env> ConnectionSlot<E> {
    fn take(server: &Arc<SocketServer<E>>, is_for_nodes: bool, address: IpAddr) -> Option<Self> {
        let mut counts = server.connection_counts.lock();
        let of_address = counts.get(&address).copied().unwrap_or(0);
        let all = server.node.metrics.connections.get();
        let config = &server.node.config;
        let is_full = || {
            of_address >= config.connection_count_per_ip_max
                || all >= config.connection_count_max as i64 && !evict_unauthenticated(server)
        };
        if !is_for_nodes && is_full() {
            return None;
        }
        counts.insert(address, of_address + 1);
        server.node.metrics.connections.add(1);
        Some(Self { server: Arc::clone(server), address })
    }
}

/// Closes an unauthenticated connection if a listener has many, so that they cannot lock out clients and followers.
fn evict_unauthenticated<E: Env>(server: &SocketServer<E>) -> bool {
    let count_max = (server.node.config.connection_count_max / UNAUTHENTICATED_SHARE).max(1);
    server.unauthenticated.lock().iter().any(|connections| connections.evict_beyond(count_max))
}

impl<E: Env> Drop for ConnectionSlot<E> {
    fn drop(&mut self) {
        self.server.node.metrics.connections.add(-1);
        let mut counts = self.server.connection_counts.lock();
        if let Some(count) = counts.get_mut(&self.address) {
            *count -= 1;
            if *count == 0 {
                counts.remove(&self.address);
            }
        }
    }
}
