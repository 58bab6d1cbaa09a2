//! The Services of `spec.bootstrapServices`. None is written before its entry is `Active`.
//!
//! An existing Service is switched: one patch replaces its selector and target ports, and keeps its type and addresses. It gets
//! neither an owner nor the cluster's labels, so nothing deletes it, because a load balancer's address may not come back. A
//! missing one is created as an ordinary object of the cluster.

use api::{BootstrapService, BootstrapServiceState, Listener, ListenerType};
use k8s_openapi::api::core::v1::{Service, ServicePort, ServiceSpec};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::services;
use crate::cluster::change::ObjectChange;
use crate::cluster::live::pods;
use crate::cluster::names::{CONTROLLER_PORT, Names, REPLICATION_PORT, broker_selector};
use crate::cluster::{Concern, Facts, Owner, Problem, owner};
use crate::objects::labels::CLUSTER;
use crate::objects::object::{ObjectExt, Patch, TypedObject, remove_owners_command};
use crate::{Kind, ObjectId, Reason};

/// What the `Active` entries ask for.
#[derive(Default)]
pub(in crate::cluster) struct BootstrapServices {
    /// The Services that the cluster owns.
    pub(in crate::cluster) created: Vec<Service>,
    /// The patches of those that it has found.
    pub(in crate::cluster) switches: Vec<ObjectChange>,
    pub(in crate::cluster) problems: Vec<Problem>,
}

pub(super) fn desired(facts: &Facts) -> BootstrapServices {
    let mut desired = BootstrapServices::default();
    let entries = facts.cluster.spec.bootstrap_services.iter();

    for entry in entries.filter(|entry| entry.state == BootstrapServiceState::Active) {
        let outcome = match live(facts, entry).filter(|live| owner(facts, *live) == Owner::Other) {
            Some(live) => switch(facts, entry, live).map(|change| desired.switches.extend(change)),
            None => create(facts, entry).map(|service| desired.created.push(service)),
        };
        if let Err(problem) = outcome {
            desired.problems.push(problem.concerning(Concern::Objects));
        }
    }
    desired
}

pub(super) fn id(entry: &BootstrapService) -> ObjectId {
    ObjectId::new(Kind::Service, &entry.name)
}

/// The host names and IP addresses of the Service's load balancer.
pub(super) fn balancer_hosts(facts: &Facts, entry: &BootstrapService) -> Vec<String> {
    let balancer = live(facts, entry).and_then(|live| live.status.as_ref()?.load_balancer.as_ref());
    let ingresses = balancer.into_iter().flat_map(|balancer| balancer.ingress.iter().flatten());
    let hosts = ingresses.flat_map(|ingress| ingress.hostname.iter().chain(&ingress.ip));
    hosts.filter_map(|host| api::canonical_host(host)).collect()
}

fn live<'a>(facts: &'a Facts, entry: &BootstrapService) -> Option<&'a Service> {
    facts.objects.get(&id(entry)).and_then(Service::from_object)
}

fn listeners<'a>(facts: &'a Facts, entry: &BootstrapService) -> impl Iterator<Item = &'a Listener> {
    facts.cluster.spec.listeners.iter().filter(|listener| entry.leads_to(listener))
}

fn create(facts: &Facts, entry: &BootstrapService) -> Result<Service, Problem> {
    let is_inside =
        |listener: &Listener| matches!(listener.kind, ListenerType::Internal | ListenerType::ClusterIp);
    if !listeners(facts, entry).all(is_inside) {
        let cause = "does not exist, and a new one would have another external address: create it, or remove the entry";
        return Err(refusal(entry, cause));
    }

    let mut service = services::bootstrap(&facts.cluster);
    service.metadata.name = Some(entry.name.clone());
    service.spec.get_or_insert_default().ports = Some(listeners(facts, entry).map(services::port).collect());
    Ok(service)
}

/// The patch that makes `live` lead to the brokers; `None` if it does already.
fn switch(facts: &Facts, entry: &BootstrapService, live: &Service) -> Result<Option<ObjectChange>, Problem> {
    check_unclaimed(facts, entry, live)?;

    let spec = live.spec.clone().unwrap_or_default();
    let ports = ports(facts, entry, &spec)?;
    let selector = broker_selector(&facts.cluster);
    let previous = spec.selector.unwrap_or_default();
    if previous == selector && spec.ports.as_ref() == Some(&ports) {
        return Ok(None);
    }

    if pods::ready_brokers(facts).is_empty() {
        let message = format!("{} is switched to this cluster once a broker is ready", id(entry));
        return Err(Problem::transient(Reason::ServiceNotAdopted, message));
    }

    let removed = previous.into_keys().map(|label| (label, None));
    let selector = removed.chain(selector.into_iter().map(|(label, value)| (label, Some(value)))).collect();
    Ok(Some(ObjectChange { id: id(entry), patch: Patch::Backends { selector, ports } }))
}

/// Refuses a Service that another controller would switch back, or that would be deleted with its owner.
fn check_unclaimed(facts: &Facts, entry: &BootstrapService, live: &Service) -> Result<(), Problem> {
    let names = Names(&facts.cluster);
    let namespace = names.namespace();

    if let Some(owner) = live.owners().first() {
        let cause = format!(
            "still belongs to {} {}, and would be deleted with it: pause that resource's operator, then run: {}",
            owner.kind,
            owner.name,
            remove_owners_command("service", namespace, &entry.name)
        );
        return Err(refusal(entry, &cause));
    }

    let selected = live.spec.as_ref().and_then(|spec| spec.selector.as_ref()?.get(CLUSTER));
    if let Some(other) = selected.filter(|name| **name != facts.cluster.metadata.name) {
        let cause = format!(
            "leads to KafkaCluster {other}: remove it from that cluster, then run: kubectl set selector -n {namespace} \
             service {} {CLUSTER}={}",
            entry.name, facts.cluster.metadata.name
        );
        return Err(refusal(entry, &cause));
    }
    Ok(())
}

/// The Service's ports with the listeners as their targets. Ports for replication and controllers are dropped.
fn ports(facts: &Facts, entry: &BootstrapService, spec: &ServiceSpec) -> Result<Vec<ServicePort>, Problem> {
    if spec.type_.as_deref() == Some("ExternalName") {
        return Err(refusal(entry, "has the type ExternalName, which selects no pods: delete it"));
    }

    let served: Vec<i32> = listeners(facts, entry).map(|listener| listener.port.into()).collect();
    let mut ports = Vec::new();
    for port in spec.ports.iter().flatten() {
        // A named target is a port of the former pods.
        let target = match port.target_port {
            Some(IntOrString::Int(target)) if served.contains(&target) => target,
            _ => port.port,
        };

        if served.contains(&target) {
            ports.push(ServicePort { target_port: Some(IntOrString::Int(target)), ..port.clone() });
        } else if ![CONTROLLER_PORT, REPLICATION_PORT].map(i32::from).contains(&target) {
            let cause = format!(
                "has the port {target}, but the entry has no listener with that port: add or name one, or remove the port \
                 from the Service"
            );
            return Err(refusal(entry, &cause));
        }
    }

    if ports.is_empty() {
        return Err(refusal(entry, "has no port for clients: name another Service"));
    }
    Ok(ports)
}

fn refusal(entry: &BootstrapService, cause: &str) -> Problem {
    Problem::stalled(Reason::ServiceNotAdopted, format!("spec.bootstrapServices: {} {cause}", id(entry)))
}
