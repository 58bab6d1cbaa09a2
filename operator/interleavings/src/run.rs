//! One seed: a cluster's life in rounds. In each, people change their minds and drain nodes while operators die; then all is
//! calm, and the cluster has to become what is wanted.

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
use crate::call::{CLAIM, Call, POD, SERVICE, Verb};
use crate::invariants::{self, Round};
use crate::harness::{self, Lab};
use crate::object::name;
use crate::desired::{BOOTSTRAP, NAME, ORDERS, ORDERS_PARTITION_COUNT, Wish};
use crate::{controllers, operator};

const ROUND_COUNT: usize = 3;
/// How long a cluster may take to become what is wanted.
const SETTLE_LIMIT: Duration = Duration::from_secs(240);
/// How long it has to stay so without a write; longer than any call is late.
const QUIET: Duration = Duration::from_secs(16);
/// How long an operator may take to notice something; it may have to wait for the lease first.
const NOTICE_LIMIT: Duration = Duration::from_secs(30);

/// The records that were acknowledged.
type Acknowledged = Arc<Mutex<BTreeMap<(TopicPartition, Offset), Bytes>>>;

/// Runs a lab to its end.
///
/// # Panics
/// With the first verdict.
pub fn run(lab: &Arc<Lab>) {
    controllers::start(lab);
    lab.world.block_on(operated(lab, live(lab)));
}

/// Does something while operators run; the last of them is killed then.
pub async fn operated(lab: &Arc<Lab>, work: impl Future<Output = ()>) {
    tokio::select! {
        biased;
        () = work => lab.world.host(operator::HOST).kill(),
        never = operator::run(lab) => match never {},
    }
}

/// A client of the cluster.
pub fn client(lab: &Lab) -> Client<SimEnv> {
    let bootstrap = (0..3).map(|id| format!("{NAME}-nodes-{id}.{NAME}-pods.{NAMESPACE}.svc:9092"));
    harness::client(&lab.env, bootstrap.collect())
}

async fn live(lab: &Arc<Lab>) {
    let client = client(lab);
    let (mut wish, acknowledged) = (Wish::draw(lab), Acknowledged::default());
    wish.volume_count = lab.choose(&[1, 1, 2]);
    wish.apply(lab);
    if lab.one_in(3) {
        // Before the cluster has formed.
        lab.pause(0..10_000).await;
        disturb(lab, &mut wish);
        lab.pause(0..10_000).await;
    }
    settle(lab, &mut wish, &client).await;
    lab.env.spawn("writer", write(Arc::clone(lab), client.clone(), Arc::clone(&acknowledged)));
    for _ in 0..ROUND_COUNT {
        lab.is_rough.store(true, Ordering::Relaxed);
        if lab.one_in(10) {
            lose_volume(lab, &wish);
        } else {
            for _ in 0..lab.draw(1..6) {
                disturb(lab, &mut wish);
                lab.pause(0..lab.choose(&[2_000, 20_000, 40_000])).await;
            }
        }
        settle(lab, &mut wish, &client).await;
    }
    read(lab, client, &acknowledged).await;
    a_change_that_a_watch_has_missed_is_found(lab).await;
    writes_that_come_late_change_nothing(lab);
}

/// Of the objects that there are: one that is gone would be made again.
fn writes_that_come_late_change_nothing(lab: &Lab) {
    let sent = std::mem::take(&mut lab.judge.lock().sent);
    for call in sent.iter().filter(|call| lab.get(call.kind, &call.name).is_some()) {
        assert!(lab.answer(call).is_err(), "late: {call} is taken a second time");
    }
}

async fn a_change_that_a_watch_has_missed_is_found(lab: &Lab) {
    lab.expires.store(true, Ordering::Relaxed);
    lab.write(Verb::Delete, SERVICE, BOOTSTRAP, json!({}));
    let deadline = lab.world.now() + NOTICE_LIMIT;
    while lab.get(SERVICE, BOOTSTRAP).is_none() {
        assert!(lab.world.now() < deadline, "missed: Service {BOOTSTRAP} was deleted");
        lab.pause(500..1000).await;
    }
}

fn disturb(lab: &Lab, wish: &mut Wish) {
    let (pods, at) = (lab.all(POD), lab.world.now().since_origin());
    let call = match lab.draw(0..10) {
        0 if !pods.is_empty() => {
            let pod = lab.choose(&pods);
            Call::new(Verb::Evict, POD, name(&pod), json!({"metadata": {"name": name(&pod)}}))
        }
        1 => Call::new(Verb::Delete, SERVICE, BOOTSTRAP, json!({})),
        _ => {
            wish.change(lab);
            tracing::info!(?at, ?wish);
            return wish.apply(lab);
        }
    };
    let is_done = lab.answer(&call).is_ok();
    tracing::info!(?at, is_done, "somebody asks for {call}");
}

/// As `docs/operations/replace-a-volume.md` says.
fn lose_volume(lab: &Lab, wish: &Wish) {
    let pod = format!("{NAME}-nodes-{}", lab.draw(0..3));
    let volume = render::volume_name(lab.draw(0..wish.volume_count.into()) as u8);
    tracing::info!(at = ?lab.world.now().since_origin(), pod, volume, "a volume is lost");
    lab.judge.lock().round.reason_count += 1;
    lab.write(Verb::Delete, CLAIM, &format!("{volume}-{pod}"), json!({}));
    lab.write(Verb::Delete, POD, &pod, json!({}));
}

/// Ends the faults sooner or later, and waits until the cluster is as wanted and the operator has nothing more to write.
pub async fn settle(lab: &Lab, wish: &mut Wish, client: &Client<SimEnv>) {
    wish.relent();
    wish.apply(lab);
    for _ in 0..lab.draw(0..60) {
        if invariants::is_as_wanted(lab, wish, client).await.is_ok() {
            break;
        }
        lab.pause(1000..3000).await;
    }
    lab.is_rough.store(false, Ordering::Relaxed);
    let (began, mut good_since) = (lab.world.now(), lab.world.now());
    tracing::info!(at = ?began.since_origin(), "all is calm");
    while lab.world.now() < good_since + QUIET {
        lab.pause(1000..3000).await;
        wish.apply(lab);
        let unmet = invariants::is_as_wanted(lab, wish, client).await.err().map(|error| error.to_string());
        let written = lab.judge.lock().round.written.take();
        if let Some(what) = unmet.or(written) {
            good_since = lab.world.now();
            assert!(good_since < began + SETTLE_LIMIT, "no end: {what}");
        }
    }
    lab.judge.lock().round = Round::default();
}

async fn write(lab: Arc<Lab>, client: Client<SimEnv>, acknowledged: Acknowledged) {
    let producer = Producer::new(client, ProducerConfig::default());
    for number in 0.. {
        lab.pause(100..2000).await;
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
            assert!(before.is_none(), "lost: record {before:?}, whose offset is given again");
            lab.count("records");
        }
    }
}

/// Goal: every record that was acknowledged is at its offset.
async fn read(lab: &Lab, client: Client<SimEnv>, acknowledged: &Acknowledged) {
    let mut missing = acknowledged.lock().clone();
    assert!(!missing.is_empty(), "no record was acknowledged");
    let start = |index| (TopicPartition::new(ORDERS, PartitionIndex(index)), StartAt::Offset(Offset(0)));
    let mut consumer =
        Consumer::of_partitions(client, ConsumerConfig::default(), (0..ORDERS_PARTITION_COUNT).map(start));
    let deadline = lab.world.now() + QUIET;
    while let Some(first) = missing.first_key_value() {
        assert!(lab.world.now() < deadline, "lost: {first:?}");
        for fetched in consumer.poll(Duration::from_secs(1)).await.expect("brokers that serve").partitions {
            for record in fetched.records().map(|record| record.expect("a sound batch")) {
                let written = missing.remove(&(fetched.partition.clone(), record.offset));
                assert!(written.is_none() || written == record.value, "changed: record {written:?}");
            }
        }
    }
}
