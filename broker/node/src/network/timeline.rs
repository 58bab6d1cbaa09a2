//! The moments of one request's life, from which its time is split into phases.

use model::Instant;
use wire::ApiKey;

use crate::metrics::{Metrics, Phase};

/// When a request reached each step. It travels with the request, so that measuring allocates nothing.
#[derive(Clone, Copy, Debug)]
pub(super) struct Timeline {
    pub(super) key: ApiKey,
    pub(super) received: Instant,
    pub(super) started: Instant,
    /// When its handler returned a response, or had to wait.
    pub(super) handled: Instant,
    /// When its response was ready.
    pub(super) ready: Instant,
}

impl Timeline {
    /// Records a request whose response was written from `sending` to `sent`, on a connection that is throttled until
    /// `muted_until`.
    pub(super) fn record(
        &self,
        metrics: &Metrics,
        sending: Instant,
        sent: Instant,
        muted_until: Option<Instant>,
    ) {
        metrics.api(self.key).times.record(&[
            (Phase::Queue, self.started.saturating_since(self.received)),
            (Phase::Local, self.handled.saturating_since(self.started)),
            (Phase::Remote, self.ready.saturating_since(self.handled)),
            (Phase::ResponseQueue, sending.saturating_since(self.ready)),
            (Phase::ResponseSend, sent.saturating_since(sending)),
            (Phase::Total, sent.saturating_since(self.received)),
            (Phase::Throttle, muted_until.unwrap_or(self.ready).saturating_since(self.ready)),
        ]);
    }
}
