//! Connections to other brokers, each shared by all transactions and opened when it is first needed.

use std::collections::BTreeMap;
use std::sync::Arc;

use client::{ClientError, Connection};
use env::Env;
use model::NodeId;
use parking_lot::Mutex;

use crate::context::NodeContext;
use crate::raft::MetadataCache;
use crate::replicas::connect_to_broker;

/// The lock is held while connecting.
type Slot<E> = Arc<tokio::sync::Mutex<Option<Connection<E>>>>;

/// One connection to each broker's inter-broker listener.
pub(super) struct BrokerConnections<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    /// The end of the client id.
    purpose: &'static str,
    slots: Mutex<BTreeMap<NodeId, Slot<E>>>,
}

impl<E: Env> BrokerConnections<E> {
    pub(super) fn new(
        node: &Arc<NodeContext<E>>,
        metadata: &Arc<MetadataCache>,
        purpose: &'static str,
    ) -> Self {
        Self { node: Arc::clone(node), metadata: Arc::clone(metadata), purpose, slots: Mutex::default() }
    }

    /// Sends the request that `build` makes for the highest common version. It fails as soon as the metadata shows that
    /// the broker is fenced, because one that has lost power or its network does not close its connections.
    pub(super) async fn request<R: wire::Request>(
        &self,
        broker: NodeId,
        build: impl FnOnce(i16) -> R,
    ) -> Result<R::Response, ClientError> {
        let exchange = async {
            let connection = self.connection(broker).await?;
            let version = connection.version_of::<R>(i16::MAX)?;
            connection.request_at(&build(version), version, self.node.config.request_timeout).await
        };
        tokio::select! {
            biased;
            response = exchange => response,
            () = self.fenced(broker) => {
                self.slots.lock().remove(&broker);
                Err(ClientError::Invalid(format!("broker {broker} is fenced")))
            }
        }
    }

    async fn connection(&self, broker: NodeId) -> Result<Connection<E>, ClientError> {
        let slot = Arc::clone(self.slots.lock().entry(broker).or_default());
        let limit = self.node.config.request_timeout;
        let Some(mut slot) = env::timeout(&self.node.env, limit, slot.lock()).await else {
            return Err(ClientError::Invalid(format!("no connection to broker {broker} within {limit:?}")));
        };
        if let Some(connection) = slot.as_ref().filter(|connection| !connection.is_closed()) {
            return Ok(connection.clone());
        }
        let connection = connect_to_broker(&self.node, &self.metadata, broker, self.purpose).await?;
        Ok(slot.insert(connection).clone())
    }

    async fn fenced(&self, broker: NodeId) {
        loop {
            self.node.env.sleep(self.node.config.cluster.broker_heartbeat_interval).await;
            if self.metadata.image().cluster.brokers.get(&broker).is_none_or(|broker| broker.fenced) {
                return;
            }
        }
    }
}
