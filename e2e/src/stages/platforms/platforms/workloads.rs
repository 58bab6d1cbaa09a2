//! One workload of each kind, behind listeners that admit only pods with the label `app: peer`.

use anyhow::{Result, ensure};
use serde_json::Value;

use super::client::Client;
use crate::harness::lab::Lab;
use crate::harness::wait::eventually;

/// Four nodes, a schema registry, a Connect worker and a mirror worker.
pub const POD_COUNT: usize = 7;

const LISTENER: &str = "{name: clients, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}, \
                        networkPolicyPeers: [{podSelector: {matchLabels: {app: peer}}}]}";

/// In the order in which each becomes ready, so that the brokers' policies are enforced before a worker connects. The
/// workers' user has the name that their own Secret would have.
const RESOURCES: [(&str, &str, &str); 10] = [
    (
        "KafkaCluster",
        "main",
        "pools: [{name: nodes, roles: [broker, controller], replicas: 3, storage: {size: 1Gi}, template: TEMPLATE}], \
         listeners: [LISTENER], schemaRegistry: {enabled: true, replicas: 1, template: TEMPLATE}",
    ),
    (
        "KafkaCluster",
        "standby",
        "pools: [{name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}, template: TEMPLATE}], \
         listeners: [LISTENER]",
    ),
    ("KafkaTopic", "hosts", "cluster: main, partitions: 1"),
    ("KafkaSchema", "any", "cluster: main, type: JSON, schema: '{}'"),
    ("KafkaUser", "app", "cluster: main, authentication: {type: scram-sha-512}"),
    ("KafkaUser", "reader", "cluster: standby, authentication: {type: scram-sha-512}"),
    ("KafkaUser", "files-connect", "cluster: main, authentication: {type: scram-sha-512}"),
    (
        "KafkaConnect",
        "files",
        "cluster: main, user: files-connect, config: {plugin.discovery: service_load}, template: TEMPLATE",
    ),
    (
        "KafkaConnector",
        "hosts",
        "connect: files, class: FileStreamSource, config: {file: /etc/hosts, topic: hosts}",
    ),
    (
        "KafkaMirrorLink",
        "dr",
        "source: {cluster: main}, target: {cluster: standby}, mode: OffsetPreserving, topics: {include: [hosts]}, \
         workers: {template: TEMPLATE}",
    ),
];

/// Creates the workloads with this pod template, and checks that each of them reaches its brokers.
pub fn create_and_use(lab: &Lab, template: &Value) -> Result<()> {
    for (kind, name, spec) in RESOURCES {
        let spec = spec.replace("LISTENER", LISTENER).replace("TEMPLATE", &template.to_string());
        lab.apply(&format!(
            "apiVersion: ottla.dev/v1alpha1\nkind: {kind}\nmetadata: {{name: {name}}}\nspec: {{{spec}}}\n"
        ))?;
        lab.wait_ready(&format!("{}s.ottla.dev/{name}", kind.to_lowercase()))?;
    }

    let peer = Client::start(lab, "peer", &["app", "reader"])?;
    eventually("the connector's records to reach the standby", || {
        let records = peer.run("reader", "consume hosts --from-beginning --exit-at-end", "")?;
        ensure!(records.contains("files-connect-0"), "the topic has {records:?}");
        Ok(())
    })?;

    // The registry checks this login at the listener.
    let subjects = peer.run("app", "schemas list", "")?;
    ensure!(subjects.contains("any"), "the registry lists {subjects:?}");
    Ok(())
}
