//! Scenarios about `KafkaUser` resources.

use anyhow::{Result, ensure};

use super::lab::{CLUSTER_ACLS, LIMIT, LOGIN, Lab};
use crate::harness::process;

pub(super) const SCRAM: &str = "authentication: {type: scram-sha-512}";

/// The field that allows operations on a topic.
pub(super) fn acls(topic: &str, operations: &str) -> String {
    format!(
        "authorization: {{type: simple, acls: [{{resource: {{type: topic, name: {topic}}}, operations: [{operations}]}}]}}"
    )
}

pub(super) fn creation_and_deletion(lab: &mut Lab<'_>) -> Result<()> {
    lab.configure("")?;
    lab.apply("KafkaTopic", "invoices", "partitions: 1")?;
    lab.apply(
        "KafkaUser",
        "billing",
        &format!("{SCRAM}, {}, quotas: {{producerByteRate: 123456}}", acls("invoices", "Write")),
    )?;
    lab.expect("okt/invoices", "Ready", "")?;
    lab.expect("oku/billing", "Ready", "")?;
    produce_as(lab, "billing", "invoices")?;

    lab.without_writes(|lab| {
        lab.apply("KafkaUser", "billing", SCRAM)?;
        lab.expect("oku/billing", "DeletionNotAllowed", "the quota producer_byte_rate").map(drop)
    })?;

    lab.configure("allowDeletion: [Users]")?;
    lab.expect("oku/billing", "Ready", "")?;
    lab.kafka_lacks("acls list", "billing")?;

    lab.kubectl("delete oku/billing")?;
    lab.kafka_lacks("users list", "billing")
}

pub(super) fn adoption(lab: &mut Lab<'_>) -> Result<()> {
    lab.set_password("veteran", "known-to-clients")?;
    lab.admin("topics create archive")?;
    lab.admin("acls add --allow veteran --topic archive --operation write")?;
    lab.configure("")?;

    lab.without_writes(|lab| {
        lab.apply("KafkaUser", "veteran", &acls("archive", "Write"))?;
        lab.expect("oku/veteran", "UserExists", "spec.adopt")?;
        lab.patch("oku/veteran", "adopt: true")?;
        lab.expect("oku/veteran", "Ready", "")?;
        lab.patch("oku/veteran", SCRAM)?;
        lab.expect("oku/veteran", "PasswordUnknown", "valueFrom").map(drop)
    })?;

    lab.kubectl("create secret generic given --from-literal=password=known-to-clients")?;
    lab.patch(
        "oku/veteran",
        "authentication: {password: {valueFrom: {secretKeyRef: {name: given, key: password}}}}",
    )?;
    lab.expect("oku/veteran", "Ready", "")?;
    ensure!(lab.secret_value("veteran", "password")? == "known-to-clients", "the password has changed");
    produce_as(lab, "veteran", "archive")?;

    lab.without_writes(|lab| {
        lab.kubectl("delete oku/veteran")?;
        lab.expect_event("veteran", "lacks Users")
    })
}

pub(super) fn kept_password(lab: &mut Lab<'_>) -> Result<()> {
    lab.configure("")?;
    lab.apply("KafkaUser", "careless", SCRAM)?;
    lab.expect("oku/careless", "Ready", "")?;

    lab.without_writes(|lab| {
        lab.patch("oku/careless", "authentication: null")?;
        lab.expect("oku/careless", "DeletionNotAllowed", "the password")?;
        lab.patch("oku/careless", SCRAM)?;
        lab.expect("oku/careless", "Ready", "")?;

        lab.kubectl("delete secret careless")?;
        lab.trigger()?;
        lab.expect("oku/careless", "PasswordUnknown", "valueFrom")?;
        lab.kubectl("delete oku/careless")?;

        lab.kubectl("create secret generic echoed '--from-literal=password=text\n'")?;
        let given = "password: {valueFrom: {secretKeyRef: {name: echoed, key: password}}}";
        lab.apply(
            "KafkaUser",
            "careless",
            &format!("adopt: true, authentication: {{type: scram-sha-512, {given}}}"),
        )?;
        lab.expect("oku/careless", "PasswordUnknown", "line break").map(drop)
    })
}

pub(super) fn reserved(lab: &mut Lab<'_>) -> Result<()> {
    lab.configure("allowDeletion: [Users]")?;
    lab.apply("KafkaUser", "promoted", SCRAM)?;
    lab.expect("oku/promoted", "Ready", "")?;

    lab.without_writes(|lab| {
        lab.configure("allowDeletion: [Users], reservedUsers: ['User:promoted']")?;
        lab.apply("KafkaUser", LOGIN, &format!("adopt: true, {}", acls("none", "Read")))?;
        lab.apply("KafkaUser", "certified", "authentication: {type: tls}")?;
        let copied = "authentication: {type: scram-sha-512, password: {valueFrom: {secretKeyRef: {name: legacy, key: password}}}}";
        lab.apply("KafkaUser", "copycat", copied)?;

        lab.expect("oku/promoted", "ReservedName", "not revoked")?;
        lab.expect("oku/ottla", "ReservedName", "the login")?;
        lab.expect("oku/certified", "NeedsOttla", "tls-external")?;
        lab.expect("oku/copycat", "PasswordForbidden", "'legacy'")?;
        lab.kubectl("delete oku promoted ottla certified copycat").map(drop)
    })
}

/// As in a hosted service, which offers some of the APIs for users, or none.
pub(super) fn missing_permissions(lab: &mut Lab<'_>) -> Result<()> {
    lab.configure("")?;
    lab.admin("acls remove --allow ottla --cluster --operation describeconfigs,alterconfigs")?;
    lab.apply("KafkaUser", "limited", "quotas: {producerByteRate: 1000}")?;
    lab.apply("KafkaUser", "reader", &acls("hosted", "Read"))?;
    lab.expect("oku/limited", "PermissionDenied", "quotas")?;
    lab.expect("oku/reader", "Ready", "")?;

    lab.admin("acls remove --allow ottla --cluster --operation describe,alter")?;
    lab.trigger()?;
    lab.apply("KafkaTopic", "hosted", "partitions: 1")?;
    lab.expect("oku/reader", "PermissionDenied", "ACLs")?;
    lab.expect("okt/hosted", "Ready", "")?;

    lab.admin(&format!("acls add {CLUSTER_ACLS}"))?;
    lab.expect("oku/limited", "Ready", "").map(drop)
}

/// Writes a record with nothing but the user's Secret. The broker learns of a new password shortly after its controller.
fn produce_as(lab: &Lab<'_>, user: &str, topic: &str) -> Result<()> {
    let properties = lab.context.scratch("user")?.join("client.properties");
    std::fs::write(&properties, lab.secret_value(user, "client.properties")?)?;

    let command = format!("produce {topic} --command-config {}", properties.display());
    process::wait_for_slowly(&format!("{user} to write a record"), LIMIT, || {
        Ok(lab.ottla(&command, "record\n").ok().map(drop))
    })
}
