//! The remote end of a connection, as handlers see it.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::time::Duration;

use env::Env;
use image::MetadataImage;
use model::{BrokerEpoch, Instant, NodeId};
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::memory::RequestMemory;
use super::redirects::Redirects;
use super::turns::Turns;
use super::{BoundListener, ClientActivity, ClientTable, SocketServer};
use crate::context::NodeContext;
use crate::transport::Pace;

/// What the requests of one connection share.
#[derive(Debug)]
pub(crate) struct Peer {
    pub(crate) address: SocketAddr,
    pub(crate) listener: Arc<BoundListener>,
    /// The broker that sends heartbeats or fetches metadata on this connection.
    pub(crate) broker: Mutex<Option<(NodeId, BrokerEpoch)>>,
    /// Whether its last fetch was an authorized follower's, which no client quota applies to.
    pub(crate) is_replica: AtomicBool,
    /// Whether it has made a request that only nodes make, with the permissions of a node and on a listener that nodes use.
    pub(crate) is_node: AtomicBool,
    /// Whether it has sent ApiVersions.
    pub(super) has_negotiated: AtomicBool,
    /// No request is read before this time, because the client has exceeded a quota.
    pub(crate) muted_until: Mutex<Option<Instant>>,
    /// Selects the memory budget of its requests.
    pub(crate) kind: Mutex<PeerKind>,
    /// What ends its share sessions when it is dropped.
    pub(crate) session_owner: std::sync::OnceLock<Box<dyn std::any::Any + Send + Sync>>,
    pub(crate) activity: Mutex<ClientActivity>,
    /// All clients of the node.
    pub(crate) clients: Arc<ClientTable>,
    /// How many of its requests still owe the audit log their outcome.
    pub(crate) unrecorded_change_count: AtomicUsize,
    pub(crate) turns: Turns,
    pub(crate) pace: Mutex<Pace>,
    pub(crate) redirects: Mutex<Redirects>,
    pub(super) memory: RequestMemory,
    /// Notified when the connection must close, to free the responses that it has not read.
    pub(super) evicted: Arc<Notify>,
}

/// What a connection's requests have shown about its sender.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PeerKind {
    Unknown,
    /// It has fetched as a consumer.
    Consumer,
    /// It has made an authorized request that only nodes make.
    Node,
}

/// Whether a client id is `broker-<id>-…`, with the id of another registered broker.
pub(crate) fn names_other_broker<E: Env>(
    client_id: &str,
    node: &NodeContext<E>,
    image: &MetadataImage,
) -> bool {
    let id = client_id.strip_prefix("broker-").and_then(|rest| rest.split_once('-')?.0.parse().ok());
    id.map(NodeId).is_some_and(|id| id != node.config.node_id && image.cluster.brokers.contains_key(&id))
}

impl Peer {
    pub(super) fn new<E: Env>(
        address: SocketAddr,
        listener: Arc<BoundListener>,
        server: &SocketServer<E>,
    ) -> Self {
        Self {
            address,
            listener,
            broker: Mutex::default(),
            is_replica: AtomicBool::new(false),
            is_node: AtomicBool::new(false),
            has_negotiated: AtomicBool::new(false),
            muted_until: Mutex::default(),
            kind: Mutex::new(PeerKind::Unknown),
            session_owner: Default::default(),
            activity: Mutex::new(ClientActivity::new(&server.clients, server.node.env.now())),
            clients: Arc::clone(&server.clients),
            unrecorded_change_count: AtomicUsize::new(0),
            turns: Turns::default(),
            pace: Mutex::default(),
            redirects: Mutex::default(),
            memory: server.request_memory.clone(),
            evicted: Arc::default(),
        }
    }

    /// Stops reading from the connection for `time`, and counts the part of it in which it was not muted already.
    pub(super) fn mute(&self, now: Instant, time: Duration) {
        let mut muted_until = self.muted_until.lock();
        let earlier_end = muted_until.map_or(now, |end| end.max(now));
        let end = earlier_end.max(now + time);
        *muted_until = Some(end);
        drop(muted_until);

        self.activity.lock().count_throttle(end.saturating_since(earlier_end));
    }
}
