//! Votes on metadata while other changes wait.

use std::sync::Arc;

use client::QuorumReplica;
use serde_json::json;

use super::{change, said_after_a_minute, stage_with};
use crate::call::{CLAIM, CLUSTER, POD, Verb};
use crate::harness::Lab;
use crate::object::is_ready;
use crate::run::client;
use crate::desired::NAME;

async fn voters(lab: &Arc<Lab>) -> Vec<QuorumReplica> {
    client(lab).describe_quorum().await.unwrap().voters
}

/// The vote stayed with the lost disk until the window opened, and the status said `Ready`: one failure from losing the quorum.
#[test]
fn a_controller_with_a_new_volume_votes_again_outside_of_the_windows() {
    stage_with(
        |_, wish| wish.controllers = 3,
        async |lab, _| {
            change(lab, json!({"changes": {"windows": [{"cron": "0 2 29 2 *", "duration": "10m"}]}}));
            let disk =
                async || voters(lab).await.iter().find(|one| one.id.0 == 101).map(|one| one.directory_id);
            let lost = disk().await;
            lab.judge.lock().round.reason_count += 1;
            lab.write(Verb::Delete, CLAIM, "data-demo-quorum-101", json!({}));
            lab.write(Verb::Delete, POD, "demo-quorum-101", json!({}));
            said_after_a_minute(lab).await;
            assert_eq!(said_after_a_minute(lab).await["reason"], "Ready");
            assert!(disk().await.is_some_and(|now| Some(now) != lost));
        },
    );
}

/// With the vote of the new one alone there would be two, and the failure of either would stop the cluster.
#[test]
fn a_controller_that_takes_the_place_of_another_waits_for_approval() {
    stage_with(
        |_, wish| wish.controllers = 1,
        async |lab, _| {
            let mut pools = lab.get(CLUSTER, NAME).unwrap()["spec"]["pools"].clone();
            (pools[1]["name"], pools[1]["firstNodeId"]) = ("other".into(), 200.into());
            change(lab, json!({"changes": {"mode": "Approve"}, "pools": pools}));
            assert_eq!(said_after_a_minute(lab).await["reason"], "WaitingForApproval");
            assert!(is_ready(&lab.get(POD, "demo-other-200").unwrap()));
            assert_eq!(voters(lab).await.len(), 1);
        },
    );
}

/// New controllers ran without a vote, and no plan was shown that anybody could have approved.
#[test]
fn without_approval_new_controllers_get_their_votes_and_those_that_shall_go_keep_them() {
    stage_with(
        |_, wish| wish.controllers = 3,
        async |lab, mut wish| {
            change(lab, json!({"changes": {"mode": "Approve"}}));
            for (count, reason) in [(5, "Ready"), (3, "WaitingForApproval")] {
                wish.controllers = count;
                wish.apply(lab);
                assert_eq!(said_after_a_minute(lab).await["reason"], reason);
                assert_eq!(voters(lab).await.len(), 5);
            }
        },
    );
}
