//! Whether a pause, a missing approval or a maintenance window holds changes.

use api::ChangesMode;
use serde_json::json;

use super::{rollout, windows};
use crate::Reason;
use crate::cluster::names::{APPROVED, RESTART};
use crate::cluster::{Facts, Problem};

/// Why the running cluster must not be changed now, if it must not.
pub(in crate::cluster) fn hold(facts: &Facts) -> Option<Problem> {
    let (spec, metadata) = (&facts.cluster.spec, &facts.cluster.metadata);
    if spec.paused {
        let message = "spec.paused is true; status.plan lists the pending changes";
        return Some(Problem::transient(Reason::Paused, message));
    }
    let hash = hash(facts);
    if spec.changes.mode == ChangesMode::Automatic || metadata.annotations.get(APPROVED) == Some(&hash) {
        let opening = windows::next_opening(&spec.changes.windows, &facts.now).ok()??;
        let message = format!("status.plan waits for the maintenance window that opens at {opening}");
        return Some(Problem::transient(Reason::WaitingForWindow, message));
    }
    let namespace = metadata.namespace.as_deref().unwrap_or("default");
    let message = format!(
        "status.plan waits for approval: kubectl annotate --overwrite -n {namespace} kafkacluster {} {APPROVED}={hash}",
        metadata.name
    );
    Some(Problem::transient(Reason::WaitingForApproval, message))
}

/// The approval token: a hash of the spec (without the fields that need no approval), the image and the restart
/// annotations. It does not change while a plan is applied.
pub(in crate::cluster) fn hash(facts: &Facts) -> String {
    let mut spec = json!(facts.desired_cluster().spec);
    if let Some(fields) = spec.as_object_mut() {
        fields.remove("changes");
        fields.remove("paused");
        fields.remove("topicNamespaces");
        fields.remove("userNamespaces");
        fields.remove("mirrorNamespaces");
        fields.remove("certificateAuthorities");
    }
    let restart = facts.cluster.metadata.annotations.get(RESTART).map_or("", String::as_str);
    let rollouts: String =
        facts.cluster.spec.pools.iter().filter_map(|pool| rollout::requested(facts, pool)).collect();
    let wanted = json!({"spec": spec, "image": facts.image()}).to_string() + restart + &rollouts;
    format!("{:08x}", crc32c::crc32c(wanted.as_bytes()))
}
