//! Owner references of PVCs, and their race with the deletion of the `KafkaCluster`.

use serde_json::json;

use super::{change, said_after_a_minute, stage};
use crate::call::{CLAIM, CLUSTER, Verb};
use crate::harness::Lab;
use crate::object::list;
use crate::run::operated;
use crate::desired::NAME;

fn owned_count(lab: &Lab) -> usize {
    lab.all(CLAIM).iter().filter(|claim| !list(&claim["metadata"]["ownerReferences"]).is_empty()).count()
}

#[test]
fn pvcs_are_owned_only_under_policy_delete() {
    stage(0, async |lab, _| {
        for (policy, count) in [("Delete", lab.all(CLAIM).len()), ("Retain", 0)] {
            change(lab, json!({"deletionPolicy": policy}));
            assert_eq!(said_after_a_minute(lab).await["status"], "True");
            assert_eq!(owned_count(lab), count, "{policy}");
        }
    });
}

/// The operator reads a live cluster, and then PVCs whose owner references `--cascade=orphan` has removed.
#[test]
fn pvcs_are_not_adopted_once_orphan_deletion_has_begun() {
    stage(0, async |lab, _| {
        let patch = json!({"metadata": {"finalizers": ["orphan"]}, "spec": {"deletionPolicy": "Delete"}});
        lab.write(Verb::Merge, CLUSTER, NAME, patch);
        lab.api.lock().record = Some(Vec::new());
        let has_read_cluster = || {
            let api = lab.api.lock();
            api.record.iter().flatten().any(|(call, _)| (call.verb, call.kind) == (Verb::Get, CLUSTER))
        };
        operated(lab, async {
            while !has_read_cluster() {
                lab.pause(1..2).await;
            }
            lab.write(Verb::Delete, CLUSTER, NAME, json!({}));
            lab.pause(10_000..10_001).await;
        })
        .await;
        assert_eq!(owned_count(lab), 0);
    });
}
