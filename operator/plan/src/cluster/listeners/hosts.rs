//! The DNS names and IP addresses at which clients reach a listener.

use std::collections::BTreeSet;
use std::net::IpAddr;

use api::{Listener, ListenerType};

use crate::cluster::names::{Names, broker_pools, node_ids};
use crate::cluster::{Facts, pods};
use crate::object::PodExt;

/// How many addresses of Kubernetes nodes that have no pod of the cluster stay in a certificate.
const FORMER_ADDRESSES_MAX: usize = 64;

/// The hosts that the status and the brokers advertise.
pub(super) fn advertised(facts: &Facts, listener: &Listener) -> Vec<String> {
    let names = Names(&facts.cluster);
    if listener.kind == ListenerType::NodePort {
        return node_addresses(facts).iter().map(ToString::to_string).collect();
    }
    let pods =
        broker_pools(&facts.cluster).flat_map(|pool| node_ids(pool).map(move |id| names.pod(pool, id)));
    let bootstrap = format!("{}.{}.svc", names.bootstrap(), namespace(facts));
    [bootstrap].into_iter().chain(pods.map(|pod| format!("{pod}.{}", names.domain()))).collect()
}

/// The subject alternative names to request. A wildcard covers the pods, so scaling needs no new certificate. Addresses
/// among the `former` names stay, because clients keep them in `bootstrap.servers` and pods return to them.
pub(super) fn wanted(facts: &Facts, listener: &Listener, former: &[String]) -> Vec<String> {
    let names = Names(&facts.cluster);
    let is_node_port = listener.kind == ListenerType::NodePort;
    let qualified = |service: String| {
        ["", ".svc", ".svc.cluster.local"].map(|suffix| format!("{service}.{}{suffix}", namespace(facts)))
    };
    let bootstrap = if is_node_port { names.external_bootstrap(listener) } else { names.bootstrap() };
    let mut hosts = BTreeSet::from(qualified(bootstrap.clone()));
    hosts.insert(bootstrap);
    let alternative = listener.certificate.iter().flat_map(|certificate| &certificate.alternative_names);
    hosts.extend(alternative.map(|name| name.parse::<IpAddr>().map_or(name.clone(), |ip| ip.to_string())));
    if is_node_port {
        hosts.extend(advertised(facts, listener));
        let kept = former.iter().filter(|name| is_address(name) && !hosts.contains(*name));
        let kept: Vec<String> = kept.take(FORMER_ADDRESSES_MAX).cloned().collect();
        hosts.extend(kept);
    } else {
        hosts.extend(qualified(names.pods()));
        hosts.extend(qualified(format!("*.{}", names.pods())));
    }
    hosts.into_iter().collect()
}

pub(super) fn is_address(host: &str) -> bool {
    host.parse::<IpAddr>().is_ok()
}

/// The addresses of the Kubernetes nodes that run a pod of the cluster.
fn node_addresses(facts: &Facts) -> BTreeSet<IpAddr> {
    pods::all(facts).filter_map(|(_, pod)| pod.host_ip()?.parse().ok()).collect()
}

fn namespace(facts: &Facts) -> &str {
    facts.cluster.metadata.namespace.as_deref().unwrap_or("default")
}
