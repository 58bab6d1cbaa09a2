//! Who is connected: the table of a broker's authenticated connections, and what each has done.
//!
//! A request locks only its own connection's entry. The lists of topics and groups share one memory limit; a connection
//! whose list is incomplete says so.

mod activity;
mod used_set;

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, Weak};

use parking_lot::Mutex;

use super::Peer;
use crate::metrics::Metrics;
pub(crate) use activity::{ClientActivity, Direction, Identity, TopicUse};
use used_set::EntryPool;

/// The connections to a node's broker listeners that have logged in, or need not.
#[derive(Debug)]
pub(crate) struct ClientTable {
    /// The connections in the order of their logins.
    peers: Mutex<BTreeMap<i64, Weak<Peer>>>,
    next_id: AtomicI64,
    entries: Arc<EntryPool>,
    metrics: Arc<Metrics>,
}

/// Keeps a connection in the table.
pub(super) struct ListedClient {
    table: Arc<ClientTable>,
    id: i64,
}

impl ClientTable {
    pub(super) fn new(list_bytes_max: usize, metrics: Arc<Metrics>) -> Self {
        Self {
            peers: Mutex::default(),
            next_id: AtomicI64::new(0),
            entries: EntryPool::new(list_bytes_max),
            metrics,
        }
    }

    pub(super) fn add(self: &Arc<Self>, peer: &Arc<Peer>) -> ListedClient {
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        self.peers.lock().insert(id, Arc::downgrade(peer));
        ListedClient { table: Arc::clone(self), id }
    }

    /// The connection with the next higher id.
    pub(crate) fn after(&self, id: i64) -> Option<(i64, Arc<Peer>)> {
        let peers = self.peers.lock();
        let mut later = peers.range((Bound::Excluded(id), Bound::Unbounded));
        later.find_map(|(id, peer)| Some((*id, peer.upgrade()?)))
    }
}

impl Drop for ListedClient {
    fn drop(&mut self) {
        self.table.peers.lock().remove(&self.id);
    }
}
