//! The EndpointSlices that lead each port of a shared load balancer to its broker.
//!
//! They follow from the live Service and pods, not from the spec: a pod gets a new IP address whenever it is recreated,
//! also while the cluster is paused or its spec is invalid.

use std::net::IpAddr;

use k8s_openapi::api::core::v1::{ObjectReference, Pod, Service};
use k8s_openapi::api::discovery::v1::{Endpoint, EndpointConditions, EndpointPort, EndpointSlice};

use super::services::{BOOTSTRAP_PORT, BROKER_PORT};
use super::{LISTENER, placement};
use crate::cluster::Facts;
use crate::cluster::live::pods;
use crate::cluster::names::{Names, brokers, labels};
use crate::objects::object::{ObjectExt, PodExt, metadata, string_map, strings};

/// The label of the operator's EndpointSlices, and its value.
pub const SLICE_MANAGER: (&str, &str) = ("endpointslice.kubernetes.io/managed-by", "ottla.dev");
/// Enough for bootstrapping, and within Kubernetes' limit for one slice.
const ENDPOINT_COUNT_MAX: usize = 100;

/// The slices of all Services of the cluster.
pub(in crate::cluster) fn all(facts: &Facts) -> Vec<EndpointSlice> {
    let services = facts.objects_of::<Service>().filter(|(id, _)| facts.own(id).is_some());
    services.flat_map(|(_, service)| for_service(facts, service)).collect()
}

/// A slice for each port and IP family of a shared load balancer; none for another Service.
fn for_service(facts: &Facts, service: &Service) -> Vec<EndpointSlice> {
    let spec = service.spec.as_ref().filter(|spec| spec.selector.is_none());
    let Some((listener, spec)) = service.label(LISTENER).zip(spec) else { return Vec::new() };
    // Each pod with the port that it listens on, which differs from the spec's until a rolling restart has ended.
    let running = brokers(&facts.cluster).filter_map(|(pool, id)| {
        let name = Names(&facts.cluster).pod(pool, id);
        let pod = pods::find(facts, &name)?;
        let port = placement::from_pod(pod)?.listeners.get(listener)?.port;
        Some((id, name, pod, port))
    });

    let running: Vec<(i32, String, &Pod, u16)> = running.collect();
    let mut slices = Vec::new();
    for port_name in spec.ports.iter().flatten().filter_map(|port| port.name.as_deref()) {
        let node_id = port_name.strip_prefix(BROKER_PORT).and_then(|id| id.parse::<i32>().ok());
        // Like a broker's own Service, its port also leads to it while it is not ready.
        let targets = running.iter().filter(|(id, _, pod, _)| {
            node_id == Some(*id) || (port_name == BOOTSTRAP_PORT && pods::is_ready(pod))
        });
        let port = targets.clone().next().map(|(.., port)| *port);

        for family in spec.ip_families.clone().unwrap_or_else(|| strings(["IPv4"])) {
            let targets = targets.clone().filter(|(.., own)| Some(*own) == port);
            let endpoints = targets.filter_map(|(_, name, pod, _)| endpoint(facts, name, pod, &family));
            let mut labels = labels(&facts.cluster);
            labels.extend(string_map([SLICE_MANAGER, ("kubernetes.io/service-name", service.name())]));

            let port = port.map(|port| EndpointPort {
                name: Some(port_name.into()),
                port: Some(port.into()),
                protocol: Some("TCP".into()),
                app_protocol: None,
            });

            slices.push(EndpointSlice {
                metadata: metadata(
                    format!("{}-{port_name}-{}", service.name(), family.to_lowercase()),
                    labels,
                ),
                endpoints: endpoints.take(ENDPOINT_COUNT_MAX).collect(),
                ports: Some(port.into_iter().collect()),
                address_type: family,
            });
        }
    }
    slices
}

fn endpoint(facts: &Facts, name: &str, pod: &Pod, family: &str) -> Option<Endpoint> {
    // The address of a pod that has terminated may be another pod's by now.
    let status = pod.status.as_ref().filter(|_| !matches!(pod.phase(), Some("Succeeded" | "Failed")))?;
    let mut addresses = status.pod_ips.iter().flatten().map(|it| it.ip.as_str()).chain(pod.pod_ip());
    let address =
        addresses.find(|ip| ip.parse::<IpAddr>().is_ok_and(|ip| ip.is_ipv6() == (family == "IPv6")))?;
    let target = ObjectReference {
        kind: Some("Pod".into()),
        namespace: facts.cluster.metadata.namespace.clone(),
        name: Some(name.into()),
        uid: pod.metadata.uid.clone(),
        ..Default::default()
    };

    Some(Endpoint {
        addresses: strings([address]),
        conditions: Some(EndpointConditions { ready: Some(true), ..Default::default() }),
        node_name: pod.node_name().map(str::to_owned),
        target_ref: Some(target),
        ..Default::default()
    })
}
