//! Links, Connect and schemas.

use crate::repository::shop;

#[test]
fn the_states_of_a_link() {
    // Without a retention of its own, a topic that may be a copy has no line.
    let old = shop().set("orders", "spec/config", "null");
    old.expect(&old.set("copy", "spec/state", "FailedOver"), &["data-loss link"]);
    old.expect(
        &old.set("copy", "spec/state", "Promoted"),
        &["irreversible link", "disruptive …workers restart"],
    );
    old.expect(
        &old.set("copy", "spec/topics/overrides", "[{name: a, state: FailedOver}]"),
        &["data-loss …topic a", "disruptive", "safe"],
    );
}

#[test]
fn workers_restart_for_what_is_in_their_revision() {
    let old = shop();
    old.expect(&old.set("copy", "spec/workers/replicas", "2"), &["safe"]);
    old.expect(&old.set("copy", "spec/groups/intervalSeconds", "9"), &["disruptive link", "safe"]);
    old.expect(&old.set("workers", "spec/logging/level", "DEBUG"), &["safe"]);
    old.expect(&old.set("workers", "spec/image", "other"), &["disruptive connect …image changed", "safe"]);
    old.expect(
        &old.set("database", "stringData/password", "other"),
        &["disruptive connect …Secret 'database'"],
    );
    old.expect(
        &old.set("connect", "metadata/annotations", "{ottla.dev/renew-credentials: now}"),
        &["access user", "disruptive connect"],
    );
}

#[test]
fn a_schema_is_compared_with_the_one_before_also_through_a_reference() {
    let old = shop();
    let money = |field: &str| {
        let cents = r#"{"name": "cents", "type": "long"}"#;
        old.set(
            "money",
            "spec/schema",
            &format!(r#"'{{"type":"record","name":"Money","fields":[{cents}{field}]}}'"#),
        )
    };

    old.expect(
        &money(r#",{"name":"unit","type":"string"}"#),
        &["refused subject orders-value …BACKWARD: The field …(unit)", "safe subject money"],
    );
    old.expect(
        &money(r#",{"name":"unit","type":"string","default":""}"#),
        &["safe subject money", "safe …refers to"],
    );
}

#[test]
fn a_link_can_shorten_the_retention_of_its_copies() {
    let with_retention = |value| shop().set("copy", "spec/configs/set/retention.ms", value);
    with_retention("-1").expect(&with_retention("1000"), &["data-loss …in every copy", "disruptive"]);
}

#[test]
fn a_source_topic_must_fit_the_policies_of_the_target() {
    let mut old = shop().set("main", "spec/topicPolicies", "[{name: small, partitions: {max: 25}}]");
    old.0.extend(shop().only(&["main"]).set("main", "metadata/name", "edge").0);
    let old = old.set("copy", "spec/source", "{cluster: edge}");

    let new = old.with("KafkaTopic", "clicks", "{cluster: edge, partitions: 26}");
    old.expect(&new, &["refused link …'clicks' violates policy 'small'", "safe topic"]);
    new.expect(&new, &[]);
}

#[test]
fn a_dead_letter_queue_must_stay_writable() {
    let old = shop()
        .with(
            "KafkaTopic",
            "dlq.jobs",
            "{cluster: main, config: {errors.deadletterqueue.group.enable: true}}",
        )
        .set("queue", "spec/config/errors.deadletterqueue.topic.name", "dlq.jobs")
        .set("main", "spec/features/share.version", "2");
    old.expect(
        &old.set("dlq.jobs", "spec/config", "null"),
        &["refused group …accepts no dead letters", "data-loss topic dlq.jobs"],
    );
    old.expect(
        &old.set("main", "spec/features/share.version", "1"),
        &["refused group …gets no records", "disruptive"],
    );
}
