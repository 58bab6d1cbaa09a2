//! A cluster's objects but for its StatefulSets: identity, account, Services, policy.

use std::collections::BTreeSet;

use api::{KafkaCluster, Listener, ListenerType};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

use super::identity::Identity;
use super::names::{
    AGENT_PORT, CLUSTER, CONTROLLER_PORT, HTTP_PORT, Names, REPLICATION_PORT, broker_pools, broker_selector,
    labels, listeners, node_ids, pool_labels,
};

/// The cluster's id, the nodes that have served, and the first controllers.
pub(super) fn identity(cluster: &KafkaCluster, identity: &Identity) -> Value {
    let encoded = |text: &str| BASE64_STANDARD.encode(text);
    let ids = |ids: &BTreeSet<i32>| encoded(&ids.iter().map(i32::to_string).collect::<Vec<_>>().join(","));
    json!({
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": Names(cluster).identity(), "labels": labels(cluster)},
        "type": "Opaque",
        "data": {
            "clusterId": encoded(&identity.cluster_id),
            "formedNodes": ids(&identity.formed_nodes),
            "initialControllers": ids(&identity.initial_controllers),
        },
    })
}

/// The pods' account, which can do nothing: they talk to no Kubernetes.
pub(super) fn service_account(cluster: &KafkaCluster) -> Value {
    json!({
        "apiVersion": "v1",
        "kind": "ServiceAccount",
        "metadata": {"name": cluster.metadata.name, "labels": labels(cluster)},
        "automountServiceAccountToken": false,
    })
}

/// Gives pods their names, ready or not: brokers must find each other before they are ready.
pub(super) fn pods(cluster: &KafkaCluster) -> Value {
    let mut ports: Vec<Value> = cluster.spec.listeners.iter().map(port).collect();
    ports.extend([named_port("controller", CONTROLLER_PORT), named_port("replication", REPLICATION_PORT)]);
    json!({
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": Names(cluster).pods(), "labels": labels(cluster)},
        "spec": {
            "clusterIP": "None",
            "publishNotReadyAddresses": true,
            "selector": {CLUSTER: cluster.metadata.name},
            "ports": ports,
        },
    })
}

/// Where clients inside begin: ready brokers only.
pub(super) fn bootstrap(cluster: &KafkaCluster) -> Value {
    json!({
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": Names(cluster).bootstrap(), "labels": labels(cluster)},
        "spec": {
            "type": "ClusterIP",
            "selector": broker_selector(cluster),
            "ports": listeners(cluster, ListenerType::Internal).map(port).collect::<Vec<_>>(),
        },
    })
}

/// The Services of the listeners that are reached by ports of the Kubernetes nodes; the API server draws the ports.
pub(super) fn node_ports(cluster: &KafkaCluster) -> Vec<Value> {
    let names = Names(cluster);
    let service = |name: String, labels: Value, selector: Value, publish: bool, listener: &Listener| {
        json!({
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": {"name": name, "labels": labels},
            "spec": {
                "type": "NodePort",
                "publishNotReadyAddresses": publish,
                "selector": selector,
                "ports": [port(listener)],
            },
        })
    };
    let mut services = Vec::new();
    for listener in listeners(cluster, ListenerType::NodePort) {
        let all = broker_selector(cluster);
        services.push(service(names.external_bootstrap(listener), labels(cluster), all, false, listener));
        for pool in broker_pools(cluster) {
            for node_id in node_ids(pool) {
                // A pod of another cluster can have the same name.
                let one = json!({CLUSTER: cluster.metadata.name, "statefulset.kubernetes.io/pod-name": names.pod(pool, node_id)});
                let name = names.external(listener, node_id);
                services.push(service(name, pool_labels(cluster, pool), one, true, listener));
            }
        }
    }
    services
}

/// Clients, probes and metrics from anywhere; what is between nodes from them and from operators alone.
pub(super) fn network_policy(cluster: &KafkaCluster) -> Value {
    let own = json!({"matchLabels": {CLUSTER: cluster.metadata.name}});
    let operators = json!({
        "namespaceSelector": {},
        "podSelector": {"matchLabels": {"app.kubernetes.io/name": "ottla-operator"}},
    });
    let tcp = |port: u16| json!({"protocol": "TCP", "port": port});
    let open: Vec<Value> = cluster
        .spec
        .listeners
        .iter()
        .map(|listener| listener.port)
        .chain([HTTP_PORT, AGENT_PORT])
        .map(tcp)
        .collect();
    json!({
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {"name": cluster.metadata.name, "labels": labels(cluster)},
        "spec": {
            "podSelector": own,
            "policyTypes": ["Ingress"],
            "ingress": [
                {"ports": open},
                {"from": [{"podSelector": own}, operators], "ports": [tcp(CONTROLLER_PORT), tcp(REPLICATION_PORT)]},
            ],
        },
    })
}

fn port(listener: &Listener) -> Value {
    named_port(&listener.name, listener.port)
}

fn named_port(name: &str, port: u16) -> Value {
    json!({"name": name, "port": port, "protocol": "TCP", "targetPort": port})
}
