//! Keeps the record of owners in each cluster (see [`plan::rules::recovery`]) equal to the resources of a kind.
//!
//! This is no part of a batch, because a resource without a finalizer is deleted without one.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

use client::Client;
use env::Env;
use model::Instant;
use plan::objects::outage::Outage;
use plan::rules::recovery::{Inheritance, Owning, owner_changes, unclaimed_owners};

use super::kind::Object;
use super::queue::WorkQueue;
use super::{INTERVAL, InKafka, Kind, Resource, check_cluster, scope};
use crate::catalog::{CatalogSnapshot, ClusterEntry, Key};
use crate::context::Context;

/// How often the resources are checked for changes, which needs no request.
const TICK: Duration = Duration::from_secs(1);
const RETRY_BACKOFF: Duration = Duration::from_secs(10);

/// All resources of a kind that name one cluster.
pub(crate) struct AllResources<E: Env, K: Kind> {
    pub(crate) key: Key,
    pub(crate) cluster: Arc<ClusterEntry<E>>,
    pub(crate) resources: Vec<Arc<Resource<K>>>,
    /// Whether every watched namespace has been listed.
    is_complete: bool,
}

/// When each cluster's record is compared next.
#[derive(Default)]
pub(super) struct Schedule {
    /// A hash of what was last compared, and when that is repeated; `None` while it runs.
    clusters: BTreeMap<Key, (u64, Option<Instant>)>,
    /// `None` while no cluster stores owners.
    pub(super) tick: Option<Instant>,
}

impl Schedule {
    /// Pass each to [`run`], and its result to [`Self::finish`].
    pub(super) fn take<E: Env, K: Kind>(
        &mut self,
        known: &CatalogSnapshot<E>,
        queue: &WorkQueue<K>,
        is_complete: bool,
        now: Instant,
    ) -> Vec<AllResources<E, K>> {
        let mut taken = Vec::new();
        if self.tick > Some(now) {
            return taken;
        }

        self.tick = None;
        self.clusters.retain(|key, (_, due)| due.is_none() || known.get(key).is_some());

        let external = known
            .external
            .keys()
            .filter(|key| K::RECORDS_EXTERNAL_OWNERS && !known.clusters.contains_key(key));
        let external =
            external.filter_map(|key| Some((key, known.get(key).filter(|it| it.client.is_some())?)));
        for (key, cluster) in known.clusters.iter().filter(|(_, it)| stores_owners(it)).chain(external) {
            self.tick = Some(now + TICK);
            let mut hasher = DefaultHasher::new();
            let recovery = &cluster.grants.recovery;
            (&recovery.cluster_uid, recovery.has_backup, recovery.started_ms).hash(&mut hasher);
            queue.for_cluster(key).for_each(|resource| resource.version.hash(&mut hasher));

            let hash = hasher.finish();
            if self
                .clusters
                .get(key)
                .is_none_or(|(last, due)| due.is_some_and(|due| due <= now || *last != hash))
            {
                self.clusters.insert(key.clone(), (hash, None));
                let resources = queue.for_cluster(key).cloned().collect();
                taken.push(AllResources {
                    key: key.clone(),
                    cluster: Arc::clone(cluster),
                    resources,
                    is_complete,
                });
            }
        }
        taken
    }

    pub(super) fn finish(&mut self, (key, due): (Key, Instant)) {
        self.clusters.entry(key).or_default().1 = Some(due);
    }
}

fn stores_owners<E: Env>(cluster: &ClusterEntry<E>) -> bool {
    let recovery = &cluster.grants.recovery;
    recovery.cluster_uid.is_some()
        && !recovery.is_unfinished
        && cluster.client.is_some()
        && cluster.outage != Some(Outage::Cluster)
}

/// Returns the cluster, and when it is due again.
pub(super) async fn run<E: Env, K: Kind>(context: &Context<E>, all: AllResources<E, K>) -> (Key, Instant) {
    let recorded = env::timeout(&context.env, INTERVAL, K::record_owners(context, &all)).await;
    let delay = match recorded.unwrap_or_else(|| Err(anyhow::anyhow!("timed out"))) {
        Ok(()) => INTERVAL,
        Err(error) => {
            tracing::warn!(
                kind = K::NAME,
                cluster = all.key.name,
                namespace = all.key.namespace,
                error = format!("{error:#}"),
                "failed to record the owning resources; retrying"
            );
            RETRY_BACKOFF
        }
    };
    (all.key, context.env.now() + delay)
}

/// Writes the entries that differ.
pub(crate) async fn record_owners<E: Env, K: InKafka>(
    context: &Context<E>,
    all: &AllResources<E, K>,
) -> anyhow::Result<()>
where
    Object<K>: Owning,
{
    let ClusterEntry { client: Some(client), grants, .. } = &*all.cluster else { return Ok(()) };
    let stored = client.describe_resource_owners(Object::<K>::PREFIX).await?;
    let mut resources: Vec<&Resource<K>> = all.resources.iter().map(Arc::as_ref).collect();
    let unverified = K::unverified(context, &resources).await?;
    resources.retain(|it| !unverified.contains_key(&it.key) && K::denial(&it.object, grants).is_none());
    resources.sort_by_key(|it| (it.object.created_at, &it.key));

    let objects = resources.iter().map(|it| &it.object);
    let mut changes = owner_changes(&grants.recovery, &stored, objects.clone());
    let unclaimed = unclaimed_owners(&grants.recovery, &stored, objects);
    if all.is_complete && !unclaimed.is_empty() {
        changes.extend(K::unclaimed_owner_changes(context, client, unclaimed).await?);
    }

    // The last recovery point of a deleted namespace must still have the owners.
    if changes.is_empty() || scope::is_deleted_in_bulk::<E, K>(context, &all.key).await?.0 {
        return Ok(());
    }
    write_owners(all, client, &changes).await
}

/// Changes entries, if the brokers are this cluster's.
pub(crate) async fn write_owners<E: Env, K: Kind>(
    all: &AllResources<E, K>,
    client: &Client<E>,
    changes: &[(String, Option<String>)],
) -> anyhow::Result<()> {
    let ClusterEntry { grants, cluster_id, .. } = &*all.cluster;
    check_cluster(client, cluster_id.as_deref()).await?;
    if changes.is_empty() {
        return Ok(());
    }

    match client.alter_resource_owners(changes).await {
        // Brokers of 0.5.0 store owners only with a bucket. A resource that returns then needs `spec.adopt`.
        Err(error) if error.is_refusal() && !grants.recovery.has_backup => {
            tracing::debug!(kind = K::NAME, cluster = all.key.name, %error, "the brokers store no owners");
            return Ok(());
        }
        outcome => outcome?,
    }
    tracing::info!(
        kind = K::NAME,
        cluster = all.key.name,
        namespace = all.key.namespace,
        count = changes.len(),
        "recorded the owning resources"
    );
    Ok(())
}

/// What the resources with these `keys` inherit; `None` if that cannot be read.
pub(super) async fn inheritance<E: Env, R: Owning>(
    cluster: Option<&ClusterEntry<E>>,
    keys: BTreeSet<String>,
) -> Option<Inheritance> {
    let has_entries =
        |it: &&ClusterEntry<E>| stores_owners(it) && (R::IS_REMEMBERED || it.grants.recovery.is_restored);
    let (Some(cluster), Some(first), Some(last)) = (cluster.filter(has_entries), keys.first(), keys.last())
    else {
        return Some(Inheritance::default());
    };

    // One new resource must not cost the entries of thousands.
    let shared = first.chars().zip(last.chars()).take_while(|(one, other)| one == other);
    let prefix = String::from_iter(shared.map(|(character, _)| character));

    let client = cluster.client.as_ref()?;
    let read = async {
        check_cluster(client, cluster.cluster_id.as_deref()).await?;
        client.describe_resource_owners(&prefix).await
    };
    let stored = read.await.inspect_err(
        |error| tracing::info!(%error, "failed to read the recorded owners from the brokers; retrying"),
    );
    Some(Inheritance::new::<R>(&cluster.grants.recovery, &stored.ok()?))
}
