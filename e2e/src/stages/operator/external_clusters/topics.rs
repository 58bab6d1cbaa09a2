//! Scenarios about `KafkaTopic` resources.

use anyhow::Result;

use super::lab::Lab;

pub(super) fn adoption_and_deletion(lab: &mut Lab<'_>) -> Result<()> {
    lab.admin("topics create orders -p 2 -c retention.ms=-1")?;
    lab.configure("")?;

    lab.without_writes(|lab| {
        lab.apply("KafkaTopic", "orders", "partitions: 2")?;
        lab.expect("okt/orders", "TopicExists", "spec.adopt")?;

        lab.patch("okt/orders", "adopt: true")?;
        lab.expect("okt/orders", "DeletionNotAllowed", "retention.ms=-1")?;

        lab.kubectl("delete okt/orders")?;
        lab.expect_event("orders", "lacks Topics")
    })?;

    lab.configure("allowDeletion: [Topics, Configs]")?;
    lab.apply("KafkaTopic", "orders", "adopt: true, partitions: 3, config: {segment.ms: 7654321}")?;
    lab.expect("okt/orders", "Ready", "")?;
    lab.kafka_has("configs describe topic orders", "7654321")?;
    lab.kafka_lacks("configs describe topic orders", "retention.ms")?;

    lab.kubectl("delete okt/orders")?;
    lab.kafka_lacks("topics list", "orders")
}

pub(super) fn recreated(lab: &mut Lab<'_>) -> Result<()> {
    lab.configure("allowDeletion: [Topics]")?;
    lab.apply("KafkaTopic", "reborn", "adopt: true, partitions: 2")?;
    lab.expect("okt/reborn", "Ready", "")?;

    lab.fixture.stop_operator()?;
    lab.admin("topics delete reborn")?;
    lab.admin("topics create reborn -p 1")?;

    lab.without_writes(|lab| {
        lab.fixture.start_operator()?;
        lab.expect("okt/reborn", "TopicReplaced", "created again")?;

        lab.kubectl("delete okt/reborn")?;
        lab.expect_event("reborn", "not the one")
    })
}

pub(super) fn another_manager(lab: &mut Lab<'_>) -> Result<()> {
    let describe = "configs describe topic contested";
    let interfere = "configs set topic contested retention.ms=2222222";
    lab.configure("")?;
    lab.apply("KafkaTopic", "contested", "config: {retention.ms: 1111111}")?;
    lab.expect("okt/contested", "Ready", "")?;

    for _ in 0..3 {
        lab.admin(interfere)?;
        lab.trigger()?;
        lab.kafka_has(describe, "1111111")?;
    }

    lab.admin(interfere)?;
    lab.without_writes(|lab| {
        lab.trigger()?;
        lab.expect("okt/contested", "ManagerConflict", "retention.ms set to 1111111 (was 2222222)").map(drop)
    })?;

    lab.patch("okt/contested", "config: {retention.ms: 3333333}")?;
    lab.expect("okt/contested", "Ready", "")?;
    lab.kafka_has(describe, "3333333")
}

pub(super) fn refusals(lab: &mut Lab<'_>) -> Result<()> {
    lab.configure("")?;
    lab.admin("topics create hidden opaque single")?;
    lab.admin("acls add --deny ottla --topic hidden --operation all")?;
    lab.admin("acls add --deny ottla --topic opaque --operation describeconfigs")?;
    lab.admin("acls add --deny ottla --topic forbidden --operation create")?;

    let cases = [
        ("hidden", "adopt: true", "PermissionDenied", "Describe"),
        ("opaque", "adopt: true", "PermissionDenied", "DescribeConfigs"),
        ("forbidden", "partitions: 1", "PermissionDenied", "Create"),
        ("unknown-key", "config: {vendor.key: 1}", "KafkaRefuses", "vendor.key"),
        ("own-key", "config: {ottla.backup.enable: true}", "NeedsOttla", "ottla.backup.enable"),
        ("restored", "restore: {}", "NeedsOttla", "spec.restore"),
        ("single", "adopt: true, replicas: 2", "NotPossible", "spec.replicas"),
        ("healthy", "partitions: 1", "Ready", ""),
    ];
    // After a start, they are all in one batch.
    lab.fixture.stop_operator()?;
    for (name, fields, ..) in cases {
        lab.apply("KafkaTopic", name, fields)?;
    }
    lab.fixture.start_operator()?;
    for (name, _, reason, text) in cases {
        lab.expect(&format!("okt/{name}"), reason, text)?;
    }

    // A failed creation gives the resource no claim to the topic that another client creates.
    lab.admin("topics create forbidden -c retention.ms=-1")?;
    lab.without_writes(|lab| {
        lab.configure("allowDeletion: [Topics, Configs]")?;
        lab.expect("okt/forbidden", "TopicExists", "")?;
        lab.kubectl("delete okt hidden opaque forbidden unknown-key own-key restored single").map(drop)
    })
}

pub(super) fn policies(lab: &mut Lab<'_>) -> Result<()> {
    let policy = "{name: small, prefixes: [small-], partitions: {max: 2}, config: [{name: retention.ms, max: 3600000}], \
                  totals: {topics: 2}, allowDeletion: false}";
    let brief = "config: {retention.ms: 3600000}";
    lab.configure(&format!("allowDeletion: [Topics, Configs], topicPolicies: [{policy}]"))?;

    lab.apply("KafkaTopic", "small-a", "partitions: 1")?;
    lab.expect("okt/small-a", "PolicyViolation", "the cluster's default")?;
    lab.apply("KafkaTopic", "small-a", brief)?;
    lab.expect("okt/small-a", "Ready", "")?;
    lab.admin("topics create small-by-hand -p 5")?;

    lab.without_writes(|lab| {
        lab.apply("KafkaTopic", "small-a", &format!("partitions: 3, {brief}"))?;
        lab.expect("okt/small-a", "PolicyViolation", "the maximum is 2")?;
        lab.apply("KafkaTopic", "small-a", "partitions: 1")?;
        lab.expect("okt/small-a", "PolicyViolation", "retention.ms is 604800000")?;
        lab.apply("KafkaTopic", "small-b", brief)?;
        lab.expect("okt/small-b", "PolicyViolation", "total of topics")?;

        lab.kubectl("delete okt small-a small-b")?;
        lab.expect_event("small-a", "TopicRetained")
    })
}
