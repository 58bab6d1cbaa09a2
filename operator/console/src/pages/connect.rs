//! The workers of Kafka Connect and the list of their connectors.
//!
//! The console has no access to the workers. It joins the statuses of the resources, which need Describe on the cluster,
//! with what the user may read in the workers' storage topics. Either is enough to list a connector.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use admin::connect::{Live, Storage, is_worker_group};
use admin::objects::{names_cluster, runs_on, text};
use admin::summary::{condition, is_observed};
use admin::unread::{Unread, within};
use futures::future::join_all;
use serde_json::{Value, json};

use crate::call::Call;
use crate::error::{Error, Kind, Result, denied};
use crate::resources::ObjectKind;

const READ_TIME_MAX: Duration = Duration::from_secs(5);

/// One group of workers.
pub struct Workers {
    /// Its name in addresses: that of its `KafkaConnect`, or else its group id.
    pub key: String,
    resource: Option<Value>,
    /// Its `KafkaConnector`s by name.
    pub declared: BTreeMap<String, Value>,
    storage: std::result::Result<Storage, Unread>,
    /// Whether a worker is known to run. Without one, the stored states are out of date.
    pub is_running: bool,
}

pub async fn get(call: &Call<'_>) -> Result<Value> {
    let (all, failure) = all_workers(call).await?;
    let stored = join_all(Vec::from_iter(all.iter().map(|workers| workers.connectors(call)))).await;

    let is_selected = call.selector();
    let mut connects = Vec::new();
    let mut connectors = Vec::new();
    for (workers, stored) in all.iter().zip(stored) {
        connects.push(json!({
            "key": workers.key,
            "isRunning": workers.is_running,
            "resource": workers.resource.as_ref().map(workers_row),
            "failure": stored.as_ref().err(),
        }));

        let stored = stored.unwrap_or_default();
        let names: BTreeSet<&String> = workers.declared.keys().chain(stored.keys()).collect();
        for name in names.into_iter().filter(|name| is_selected(name)) {
            connectors.push(workers.connector_row(name, stored.get(name)));
        }
    }

    connectors
        .sort_by_key(|row| row["stored"]["hasFailed"] != true && row["resource"]["health"] != "Stalled");
    Ok(json!({
        "hasResources": call.resources().is_some(),
        "failure": failure,
        "connects": connects,
        "connectors": call.page(&connectors, Value::clone),
    }))
}

/// The workers that have a resource or a group, and why there may be more. Fails if that leaves none.
pub async fn all_workers(call: &Call<'_>) -> Result<(Vec<Workers>, Option<Error>)> {
    let (declared, snapshot) = tokio::join!(declared_workers(call), call.snapshot());
    let mut failure = declared.as_ref().err().or(snapshot.as_ref().err()).cloned();
    let mut all = declared.unwrap_or_default();

    if let Ok(snapshot) = snapshot {
        failure = failure.or(snapshot.groups.as_ref().err().cloned());
        let groups = snapshot.groups.iter().flatten().map(|group| &group.listed);
        for group in groups.filter(|group| is_worker_group(group)) {
            let is_running = group.state != "Empty";
            match all
                .iter_mut()
                .find(|workers| workers.storage.as_ref().is_ok_and(|storage| storage.group == group.id))
            {
                Some(workers) => workers.is_running = is_running,
                None => all.push(Workers {
                    key: group.id.clone(),
                    resource: None,
                    declared: BTreeMap::new(),
                    storage: Storage::by_convention(&group.id, &snapshot.metadata),
                    is_running,
                }),
            }
        }
    }

    match failure {
        Some(error) if all.is_empty() => Err(error),
        failure => Ok((all, failure)),
    }
}

async fn declared_workers(call: &Call<'_>) -> Result<Vec<Workers>> {
    let Some((resources, cluster)) = call.resources() else { return Ok(Vec::new()) };
    if !call.may_describe_cluster().await? {
        return Err(denied("Describe on the cluster"));
    }

    let (connects, connectors) = tokio::join!(
        resources.list(ObjectKind::Connect, cluster),
        resources.list(ObjectKind::Connector, cluster)
    );
    let unlisted = |error: &String| {
        Kind::Unavailable.error(format!(
            "The console {error}. Check that the CRD is installed, and that it may list them."
        ))
    };
    let connects = connects.as_deref().map_err(unlisted)?;
    let connectors = connectors.as_deref().map_err(unlisted)?;

    let workers = |connect: &Value| {
        let own = connectors.iter().filter(|connector| runs_on(connector, connect));
        let no_status =
            || Unread::Failed("the KafkaConnect has no storage topics in its status yet".to_owned());
        Workers {
            key: crate::target::key(
                text(&connect["metadata"]["namespace"]),
                text(&connect["metadata"]["name"]),
            ),
            resource: Some(connect.clone()),
            declared: own
                .map(|connector| (text(&connector["metadata"]["name"]).to_owned(), connector.clone()))
                .collect(),
            storage: Storage::from_resource(connect).ok_or_else(no_status),
            is_running: connect["status"]["readyReplicas"].as_u64() > Some(0),
        }
    };
    Ok(connects
        .iter()
        .filter(|connect| names_cluster(connect, &connect["spec"], cluster))
        .map(workers)
        .collect())
}

impl Workers {
    pub fn storage(&self) -> Result<&Storage> {
        self.storage.as_ref().map_err(|cause| self.unread(cause))
    }

    /// The connectors in the storage topics, which are read as the user.
    pub async fn connectors(&self, call: &Call<'_>) -> Result<BTreeMap<String, Live>> {
        let client = call.session.reading_client()?;
        let request = call.session.connect.connectors(&client, self.storage()?);
        within(&client, READ_TIME_MAX, request).await.map_err(|cause| self.unread(&cause))
    }

    fn unread(&self, cause: &Unread) -> Error {
        Error::from_unread(&format!("The configs and tasks of {}", self.key), cause)
    }

    /// A connector without its config and traces.
    pub fn connector_row(&self, name: &str, live: Option<&Live>) -> Value {
        let from_status = ["type", "state", "taskCount", "runningTasks", "tasks", "warnings", "restarts"];
        json!({
            "connect": self.key,
            "name": name,
            "hasWorkers": self.is_running,
            "resource": self.declared.get(name).map(|resource| row(resource, &["class"], &from_status)),
            "stored": live.map(stored_row),
        })
    }
}

fn stored_row(live: &Live) -> Value {
    let config = live.config();
    let class = config.get("connector.class").map_or("", String::as_str);
    let tasks = live.tasks();

    // Only the plugin knows its type. Every sink names its topics, and so do MirrorMaker's sources.
    let names_topics = config.contains_key("topics") || config.contains_key("topics.regex");
    let is_sink = names_topics && !class.contains("Source") && !class.contains("Mirror");
    json!({
        "class": class,
        "type": if is_sink { "sink" } else { "source" },
        "state": live.state(),
        "hasFailed": live.has("FAILED"),
        "isManaged": live.is_managed(),
        "taskCount": tasks.len(),
        "runningTasks": tasks.iter().filter(|task| task.state == "RUNNING").count(),
    })
}

/// A plugin is shown by its coordinates or its name, because a URL may hold a password.
fn workers_row(connect: &Value) -> Value {
    let mut row = row(connect, &["replicas", "logging"], &["readyReplicas", "image", "groupId"]);
    let plugins = connect["spec"]["plugins"].as_array().into_iter().flatten();
    row["plugins"] = plugins.map(|plugin| plugin["maven"].as_str().or(plugin["name"].as_str())).collect();
    row
}

fn health(resource: &Value) -> &'static str {
    // The resources of a stopped cluster are `Ready` only so that GitOps tools do not wait for them.
    let ready = condition(resource, "Ready");
    if is_observed(resource) && ready["status"] == "True" && ready["reason"] == "ClusterStopped" {
        return "Paused";
    }

    let holds = |kind: &&str| is_observed(resource) && condition(resource, kind)["status"] == "True";
    ["Stalled", "Reconciling", "Paused", "Ready"].into_iter().find(holds).unwrap_or("Unknown")
}

/// Its name and health, and these fields of its spec and status.
fn row(resource: &Value, from_spec: &[&str], of_status: &[&str]) -> Value {
    let metadata = &resource["metadata"];
    let ready = is_observed(resource).then(|| condition(resource, "Ready"));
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
