//! Logs requests to other nodes that keep failing.

use std::collections::BTreeMap;
use std::fmt::Display;

use client::FailureStreak;
use model::{Instant, NodeId};
use parking_lot::Mutex;

/// The outcomes of one kind of request, by peer.
pub(crate) struct PeerFailures {
    /// What the requests are for.
    purpose: &'static str,
    streaks: Mutex<BTreeMap<NodeId, FailureStreak>>,
}

impl PeerFailures {
    pub(crate) fn new(purpose: &'static str) -> Self {
        Self { purpose, streaks: Mutex::default() }
    }

    /// Warns at a limited rate while the requests to `peer` fail, and logs when that ends.
    pub(crate) fn record<T>(&self, peer: NodeId, outcome: &Result<T, impl Display>, now: Instant) {
        match outcome {
            Ok(_) => self.record_success(peer),
            Err(error) => self.record_failure(peer, error, now),
        }
    }

    fn record_success(&self, peer: NodeId) {
        let streak = self.streaks.lock().remove(&peer);
        if streak.is_some_and(|mut streak| streak.record_success()) {
            tracing::info!(peer = peer.0, purpose = self.purpose, "requests to another node succeed again");
        }
    }

    fn record_failure(&self, peer: NodeId, error: &dyn Display, now: Instant) {
        let lasting = self.streaks.lock().entry(peer).or_default().record_failure(now);
        if let Some(duration) = lasting {
            tracing::warn!(peer = peer.0, purpose = self.purpose, failing_for_s = duration.as_secs(), %error,
                "requests to another node keep failing; retrying. Check that it runs, its advertised address, and the TLS \
                 and SASL settings between the nodes");
        }
    }
}
