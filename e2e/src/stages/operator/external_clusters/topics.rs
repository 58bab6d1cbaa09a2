//! Scenarios about `KafkaTopic` resources.

use anyhow::Result;

use super::external_cluster::ExternalCluster;

pub(super) fn adoption_and_deletion(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.admin("topics create orders -p 2 -c retention.ms=-1")?;
    external.configure("")?;

    external.without_writes(|external| {
        external.apply("KafkaTopic", "orders", "partitions: 2")?;
        external.expect("okt/orders", "TopicExists", "spec.adopt")?;

        external.patch("okt/orders", "adopt: true")?;
        external.expect("okt/orders", "DeletionNotAllowed", "retention.ms=-1")?;

        external.kubectl("delete okt/orders")?;
        external.expect_event("orders", "lacks Topics")
    })?;

    external.configure("allowDeletion: [Topics, Configs]")?;
    external.apply("KafkaTopic", "orders", "adopt: true, partitions: 3, config: {segment.ms: 7654321}")?;
    external.expect("okt/orders", "Ready", "")?;
    external.kafka_has("configs describe topic orders", "7654321")?;
    external.kafka_lacks("configs describe topic orders", "retention.ms")?;

    external.kubectl("delete okt/orders")?;
    external.kafka_lacks("topics list", "orders")
}

pub(super) fn recreated(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.configure("allowDeletion: [Topics]")?;
    external.apply("KafkaTopic", "reborn", "adopt: true, partitions: 2")?;
    external.expect("okt/reborn", "Ready", "")?;

    external.fixture.stop_operator()?;
    external.admin("topics delete reborn")?;
    external.admin("topics create reborn -p 1")?;

    external.without_writes(|external| {
        external.fixture.start_operator()?;
        external.expect("okt/reborn", "TopicReplaced", "created again")?;

        external.kubectl("delete okt/reborn")?;
        external.expect_event("reborn", "not the one")
    })
}

pub(super) fn another_manager(external: &mut ExternalCluster<'_>) -> Result<()> {
    let describe = "configs describe topic contested";
    let interfere = "configs set topic contested retention.ms=2222222";
    external.configure("")?;
    external.apply("KafkaTopic", "contested", "config: {retention.ms: 1111111}")?;
    external.expect("okt/contested", "Ready", "")?;

    for _ in 0..3 {
        external.admin(interfere)?;
        external.trigger()?;
        external.kafka_has(describe, "1111111")?;
    }

    external.admin(interfere)?;
    external.without_writes(|external| {
        external.trigger()?;
        external
            .expect("okt/contested", "ManagerConflict", "retention.ms set to 1111111 (was 2222222)")
            .map(drop)
    })?;

    external.patch("okt/contested", "config: {retention.ms: 3333333}")?;
    external.expect("okt/contested", "Ready", "")?;
    external.kafka_has(describe, "3333333")
}

pub(super) fn refusals(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.configure("")?;
    external.admin("topics create hidden opaque single")?;
    external.admin("acls add --deny ottla --topic hidden --operation all")?;
    external.admin("acls add --deny ottla --topic opaque --operation describeconfigs")?;
    external.admin("acls add --deny ottla --topic forbidden --operation create")?;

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
    external.fixture.stop_operator()?;
    for (name, fields, ..) in cases {
        external.apply("KafkaTopic", name, fields)?;
    }
    external.fixture.start_operator()?;
    for (name, _, reason, text) in cases {
        external.expect(&format!("okt/{name}"), reason, text)?;
    }

    // A failed creation gives the resource no claim to the topic that another client creates.
    external.admin("topics create forbidden -c retention.ms=-1")?;
    external.without_writes(|external| {
        external.configure("allowDeletion: [Topics, Configs]")?;
        external.expect("okt/forbidden", "TopicExists", "")?;
        external.kubectl("delete okt hidden opaque forbidden unknown-key own-key restored single").map(drop)
    })
}

pub(super) fn policies(external: &mut ExternalCluster<'_>) -> Result<()> {
    let policy = "{name: small, prefixes: [small-], partitions: {max: 2}, config: [{name: retention.ms, max: 3600000}], \
                  totals: {topics: 2}, allowDeletion: false}";
    let brief = "config: {retention.ms: 3600000}";
    external.configure(&format!("allowDeletion: [Topics, Configs], topicPolicies: [{policy}]"))?;

    external.apply("KafkaTopic", "small-a", "partitions: 1")?;
    external.expect("okt/small-a", "PolicyViolation", "the cluster's default")?;
    external.apply("KafkaTopic", "small-a", brief)?;
    external.expect("okt/small-a", "Ready", "")?;
    external.admin("topics create small-by-hand -p 5")?;

    external.without_writes(|external| {
        external.apply("KafkaTopic", "small-a", &format!("partitions: 3, {brief}"))?;
        external.expect("okt/small-a", "PolicyViolation", "the maximum is 2")?;
        external.apply("KafkaTopic", "small-a", "partitions: 1")?;
        external.expect("okt/small-a", "PolicyViolation", "retention.ms is 604800000")?;
        external.apply("KafkaTopic", "small-b", brief)?;
        external.expect("okt/small-b", "PolicyViolation", "total of topics")?;

        external.kubectl("delete okt small-a small-b")?;
        external.expect_event("small-a", "TopicRetained")
    })
}
