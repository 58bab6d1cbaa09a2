//! Listeners and connections: framing, the SASL exchange, dispatch and throttling.
//!
//! This layer knows no handler. It passes each request to the [`RequestHandler`] that it was built with.

mod acceptor;
#[cfg(test)]
mod apis_page;
mod client_quotas;
mod clients;
mod connection;
pub(crate) mod dispatch;
mod frame_reader;
mod listener;
mod memory;
mod peer;
mod redirects;
mod scram_credentials;
mod timeline;
mod turns;

use std::sync::Arc;

use env::Env;
use parking_lot::Mutex;
use security::Requester;

use crate::config::ListenerRole;
use crate::context::NodeContext;
use crate::raft::{ActiveController, MetadataCache};
use acceptor::ConnectionCounts;
use connection::Unauthenticated;
use dispatch::RequestHandler;
use memory::RequestMemory;

pub(crate) use client_quotas::ClientQuotas;
pub(crate) use clients::{ClientActivity, ClientTable, Direction, Identity, TopicUse};
pub(crate) use connection::EncodedResponse;
pub(crate) use listener::{BoundListener, ListenerOf};
pub use memory::MemoryPoolView;
pub(crate) use memory::{Demand, RequestMemoryShare};
pub(crate) use peer::{Peer, PeerKind, names_other_broker};
pub(crate) use scram_credentials::ScramCredentials;
pub(crate) use turns::Turn;

/// Says whether a principal has the right to make the requests of a node.
pub(crate) type NodeRights = Box<dyn Fn(&Requester) -> bool + Send + Sync>;

/// What all listeners and connections of a node share.
pub(crate) struct SocketServer<E: Env> {
    node: Arc<NodeContext<E>>,
    /// Is notified when a broker's connection closes.
    controller: Arc<ActiveController<E>>,
    metadata: Arc<MetadataCache>,
    client_quotas: Arc<ClientQuotas<E>>,
    credentials: Arc<ScramCredentials>,
    handler: RequestHandler<E>,
    has_node_rights: NodeRights,
    request_memory: RequestMemory,
    clients: Arc<ClientTable>,
    connection_counts: Mutex<ConnectionCounts>,
    /// Those of each listener.
    unauthenticated: Mutex<Vec<Arc<Unauthenticated>>>,
}

impl<E: Env> SocketServer<E> {
    pub(crate) fn new(
        node: Arc<NodeContext<E>>,
        controller: Arc<ActiveController<E>>,
        metadata: Arc<MetadataCache>,
        client_quotas: Arc<ClientQuotas<E>>,
        credentials: Arc<ScramCredentials>,
        handler: RequestHandler<E>,
        has_node_rights: NodeRights,
    ) -> Self {
        Self {
            request_memory: RequestMemory::new(node.config.request_memory_bytes, &node.config.memory),
            connection_counts: Mutex::default(),
            clients: Arc::new(ClientTable::new(
                node.config.memory.client_topic_bytes,
                Arc::clone(&node.metrics),
            )),
            unauthenticated: Mutex::default(),
            node,
            controller,
            metadata,
            client_quotas,
            credentials,
            handler,
            has_node_rights,
        }
    }

    /// Starts to follow the connection limits.
    pub(crate) fn start(self: &Arc<Self>) {
        self.node.spawn("connection-limits", acceptor::resolve_overrides(Arc::clone(self)));
    }

    /// Accepts connections on these sockets until the node stops.
    pub(crate) fn serve(self: &Arc<Self>, sockets: Vec<(ListenerOf<E>, BoundListener)>) {
        for (socket, listener) in sockets {
            let env = env_of_listener(&self.node.env, listener.role);
            self.node.spawn_on(
                &env,
                "listener",
                acceptor::accept(Arc::clone(self), socket, Arc::new(listener)),
            );
        }
    }

    pub(crate) fn free_request_memory_bytes(&self) -> usize {
        self.request_memory.free_bytes()
    }

    pub(crate) fn memory_pools(&self) -> Vec<MemoryPoolView> {
        self.request_memory.views()
    }
}

/// The environment of a listener and its connections. A controller's carry the quorum's requests and the heartbeats.
pub(crate) fn env_of_listener<E: Env>(env: &E, role: ListenerRole) -> E {
    match role {
        ListenerRole::Controller => env.reserved(),
        ListenerRole::Broker => env.clone(),
    }
}
