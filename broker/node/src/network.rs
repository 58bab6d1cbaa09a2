//! Listeners and connections: framing, the SASL exchange, dispatch and throttling.
//!
//! This layer knows no handler. It passes each request to the [`RequestHandler`] that it was built with.

mod acceptor;
#[cfg(test)]
mod apis_page;
mod client_quotas;
mod connection;
pub(crate) mod dispatch;
mod frame_reader;
mod listener;
mod scram_credentials;
mod timeline;

use std::sync::Arc;

use env::Env;

use crate::context::NodeContext;
use crate::raft::ActiveController;
use acceptor::ConnectionCounts;
use dispatch::RequestHandler;
use frame_reader::RequestMemory;

pub(crate) use client_quotas::ClientQuotas;
pub(crate) use connection::EncodedResponse;
pub(crate) use frame_reader::RequestMemoryShare;
pub(crate) use listener::{BoundListener, ListenerOf};
pub(crate) use scram_credentials::ScramCredentials;

/// What all listeners and connections of a node share.
pub(crate) struct SocketServer<E: Env> {
    node: Arc<NodeContext<E>>,
    /// Is notified when a broker's connection closes.
    controller: Arc<ActiveController<E>>,
    client_quotas: Arc<ClientQuotas<E>>,
    credentials: Arc<ScramCredentials>,
    handler: RequestHandler<E>,
    request_memory: RequestMemory,
    connection_counts: ConnectionCounts,
}

impl<E: Env> SocketServer<E> {
    pub(crate) fn new(
        node: Arc<NodeContext<E>>,
        controller: Arc<ActiveController<E>>,
        client_quotas: Arc<ClientQuotas<E>>,
        credentials: Arc<ScramCredentials>,
        handler: RequestHandler<E>,
    ) -> Self {
        // A request larger than the whole pool could never be read.
        let request_memory =
            RequestMemory::new(node.config.request_memory_bytes.max(node.config.request_bytes_max));
        let connection_counts = ConnectionCounts::default();
        Self { node, controller, client_quotas, credentials, handler, request_memory, connection_counts }
    }

    /// Accepts connections on these sockets until the node stops.
    pub(crate) fn serve(self: &Arc<Self>, sockets: Vec<(ListenerOf<E>, BoundListener)>) {
        for (socket, listener) in sockets {
            self.node.spawn("listener", acceptor::accept(Arc::clone(self), socket, Arc::new(listener)));
        }
    }

    pub(crate) fn free_request_memory_bytes(&self) -> usize {
        self.request_memory.free_bytes()
    }
}
