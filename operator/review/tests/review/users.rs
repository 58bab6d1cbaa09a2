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
    old.expect(&prefixed, &["access …gains Read on topics that start with payments", "safe …keeps"]);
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

/// The messages of the lines with this reason.
fn messages(plan: &ottla_review::Plan, reason: &str) -> String {
    let changes = plan.changes.iter().filter(|change| change.reason == reason);
    Vec::from_iter(changes.map(|change| change.message.as_str())).join("; ")
}

#[test]
fn a_listener_for_service_accounts_names_whom_it_admits_and_locks_out() {
    let web = "{cluster: main, authentication: {type: service-account, serviceAccountName: web}}";
    let old = shop();
    let new = old.set("main", "spec/listeners/1/authentication/type", "service-account").with(
        "KafkaUser",
        "pod",
        web,
    );
    assert!(messages(&old.plan(&new), "AuthenticationChanged").contains("every pod can log in"));

    let removal = new.plan(&new.without_item("main", "spec/listeners", 1));
    assert!(messages(&removal, "ListenerRemoved").contains("lose access: system:serviceaccount:shop:web"));

    let twice = new.plan(&new.with("KafkaUser", "second", web));
    assert!(messages(&twice, "UserTaken").contains("system:serviceaccount:shop:web"));

    let with_workers = new.plan(&new.with("KafkaConnect", "more", "{cluster: main, user: pod}"));
    assert!(messages(&with_workers, "InvalidSpec").contains("whose token the workers do not mount"));
}

#[test]
fn what_the_audit_log_loses_is_called_out() {
    for (old, new, expected) in [
        ("null", "{events: []}", "the audit log no longer records Changes"),
        ("{events: [Changes, Access]}", "null", "the audit log no longer records Access"),
        (
            "null",
            "{excludePrincipals: ['User:a']}",
            "the audit log leaves out the logins and accesses of User:a",
        ),
        ("{excludePrincipals: ['User:a']}", "{events: [Changes, Logins]}", ""),
    ] {
        let [old, new] = [old, new].map(|audit| shop().set("main", "spec/audit", audit));
        assert_eq!(messages(&old.plan(&new), "AuditReduced"), expected);
    }
}
