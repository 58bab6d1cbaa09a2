//! The summary of a cluster on Kubernetes. It is the JSON output of `ottla status`.

use serde_json::{Value, json};

use crate::objects::{Listed, Objects, is_external, items, names_cluster, runs_on, text};
use crate::problems;

/// The conditions that make up `health`, and repeat the message of `Ready`.
const OVERALL: [&str; 3] = ["Ready", "Reconciling", "Stalled"];

/// Summarises one of the clusters of `objects`.
pub fn summarize(cluster: &Value, objects: &Objects) -> Value {
    let metadata = &cluster["metadata"];
    let status = &cluster["status"];
    let namespace = &metadata["namespace"];
    let name = &metadata["name"];
    let is_own_pod = |pod: &&Value| {
        !is_external(cluster)
            && pod["metadata"]["namespace"] == *namespace
            && pod["metadata"]["labels"][plan::objects::labels::CLUSTER] == *name
    };
    let nodes: Option<Vec<Value>> =
        objects.pods.as_ref().ok().map(|pods| pods.iter().filter(is_own_pod).map(node).collect());
    let (health, reason, message) = health(cluster, nodes.as_deref());

    let is_member = |resource: &Value| names_cluster(resource, &resource["spec"], cluster);
    let is_side = |link: &Value| {
        ["source", "target"].iter().any(|side| names_cluster(link, &link["spec"][side], cluster))
    };
    let has_own_workers = |connector: &Value| {
        objects.connects.iter().flatten().any(|connect| is_member(connect) && runs_on(connector, connect))
    };
    let [topics, users, links, groups, schemas, connects, connectors] = [
        resources(&objects.topics, is_member),
        resources(&objects.users, is_member),
        resources(&objects.links, is_side),
        resources(&objects.groups, is_member),
        resources(&objects.schemas, is_member),
        resources(&objects.connects, is_member),
        objects.connects.as_ref().map_or(Value::Null, |_| resources(&objects.connectors, has_own_workers)),
    ];
    let are_resources_ready = [&topics, &users, &links, &groups, &schemas, &connects, &connectors]
        .iter()
        .all(|kind| items(&kind["notReady"]).is_empty());

    let needs_attention = |one: &&Value| one["status"] != "True" && !OVERALL.contains(&text(&one["type"]));
    let conditions: Vec<&Value> = items(&status["conditions"]).iter().filter(needs_attention).collect();
    let listener = |listener: &Value| {
        let fields = [
            "name",
            "bootstrap",
            "securityProtocol",
            "saslMechanism",
            "audience",
            "certificateNotAfter",
            "missingNames",
            "missingPrincipals",
        ];
        Value::Object(
            fields.iter().filter_map(|key| Some(((*key).to_owned(), listener.get(key)?.clone()))).collect(),
        )
    };
    let lists = [
        ("pods", &objects.pods),
        ("topics", &objects.topics),
        ("users", &objects.users),
        ("links", &objects.links),
        ("groups", &objects.groups),
        ("schemas", &objects.schemas),
        ("connects", &objects.connects),
        ("connectors", &objects.connectors),
    ];
    let mut not_shown: Vec<String> =
        lists.iter().filter_map(|(kind, list)| Some(format!("{kind}: {}", list.as_ref().err()?))).collect();
    if objects.lacks_other_namespaces {
        not_shown.push("resources in other namespaces: they cannot be listed".to_owned());
    }
    let registry = status.get("schemaRegistry").map(|registry| {
        json!({"url": registry["url"], "replicas": registry["replicas"], "readyReplicas": registry["readyReplicas"]})
    });
    let mut summary = json!({
        "namespace": namespace,
        "name": name,
        "health": health,
        "healthy": health == "Stopped" || (health == "Ready" && are_resources_ready),
        "reason": reason,
        "message": message,
        "clusterId": status["clusterId"],
        "image": status["image"],
        "pools": items(&status["pools"]),
        "nodes": nodes,
        "listeners": items(&status["listeners"]).iter().map(listener).collect::<Vec<_>>(),
        "schemaRegistry": registry,
        "backup": status["backup"],
        "restore": status["restore"],
        "unmanaged": status["unmanaged"],
        "conditions": conditions,
        "plan": status["plan"],
        "balancing": status["balancing"],
        "topics": topics,
        "users": users,
        "links": links,
        "groups": groups,
        "schemas": schemas,
        "connects": connects,
        "connectors": connectors,
        "notShown": not_shown,
    });

    if is_external(cluster) {
        let spec = &cluster["spec"];
        summary["external"] = json!({
            "bootstrapServers": spec["bootstrapServers"],
            "mode": spec["mode"].as_str().unwrap_or("Manage"),
            "allowDeletion": items(&spec["allowDeletion"]),
            "brokers": status["brokers"],
        });
    }

    let found = [problems::resources::for_cluster(&summary), problems::resources::for_members(&summary)];
    summary["problems"] = json!(problems::sorted(found.concat()));
    summary
}

/// The health in one word, with its reason and message.
fn health<'a>(cluster: &'a Value, nodes: Option<&[Value]>) -> (&'static str, &'a str, &'a str) {
    if !cluster["metadata"]["deletionTimestamp"].is_null() {
        let message = if is_external(cluster) {
            "the KafkaExternalCluster is being deleted"
        } else {
            "the KafkaCluster is being deleted"
        };
        return ("Deleting", "Deleting", message);
    }
    if !is_observed(cluster) {
        return ("Unknown", "NotObserved", NOT_OBSERVED);
    }

    let ready = condition(cluster, "Ready");
    let available = condition(cluster, "Available");
    let requested: u64 =
        items(&cluster["status"]["pools"]).iter().filter_map(|pool| pool["replicas"].as_u64()).sum();
    let lacks_pods = nodes
        .is_some_and(|nodes| (nodes.iter().filter(|node| node["ready"] == true).count() as u64) < requested);
    let bucket = condition(cluster, plan::cluster::REMOTE_STORAGE_READY);
    let backup = condition(cluster, "BackupReady");
    let (health, cause) = if ready["reason"] == "Stopped" {
        ("Stopped", ready)
    } else if !available.is_null() && available["status"] != "True" {
        ("Unavailable", if ready["status"] == "True" { available } else { ready })
    } else if condition(cluster, "Stalled")["status"] == "True" {
        ("Stalled", ready)
    } else if ready["status"] != "True" {
        ("Reconciling", ready)
    } else if lacks_pods {
        let message = "not all pods are ready, but the status does not say so yet; if that lasts, check that the \
                           operator is running";
        return ("Degraded", "PodsNotReady", message);
    } else if bucket["status"] == "False" {
        ("Degraded", bucket)
    } else if backup["status"] == "False" {
        ("Degraded", backup)
    } else {
        ("Ready", ready)
    };
    (health, text(&cause["reason"]), text(&cause["message"]))
}

const NOT_OBSERVED: &str = "the operator has not processed the current spec yet; if that lasts, check that it is running and watches this namespace";

/// Whether the operator has processed a resource's current spec.
pub fn is_observed(resource: &Value) -> bool {
    resource["status"]["observedGeneration"].as_i64()
        >= Some(resource["metadata"]["generation"].as_i64().unwrap_or(0))
}

/// A condition of a resource or a pod; null if it is absent.
pub fn condition<'a>(object: &'a Value, kind: &str) -> &'a Value {
    items(&object["status"]["conditions"]).iter().find(|one| one["type"] == kind).unwrap_or(&Value::Null)
}

fn node(pod: &Value) -> Value {
    let status = &pod["status"];
    let containers =
        || items(&status["initContainerStatuses"]).iter().chain(items(&status["containerStatuses"]));
    let is_terminating = !pod["metadata"]["deletionTimestamp"].is_null();
    let is_ready = !is_terminating && condition(pod, "Ready")["status"] == "True";
    let reason = |container: &Value| {
        let state = &container["state"];
        state["waiting"]["reason"].as_str().or(state["terminated"]["reason"].as_str()).map(str::to_owned)
    };
    let state = if is_terminating {
        "Terminating".to_owned()
    } else if is_ready {
        "Ready".to_owned()
    } else {
        containers().find_map(reason).unwrap_or_else(|| {
            condition(pod, "PodScheduled")["reason"].as_str().unwrap_or("NotReady").to_owned()
        })
    };

    json!({
        "pod": pod["metadata"]["name"],
        "ready": is_ready,
        "state": state,
        "restarts": containers().filter_map(|container| container["restartCount"].as_u64()).sum::<u64>(),
        "kubernetesNode": pod["spec"]["nodeName"],
    })
}

/// How many resources of a kind belong to the cluster, and those that are not ready, the stalled ones first.
fn resources(listed: &Listed, belongs: impl Fn(&Value) -> bool) -> Value {
    let Ok(all) = listed else { return Value::Null };
    let own: Vec<&Value> = all.iter().filter(|resource| belongs(resource)).collect();
    let is_as_desired = |resource: &Value| {
        let requested = ["Ready", "Paused", "Promoted", "FailedOver"];
        is_observed(resource) && requested.iter().any(|kind| condition(resource, kind)["status"] == "True")
    };
    let describe = |resource: &&Value| {
        let ready = condition(resource, "Ready");
        let (reason, message) = if is_observed(resource) {
            (text(&ready["reason"]), text(&ready["message"]))
        } else {
            ("NotObserved", NOT_OBSERVED)
        };
        json!({
            "namespace": resource["metadata"]["namespace"],
            "name": resource["metadata"]["name"],
            "stalled": condition(resource, "Stalled")["status"] == "True",
            "reason": reason,
            "message": message,
        })
    };
    let mut not_ready: Vec<Value> =
        own.iter().filter(|resource| !is_as_desired(resource)).map(describe).collect();
    not_ready.sort_by_key(|resource| resource["stalled"] != true);
    json!({"count": own.len(), "notReady": not_ready})
}
