//! Who loses and gains access.

use crate::repository::shop;

const ACLS: &str = "spec/authorization/acls";

#[test]
fn a_permission_is_lost_unless_another_acl_has_it() {
    let old = shop();
    let second = |rule| old.set("billing", "spec/authorization/acls/1", rule);
    old.expect(
        &old.without_item("billing", ACLS, 1),
        &["access user CN=billing (shop/main) loses Read on topic payments"],
    );
    old.expect(&old.set("billing", "spec/authorization/acls/0/operations", "[Read]"), &["safe …keeps"]);

    let prefixed =
        second("{resource: {type: topic, name: payments, patternType: prefix}, operations: [Read]}");
    old.expect(&prefixed, &["safe …keeps", "safe …gains"]);
    prefixed.expect(&old, &["access …loses Read on topics that start with payments", "safe"]);

    old.expect(
        &second("{resource: {type: topic, name: '*'}, operations: [All]}"),
        &["access …every topic", "safe"],
    );
    old.expect(
        &old.set("billing", "spec/authorization/acls/1/type", "deny"),
        &["access …is denied", "access …loses"],
    );
    old.expect(
        &old.set("billing", "spec/authorization/acls/1/host", "10.0.0.1"),
        &["access …loses", "safe …from 10.0.0.1"],
    );
}

#[test]
fn a_narrowed_grant_names_the_users() {
    let old = shop();
    old.expect(
        &old.set("main", "spec/userNamespaces/0/prefixes", "[store.]"),
        &["refused user store.app", "access cluster", "access user store.app …loses Read, Write"],
    );
    old.expect(
        &old.set("main", "spec/userNamespaces", "null"),
        &["refused user store.app", "access cluster", "access user store.app …no longer granted"],
    );
}

#[test]
fn a_removed_listener_names_the_users() {
    let old = shop().only(&["main", "billing"]).set("main", "spec/schemaRegistry", "null");
    old.expect(
        &old.without_item("main", "spec/listeners", 1),
        &["refused user", "access …users who lose access: CN=billing", "disruptive", "disruptive"],
    );
    old.expect(
        &old.set("main", "spec/authorization/enforce", "false"),
        &["access …everything", "disruptive", "disruptive"],
    );
    old.expect(
        &old.set("main", "spec/authorization/superUsers", "[root]"),
        &["access …[root]", "disruptive", "disruptive"],
    );
}

#[test]
fn the_limits_of_a_tenant_refuse_only_new_users() {
    let limited = shop().set("main", "spec/userNamespaces/0/maxUsers", "1");
    shop().expect(&limited, &["safe"]);

    let another = limited.with("KafkaUser", "store.a", "{cluster: main, clusterNamespace: shop}");
    limited
        .expect(&another.set("store.a", "metadata/namespace", "store"), &["refused user store.a …maxUsers"]);
}

#[test]
fn a_grant_of_all_topics_or_for_links_is_access() {
    let old = shop();
    old.expect(&old.set("main", "spec/topicNamespaces", "[other]"), &["access"]);
    old.expect(
        &old.set("main", "spec/mirrorNamespaces", "[{namespace: other, access: [Read], prefixes: [o]}]"),
        &["access"],
    );
}
