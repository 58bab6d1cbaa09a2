//! Scripted scenarios that the random seeds do not cover, run with the real operator and without faults.

mod balancing;
mod index;
mod racks;
mod reassignments;
mod retention;
mod stalls;
mod voters;
mod zones;

use std::sync::Arc;
use std::sync::atomic::Ordering;

use model::NodeId;
use serde_json::{Value, json};

use crate::call::{CLUSTER, Call, Kind, POD, PVC, TOPIC, Verb};
use crate::desired::{DesiredSpec, NAME};
use crate::harness::Harness;
use crate::object::readiness;
use crate::run::{client, settle, with_operator};
use crate::{STACK_BYTES, controllers, invariants};

/// Runs a scenario on a converged cluster with three brokers plus `more_brokers`. The operator is not running at its
/// start.
fn scenario(more_brokers: i32, body: impl AsyncFnOnce(&Arc<Harness>, DesiredSpec) + Send + 'static) {
    scenario_with(move |_, desired| desired.more_brokers = more_brokers, body);
}

/// Like [`scenario`], for a cluster that `configure` sets up.
fn scenario_with(
    configure: impl FnOnce(&Harness, &mut DesiredSpec) + Send + 'static,
    body: impl AsyncFnOnce(&Arc<Harness>, DesiredSpec) + Send + 'static,
) {
    let run = move || {
        let harness = Harness::new(0);
        harness.injects_faults.store(false, Ordering::Relaxed);
        controllers::start(&harness);
        harness.world.block_on(async {
            let mut desired = DesiredSpec::draw(&harness);
            configure(&harness, &mut desired);
            with_operator(&harness, settle(&harness, &mut desired, &client(&harness))).await;
            body(&harness, desired).await;
        });
        harness.world.end();
    };
    let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn(run).unwrap();
    thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
}

fn status(harness: &Harness) -> Value {
    harness.get(CLUSTER, NAME).unwrap()["status"].clone()
}

fn change(harness: &Harness, spec: Value) {
    harness.write(Verb::Merge, CLUSTER, NAME, json!({"spec": spec}));
}

/// Runs the operator for a minute, and returns the cluster's `Ready` condition.
async fn readiness_after_a_minute(harness: &Arc<Harness>) -> Value {
    with_operator(harness, harness.pause(60_000..60_001)).await;
    readiness(&harness.get(CLUSTER, NAME).unwrap()).clone()
}

fn has_replicas(harness: &Harness, id: i32) -> bool {
    harness.metadata().topics.partitions().any(|(.., partition)| partition.replicas.contains(&NodeId(id)))
}

#[test]
fn a_failing_watch_is_retried_with_backoff() {
    scenario(0, async |harness, _| {
        *harness.forbids.lock() = |call| call.kind == TOPIC;
        with_operator(harness, harness.pause(60_000..60_001)).await;
        let count = harness.counts.lock()["forbidden calls"];
        assert!((5..=8).contains(&count), "{count} attempts in a minute");
    });
}

/// Deletes an object as an operator without safety checks would, and passes the write to the invariant checker.
fn delete(harness: &Harness, kind: Kind, name: &str) {
    let call = Call::new(Verb::Delete, kind, name, json!({}));
    let before = harness.get(kind, name);
    invariants::check_write(harness, &call, before.as_deref(), &harness.handle(&call).unwrap());
}

#[test]
#[should_panic(expected = "too few replicas: node 1")]
fn the_checker_detects_two_restarts_at_once() {
    scenario(0, async |harness, mut desired| {
        desired.restart += 1;
        desired.apply(harness);
        delete(harness, POD, "demo-nodes-0");
        delete(harness, POD, "demo-nodes-1");
    });
}

#[test]
#[should_panic(expected = "repeated")]
fn the_checker_detects_a_restart_without_a_reason() {
    scenario(0, async |harness, _| delete(harness, POD, "demo-nodes-0"));
}

#[test]
#[should_panic(expected = "node 10 has orders")]
fn the_checker_detects_deletion_of_a_volume_with_replicas() {
    scenario(1, async |harness, _| delete(harness, PVC, "data-demo-more-10"));
}
