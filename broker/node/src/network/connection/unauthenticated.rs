//! Bounds the number of a listener's connections that have not authenticated yet.
//!
//! When there are too many, the oldest is closed. Refusing new ones would let idle sockets lock every client out.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::oneshot;

/// The unauthenticated connections of one listener, by age.
#[derive(Default)]
pub(crate) struct Unauthenticated(Mutex<Waiting>);

#[derive(Default)]
struct Waiting {
    next_number: u64,
    connections: BTreeMap<u64, oneshot::Sender<()>>,
}

/// Counts one connection until it is dropped.
pub(crate) struct UnauthenticatedSlot {
    all: Arc<Unauthenticated>,
    number: u64,
    evicted: oneshot::Receiver<()>,
}

impl Unauthenticated {
    pub(crate) fn enter(self: &Arc<Self>, count_max: usize) -> UnauthenticatedSlot {
        let (sender, evicted) = oneshot::channel();
        let mut waiting = self.0.lock();
        if waiting.connections.len() >= count_max {
            waiting.connections.pop_first();
        }
        let number = waiting.next_number;
        waiting.next_number += 1;
        waiting.connections.insert(number, sender);
        UnauthenticatedSlot { all: Arc::clone(self), number, evicted }
    }

    /// Closes the oldest connection if there are more than `count_max`, and returns whether it did.
    pub(crate) fn evict_beyond(&self, count_max: usize) -> bool {
        let mut waiting = self.0.lock();
        waiting.connections.len() > count_max && waiting.connections.pop_first().is_some()
    }
}

impl UnauthenticatedSlot {
    /// Completes when a newer connection has taken this slot.
    pub(super) async fn evicted(&mut self) {
        let _ = (&mut self.evicted).await;
    }
}

impl Drop for UnauthenticatedSlot {
    fn drop(&mut self) {
        self.all.0.lock().connections.remove(&self.number);
    }
}
