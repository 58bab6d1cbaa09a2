//! The resources that the stage applies.

use anyhow::Result;
use serde_json::{Value, json};

use crate::harness::lab::Lab;
use crate::harness::lab::bucket::storage;
use crate::harness::lab::resources::apply;
use crate::harness::servers::minio::{ACCESS_KEY, BUCKET, Minio, SECRET_KEY};

/// What [`apply_git`] creates in the cluster's namespace.
pub const OWN: [&str; 4] =
    ["kafkatopic/orders", "kafkatopic/notes", "kafkauser/app", "kafkaschema/orders-value"];
/// What it creates in the namespace `team`.
pub const OF_TEAM: [&str; 2] = ["kafkatopic/team.events", "kafkauser/team.app"];

/// A new namespace with the bucket's credentials.
pub fn namespace<'a>(lab: &Lab<'a>, name: &str) -> Result<Lab<'a>> {
    let lab = lab.in_namespace(name);
    lab.kubectl(&["create", "namespace", name])?;
    let data = json!({"AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET_KEY});
    lab.apply(
        &json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "keys"}, "stringData": data})
            .to_string(),
    )?;
    Ok(lab)
}

/// The spec of a cluster with a backup. Only one with several brokers has a registry.
pub fn cluster(minio: &Minio, brokers: u32, restore: Value) -> Value {
    let pools = [
        json!({"name": "nodes", "roles": ["broker", "controller"], "replicas": 1, "storage": {"size": "1Gi"}}),
        json!({"name": "more", "roles": ["broker"], "replicas": brokers - 1, "firstNodeId": 1, "storage": {"size": "1Gi"}}),
    ];
    let scram = json!({"type": "scram-sha-512"});
    let mut spec = json!({
        "pools": pools[..brokers.min(2) as usize],
        "listeners": [
            {"name": "internal", "port": 9092, "type": "internal", "authentication": scram},
            {"name": "external", "port": 9094, "type": "nodeport", "allowAnonymous": true},
            {"name": "apps", "port": 9095, "type": "nodeport", "authentication": scram},
        ],
        "authorization": {"type": "simple", "enforce": false},
        "userNamespaces": [{"namespace": "team", "prefixes": ["team."]}, {"namespace": "other", "prefixes": ["app", "orders"]}],
        "schemaRegistry": {"enabled": brokers > 1, "replicas": 1},
        "config": {
            "ottla.remote.upload.interval.ms": 2000,
            "offsets.topic.num.partitions": 3,
            "transaction.state.log.num.partitions": 3,
        },
        "remoteStorage": storage(minio, BUCKET),
        "restore": restore,
    });
    spec["remoteStorage"]["backup"] = true.into();
    spec
}

/// Applies resources, given as `kind/name`, for the cluster with this namespace and name.
pub fn apply_all(lab: &Lab, (home, cluster): (&str, &str), resources: &[&str]) -> Result<()> {
    for (kind, name) in resources.iter().filter_map(|it| it.split_once('/')) {
        let acl = json!({"resource": {"type": "topic", "name": name}, "operations": ["Read"]});
        let (kind, mut spec) = match kind {
            "kafkatopic" => (
                "KafkaTopic",
                json!({"partitions": if name == "orders" { 3 } else { 1 }, "deletionPolicy": "Retain"}),
            ),
            "kafkaschema" => ("KafkaSchema", json!({"schema": "\"long\""})),
            _ => (
                "KafkaUser",
                json!({"authentication": {"type": "scram-sha-512"}, "listener": "apps", "authorization": {"type": "simple", "acls": [acl]}}),
            ),
        };
        spec["cluster"] = cluster.into();
        spec["clusterNamespace"] = home.into();
        apply(lab, kind, name, &spec)?;
    }
    Ok(())
}

/// Applies what is the same before and after the disaster, except for the cluster that it names.
pub fn apply_git(lab: &Lab, cluster: &str) -> Result<()> {
    apply_all(lab, (&lab.namespace, cluster), &OWN)?;
    apply_all(&lab.in_namespace("team"), (&lab.namespace, cluster), &OF_TEAM)
}

/// Waits until all of that has this reason.
pub fn wait_for_git(lab: &Lab, reason: &str) -> Result<()> {
    OWN.iter().try_for_each(|it| wait(lab, it, reason))?;
    OF_TEAM.iter().try_for_each(|it| wait(&lab.in_namespace("team"), it, reason))
}

/// Waits for a reason of `Ready`.
pub fn wait(lab: &Lab, resource: &str, reason: &str) -> Result<()> {
    lab.wait_reason(resource, "Ready", reason)
        .or_else(|error| Err(error.context(lab.get(resource)?["status"].to_string())))
}

/// Waits until a resource is stalled with this reason, and returns the message.
pub fn stall(lab: &Lab, resource: &str, reason: &str) -> Result<String> {
    wait(lab, resource, reason)?;
    lab.wait(resource, "condition=Stalled")?;
    lab.kubectl(&["get", resource, r#"-o=jsonpath={.status.conditions[?(@.type=="Stalled")].message}"#])
}
