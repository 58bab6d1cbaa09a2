//! A request as its handler sees it.

use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use env::Env;
use image::MetadataImage;
use security::Requester;
use security::audit::Actor;
use security::quota::QuotaKind;

use super::audit::{DenialEvents, Trail};
use super::authorization::{Access, AccessControl};
use crate::config::ListenerRole;
use crate::context::NodeContext;
use crate::network::dispatch::RequestContext;
use crate::network::{ClientQuotas, Peer, PeerKind, ScramCredentials, names_other_broker};
use crate::raft::{ControllerChannel, MetadataCache, MetadataLog};

/// The parts that every node has, whatever its roles.
pub(crate) struct CommonParts<E: Env> {
    pub(crate) node: Arc<NodeContext<E>>,
    pub(crate) raft: Arc<MetadataLog<E>>,
    pub(crate) metadata: Arc<MetadataCache>,
    pub(crate) controller: Arc<ControllerChannel<E>>,
    /// `None` without an authorizer.
    pub(crate) access_control: Option<Arc<AccessControl>>,
    pub(crate) registry_access: Arc<AccessControl>,
    pub(crate) credentials: Arc<ScramCredentials>,
    pub(crate) client_quotas: Arc<ClientQuotas<E>>,
}

impl<E: Env> CommonParts<E> {
    fn control_of(&self, requester: &Requester) -> Option<&Arc<AccessControl>> {
        if requester.principal().is_registry() {
            Some(&self.registry_access)
        } else {
            self.access_control.as_ref()
        }
    }
}

/// Everything about a request but its body: its header, its client, and that client's permissions and quotas.
#[derive(Clone)]
pub(crate) struct Call<E: Env> {
    pub(super) context: RequestContext,
    /// What the handler tells the audit log about a change.
    pub(super) trail: Trail,
    parts: Arc<CommonParts<E>>,
}

impl<E: Env> Deref for Call<E> {
    type Target = RequestContext;

    fn deref(&self) -> &RequestContext {
        &self.context
    }
}

impl<E: Env> Call<E> {
    pub(super) fn new(parts: &Arc<CommonParts<E>>, context: RequestContext) -> Self {
        Self { context, trail: Trail::default(), parts: Arc::clone(parts) }
    }

    pub(super) fn node(&self) -> &NodeContext<E> {
        &self.parts.node
    }

    pub(super) fn shared_node(&self) -> Arc<NodeContext<E>> {
        Arc::clone(&self.parts.node)
    }

    /// The client, as audit events name it.
    pub(super) fn actor(&self) -> Actor {
        Actor::new(&self.requester, self.head.client_id.as_deref())
    }

    pub(super) fn raft(&self) -> &MetadataLog<E> {
        &self.parts.raft
    }

    pub(super) fn controller(&self) -> &ControllerChannel<E> {
        &self.parts.controller
    }

    pub(super) fn credentials(&self) -> &ScramCredentials {
        &self.parts.credentials
    }

    /// The latest published metadata, without the topics that are being restored.
    pub(super) fn image(&self) -> Arc<MetadataImage> {
        self.parts.metadata.visible_image()
    }

    /// Whether other brokers may use the listener that the request came in on.
    pub(super) fn may_replicate(&self) -> bool {
        let config = &self.node().config;
        !config.restricts_replica_fetches || self.peer.listener.name == config.inter_broker_listener
    }

    /// Records that the connection has made an authorized request that only nodes make.
    pub(super) fn mark_as_node(&self) {
        *self.peer.kind.lock() = PeerKind::Node;
        if self.peer.is_node.load(Ordering::Relaxed) {
            return;
        }

        let listener = &self.peer.listener;
        let is_used_by_nodes = listener.role == ListenerRole::Controller
            || listener.name == self.node().config.inter_broker_listener;

        // An administrator may send WriteTxnMarkers without these permissions.
        let has_rights = self.has_node_permissions(&self.requester);
        self.peer.is_node.store(is_used_by_nodes && has_rights, Ordering::Relaxed);
    }

    /// Whether a connection has the listener, the client id and the permissions of another broker.
    pub(super) fn is_other_broker(&self, peer: &Peer, requester: &Requester, client_id: &str) -> bool {
        peer.listener.name == self.node().config.inter_broker_listener
            && names_other_broker(client_id, self.node(), &self.image())
            && self.has_node_permissions(requester)
    }

    fn has_node_permissions(&self, requester: &Requester) -> bool {
        self.parts.control_of(requester).is_none_or(|control| control.has_node_rights(requester))
    }

    pub(super) fn has_authorizer(&self) -> bool {
        self.parts.access_control.is_some()
    }

    /// The principal's permissions; `None` if it has all, as a super user or without an authorizer.
    pub(super) fn access(&self) -> Option<Access> {
        self.access_of(&self.requester)
    }

    /// The same for any principal.
    pub(super) fn access_of(&self, requester: &Arc<Requester>) -> Option<Access> {
        let control = self.parts.control_of(requester).filter(|control| !control.is_super_user(requester))?;
        Some(Access {
            control: Arc::clone(control),
            requester: Arc::clone(requester),
            image: self.image(),
            listener: self.listener(),
            api: self.head.api_key,
            version: self.version(),
            denial_events: DenialEvents::for_call(self),
        })
    }

    /// Whether the cluster has any client quota.
    pub(super) fn has_quotas(&self) -> bool {
        self.parts.client_quotas.is_active()
    }

    /// See [`ClientQuotas::remaining_quota`].
    pub(super) fn remaining_quota(&self, kind: QuotaKind) -> Option<f64> {
        self.parts.client_quotas.remaining_quota(self, kind)
    }

    /// See [`ClientQuotas::charge`].
    pub(super) fn charge(&self, kind: QuotaKind, amount: f64) -> Duration {
        self.parts.client_quotas.charge(self, kind, amount)
    }

    /// The throttle time that the client has incurred by its request time.
    pub(super) fn request_time_throttle(&self) -> Duration {
        self.parts.client_quotas.charge_request_time(self, Duration::ZERO)
    }
}
