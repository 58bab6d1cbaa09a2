//! What the operator leaves alone, what a grant allows, and drift.

use anyhow::{Context as _, Result, ensure};
use client::{QuotaEntity, ScramChange};
use security::acl::{Acl, Operation, PatternType, Permission, ResourceType};
use security::scram::ScramMechanism;

use super::secured_cluster::{SCRAM, SecuredCluster, TLS, resource, user, writes};
use crate::harness::kubernetes::operator_fixture::CLUSTER;

/// Gives a principal a password, an ACL and a quota directly in Kafka.
fn create_in_kafka(secured: &SecuredCluster<'_>, name: &'static str) -> Result<()> {
    secured.kafka(move |client| async move {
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

pub(super) fn secrets(secured: &mut SecuredCluster<'_>) -> Result<()> {
    secured.fixture.kubectl(&["create", "secret", "generic", "theirs", "--from-literal=password=kept"])?;
    let ca = format!("{CLUSTER}-clients-ca");
    for (name, spec) in [("theirs", SCRAM), (&ca, TLS)] {
        let before = secured.read_secret(name)?;
        secured.apply(&user(name, spec))?;
        secured.wait(name, "SecretExists")?;
        secured.has(name, [0, 0, 0])?;
        secured.delete(name)?;
        ensure!(secured.read_secret(name)? == before, "the Secret {name} was changed");
    }

    let source = format!("password: {{valueFrom: {{secretKeyRef: {{name: {ca}, key: ca.key}}}}}}");
    secured.apply(&user("copy", &format!("authentication: {{type: scram-sha-512, {source}}}")))?;
    secured.wait("copy", "PasswordForbidden")?;
    secured.apply(&user("admin", SCRAM))?;
    secured.wait("admin", "ReservedName")?;

    for name in ["copy", "admin"] {
        ensure!(secured.find("secret", name)?.is_none(), "{name} has a Secret");
        secured.has(name, [0, 0, 0])?;
        secured.delete(name)?;
    }
    Ok(())
}

pub(super) fn adopted(secured: &mut SecuredCluster<'_>) -> Result<()> {
    create_in_kafka(secured, "Legacy_App")?;
    let spec = format!("userName: Legacy_App, {SCRAM}, {}", writes(&["shop.", "cart."]));
    secured.apply(&user("legacy", &spec))?;
    secured.wait("legacy", "UserExists")?;
    secured.delete("legacy")?;
    secured.has("Legacy_App", [1, 1, 1])?;

    let secret = secured.create("legacy", &format!("{spec}, adopt: true"))?;
    secured.wait_event("legacy", "Adopted")?;
    secured.has("Legacy_App", [1, 2, 1])?;
    secured.can_write(&secret, "shop.orders")?;
    secured.delete("legacy")?;

    // The resource declared no quotas.
    secured.has("Legacy_App", [0, 0, 1])
}

pub(super) fn duplicates(secured: &mut SecuredCluster<'_>) -> Result<()> {
    let spec = format!("userName: shared, adopt: true, {SCRAM}, {}", writes(&["shop."]));
    secured.fixture.stop_operator()?;
    secured.apply(&(user("first", &spec) + &user("second", &spec)))?;
    secured.fixture.start_operator()?;
    secured.wait("first", "Ready")?;

    let message = secured.wait("second", "UserTaken")?;
    ensure!(message.contains("'first'") && secured.find("secret", "second")?.is_none(), "{message}");
    let first = secured.secret("first")?;
    secured.delete("first")?;
    secured.wait("second", "Ready")?;

    let second = secured.secret("second")?;
    secured.can_write(&second, "shop.orders")?;
    secured.cannot_write(&first, "shop.orders", "authenticat")
}

pub(super) fn granted(secured: &mut SecuredCluster<'_>) -> Result<()> {
    secured.fixture.kubectl(&["create", "namespace", "shop"])?;
    secured.apply(&user(
        "shop/shop.app",
        &format!("{SCRAM}, {}, quotas: {{requestPercentage: 500}}", writes(&["shop.", "bill"])),
    ))?;
    secured.wait("shop/shop.app", "NotGranted")?;
    secured.grant(r#"[{"namespace": "shop", "prefixes": ["shop.", "bill"]}]"#)?;
    secured.wait("shop/shop.app", "Ready")?;
    let secret = secured.secret("shop/shop.app")?;
    secured.can_write(&secret, "billing")?;

    create_in_kafka(secured, "shop.manual")?;
    let cluster_rights =
        "authorization: {type: simple, acls: [{resource: {type: cluster}, operations: [Alter]}]}";
    for (kind, id, spec, reason) in [
        ("KafkaUser", "shop/other", SCRAM, "NotGranted"),
        ("KafkaUser", "shop/shop.root", cluster_rights, "AclNotGranted"),
        ("KafkaUser", "shop/shop.manual", "adopt: true, quotas: {}", "UserExists"),
        ("KafkaTopic", "shop/shop.carts", "partitions: 1", "Ready"),
        ("KafkaTopic", "shop/carts", "partitions: 1", "NotGranted"),
    ] {
        secured.apply(&resource(kind, id, spec))?;
        secured.wait_for(kind, id, reason)?;
    }

    // A status that the operator did not write deletes nothing.
    let status = r#"{"status": {"username": "shop.manual", "managed": ["credentials", "acls", "quotas"]}}"#;
    secured.fixture.kubectl(&[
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
    secured.wait("shop/shop.manual", "StatusUnverified")?;

    secured.grant(r#"[{"namespace": "shop", "prefixes": ["shop."]}]"#)?;
    secured.wait("shop/shop.app", "AclNotGranted")?;
    secured.cannot_write(&secret, "billing", "authoriz")?;
    secured.can_write(&secret, "shop.orders")?;
    secured.grant("null")?;
    secured.wait("shop/shop.app", "NotGranted")?;
    secured.has("shop.app", [0, 0, 0])?;
    secured.has("shop.manual", [1, 1, 1])?;
    secured.cannot_write(&secret, "shop.orders", "authenticat")?;
    secured.grant(r#"[{"namespace": "shop", "prefixes": ["shop.", "bill"]}]"#)?;
    secured.wait("shop/shop.app", "Ready")?;
    secured.can_write(&secret, "billing")
}

pub(super) fn namespace_deleted(secured: &mut SecuredCluster<'_>) -> Result<()> {
    secured.has("shop.app", [1, 2, 1])?;
    secured.fixture.kubectl(&["delete", "namespace", "shop", "--timeout=120s"])?;
    secured.has("shop.app", [0, 0, 0])?;
    secured.has("shop.manual", [1, 1, 1])
}

/// One periodic reconciliation finds all changes, so the scenario waits only once.
pub(super) fn drift(secured: &mut SecuredCluster<'_>) -> Result<()> {
    let acls = writes(&["shop."]);
    let secret =
        secured.create("drifting", &format!("{SCRAM}, {acls}, quotas: {{producerByteRate: 1048576}}"))?;
    let annotated = secured.create("annotated", &format!("{TLS}, {acls}"))?;
    secured.create("steady-a", &format!("{SCRAM}, {acls}"))?;
    secured.create("steady-b", &format!("{TLS}, {acls}"))?;
    let steady = [
        "get",
        "kafkauser,secret",
        "steady-a",
        "steady-b",
        "-o",
        "jsonpath={.items[*].metadata.resourceVersion}",
    ];
    let before = secured.fixture.kubectl(&steady)?;
    create_in_kafka(secured, "drifting")?;
    secured.fixture.kubectl(&["annotate", "secret", "annotated", "strimzi.io/force-renew=true"])?;

    secured.wait_event("drifting", "Drift")?;
    secured.has("drifting", [1, 1, 1])?;
    secured.can_write(&secret, "shop.orders")?;
    secured.cannot_write(&secret, "billing", "authoriz")?;
    secured.renewed("annotated", &annotated)?;
    let annotations = &secured.find("secret", "annotated")?.context("no Secret")?["metadata"]["annotations"];
    ensure!(annotations["strimzi.io/force-renew"].is_null(), "{annotations}");
    ensure!(secured.fixture.kubectl(&steady)? == before, "a user that matches its spec was written");
    Ok(())
}
