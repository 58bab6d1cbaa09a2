//! Collects Ottla's objects in one namespace, and the operator's pods. Each kind has its own request, so that a missing
//! permission costs only that kind. Secrets and ConfigMaps are never requested.

use std::collections::BTreeSet;

use admin::objects::{is_external, items, text};
use futures::future::join_all;
use serde_json::{Value, json};

use super::collection::Collection;
use crate::session::kubectl::Kubectl;

const RESOURCES: [&str; 9] = [
    "kafkaclusters.ottla.dev",
    "kafkaconnectors.ottla.dev",
    "kafkaconnects.ottla.dev",
    "kafkaexternalclusters.ottla.dev",
    "kafkagroups.ottla.dev",
    "kafkamirrorlinks.ottla.dev",
    "kafkaschemas.ottla.dev",
    "kafkatopics.ottla.dev",
    "kafkausers.ottla.dev",
];
const WORKLOADS: [&str; 7] = [
    "deployments",
    "networkpolicies",
    "persistentvolumeclaims",
    "poddisruptionbudgets",
    "pods",
    "services",
    "statefulsets",
];
const WORKLOAD_SELECTOR: &str =
    "--selector=app.kubernetes.io/name in (ottla,ottla-connect,ottla-mirror,ottla-registry)";
const OPERATOR_SELECTOR: &str = "--selector=app.kubernetes.io/name in (ottla-operator,ottla-console)";

type Listed = Result<Vec<Value>, String>;

/// Returns the pods, those of the operator first.
pub async fn collect(
    kubectl: &Kubectl,
    operator_namespace: Option<&str>,
    collection: &mut Collection,
) -> Vec<Value> {
    let resources = join_all(RESOURCES.map(async |kind| list(kubectl, &[kind]).await));
    let (version, resources) = tokio::join!(kubectl.run(&["version"]), resources);
    collection.add_text("kubernetes/version.txt", version.map_err(|failure| failure.message));
    for (kind, listed) in RESOURCES.into_iter().zip(resources) {
        let kind = kind.trim_end_matches(".ottla.dev");
        collection.add_json(&format!("resources/{kind}.json"), listed.map(Value::Array));
    }

    let workloads = join_all(WORKLOADS.map(async |kind| list(kubectl, &[kind, WORKLOAD_SELECTOR]).await));
    let (workloads, operator, events) =
        tokio::join!(workloads, operator_pods(kubectl, operator_namespace), list(kubectl, &["events"]));

    let objects = workloads.iter().chain([&operator]).flatten().flatten();
    let names: BTreeSet<&str> = objects.map(|object| text(&object["metadata"]["name"])).collect();
    collection.add_json("kubernetes/events.json", events.map(|events| own_events(&events, &names)));

    let mut pods = operator.clone().unwrap_or_default();
    collection.add_json("kubernetes/operator-pods.json", operator.map(Value::Array));
    for (kind, listed) in WORKLOADS.into_iter().zip(workloads) {
        match (kind, &listed) {
            ("pods", Ok(listed)) => pods.extend_from_slice(listed),
            ("pods", Err(_)) => collection.add_gap("logs and metrics", "the pods could not be listed"),
            _ => {}
        }
        collection.add_json(&format!("kubernetes/{kind}.json"), listed.map(Value::Array));
    }

    collect_status(kubectl, collection).await;
    pods
}

async fn collect_status(kubectl: &Kubectl, collection: &mut Collection) {
    let objects =
        match crate::commands::status::objects::read(kubectl, None, /* all_namespaces */ false).await {
            Ok(objects) => objects,
            Err(failure) => return collection.add_gap("status", &failure.message),
        };
    for cluster in &objects.clusters {
        let directory = if is_external(cluster) { "status/external" } else { "status" };
        let path = format!("{directory}/{}.txt", text(&cluster["metadata"]["name"]));
        collection.add_status(&path, admin::summary::summarize(cluster, &objects));
    }

    // A status quotes the resources of other namespaces too, so the filter must know their passwords.
    let quoted = [objects.topics, objects.groups, objects.links, objects.connects, objects.connectors];
    for mut resource in quoted.into_iter().flatten().flatten() {
        collection.fields.apply(&mut resource);
    }
}

async fn operator_pods(kubectl: &Kubectl, namespace: Option<&str>) -> Listed {
    let mut cause = "no pod has the label app.kubernetes.io/name=ottla-operator".to_owned();
    let pods = if let Some(namespace) = namespace {
        let kubectl = Kubectl { namespace: Some(namespace.to_owned()), ..kubectl.clone() };
        list(&kubectl, &["pods", OPERATOR_SELECTOR]).await?
    } else {
        match list(kubectl, &["pods", OPERATOR_SELECTOR, "--all-namespaces"]).await {
            Ok(pods) => pods,
            Err(error) => {
                cause =
                    format!("{error}; for the operator's log, name its namespace with --operator-namespace");
                list(kubectl, &["pods", OPERATOR_SELECTOR]).await.unwrap_or_default()
            }
        }
    };
    if pods.is_empty() { Err(cause) } else { Ok(pods) }
}

/// The events of Ottla's resources, of the named objects, and of their former pods, the oldest first.
fn own_events(events: &[Value], names: &BTreeSet<&str>) -> Value {
    let mut own = Vec::new();
    for event in events {
        let object = &event["involvedObject"];
        let name = text(&object["name"]);
        let mut owners = name.match_indices('-').map(|(end, _)| &name[..end]).chain([name]);
        if !text(&object["apiVersion"]).starts_with("ottla.dev/")
            && !owners.any(|owner| names.contains(owner))
        {
            continue;
        }

        let times = [&event["series"]["lastObservedTime"], &event["lastTimestamp"], &event["eventTime"]];
        own.push(json!({
            "time": times.into_iter().find_map(Value::as_str),
            "type": event["type"],
            "object": format!("{}/{name}", text(&object["kind"])),
            "reason": event["reason"],
            "message": event["message"],
            "count": event["series"]["count"].as_u64().or(event["count"].as_u64()).unwrap_or(1),
        }));
    }
    own.sort_by(|one, other| text(&one["time"]).cmp(text(&other["time"])));
    own.into()
}

async fn list(kubectl: &Kubectl, what: &[&str]) -> Listed {
    // kubectl logs each of its attempts before the line with its error.
    let last_line = |message: String| message.lines().last().unwrap_or_default().to_owned();
    let listed = kubectl.get(what).await.map_err(|failure| last_line(failure.message))?;
    Ok(items(&listed["items"]).to_vec())
}
