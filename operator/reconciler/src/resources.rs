//! The kinds of resources that the operator reads and writes.

use std::borrow::Cow;
use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::api::{ApiResource, ObjectMeta};
use kube::core::{DynamicResourceScope, GroupVersionKind};
use serde::{Deserialize, Deserializer};
use serde_json::Value;

/// A resource that belongs to a cluster, as the API server sends it. Spec and status are parsed later, so that one
/// invalid resource does not fail the whole list.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct RawResource {
    #[serde(deserialize_with = "slim_metadata")]
    pub(crate) metadata: ObjectMeta,
    #[serde(default)]
    pub(crate) spec: Value,
    #[serde(default)]
    pub(crate) status: Value,
}

/// Skips managed fields and other tools' annotations, which are most of a resource's bytes.
fn slim_metadata<'de, D: Deserializer<'de>>(deserializer: D) -> Result<ObjectMeta, D::Error> {
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Read {
        namespace: Option<String>,
        name: Option<String>,
        uid: Option<String>,
        resource_version: Option<String>,
        generation: Option<i64>,
        creation_timestamp: Option<Time>,
        deletion_timestamp: Option<Time>,
        finalizers: Option<Vec<String>>,
        annotations: Option<BTreeMap<String, String>>,
    }

    let mut read = Read::deserialize(deserializer)?;
    if let Some(annotations) = &mut read.annotations {
        annotations.retain(|key, _| key.starts_with("ottla.dev/"));
    }

    Ok(ObjectMeta {
        namespace: read.namespace,
        name: read.name,
        uid: read.uid,
        resource_version: read.resource_version,
        generation: read.generation,
        creation_timestamp: read.creation_timestamp,
        deletion_timestamp: read.deletion_timestamp,
        finalizers: read.finalizers,
        annotations: read.annotations.filter(|annotations| !annotations.is_empty()),
        ..ObjectMeta::default()
    })
}

impl kube::Resource for RawResource {
    type DynamicType = ApiResource;
    type Scope = DynamicResourceScope;

    fn kind(resource: &ApiResource) -> Cow<'_, str> {
        resource.kind.as_str().into()
    }

    fn group(resource: &ApiResource) -> Cow<'_, str> {
        resource.group.as_str().into()
    }

    fn version(resource: &ApiResource) -> Cow<'_, str> {
        resource.version.as_str().into()
    }

    fn plural(resource: &ApiResource) -> Cow<'_, str> {
        resource.plural.as_str().into()
    }

    fn meta(&self) -> &ObjectMeta {
        &self.metadata
    }

    fn meta_mut(&mut self) -> &mut ObjectMeta {
        &mut self.metadata
    }
}

/// The kind `KafkaCluster`.
pub(crate) fn kafka_clusters() -> ApiResource {
    own("KafkaCluster", "kafkaclusters")
}

/// One of Ottla's kinds.
pub(crate) fn own(kind: &str, plural: &str) -> ApiResource {
    let (group, version) = api::API_VERSION.split_once('/').unwrap_or_default();
    ApiResource::from_gvk_with_plural(&GroupVersionKind::gvk(group, version, kind), plural)
}

/// The API resource of a kind that the plan creates or reads.
pub(crate) fn for_kind(kind: plan::Kind) -> ApiResource {
    let (group, version) = kind.api_version().split_once('/').unwrap_or(("", kind.api_version()));
    ApiResource::from_gvk_with_plural(&GroupVersionKind::gvk(group, version, kind.name()), kind.plural())
}
