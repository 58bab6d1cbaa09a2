//! Which Lease the replicas of one Deployment use.
//!
//! Earlier versions always use [`SHARED`], and an upgraded operator must compete with its predecessor for that Lease. A
//! chart cannot tell an upgrade from a second release when it is only rendered, so the operator decides: the first
//! Deployment of a namespace has [`SHARED`], and every other has a Lease of its own.

use k8s_openapi::api::coordination::v1::Lease;

/// The Lease of the first operator in a namespace.
pub(super) const SHARED: &str = "ottla-operator";
/// The annotation that names the Deployment whose replica wrote a Lease last.
pub(super) const DEPLOYMENT: &str = "ottla.dev/operator";

/// The Lease of a Deployment that has found [`SHARED`] taken.
pub(super) fn own(deployment: &str) -> String {
    format!("{deployment}-leader")
}

/// Whether the Lease [`SHARED`] belongs to another Deployment.
pub(super) fn is_foreign(lease: &Lease, deployment: &str) -> bool {
    if let Some(named) = lease.metadata.annotations.as_ref().and_then(|all| all.get(DEPLOYMENT)) {
        return named != deployment;
    }
    // An earlier version wrote it. Its pod is named <deployment>-<hash>-<suffix>, without the last dash if that is long.
    super::holder(lease).is_some_and(|pod| {
        let rest = pod.strip_prefix(deployment).and_then(|rest| rest.strip_prefix('-'));
        rest.is_none_or(|rest| rest.matches('-').count() > 1)
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn is_foreign_to_ottla(annotations: Value, holder: &str) -> bool {
        let lease = json!({"metadata": {"annotations": annotations}, "spec": {"holderIdentity": holder}});
        is_foreign(&serde_json::from_value(lease).unwrap(), "ottla")
    }

    #[test]
    fn an_upgraded_release_keeps_the_shared_lease_and_a_second_one_does_not_take_it() {
        assert!(!is_foreign_to_ottla(json!({}), "ottla-5d9c7b6f4-x2x9z"));
        assert!(!is_foreign_to_ottla(json!({}), ""));
        assert!(is_foreign_to_ottla(json!({}), "ottla-blue-5d9c7b6f4-x2x9z"));
        assert!(is_foreign_to_ottla(json!({}), "blue-ottla-5d9c7b6f4-x2x9z"));
        assert!(!is_foreign_to_ottla(json!({DEPLOYMENT: "ottla"}), "any"));
        assert!(is_foreign_to_ottla(json!({DEPLOYMENT: "blue-ottla"}), ""), "released, but not given up");
    }
}
