//! Resources of a `KafkaExternalCluster`, and their move to a `KafkaCluster`.

use ottla_review::{Role, check};

use crate::repository::{Repository, assert_lines, shop};

pub fn legacy() -> Repository {
    let login = "{type: scram-sha-512, username: ottla, password: {name: login, key: password}}";
    let acls = "{type: simple, acls: [{resource: {type: topic, name: orders}, operations: [Read, Write]}]}";
    Repository::default()
        .with(
            "KafkaExternalCluster",
            "legacy",
            &format!("{{bootstrapServers: 'old:9092', authentication: {login}, mode: Manage}}"),
        )
        .with(
            "KafkaTopic",
            "orders",
            "{cluster: legacy, adopt: true, partitions: 6, replicas: 3, config: {retention.ms: -1}}",
        )
        .with("KafkaUser", "app", &format!("{{cluster: legacy, adopt: true, authorization: {acls}}}"))
}

fn with_standby() -> Repository {
    Repository([legacy().0, shop().only(&["main"]).0].concat())
}

#[track_caller]
fn expect_findings(repository: &Repository, expected: &[&str]) {
    let findings = check::check(&repository.read(Role::Reviewed), &Default::default());
    let lines = findings
        .iter()
        .map(|finding| format!("{:?} {} {}", finding.severity, finding.reason, finding.at_line.message));
    assert_lines(&Vec::from_iter(lines), expected);
}

#[test]
fn resources_are_checked_against_the_external_cluster() {
    expect_findings(&legacy(), &[]);
    for (name, path, value, expected) in [
        ("legacy", "spec/mode", "Observe", &[][..]),
        ("orders", "spec/config/confluent.placement.constraints", "x", &["Warning InvalidConfiguration"]),
        ("orders", "spec/cluster", "legcy", &["Error ClusterNotFound…only 'shop/legacy'"]),
        ("app", "spec/authentication", "{type: tls}", &["Error NeedsOttla"]),
        ("app", "spec/authentication", "{type: tls-external}", &[]),
        ("app", "spec/userName", "ottla", &["Error ReservedName"]),
    ] {
        expect_findings(&legacy().set(name, path, value), expected);
    }

    let foreign =
        legacy().set("orders", "spec/clusterNamespace", "shop").set("orders", "metadata/namespace", "team");
    expect_findings(&foreign, &["Error NotGranted"]);
    expect_findings(&foreign.set("legacy", "spec/topicNamespaces", "[team]"), &[]);
    expect_findings(
        &legacy().with("KafkaTopic", "old", "{cluster: legacy, restore: {}}"),
        &["Error NeedsOttla"],
    );
    expect_findings(&with_standby().set("main", "metadata/name", "legacy"), &["Error ClusterNameTaken"]);
}

#[test]
fn a_policy_refuses_only_what_does_not_rest_on_an_unknown_default() {
    let base = legacy().set("legacy", "spec/topicPolicies", "[{name: safe, replicas: {min: 3}}]");
    expect_findings(
        &base.with("KafkaTopic", "new", "{cluster: legacy, replicas: 1}"),
        &["Error PolicyViolation"],
    );
    expect_findings(&base.with("KafkaTopic", "new", "{cluster: legacy}"), &["Unknown DependsOnLiveState"]);
}

#[test]
fn only_a_link_may_use_the_login() {
    let password =
        "{type: scram-sha-512, password: {valueFrom: {secretKeyRef: {name: login, key: password}}}}";
    expect_findings(
        &legacy().set("app", "spec/authentication", password),
        &["Error PasswordForbidden…KafkaExternalCluster 'legacy'"],
    );
    expect_findings(
        &legacy().with("KafkaConnect", "cdc", "{cluster: legacy, user: app, secrets: [login]}"),
        &["Error SecretForbidden"],
    );

    let link = "{mode: OffsetPreserving, source: {cluster: legacy}, target: {cluster: main}}";
    expect_findings(&with_standby().with("KafkaMirrorLink", "copy", link), &[]);
}

#[test]
fn a_deletion_is_planned_only_if_the_cluster_allows_it() {
    let guarded = legacy().deleting("orders");
    let open = guarded.set("legacy", "spec/allowDeletion", "[Topics, Configs, Users]");
    let without_config = |base: &Repository| base.set("orders", "spec/config", "null");
    let without_write =
        |base: &Repository| base.without_item("app", "spec/authorization/acls/0/operations", 1);

    guarded.expect(&guarded.without("orders"), &["…the topic is kept: its external cluster"]);
    guarded.expect(&guarded.without("app"), &["…keeps its credentials"]);
    guarded.expect(&without_config(&guarded), &["…the topic keeps its value"]);
    guarded.expect(&without_write(&guarded), &["…keeps its ACL for Write on topic orders"]);

    open.expect(&open.without("orders"), &["…the topic and its records are deleted"]);
    open.expect(&open.without("app"), &["…loses its credentials"]);
    open.expect(&without_write(&open), &["…loses Write on topic orders"]);
    assert_eq!(open.plan(&without_config(&open)).changes[0].reason, "RetentionShortened");

    let with_more = |base: &Repository| {
        base.set("app", "spec/authentication", "{type: scram-sha-512}").set(
            "app",
            "spec/quotas",
            "{requestPercentage: 5}",
        )
    };
    with_more(&guarded).expect(&guarded, &["…password stays valid", "…keeps its quota requestPercentage"]);
    with_more(&open).expect(&open, &["…credentials stop working", "…requestPercentage 5 -> unset"]);

    let in_one_commit = guarded.set("legacy", "spec/allowDeletion", "[Topics]").without("orders");
    guarded.expect(&in_one_commit, &["…its records are deleted", "…the operator may delete these"]);
}

#[test]
fn leaving_the_mode_observe_is_shown() {
    let observed = legacy().set("legacy", "spec/mode", "Observe");
    observed.expect(&legacy(), &["…mode Observe -> Manage: the operator applies every difference"]);
    observed
        .expect(&observed.set("orders", "spec/partitions", "7"), &["…partitions 6 -> 7…nothing is written"]);
}

#[test]
fn a_move_deletes_nothing_and_cannot_be_reverted() {
    let before = with_standby().set("legacy", "spec/allowDeletion", "[Topics, Users]");
    let after = before.set("orders", "spec/cluster", "main").set("app", "spec/cluster", "main");

    before
        .expect(&after, &["…topic orders…deletes nothing on either side", "…user app…declares no password"]);
    assert_eq!(before.plan(&after.set("orders", "spec/adopt", "false")).changes[0].reason, "TopicExists");
    after.expect(&before, &["…cannot move", "…cannot move"]);

    after.expect(&after.without("legacy"), &["…is no longer managed"]);
    before.expect(&before.without("legacy"), &["…shop/legacy", "…shop/legacy", "…is no longer managed"]);
}

#[test]
fn only_a_new_external_cluster_must_choose_its_mode() {
    let with = |fields: &str| {
        Repository::default().with(
            "KafkaExternalCluster",
            "legacy",
            &format!("{{bootstrapServers: 'old:9092', {fields}}}"),
        )
    };
    let unset = with("");
    expect_findings(&unset, &["Error InvalidSpec…choose a mode"]);
    Repository::default().expect(&unset, &["refused …choose a mode"]);

    unset.expect(&with("reservedUsers: ['User:admin']"), &["safe"]);
    unset.expect(&with("mode: Manage"), &[]);
    with("mode: Observe").expect(&unset, &["refused …keep Observe, or set Manage"]);
}
