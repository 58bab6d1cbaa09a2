//! Changes of a cluster's spec.

use crate::repository::{Repository, shop};

fn cluster() -> Repository {
    shop().only(&["main"]).set("main", "spec/schemaRegistry", "null")
}

#[test]
fn another_spelling_is_no_change() {
    let new = shop()
        .set("main", "spec/pools/0/storage/size", "1024Mi")
        .set("main", "spec/pools/0/resources/limits/memory", "1024Mi")
        .set("main", "spec/pools/0/roles", "[controller, broker]")
        .set("main", "spec/config/num.partitions", "'3'")
        .set("main", "spec/durability", "Replication")
        .set("main", "spec/networkPolicy", "{enabled: true}")
        .set("orders", "spec/config/retention.ms", "'02592000000'")
        .set("orders", "spec/topicName", "orders")
        .set("orders", "spec/deletionPolicy", "Retain")
        .set("billing", "spec/authorization/acls/0/operations", "[Describe, Read]")
        .set("billing", "spec/authorization/acls/0/host", "'*'");
    shop().expect(&new, &[]);
}

#[test]
fn restarts_are_named_by_pool_with_their_cause() {
    let old = cluster();
    let larger = old.set("main", "spec/pools/0/resources/limits/memory", "2Gi");
    old.expect(
        &larger,
        &["disruptive cluster shop/main 3 pods of the pool nodes restart: resources changed"],
    );
    assert_eq!(old.plan(&larger).changes[0].pods, ["main-nodes-0", "main-nodes-1", "main-nodes-2"]);

    old.expect(&old.set("main", "spec/fencedBroker", "11"), &["disruptive …pod main-extra-11 …fenced"]);
    old.expect(
        &old.set("main", "spec/config/num.partitions", "4"),
        &["disruptive …nodes", "disruptive …extra"],
    );
    old.expect(&larger.set("main", "spec/changes/mode", "Approve"), &["disruptive …after approval", "safe"]);

    let requested = shop().set("main", "metadata/annotations", "{ottla.dev/restart: '1'}");
    shop().expect(&requested, &["disruptive …nodes", "disruptive …extra", "disruptive …schema registry"]);
    requested.expect(&shop(), &["safe"]);
}

#[test]
fn a_dynamic_key_restarts_pods_only_when_it_is_removed() {
    let with_key = cluster().set("main", "spec/config/max.connections", "500");
    cluster().expect(&with_key, &["disruptive …max.connections unset -> 500: clients beyond"]);
    with_key.expect(&cluster(), &["disruptive …nodes", "disruptive …extra"]);
}

#[test]
fn pools_and_volumes() {
    let old = cluster();
    let one_pool = old.without_item("main", "spec/pools", 1);
    old.expect(&one_pool, &["disruptive …pool extra is removed"]);
    old.expect(&old.set("main", "spec/pools/0/storage/size", "500Mi"), &["refused …cannot shrink"]);
    old.expect(&old.set("main", "spec/state", "Stopped"), &["disruptive …neither read nor write"]);

    let with_topic = one_pool.with("KafkaTopic", "wide", "{cluster: main}");
    let one_node = with_topic.set("main", "spec/pools/0/replicas", "1");
    with_topic.expect(
        &one_node,
        &[
            "data-loss …min.insync.replicas 2 (default) -> 1",
            "disruptive …loses 2 of 3",
            "disruptive …main-nodes-0",
            "unknown …too few",
        ],
    );

    let with_status = with_topic.set("wide", "status", "{topicId: t, replicas: 3}");
    with_status.expect(
        &one_node,
        &["refused …too few for the replicas of wide", "data-loss", "disruptive", "disruptive"],
    );
}

#[test]
fn features_and_the_bucket() {
    let old = cluster().set(
        "main",
        "spec/remoteStorage",
        "{url: 's3://bucket/main', credentials: {secretName: s3}, backup: true}",
    );
    old.expect(&old.set("main", "spec/features", "{share.version: 2}"), &["irreversible"]);
    old.expect(&old.set("main", "spec/restore", "{ifBackupExists: true}"), &["safe …only a new cluster"]);
    old.expect(
        &old.set("main", "spec/remoteStorage/url", "s3://bucket/other"),
        &["refused …movedFrom", "unknown"],
    );

    let holding = |seconds| old.set("main", "spec/remoteStorage/retentionHoldSeconds", seconds);
    old.expect(&holding("86400"), &["data-loss …retention holds unlimited -> 1 d"]);
    holding("86400").expect(&holding("3600"), &["data-loss …retention holds 1 d -> 1 h"]);
    holding("3600").expect(&holding("86400"), &["safe"]);
    holding("3600").expect(&old, &["safe"]);

    let weekly = |count| old.set("main", "spec/config/ottla.remote.backup.keep.weekly", count);
    weekly("8").expect(&weekly("1"), &["data-loss …recovery points are deleted"]);
}

#[test]
fn only_a_new_external_listener_needs_a_login_or_consent() {
    let old = cluster();
    let anonymous = old.set("main", "spec/listeners/1/authentication", "null");
    let refusals = |old: &Repository, new: &Repository| {
        let changes = old.plan(new).changes;
        changes.iter().filter(|change| change.message.contains("confirm that with allowAnonymous")).count()
    };

    assert_eq!(refusals(&old, &anonymous), 1);
    assert_eq!(refusals(&old.without("main"), &anonymous), 1);
    assert_eq!(refusals(&anonymous, &anonymous.set("main", "spec/listeners/1/port", "9099")), 0);

    let confirmed = anonymous.set("main", "spec/listeners/1/allowAnonymous", "true");
    assert_eq!(refusals(&old, &confirmed), 0);
    anonymous.expect(&confirmed, &["access …allowAnonymous"]);
}

#[test]
fn a_narrower_network_policy_is_said_to_need_an_approval() {
    let old = cluster();
    let limited = old.set("main", "spec/listeners/0/networkPolicyPeers", "[{podSelector: {}}]");
    old.expect(&limited, &["access …after an approval …admits only namespace shop", "access"]);
    limited.expect(&old, &["access …networkPolicyPeers"]);
}
