//! Fixed node ports that another Service of the same cluster holds.

use k8s_openapi::api::core::v1::Service;

use super::Plan;
use crate::cluster::{Concern, Facts, Problem};
use crate::objects::object::Object;
use crate::{ObjectId, Reason};

/// Why the planned Service `id` cannot get a node port, if another Service of the cluster holds it. The problem is
/// transient if the plan frees the port.
pub fn node_port_conflict(facts: &Facts, plan: &Plan, id: &ObjectId) -> Option<Problem> {
    let (port, holder) = holder(facts, plan, id)?;
    let cause = format!("{id} cannot get node port {port}, because {holder} of this cluster still has it");
    let problem = if is_freed(facts, plan, port, holder) {
        Problem::transient(Reason::ApiServer, format!("{cause}; retrying once that port is released"))
    } else {
        let message = format!(
            "{cause}: in spec.listeners, first give {holder} an unused node port (nodePort or \
             service.baseNodePort), wait until the cluster is Ready, and then set the final ports"
        );
        Problem::stalled(Reason::Refused, message)
    };
    Some(problem.concerning(Concern::Objects))
}

/// The first planned node port of a Service that another Service of the cluster has, with that Service.
fn holder<'a>(facts: &'a Facts, plan: &Plan, id: &ObjectId) -> Option<(i32, &'a ObjectId)> {
    node_ports(planned(plan, id)?).find_map(|port| {
        let mut others =
            facts.objects_of::<Service>().filter(|(other, _)| *other != id && facts.own(other).is_some());
        others.find(|(_, live)| node_ports(live).any(|held| held == port)).map(|(other, _)| (port, other))
    })
}

/// Whether the plan deletes the Service that holds `port`, or gives it other ports that are or become free.
fn is_freed<'a>(facts: &'a Facts, plan: &Plan, mut port: i32, mut id: &'a ObjectId) -> bool {
    // A chain that is longer than the plan is a cycle.
    for _ in 0..=plan.objects.len() {
        let Some(desired) = planned(plan, id) else { return plan.deletions.contains(id) };
        let Some(spec) = &desired.spec else { return false };
        // A Service keeps the node port that Kubernetes chose for it.
        let may_keep = spec.type_.as_deref() != Some("ClusterIP")
            && spec.ports.iter().flatten().any(|it| it.node_port.is_none_or(|fixed| fixed == port));
        match holder(facts, plan, id) {
            _ if may_keep => return false,
            Some(next) => (port, id) = next,
            None => return true,
        }
    }
    false
}

fn planned<'a>(plan: &'a Plan, id: &ObjectId) -> Option<&'a Service> {
    plan.objects.iter().find_map(|(planned, object)| match object {
        Object::Service(service) if planned == id => Some::<&Service>(service),
        _ => None,
    })
}

fn node_ports(service: &Service) -> impl Iterator<Item = i32> {
    service.spec.iter().flat_map(|spec| spec.ports.iter().flatten()).filter_map(|port| port.node_port)
}
