//! Mirror links: the workers' reports on this cluster, and the resources that have it as their source or target.

use std::collections::{BTreeMap, BTreeSet};

use admin::link::{Link, is_switched};
use admin::objects::{items, names_cluster, text};
use api::mirror_worker::STATE_PREFIX;
use serde_json::{Value, json};

use crate::call::Call;
use crate::error::{Result, needing};
use crate::resources::{ObjectKind, Owner};
use crate::snapshot::Snapshot;

/// The ids of the links whose workers have stored reports on this cluster.
pub fn with_state(snapshot: &Snapshot) -> BTreeSet<&str> {
    snapshot.metadata.topics.keys().filter_map(|name| name.strip_prefix(STATE_PREFIX)).collect()
}

pub async fn list(call: &Call<'_>) -> Result<Value> {
    let snapshot = call.snapshot().await?;
    let may_describe = call.may_describe_cluster().await?;
    let (mut declared, failure) = if may_describe { declared(call).await } else { Default::default() };
    let with_state = with_state(&snapshot);
    let marked = snapshot.copies.values().filter_map(|mark| admin::link::targeting_link(mark));

    let mut links = BTreeMap::new();
    for id in with_state.iter().copied().chain(marked).collect::<BTreeSet<&str>>() {
        let link = Link::read(&call.client, id, with_state.contains(id)).await;
        let link = link.map_err(needing(format!("Read on topic {STATE_PREFIX}{id}")));
        let report = link.as_ref().ok().map(|link| report(call, link));
        links.insert(
            id.to_owned(),
            json!({"report": report, "failure": link.err(), "resource": declared.remove(id)}),
        );
    }

    links.extend(declared.into_iter().map(|(id, resource)| (id, json!({"resource": resource}))));
    let links = links.into_iter().map(|(id, mut link)| {
        link["owner"] = json!(Owner::link(&id));
        // A spec says what is desired. Only the workers' report or the operator says what happens.
        if link["report"].is_null() && link["resource"]["isObserved"] == false {
            link["resource"]["state"] = json!("Unknown");
        }
        link
    });
    Ok(json!({"links": links.collect::<Vec<_>>(), "resourcesFailure": failure, "mayBeHidden": !may_describe}))
}

/// As `ottla mirror status` has it, with one page of its topics: the slowest first.
fn report(call: &Call<'_>, link: &Link) -> Value {
    let mut report = admin::link::json(link);
    let mut topics: Vec<_> =
        link.topic_names().into_iter().map(|name| (name, link.known_lag(name))).collect();
    topics.sort_by_key(|(_, lag)| std::cmp::Reverse(lag.map(|lag| lag.records)));
    report["topics"] = call.page(&topics, |(name, lag)| {
        let topic = link.report.topics.get(*name);
        let state = topic.map(|topic| topic.state).or(link.stored.get(*name).copied());
        json!({
            "name": name,
            "target": topic.map_or(*name, |topic| &topic.target),
            "state": state.filter(|state| !link.is_unconfirmed(*state) && (topic.is_some() || is_switched(*state))),
            "lag": link.current_lag(name),
            "lastLag": lag.map(|lag| json!({"records": lag.records, "ageSeconds": link.seconds_since(lag.measured_at_ms)})),
        })
    });
    for by_topic in ["knownLags", "storedStates", "earlierLags"] {
        report[by_topic].take();
    }

    report["isHealthy"] = json!(link.is_healthy());
    report["hasWorkers"] = json!(link.has_workers());
    report
}

/// The resources by their links' ids, and why they are missing.
async fn declared(call: &Call<'_>) -> (BTreeMap<String, Value>, Option<String>) {
    let Some((resources, cluster)) = call.resources() else { return Default::default() };
    let listed = resources.list(ObjectKind::Link, cluster).await;
    let describe = |link: &Value| {
        let metadata = &link["metadata"];
        let spec = &link["spec"];
        let status = &link["status"];
        let is_side = |side: &str| names_cluster(link, &spec[side], cluster);
        let side = |side: &Value| match side["cluster"].as_str() {
            Some(name) => {
                let namespace = side["clusterNamespace"].as_str().unwrap_or(text(&metadata["namespace"]));
                json!({"name": name, "key": crate::target::key(namespace, name)})
            }
            None => json!({"name": side["bootstrapServers"]}),
        };

        let resource = json!({
            "source": side(&spec["source"]),
            "target": side(&spec["target"]),
            "isTarget": is_side("target"),
            "mode": spec["mode"],
            "desiredState": spec["state"],
            "isObserved": admin::summary::is_observed(link),
            "state": status.get("state").unwrap_or(&spec["state"]),
            "ready": items(&status["conditions"]).iter().find(|condition| condition["type"] == "Ready"),
            "lagRecords": status["lagRecords"],
            "lagSeconds": status["lagSeconds"],
            "problems": items(&status["problems"]),
            "warnings": items(&status["warnings"]),
        });
        (is_side("source") || is_side("target")).then(|| (id(link), resource))
    };
    (listed.iter().flatten().filter_map(describe).collect(), listed.as_ref().as_ref().err().cloned())
}

/// The id of a resource's link in Kafka. The links of a manifest have it in their status.
pub fn id(link: &Value) -> String {
    let [namespace, name] = ["namespace", "name"].map(|key| text(&link["metadata"][key]));
    link["status"]["id"].as_str().map_or_else(|| format!("{namespace}.{name}"), str::to_owned)
}
