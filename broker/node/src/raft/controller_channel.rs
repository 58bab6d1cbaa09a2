//! Requests to the active controller, whether it is this node or another one.

use std::sync::Arc;
use std::time::Duration;

use controller::{Context, Decision};
use env::Env;
use wire::ApiKey;

use super::log::ConnectionKind;
use super::{ActiveController, MetadataLog, RecordError};
use crate::context::{NodeContext, PeerFailures};

/// Sends requests to the current leader of the quorum.
pub(crate) struct ControllerChannel<E: Env> {
    node: Arc<NodeContext<E>>,
    raft: Arc<MetadataLog<E>>,
    /// Handles the requests while this node is the leader.
    pub(crate) local: Arc<ActiveController<E>>,
    failures: PeerFailures,
}

impl<E: Env> ControllerChannel<E> {
    pub(crate) fn new(
        node: Arc<NodeContext<E>>,
        raft: Arc<MetadataLog<E>>,
        local: Arc<ActiveController<E>>,
    ) -> Self {
        Self { node, raft, local, failures: PeerFailures::new("active-controller") }
    }

    /// Runs `decide` if this node is the active controller, and otherwise sends `request` to the one that is.
    pub(crate) async fn request<R: wire::Request>(
        &self,
        request: &R,
        decide: impl FnOnce(&Context<'_>) -> Decision<R::Response>,
    ) -> Result<R::Response, RecordError> {
        if self.raft.is_active() { self.local.decide(decide).await } else { self.forward(request).await }
    }

    /// Makes later requests open a new connection, because the present one may be dead. The controller may also be only
    /// slow, so the requests in flight continue.
    pub(crate) fn reconnect(&self) {
        mistakes::inject!(HeartbeatsKeepASilentConnection => return);
        self.raft.retire_connections(ConnectionKind::Controller);
    }

    /// The active controller and its address, for messages.
    pub(crate) fn describe_target(&self) -> String {
        let Some(leader) = self.raft.leader().borrow().node else { return "unknown".to_owned() };
        match self.raft.address_of(leader) {
            Some(address) => format!("{leader} at {address}"),
            None => leader.to_string(),
        }
    }

    /// Sends a request to the active controller under this node's own principal.
    async fn forward<R: wire::Request>(&self, request: &R) -> Result<R::Response, RecordError> {
        let kind = match R::API_KEY {
            ApiKey::CreateTopics => ConnectionKind::TopicCreation,
            _ => ConnectionKind::Controller,
        };
        self.with_controller(kind, Duration::ZERO, |connection| async move {
            let version = connection.version_of::<R>(i16::MAX)?;
            Ok(connection.request_at(request, version, self.node.config.request_timeout).await?)
        })
        .await
    }

    /// Runs `exchange` with the active controller. Fails `grace` after the quorum's leader has changed.
    pub(crate) async fn with_controller<T, F: Future<Output = Result<T, RecordError>>>(
        &self,
        kind: ConnectionKind,
        grace: Duration,
        exchange: impl FnOnce(client::Connection<E>) -> F,
    ) -> Result<T, RecordError> {
        let mut leader = self.raft.leader();
        let target = *leader.borrow_and_update();
        let other =
            target.node.filter(|node| *node != self.node.config.node_id).ok_or(RecordError::NotLeader)?;
        let response = async { exchange(self.raft.connection(other, kind).await?).await };
        let replaced = async {
            let _ = leader.wait_for(|leader| *leader != target).await;
            self.node.env.sleep(grace).await;
        };
        tokio::select! {
            biased;
            response = response => {
                self.failures.record(other, &response, self.node.env.now());
                response
            }
            // A former leader may never respond.
            () = replaced => Err(RecordError::NotLeader),
        }
    }
}
