//! Every concern has pending work, and one of them is stalled. Its condition must name the cause, the others must finish,
//! and it must finish too once the cause is removed.

use std::time::Duration;

use image::ConfigResource;
use serde_json::{Value, json};

use super::{scenario, status};
use crate::call::{CLUSTER, Call, POD, PVC, SECRET, SERVICE, TOPIC, Verb};
use crate::desired::{BOOTSTRAP, DYNAMIC_KEY, DesiredSpec, NAME, NOTES};
use crate::harness::Harness;
use crate::object::{readiness, text};
use crate::run::{client, settle, with_operator};

const LIMIT: Duration = Duration::from_secs(180);
const TYPO: &str = "num.partitoins";
const REMOVED_PVC: &str = "data-demo-more-10";

/// For each concern, values that have all changed once its work is done.
fn progress_markers(harness: &Harness) -> [(&'static str, Vec<Value>); 8] {
    let field = |kind, name: &str, pointer| {
        json!(harness.get(kind, name).and_then(|one| one.pointer(pointer).cloned()))
    };
    let for_nodes =
        |kind, prefix, pointer| (0..3).map(|id| field(kind, &format!("{prefix}-{id}"), pointer)).collect();
    let metadata = harness.metadata();
    [
        ("Identity", vec![field(SECRET, "demo-identity", "/data/formedNodes")]),
        ("Certificates", vec![field(SECRET, "demo-certificates", "/data/node.pem")]),
        ("Objects", vec![field(SERVICE, BOOTSTRAP, "/metadata/uid")]),
        ("Storage", for_nodes(PVC, "data-demo-nodes", "/spec/resources")),
        ("Configuration", vec![json!(metadata.config(&ConfigResource::cluster_default()).get(DYNAMIC_KEY))]),
        ("Restarts", for_nodes(POD, "demo-nodes", "/metadata/uid")),
        ("Scale", vec![field(PVC, REMOVED_PVC, "/metadata/uid")]),
        ("Topics", vec![json!(metadata.topic(NOTES).is_some())]),
    ]
}

fn condition(harness: &Harness, concern: &str) -> Value {
    if concern == "Topics" {
        return readiness(&harness.get(TOPIC, NOTES).unwrap()).clone();
    }
    let is_it = |one: &&Value| one["type"] == format!("{concern}Ready");
    json!(status(harness)["conditions"].as_array().unwrap().iter().find(is_it))
}

fn set_typo(harness: &Harness, value: Option<u32>) {
    harness.write(Verb::Merge, CLUSTER, NAME, json!({"spec": {"config": {TYPO: value}}}));
}

/// The condition of the `stuck` concern must name the `blocker`. The concerns in `waiting` may wait for it.
fn check(
    stuck: &'static str,
    blocker: &'static str,
    waiting: &'static [&str],
    stall: impl FnOnce(&Harness, &mut DesiredSpec) + Send + 'static,
) {
    scenario(1, async move |harness, mut desired| {
        harness.write(Verb::Delete, SERVICE, BOOTSTRAP, json!({}));
        let before = progress_markers(harness);
        desired.more_brokers = 0;
        desired.notes = Some((1, 2));

        for number in
            [&mut desired.renewal, &mut desired.size_gib, &mut desired.dynamic_value, &mut desired.restart]
        {
            *number += 1;
        }

        let mut stalled = desired.clone();
        stall(harness, &mut stalled);
        stalled.apply(harness);
        with_operator(harness, async {
            let mut pending: Vec<&str> = before.iter().map(|(concern, _)| *concern).collect();
            pending.retain(|concern| *concern != stuck && !waiting.contains(concern));
            let deadline = harness.world.now() + LIMIT;
            loop {
                for ((concern, now), (_, before)) in progress_markers(harness).iter().zip(&before) {
                    let is_done = now.iter().zip(before).all(|(now, before)| now != before);
                    if is_done && condition(harness, concern)["status"] == "True" {
                        pending.retain(|one| one != concern);
                    }
                }

                let reported = condition(harness, stuck);
                if pending.is_empty()
                    && reported["status"] == "False"
                    && text(&reported["message"]).contains(blocker)
                {
                    break;
                }

                assert!(
                    harness.world.now() < deadline,
                    "{pending:?} wait; {reported}; {}",
                    status(harness)["conditions"][0]
                );
                harness.pause(500..1000).await;
            }

            *harness.forbids.lock() = |_| false;
            set_typo(harness, None);
            settle(harness, &mut desired, &client(harness)).await;
        })
        .await;
    });
}

/// Runs [`check`] with an API server that rejects some calls.
fn forbid(stuck: &'static str, blocker: &'static str, forbids: fn(&Call) -> bool) {
    check(stuck, blocker, &[], move |harness, _| *harness.forbids.lock() = forbids);
}

#[test]
fn a_stuck_identity_stops_nothing_else() {
    forbid("Identity", "demo-identity", |call| call.is_write() && call.name == "demo-identity");
}

#[test]
fn stuck_certificates_stop_nothing_else() {
    forbid("Certificates", "demo-certificates", |call| call.is_write() && call.name == "demo-certificates");
}

#[test]
fn a_stuck_service_stops_nothing_else() {
    forbid("Objects", BOOTSTRAP, |call| call.is_write() && call.name == BOOTSTRAP);
}

#[test]
fn stuck_storage_stops_nothing_else() {
    forbid("Storage", "data-demo-nodes-0", |call| call.kind == PVC && call.body["spec"].is_object());
}

/// Restarts wait because a pod would not start with this configuration.
#[test]
fn a_rejected_configuration_stops_nothing_but_restarts() {
    check("Configuration", TYPO, &["Restarts"], |harness, _| set_typo(harness, Some(4)));
}

#[test]
fn a_stuck_roll_stops_nothing_else() {
    forbid("Restarts", "Pod demo-", |call| call.is_write() && call.kind == POD);
}

#[test]
fn stuck_scaling_stops_nothing_else() {
    forbid("Scale", REMOVED_PVC, |call| (call.verb, call.kind) == (Verb::Delete, PVC));
}

#[test]
fn a_stuck_topic_stops_nothing_else() {
    check("Topics", "replica", &[], |_, desired| desired.notes = Some((1, 9)));
}
