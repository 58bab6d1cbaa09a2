//! The zones of clients and of leaders, and the bucket transport.

use std::collections::BTreeSet;
use std::sync::Arc;

use client::ConfigResource;
use model::NodeId;
use model::zones::{CLIENT_ZONES_KEY, LEADER_ZONE_KEY, TRANSPORT_KEY};
use serde_json::json;

use super::racks::in_racks;
use super::reassignments::fill;
use super::{change, readiness_after_a_minute, scenario_with, status};
use crate::call::{SECRET, TOPIC, Verb};
use crate::desired::ORDERS;
use crate::harness::Harness;
use crate::run::{client, settle, with_operator};

/// The table that the brokers have after the operator has run for two minutes.
async fn table(harness: &Arc<Harness>) -> Option<String> {
    with_operator(harness, harness.pause(120_000..120_001)).await;
    let described = client(harness).describe_configs(&[ConfigResource::broker(None)], None, false).await;
    let mut entries = described.into_iter().flat_map(|(_, entries)| entries.unwrap());
    entries.find(|entry| entry.name == CLIENT_ZONES_KEY)?.value
}

#[test]
fn the_table_follows_the_nodes_until_it_is_switched_off() {
    scenario_with(in_racks(0, 3), async |harness, mut desired| {
        assert_eq!(table(harness).await, None);

        change(harness, json!({"rack": {"clientZones": {}}}));
        let first = table(harness).await.unwrap();
        assert!(first.contains("2=172.16.2.0/24") && !first.contains("172.16.10."), "{first}");

        desired.more_brokers = 1;
        desired.apply(harness);
        assert!(table(harness).await.unwrap().contains("172.16.10.0/24"));

        change(harness, json!({"rack": {"clientZones": null}}));
        assert_eq!(table(harness).await, None);
    });
}

#[test]
fn balancing_and_restarts_leave_the_leaders_in_their_zone() {
    // Brokers 1 and 10 are in rack 1.
    scenario_with(in_racks(1, 3), async |harness, mut desired| {
        harness.write(Verb::Merge, TOPIC, ORDERS, json!({"spec": {"config": {LEADER_ZONE_KEY: "1"}}}));
        change(harness, json!({"rebalance": {"mode": "Always"}}));
        desired.restart += 1;
        with_operator(harness, settle(harness, &mut desired, &client(harness))).await;
        with_operator(harness, harness.pause(400_000..400_001)).await;

        let metadata = harness.metadata();
        let leaders = metadata.topic(ORDERS).unwrap().partitions.values().map(|it| it.leader);
        assert_eq!(BTreeSet::from_iter(leaders), [NodeId(1), NodeId(10)].into());
        assert!(status(harness)["plan"].is_null(), "{}", status(harness));
    });
}

#[test]
fn one_field_and_one_topic_config_send_records_through_the_bucket() {
    const PACKS: &str = "s3://packs";

    scenario_with(in_racks(0, 3), async |harness, mut desired| {
        let keys = json!({"AWS_ACCESS_KEY_ID": "a2V5", "AWS_SECRET_ACCESS_KEY": "c2VjcmV0"});
        harness.create(SECRET, "bucket", json!({"data": keys}));
        let storage = json!({"url": "s3://records", "credentials": {"secretName": "bucket"}});
        change(harness, json!({"remoteStorage": storage, "bucketTransport": {"url": PACKS}}));
        harness.write(Verb::Merge, TOPIC, ORDERS, json!({"spec": {"config": {TRANSPORT_KEY: "bucket"}}}));
        // The checker counts the restarts that it knows a reason for.
        desired.restart += 1;
        with_operator(harness, settle(harness, &mut desired, &client(harness))).await;
        assert_eq!(readiness_after_a_minute(harness).await["status"], "True");

        let count_before = harness.store(PACKS).request_count();
        fill(harness, 256 << 10).await;
        // Each of four records is written once, and read in two zones.
        assert!(harness.store(PACKS).request_count() >= count_before + 12);
    });
}
