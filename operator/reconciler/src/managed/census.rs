//! Counts what each cluster's Kafka has and no resource of a kind declares, for `status.unmanaged`.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::Instant;

use super::queue::WorkQueue;
use super::{Kind, Resource, check_cluster};
use crate::catalog::{CatalogSnapshot, ClusterEntry, Key};
use crate::context::Context;

/// How often the resources are checked for changes, which needs no request.
const TICK: Duration = Duration::from_secs(5);
/// How often an unchanged cluster is counted, since no watch reports what clients create.
const INTERVAL: Duration = Duration::from_secs(60);

/// When each cluster is counted next.
#[derive(Default)]
pub(super) struct Schedule {
    clusters: BTreeMap<Key, LastCount>,
    /// `None` while there is nothing to count.
    pub(super) tick: Option<Instant>,
}

struct LastCount {
    /// A hash of the resources' versions.
    hash: u64,
    started: Instant,
    is_running: bool,
}

/// A count that is due.
pub(super) struct Counting<E: Env, K: Kind> {
    key: Key,
    cluster: Arc<ClusterEntry<E>>,
    resources: Vec<Arc<Resource<K>>>,
}

impl Schedule {
    /// Run each, and pass its result to [`Self::finish`].
    pub(super) fn take<E: Env, K: Kind>(
        &mut self,
        known: &CatalogSnapshot<E>,
        queue: &WorkQueue<K>,
        now: Instant,
    ) -> Vec<Counting<E, K>> {
        let mut due = Vec::new();
        if !K::COUNTS_UNMANAGED || self.tick > Some(now) {
            return due;
        }

        self.tick = (!known.clusters.is_empty()).then_some(now + TICK);
        self.clusters.retain(|key, last| last.is_running || known.clusters.contains_key(key));
        for (key, cluster) in known.clusters.iter().filter(|(_, cluster)| can_be_counted(cluster)) {
            let mut hasher = DefaultHasher::new();
            queue.for_cluster(key).for_each(|resource| resource.version.hash(&mut hasher));
            let hash = hasher.finish();

            let is_due =
                |last: &LastCount| !last.is_running && (last.hash != hash || now >= last.started + INTERVAL);
            if self.clusters.get(key).is_none_or(is_due) {
                self.clusters.insert(key.clone(), LastCount { hash, started: now, is_running: true });
                let resources = queue.for_cluster(key).cloned().collect();
                due.push(Counting { key: key.clone(), cluster: Arc::clone(cluster), resources });
            }
        }
        due
    }

    pub(super) fn finish(&mut self, cluster: &Key) {
        if let Some(last) = self.clusters.get_mut(cluster) {
            last.is_running = false;
        }
    }
}

fn can_be_counted<E: Env>(cluster: &ClusterEntry<E>) -> bool {
    cluster.client.is_some() && cluster.outage.is_none() && !cluster.grants.recovery.is_unfinished
}

impl<E: Env, K: Kind> Counting<E, K> {
    /// Returns the cluster. Nothing is counted unless all namespaces have been listed.
    pub(super) async fn run(self, context: &Context<E>, are_complete: bool) -> Key {
        let Some(client) = self.cluster.client.as_ref().filter(|_| are_complete) else { return self.key };
        let counting = async {
            check_cluster(client, self.cluster.cluster_id.as_deref()).await?;
            K::count_unmanaged(client, &self.cluster.grants, &self.resources).await
        };

        match counting.await {
            Ok(counted) => context.clusters.set_unmanaged(&self.key, counted),
            Err(error) => {
                tracing::debug!(kind = K::NAME, cluster = self.key.name, %error, "failed to count what no resource declares; retrying");
            }
        }
        self.key
    }
}
