//! The Services of the listeners that are not `internal`.

use api::{Listener, ListenerEndpoint, ListenerType, expand_placeholders};
use k8s_openapi::api::core::v1::{Service, ServicePort, ServiceSpec};

use super::{LISTENER, addresses};
use crate::cluster::Facts;
use crate::cluster::build::exposure;
use crate::cluster::build::services::port;
use crate::cluster::names::{Names, broker_selector, brokers, cluster_selector, labels, pool_labels};
use crate::objects::object::{StringMap, metadata};

/// The name of the bootstrap port of a shared load balancer.
pub(super) const BOOTSTRAP_PORT: &str = "bootstrap";
/// The name of a broker's port there is this and its node ID.
pub(super) const BROKER_PORT: &str = "broker-";

/// For each listener, one Service for bootstrapping and one for each broker, or else one that they share.
pub(in crate::cluster) fn all(facts: &Facts) -> Vec<Service> {
    let cluster = &facts.cluster;
    let names = Names(&facts.cluster);
    let mut services = Vec::new();
    for listener in cluster.spec.listeners.iter().filter(|listener| listener.kind != ListenerType::Internal) {
        if listener.is_shared() {
            services.push(shared(facts, listener));
            continue;
        }

        let spec = |selector, publishes_unready, node_port: Option<u16>| ServiceSpec {
            publish_not_ready_addresses: Some(publishes_unready),
            selector: Some(selector),
            ports: Some(vec![ServicePort { node_port: node_port.map(i32::from), ..port(listener) }]),
            ..Default::default()
        };

        let bootstrap = listener.bootstrap.as_ref();
        let all = spec(broker_selector(cluster), false, bootstrap.and_then(|it| it.node_port));
        let name = names.external_bootstrap(listener);
        services.push(service(listener, bootstrap, name, labels(cluster), StringMap::new(), all));

        for (pool, id) in brokers(cluster) {
            let pod = names.pod(pool, id);
            let templates = listener.service.iter().flat_map(|service| &service.per_broker_annotations);
            let annotations =
                templates.map(|(key, value)| (key.clone(), expand_placeholders(value, id, &pod))).collect();

            // A pod of another cluster can have the same name.
            let mut one = cluster_selector(cluster);
            one.insert("statefulset.kubernetes.io/pod-name".into(), pod);

            let name = names.external(listener, id);
            let spec = spec(one, true, listener.given_node_port(id));
            services.push(service(
                listener,
                listener.broker(id),
                name,
                pool_labels(cluster, pool),
                annotations,
                spec,
            ));
        }
    }
    services
}

/// A selector would send every port to every broker, so [`super::slices`] supplies the endpoints.
fn shared(facts: &Facts, listener: &Listener) -> Service {
    let named = |name: String, number: u16, node_port: Option<u16>| ServicePort {
        name: Some(name),
        port: number.into(),
        node_port: node_port.map(i32::from),
        ..port(listener)
    };

    let bootstrap = listener.bootstrap.as_ref();
    let mut ports =
        vec![named(BOOTSTRAP_PORT.into(), listener.bootstrap_port(), bootstrap.and_then(|it| it.node_port))];
    for (pool, id) in brokers(&facts.cluster) {
        let number = addresses::for_broker(facts, listener, pool, id)
            .map(|address| address.port)
            .or(listener.given_port(id));
        ports.extend(
            number.map(|number| named(format!("{BROKER_PORT}{id}"), number, listener.given_node_port(id))),
        );
    }

    let name = Names(&facts.cluster).shared(listener);
    let spec = ServiceSpec { ports: Some(ports), ..Default::default() };
    service(listener, bootstrap, name, labels(&facts.cluster), StringMap::new(), spec)
}

/// Adds the listener's settings, and those of the endpoint, to a Service.
fn service(
    listener: &Listener,
    endpoint: Option<&ListenerEndpoint>,
    name: String,
    own_labels: StringMap,
    own_annotations: StringMap,
    spec: ServiceSpec,
) -> Service {
    let settings = listener.service.clone().unwrap_or_default();
    let mut labels = settings.labels;
    let mut annotations = settings.annotations;
    annotations.extend(own_annotations);

    if let Some(endpoint) = endpoint.filter(|_| {
        !matches!(listener.kind, ListenerType::Gateway | ListenerType::Ingress | ListenerType::Route)
    }) {
        labels.extend(endpoint.labels.clone());
        annotations.extend(endpoint.annotations.clone());
    }

    labels.extend(own_labels);
    if listener.kind != ListenerType::NodePort {
        labels.insert(LISTENER.into(), listener.name.clone());
    }

    let kind = match listener.kind {
        ListenerType::NodePort => "NodePort",
        ListenerType::LoadBalancer => "LoadBalancer",
        _ => "ClusterIP",
    };
    let listed = |items: Vec<String>| Some(items).filter(|items| !items.is_empty());
    let spec = ServiceSpec {
        type_: Some(kind.into()),
        load_balancer_ip: endpoint.and_then(|endpoint| endpoint.load_balancer_ip.clone()),
        load_balancer_class: settings.load_balancer_class,
        load_balancer_source_ranges: listed(settings.load_balancer_source_ranges),
        allocate_load_balancer_node_ports: settings.allocate_load_balancer_node_ports,
        external_traffic_policy: settings.external_traffic_policy.map(exposure::spelling),
        ip_family_policy: settings.ip_family_policy.map(exposure::spelling),
        ip_families: listed(settings.ip_families.into_iter().map(exposure::spelling).collect()),
        ..spec
    };
    let mut metadata = metadata(name, labels);
    metadata.annotations = Some(annotations).filter(|annotations| !annotations.is_empty());
    Service { metadata, spec: Some(spec), status: None }
}
