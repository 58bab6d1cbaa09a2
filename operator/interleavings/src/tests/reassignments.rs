//! Reassignments between brokers or volumes that users pause, hold for approval or reverse.

use std::sync::Arc;

use client::{Producer, ProducerConfig, ProducerRecord};
use model::{NodeId, PartitionIndex, TopicPartition};
use serde_json::json;
use sim::Host;

use super::{change, has_replicas, readiness_after_a_minute, scenario, scenario_with, status};
use crate::api_server::NAMESPACE;
use crate::call::{CLUSTER, PVC, Verb};
use crate::desired::{DesiredSpec, NAME, ORDERS, ORDERS_PARTITION_COUNT};
use crate::harness::Harness;
use crate::object::text;
use crate::run::{client, settle, with_operator};

const MEBIBYTE: usize = 1 << 20;

async fn wait_for_planned_reassignments(harness: &Harness) {
    while status(harness)["plan"]["moves"]["partitions"].as_u64() < Some(1) {
        harness.change().await;
    }
}

/// Produces `size_bytes` to each partition.
pub(super) async fn fill(harness: &Harness, size_bytes: usize) {
    const RECORD_BYTES: usize = 256 << 10;
    let producer = Producer::new(client(harness), ProducerConfig::default());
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

/// Runs a scenario that starts while broker 10 copies the first of three partitions, each of which takes half a minute.
fn while_copying(body: impl AsyncFnOnce(&Arc<Harness>, DesiredSpec) + Send + 'static) {
    scenario(0, async |harness, mut desired| {
        fill(harness, 32 * MEBIBYTE).await;
        change(harness, json!({"rebalance": {"bytesPerSecond": "1Mi"}}));
        desired.more_brokers = 1;
        desired.apply(harness);
        with_operator(harness, async {
            while !has_replicas(harness, 10) {
                harness.pause(100..200).await;
            }
            body(harness, desired).await;
        })
        .await;
    });
}

/// The number of partitions that have broker 10 in their ISR.
fn in_sync_count(harness: &Harness) -> usize {
    harness
        .metadata()
        .topics
        .partitions()
        .filter(|(.., partition)| partition.isr.contains(&NodeId(10)))
        .count()
}

/// Runs a scenario in which all replicas of broker 0 are on the first of its two volumes.
fn with_unbalanced_volumes(body: impl AsyncFnOnce(&Arc<Harness>, DesiredSpec) + Send + 'static) {
    scenario_with(
        |_, desired| desired.volume_count = 2,
        async |harness, desired| {
            let client = client(harness);
            let ids = [NodeId(0)];
            let first = client.describe_log_dirs(&ids).await.remove(0).1.unwrap().remove(0).path;
            let all =
                (0..ORDERS_PARTITION_COUNT).map(|index| TopicPartition::new(ORDERS, PartitionIndex(index)));
            client
                .alter_replica_log_dirs(ids[0], &all.map(|index| (index, first.clone())).collect())
                .await
                .unwrap();
            fill(harness, 2 * MEBIBYTE).await;
            harness.pause(5_000..5_001).await;
            assert_eq!(replicas_per_volume(harness).await, [4, 0]);
            body(harness, desired).await;
        },
    );
}

/// How many replicas each volume of broker 0 has.
async fn replicas_per_volume(harness: &Harness) -> Vec<usize> {
    let dirs = client(harness).describe_log_dirs(&[NodeId(0)]).await.remove(0).1.unwrap();
    dirs.iter().map(|dir| dir.replicas.len()).collect()
}

#[test]
fn reassignments_wait_while_paused_and_are_dropped_when_no_longer_needed() {
    scenario(1, async |harness, mut desired| {
        desired.more_brokers = 0;
        desired.apply(harness);
        with_operator(harness, wait_for_planned_reassignments(harness)).await;

        let assignments = || {
            harness.metadata().topics.partitions().map(|(.., one)| one.replicas.clone()).collect::<Vec<_>>()
        };
        let before = assignments();
        desired.is_paused = true;
        desired.apply(harness);
        with_operator(harness, harness.pause(60_000..60_001)).await;

        let moves = &status(harness)["plan"]["moves"];
        assert!(assignments() == before && text(&moves["names"][0]).starts_with("orders-"), "{moves}");
        desired.more_brokers = 1;
        with_operator(harness, settle(harness, &mut desired, &client(harness))).await;
        assert_eq!(assignments(), before);
    });
}

/// Regression: a killed operator's last status write, which reported no reassignments, arrived after its successor had
/// started some. The successor was killed too, and its throttle was never removed.
#[test]
fn an_operator_writes_a_status_before_it_reassigns() {
    scenario(0, async |harness, mut desired| {
        desired.more_brokers = 1;
        desired.apply(harness);
        with_operator(harness, wait_for_planned_reassignments(harness)).await;
        *harness.forbids.lock() = |call| call.verb == Verb::MergeStatus;
        with_operator(harness, harness.pause(20_000..20_001)).await;
        assert!(!has_replicas(harness, 10));
        *harness.forbids.lock() = |_| false;
        with_operator(harness, settle(harness, &mut desired, &client(harness))).await;
    });
}

#[test]
fn a_pause_finishes_the_running_reassignment_and_starts_no_other() {
    while_copying(async |harness, mut desired| {
        desired.is_paused = true;
        desired.apply(harness);
        assert_eq!(in_sync_count(harness), 0);
        harness.pause(180_000..180_001).await;
        assert_eq!(in_sync_count(harness), 1);
        settle(harness, &mut desired, &client(harness)).await;
        assert_eq!(in_sync_count(harness), 3);
    });
}

#[test]
fn a_reassignment_to_a_removed_broker_is_reverted() {
    while_copying(async |harness, mut desired| {
        desired.more_brokers = 0;
        desired.apply(harness);
        while has_replicas(harness, 10) {
            assert_eq!(in_sync_count(harness), 0);
            harness.pause(100..200).await;
        }
        settle(harness, &mut desired, &client(harness)).await;
    });
}

#[test]
fn moves_between_volumes_wait_for_the_end_of_a_pause_and_for_approval() {
    with_unbalanced_volumes(async |harness, mut desired| {
        change(harness, json!({"rebalance": {"mode": "Always"}, "changes": {"mode": "Approve"}}));
        for (is_paused, reason) in [(true, "Paused"), (false, "WaitingForApproval")] {
            change(harness, json!({"paused": is_paused}));
            assert_eq!(readiness_after_a_minute(harness).await["reason"], reason);
            assert_eq!(status(harness)["plan"]["moves"]["partitions"], 2);
            assert_eq!(replicas_per_volume(harness).await, [4, 0]);
        }
        let approval = json!({"ottla.dev/approved-plan": status(harness)["plan"]["hash"]});
        harness.write(Verb::Merge, CLUSTER, NAME, json!({"metadata": {"annotations": approval}}));
        with_operator(harness, settle(harness, &mut desired, &client(harness))).await;
        assert_eq!(replicas_per_volume(harness).await, [2, 2]);
    });
}

/// Regression: a removed node was found only by its first PVC, so its second PVC and its StatefulSet were never deleted.
#[test]
fn a_node_is_fully_removed_after_its_first_pvc_was_deleted() {
    scenario_with(
        |_, desired| {
            desired.more_brokers = 1;
            desired.volume_count = 2;
        },
        async |harness, mut desired| {
            *harness.forbids.lock() = |call| (call.verb, call.kind) == (Verb::Delete, PVC);
            desired.more_brokers = 0;
            desired.apply(harness);
            assert_eq!(readiness_after_a_minute(harness).await["reason"], "Refused");
            harness.write(Verb::Delete, PVC, "data-demo-more-10", json!({}));
            *harness.forbids.lock() = |_| false;
            with_operator(harness, settle(harness, &mut desired, &client(harness))).await;
        },
    );
}

/// Leaves broker 0 too little free disk space for another partition.
fn limit_disk_space(harness: &Harness) -> Host {
    let host = harness.world.host(&format!("{NAME}-nodes-0.{NAME}-pods.{NAMESPACE}.svc"));
    host.set_disk_capacity(host.disk_used_bytes() + MEBIBYTE as u64);
    host
}

/// Regression: the broker aborted each such move and the operator retried every second, while the status reported
/// progress.
#[test]
fn a_volume_too_full_for_its_share_is_reported() {
    with_unbalanced_volumes(async |harness, mut desired| {
        let host = limit_disk_space(harness);
        change(harness, json!({"rebalance": {"mode": "Always"}}));
        let ready = readiness_after_a_minute(harness).await;
        assert!(ready["reason"] == "VolumeFull" && text(&ready["message"]).contains("broker 0"), "{ready}");
        host.set_disk_capacity(1 << 30);
        with_operator(harness, settle(harness, &mut desired, &client(harness))).await;
        assert_eq!(replicas_per_volume(harness).await, [2, 2]);
    });
}

#[test]
fn a_full_volume_blocks_neither_throttle_removal_nor_scale_down() {
    with_unbalanced_volumes(async |harness, mut desired| {
        change(harness, json!({"rebalance": {"mode": "Off"}}));
        desired.more_brokers = 1;
        desired.apply(harness);
        readiness_after_a_minute(harness).await;
        let target = [0, 1, 10].map(NodeId).to_vec();
        let targets = [(TopicPartition::new(ORDERS, PartitionIndex(0)), Some(target))].into();
        client(harness).alter_partition_reassignments(&targets, false).await;
        harness.pause(10_000..10_001).await;
        assert_eq!(in_sync_count(harness), 1);

        limit_disk_space(harness);
        change(harness, json!({"rebalance": {"mode": "OnScale"}}));
        desired.more_brokers = 0;
        desired.apply(harness);
        assert_eq!(readiness_after_a_minute(harness).await["reason"], "VolumeFull");
        assert!(harness.get(PVC, "data-demo-more-10").is_none());
        let configs = &harness.metadata().configs;
        assert!(!configs.values().flat_map(|config| config.keys()).any(|key| key.contains("throttled")));
    });
}
