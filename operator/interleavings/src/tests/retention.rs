//! Owner references of PVCs, and their race with the deletion of the `KafkaCluster`.

use serde_json::json;

use super::{change, readiness_after_a_minute, scenario};
use crate::call::{CLUSTER, PVC, Verb};
use crate::desired::NAME;
use crate::harness::Harness;
use crate::object::list;
use crate::run::with_operator;

fn owned_count(harness: &Harness) -> usize {
    harness.all(PVC).iter().filter(|pvc| !list(&pvc["metadata"]["ownerReferences"]).is_empty()).count()
}

#[test]
fn pvcs_are_owned_only_under_policy_delete() {
    scenario(0, async |harness, _| {
        for (policy, count) in [("Delete", harness.all(PVC).len()), ("Retain", 0)] {
            change(harness, json!({"deletionPolicy": policy}));
            assert_eq!(readiness_after_a_minute(harness).await["status"], "True");
            assert_eq!(owned_count(harness), count, "{policy}");
        }
    });
}

/// The operator reads a live cluster, and then PVCs whose owner references `--cascade=orphan` has removed.
#[test]
fn pvcs_are_not_adopted_once_orphan_deletion_has_begun() {
    scenario(0, async |harness, _| {
        let patch = json!({"metadata": {"finalizers": ["orphan"]}, "spec": {"deletionPolicy": "Delete"}});
        harness.write(Verb::Merge, CLUSTER, NAME, patch);
        harness.api.lock().record = Some(Vec::new());

        let has_read_cluster = || {
            let api = harness.api.lock();
            api.record.iter().flatten().any(|(call, _)| (call.verb, call.kind) == (Verb::Get, CLUSTER))
        };
        with_operator(harness, async {
            while !has_read_cluster() {
                harness.pause(1..2).await;
            }
            harness.write(Verb::Delete, CLUSTER, NAME, json!({}));
            harness.pause(10_000..10_001).await;
        })
        .await;
        assert_eq!(owned_count(harness), 0);
    });
}
