//! The availability of a batch's cluster, and whether its resources are being deleted with a cluster, namespace or CRD.

use std::collections::BTreeSet;

use env::Env;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Namespace;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::Api;
use kube::core::{ApiResource, ObjectMeta};
use plan::rules::managed::ClusterAvailability;

use super::queue::Item;
use super::{InKafka, Kind, Resource};
use crate::apply::objects;
use crate::catalog;
use crate::context::Context;
use crate::external::ExternalClusters;
use crate::resources::kafka_clusters;

/// What is observed of a batch's cluster and namespaces.
pub(super) struct BatchScope {
    state: ClusterAvailability,
    /// The namespaces other than the cluster's that are being deleted.
    terminating: BTreeSet<String>,
    /// When the cluster was created, if it was read.
    created_at: Option<Timestamp>,
}

impl BatchScope {
    /// `knows_cluster` says whether the clusters of its namespace have been listed.
    pub(super) async fn observe<E: Env, K: InKafka>(
        context: &Context<E>,
        cluster: Option<&catalog::ClusterEntry<E>>,
        knows_cluster: bool,
        items: &[Item<K>],
    ) -> kube::Result<Self> {
        let state = match cluster {
            None if knows_cluster => ClusterAvailability::Missing,
            None => ClusterAvailability::Unknown,
            Some(cluster) if cluster.is_deleting => ClusterAvailability::Deleting,
            Some(cluster) if cluster.is_stopped() => ClusterAvailability::Stopped,
            Some(cluster) if cluster.client.is_none() => ClusterAvailability::Unreachable,
            Some(_) => ClusterAvailability::Reachable,
        };

        let ((is_deleted_in_bulk, created_at), terminating) = futures::try_join!(
            is_bulk_deletion(context, state, items),
            terminating_namespaces(context, items)
        )?;
        let state = match (is_deleted_in_bulk, state) {
            (true, ClusterAvailability::Missing) => state,
            (true, _) => ClusterAvailability::Deleting,
            // The cluster was created a moment ago, or its spec cannot be parsed.
            (false, ClusterAvailability::Missing) => ClusterAvailability::Unreachable,
            (false, _) => state,
        };
        Ok(Self { state, terminating, created_at })
    }

    /// The state of the cluster for one resource.
    pub(super) fn state_for<K: InKafka>(&self, resource: &Resource<K>) -> ClusterAvailability {
        // Its cluster was deleted too, and has been created again since.
        let is_of_former_cluster = K::SURVIVES_BULK_DELETION
            && resource.deleted_at.zip(self.created_at).is_some_and(|(deleted, created)| deleted <= created);
        if is_of_former_cluster || self.terminating.contains(&resource.key.namespace) {
            ClusterAvailability::Deleting
        } else {
            self.state
        }
    }
}

/// Whether the resources are being deleted with their cluster, its namespace or their CRD. This reads from the API
/// server, because the watch of clusters may lag behind that of the resources. It does so only when a resource is being
/// deleted or the cluster seems to be missing. Also returns when the cluster was created.
async fn is_bulk_deletion<E: Env, K: InKafka>(
    context: &Context<E>,
    state: ClusterAvailability,
    items: &[Item<K>],
) -> kube::Result<(bool, Option<Timestamp>)> {
    let is_finalizing =
        |item: &&Item<K>| item.resource.object.is_deleting && item.resource.object.has_finalizer;
    let item =
        if state == ClusterAvailability::Missing { items.first() } else { items.iter().find(is_finalizing) };
    let Some(item) = item else { return Ok((false, None)) };
    is_deleted_in_bulk::<E, K>(context, &item.resource.cluster()).await
}

/// The same for a cluster, whatever the state of its resources.
pub(crate) async fn is_deleted_in_bulk<E: Env, K: InKafka>(
    context: &Context<E>,
    key: &catalog::Key,
) -> kube::Result<(bool, Option<Timestamp>)> {
    let namespaces: Api<Namespace> = Api::all(context.kube.clone());
    let clusters = objects(context, &key.namespace, &kafka_clusters());
    let crds: Api<CustomResourceDefinition> = Api::all(context.kube.clone());
    let kind = K::api_resource();
    let crd = format!("{}.{}", kind.plural, kind.group);
    let (namespace, cluster, crd) = futures::join!(
        namespaces.get_metadata_opt(&key.namespace),
        clusters.get_metadata_opt(&key.name),
        crds.get_metadata_opt(&crd)
    );

    let namespace = visible(namespace)?;
    let mut cluster = visible(cluster)?;
    if cluster.is_none() {
        let external = objects(context, &key.namespace, &ExternalClusters::api_resource());
        cluster = match external.get_metadata(&key.name).await {
            // Without the CRD, the error has no reason that `get_metadata_opt` would recognize.
            Err(kube::Error::Api(status)) if matches!(status.code, 403 | 404) => None,
            found => Some(found?),
        };
    }
    if K::SURVIVES_BULK_DELETION {
        let is_crd_deleted = match crd {
            Err(kube::Error::Api(status)) if status.code == 403 => {
                !accepts_new_resources(context, &kind).await?
            }
            crd => crd?.is_some_and(|crd| crd.metadata.deletion_timestamp.is_some()),
        };
        if is_crd_deleted {
            return Ok((true, None));
        }
    }

    let is_live = |metadata: &ObjectMeta| metadata.deletion_timestamp.is_none();
    let is_deleted = !namespace.is_some_and(|namespace| is_live(&namespace.metadata))
        || !cluster.as_ref().is_some_and(|cluster| is_live(&cluster.metadata));
    Ok((is_deleted, cluster.and_then(|cluster| Some(cluster.metadata.creation_timestamp?.0))))
}

/// Whether the API server lists the verb `create` for a kind, which it withdraws while the CRD is being deleted. An operator
/// with only namespaced permissions cannot read the CRD itself, but discovery needs no permission.
async fn accepts_new_resources<E: Env>(context: &Context<E>, kind: &ApiResource) -> kube::Result<bool> {
    let served = context.kube.list_api_group_resources(&kind.api_version).await?.resources;
    Ok(served
        .iter()
        .any(|served| served.name == kind.plural && served.verbs.iter().any(|verb| verb == "create")))
}

/// Treats a forbidden read as a missing object: the permission was deleted with a namespace, or never granted.
pub(crate) fn visible<T>(found: kube::Result<Option<T>>) -> kube::Result<Option<T>> {
    match found {
        Err(kube::Error::Api(status)) if status.code == 403 => Ok(None),
        found => found,
    }
}

/// The terminating namespaces, other than the cluster's, of the resources that are being deleted.
async fn terminating_namespaces<E: Env, K: InKafka>(
    context: &Context<E>,
    items: &[Item<K>],
) -> kube::Result<BTreeSet<String>> {
    let is_finalizing =
        |item: &&Item<K>| item.resource.object.is_deleting && item.resource.object.has_finalizer;
    if !K::SURVIVES_BULK_DELETION {
        return Ok(BTreeSet::new());
    }

    let foreign = |item: &Item<K>| {
        let namespace = &item.resource.key.namespace;
        (item.resource.cluster().namespace != *namespace).then(|| namespace.clone())
    };
    let foreign: BTreeSet<String> = items.iter().filter(is_finalizing).filter_map(foreign).collect();
    let namespaces: Api<Namespace> = Api::all(context.kube.clone());

    let mut terminating = BTreeSet::new();
    for name in foreign {
        let found = visible(namespaces.get_metadata_opt(&name).await)?;
        if found.is_none_or(|found| found.metadata.deletion_timestamp.is_some()) {
            terminating.insert(name);
        }
    }
    Ok(terminating)
}
