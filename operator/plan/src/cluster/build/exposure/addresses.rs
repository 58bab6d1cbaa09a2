//! The address of each broker and the bootstrap address, from the spec and from what Kubernetes has assigned.

use std::collections::BTreeSet;

use api::{Listener, ListenerType, NodeAddressType, Pool, canonical_host};
use k8s_openapi::api::core::v1::{Pod, Service};
use render::Address;

use super::{first_of, openshift, placement, spelling};
use crate::cluster::live::listeners::address_source;
use crate::cluster::live::ownership::other_cluster;
use crate::cluster::live::pods;
use crate::cluster::names::{Names, brokers, service_ids};
use crate::cluster::{Facts, Owner, Problem, REGISTRY, owner};
use crate::objects::object::{ObjectExt, PodExt};
use crate::{Kind, ObjectId, Reason};

/// How many nodes the bootstrap address of a `nodeport` listener names: enough for a client to find a reachable one.
const BOOTSTRAP_COUNT_MAX: usize = 3;

pub(super) fn node_address_type(listener: &Listener) -> Option<NodeAddressType> {
    listener.advertised.as_ref()?.node_address_type
}

/// The address that the operator assigns to a broker; `None` if the broker advertises its pod's name or its node's
/// address, or while its load balancer or Route has no address.
pub(super) fn for_broker(facts: &Facts, listener: &Listener, pool: &Pool, id: i32) -> Option<Address> {
    let names = Names(&facts.cluster);
    let pod = Names(&facts.cluster).pod(pool, id);
    let applied = || placement::applied(facts, pool)?.listeners.remove(&listener.name);

    // The spec need not describe a broker that is being removed.
    if facts.leaving.contains(&id)
        && let Some(address) = applied().and_then(|at| at.address(id))
    {
        return Some(address);
    }

    let port = match listener.kind {
        ListenerType::NodePort => node_port_of_broker(facts, listener, id)?,
        _ => listener.broker_port(id),
    };

    // A load balancer or a Route that loses its address may get it back.
    let last = || Some(applied().filter(|at| at.source == address_source(listener))?.address(id)?.host);
    let host = listener.given_host(id, &pod).or_else(|| match listener.kind {
        ListenerType::Internal => (cluster_domain(listener).is_some() || port != listener.port)
            .then(|| qualified(listener, format!("{pod}.{}", names.domain()))),
        ListenerType::ClusterIp => Some(service_host(facts, listener, &names.external(listener, id))),
        ListenerType::LoadBalancer => {
            let service =
                if listener.is_shared() { names.shared(listener) } else { names.external(listener, id) };
            balancer_host(facts, service).or_else(last)
        }
        ListenerType::Route => openshift::assigned_host(facts, &names.external(listener, id)).or_else(last),
        ListenerType::NodePort | ListenerType::Gateway | ListenerType::Ingress => None,
    });
    Some(Address::new(host?, port))
}

/// The port that a broker advertises on a `nodeport` listener; `None` until it is allocated.
pub(super) fn node_port_of_broker(facts: &Facts, listener: &Listener, id: i32) -> Option<u16> {
    listener.given_port(id).or_else(|| node_port(facts, Names(&facts.cluster).external(listener, id)))
}

/// The address of this type of a pod's Kubernetes node, or else the pod's host IP; `None` until the node has been read.
pub(super) fn node_host(facts: &Facts, pod: &Pod, kind: &str) -> Option<String> {
    let all = facts.exposure.node_addresses.get(pod.node_name()?)?;
    let preferred = all.iter().filter(|it| it.type_ == kind).find_map(|it| canonical_host(&it.address));
    preferred.or_else(|| canonical_host(pod.host_ip()?))
}

/// The hosts that the brokers are to advertise, as far as they are known.
pub(in crate::cluster) fn broker_hosts(facts: &Facts, listener: &Listener) -> Vec<String> {
    let names = Names(&facts.cluster);
    let host = |(pool, id): (&Pool, i32)| {
        let name = names.pod(pool, id);
        let assigned = for_broker(facts, listener, pool, id).map(|at| at.host);
        assigned.or_else(|| listener.given_host(id, &name)).or_else(|| {
            match (listener.kind, node_address_type(listener)) {
                (ListenerType::Internal, _) => Some(format!("{name}.{}", names.domain())),
                (ListenerType::NodePort, Some(kind)) => {
                    node_host(facts, pods::find(facts, &name)?, &spelling(kind))
                }
                (ListenerType::NodePort, None) => canonical_host(pods::find(facts, &name)?.host_ip()?),
                _ => None,
            }
        })
    };
    brokers(&facts.cluster).filter_map(host).collect()
}

/// The addresses for `bootstrap.servers`; none until they are known.
pub(in crate::cluster) fn for_bootstrap(facts: &Facts, listener: &Listener) -> Vec<Address> {
    let names = Names(&facts.cluster);
    let service = match listener.kind {
        ListenerType::Internal => names.bootstrap(),
        _ if listener.is_shared() => names.shared(listener),
        _ => names.external_bootstrap(listener),
    };

    // Another owner's Service would send clients to the wrong cluster.
    let live = facts.objects.get(&ObjectId::new(Kind::Service, &service));
    if live.is_some_and(|live| owner(facts, live) == Owner::Other) {
        return Vec::new();
    }

    let port = match listener.kind {
        ListenerType::NodePort => {
            listener.bootstrap.as_ref().and_then(|it| it.port).or_else(|| node_port(facts, service.clone()))
        }
        _ => Some(listener.bootstrap_port()),
    };

    let hosts: BTreeSet<String> = match (listener.given_bootstrap_host(), listener.kind) {
        (Some(host), _) => [host].into(),
        (None, ListenerType::Internal | ListenerType::ClusterIp) => {
            [service_host(facts, listener, &service)].into()
        }
        (None, ListenerType::LoadBalancer) => balancer_host(facts, service).into_iter().collect(),
        (None, ListenerType::Route) => openshift::assigned_host(facts, &service).into_iter().collect(),
        (None, ListenerType::NodePort) if address_source(listener).is_none() => {
            let pods = facts
                .objects_of::<Pod>()
                .filter(|(_, pod)| other_cluster(facts, *pod).is_none() && pod.label(REGISTRY).is_none());
            pods.filter_map(|(_, pod)| pod.host_ip().map(str::to_owned)).collect()
        }
        (None, ListenerType::NodePort) => broker_hosts(facts, listener).into_iter().collect(),
        // With TCPRoutes, every broker's host is the Gateway.
        (None, ListenerType::Gateway | ListenerType::Ingress) => {
            broker_hosts(facts, listener).into_iter().take(1).collect()
        }
    };
    hosts.into_iter().take(BOOTSTRAP_COUNT_MAX).filter_map(|host| Some(Address::new(host, port?))).collect()
}

/// The value of `bootstrap.servers` for the status; `None` until it is known.
pub(in crate::cluster) fn bootstrap(facts: &Facts, listener: &Listener) -> Option<String> {
    if placement::is_pending(facts, listener)
        && let Some(published) = facts.status.listeners.iter().find(|status| status.name == listener.name)
    {
        return Some(published.bootstrap.clone());
    }
    let addresses: Vec<String> = for_bootstrap(facts, listener).iter().map(ToString::to_string).collect();
    (!addresses.is_empty()).then(|| addresses.join(","))
}

/// Why a listener's load balancers cannot be reached.
pub(super) fn balancer_problem(facts: &Facts, listener: &Listener) -> Option<Problem> {
    let ids = (listener.kind == ListenerType::LoadBalancer).then(|| service_ids(&facts.cluster, listener))?;
    let mut waiting = Vec::new();
    for id in ids.into_iter().filter(|id| balancer_host(facts, id.name.clone()).is_none()) {
        // The failure to create or change one is reported separately.
        let Some(service) = facts.own_as::<Service>(&id).filter(|service| is_balancer(service)) else {
            continue;
        };

        if let Some(text) = reported_hosts(service).next() {
            let text: String = text.escape_default().take(100).collect();
            let message = format!(
                "listener {}: the load balancer of {id} reports '{text}', which is not a DNS name or an IP address that \
                 clients can connect to: check the load balancer's controller",
                listener.name
            );
            return Some(Problem::stalled(Reason::InvalidAddress, message));
        }
        waiting.push(id);
    }

    let message = format!(
        "listener {} is waiting for a load balancer address for {}: see the Service's events, and check that the \
         Kubernetes cluster has a load balancer controller",
        listener.name,
        first_of(&waiting)?
    );
    Some(Problem::transient(Reason::WaitingForLoadBalancer, message))
}

fn is_balancer(service: &Service) -> bool {
    service.spec.as_ref().and_then(|spec| spec.type_.as_deref()) == Some("LoadBalancer")
}

/// What the status of a Service says, host names first: the addresses behind them may change.
fn reported_hosts(service: &Service) -> impl Iterator<Item = &str> {
    let all = || {
        service.status.iter().flat_map(|status| &status.load_balancer).flat_map(|it| &it.ingress).flatten()
    };
    let hosts = all().filter_map(|it| it.hostname.as_deref()).chain(all().filter_map(|it| it.ip.as_deref()));
    hosts.filter(|host| !host.is_empty())
}

pub(super) fn balancer_host(facts: &Facts, service: String) -> Option<String> {
    reported_hosts(facts.own_as::<Service>(&ObjectId::new(Kind::Service, service))?).find_map(canonical_host)
}

/// The node port that the API server allocated to a Service.
pub(super) fn node_port(facts: &Facts, service: String) -> Option<u16> {
    let service = facts.own_as::<Service>(&ObjectId::new(Kind::Service, service))?;
    let port = service.spec.as_ref()?.ports.as_ref()?.first()?.node_port?;
    u16::try_from(port).ok().filter(|port| *port != 0)
}

fn service_host(facts: &Facts, listener: &Listener, service: &str) -> String {
    let namespace = facts.cluster.metadata.namespace.as_deref().unwrap_or("default");
    qualified(listener, format!("{service}.{namespace}.svc"))
}

fn cluster_domain(listener: &Listener) -> Option<&str> {
    listener.advertised.as_ref()?.cluster_domain.as_deref()
}

fn qualified(listener: &Listener, name: String) -> String {
    cluster_domain(listener).map(|domain| format!("{name}.{domain}")).unwrap_or(name)
}
