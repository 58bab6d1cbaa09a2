//! A cluster's ServiceAccount and internal Services.

use api::{KafkaCluster, Listener, ListenerType};
use k8s_openapi::api::core::v1::{Service, ServiceAccount, ServicePort, ServiceSpec};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use crate::cluster::names::{
    CONTROLLER_PORT, Names, REPLICATION_PORT, broker_selector, cluster_selector, labels, listeners,
};
use crate::objects::object::{StringMap, metadata};

/// The pods' ServiceAccount. It has no permissions, because the pods do not use the Kubernetes API.
pub(in crate::cluster) fn service_account(cluster: &KafkaCluster) -> ServiceAccount {
    ServiceAccount {
        metadata: metadata(&cluster.metadata.name, labels(cluster)),
        automount_service_account_token: Some(false),
        ..Default::default()
    }
}

/// The headless Service. It includes unready pods, because brokers must find each other to become ready.
pub(in crate::cluster) fn pods(cluster: &KafkaCluster) -> Service {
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
pub(in crate::cluster) fn bootstrap(cluster: &KafkaCluster) -> Service {
    let spec = ServiceSpec {
        type_: Some("ClusterIP".into()),
        selector: Some(broker_selector(cluster)),
        ports: Some(listeners(cluster, ListenerType::Internal).map(port).collect()),
        ..Default::default()
    };
    service(Names(cluster).bootstrap(), labels(cluster), spec)
}

fn service(name: String, labels: StringMap, spec: ServiceSpec) -> Service {
    Service { metadata: metadata(name, labels), spec: Some(spec), status: None }
}

pub(in crate::cluster) fn port(listener: &Listener) -> ServicePort {
    named_port(&listener.name, listener.port)
}

pub(in crate::cluster) fn named_port(name: &str, port: u16) -> ServicePort {
    ServicePort {
        name: Some(name.into()),
        port: port.into(),
        protocol: Some("TCP".into()),
        target_port: Some(IntOrString::Int(port.into())),
        ..Default::default()
    }
}
