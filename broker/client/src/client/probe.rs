//! Finds the brokers that the cluster still lists, but that do not respond.

use std::collections::BTreeSet;
use std::time::Duration;

use env::Env;
use futures::future::join_all;
use model::NodeId;
use wire::MetadataRequest;

use super::{Client, Lane};

impl<E: Env> Client<E> {
    /// The brokers of the cached metadata that do not respond within `limit`. This needs no permissions. Their connections
    /// leave the pool, so that a request for any broker does not wait on one of them.
    pub async fn unresponsive_brokers(&self, limit: Duration) -> BTreeSet<NodeId> {
        let probe = |id: NodeId| async move {
            let request = MetadataRequest {
                topics: Some(Vec::new()),
                allow_auto_topic_creation: true,
                ..Default::default()
            };
            let call =
                Box::pin(async { self.broker(id, Lane::Heartbeat).await?.request(&request, limit).await });
            matches!(env::timeout(self.env(), limit, call).await, Some(Ok(_))).then_some(id)
        };

        let all: BTreeSet<NodeId> = self.metadata().brokers.keys().copied().collect();
        let responding: BTreeSet<NodeId> =
            join_all(all.iter().copied().map(probe)).await.into_iter().flatten().collect();
        if responding != all {
            self.inner.pool.retain_nodes(&responding);
        }
        &all - &responding
    }
}
