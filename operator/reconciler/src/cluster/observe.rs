//! What the API server knows of a cluster.

use std::collections::{BTreeMap, BTreeSet};

use api::{KafkaClusterSpec, KafkaClusterStatus};
use env::Env;
use futures::stream::{self, StreamExt, TryStreamExt};
use k8s_openapi::api::core::v1::Node;
use kube::Api;
use kube::api::{DynamicObject, ListParams, ObjectMeta};
use plan::{Kind, Object, ObjectId, Objects};

use crate::apply::{objects, to_object};
use crate::catalog::Key;
use crate::context::Context;
use crate::resources::{kafka_clusters, of_kind};

/// Requests under way at once; each may need a connection.
const REQUEST_COUNT_MAX: usize = 4;

/// A `KafkaCluster` as it was read.
pub(super) struct Resource {
    /// The whole of it, for events.
    pub(super) object: DynamicObject,
    /// What is wanted; an error when this version does not understand it.
    pub(super) spec: Result<KafkaClusterSpec, String>,
    /// What was said last.
    pub(super) status: KafkaClusterStatus,
}

impl Resource {
    pub(super) fn metadata(&self) -> &ObjectMeta {
        &self.object.metadata
    }

    pub(super) fn generation(&self) -> i64 {
        self.metadata().generation.unwrap_or_default()
    }
}

/// The resource, unless it is gone.
pub(super) async fn resource<E: Env>(context: &Context<E>, key: &Key) -> kube::Result<Option<Resource>> {
    let api = objects(context, &key.namespace, &kafka_clusters());
    let Some(mut object) = api.get_opt(&key.name).await? else { return Ok(None) };
    let spec = serde_json::from_value(object.data["spec"].take()).map_err(|error| error.to_string());
    // A status that cannot be read is written anew.
    let status = serde_json::from_value(object.data["status"].take()).unwrap_or_default();
    Ok(Some(Resource { object, spec, status }))
}

/// Those objects that there are, and the Services, claims and StatefulSets with the cluster's label.
pub(super) async fn live_objects<E: Env>(
    context: &Context<E>,
    key: &Key,
    ids: Vec<ObjectId>,
) -> kube::Result<Objects> {
    let labelled = ListParams::default().labels(&format!("{}={}", plan::cluster::CLUSTER, key.name));
    let mut live = Objects::new();
    for kind in [Kind::Service, Kind::PersistentVolumeClaim, Kind::StatefulSet] {
        for object in objects(context, &key.namespace, &of_kind(kind)).list(&labelled).await? {
            let id = ObjectId::new(kind, object.metadata.name.clone().unwrap_or_default());
            live.insert(id, to_object(kind, &object)?);
        }
    }
    let missing: Vec<ObjectId> = ids.into_iter().filter(|id| !live.contains_key(id)).collect();
    live.extend(named_objects(context, key, missing).await?);
    Ok(live)
}

/// Those of these objects that exist.
pub(super) async fn named_objects<E: Env>(
    context: &Context<E>,
    key: &Key,
    ids: Vec<ObjectId>,
) -> kube::Result<Objects> {
    let found: Vec<Option<(ObjectId, Object)>> = stream::iter(ids)
        .map(|id| async {
            let found = objects(context, &key.namespace, &of_kind(id.kind)).get_opt(&id.name).await?;
            found.map(|object| to_object(id.kind, &object).map(|object| (id, object))).transpose()
        })
        .buffer_unordered(REQUEST_COUNT_MAX)
        .try_collect()
        .await?;
    Ok(found.into_iter().flatten().collect())
}

/// The labels of Kubernetes nodes, in the order of their names; `None` of one that is gone.
pub(super) async fn node_labels<E: Env>(
    context: &Context<E>,
    names: BTreeSet<String>,
) -> Vec<(String, kube::Result<Option<BTreeMap<String, String>>>)> {
    let nodes: Api<Node> = Api::all(context.kube.clone());
    let found = stream::iter(names).map(|name| async {
        let node = nodes.get_metadata_opt(&name).await;
        (name, node.map(|node| node.map(|node| node.metadata.labels.unwrap_or_default())))
    });
    found.buffered(REQUEST_COUNT_MAX).collect().await
}
