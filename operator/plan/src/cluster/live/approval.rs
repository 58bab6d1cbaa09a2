//! Whether a pause, a missing approval or a maintenance window holds changes.

use api::ChangesMode;
use serde_json::json;

use super::{restart_request, rollout, windows};
use crate::cluster::names::APPROVED;
use crate::cluster::{Facts, Problem};
use crate::rules::grants::Grants;
use crate::{FIELD_MANAGER_FLAG, Reason};

/// Why the running cluster must not be changed now, if it must not.
pub(in crate::cluster) fn hold(facts: &Facts) -> Option<Problem> {
    let spec = &facts.cluster.spec;
    let metadata = &facts.cluster.metadata;
    if spec.paused {
        let message = "spec.paused is true; status.plan lists the pending changes";
        return Some(Problem::transient(Reason::Paused, message));
    }

    let hash = hash(facts);
    let is_approved =
        metadata.annotations.get(APPROVED).map_or_else(|| has_begun(facts), |value| covers(value, &hash));
    if spec.changes.mode == ChangesMode::Automatic || is_approved {
        let opening = windows::next_opening(&spec.changes.windows, &facts.now).ok()??;
        let message = format!("status.plan waits for the maintenance window that opens at {opening}");
        return Some(Problem::transient(Reason::WaitingForWindow, message));
    }

    let message = format!("status.plan waits for approval: {}", command(facts, &hash));
    Some(Problem::transient(Reason::WaitingForApproval, message))
}

/// Why the NetworkPolicy must not be narrowed now, if it must not. That needs an approval in every mode, because it cuts off
/// clients that no manifest shows.
pub(in crate::cluster) fn narrowing_hold(facts: &Facts) -> Option<Problem> {
    let token = narrowing_hash(facts);
    if facts.cluster.spec.paused || facts.cluster.metadata.annotations.get(APPROVED) == Some(&token) {
        return hold(facts);
    }

    let message = format!(
        "status.plan narrows the NetworkPolicy, and waits for approval: check status.plan.clients, then run: {}",
        command(facts, &token)
    );
    Some(Problem::transient(Reason::WaitingForApproval, message))
}

/// The approval token of a plan that narrows the NetworkPolicy: [`hash`], and a hash of the granted namespaces, which that
/// leaves out. So an earlier approval of the same spec narrows nothing, and this one outlasts the narrowing.
pub(in crate::cluster) fn narrowing_hash(facts: &Facts) -> String {
    let granted = json!(Grants::from(&facts.cluster.spec).named_namespaces()).to_string();
    format!("{}-{:08x}", hash(facts), crc32c::crc32c(granted.as_bytes()))
}

/// Whether a token, with or without a narrowing, approves the changes with this hash.
fn covers(token: &str, hash: &str) -> bool {
    token.split('-').next() == Some(hash)
}

fn command(facts: &Facts, token: &str) -> String {
    let metadata = &facts.cluster.metadata;
    let namespace = metadata.namespace.as_deref().unwrap_or("default");
    format!(
        "kubectl annotate --overwrite -n {namespace} kafkaclusters.ottla.dev {} {FIELD_MANAGER_FLAG} {APPROVED}={token}",
        metadata.name
    )
}

/// For `status.plan.approved`.
pub(in crate::cluster) fn is_under_way(facts: &Facts) -> bool {
    facts.cluster.spec.changes.mode != ChangesMode::Automatic
        && hold(facts).is_none_or(|hold| hold.reason != Reason::WaitingForApproval && has_begun(facts))
}

/// Whether the stored status says that this plan has begun. Flux may have removed its approval since.
fn has_begun(facts: &Facts) -> bool {
    facts
        .status
        .plan
        .as_ref()
        .is_some_and(|plan| plan.approved == Some(true) && covers(&plan.hash, &hash(facts)))
}

/// The approval token: a hash of the spec (without the fields that need no approval), the image and the restart
/// annotations. It does not change while a plan is applied.
pub(in crate::cluster) fn hash(facts: &Facts) -> String {
    let mut spec = json!(facts.desired_cluster().spec);
    if let Some(fields) = spec.as_object_mut() {
        fields.remove("changes");
        fields.remove("paused");
        fields.remove("topicNamespaces");
        fields.remove("adoptionNamespaces");
        fields.remove("topicPolicies");
        fields.remove("userNamespaces");
        fields.remove("mirrorNamespaces");
        fields.remove("certificateAuthorities");
    }

    let restart = restart_request::value(facts).unwrap_or_default();
    let rollouts: String =
        facts.cluster.spec.pools.iter().filter_map(|pool| rollout::requested(facts, pool)).collect();
    let desired = json!({"spec": spec, "image": facts.image()}).to_string() + &restart + &rollouts;
    format!("{:08x}", crc32c::crc32c(desired.as_bytes()))
}
