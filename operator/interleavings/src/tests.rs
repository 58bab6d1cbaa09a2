//! What no seed draws, staged on a calm cluster with the real operator.

mod reassignments;
mod racks;
mod retention;
mod voters;
mod stalls;

use std::sync::Arc;
use std::sync::atomic::Ordering;

use model::NodeId;
use serde_json::{Value, json};

use crate::call::{CLAIM, CLUSTER, Call, Kind, POD, TOPIC, Verb};
use crate::harness::Lab;
use crate::object::readiness;
use crate::run::{client, operated, settle};
use crate::desired::{NAME, Wish};
use crate::{STACK_BYTES, controllers, invariants};

/// Plays a scene with a cluster that is as wanted and has `more_brokers` than three. No operator runs when it begins.
fn stage(more_brokers: i32, scene: impl AsyncFnOnce(&Arc<Lab>, Wish) + Send + 'static) {
    stage_with(move |_, wish| wish.more_brokers = more_brokers, scene);
}

/// The same with any cluster.
fn stage_with(
    shape: impl FnOnce(&Lab, &mut Wish) + Send + 'static,
    scene: impl AsyncFnOnce(&Arc<Lab>, Wish) + Send + 'static,
) {
    let play = move || {
        let lab = Lab::new(0);
        lab.is_rough.store(false, Ordering::Relaxed);
        controllers::start(&lab);
        lab.world.block_on(async {
            let mut wish = Wish::draw(&lab);
            shape(&lab, &mut wish);
            operated(&lab, settle(&lab, &mut wish, &client(&lab))).await;
            scene(&lab, wish).await;
        });
        lab.world.end();
    };
    let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn(play).unwrap();
    thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
}

fn status(lab: &Lab) -> Value {
    lab.get(CLUSTER, NAME).unwrap()["status"].clone()
}

fn change(lab: &Lab, spec: Value) {
    lab.write(Verb::Merge, CLUSTER, NAME, json!({"spec": spec}));
}

/// Lets an operator run for a minute; what the cluster says of its readiness then.
async fn said_after_a_minute(lab: &Arc<Lab>) -> Value {
    operated(lab, lab.pause(60_000..60_001)).await;
    readiness(&lab.get(CLUSTER, NAME).unwrap()).clone()
}

fn has_replicas(lab: &Lab, id: i32) -> bool {
    lab.metadata().topics.partitions().any(|(.., partition)| partition.replicas.contains(&NodeId(id)))
}

#[test]
fn a_watch_that_fails_is_tried_later_and_later() {
    stage(0, async |lab, _| {
        *lab.forbids.lock() = |call| call.kind == TOPIC;
        operated(lab, lab.pause(60_000..60_001)).await;
        let count = lab.counts.lock()["forbidden calls"];
        assert!((5..=8).contains(&count), "{count} attempts in a minute");
    });
}

/// Has the judge see what an operator would do that asks nobody.
fn delete(lab: &Lab, kind: Kind, name: &str) {
    let (call, before) = (Call::new(Verb::Delete, kind, name, json!({})), lab.get(kind, name));
    invariants::write(lab, &call, before.as_deref(), &lab.answer(&call).unwrap());
}

#[test]
#[should_panic(expected = "too few replicas: node 1")]
fn the_judge_sees_two_restarts_at_once() {
    stage(0, async |lab, mut wish| {
        wish.restart += 1;
        wish.apply(lab);
        delete(lab, POD, "demo-nodes-0");
        delete(lab, POD, "demo-nodes-1");
    });
}

#[test]
#[should_panic(expected = "repeated")]
fn the_judge_sees_a_restart_without_a_reason() {
    stage(0, async |lab, _| delete(lab, POD, "demo-nodes-0"));
}

#[test]
#[should_panic(expected = "node 10 has orders")]
fn the_judge_sees_a_volume_go_that_has_replicas() {
    stage(1, async |lab, _| delete(lab, CLAIM, "data-demo-more-10"));
}
