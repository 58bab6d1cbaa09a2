//! Applies client quotas: charges what a request uses, and stops reading from a connection while it is throttled.
//!
//! No quota applies to a node's own requests. Any client can send a node's client id, and without logins it also has a
//! node's principal, so a connection counts as a node's only after a request that only nodes make.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use arc_swap::ArcSwapOption;
use env::Env;
use image::MetadataImage;
use model::Instant;
use security::quota::{Quota, QuotaKind, QuotaTable, Usage};

use super::dispatch::RequestContext;
use crate::config::ListenerRole;
use crate::context::NodeContext;

/// The quotas of the cluster, and their usage on this node.
pub(crate) struct ClientQuotas<E: Env> {
    node: Arc<NodeContext<E>>,
    /// `None` while the cluster has no quota.
    table: ArcSwapOption<QuotaTable>,
    usage: Usage,
    /// Controller mutations have windows of their own.
    mutation_usage: Usage,
    /// The longest delay for request time or for a new connection.
    window: Duration,
}

/// A new connection beyond the `connection_creation_rate` of its address.
#[derive(Clone, Copy)]
pub(crate) struct ExcessConnection {
    /// It waits until then, for at most one window.
    pub(super) until: Instant,
    /// Whether it is closed afterwards.
    pub(super) is_refused: bool,
}

impl<E: Env> ClientQuotas<E> {
    pub(crate) fn new(node: &Arc<NodeContext<E>>) -> Self {
        let windows = &node.config.security.quota_windows;
        let seed = node.env.random_u64();
        let usage = |burst| Usage::new(burst, seed, node.env.now());
        Self {
            node: Arc::clone(node),
            table: ArcSwapOption::empty(),
            usage: usage(windows.burst),
            mutation_usage: usage(windows.mutation_burst),
            window: windows.window,
        }
    }

    pub(crate) fn update(&self, before: &MetadataImage, image: &MetadataImage) {
        if before.client_quotas.diff(&image.client_quotas).next().is_none() {
            return;
        }
        let mut table = QuotaTable::default();
        for (entity, quotas) in &image.client_quotas {
            quotas.iter().for_each(|(key, rate)| table.set(&entity.0, key, *rate));
        }
        self.table.store((!image.client_quotas.is_empty()).then(|| table.into()));
    }

    /// Whether any quota is set.
    pub(crate) fn is_active(&self) -> bool {
        self.table.load().is_some()
    }

    /// Charges a new connection from `address`; `None` if it is within the quota.
    pub(crate) fn charge_connection(&self, address: IpAddr) -> Option<ExcessConnection> {
        let table = self.table.load_full()?;
        let address = address.to_canonical().to_string();
        let quota = table.connection_quota(&address)?;
        let delay = self.usage.record(&quota, 1.0, self.node.env.now());
        if delay > self.window {
            self.usage.record(&quota, -1.0, self.node.env.now());
        }
        let until = self.node.env.now() + delay.min(self.window);
        (!delay.is_zero()).then_some(ExcessConnection { until, is_refused: delay > self.window })
    }

    /// How long to wait before accepting the next connection, for a limit of `rate` per second on one or all listeners.
    pub(crate) fn accept_delay(&self, rate: f64, listener: Option<&str>) -> Duration {
        let quota = Quota { kind: QuotaKind::Connections, rate, user: listener, client: None };
        self.usage.record(&quota, 1.0, self.node.env.now()).min(self.window)
    }

    fn with_quota<T>(
        &self,
        request: &RequestContext,
        kind: QuotaKind,
        apply: impl FnOnce(&Usage, &Quota<'_>) -> T,
    ) -> Option<T> {
        let table = self.table.load();
        let principal = (!is_exempt(request, kind)).then(|| request.requester.principal())?;
        let quota = table.as_ref()?.client_quota(kind, principal.name(), request.client_id())?;
        let usage = if kind == QuotaKind::ControllerMutations { &self.mutation_usage } else { &self.usage };
        Some(apply(usage, &quota))
    }

    /// How much of a quota is left, negative if it is exceeded; `None` if the client has no such quota.
    pub(crate) fn remaining_quota(&self, request: &RequestContext, kind: QuotaKind) -> Option<f64> {
        self.with_quota(request, kind, |usage, quota| usage.remaining(quota, self.node.env.now()))
    }

    /// Charges the time for which a request occupied a thread. Requests between nodes are free, as in Kafka.
    pub(crate) fn charge_request_time(&self, request: &RequestContext, time: Duration) -> Duration {
        let is_between_nodes = request.peer.listener.role == ListenerRole::Controller
            || request.peer.is_replica.load(Ordering::Relaxed);
        if is_between_nodes {
            Duration::ZERO
        } else {
            self.charge(request, QuotaKind::RequestTime, time.as_secs_f64() * 100.0)
        }
    }

    /// Charges `amount` to the client's quota and returns its throttle time, during which its connection is not read.
    pub(crate) fn charge(&self, request: &RequestContext, kind: QuotaKind, amount: f64) -> Duration {
        let charged =
            self.with_quota(request, kind, |usage, quota| usage.record(quota, amount, self.node.env.now()));
        let throttle = match (kind, charged) {
            (_, None | Some(Duration::ZERO)) => return Duration::ZERO,
            (QuotaKind::RequestTime, Some(throttle)) => throttle.min(self.window),
            (_, Some(throttle)) => throttle,
        };
        self.node.metrics.throttled_requests.add(u64::from(amount > 0.0));

        // A forwarded request shares its connection with those of other clients.
        if !request.is_forwarded {
            request.peer.mute(self.node.env.now(), throttle);
        }
        throttle
    }
}

/// Whether quotas of this kind do not apply to the request.
fn is_exempt(request: &RequestContext, kind: QuotaKind) -> bool {
    let is_used_by_nodes = match kind {
        QuotaKind::RequestTime | QuotaKind::Fetch => true,
        QuotaKind::ControllerMutations => request.peer.listener.role == ListenerRole::Controller,
        QuotaKind::Produce | QuotaKind::Connections => false,
    };
    request.requester.principal().is_node()
        || request.requester.principal().is_registry()
        || request.opens_connection
        || is_used_by_nodes && !request.is_forwarded && request.peer.is_node.load(Ordering::Relaxed)
}
