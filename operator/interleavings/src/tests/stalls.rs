//! Every concern gets work at once, and one of them cannot do it. That one has to say what blocks it, the others have to get
//! done, and so does that one when the wedge is gone.

use std::time::Duration;

use image::ConfigResource;
use serde_json::{Value, json};

use super::{stage, status};
use crate::call::{CLAIM, CLUSTER, Call, POD, SECRET, SERVICE, TOPIC, Verb};
use crate::harness::Lab;
use crate::object::{readiness, text};
use crate::run::{client, operated, settle};
use crate::desired::{BOOTSTRAP, LIVE_KEY, NAME, NOTES, Wish};

const LIMIT: Duration = Duration::from_secs(180);
const TYPO: &str = "num.partitoins";
const LEFT_CLAIM: &str = "data-demo-more-10";

/// Of each concern, things that are all different once its work is done.
fn marks(lab: &Lab) -> [(&'static str, Vec<Value>); 8] {
    let of =
        |kind, name: &str, pointer| json!(lab.get(kind, name).and_then(|one| one.pointer(pointer).cloned()));
    let of_nodes =
        |kind, prefix, pointer| (0..3).map(|id| of(kind, &format!("{prefix}-{id}"), pointer)).collect();
    let metadata = lab.metadata();
    [
        ("Identity", vec![of(SECRET, "demo-identity", "/data/formedNodes")]),
        ("Certificates", vec![of(SECRET, "demo-certificates", "/data/node.pem")]),
        ("Objects", vec![of(SERVICE, BOOTSTRAP, "/metadata/uid")]),
        ("Storage", of_nodes(CLAIM, "data-demo-nodes", "/spec/resources")),
        ("Configuration", vec![json!(metadata.config(&ConfigResource::cluster_default()).get(LIVE_KEY))]),
        ("Restarts", of_nodes(POD, "demo-nodes", "/metadata/uid")),
        ("Scale", vec![of(CLAIM, LEFT_CLAIM, "/metadata/uid")]),
        ("Topics", vec![json!(metadata.topic(NOTES).is_some())]),
    ]
}

fn condition(lab: &Lab, concern: &str) -> Value {
    if concern == "Topics" {
        return readiness(&lab.get(TOPIC, NOTES).unwrap()).clone();
    }
    let is_it = |one: &&Value| one["type"] == format!("{concern}Ready");
    json!(status(lab)["conditions"].as_array().unwrap().iter().find(is_it))
}

fn set_typo(lab: &Lab, value: Option<u32>) {
    lab.write(Verb::Merge, CLUSTER, NAME, json!({"spec": {"config": {TYPO: value}}}));
}

/// The condition of the `stuck` concern has to name the `blocker`; `waiting` are those that may wait for it.
fn check(
    stuck: &'static str,
    blocker: &'static str,
    waiting: &'static [&str],
    wedge: impl FnOnce(&Lab, &mut Wish) + Send + 'static,
) {
    stage(1, async move |lab, mut wish| {
        lab.write(Verb::Delete, SERVICE, BOOTSTRAP, json!({}));
        let before = marks(lab);
        (wish.more_brokers, wish.notes) = (0, Some((1, 2)));
        for number in [&mut wish.renewal, &mut wish.size_gib, &mut wish.live_value, &mut wish.restart] {
            *number += 1;
        }
        let mut wedged = wish.clone();
        wedge(lab, &mut wedged);
        wedged.apply(lab);
        operated(lab, async {
            let mut open: Vec<&str> = before.iter().map(|(concern, _)| *concern).collect();
            open.retain(|concern| *concern != stuck && !waiting.contains(concern));
            let deadline = lab.world.now() + LIMIT;
            loop {
                for ((concern, now), (_, before)) in marks(lab).iter().zip(&before) {
                    let is_done = now.iter().zip(before).all(|(now, before)| now != before);
                    if is_done && condition(lab, concern)["status"] == "True" {
                        open.retain(|one| one != concern);
                    }
                }
                let told = condition(lab, stuck);
                if open.is_empty() && told["status"] == "False" && text(&told["message"]).contains(blocker) {
                    break;
                }
                assert!(
                    lab.world.now() < deadline,
                    "{open:?} wait; {told}; {}",
                    status(lab)["conditions"][0]
                );
                lab.pause(500..1000).await;
            }
            *lab.forbids.lock() = |_| false;
            set_typo(lab, None);
            settle(lab, &mut wish, &client(lab)).await;
        })
        .await;
    });
}

/// [`check`] with an API server that refuses some calls.
fn forbid(stuck: &'static str, blocker: &'static str, forbids: fn(&Call) -> bool) {
    check(stuck, blocker, &[], move |lab, _| *lab.forbids.lock() = forbids);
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
    forbid("Storage", "data-demo-nodes-0", |call| call.kind == CLAIM && call.body["spec"].is_object());
}

/// A pod would not start with it.
#[test]
fn a_refused_configuration_stops_nothing_but_restarts() {
    check("Configuration", TYPO, &["Restarts"], |lab, _| set_typo(lab, Some(4)));
}

#[test]
fn a_stuck_roll_stops_nothing_else() {
    forbid("Restarts", "Pod demo-", |call| call.is_write() && call.kind == POD);
}

#[test]
fn stuck_scaling_stops_nothing_else() {
    forbid("Scale", LEFT_CLAIM, |call| (call.verb, call.kind) == (Verb::Delete, CLAIM));
}

#[test]
fn a_stuck_topic_stops_nothing_else() {
    check("Topics", "replica", &[], |_, wish| wish.notes = Some((1, 9)));
}
