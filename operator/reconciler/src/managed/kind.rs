//! What a kind of resource supplies to the shared controller.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use api::UnmanagedStatus;
use client::{Client, ClientError};
use env::Env;
use kube::api::ApiResource;
use plan::kinds::users::UserCounts;
use plan::objects::outage::Outage;
use plan::objects::verdict::{Approach, Verdict};
use plan::rules::external::BoundStatus;
use plan::rules::grants::Grants;
use plan::rules::managed::{ClusterAvailability, Managed, ManagedSpec, ManagedStatus};
use plan::rules::recovery::Ownership;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{AllResources, Batch, INTERVAL, Item, Listed, Report, Requeue, Resource};
use crate::catalog::{self, Key};
use crate::context::Context;
use crate::metrics::Metrics;

/// A resource of a kind, as `plan` sees it.
pub(crate) type Object<K> = Managed<<K as Kind>::Spec, <K as Kind>::Status>;

/// The resources of a batch after it, each with how soon it is due again.
pub(crate) type Outcomes<K> = Vec<(Arc<Resource<K>>, Requeue)>;

/// A kind of resource that belongs to a cluster.
pub(crate) trait Kind: Clone + Debug + Send + Sync + 'static {
    type Spec: ManagedSpec + Clone + Debug + DeserializeOwned + Send + Sync;
    type Status: ManagedStatus
        + Clone
        + Debug
        + Default
        + PartialEq
        + Serialize
        + DeserializeOwned
        + Send
        + Sync;
    /// What a reconciliation learns for the status.
    type Observed: Send + Sync;

    /// The `kind` of the resources.
    const NAME: &str;
    /// The plural name in API paths.
    const PLURAL: &str;
    /// The finalizer of a resource that has something to delete in Kafka.
    const FINALIZER: &str;
    /// The annotation, under `ottla.dev/`, with which a resource requests an action.
    const REQUEST_ANNOTATION: Option<&str> = None;
    /// Whether the kind has [`Self::count_unmanaged`].
    const COUNTS_UNMANAGED: bool = false;
    /// Whether [`Self::record_owners`] is also called for external clusters.
    const RECORDS_EXTERNAL_OWNERS: bool = false;

    /// The kind, for the Kubernetes client.
    fn api_resource() -> ApiResource {
        crate::resources::own(Self::NAME, Self::PLURAL)
    }

    /// The name of the cluster in whose batches a resource is reconciled.
    fn cluster_name(object: &Object<Self>) -> &str {
        object.spec.cluster()
    }

    /// Drops what is kept in memory for deleted resources. One without a finalizer is deleted without a batch.
    fn forget_deleted<E: Env>(_context: &Context<E>, _exists: impl Fn(&Key) -> bool) {}

    /// The name that only one resource of a cluster can own. Resources with the same claim are rivals.
    fn claim(object: &Object<Self>) -> String;

    /// The status that reports `verdict`. `now` is in RFC 3339.
    fn status(
        object: &Object<Self>,
        verdict: &Verdict,
        observed: Option<&Self::Observed>,
        now: &str,
    ) -> Self::Status;

    /// Sets the metric of the number of resources in a state.
    fn count(metrics: &Metrics, state: &'static str, count: i64);

    /// The time between two reconciliations of an unchanged resource, in a cluster that has `count` of them.
    fn interval(_count: usize) -> Duration {
        INTERVAL
    }

    /// Whether a change of a cluster, other than of its grants, concerns resources that are ready.
    fn is_affected<E: Env>(_before: &catalog::ClusterEntry<E>, _after: &catalog::ClusterEntry<E>) -> bool {
        false
    }

    /// The users among all resources of a cluster that count towards `maxUsers`.
    fn user_counts<'a>(_objects: impl Iterator<Item = &'a Object<Self>>) -> UserCounts {
        UserCounts::default()
    }

    /// Reconciles one batch. `cluster` is `None` if it is not known. Returns the newest version of each resource, and
    /// how soon it is due again.
    async fn act<E: Env>(
        context: &Context<E>,
        cluster: Option<&catalog::ClusterEntry<E>>,
        listed: &Listed,
        items: Vec<Item<Self>>,
    ) -> Outcomes<Self>;

    /// Counts what Kafka has of this kind, and none of a cluster's `resources` declares.
    async fn count_unmanaged<E: Env>(
        _client: &Client<E>,
        _grants: &Grants,
        _resources: &[Arc<Resource<Self>>],
    ) -> Result<UnmanagedStatus, ClientError> {
        Ok(UnmanagedStatus::default())
    }

    /// Records what the resources of one cluster own.
    async fn record_owners<E: Env>(
        _context: &Context<E>,
        _all: &AllResources<E, Self>,
    ) -> anyhow::Result<()> {
        Ok(())
    }
}

/// A kind whose resources own something in the Kafka of their cluster, and can do nothing while its brokers are down.
/// Its [`Kind::act`] is [`super::act_in_kafka`].
pub(crate) trait InKafka: Kind<Status: BoundStatus> {
    /// Whether a resource that is deleted with its CRD or its own namespace is treated like one that is deleted with its
    /// cluster, and so leaves what it owns in Kafka.
    const SURVIVES_BULK_DELETION: bool;
    /// What an external cluster must allow before [`Self::delete`] is called.
    const DELETES: api::Deletable;

    /// What becomes of the entries of owners that no resource claims any more, by their keys.
    async fn unclaimed_owner_changes<E: Env>(
        _context: &Context<E>,
        _client: &Client<E>,
        unclaimed: BTreeMap<String, Ownership>,
    ) -> Result<Vec<(String, Option<String>)>, ClientError> {
        Ok(unclaimed.into_keys().map(|key| (key, None)).collect())
    }

    /// Why a resource cannot work in an external cluster, if it cannot.
    fn needs_ottla(_object: &Object<Self>) -> Option<Verdict> {
        None
    }

    /// For each resource that moves from an external cluster to the batch's: its first status there, or why it waits.
    async fn moved_statuses<E: Env>(
        _batch: &Batch<'_, E>,
        resources: &[Arc<Resource<Self>>],
    ) -> Vec<Result<Self::Status, Verdict>> {
        vec![Ok(Self::Status::default()); resources.len()]
    }

    /// Why the cluster does not allow a resource, if it does not.
    fn denial(object: &Object<Self>, grants: &Grants) -> Option<Verdict>;

    /// Whether a denied resource still blocks its rivals, because it has something left to delete.
    fn holds_claim_while_denied(_object: &Object<Self>) -> bool {
        false
    }

    /// Whether a resource owns something although it lacks the finalizer, as after `kubectl replace`. It then gets the
    /// finalizer back even while its brokers are down.
    fn has_lost_finalizer(_object: &Object<Self>) -> bool {
        false
    }

    /// What to do about a resource. `Reconcile` and `Delete` require a cluster that is `Reachable`.
    fn approach(
        object: &Object<Self>,
        cluster: ClusterAvailability,
        denial: Option<Verdict>,
        rivals: &[&Object<Self>],
    ) -> Approach;

    /// Whether it is unsafe to change Kafka for a resource while its rivals in `namespace` are unknown.
    fn needs_namespace(object: &Object<Self>, namespace: &str, grants: &Grants) -> bool;

    /// The verdict that replaces `verdict`, or else the stored one, during an outage of the cluster.
    fn during_outage(
        _object: &Object<Self>,
        _outage: &Outage,
        _verdict: Option<&Verdict>,
    ) -> Option<Verdict> {
        None
    }

    /// Called with the resources that are released or denied and have no rival to continue their work.
    fn abandon<E: Env>(_context: &Context<E>, _resources: &[Arc<Resource<Self>>]) {}

    /// The verdicts on those resources of one cluster whose status cannot be trusted. They change nothing and block no
    /// rival.
    async fn unverified<E: Env>(
        _context: &Context<E>,
        _resources: &[&Resource<Self>],
    ) -> kube::Result<BTreeMap<Key, Verdict>> {
        Ok(BTreeMap::new())
    }

    /// Releases resources without a request to Kafka. Returns one report for each.
    async fn release<E: Env>(
        _context: &Context<E>,
        resources: Vec<Arc<Resource<Self>>>,
    ) -> Vec<Report<Self>> {
        resources.into_iter().map(Report::released).collect()
    }

    /// Deletes what the resources own in Kafka. Returns one report for each.
    async fn delete<E: Env>(batch: &Batch<'_, E>, resources: Vec<Arc<Resource<Self>>>) -> Vec<Report<Self>>;

    /// Makes Kafka match the resources, after it has given them their finalizer. Returns one report for each.
    async fn reconcile<E: Env>(
        batch: &Batch<'_, E>,
        resources: Vec<Arc<Resource<Self>>>,
    ) -> Vec<Report<Self>>;
}
