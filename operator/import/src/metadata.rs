//! The metadata of a resource.

use serde_json::{Value, json};

use crate::field::{Field, Source, object};
use crate::inventory::{Inventory, may_share};

const CLUSTER_LABEL: &str = "strimzi.io/cluster";

/// The fields of `metadata` that the API server or Strimzi sets.
const SERVER_FIELDS: [&str; 7] =
    ["creationTimestamp", "finalizers", "generation", "managedFields", "resourceVersion", "selfLink", "uid"];

/// The annotations with which the operator keeps GitOps tools from deleting a PVC. A `KafkaCluster` may not set them.
const OPERATOR_PVC_ANNOTATIONS: [(&str, &str); 3] = [
    ("argocd.argoproj.io/compare-options", "IgnoreExtraneous"),
    ("argocd.argoproj.io/sync-options", "Prune=false,Delete=false"),
    ("kustomize.toolkit.fluxcd.io/prune", "disabled"),
];

/// The cluster that a pool, topic or user belongs to.
pub(crate) fn cluster_label(source: &Source) -> Option<&str> {
    source.root().get("metadata").get("labels").get(CLUSTER_LABEL).text()
}

/// `spec.cluster` and `spec.clusterNamespace` of a topic or user, which this part of the Entity Operator manages.
pub(crate) fn cluster(source: &Source, inventory: &Inventory<'_>, operator: &str) -> Value {
    let label = source.root().get("metadata").get("labels").get(CLUSTER_LABEL);
    let Some(name) = cluster_label(source) else {
        label.needs_edit("the label is missing, so the cluster is unknown: set spec.cluster");
        return Value::Null;
    };

    let named: Vec<&Source> = inventory.clusters.iter().copied().filter(|it| it.name() == name).collect();
    let mut namespace = None;
    if !named.iter().any(|kafka| may_share(kafka.namespace(), source.namespace())) {
        let watches = |kafka: &&&Source| {
            kafka.root().peek()["spec"]["entityOperator"][operator]["watchedNamespace"] == source.namespace()
        };
        namespace = named.iter().find(watches).map(|kafka| kafka.namespace());
        if let (None, Some(other)) = (namespace, named.first()) {
            label.changed(format!(
                "the Kafka {name} of the input is in the namespace {}: if that one is meant, set \
                 spec.clusterNamespace, and allow this namespace in the KafkaCluster",
                other.namespace()
            ));
        }
    }

    object([("cluster", inventory.cluster_name(name).into()), ("clusterNamespace", namespace.into())])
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
    // It has a meaning only on a topic or user, whose `spec.cluster` it becomes.
    metadata.get("labels").get(CLUSTER_LABEL).mark();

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

/// The labels and annotations of the template of PVCs, without those that the operator sets on each PVC.
pub(crate) fn from_pvc_template(template: &Field<'_>) -> Value {
    let metadata = template.get("metadata");

    let mut annotations = Vec::new();
    for (key, field) in metadata.get("annotations").entries() {
        let Some((_, own)) = OPERATOR_PVC_ANNOTATIONS.iter().find(|(own, _)| *own == key) else {
            annotations.push((key, field.take()));
            continue;
        };

        let is_own = |option: &str| own.split(',').any(|own| own == option.trim());
        if field.peek().as_str().is_some_and(|options| options.split(',').all(is_own)) {
            field.omit();
        } else {
            field.dropped(format!("the operator sets this annotation to {own} on each PVC"));
        }
    }
    object([("labels", metadata.get("labels").take()), ("annotations", object(annotations))])
}

/// The labels and annotations of a Strimzi template.
pub(crate) fn from_template(template: &Field<'_>) -> Value {
    template.get("metadata").copy(&["labels", "annotations"])
}
