//! Partitions that move between brokers, or between the volumes of one, while people hold them back or change their minds.

use std::sync::Arc;

use client::{Producer, ProducerConfig, ProducerRecord};
use model::{NodeId, PartitionIndex, TopicPartition};
use serde_json::json;
use sim::Host;

use super::{change, has_replicas, said_after_a_minute, stage, stage_with, status};
use crate::api_server::NAMESPACE;
use crate::call::{CLAIM, CLUSTER, Verb};
use crate::harness::Lab;
use crate::object::text;
use crate::run::{client, operated, settle};
use crate::desired::{NAME, ORDERS, ORDERS_PARTITION_COUNT, Wish};

const MEBIBYTE: usize = 1 << 20;

async fn moves_are_told(lab: &Lab) {
    while status(lab)["plan"]["moves"]["partitions"].as_u64() < Some(1) {
        lab.change().await;
    }
}

/// Writes so much to each partition.
async fn fill(lab: &Lab, size_bytes: usize) {
    const RECORD_BYTES: usize = 256 << 10;
    let producer = Producer::new(client(lab), ProducerConfig::default());
    for partition in (0..ORDERS_PARTITION_COUNT).flat_map(|index| vec![index; size_bytes / RECORD_BYTES]) {
        let record = ProducerRecord {
            topic: ORDERS.to_owned(),
            partition: Some(PartitionIndex(partition)),
            value: Some(vec![0; RECORD_BYTES].into()),
            ..ProducerRecord::default()
        };
        producer.send(record).await.unwrap().wait().await.unwrap();
    }
}

/// Plays a scene that begins while broker 10 copies the first of three partitions, each of which takes it half a minute.
fn while_copying(scene: impl AsyncFnOnce(&Arc<Lab>, Wish) + Send + 'static) {
    stage(0, async |lab, mut wish| {
        fill(lab, 32 * MEBIBYTE).await;
        change(lab, json!({"rebalance": {"bytesPerSecond": "1Mi"}}));
        wish.more_brokers = 1;
        wish.apply(lab);
        operated(lab, async {
            while !has_replicas(lab, 10) {
                lab.pause(100..200).await;
            }
            scene(lab, wish).await;
        })
        .await;
    });
}

/// How many partitions have arrived at broker 10.
fn arrived_count(lab: &Lab) -> usize {
    lab.metadata().topics.partitions().filter(|(.., partition)| partition.isr.contains(&NodeId(10))).count()
}

/// Plays a scene in which all partitions of broker 0 are on the first of its two volumes.
fn lopsided(scene: impl AsyncFnOnce(&Arc<Lab>, Wish) + Send + 'static) {
    stage_with(
        |_, wish| wish.volume_count = 2,
        async |lab, wish| {
            let (client, ids) = (client(lab), [NodeId(0)]);
            let first = client.describe_log_dirs(&ids).await.remove(0).1.unwrap().remove(0).path;
            let all = (0..ORDERS_PARTITION_COUNT).map(|at| TopicPartition::new(ORDERS, PartitionIndex(at)));
            client
                .alter_replica_log_dirs(ids[0], &all.map(|at| (at, first.clone())).collect())
                .await
                .unwrap();
            fill(lab, 2 * MEBIBYTE).await;
            lab.pause(5_000..5_001).await;
            assert_eq!(shares(lab).await, [4, 0]);
            scene(lab, wish).await;
        },
    );
}

/// How many replicas each volume of broker 0 has.
async fn shares(lab: &Lab) -> Vec<usize> {
    let dirs = client(lab).describe_log_dirs(&[NodeId(0)]).await.remove(0).1.unwrap();
    dirs.iter().map(|dir| dir.replicas.len()).collect()
}

#[test]
fn moves_wait_while_the_cluster_is_paused_and_are_given_up_with_their_reason() {
    stage(1, async |lab, mut wish| {
        wish.more_brokers = 0;
        wish.apply(lab);
        operated(lab, moves_are_told(lab)).await;
        let places =
            || lab.metadata().topics.partitions().map(|(.., one)| one.replicas.clone()).collect::<Vec<_>>();
        let before = places();
        wish.is_paused = true;
        wish.apply(lab);
        operated(lab, lab.pause(60_000..60_001)).await;
        let moves = &status(lab)["plan"]["moves"];
        assert!(places() == before && text(&moves["names"][0]).starts_with("orders-"), "{moves}");
        wish.more_brokers = 1;
        operated(lab, settle(lab, &mut wish, &client(lab))).await;
        assert_eq!(places(), before);
    });
}

/// The last status of a dead operator, which said that nothing moves any more, arrived when the next one had begun to move
/// partitions. That one died too, and nobody removed its throttle.
#[test]
fn an_operator_moves_nothing_before_a_status_of_its_own() {
    stage(0, async |lab, mut wish| {
        wish.more_brokers = 1;
        wish.apply(lab);
        operated(lab, moves_are_told(lab)).await;
        *lab.forbids.lock() = |call| call.verb == Verb::MergeStatus;
        operated(lab, lab.pause(20_000..20_001)).await;
        assert!(!has_replicas(lab, 10));
        *lab.forbids.lock() = |_| false;
        operated(lab, settle(lab, &mut wish, &client(lab))).await;
    });
}

#[test]
fn a_partition_on_its_way_arrives_during_a_pause_and_no_other_sets_out() {
    while_copying(async |lab, mut wish| {
        wish.is_paused = true;
        wish.apply(lab);
        assert_eq!(arrived_count(lab), 0);
        lab.pause(180_000..180_001).await;
        assert_eq!(arrived_count(lab), 1);
        settle(lab, &mut wish, &client(lab)).await;
        assert_eq!(arrived_count(lab), 3);
    });
}

#[test]
fn a_partition_on_its_way_to_a_broker_that_is_not_wanted_any_more_turns_around() {
    while_copying(async |lab, mut wish| {
        wish.more_brokers = 0;
        wish.apply(lab);
        while has_replicas(lab, 10) {
            assert_eq!(arrived_count(lab), 0);
            lab.pause(100..200).await;
        }
        settle(lab, &mut wish, &client(lab)).await;
    });
}

#[test]
fn moves_between_volumes_wait_for_the_end_of_a_pause_and_for_approval() {
    lopsided(async |lab, mut wish| {
        change(lab, json!({"rebalance": {"mode": "Always"}, "changes": {"mode": "Approve"}}));
        for (is_paused, reason) in [(true, "Paused"), (false, "WaitingForApproval")] {
            change(lab, json!({"paused": is_paused}));
            assert_eq!(said_after_a_minute(lab).await["reason"], reason);
            assert_eq!(status(lab)["plan"]["moves"]["partitions"], 2);
            assert_eq!(shares(lab).await, [4, 0]);
        }
        let approval = json!({"ottla.dev/approved-plan": status(lab)["plan"]["hash"]});
        lab.write(Verb::Merge, CLUSTER, NAME, json!({"metadata": {"annotations": approval}}));
        operated(lab, settle(lab, &mut wish, &client(lab))).await;
        assert_eq!(shares(lab).await, [2, 2]);
    });
}

/// An ended node was found by its first claim alone: the second one stayed for ever, and so did its pool's StatefulSet.
#[test]
fn nothing_is_left_of_a_node_whose_first_claim_has_gone_before() {
    stage_with(
        |_, wish| (wish.more_brokers, wish.volume_count) = (1, 2),
        async |lab, mut wish| {
            *lab.forbids.lock() = |call| (call.verb, call.kind) == (Verb::Delete, CLAIM);
            wish.more_brokers = 0;
            wish.apply(lab);
            assert_eq!(said_after_a_minute(lab).await["reason"], "Refused");
            lab.write(Verb::Delete, CLAIM, "data-demo-more-10", json!({}));
            *lab.forbids.lock() = |_| false;
            operated(lab, settle(lab, &mut wish, &client(lab))).await;
        },
    );
}

/// Leaves the disk of broker 0 no room for another partition.
fn cramp(lab: &Lab) -> Host {
    let host = lab.world.host(&format!("{NAME}-nodes-0.{NAME}-pods.{NAMESPACE}.svc"));
    host.set_disk_capacity(host.disk_used_bytes() + MEBIBYTE as u64);
    host
}

/// The broker gave each such move up, and was asked again every second, while the status said that partitions move.
#[test]
fn a_volume_without_room_for_its_share_is_named() {
    lopsided(async |lab, mut wish| {
        let host = cramp(lab);
        change(lab, json!({"rebalance": {"mode": "Always"}}));
        let said = said_after_a_minute(lab).await;
        assert!(said["reason"] == "VolumeFull" && text(&said["message"]).contains("broker 0"), "{said}");
        host.set_disk_capacity(1 << 30);
        operated(lab, settle(lab, &mut wish, &client(lab))).await;
        assert_eq!(shares(lab).await, [2, 2]);
    });
}

#[test]
fn a_volume_without_room_keeps_no_throttle_and_no_broker_from_going() {
    lopsided(async |lab, mut wish| {
        change(lab, json!({"rebalance": {"mode": "Off"}}));
        wish.more_brokers = 1;
        wish.apply(lab);
        said_after_a_minute(lab).await;
        let target = [0, 1, 10].map(NodeId).to_vec();
        let targets = [(TopicPartition::new(ORDERS, PartitionIndex(0)), Some(target))].into();
        client(lab).alter_partition_reassignments(&targets, false).await;
        lab.pause(10_000..10_001).await;
        assert_eq!(arrived_count(lab), 1);

        cramp(lab);
        change(lab, json!({"rebalance": {"mode": "OnScale"}}));
        wish.more_brokers = 0;
        wish.apply(lab);
        assert_eq!(said_after_a_minute(lab).await["reason"], "VolumeFull");
        assert!(lab.get(CLAIM, "data-demo-more-10").is_none());
        let configs = &lab.metadata().configs;
        assert!(!configs.values().flat_map(|config| config.keys()).any(|key| key.contains("throttled")));
    });
}
