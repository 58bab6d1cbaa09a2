//! Resources with values that a tool has yet to substitute. What was not compared is never clean.

use ottla_review::check::{Severity, check};
use ottla_review::{Class, Role};

use crate::repository::{Repository, shop};

const REQUIRED: [&str; 4] = [
    "spec/pools/0/storage/size",
    "spec/pools/0/replicas",
    "spec/pools/1/firstNodeId",
    "spec/listeners/0/port",
];

fn reasons(old: &Repository, new: &Repository) -> Vec<&'static str> {
    old.plan(new).changes.iter().map(|change| change.reason).collect()
}

#[test]
fn a_variable_in_a_required_field_hides_no_other_change() {
    for field in REQUIRED {
        let old = shop().set("main", field, "'${VALUE}'");
        old.expect(&old, &[]);

        let new = old.set("main", "spec/authorization/enforce", "false");
        let reasons = reasons(&old, &new);
        assert!(
            reasons.contains(&"AuthorizationChanged") && !reasons.contains(&"NotReviewed"),
            "{field}: {reasons:?}"
        );

        old.expect(&old.set("orders", "spec/config/retention.ms", "1"), &["data-loss"]);
    }
}

#[test]
fn a_value_that_becomes_or_was_a_variable_is_not_reviewed_and_never_refused() {
    for field in REQUIRED.into_iter().chain(["spec/config/log.retention.ms"]) {
        let known = shop().set("main", "spec/pools/0/storage/size", "500Gi").set(
            "main",
            "spec/pools/0/replicas",
            "5",
        );
        let known = known.set("main", "spec/config/log.retention.ms", "-1");
        let [one, other] = ["'${ONE}'", "'${OTHER}'"].map(|variable| known.set("main", field, variable));

        for (old, new) in [(&known, &one), (&one, &known), (&one, &other)] {
            let changes = old.plan(new).changes;
            assert!(changes.iter().any(|change| change.reason == "NotReviewed"), "{field}: {changes:#?}");

            let rests_on_placeholder = |change: &ottla_review::Change| {
                change.class == Class::Refused || change.reason == "NodesRemoved"
            };
            assert!(!changes.iter().any(rests_on_placeholder), "{field}: {changes:#?}");
        }
    }
}

#[test]
fn a_resource_that_cannot_be_read_matters_only_if_it_changes() {
    let old = shop().set("main", "spec/listeners/0/type", "'${TYPE}'");
    old.expect(&old, &[]);
    assert!(reasons(&old, &old.set("main", "spec/authorization", "null")).contains(&"NotReviewed"));
}

#[test]
fn a_check_says_what_it_could_not_use_of_its_cluster() {
    let topic = Repository::default().with("KafkaTopic", "wide", "{cluster: main, partitions: 96}");
    let cluster =
        shop().only(&["main"]).set("main", "spec/topicPolicies", "[{name: small, partitions: {max: 48}}]");

    for (field, value, expected) in [
        ("spec/pools/0/storage/size", "'${SIZE}'", Severity::Error),
        ("spec/topicPolicies/0/partitions/max", "'${MAX}'", Severity::Unknown),
        ("spec/listeners/0/type", "'${TYPE}'", Severity::Unknown),
        ("spec/topicPolicies/0/partitions", "{maximum: 48}", Severity::Unknown),
    ] {
        let findings =
            check(&topic.read(Role::Reviewed), &cluster.set("main", field, value).read(Role::Context));
        assert_eq!(
            Vec::from_iter(findings.iter().map(|it| it.severity)),
            [expected],
            "{field}: {findings:?}"
        );
    }
}

#[test]
fn a_change_to_a_default_that_is_not_known_is_not_reviewed() {
    let one_day = shop().set("orders", "spec/config/retention.ms", "86400000");
    for old in [
        one_day.set("main", "spec/config/log.retention.ms", "'${RETENTION}'"),
        one_day.set("main", "spec/listeners/0/type", "'${TYPE}'"),
        one_day.only(&["orders"]),
    ] {
        assert!(reasons(&old, &old.set("orders", "spec/config", "null")).contains(&"NotReviewed"));
        assert!(
            !reasons(&old, &old.set("orders", "spec/config/retention.ms", "-1")).contains(&"NotReviewed")
        );
    }

    let alone = one_day.only(&["orders"]);
    assert!(reasons(&alone, &alone.set("orders", "spec/replicas", "1")).contains(&"NotReviewed"));
}
