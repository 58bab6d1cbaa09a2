//! One seed: the life of a cluster, in rounds. In each round users change the spec and drain nodes while the operator is
//! killed repeatedly. Then the faults stop, and the cluster must converge.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use client::{Client, Consumer, ConsumerConfig, Producer, ProducerConfig, ProducerRecord, StartAt};
use env::Env;
use model::{Offset, PartitionIndex, TopicPartition};
use parking_lot::Mutex;
use serde_json::json;
use sim::SimEnv;

use crate::api_server::NAMESPACE;
use crate::call::{Call, POD, PVC, SERVICE, Verb};
use crate::desired::{BOOTSTRAP, DesiredSpec, NAME, ORDERS, ORDERS_PARTITION_COUNT};
use crate::harness::{self, Harness};
use crate::invariants::{self, Round};
use crate::object::name;
use crate::{controllers, operator};

const ROUND_COUNT: usize = 3;
/// How long a cluster may take to converge.
const SETTLE_LIMIT: Duration = Duration::from_secs(240);
/// How long it must stay converged without a write. This is longer than any call is delayed.
const QUIET: Duration = Duration::from_secs(16);
/// How long the operator may take to notice a change, including the wait for the lease.
const NOTICE_LIMIT: Duration = Duration::from_secs(30);

/// The records that were acknowledged.
type Acknowledged = Arc<Mutex<BTreeMap<(TopicPartition, Offset), Bytes>>>;

/// Runs one seed to completion.
///
/// # Panics
/// At the first invariant violation.
pub fn run(harness: &Arc<Harness>) {
    controllers::start(harness);
    harness.world.block_on(with_operator(harness, run_rounds(harness)));
}

/// Runs `work` while the operator runs, and then kills the operator.
pub async fn with_operator(harness: &Arc<Harness>, work: impl Future<Output = ()>) {
    tokio::select! {
        biased;
        () = work => harness.world.host(operator::HOST).kill(),
        never = operator::run(harness) => match never {},
    }
}

/// A client of the cluster.
pub fn client(harness: &Harness) -> Client<SimEnv> {
    let bootstrap = (0..3).map(|id| format!("{NAME}-nodes-{id}.{NAME}-pods.{NAMESPACE}.svc:9092"));
    harness::client(&harness.env, bootstrap.collect())
}

async fn run_rounds(harness: &Arc<Harness>) {
    let client = client(harness);
    let mut desired = DesiredSpec::draw(harness);
    let acknowledged = Acknowledged::default();
    desired.volume_count = harness.choose(&[1, 1, 2]);
    desired.apply(harness);

    if harness.one_in(3) {
        // Before the cluster has formed.
        harness.pause(0..10_000).await;
        disturb(harness, &mut desired);
        harness.pause(0..10_000).await;
    }

    settle(harness, &mut desired, &client).await;
    harness.env.spawn("writer", write(Arc::clone(harness), client.clone(), Arc::clone(&acknowledged)));
    for _ in 0..ROUND_COUNT {
        harness.injects_faults.store(true, Ordering::Relaxed);
        if harness.one_in(10) {
            lose_volume(harness, &desired);
        } else {
            for _ in 0..harness.draw(1..6) {
                disturb(harness, &mut desired);
                harness.pause(0..harness.choose(&[2_000, 20_000, 40_000])).await;
            }
        }
        settle(harness, &mut desired, &client).await;
    }

    read(harness, client, &acknowledged).await;
    check_missed_event_is_noticed(harness).await;
    check_late_writes_are_rejected(harness);
}

/// Checks only objects that still exist: a deleted one would be created again.
fn check_late_writes_are_rejected(harness: &Harness) {
    let sent = std::mem::take(&mut harness.checker.lock().sent);
    for call in sent.iter().filter(|call| harness.get(call.kind, &call.name).is_some()) {
        assert!(harness.handle(call).is_err(), "late write: {call} was accepted a second time");
    }
}

async fn check_missed_event_is_noticed(harness: &Harness) {
    harness.expire_next_watch.store(true, Ordering::Relaxed);
    harness.write(Verb::Delete, SERVICE, BOOTSTRAP, json!({}));
    let deadline = harness.world.now() + NOTICE_LIMIT;
    while harness.get(SERVICE, BOOTSTRAP).is_none() {
        assert!(
            harness.world.now() < deadline,
            "missed event: the deleted Service {BOOTSTRAP} was not recreated"
        );
        harness.pause(500..1000).await;
    }
}

fn disturb(harness: &Harness, desired: &mut DesiredSpec) {
    let pods = harness.all(POD);
    let at = harness.world.now().since_origin();
    let call = match harness.draw(0..10) {
        0 if !pods.is_empty() => {
            let pod = harness.choose(&pods);
            Call::new(Verb::Evict, POD, name(&pod), json!({"metadata": {"name": name(&pod)}}))
        }
        1 => Call::new(Verb::Delete, SERVICE, BOOTSTRAP, json!({})),
        _ => {
            desired.change(harness);
            tracing::info!(?at, ?desired);
            return desired.apply(harness);
        }
    };
    let is_done = harness.handle(&call).is_ok();
    tracing::info!(?at, is_done, "a user requested {call}");
}

/// Follows `docs/operations/replace-a-volume.md`.
fn lose_volume(harness: &Harness, desired: &DesiredSpec) {
    let pod = format!("{NAME}-nodes-{}", harness.draw(0..3));
    let volume = render::volume_name(harness.draw(0..desired.volume_count.into()) as u8);
    tracing::info!(at = ?harness.world.now().since_origin(), pod, volume, "a volume is lost");
    harness.checker.lock().round.reason_count += 1;
    harness.write(Verb::Delete, PVC, &format!("{volume}-{pod}"), json!({}));
    harness.write(Verb::Delete, POD, &pod, json!({}));
}

/// Stops the faults after a random time, and waits until the cluster has converged and the operator has stopped writing.
pub async fn settle(harness: &Harness, desired: &mut DesiredSpec, client: &Client<SimEnv>) {
    desired.unblock();
    desired.apply(harness);
    for _ in 0..harness.draw(0..60) {
        if invariants::check_converged(harness, desired, client).await.is_ok() {
            break;
        }
        harness.pause(1000..3000).await;
    }

    harness.injects_faults.store(false, Ordering::Relaxed);
    let began = harness.world.now();
    let mut good_since = harness.world.now();
    tracing::info!(at = ?began.since_origin(), "stopped injecting faults");

    while harness.world.now() < good_since + QUIET {
        harness.pause(1000..3000).await;
        desired.apply(harness);
        let unmet =
            invariants::check_converged(harness, desired, client).await.err().map(|error| error.to_string());
        let written = harness.checker.lock().round.written.take();
        if let Some(what) = unmet.or(written) {
            good_since = harness.world.now();
            assert!(good_since < began + SETTLE_LIMIT, "the cluster did not converge: {what}");
        }
    }

    harness.checker.lock().round = Round::default();
}

async fn write(harness: Arc<Harness>, client: Client<SimEnv>, acknowledged: Acknowledged) {
    let producer = Producer::new(client, ProducerConfig::default());
    for number in 0.. {
        harness.pause(100..2000).await;
        let value = Bytes::from(number.to_string());
        let record = ProducerRecord {
            topic: ORDERS.to_owned(),
            partition: Some(PartitionIndex(number % ORDERS_PARTITION_COUNT)),
            value: Some(value.clone()),
            ..ProducerRecord::default()
        };

        if let Ok(delivery) = producer.send(record).await
            && let Ok(delivered) = delivery.wait().await
        {
            let Some(offset) = delivered.offset else { continue };
            let before = acknowledged.lock().insert((delivered.partition, offset), value);
            assert!(before.is_none(), "lost record {before:?}: its offset was assigned again");
            harness.count("records");
        }
    }
}

/// Invariant: every acknowledged record is at its offset.
async fn read(harness: &Harness, client: Client<SimEnv>, acknowledged: &Acknowledged) {
    let mut missing = acknowledged.lock().clone();
    assert!(!missing.is_empty(), "no record was acknowledged");
    let start = |index| (TopicPartition::new(ORDERS, PartitionIndex(index)), StartAt::Offset(Offset(0)));
    let mut consumer =
        Consumer::for_partitions(client, ConsumerConfig::default(), (0..ORDERS_PARTITION_COUNT).map(start));
    let deadline = harness.world.now() + QUIET;

    while let Some(first) = missing.first_key_value() {
        assert!(harness.world.now() < deadline, "lost record: {first:?}");
        for fetched in consumer.poll(Duration::from_secs(1)).await.expect("ready brokers").partitions {
            for record in fetched.records().map(|record| record.expect("a valid batch")) {
                let written = missing.remove(&(fetched.partition.clone(), record.offset));
                assert!(written.is_none() || written == record.value, "changed record: {written:?}");
            }
        }
    }
}
