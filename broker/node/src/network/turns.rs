//! Keeps a connection's requests in order while some of them wait for packs of the bucket transport.
//!
//! Usually a request has appended, or blocks its connection, before the next one is read. One that waits for a pack does
//! neither, so that a pack can have many requests of one producer. It takes a turn instead, and so does every later
//! request for as long as any turn is unfinished. A request continues only when all earlier turns have ended.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use parking_lot::Mutex;
use tokio::sync::oneshot;

use super::Peer;

/// The turns of one connection.
#[derive(Debug, Default)]
pub(crate) struct Turns {
    unfinished_count: AtomicUsize,
    /// Closes when the latest turn ends.
    latest: Mutex<Option<oneshot::Receiver<()>>>,
    is_closed: AtomicBool,
}

/// One request's place in the order. Dropping it lets the next request continue.
pub(crate) struct Turn {
    peer: Arc<Peer>,
    previous: Option<oneshot::Receiver<()>>,
    _ends: oneshot::Sender<()>,
}

impl Turns {
    pub(crate) fn unfinished_count(&self) -> usize {
        self.unfinished_count.load(Ordering::Relaxed)
    }

    /// Whether the connection has closed, so that no client awaits the responses.
    pub(crate) fn is_closed(&self) -> bool {
        self.is_closed.load(Ordering::Relaxed)
    }

    pub(super) fn close(&self) {
        self.is_closed.store(true, Ordering::Relaxed);
    }
}

impl Turn {
    pub(crate) fn take(peer: &Arc<Peer>) -> Self {
        let (ends, ended) = oneshot::channel();
        peer.turns.unfinished_count.fetch_add(1, Ordering::Relaxed);
        let previous = peer.turns.latest.lock().replace(ended);
        Self { peer: Arc::clone(peer), previous, _ends: ends }
    }

    /// Completes when all earlier turns have ended.
    pub(crate) async fn wait(&mut self) {
        if let Some(previous) = self.previous.take() {
            // Nothing is ever sent.
            let _ = previous.await;
        }
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        self.peer.turns.unfinished_count.fetch_sub(1, Ordering::Relaxed);
    }
}
