//! The DNS names and IP addresses at which clients reach a listener.

use std::collections::BTreeSet;
use std::net::IpAddr;

use api::{Listener, ListenerType};
use render::Address;

use crate::cluster::Facts;
use crate::cluster::build::bootstrap_services;
use crate::cluster::build::exposure::{addresses, placement, registry};
use crate::cluster::live::{listeners, pods};
use crate::cluster::names::Names;
use crate::objects::object::PodExt;

/// How many addresses of Kubernetes nodes that have no pod of the cluster stay in a certificate.
const FORMER_ADDRESSES_MAX: usize = 64;

/// The hosts that the status and the brokers are to advertise.
pub(super) fn advertised(facts: &Facts, listener: &Listener) -> Vec<String> {
    let bootstrap = addresses::for_bootstrap(facts, listener).into_iter().map(|address| address.host);
    let mut seen = BTreeSet::new();
    bootstrap
        .chain(addresses::broker_hosts(facts, listener))
        .filter(|host| seen.insert(host.clone()))
        .collect()
}

/// The hosts that the operator assigns: those that are to be advertised, and those that still are.
pub(super) fn assigned(facts: &Facts, listener: &Listener) -> BTreeSet<String> {
    let in_use = placement::in_use(facts, listener);
    let mut hosts = BTreeSet::new();
    for (placement, ids) in &in_use {
        hosts.extend(ids.iter().filter_map(|id| placement.address(*id)).map(|address| address.host));
    }
    if listeners::address_source(listener).is_some() {
        hosts.extend(advertised(facts, listener));
    }

    if in_use.iter().any(|(placement, _)| placement.source.is_some()) {
        let published = facts.status.listeners.iter().filter(|status| status.name == listener.name);
        let published = published.flat_map(|status| status.bootstrap.split(',')).filter_map(Address::parse);
        hosts.extend(published.filter_map(|address| api::canonical_host(&address.host)));
    }
    hosts
}

/// The subject alternative names to request. A wildcard covers the pods, so scaling needs no new certificate. Addresses
/// among the `former` names stay, because clients keep them in `bootstrap.servers` and pods return to them.
pub(super) fn desired(facts: &Facts, listener: &Listener, former: &[String]) -> Vec<String> {
    let names = Names(&facts.cluster);
    let mut hosts = assigned(facts, listener);
    let alternative = listener.certificate.iter().flat_map(|certificate| &certificate.alternative_names);
    hosts.extend(alternative.map(|name| name.parse::<IpAddr>().map_or(name.clone(), |ip| ip.to_string())));

    // Brokers keep the addresses of the listener's previous type until the change is applied.
    let in_use = placement::in_use(facts, listener);
    let had_node_ports = in_use
        .iter()
        .any(|(placement, _)| !placement.node_ports.is_empty() && placement.addresses.is_empty());
    let had_pod_names =
        in_use.iter().any(|(placement, _)| placement.source.is_none() && placement.node_ports.is_empty());
    let has_host = listener.advertised.as_ref().is_some_and(|advertised| advertised.host.is_some());

    if had_node_ports || (listener.kind == ListenerType::NodePort && !has_host) {
        hosts.extend(node_addresses(facts).iter().map(ToString::to_string));
        let kept = former.iter().filter(|name| is_address(name) && !hosts.contains(*name));
        let kept: Vec<String> = kept.take(FORMER_ADDRESSES_MAX).cloned().collect();
        hosts.extend(kept);
    }

    if had_pod_names || listener.kind == ListenerType::Internal {
        hosts.extend(for_service(names, names.bootstrap()));
        hosts.extend(qualified(names, &names.pods()));
        hosts.extend(qualified(names, &format!("*.{}", names.pods())));
    }

    // A public issuer refuses names inside the Kubernetes cluster, so the other types have them only for want of any name.
    if matches!(listener.kind, ListenerType::NodePort | ListenerType::ClusterIp) || hosts.is_empty() {
        hosts.extend(for_service(names, names.external_bootstrap(listener)));
    }

    hosts.extend(for_bootstrap_services(facts, listener));
    hosts.into_iter().collect()
}

/// The subject alternative names of the schema registry.
pub(super) fn for_registry(facts: &Facts, former: &[String]) -> Vec<String> {
    let names = Names(&facts.cluster);
    let mut hosts = BTreeSet::from_iter(for_service(names, names.registry()));
    hosts.extend(registry::external_hosts(facts));
    if facts.cluster.spec.enabled_registry().is_some_and(|it| it.service_type() == api::ServiceType::NodePort)
    {
        hosts.extend(former.iter().filter(|name| is_address(name)).take(FORMER_ADDRESSES_MAX).cloned());
    }
    hosts.into_iter().collect()
}

/// The hosts of `spec.bootstrapServices`. Another issuer is asked only for the kinds of names that it already signs.
fn for_bootstrap_services(facts: &Facts, listener: &Listener) -> Vec<String> {
    let names = Names(&facts.cluster);
    let has_service_names =
        matches!(listener.kind, ListenerType::Internal | ListenerType::NodePort | ListenerType::ClusterIp);
    let domain = listener.advertised.as_ref().and_then(|advertised| advertised.cluster_domain.as_ref());

    let mut hosts = Vec::new();
    for service in facts.cluster.spec.bootstrap_services.iter().filter(|service| service.leads_to(listener)) {
        if has_service_names || listener.uses_listener_ca() {
            hosts.extend(for_service(names, service.name.clone()));
            hosts.extend(domain.map(|domain| format!("{}.{}.svc.{domain}", service.name, names.namespace())));
        }
        if listener.uses_listener_ca() {
            hosts.extend(bootstrap_services::balancer_hosts(facts, service));
        }
    }
    hosts
}

/// The names of a Service in the cluster's namespace.
fn for_service(names: Names<'_>, service: String) -> Vec<String> {
    qualified(names, &service).into_iter().chain([service]).collect()
}

fn qualified(names: Names<'_>, host: &str) -> [String; 3] {
    ["", ".svc", ".svc.cluster.local"].map(|suffix| format!("{host}.{}{suffix}", names.namespace()))
}

pub(super) fn is_address(host: &str) -> bool {
    host.parse::<IpAddr>().is_ok()
}

/// The addresses of the Kubernetes nodes that run a pod of the cluster.
fn node_addresses(facts: &Facts) -> BTreeSet<IpAddr> {
    pods::all(facts).filter_map(|(_, pod)| pod.host_ip()?.parse().ok()).collect()
}
