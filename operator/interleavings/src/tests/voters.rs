//! Changes to the metadata quorum's voters while other changes wait.

use std::sync::Arc;

use client::QuorumReplica;
use serde_json::json;

use super::{change, readiness_after_a_minute, scenario_with};
use crate::call::{CLUSTER, POD, PVC, Verb};
use crate::desired::NAME;
use crate::harness::Harness;
use crate::object::is_ready;
use crate::run::client;

async fn voters(harness: &Arc<Harness>) -> Vec<QuorumReplica> {
    client(harness).describe_quorum().await.unwrap().voters
}

/// Regression: the lost disk stayed a voter until the window opened. The status was `Ready`, one failure away from losing
/// the quorum.
#[test]
fn a_controller_with_a_new_volume_rejoins_the_quorum_outside_maintenance_windows() {
    scenario_with(
        |_, desired| desired.controllers = 3,
        async |harness, _| {
            change(harness, json!({"changes": {"windows": [{"cron": "0 2 29 2 *", "duration": "10m"}]}}));
            let disk =
                async || voters(harness).await.iter().find(|one| one.id.0 == 101).map(|one| one.directory_id);
            let lost = disk().await;
            harness.checker.lock().round.reason_count += 1;
            harness.write(Verb::Delete, PVC, "data-demo-quorum-101", json!({}));
            harness.write(Verb::Delete, POD, "demo-quorum-101", json!({}));
            readiness_after_a_minute(harness).await;
            assert_eq!(readiness_after_a_minute(harness).await["reason"], "Ready");
            assert!(disk().await.is_some_and(|now| Some(now) != lost));
        },
    );
}

/// Adding only the new voter would make a quorum of two, which the failure of either voter stops.
#[test]
fn replacing_a_controller_waits_for_approval() {
    scenario_with(
        |_, desired| desired.controllers = 1,
        async |harness, _| {
            let mut pools = harness.get(CLUSTER, NAME).unwrap()["spec"]["pools"].clone();
            pools[1]["name"] = "other".into();
            pools[1]["firstNodeId"] = 200.into();
            change(harness, json!({"changes": {"mode": "Approve"}, "pools": pools}));
            assert_eq!(readiness_after_a_minute(harness).await["reason"], "WaitingForApproval");
            assert!(is_ready(&harness.get(POD, "demo-other-200").unwrap()));
            assert_eq!(voters(harness).await.len(), 1);
        },
    );
}

/// Regression: new controllers stayed observers, and the status showed no plan to approve.
#[test]
fn without_approval_voters_are_added_but_not_removed() {
    scenario_with(
        |_, desired| desired.controllers = 3,
        async |harness, mut desired| {
            change(harness, json!({"changes": {"mode": "Approve"}}));
            for (count, reason) in [(5, "Ready"), (3, "WaitingForApproval")] {
                desired.controllers = count;
                desired.apply(harness);
                assert_eq!(readiness_after_a_minute(harness).await["reason"], reason);
                assert_eq!(voters(harness).await.len(), 5);
            }
        },
    );
}
