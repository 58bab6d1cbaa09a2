//! A cluster's identity Secret, ServiceAccount, Services and NetworkPolicy.

use std::collections::BTreeSet;

use api::{KafkaCluster, Listener, ListenerType};
use k8s_openapi::api::core::v1::{Secret, Service, ServiceAccount, ServicePort, ServiceSpec};
use k8s_openapi::api::networking::v1::{
    NetworkPolicy, NetworkPolicyIngressRule, NetworkPolicyPeer, NetworkPolicySpec,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::identity::Identity;
use super::names::{
    AGENT_PORT, CONTROLLER_PORT, HTTP_PORT, Names, REPLICATION_PORT, broker_pools, broker_selector,
    cluster_selector, labels, listeners, node_ids, pool_labels,
};
use crate::object::{StringMap, match_labels, metadata, secret_data, string_map, strings};
use crate::pod_spec::policy_port;

/// A Secret with the cluster's labels.
pub(super) fn opaque_secret(
    cluster: &KafkaCluster,
    name: String,
    data: impl IntoIterator<Item = (impl Into<String>, impl AsRef<[u8]>)>,
) -> Secret {
    Secret {
        metadata: metadata(name, labels(cluster)),
        type_: Some("Opaque".into()),
        data: Some(secret_data(data)),
        ..Default::default()
    }
}

/// The Secret with the cluster ID, the formed nodes and the initial controllers.
pub(super) fn identity(cluster: &KafkaCluster, identity: &Identity) -> Secret {
    let ids = |ids: &BTreeSet<i32>| ids.iter().map(i32::to_string).collect::<Vec<_>>().join(",");
    let data = [
        ("clusterId", identity.cluster_id.clone()),
        ("formedNodes", ids(&identity.formed_nodes)),
        ("initialControllers", ids(&identity.initial_controllers)),
    ];
    opaque_secret(cluster, Names(cluster).identity(), data)
}

/// The pods' ServiceAccount. It has no permissions, because the pods do not use the Kubernetes API.
pub(super) fn service_account(cluster: &KafkaCluster) -> ServiceAccount {
    ServiceAccount {
        metadata: metadata(&cluster.metadata.name, labels(cluster)),
        automount_service_account_token: Some(false),
        ..Default::default()
    }
}

/// The headless Service. It includes unready pods, because brokers must find each other to become ready.
pub(super) fn pods(cluster: &KafkaCluster) -> Service {
    let mut ports: Vec<ServicePort> = cluster.spec.listeners.iter().map(port).collect();
    ports.extend([named_port("controller", CONTROLLER_PORT), named_port("replication", REPLICATION_PORT)]);
    let spec = ServiceSpec {
        cluster_ip: Some("None".into()),
        publish_not_ready_addresses: Some(true),
        selector: Some(cluster_selector(cluster)),
        ports: Some(ports),
        ..Default::default()
    };
    service(Names(cluster).pods(), labels(cluster), spec)
}

/// The bootstrap Service for internal clients, with ready brokers only.
pub(super) fn bootstrap(cluster: &KafkaCluster) -> Service {
    let spec = ServiceSpec {
        type_: Some("ClusterIP".into()),
        selector: Some(broker_selector(cluster)),
        ports: Some(listeners(cluster, ListenerType::Internal).map(port).collect()),
        ..Default::default()
    };
    service(Names(cluster).bootstrap(), labels(cluster), spec)
}

/// The Services of the NodePort listeners. The API server allocates the ports.
pub(super) fn node_ports(cluster: &KafkaCluster) -> Vec<Service> {
    let names = Names(cluster);
    let mut services = Vec::new();
    for listener in listeners(cluster, ListenerType::NodePort) {
        let spec = |selector, publishes_unready| ServiceSpec {
            type_: Some("NodePort".into()),
            publish_not_ready_addresses: Some(publishes_unready),
            selector: Some(selector),
            ports: Some(vec![port(listener)]),
            ..Default::default()
        };
        let all = spec(broker_selector(cluster), false);
        services.push(service(names.external_bootstrap(listener), labels(cluster), all));
        for pool in broker_pools(cluster) {
            for node_id in node_ids(pool) {
                // A pod of another cluster can have the same name.
                let mut one = cluster_selector(cluster);
                one.insert("statefulset.kubernetes.io/pod-name".into(), names.pod(pool, node_id));
                let name = names.external(listener, node_id);
                services.push(service(name, pool_labels(cluster, pool), spec(one, true)));
            }
        }
    }
    services
}

/// Opens the client, probe and metrics ports to all, and the internal ports only to the nodes and operators.
pub(super) fn network_policy(cluster: &KafkaCluster) -> NetworkPolicy {
    let own = match_labels(cluster_selector(cluster));
    let nodes = NetworkPolicyPeer { pod_selector: Some(own.clone()), ..Default::default() };
    let operators = NetworkPolicyPeer {
        // An empty selector matches all namespaces; an absent one would match only the cluster's.
        namespace_selector: Some(LabelSelector::default()),
        pod_selector: Some(match_labels(string_map([("app.kubernetes.io/name", "ottla-operator")]))),
        ip_block: None,
    };
    let open = cluster.spec.listeners.iter().map(|listener| listener.port).chain([HTTP_PORT, AGENT_PORT]);
    let ingress = vec![
        NetworkPolicyIngressRule { from: None, ports: Some(open.map(policy_port).collect()) },
        NetworkPolicyIngressRule {
            from: Some(vec![nodes, operators]),
            ports: Some([CONTROLLER_PORT, REPLICATION_PORT].map(policy_port).into()),
        },
    ];
    let spec = NetworkPolicySpec {
        pod_selector: Some(own),
        policy_types: Some(strings(["Ingress"])),
        ingress: Some(ingress),
        egress: None,
    };
    NetworkPolicy { metadata: metadata(&cluster.metadata.name, labels(cluster)), spec: Some(spec) }
}

fn service(name: String, labels: StringMap, spec: ServiceSpec) -> Service {
    Service { metadata: metadata(name, labels), spec: Some(spec), status: None }
}

fn port(listener: &Listener) -> ServicePort {
    named_port(&listener.name, listener.port)
}

fn named_port(name: &str, port: u16) -> ServicePort {
    ServicePort {
        name: Some(name.into()),
        port: port.into(),
        protocol: Some("TCP".into()),
        target_port: Some(IntOrString::Int(port.into())),
        ..Default::default()
    }
}
