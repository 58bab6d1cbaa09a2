//! Changes of existing topics, and policies.

use ottla_review::{Manifests, Pruning, Role, compare};

use crate::repository::{Repository, assert_plan, shop};

const RETENTION: &str = "spec/config/retention.ms";

fn with_backup() -> Repository {
    shop().set(
        "main",
        "spec/remoteStorage",
        "{url: 's3://bucket/main', credentials: {secretName: s3}, backup: true}",
    )
}

#[test]
fn a_shorter_retention_is_a_loss_however_it_comes_about() {
    let old = shop();
    old.expect(&old.set("orders", RETENTION, "3600000"), &["data-loss topic orders (shop/main) retention.ms 30 d -> 1 h: older records are deleted; no backup"]);
    old.expect(&old.set("orders", RETENTION, "null"), &["data-loss …30 d -> 7 d (default)"]);
    old.expect(
        &old.set("orders", "spec/config/retention.bytes", "1024"),
        &["data-loss …unlimited (default) -> 1 KiB"],
    );
    old.expect(
        &old.set("main", "spec/config/log.retention.ms", "60000"),
        &[
            "data-loss cluster …every topic without its own value",
            "data-loss topic payments …1 min (default)",
        ],
    );
    old.expect(
        &old.set("main", "spec/config/log.retention.hours", "2"),
        &["data-loss cluster …2 h", "data-loss topic payments", "disruptive …nodes", "disruptive …extra"],
    );

    let unlimited = old.set("orders", RETENTION, "-1");
    old.expect(&unlimited, &["safe …30 d -> unlimited"]);
    unlimited.expect(&old, &["data-loss …unlimited -> 30 d"]);
}

#[test]
fn an_adoption_by_a_resource_that_exists_is_not_safe() {
    let old = shop();
    let topic = old.set("orders", "spec/adopt", "true");
    old.expect(
        &topic,
        &["unknown …adopts the topic unless it owns it already: configs that the spec lacks are reset"],
    );
    topic.expect(&old, &["safe"]);

    old.expect(
        &old.set("billing", "spec/adopt", "true"),
        &["unknown …adopts the principal unless it owns it already"],
    );
}

#[test]
fn a_retention_that_does_not_apply_is_no_loss() {
    let compacted = shop().set("orders", "spec/config/cleanup.policy", "compact");
    compacted.expect(&compacted.set("orders", RETENTION, "1"), &["safe"]);
    compacted.expect(&shop().set("orders", RETENTION, "-1"), &["safe", "safe"]);

    let ignored = shop().set("orders", "spec/drift/mode", "Ignore");
    ignored.expect(&ignored.set("orders", RETENTION, "1"), &["safe …keeps its value"]);
}

#[test]
fn other_configs_that_lose_records() {
    let old = shop();
    let compacted = old.set("orders", "spec/config/cleanup.policy", "compact");
    old.expect(&compacted, &["data-loss …last record of each key"]);
    compacted.expect(&old, &["data-loss …retention starts to delete"]);
    old.expect(
        &old.set("orders", "spec/config/unclean.leader.election.enable", "true"),
        &["data-loss …election"],
    );

    let tiered = with_backup().set("payments", "spec/config", "{remote.storage.enable: true}");
    tiered.expect(&with_backup(), &["refused …the topic is tiered"]);
    let off = tiered.set(
        "payments",
        "spec/config",
        "{remote.storage.enable: false, remote.log.delete.on.disable: true}",
    );
    tiered
        .expect(&off, &["data-loss …only in the bucket", "disruptive …set it only for that change", "safe"]);
}

#[test]
fn a_policy_against_deletions_refuses_untiering() {
    let tiered = with_backup().set("main", "spec/topicPolicies", "[{name: all, allowDeletion: false}]").set(
        "payments",
        "spec/config",
        "{remote.storage.enable: true, remote.log.delete.on.disable: true}",
    );
    let off = tiered.set("payments", "spec/config/remote.storage.enable", "false");
    tiered.expect(&off, &["refused …is protected by policy 'all'", "data-loss …only in the bucket"]);
}

#[test]
fn a_loss_says_whether_the_backup_covers_it() {
    let old = with_backup().deleting("orders");
    old.expect(&old.without("orders"), &["data-loss …the backup covers this for at least 1 d"]);

    let excluding = old.set("main", "spec/config/ottla.remote.backup.exclude.topics", "ord*");
    old.expect(
        &excluding.without("orders"),
        &["data-loss cluster …leaves out the topics ord*", "data-loss topic …no backup"],
    );

    let elsewhere = old.only(&["orders", "payments"]);
    elsewhere.expect(&elsewhere.without("orders"), &["data-loss …is not known"]);
}

#[test]
fn partitions_and_replicas() {
    let old = shop();
    old.expect(&old.set("orders", "spec/partitions", "7"), &["irreversible …6 -> 7"]);
    old.expect(
        &old.set("orders", "spec/partitions", "5"),
        &["refused …not shrink to 5: set 6 or more, or remove the field (f.yaml:3)"],
    );
    old.expect(&old.set("payments", "spec/partitions", "4"), &["irreversible …3 -> 4"]);
    old.expect(&old.set("payments", "spec/partitions", "2"), &["unknown …refused if"]);
    old.expect(
        &old.set("orders", "spec/replicas", "1"),
        &["data-loss …one replica", "disruptive …3 -> 1", "disruptive …lost with its disk"],
    );
    old.expect(&old.set("orders", "spec/topicName", "other"), &["refused …cannot be renamed"]);
}

#[test]
fn an_unknown_cluster_makes_its_defaults_unknown() {
    let old = shop().only(&["payments"]);
    let new = old.set("payments", RETENTION, "2592000000");
    old.expect(
        &new,
        &["unknown …default that is not known", "unknown …could not be compared", "unknown …--with"],
    );

    let cluster =
        shop().only(&["main"]).set("main", "spec/config/log.retention.ms", "-1").read(Role::Context);
    let plan = compare(
        &old.read(Role::Reviewed),
        &new.read(Role::Reviewed),
        &cluster,
        Pruning::ManifestsOnly.into(),
    );
    assert_plan(&plan, &["data-loss …unlimited (default) -> 30 d"]);
}

#[test]
fn an_unresolved_variable_is_unknown_and_hides_no_loss() {
    let old = shop().deleting("orders").set("orders", "spec/partitions", "${PARTITIONS:=6}");
    old.expect(&old.set("orders", RETENTION, "1"), &["data-loss"]);
    old.expect(&old.without("orders"), &["data-loss"]);
    shop().expect(
        &shop().set("orders", RETENTION, "${RETENTION}"),
        &["unknown …retention.ms", "unknown …could not be compared"],
    );

    let old = shop().set("orders", "spec/config/cleanup.policy", "${POLICY}");
    old.expect(&old.set("orders", RETENTION, "1"), &["data-loss"]);
}

#[test]
fn live_objects_bring_their_status_and_are_pruned_only_on_request() {
    let git = shop().only(&["main", "payments"]).deleting("payments");
    let live = git
        .set("main", "metadata/uid", "m")
        .set("payments", "metadata/uid", "u")
        .set("payments", "status", "{topicId: t, partitions: 9}")
        .set("payments", "metadata/labels", "{set-by: flux}");
    live.expect(&git, &[]);
    live.expect(&git.set("payments", "spec/partitions", "4"), &["refused …has 9 partitions"]);

    let removed = git.without("payments");
    live.set("main", "metadata/uid", "null").expect(&removed, &["data-loss"]);
    live.expect(&removed, &[]);
    let plan = compare(
        &live.read(Role::Reviewed),
        &removed.read(Role::Reviewed),
        &Manifests::default(),
        Pruning::All.into(),
    );
    assert_plan(&plan, &["data-loss"]);
}

#[test]
fn a_violation_of_a_policy_may_stay_but_not_grow() {
    let strict = shop().set(
        "main",
        "spec/topicPolicies",
        "[{name: small, partitions: {max: 4}, totals: {topics: 3}}]",
    );
    shop().expect(
        &strict,
        &["safe …warning: topic 'orders' violates policy 'small'", "safe …topicPolicies[small] is added"],
    );
    strict.expect(&strict.set("orders", RETENTION, "-1"), &["safe"]);
    strict.expect(
        &strict.set("orders", "spec/partitions", "7"),
        &["refused …policy 'small'…7…4", "irreversible"],
    );

    let two_more =
        strict.with("KafkaTopic", "a", "{cluster: main}").with("KafkaTopic", "b", "{cluster: main}");
    strict.expect(&two_more, &["refused topic b …policy 'small'", "safe topic a"]);
    let instead = two_more.without("payments");
    strict.expect(&instead, &["refused topic b …policy 'small'", "safe topic a", "safe …is kept"]);
    strict.deleting("payments").expect(&instead, &["data-loss", "safe topic a", "safe topic b"]);
}
