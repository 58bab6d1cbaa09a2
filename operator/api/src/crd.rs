//! The CustomResourceDefinitions (CRDs), generated from the types. The top-level `crds/` holds them as files.

use schemars::JsonSchema;
use serde_json::{Value, json};

use crate::kafka_mirror_link::{self, KafkaMirrorLinkSpec, KafkaMirrorLinkStatus};
use crate::resource::API_VERSION;
use crate::rule::validations;
use crate::schema::schema_of;
use crate::{
    KafkaClusterSpec, KafkaClusterStatus, KafkaConnectSpec, KafkaConnectStatus, KafkaConnectorSpec,
    KafkaConnectorStatus, KafkaExternalClusterSpec, KafkaExternalClusterStatus, KafkaGroupSpec,
    KafkaGroupStatus, KafkaSchemaSpec, KafkaSchemaStatus, KafkaTopicSpec, KafkaTopicStatus, KafkaUserSpec,
    KafkaUserStatus, kafka_cluster, kafka_connect, kafka_connector, kafka_group, kafka_schema, kafka_topic,
    kafka_user,
};

/// The CustomResourceDefinitions of all kinds.
pub fn crds() -> [Value; 9] {
    [
        kafka_cluster(),
        kafka_topic(),
        kafka_user(),
        kafka_mirror_link(),
        kafka_schema(),
        kafka_connect(),
        kafka_connector(),
        kafka_group(),
        kafka_external_cluster(),
    ]
}

fn kafka_cluster() -> Value {
    let columns = json!([
        condition("Ready", "status", 0),
        condition("Status", "reason", 0),
        column("Available", "string", r#".status.conditions[?(@.type=="Available")].status"#, 0),
        column("Nodes", "string", ".status.nodes", 0),
        column("Bootstrap", "string", ".status.listeners[*].bootstrap", 1),
        column("Age", "date", ".metadata.creationTimestamp", 0),
    ]);
    let mut schema = resource::<KafkaClusterSpec, KafkaClusterStatus>("A Kafka cluster.");
    schema["x-kubernetes-validations"] =
        validations(kafka_cluster::CLUSTER, kafka_cluster::BOUND_STORAGE_CHANGES).into();
    crd("KafkaCluster", "okc", schema, columns)
}

fn kafka_external_cluster() -> Value {
    let columns = json!([
        column("Mode", "string", ".spec.mode", 0),
        column("Brokers", "integer", ".status.brokers", 0),
        condition("Ready", "status", 0),
        condition("Reason", "reason", 0),
        column("Bootstrap", "string", ".spec.bootstrapServers", 1),
        column("Age", "date", ".metadata.creationTimestamp", 0),
    ]);

    let schema = resource::<KafkaExternalClusterSpec, KafkaExternalClusterStatus>(
        "A Kafka cluster that Ottla does not run.",
    );
    crd("KafkaExternalCluster", "okec", schema, columns)
}

fn kafka_topic() -> Value {
    let columns = json!([
        column("Cluster", "string", ".spec.cluster", 0),
        column("Partitions", "integer", ".status.partitions", 0),
        column("Replicas", "integer", ".status.replicas", 0),
        condition("Ready", "status", 0),
        condition("Reason", "reason", 0),
        column("Topic", "string", ".status.topicName", 1),
        column("Age", "date", ".metadata.creationTimestamp", 0),
    ]);

    let mut schema = resource::<KafkaTopicSpec, KafkaTopicStatus>("A topic of a Kafka cluster.");
    schema["x-kubernetes-validations"] = validations(kafka_topic::TOPIC, kafka_topic::TOPIC_CHANGES).into();
    let mut crd = crd("KafkaTopic", "okt", schema, columns);

    // As in `kubectl get okt --field-selector spec.cluster=demo`.
    crd["spec"]["versions"][0]["selectableFields"] = json!([{"jsonPath": ".spec.cluster"}]);
    crd
}

fn kafka_user() -> Value {
    let columns = json!([
        column("Cluster", "string", ".spec.cluster", 0),
        column("Authentication", "string", ".spec.authentication.type", 0),
        condition("Ready", "status", 0),
        condition("Reason", "reason", 0),
        column("User", "string", ".status.username", 1),
        column("Age", "date", ".metadata.creationTimestamp", 0),
    ]);

    let mut schema = resource::<KafkaUserSpec, KafkaUserStatus>("A user of a Kafka cluster.");
    schema["x-kubernetes-validations"] = validations(kafka_user::USER, kafka_user::USER_CHANGES).into();
    let mut crd = crd("KafkaUser", "oku", schema, columns);
    crd["spec"]["versions"][0]["selectableFields"] = json!([{"jsonPath": ".spec.cluster"}]);
    crd
}

fn kafka_mirror_link() -> Value {
    let columns = json!([
        column("Source", "string", ".spec.source.cluster", 1),
        column("Target", "string", ".spec.target.cluster", 1),
        column("Mode", "string", ".spec.mode", 1),
        column("State", "string", ".status.state", 0),
        condition("Ready", "status", 0),
        condition("Reason", "reason", 0),
        column("Lag-Records", "integer", ".status.lagRecords", 0),
        column("Lag-Seconds", "integer", ".status.lagSeconds", 0),
        column("Groups-Synced", "date", ".status.groupsSyncedAt", 0),
        column("Age", "date", ".metadata.creationTimestamp", 0),
    ]);
    let description = "Replication of topics and group offsets from one Kafka cluster to another.";
    let mut schema = resource::<KafkaMirrorLinkSpec, KafkaMirrorLinkStatus>(description);
    schema["x-kubernetes-validations"] = validations(kafka_mirror_link::LINK, &[]).into();
    crd("KafkaMirrorLink", "okml", schema, columns)
}

fn kafka_schema() -> Value {
    let columns = json!([
        column("Cluster", "string", ".spec.cluster", 0),
        column("Type", "string", ".spec.type", 0),
        column("Version", "integer", ".status.version", 0),
        column("Id", "integer", ".status.id", 0),
        condition("Ready", "status", 0),
        condition("Reason", "reason", 0),
        column("Subject", "string", ".status.subject", 1),
        column("Age", "date", ".metadata.creationTimestamp", 0),
    ]);

    let mut schema = resource::<KafkaSchemaSpec, KafkaSchemaStatus>(
        "A subject in the schema registry of a Kafka cluster.",
    );
    schema["x-kubernetes-validations"] = validations(&[], kafka_schema::CHANGES).into();

    let mut crd = crd("KafkaSchema", "oks", schema, columns);
    crd["spec"]["versions"][0]["selectableFields"] = json!([{"jsonPath": ".spec.cluster"}]);
    crd
}

fn kafka_group() -> Value {
    let columns = json!([
        column("Cluster", "string", ".spec.cluster", 0),
        column("Group", "string", ".status.groupId", 0),
        condition("Ready", "status", 0),
        condition("Reason", "reason", 0),
        column("Age", "date", ".metadata.creationTimestamp", 0),
    ]);

    let mut schema =
        resource::<KafkaGroupSpec, KafkaGroupStatus>("The configs of a group of a Kafka cluster.");
    schema["x-kubernetes-validations"] = validations(&[], kafka_group::CHANGES).into();

    let mut crd = crd("KafkaGroup", "okg", schema, columns);
    crd["spec"]["versions"][0]["selectableFields"] = json!([{"jsonPath": ".spec.cluster"}]);
    crd
}

fn kafka_connect() -> Value {
    let columns = json!([
        column("Cluster", "string", ".spec.cluster", 0),
        column("Workers", "integer", ".spec.replicas", 0),
        column("Available", "integer", ".status.readyReplicas", 0),
        condition("Ready", "status", 0),
        condition("Reason", "reason", 0),
        column("Image", "string", ".status.image", 1),
        column("Age", "date", ".metadata.creationTimestamp", 0),
    ]);
    let mut schema =
        resource::<KafkaConnectSpec, KafkaConnectStatus>("Kafka Connect workers for a Kafka cluster.");
    schema["x-kubernetes-validations"] = validations(kafka_connect::CONNECT, kafka_connect::CHANGES).into();
    with_scale(crd("KafkaConnect", "okcon", schema, columns), ".spec.replicas", ".status.replicas")
}

fn kafka_connector() -> Value {
    let columns = json!([
        column("Connect", "string", ".spec.connect", 0),
        column("State", "string", ".status.state", 0),
        column("Tasks", "integer", ".status.taskCount", 0),
        column("Running", "integer", ".status.runningTasks", 0),
        condition("Ready", "status", 0),
        condition("Reason", "reason", 0),
        column("Class", "string", ".spec.class", 1),
        column("Age", "date", ".metadata.creationTimestamp", 0),
    ]);

    let mut schema = resource::<KafkaConnectorSpec, KafkaConnectorStatus>("A connector of a KafkaConnect.");
    schema["x-kubernetes-validations"] = validations(&[], kafka_connector::CHANGES).into();
    let mut crd = crd("KafkaConnector", "okctr", schema, columns);
    crd["spec"]["versions"][0]["selectableFields"] = json!([{"jsonPath": ".spec.connect"}]);
    with_scale(crd, ".spec.tasksMax", ".status.taskCount")
}

fn with_scale(mut crd: Value, desired: &str, actual: &str) -> Value {
    crd["spec"]["versions"][0]["subresources"]["scale"] = json!({"specReplicasPath": desired, "statusReplicasPath": actual, "labelSelectorPath": ".status.selector"});
    crd
}

fn crd(kind: &str, short_name: &str, schema: Value, columns: Value) -> Value {
    let (group, version) = API_VERSION.split_once('/').expect("a group and a version");
    let singular = kind.to_lowercase();
    let plural = format!("{singular}s");
    json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {
            "name": format!("{plural}.{group}"),
            // Kubernetes deletes all resources of a kind with its CRD, so no GitOps tool may prune one.
            "annotations": {
                "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
                "kustomize.toolkit.fluxcd.io/prune": "disabled",
            },
        },
        "spec": {
            "group": group,
            "scope": "Namespaced",
            "names": {
                "kind": kind,
                "listKind": format!("{kind}List"),
                "singular": singular,
                "plural": plural,
                "shortNames": [short_name],
                "categories": ["ottla"],
            },
            "versions": [{
                "name": version,
                "served": true,
                "storage": true,
                "subresources": {"status": {}},
                "additionalPrinterColumns": columns,
                "schema": {"openAPIV3Schema": schema},
            }],
        },
    })
}

fn resource<Spec: JsonSchema, Status: JsonSchema>(description: &str) -> Value {
    let mut status = schema_of::<Status>();
    // Makes the API server apply the defaults of the status fields before the first reconciliation.
    status["default"] = json!({});
    json!({
        "description": description,
        "type": "object",
        "required": ["spec"],
        "properties": {
            // Bounds the estimated cost of CEL rules on the name.
            "metadata": {"type": "object", "properties": {"name": {"type": "string", "maxLength": 253}}},
            "spec": schema_of::<Spec>(),
            "status": status,
        },
    })
}

/// A column of `kubectl get`; those of priority 1 are for `-o wide`.
fn column(name: &str, kind: &str, path: &str, priority: i32) -> Value {
    let mut column = json!({"name": name, "type": kind, "jsonPath": path});
    // The API server drops a priority of 0, which GitOps tools would report as a difference forever.
    if priority != 0 {
        column["priority"] = priority.into();
    }
    column
}

/// A column that shows a field of the `Ready` condition.
fn condition(name: &str, field: &str, priority: i32) -> Value {
    column(name, "string", &format!(r#".status.conditions[?(@.type=="Ready")].{field}"#), priority)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn crd_files_are_up_to_date_and_below_the_size_limit() {
        let dir = Path::new("../../crds");
        for crd in crds() {
            let file = dir.join(format!("{}.yaml", crd["metadata"]["name"].as_str().unwrap()));
            let text = std::fs::read_to_string(&file).unwrap_or_default();
            let found: Value = crate::from_yaml(&text).unwrap();
            let hint = "run: cargo run --example generate-crds";
            assert!(found == crd, "{} is stale; {hint}", file.display());
            // The size limit of the annotation in which `kubectl apply` stores the object.
            assert!(crd.to_string().len() < 256 << 10, "{} is too large", file.display());
        }
    }

    /// Argo CD predicts a server-side apply without defaults, and replaces an atomic list or map as a whole. A default
    /// inside one would keep the resource out of sync forever.
    #[test]
    fn no_default_is_inside_a_value_that_an_apply_replaces_as_a_whole() {
        let mut defaults = Vec::new();
        for crd in crds() {
            let spec = &crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"];
            let kind = crd["spec"]["names"]["kind"].as_str().unwrap();
            collect_defaults(spec, format!("{kind}.spec"), Merge::ByField, &mut defaults);
        }

        let merged = ("KafkaCluster.spec.listeners[].tls".to_owned(), Merge::ByField);
        assert!(defaults.contains(&merged), "the search missed a default inside a list: {defaults:?}");
        defaults.retain(|(_, merge)| *merge == Merge::Atomic);
        assert!(defaults.is_empty(), "give the list merge keys, or leave the default to serde: {defaults:?}");
    }

    /// How a server-side apply treats a field.
    #[derive(Clone, Copy, Debug, PartialEq)]
    enum Merge {
        ByField,
        /// The field is part of a value that is replaced as a whole.
        Atomic,
    }

    fn collect_defaults(schema: &Value, path: String, merge: Merge, defaults: &mut Vec<(String, Merge)>) {
        let is_atomic_list = schema["type"] == "array" && schema["x-kubernetes-list-type"] != "map";
        let is_atomic_map = schema["x-kubernetes-map-type"] == "atomic";
        let inner = if is_atomic_list || is_atomic_map { Merge::Atomic } else { merge };

        for (name, field) in schema["properties"].as_object().into_iter().flatten() {
            collect_defaults(field, format!("{path}.{name}"), inner, defaults);
        }
        for keyword in ["items", "additionalProperties"] {
            if let Some(entry) = schema.get(keyword) {
                collect_defaults(entry, format!("{path}[]"), inner, defaults);
            }
        }
        if schema.get("default").is_some() {
            defaults.push((path, merge));
        }
    }
}
