//! Scenarios about `KafkaUser` resources.

use anyhow::{Result, ensure};

use super::external_cluster::{CLUSTER_ACLS, ExternalCluster, LIMIT, LOGIN};
use crate::harness::wait;

pub(super) const SCRAM: &str = "authentication: {type: scram-sha-512}";

/// The field that allows operations on a topic.
pub(super) fn acls(topic: &str, operations: &str) -> String {
    format!(
        "authorization: {{type: simple, acls: [{{resource: {{type: topic, name: {topic}}}, operations: [{operations}]}}]}}"
    )
}

pub(super) fn creation_and_deletion(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.configure("")?;
    external.apply("KafkaTopic", "invoices", "partitions: 1")?;
    external.apply(
        "KafkaUser",
        "billing",
        &format!("{SCRAM}, {}, quotas: {{producerByteRate: 123456}}", acls("invoices", "Write")),
    )?;
    external.expect("okt/invoices", "Ready", "")?;
    external.expect("oku/billing", "Ready", "")?;
    produce_as(external, "billing", "invoices")?;

    external.without_writes(|external| {
        external.apply("KafkaUser", "billing", SCRAM)?;
        external.expect("oku/billing", "DeletionNotAllowed", "the quota producer_byte_rate").map(drop)
    })?;

    external.configure("allowDeletion: [Users]")?;
    external.expect("oku/billing", "Ready", "")?;
    external.kafka_lacks("acls list", "billing")?;

    external.kubectl("delete oku/billing")?;
    external.kafka_lacks("users list", "billing")
}

pub(super) fn adoption(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.set_password("veteran", "known-to-clients")?;
    external.admin("topics create archive")?;
    external.admin("acls add --allow veteran --topic archive --operation write")?;
    external.configure("")?;

    external.without_writes(|external| {
        external.apply("KafkaUser", "veteran", &acls("archive", "Write"))?;
        external.expect("oku/veteran", "UserExists", "spec.adopt")?;
        external.patch("oku/veteran", "adopt: true")?;
        external.expect("oku/veteran", "Ready", "")?;
        external.patch("oku/veteran", SCRAM)?;
        external.expect("oku/veteran", "PasswordUnknown", "valueFrom").map(drop)
    })?;

    external.kubectl("create secret generic given --from-literal=password=known-to-clients")?;
    external.patch(
        "oku/veteran",
        "authentication: {password: {valueFrom: {secretKeyRef: {name: given, key: password}}}}",
    )?;
    external.expect("oku/veteran", "Ready", "")?;
    ensure!(external.secret_value("veteran", "password")? == "known-to-clients", "the password has changed");
    produce_as(external, "veteran", "archive")?;

    external.without_writes(|external| {
        external.kubectl("delete oku/veteran")?;
        external.expect_event("veteran", "lacks Users")
    })
}

pub(super) fn missed_deletion(external: &mut ExternalCluster<'_>) -> Result<()> {
    let rules = "[{resource: {type: topic, name: allowed}, operations: [Read]}, \
                 {type: deny, resource: {type: topic, name: denied}, operations: [Read]}]";
    external.configure("allowDeletion: [Users]")?;
    external.apply(
        "KafkaUser",
        "missed",
        &format!("{SCRAM}, authorization: {{type: simple, acls: {rules}}}"),
    )?;
    external.expect("oku/missed", "Ready", "")?;
    wait::until_slowly("the record of the created user", LIMIT, || {
        let record = external.kubectl("get configmaps -o json")?;
        Ok(record.contains(r#"\"username\":\"missed\""#).then_some(()))
    })?;

    // While the operator runs, it would put the finalizer back.
    external.fixture.kill_operator()?;
    external.kubectl(r#"patch oku/missed --type=merge -p '{"metadata": {"finalizers": null}}'"#)?;
    external.kubectl("delete oku/missed")?;
    external.fixture.start_operator()?;

    external.kafka_lacks("users list", "missed")?;
    external.kafka_lacks("acls list --principal missed", "allowed")?;
    external.kafka_has("acls list --principal missed", "denied")
}

pub(super) fn kept_password(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.configure("")?;
    external.apply("KafkaUser", "careless", SCRAM)?;
    external.expect("oku/careless", "Ready", "")?;

    external.without_writes(|external| {
        external.patch("oku/careless", "authentication: null")?;
        external.expect("oku/careless", "DeletionNotAllowed", "the password")?;
        external.patch("oku/careless", SCRAM)?;
        external.expect("oku/careless", "Ready", "")?;

        external.kubectl("delete secret careless")?;
        external.trigger()?;
        external.expect("oku/careless", "PasswordUnknown", "valueFrom")?;
        external.kubectl("delete oku/careless")?;

        external.kubectl("create secret generic echoed '--from-literal=password=text\n'")?;
        let given = "password: {valueFrom: {secretKeyRef: {name: echoed, key: password}}}";
        external.apply(
            "KafkaUser",
            "careless",
            &format!("adopt: true, authentication: {{type: scram-sha-512, {given}}}"),
        )?;
        external.expect("oku/careless", "PasswordUnknown", "line break").map(drop)
    })
}

pub(super) fn reserved(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.configure("allowDeletion: [Users]")?;
    external.apply("KafkaUser", "promoted", SCRAM)?;
    external.expect("oku/promoted", "Ready", "")?;

    external.without_writes(|external| {
        external.configure("allowDeletion: [Users], reservedUsers: ['User:promoted']")?;
        external.apply("KafkaUser", LOGIN, &format!("adopt: true, {}", acls("none", "Read")))?;
        external.apply("KafkaUser", "certified", "authentication: {type: tls}")?;
        let copied = "authentication: {type: scram-sha-512, password: {valueFrom: {secretKeyRef: {name: legacy, key: password}}}}";
        external.apply("KafkaUser", "copycat", copied)?;

        external.expect("oku/promoted", "ReservedName", "not revoked")?;
        external.expect("oku/ottla", "ReservedName", "the login")?;
        external.expect("oku/certified", "NeedsOttla", "tls-external")?;
        external.expect("oku/copycat", "PasswordForbidden", "'legacy'")?;
        external.kubectl("delete oku promoted ottla certified copycat").map(drop)
    })
}

/// As in a hosted service, which offers some of the APIs for users, or none.
pub(super) fn missing_permissions(external: &mut ExternalCluster<'_>) -> Result<()> {
    external.configure("")?;
    external.admin("acls remove --allow ottla --cluster --operation describeconfigs,alterconfigs")?;
    external.apply("KafkaUser", "limited", "quotas: {producerByteRate: 1000}")?;
    external.apply("KafkaUser", "reader", &acls("hosted", "Read"))?;
    external.expect("oku/limited", "PermissionDenied", "quotas")?;
    external.expect("oku/reader", "Ready", "")?;

    external.admin("acls remove --allow ottla --cluster --operation describe,alter")?;
    external.trigger()?;
    external.apply("KafkaTopic", "hosted", "partitions: 1")?;
    external.expect("oku/reader", "PermissionDenied", "ACLs")?;
    external.expect("okt/hosted", "Ready", "")?;

    external.admin(&format!("acls add {CLUSTER_ACLS}"))?;
    external.expect("oku/limited", "Ready", "").map(drop)
}

/// Writes a record with nothing but the user's Secret. The broker learns of a new password shortly after its controller.
fn produce_as(external: &ExternalCluster<'_>, user: &str, topic: &str) -> Result<()> {
    let properties = external.context.scratch("user")?.join("client.properties");
    std::fs::write(&properties, external.secret_value(user, "client.properties")?)?;

    let command = format!("produce {topic} --command-config {}", properties.display());
    wait::until_slowly(&format!("{user} to write a record"), LIMIT, || {
        Ok(external.ottla(&command, "record\n").ok().map(drop))
    })
}
