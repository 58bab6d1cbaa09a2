//! How clients reach the schema registry: its Service, Ingress, NetworkPolicy and addresses.

use std::net::IpAddr;

use api::{KafkaCluster, SchemaRegistry, ServiceType};
use k8s_openapi::api::core::v1::{Service, ServicePort, ServiceSpec};
use k8s_openapi::api::networking::v1::{
    Ingress, IngressTLS, NetworkPolicy, NetworkPolicyIngressRule, NetworkPolicyPeer,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use render::Address;

use super::policy::{self, ClientPort};
use super::{addresses, routes, spelling};
use crate::Kind;
use crate::cluster::Facts;
use crate::cluster::build::{extra_metadata, services};
use crate::cluster::live::network_policy::Admitted;
use crate::cluster::live::pods;
use crate::cluster::live::registry::{Security, active_pods, deployment, id, selector};
use crate::cluster::names::{Names, labels};
use crate::cluster::own_pods::registry::{API_PORT_NAME, HTTP_PORT, PROGRAM};
use crate::objects::object::{Object, PodExt, StringMap, match_labels, metadata, string_map};
use crate::objects::pod_spec::deployment::pod_template;
use crate::objects::pod_spec::policy_port;
use crate::rules::grants::Grants;
use crate::rules::peers::{Guard, connect_workers};
use crate::rules::workload::{Settings, Workload};

/// These make ingress-nginx and the two HAProxy controllers use HTTPS towards the pods.
const REENCRYPT: [(&str, &str); 3] = [
    ("nginx.ingress.kubernetes.io/backend-protocol", "HTTPS"),
    ("haproxy.org/server-ssl", "true"),
    ("haproxy-ingress.github.io/backend-protocol", "h1-ssl"),
];

/// The registry's pods. With the cluster's label their objects are watched, and taken over after a restore.
pub(in crate::cluster) fn workload(cluster: &KafkaCluster) -> Workload {
    let metadata = meta_with(cluster, StringMap::new(), StringMap::new());
    Workload::new(&Settings::for_cluster(&cluster.spec), metadata, match_labels(selector(cluster)))
}

fn meta_with(cluster: &KafkaCluster, mut all_labels: StringMap, annotations: StringMap) -> ObjectMeta {
    all_labels.extend(labels(cluster));
    all_labels.insert("app.kubernetes.io/name".into(), PROGRAM.into());
    let annotations = Some(annotations).filter(|it| !it.is_empty());
    ObjectMeta { annotations, ..metadata(Names(cluster).registry(), all_labels) }
}

/// The security settings of the pods that run, and of those that the Deployment would start.
fn deployed(facts: &Facts) -> impl Iterator<Item = Security> {
    let of_pods = active_pods(facts).map(|(_, pod)| Security::from_pod(pod));
    deployment(facts).and_then(pod_template).map(Security::from_pod).into_iter().chain(of_pods)
}

fn live_type(facts: &Facts) -> Option<&str> {
    facts.own_as::<Service>(&id(&facts.cluster, Kind::Service))?.spec.as_ref()?.type_.as_deref()
}

fn live_ingress(facts: &Facts) -> Option<&Ingress> {
    facts.own_as(&id(&facts.cluster, Kind::Ingress))
}

/// A change that both secures and exposes the registry must not expose the earlier pods.
fn may_expose(facts: &Facts) -> bool {
    live_ingress(facts).is_some()
        || live_type(facts).is_some_and(|kind| kind != "ClusterIP")
        || deployed(facts).all(|security| security == Security::desired(&facts.cluster))
}

pub(in crate::cluster) fn service(facts: &Facts, registry: &SchemaRegistry) -> Object {
    let cluster = &facts.cluster;
    let settings =
        registry.service.clone().filter(|it| it.kind == ServiceType::ClusterIp || may_expose(facts));
    let settings = settings.unwrap_or_default();

    // A service mesh would take a name that starts with `http` for plaintext.
    let port = services::named_port(API_PORT_NAME, SchemaRegistry::PORT);
    let spec = ServiceSpec {
        type_: Some(spelling(settings.kind)),
        selector: Some(selector(cluster)),
        ports: Some(vec![ServicePort { node_port: settings.node_port.map(i32::from), ..port }]),
        external_traffic_policy: settings.external_traffic_policy.map(spelling),
        load_balancer_class: settings.load_balancer_class,
        load_balancer_source_ranges: Some(settings.load_balancer_source_ranges).filter(|it| !it.is_empty()),
        ..Default::default()
    };
    let metadata = meta_with(cluster, settings.labels, settings.annotations);
    let mut service = Object::from(Service { metadata, spec: Some(spec), status: None });
    extra_metadata::apply(cluster, std::slice::from_mut(&mut service));
    service
}

pub(super) fn ingress(facts: &Facts) -> Option<Object> {
    let cluster = &facts.cluster;
    let settings = cluster.spec.enabled_registry()?.ingress.clone().filter(|_| may_expose(facts))?;
    // Another owner's Service would get the passwords of the registry's users.
    facts.own(&id(cluster, Kind::Service))?;

    let has_tls = deployed(facts).next().unwrap_or_else(|| Security::desired(cluster)).tls;
    let mut annotations = match (has_tls, &settings.secret_name) {
        (false, _) => StringMap::new(),
        (true, None) => string_map(routes::PASSTHROUGH),
        (true, Some(_)) => string_map(REENCRYPT),
    };
    annotations.extend(settings.annotations);

    let mut spec = routes::ingress_spec(
        settings.class_name,
        &settings.host,
        Names(cluster).registry(),
        SchemaRegistry::PORT,
    );
    spec.tls = (has_tls || settings.secret_name.is_some())
        .then(|| vec![IngressTLS { hosts: Some(vec![settings.host]), secret_name: settings.secret_name }]);
    Some(routes::ingress_object(meta_with(cluster, settings.labels, annotations), spec).into())
}

/// The port of the API, which admits the registry's clients, the operator and Connect's workers.
pub(super) fn client_port(facts: &Facts, registry: &SchemaRegistry) -> ClientPort {
    let cluster = &facts.cluster;
    let listeners = &cluster.spec.listeners;
    let clients = match &registry.network_policy_peers {
        Some(peers) => Some(peers.iter().map(policy::peer).collect()),
        None if registry.is_exposed() && may_expose(facts) => None,
        None => {
            let all: Option<Vec<_>> = listeners.iter().map(|it| policy::clients(facts, it)).collect();
            all.map(|all| all.concat())
        }
    };

    let has_login = cluster.spec.requires_logins();
    let guard = if has_login { Guard::Login } else { Guard::Open };
    let connect = connect_workers(guard, Names(cluster).namespace(), &Grants::from(&cluster.spec));
    let own = [policy::beside_operator(facts, policy::OPERATOR), connect];
    let admitted = clients.map_or(Admitted::All, |clients: Vec<NetworkPolicyPeer>| {
        let mut peers = Vec::new();
        for peer in clients.into_iter().chain(own) {
            if !peers.contains(&peer) {
                peers.push(peer);
            }
        }
        Admitted::Only(peers)
    });

    ClientPort {
        policy: id(cluster, Kind::NetworkPolicy),
        number: SchemaRegistry::PORT,
        listener: None,
        admitted,
        is_default: registry.network_policy_peers.is_none()
            && listeners.iter().any(api::Listener::admits_only_granted_namespaces),
        has_login,
        served: deployed(facts).map(|security| security.authentication.is_some()).collect(),
    }
}

/// Opens the API as `port` says, and the metrics port as the nodes' are opened. `None` if the cluster's policy is switched off.
pub(super) fn network_policy(cluster: &KafkaCluster, port: ClientPort) -> Option<NetworkPolicy> {
    let settings = cluster.spec.network_policy.as_ref();
    let clients = match port.admitted {
        Admitted::All => None,
        Admitted::Only(peers) => Some(peers),
    };
    let metrics = settings
        .and_then(|settings| Some(settings.metrics_peers.as_ref()?.iter().map(policy::peer).collect()));
    let rules = [(SchemaRegistry::PORT, clients), (HTTP_PORT, metrics)];

    // A rule with an empty list of peers would admit all.
    let rules = rules.into_iter().filter(|(_, peers)| peers.as_ref().is_none_or(|peers| !peers.is_empty()));
    let rules =
        rules.map(|(port, from)| NetworkPolicyIngressRule { from, ports: Some(vec![policy_port(port)]) });
    workload(cluster).network_policy(rules.collect())
}

/// The addresses that Kubernetes gives the Service outside: its load balancer's, or those of the Kubernetes nodes that
/// run the registry or, if they forward to it, a node of the cluster.
fn assigned_hosts(facts: &Facts, registry: &SchemaRegistry) -> Vec<String> {
    match live_type(facts) {
        Some("LoadBalancer") => {
            Vec::from_iter(addresses::balancer_host(facts, Names(&facts.cluster).registry()))
        }
        Some("NodePort") => {
            let policy = registry.service.as_ref().and_then(|service| service.external_traffic_policy);
            let nodes = pods::all(facts).filter(|_| policy != Some(api::ExternalTrafficPolicy::Local));
            nodes
                .chain(active_pods(facts))
                .filter_map(|(_, pod)| api::canonical_host(pod.host_ip()?))
                .collect()
        }
        _ => Vec::new(),
    }
}

/// The names that its certificate needs beside those of the Service.
pub(in crate::cluster) fn external_hosts(facts: &Facts) -> Vec<String> {
    let Some(registry) = facts.cluster.spec.enabled_registry() else { return Vec::new() };
    let given = registry.alternative_names.iter().chain(registry.ingress.as_ref().map(|it| &it.host));
    let given = given.map(|name| name.parse::<IpAddr>().map_or(name.clone(), |ip| ip.to_string()));
    given.chain(assigned_hosts(facts, registry)).collect()
}

/// Whether an Ingress presents a certificate other than the registry's.
pub(in crate::cluster) fn is_tls_terminated(facts: &Facts) -> bool {
    let tls = live_ingress(facts).and_then(|ingress| ingress.spec.as_ref()?.tls.as_ref());
    tls.into_iter().flatten().any(|tls| tls.secret_name.is_some())
}

/// The URL for clients outside, from the objects that exist. `scheme` is that of the pods.
pub(in crate::cluster) fn external_url(facts: &Facts, scheme: &str) -> Option<String> {
    if let Some(spec) = live_ingress(facts).and_then(|ingress| ingress.spec.as_ref()) {
        let host = spec.rules.as_ref()?.first()?.host.as_ref()?;
        return Some(format!("{}://{host}", if spec.tls.is_some() { "https" } else { "http" }));
    }

    let registry = facts.cluster.spec.schema_registry.as_ref()?;
    let assigned = assigned_hosts(facts, registry);
    let port = match live_type(facts)? {
        "NodePort" => addresses::node_port(facts, Names(&facts.cluster).registry())?,
        _ => assigned.first().map(|_| SchemaRegistry::PORT)?,
    };
    let url = |host: &String| format!("{scheme}://{}", Address::new(host.clone(), port));
    if let Some(given) = registry.alternative_names.iter().find(|name| !name.starts_with('*')) {
        return Some(url(given));
    }

    // The users' Secrets need not change whenever a pod moves.
    let published = facts.status.schema_registry.as_ref().and_then(|status| status.external_url.clone());
    published
        .filter(|published| assigned.is_empty() || assigned.iter().any(|host| url(host) == *published))
        .or(assigned.first().map(url))
}

/// What the registry's address outside waits for.
pub(in crate::cluster) fn awaited_address(facts: &Facts) -> Option<String> {
    let registry = facts.cluster.spec.enabled_registry()?;
    let name = Names(&facts.cluster).registry();
    let kind = registry.service_type();
    if live_type(facts) != Some(&spelling(kind)) {
        return Some(format!("Service {name} to get the type {}", spelling(kind)));
    }

    if kind == ServiceType::LoadBalancer && assigned_hosts(facts, registry).is_empty() {
        return Some(format!(
            "the load balancer of Service {name}: check the Service's events, and that the Kubernetes cluster has a \
             load balancer controller"
        ));
    }

    (registry.ingress.is_some() && live_ingress(facts).is_none())
        .then(|| format!("Ingress {name} to be created"))
}
