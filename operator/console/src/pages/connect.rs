//! Kafka Connect, as the statuses of its resources describe it. The console has no access to the workers, and shows no
//! config, which may hold a password.

use admin::objects::{names_cluster, runs_on, text};
use admin::summary::{condition, is_observed};
use serde_json::{Value, json};

use crate::call::Call;
use crate::error::{Kind, Result, denied};
use crate::resources::ObjectKind;

pub async fn get(call: &Call<'_>) -> Result<Value> {
    let Some((resources, cluster)) = call.resources() else { return Ok(json!({"hasResources": false})) };
    if !call.may_describe_cluster().await? {
        return Err(denied("Describe on the cluster"));
    }

    let lists = tokio::join!(
        resources.list(ObjectKind::Connect, cluster),
        resources.list(ObjectKind::Connector, cluster)
    );
    let [connects, connectors] = [&*lists.0, &*lists.1].map(|list| {
        list.as_ref().map_err(|error| {
            Kind::Unavailable.error(format!(
                "The console {error}. Check that the CRD is installed, and that it may list them."
            ))
        })
    });

    let connects: Vec<_> = connects?.iter().filter(|it| names_cluster(it, &it["spec"], cluster)).collect();
    let is_selected = call.selector();
    let is_shown = |it: &&Value| {
        is_selected(text(&it["metadata"]["name"])) && connects.iter().any(|connect| runs_on(it, connect))
    };
    let mut connectors: Vec<_> = connectors?.iter().filter(is_shown).collect();
    connectors.sort_by_key(|it| (matches!(health(it), "Ready" | "Paused"), text(&it["metadata"]["name"])));

    let connects: Vec<_> = connects.iter().map(|it| workers_row(it)).collect();
    let of_connector = |it: &&Value| {
        row(
            it,
            &["connect", "class"],
            &["type", "taskCount", "runningTasks", "tasks", "warnings", "restarts"],
        )
    };
    Ok(
        json!({"hasResources": true, "connects": connects, "connectors": call.page(&connectors, of_connector)}),
    )
}

/// A plugin is shown by its coordinates or its name, because a URL may hold a password.
fn workers_row(connect: &Value) -> Value {
    let mut row = row(connect, &["replicas", "logging"], &["readyReplicas", "image", "groupId"]);
    let plugins = connect["spec"]["plugins"].as_array().into_iter().flatten();
    row["plugins"] = plugins.map(|plugin| plugin["maven"].as_str().or(plugin["name"].as_str())).collect();
    row
}

fn health(resource: &Value) -> &'static str {
    let holds = |kind: &&str| is_observed(resource) && condition(resource, kind)["status"] == "True";
    ["Stalled", "Reconciling", "Paused", "Ready"].into_iter().find(holds).unwrap_or("Unknown")
}

/// Its name and health, and these fields of its spec and status.
fn row(resource: &Value, from_spec: &[&str], of_status: &[&str]) -> Value {
    let metadata = &resource["metadata"];
    let ready = Some(condition(resource, "Ready")).filter(|_| is_observed(resource));
    let mut row = json!({
        "namespace": text(&metadata["namespace"]),
        "name": metadata["name"],
        "health": health(resource),
        "reason": ready.map(|it| &it["reason"]),
        "message": ready.map(|it| &it["message"]),
    });
    for (part, fields) in [("spec", from_spec), ("status", of_status)] {
        fields.iter().for_each(|field| row[field] = resource[part][field].clone());
    }
    row
}
