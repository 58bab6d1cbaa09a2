//! What the operator leaves alone, what a grant allows, and drift.

use anyhow::{Context as _, Result, ensure};
use client::{QuotaEntity, ScramChange};
use security::acl::{Acl, Operation, PatternType, Permission, ResourceType};
use security::scram::ScramMechanism;

use super::lab::{Lab, SCRAM, TLS, resource, user, writes};
use crate::harness::kubernetes::operator_fixture::CLUSTER;

/// Gives a principal a password, an ACL and a quota directly in Kafka.
fn create_in_kafka(lab: &Lab<'_>, name: &'static str) -> Result<()> {
    lab.kafka(move |client| async move {
        let password = ScramChange::Set {
            mechanism: ScramMechanism::Sha512,
            password: "by hand".into(),
            iterations: 4096,
        };
        client.alter_scram_credentials(&[(name.to_owned(), password)].into()).await.remove(0).1?;

        let acl = Acl {
            resource_type: ResourceType::Topic,
            resource_name: "billing".to_owned(),
            pattern_type: PatternType::Literal,
            principal: format!("User:{name}"),
            host: "*".to_owned(),
            operation: Operation::All,
            permission: Permission::Allow,
        };
        client.create_acls(&[acl]).await.remove(0).1?;
        let quota = [("consumer_byte_rate".to_owned(), Some(1000.0))].into();
        Ok(client.alter_client_quotas(&[(QuotaEntity::user(name), quota)].into()).await.remove(0).1?)
    })
}

pub(super) fn secrets(lab: &mut Lab<'_>) -> Result<()> {
    lab.kubectl(&["create", "secret", "generic", "theirs", "--from-literal=password=kept"])?;
    let ca = format!("{CLUSTER}-clients-ca");
    for (name, spec) in [("theirs", SCRAM), (&ca, TLS)] {
        let before = lab.read_secret(name)?;
        lab.apply(&user(name, spec))?;
        lab.wait(name, "SecretExists")?;
        lab.has(name, [0, 0, 0])?;
        lab.delete(name)?;
        ensure!(lab.read_secret(name)? == before, "the Secret {name} was changed");
    }

    let source = format!("password: {{valueFrom: {{secretKeyRef: {{name: {ca}, key: ca.key}}}}}}");
    lab.apply(&user("copy", &format!("authentication: {{type: scram-sha-512, {source}}}")))?;
    lab.wait("copy", "PasswordForbidden")?;
    lab.apply(&user("admin", SCRAM))?;
    lab.wait("admin", "ReservedName")?;

    for name in ["copy", "admin"] {
        ensure!(lab.find("secret", name)?.is_none(), "{name} has a Secret");
        lab.has(name, [0, 0, 0])?;
        lab.delete(name)?;
    }
    Ok(())
}

pub(super) fn adopted(lab: &mut Lab<'_>) -> Result<()> {
    create_in_kafka(lab, "Legacy_App")?;
    let spec = format!("userName: Legacy_App, {SCRAM}, {}", writes(&["shop.", "cart."]));
    lab.apply(&user("legacy", &spec))?;
    lab.wait("legacy", "UserExists")?;
    lab.delete("legacy")?;
    lab.has("Legacy_App", [1, 1, 1])?;

    let secret = lab.create("legacy", &format!("{spec}, adopt: true"))?;
    lab.wait_event("legacy", "Adopted")?;
    lab.has("Legacy_App", [1, 2, 1])?;
    lab.can_write(&secret, "shop.orders")?;
    lab.delete("legacy")?;

    // The resource declared no quotas.
    lab.has("Legacy_App", [0, 0, 1])
}

pub(super) fn duplicates(lab: &mut Lab<'_>) -> Result<()> {
    let spec = format!("userName: shared, adopt: true, {SCRAM}, {}", writes(&["shop."]));
    lab.fixture.stop_operator()?;
    lab.apply(&(user("first", &spec) + &user("second", &spec)))?;
    lab.fixture.start_operator()?;
    lab.wait("first", "Ready")?;

    let message = lab.wait("second", "UserTaken")?;
    ensure!(message.contains("'first'") && lab.find("secret", "second")?.is_none(), "{message}");
    let first = lab.secret("first")?;
    lab.delete("first")?;
    lab.wait("second", "Ready")?;

    let second = lab.secret("second")?;
    lab.can_write(&second, "shop.orders")?;
    lab.cannot_write(&first, "shop.orders", "authenticat")
}

pub(super) fn granted(lab: &mut Lab<'_>) -> Result<()> {
    lab.kubectl(&["create", "namespace", "shop"])?;
    lab.apply(&user(
        "shop/shop.app",
        &format!("{SCRAM}, {}, quotas: {{requestPercentage: 500}}", writes(&["shop.", "bill"])),
    ))?;
    lab.wait("shop/shop.app", "NotGranted")?;
    lab.grant(r#"[{"namespace": "shop", "prefixes": ["shop.", "bill"]}]"#)?;
    lab.wait("shop/shop.app", "Ready")?;
    let secret = lab.secret("shop/shop.app")?;
    lab.can_write(&secret, "billing")?;

    create_in_kafka(lab, "shop.manual")?;
    let cluster_rights =
        "authorization: {type: simple, acls: [{resource: {type: cluster}, operations: [Alter]}]}";
    for (kind, id, spec, reason) in [
        ("KafkaUser", "shop/other", SCRAM, "NotGranted"),
        ("KafkaUser", "shop/shop.root", cluster_rights, "AclNotGranted"),
        ("KafkaUser", "shop/shop.manual", "adopt: true, quotas: {}", "UserExists"),
        ("KafkaTopic", "shop/shop.carts", "partitions: 1", "Ready"),
        ("KafkaTopic", "shop/carts", "partitions: 1", "NotGranted"),
    ] {
        lab.apply(&resource(kind, id, spec))?;
        lab.wait_for(kind, id, reason)?;
    }

    // A status that the operator did not write deletes nothing.
    let status = r#"{"status": {"username": "shop.manual", "managed": ["credentials", "acls", "quotas"]}}"#;
    lab.kubectl(&[
        "-n",
        "shop",
        "patch",
        "kafkauser",
        "shop.manual",
        "--subresource=status",
        "--type=merge",
        "-p",
        status,
    ])?;
    lab.wait("shop/shop.manual", "StatusUnverified")?;

    lab.grant(r#"[{"namespace": "shop", "prefixes": ["shop."]}]"#)?;
    lab.wait("shop/shop.app", "AclNotGranted")?;
    lab.cannot_write(&secret, "billing", "authoriz")?;
    lab.can_write(&secret, "shop.orders")?;
    lab.grant("null")?;
    lab.wait("shop/shop.app", "NotGranted")?;
    lab.has("shop.app", [0, 0, 0])?;
    lab.has("shop.manual", [1, 1, 1])?;
    lab.cannot_write(&secret, "shop.orders", "authenticat")?;
    lab.grant(r#"[{"namespace": "shop", "prefixes": ["shop.", "bill"]}]"#)?;
    lab.wait("shop/shop.app", "Ready")?;
    lab.can_write(&secret, "billing")
}

pub(super) fn namespace_deleted(lab: &mut Lab<'_>) -> Result<()> {
    lab.has("shop.app", [1, 2, 1])?;
    lab.kubectl(&["delete", "namespace", "shop", "--timeout=120s"])?;
    lab.has("shop.app", [0, 0, 0])?;
    lab.has("shop.manual", [1, 1, 1])
}

/// One periodic reconciliation finds all changes, so the scenario waits only once.
pub(super) fn drift(lab: &mut Lab<'_>) -> Result<()> {
    let acls = writes(&["shop."]);
    let secret =
        lab.create("drifting", &format!("{SCRAM}, {acls}, quotas: {{producerByteRate: 1048576}}"))?;
    let annotated = lab.create("annotated", &format!("{TLS}, {acls}"))?;
    lab.create("steady-a", &format!("{SCRAM}, {acls}"))?;
    lab.create("steady-b", &format!("{TLS}, {acls}"))?;
    let steady = [
        "get",
        "kafkauser,secret",
        "steady-a",
        "steady-b",
        "-o",
        "jsonpath={.items[*].metadata.resourceVersion}",
    ];
    let before = lab.kubectl(&steady)?;
    create_in_kafka(lab, "drifting")?;
    lab.kubectl(&["annotate", "secret", "annotated", "strimzi.io/force-renew=true"])?;

    lab.wait_event("drifting", "Drift")?;
    lab.has("drifting", [1, 1, 1])?;
    lab.can_write(&secret, "shop.orders")?;
    lab.cannot_write(&secret, "billing", "authoriz")?;
    lab.renewed("annotated", &annotated)?;
    let annotations = &lab.find("secret", "annotated")?.context("no Secret")?["metadata"]["annotations"];
    ensure!(annotations["strimzi.io/force-renew"].is_null(), "{annotations}");
    ensure!(lab.kubectl(&steady)? == before, "a user that matches its spec was written");
    Ok(())
}
