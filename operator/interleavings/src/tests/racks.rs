//! Clusters in racks: so large that brokers of one rack restart together, or about to lose a rack.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use serde_json::json;

use super::{has_replicas, stage_with, status};
use crate::call::{POD, Verb};
use crate::harness::Lab;
use crate::object::{is_ready, name, ordinal, text};
use crate::run::{client, operated, settle};
use crate::desired::Wish;

fn in_racks(count: i32, rack_count: i32) -> impl FnOnce(&Lab, &mut Wish) {
    move |lab, wish| {
        lab.rack_count.store(rack_count, Ordering::Relaxed);
        (wish.more_brokers, wish.more_partitions, wish.has_racks) = (count, count as usize, true);
    }
}

/// Notes the brokers of the large pool that are away together, each time that some are.
async fn note_steps(lab: &Lab, count: i32, steps: &mut Vec<BTreeSet<i32>>) {
    let mut step = BTreeSet::new();
    loop {
        lab.change().await;
        let ready: Vec<i32> =
            lab.all(POD).iter().filter(|pod| is_ready(pod)).map(|pod| ordinal(name(pod))).collect();
        let away: Vec<i32> = (10..10 + count).filter(|id| !ready.contains(id)).collect();
        if away.is_empty() && !step.is_empty() {
            steps.push(std::mem::take(&mut step));
        }
        step.extend(away);
    }
}

/// Has all pods restart; in which steps those of the large pool did.
async fn roll(lab: &Arc<Lab>, mut wish: Wish) -> Vec<BTreeSet<i32>> {
    let (count, client, mut steps) = (wish.more_brokers, client(lab), Vec::new());
    wish.restart += 1;
    tokio::select! {
        biased;
        () = note_steps(lab, count, &mut steps) => {}
        () = operated(lab, settle(lab, &mut wish, &client)) => {}
    }
    let rack_count = lab.rack_count.load(Ordering::Relaxed);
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

/// Fifty brokers take minutes without optimisation, and are left to `cargo verify --full`.
#[test]
fn a_rack_is_rolled_in_two_steps_after_a_first_broker_alone() {
    let (count, rack_count) = if std::env::var_os("OTTLA_FULL").is_some() { (50, 5) } else { (12, 3) };
    stage_with(in_racks(count, rack_count), async move |lab, wish| {
        let steps = roll(lab, wish).await;
        assert_eq!((steps[0].len(), steps.len()), (1, 1 + 2 * rack_count as usize), "{steps:?}");
    });
}

#[test]
fn operators_that_die_between_the_pods_of_a_rack_restart_each_once() {
    stage_with(in_racks(12, 3), async |lab, wish| {
        lab.is_rough.store(true, Ordering::Relaxed);
        let steps = roll(lab, wish).await;
        assert!(steps.iter().any(|step| step.len() > 1), "{steps:?}");
        assert!(lab.counts.lock()[crate::operator::INTERLEAVINGS] >= 10, "{:?}", lab.counts);
    });
}

#[test]
fn the_only_broker_of_a_rack_keeps_its_partitions_also_while_it_is_away() {
    stage_with(in_racks(1, 11), async |lab, mut wish| {
        // It stays in its rack, and the others are in two from now on.
        lab.rack_count.store(2, Ordering::Relaxed);
        for id in 0..3 {
            lab.write(Verb::Delete, POD, &format!("demo-nodes-{id}"), json!({}));
            operated(lab, settle(lab, &mut wish, &client(lab))).await;
        }
        wish.more_brokers = 0;
        wish.apply(lab);
        operated(lab, async {
            lab.pause(30_000..30_001).await;
            *lab.forbids.lock() = |call| call.kind == POD && call.is_write();
            // Its next pod does not learn its rack, and does not start.
            lab.write(Verb::Delete, POD, "demo-more-10", json!({}));
            lab.pause(60_000..60_001).await;
        })
        .await;
        let status = status(lab);
        assert!(
            has_replicas(lab, 10) && text(&status["conditions"][0]["message"]).contains("without rack 10"),
            "{status}"
        );
    });
}
