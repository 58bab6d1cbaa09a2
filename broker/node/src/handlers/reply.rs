//! Finishes every response: the audit log records it, authorization amends it, quotas set its throttle time, and it is
//! encoded.

use std::time::Duration;

use env::{Env, FileOf, Part};
use security::quota::QuotaKind;
use wire::{Message, Request};

use super::Call;
use super::audit::PendingChanges;
use super::authorization::{Access, Amendment};
use crate::network::{EncodedResponse, RequestMemoryShare};

/// Encodes the response to one request.
pub(crate) struct Reply<R: Request, E: Env> {
    version: i16,
    correlation_id: i32,
    amendment: Option<(Amendment<R::Response>, Access)>,
    changes: Option<PendingChanges<R::Response, E>>,
    /// The client to charge; `None` while the cluster has no quota.
    client: Option<Call<E>>,
    throttle: Duration,
    /// Stays reserved until the response is encoded.
    _memory: RequestMemoryShare,
}

impl<R: Request, E: Env> Reply<R, E> {
    pub(super) fn to(call: &Call<E>) -> Self {
        let client = call.has_quotas().then(|| call.clone());
        Self {
            version: call.version(),
            correlation_id: call.head.correlation_id,
            amendment: None,
            changes: None,
            client,
            throttle: Duration::ZERO,
            _memory: call.memory.clone(),
        }
    }

    pub(super) fn amend(&mut self, amendment: Amendment<R::Response>, access: Access) {
        self.amendment = Some((amendment, access));
    }

    pub(super) fn record_changes(&mut self, changes: Option<PendingChanges<R::Response, E>>) {
        self.changes = changes;
    }

    /// Charges the bytes of records to the client's quota.
    pub(crate) fn charge(&mut self, kind: QuotaKind, bytes: u64) {
        self.throttle =
            self.client.as_ref().map_or(Duration::ZERO, |client| client.charge(kind, bytes as f64));
    }

    /// See [`crate::network::dispatch::encode`].
    pub(crate) fn encode(
        self,
        mut response: R::Response,
        files: &[Vec<Part<FileOf<E>>>],
    ) -> Option<EncodedResponse<E>> {
        if let Some(changes) = self.changes {
            changes.record(&response);
        }
        if let Some((amend, access)) = self.amendment {
            amend(&mut response, &access);
        }
        if let Some(client) = &self.client {
            let throttle = self.throttle.max(client.request_time_throttle());
            set_throttle_time(response.throttle_time_ms_mut(self.version), throttle);
        }
        crate::network::dispatch::encode::<R, E>(self.version, self.correlation_id, &response, files)
    }
}

/// Raises a response's throttle time, which the controller may have set already.
pub(crate) fn set_throttle_time(field: Option<&mut i32>, throttle: Duration) {
    if let Some(field) = field {
        *field = i32::try_from(throttle.as_micros().div_ceil(1000)).unwrap_or(i32::MAX).max(*field);
    }
}
