//! Keeps a new cluster with a backup from being ready until it owns its bucket.
//!
//! A cluster that is rebuilt from Git without `spec.restore` is empty, and its records are in the bucket. If it were ready,
//! applications would start on empty topics. One on restored volumes would go on without a backup. The wait begins only before the first pod is ready, and the status remembers
//! it. So neither an outage of the store nor an operator upgrade affects a cluster that has had clients.

use api::BucketWait;

use super::{health, remote, restore};
use crate::Reason;
use crate::cluster::names::{Names, node_ids};
use crate::cluster::{Facts, Problem};

/// For `status.bucketWait`.
pub(in crate::cluster) fn status(facts: &Facts) -> Option<BucketWait> {
    let needs_bucket = facts.cluster.spec.has_backup() && remote::feature_level(facts) != Some(0);
    let is_restored = restore::status(facts).is_some_and(|restore| restore.is_complete());
    if !needs_bucket || is_restored || remote::used_location(facts).is_some() {
        return None;
    }

    facts.status.bucket_wait.or_else(|| begin(facts))
}

/// Whether the cluster's other resources wait too. Those of a cluster that has its records keep its clients working.
pub(in crate::cluster) fn holds_resources(facts: &Facts) -> bool {
    status(facts).is_some() && !has_records(facts)
}

fn has_records(facts: &Facts) -> bool {
    let has_topics = facts.health.as_ref().is_some_and(|health| health.has_topics);
    status(facts) == Some(BucketWait::ExistingVolumes) && has_topics
}

fn begin(facts: &Facts) -> Option<BucketWait> {
    let has_had_ready_pod = facts.status.image.is_some();
    if has_had_ready_pod {
        return None;
    }

    let names = Names(&facts.cluster);
    let has_pvc = |pool, id| names.pvcs(pool, id).any(|pvc| facts.objects.contains_key(&pvc));
    let has_volumes = facts.cluster.spec.pools.iter().any(|pool| node_ids(pool).any(|id| has_pvc(pool, id)));
    Some(if has_volumes { BucketWait::ExistingVolumes } else { BucketWait::NewVolumes })
}

/// Why the cluster is not ready, although its nodes are.
pub(in crate::cluster) fn problem(facts: &Facts) -> Option<Problem> {
    // An unfinished restore reports its own problems.
    if status(facts).is_none() || restore::unfinished(facts).is_some() {
        return None;
    }

    let bucket = health::bucket_condition(facts)?;
    let waiting = "a new cluster with a backup is ready once it owns its bucket";
    if bucket.status != "False" {
        return Some(Problem::transient(Reason::WaitingForBucket, waiting.to_owned()));
    }

    let reason = Reason::parse(&bucket.reason).unwrap_or(Reason::BucketUnreachable);
    let message = if reason == Reason::BucketOwnedByOtherCluster && has_records(facts) {
        "this cluster serves clients, but makes no backups, because its PVCs are not those of its bucket's owner: if that \
         cluster is gone, take the bucket over as the condition RemoteStorageReady says; for a copy beside it, set \
         spec.remoteStorage.backup to false"
            .to_owned()
    } else if reason == Reason::BucketOwnedByOtherCluster {
        "this cluster is new and empty, and its bucket belongs to another cluster: to restore that cluster's backup, \
         delete this KafkaCluster and its PVCs, and apply it with spec.restore: {ifBackupExists: true}; to stay empty, \
         use another prefix in spec.remoteStorage.url, or take the bucket over as the condition RemoteStorageReady says"
            .to_owned()
    } else {
        format!("{waiting}: {}", bucket.message)
    };
    Some(Problem { is_stalled: reason != Reason::BucketUnreachable, ..Problem::transient(reason, message) })
}
