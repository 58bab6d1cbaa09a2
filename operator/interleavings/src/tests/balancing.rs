//! Balancing by load.

use std::collections::BTreeSet;
use std::time::Duration;

use client::{Consumer, ConsumerConfig, StartAt};
use model::{NodeId, Offset, PartitionIndex, TopicPartition};
use serde_json::json;

use super::reassignments::fill;
use super::{change, scenario, status};
use crate::call::{CLUSTER, Verb};
use crate::desired::{NAME, ORDERS, ORDERS_PARTITION_COUNT};
use crate::harness::Harness;
use crate::run::{client, with_operator};

fn orders(index: i32) -> TopicPartition {
    TopicPartition::new(ORDERS, PartitionIndex(index))
}

fn leaders(harness: &Harness) -> Vec<NodeId> {
    harness.metadata().topic(ORDERS).unwrap().partitions.values().map(|it| it.leader).collect()
}

#[test]
fn an_older_cluster_is_balanced_by_load_only_on_request() {
    scenario(0, async |harness, _| {
        assert!(status(harness)["balancing"].is_object());
        harness.write(Verb::MergeStatus, CLUSTER, NAME, json!({"status": {"balancing": null}}));
        // Each broker leads one whole topic.
        let client = client(harness);
        let led_by = |id: i32| Vec::from([id, id + 1, id + 2].map(|it| NodeId(it % 3)));
        let targets = (0..ORDERS_PARTITION_COUNT).map(|index| (orders(index), Some(led_by(0)))).collect();
        client
            .alter_partition_reassignments(&targets, false)
            .await
            .into_iter()
            .for_each(|(_, it)| it.unwrap());
        for id in 1..3 {
            let assignments = vec![led_by(id); ORDERS_PARTITION_COUNT as usize];
            let topic =
                client::CreateTopic { name: format!("other-{id}"), assignments, ..Default::default() };
            client.create_topics(&[topic], false).await.remove(0).1.unwrap();
        }
        gate::elect_preferred_leaders(&client).await.unwrap();
        change(harness, json!({"rebalance": {"mode": "Always"}}));
        with_operator(harness, harness.pause(20_000..20_001)).await;
        assert!(leaders(harness) == [NodeId(0); 4] && status(harness)["balancing"].is_null());

        change(harness, json!({"paused": true, "rebalance": {"strategy": "Load"}}));
        with_operator(harness, harness.pause(20_000..20_001)).await;
        let moves = &status(harness)["plan"]["moves"];
        assert!(
            moves["reasons"][0]["reason"] == "TopicLeaders" && moves["brokers"][2]["after"]["leaders"] == 4,
            "{moves}"
        );
        change(harness, json!({"paused": false}));
        with_operator(harness, harness.pause(20_000..20_001)).await;
        assert!(BTreeSet::from_iter(leaders(harness)).len() == 3 && status(harness)["plan"].is_null());
    });
}

#[test]
fn busy_leaders_are_separated_after_a_full_window() {
    scenario(0, async |harness, _| {
        fill(harness, 1 << 20).await;
        change(harness, json!({"rebalance": {"mode": "Always"}}));
        with_operator(harness, async {
            harness.pause(10_000..10_001).await;
            let client = client(harness);
            let began = harness.world.now();
            let before = leaders(harness);
            let busy = Vec::from_iter(
                (0..before.len()).filter(|it| before.iter().filter(|id| **id == before[*it]).count() == 2),
            );
            assert_eq!((busy.len(), &status(harness)["balancing"]["traffic"]), (2, &json!("Measuring")));

            let minutes = || harness.world.now().saturating_since(began).as_secs() / 60;
            while leaders(harness)[busy[0]] == leaders(harness)[busy[1]] {
                assert!(minutes() < 40, "{}", status(harness));
                let starts = busy.iter().map(|it| (orders(*it as i32), StartAt::Offset(Offset(0))));
                let mut consumer =
                    Consumer::for_partitions(client.clone(), ConsumerConfig::default(), starts);
                consumer.poll(Duration::from_secs(1)).await.unwrap();
                harness.pause(1000..1001).await;
            }

            assert!(minutes() >= 29 && status(harness)["balancing"]["traffic"] == "Measured");
        })
        .await;
    });
}
