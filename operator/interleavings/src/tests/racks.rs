//! Rack-aware clusters: restarting the brokers of a rack together, and removing the last broker of a rack.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use serde_json::json;

use super::{has_replicas, scenario_with, status};
use crate::call::{POD, Verb};
use crate::desired::DesiredSpec;
use crate::harness::Harness;
use crate::object::{is_ready, name, ordinal, text};
use crate::run::{client, settle, with_operator};

pub(super) fn in_racks(count: i32, rack_count: i32) -> impl FnOnce(&Harness, &mut DesiredSpec) {
    move |harness, desired| {
        harness.rack_count.store(rack_count, Ordering::Relaxed);
        desired.more_brokers = count;
        desired.more_partitions = count as usize;
        desired.has_racks = true;
    }
}

/// Records each set of brokers in the large pool that are unready at the same time.
async fn record_steps(harness: &Harness, count: i32, steps: &mut Vec<BTreeSet<i32>>) {
    let mut step = BTreeSet::new();
    loop {
        harness.change().await;
        let ready: Vec<i32> =
            harness.all(POD).iter().filter(|pod| is_ready(pod)).map(|pod| ordinal(name(pod))).collect();
        let unready: Vec<i32> = (10..10 + count).filter(|id| !ready.contains(id)).collect();
        if unready.is_empty() && !step.is_empty() {
            steps.push(std::mem::take(&mut step));
        }
        step.extend(unready);
    }
}

/// Runs a rolling restart, and returns the steps in which the large pool restarted.
async fn roll(harness: &Arc<Harness>, desired: &mut DesiredSpec) -> Vec<BTreeSet<i32>> {
    let count = desired.more_brokers;
    let client = client(harness);
    let mut steps = Vec::new();
    desired.restart += 1;
    tokio::select! {
        biased;
        () = record_steps(harness, count, &mut steps) => {}
        () = with_operator(harness, settle(harness, desired, &client)) => {}
    }

    let rack_count = harness.rack_count.load(Ordering::Relaxed);
    for step in &steps {
        assert_eq!(
            step.iter().map(|id| id % rack_count).collect::<BTreeSet<_>>().len(),
            1,
            "several racks: {steps:?}"
        );
    }

    assert_eq!(steps.iter().map(BTreeSet::len).sum::<usize>(), count as usize, "{steps:?}");
    steps
}

/// Fifty brokers take minutes in an unoptimised build, so only `cargo verify --full` uses that many.
#[test]
fn a_rack_is_rolled_in_two_steps_after_a_first_broker_alone() {
    let (count, rack_count) = if std::env::var_os("OTTLA_FULL").is_some() { (50, 5) } else { (12, 3) };
    scenario_with(in_racks(count, rack_count), async move |harness, mut desired| {
        let steps = roll(harness, &mut desired).await;
        assert_eq!((steps[0].len(), steps.len()), (1, 1 + 2 * rack_count as usize), "{steps:?}");
    });
}

#[test]
fn each_pod_of_a_rack_restarts_once_despite_operator_crashes() {
    scenario_with(in_racks(12, 3), async |harness, mut desired| {
        while harness.counts.lock().get(crate::operator::INTERLEAVINGS) < Some(&10) {
            harness.injects_faults.store(true, Ordering::Relaxed);
            assert!(desired.restart < 5, "the operator hardly crashes: {:?}", harness.counts);
            let steps = roll(harness, &mut desired).await;
            assert!(steps.iter().any(|step| step.len() > 1), "{steps:?}");
        }
    });
}

#[test]
fn the_only_broker_of_a_rack_keeps_its_partitions_even_while_down() {
    scenario_with(in_racks(1, 11), async |harness, mut desired| {
        // Broker 10 stays in its rack, and the others move to two racks.
        harness.rack_count.store(2, Ordering::Relaxed);
        for id in 0..3 {
            harness.write(Verb::Delete, POD, &format!("demo-nodes-{id}"), json!({}));
            with_operator(harness, settle(harness, &mut desired, &client(harness))).await;
        }

        desired.more_brokers = 0;
        desired.apply(harness);
        with_operator(harness, async {
            harness.pause(30_000..30_001).await;
            *harness.forbids.lock() = |call| call.kind == POD && call.is_write();
            // The replacement pod gets no rack annotation, and does not start.
            harness.write(Verb::Delete, POD, "demo-more-10", json!({}));
            harness.pause(60_000..60_001).await;
        })
        .await;

        let status = status(harness);
        assert!(
            has_replicas(harness, 10)
                && text(&status["conditions"][0]["message"]).contains("without rack 10"),
            "{status}"
        );
    });
}
