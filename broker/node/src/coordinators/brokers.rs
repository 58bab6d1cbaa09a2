//! Connections to other brokers, opened when they are needed. Each carries one request at a time, because responses
//! come in order and one may wait for a stalled partition.

use std::collections::BTreeMap;
use std::sync::Arc;

use client::{ClientError, Connection};
use env::Env;
use model::NodeId;
use parking_lot::Mutex;

use crate::context::{NodeContext, PeerFailures};
use crate::raft::MetadataCache;
use crate::replicas::connect_to_broker;

/// The most unused connections that are kept for one broker.
const IDLE_COUNT_MAX: usize = 3;

/// Connections to each broker's inter-broker listener.
pub(crate) struct BrokerConnections<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    /// What the connections are for. It becomes the end of their client id.
    purpose: &'static str,
    idle: Mutex<BTreeMap<NodeId, Vec<Connection<E>>>>,
    failures: PeerFailures,
}

impl<E: Env> BrokerConnections<E> {
    pub(crate) fn new(
        node: &Arc<NodeContext<E>>,
        metadata: &Arc<MetadataCache>,
        purpose: &'static str,
    ) -> Self {
        Self {
            node: Arc::clone(node),
            metadata: Arc::clone(metadata),
            purpose,
            idle: Mutex::default(),
            failures: PeerFailures::new(purpose),
        }
    }

    /// Sends the request that `build` makes for the highest common version. It fails as soon as the metadata shows that
    /// the broker is fenced, because one that has lost power or its network does not close its connections.
    pub(crate) async fn request<R: wire::Request>(
        &self,
        broker: NodeId,
        build: impl FnOnce(i16) -> R,
    ) -> Result<R::Response, ClientError> {
        let exchange = async {
            let connection = self.connection(broker).await?;
            let version = connection.version_of::<R>(i16::MAX)?;
            let response =
                connection.request_at(&build(version), version, self.node.config.request_timeout).await?;
            let mut idle = self.idle.lock();
            let idle = idle.entry(broker).or_default();
            idle.extend((idle.len() < IDLE_COUNT_MAX).then_some(connection));
            Ok(response)
        };

        let response = tokio::select! {
            biased;
            response = exchange => {
                self.failures.record(broker, &response, self.node.env.now());
                response
            }
            () = self.fenced(broker) => Err(ClientError::Invalid(format!("broker {broker} is fenced"))),
        };

        // After an error, the idle connections are dropped too, because they may lead to the same
        // dead process.
        response.inspect_err(|_| drop(self.idle.lock().remove(&broker)))
    }

    async fn connection(&self, broker: NodeId) -> Result<Connection<E>, ClientError> {
        let idle = self.idle.lock().get_mut(&broker).and_then(|idle| {
            idle.retain(|connection| !connection.is_closed());
            idle.pop()
        });
        match idle {
            Some(connection) => Ok(connection),
            None => connect_to_broker(&self.node, &self.metadata, broker, self.purpose).await,
        }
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
