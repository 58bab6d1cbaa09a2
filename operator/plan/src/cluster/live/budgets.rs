//! PodDisruptionBudgets (PDBs) of other owners. The Eviction API refuses a pod that several PDBs select.

use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;

use super::{pods, registry};
use crate::cluster::{Concern, Facts, Problem};
use crate::objects::object;
use crate::{ObjectId, Reason};

/// The problem of the first pod that another owner's PDB keeps from being evicted.
pub(in crate::cluster) fn conflict(facts: &Facts) -> Option<Problem> {
    let budgets: Vec<(&ObjectId, &PodDisruptionBudget)> = facts.objects_of().collect();
    pods::all(facts).chain(registry::active_pods(facts)).find_map(|(id, pod)| {
        let selecting = budgets.iter().filter(|(_, budget)| selects(budget, pod)).map(|(id, _)| *id);
        let (own, others): (Vec<&ObjectId>, Vec<&ObjectId>) = selecting.partition(|id| facts.own(id).is_some());
        let names = others.iter().map(|id| id.name.as_str()).collect::<Vec<_>>().join(" and ");
        let cause = match (own.first(), others.len()) {
            (_, 0) | (None, 1) => return None,
            (None, _) => format!("the PodDisruptionBudgets {names} select it: keep only one"),
            (Some(own), _) => format!(
                "PodDisruptionBudget {names} selects it beside the operator's ({}): remove the pod from that budget, \
                 or set spec.podDisruptionBudget.enabled to false",
                own.name
            ),
        };
        let message = format!("pod {} cannot be evicted for a restart or a drain, because {cause}", id.name);
        Some(Problem::stalled(Reason::BudgetConflict, message).concerning(Concern::Restarts))
    })
}

/// An empty selector selects all pods, and a missing one none.
fn selects(budget: &PodDisruptionBudget, pod: &Pod) -> bool {
    let Some(selector) = budget.spec.as_ref().and_then(|spec| spec.selector.as_ref()) else { return false };
    object::selects(selector, &pod.metadata.labels.clone().unwrap_or_default())
}
