//! The metadata of a resource.

use serde_json::{Value, json};

use crate::field::{Field, Source, object};

const CLUSTER_LABEL: &str = "strimzi.io/cluster";

/// The fields of `metadata` that the API server or Strimzi sets.
const SERVER_FIELDS: [&str; 7] =
    ["creationTimestamp", "finalizers", "generation", "managedFields", "resourceVersion", "selfLink", "uid"];

/// The cluster that a pool, topic or user belongs to.
pub(crate) fn cluster_label(source: &Source) -> Option<&str> {
    source.root().get("metadata").get("labels").get(CLUSTER_LABEL).text()
}

/// `spec.cluster` of a topic or user.
pub(crate) fn cluster(source: &Source) -> Value {
    let cluster = cluster_label(source);
    if cluster.is_none() {
        let label = source.root().get("metadata").get("labels").get(CLUSTER_LABEL);
        label.needs_edit("the label is missing, so the cluster is unknown: set spec.cluster");
    }
    cluster.into()
}

pub(crate) fn annotation<'a>(source: &'a Source, name: &str) -> Field<'a> {
    source.root().get("metadata").get("annotations").get(name)
}

/// Counts as converted what identifies the object, and what was not written by its author.
pub(crate) fn mark_identity(source: &Source) {
    let root = source.root();
    root.copy(&["apiVersion", "kind", "status"]);
    root.get("metadata").copy(&SERVER_FIELDS);
    root.get("metadata").copy(&["name", "namespace"]);
    annotation(source, "kubectl.kubernetes.io/last-applied-configuration").mark();
}

/// A resource of Ottla with the labels and annotations of `source`, other than Strimzi's.
pub(crate) fn resource(source: &Source, kind: &str, name: &str, spec: Value) -> Value {
    mark_identity(source);
    let metadata = source.root().get("metadata");
    let is_kept = |key: &str| {
        let prefix = key.split_once('/').map_or("", |(prefix, _)| prefix);
        !prefix.ends_with("strimzi.io") && prefix != "kubectl.kubernetes.io"
    };
    let kept = |field: &str| {
        let entries = metadata.get(field).entries().into_iter().filter(|(key, _)| is_kept(key));
        object(entries.map(|(key, value)| (key, value.take())))
    };
    let metadata = object([
        ("name", name.into()),
        ("namespace", metadata.get("namespace").take()),
        ("labels", kept("labels")),
        ("annotations", kept("annotations")),
    ]);
    json!({"apiVersion": api::API_VERSION, "kind": kind, "metadata": metadata, "spec": spec})
}

/// The labels and annotations of a Strimzi template.
pub(crate) fn of_template(template: &Field<'_>) -> Value {
    template.get("metadata").copy(&["labels", "annotations"])
}
