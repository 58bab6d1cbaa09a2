//! Passwords and certificates: creation, rotation and revocation.

use anyhow::{Result, ensure};
use serde_json::json;

use super::lab::{LIMIT, Lab, SCRAM, TLS, user, writes};
use crate::harness::kubernetes::operator_fixture::{CLUSTER, NAMESPACE};
use crate::harness::process;

pub(super) fn scram(lab: &mut Lab<'_>) -> Result<()> {
    let quotas = "quotas: {producerByteRate: 1048576, controllerMutationRate: 0.5}";
    let secret = lab.create("app", &format!("{SCRAM}, {}, {quotas}", writes(&["shop."])))?;
    lab.can_write(&secret, "shop.orders")?;
    lab.cannot_write(&secret, "billing", "authoriz")?;
    lab.has("app", [1, 1, 2])?;
    let trusted = lab.read_secret(&format!("{CLUSTER}-cluster-ca-cert"))?;
    ensure!(secret["ca.crt"] == trusted["ca.crt"], "ca.crt is not the listener CA");
    lab.refuses(&user("app", TLS), "changes the user's principal")?;

    lab.create("app", &format!("{SCRAM}, {}", writes(&["billing"])))?;
    lab.can_write(&secret, "billing")?;
    lab.cannot_write(&secret, "shop.orders", "authoriz")?;
    lab.has("app", [1, 1, 0])?;
    lab.create("app", &format!("{SCRAM}, {}, {quotas}", writes(&["billing"])))?;
    lab.delete("app")?;
    lab.has("app", [0, 0, 0])?;
    lab.cannot_write(&secret, "billing", "authenticat")?;
    process::wait_for_slowly("the deletion of the Secret", LIMIT, || {
        Ok(lab.find("secret", "app")?.is_none().then_some(()))
    })
}

pub(super) fn rotated(lab: &mut Lab<'_>) -> Result<()> {
    let acls = writes(&["shop."]);
    let first = lab.create("rotating", &format!("{SCRAM}, {acls}"))?;
    lab.kubectl(&["annotate", "kafkauser", "rotating", "ottla.dev/renew-credentials=1"])?;
    let second = lab.renewed("rotating", &first)?;
    lab.can_write(&second, "shop.orders")?;
    lab.cannot_write(&first, "shop.orders", "authenticat")?;

    let source = "password: {valueFrom: {secretKeyRef: {name: given, key: word}}}";
    lab.apply(&user("rotating", &format!("authentication: {{type: scram-sha-512, {source}}}, {acls}")))?;
    lab.wait("rotating", "PasswordNotFound")?;
    lab.can_write(&second, "shop.orders")?;
    let mut before = second;
    for (round, password) in
        ["first given password", " \"quoted\"; \\n=\nsecond lin€"].into_iter().enumerate()
    {
        let metadata = json!({"name": "given", "namespace": NAMESPACE});
        lab.apply(&json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"word": password}}).to_string())?;
        lab.kubectl(&[
            "annotate",
            "--overwrite",
            "kafkauser",
            "rotating",
            &format!("ottla.dev/renew-credentials=given-{round}"),
        ])?;

        let after = lab.renewed("rotating", &before)?;
        ensure!(after["password"] == password, "the Secret has another password than the given one");
        lab.can_write(&after, "shop.orders")?;
        lab.cannot_write(&before, "shop.orders", "authenticat")?;
        before = after;
    }
    Ok(())
}

pub(super) fn revoked(lab: &mut Lab<'_>) -> Result<()> {
    let spec = format!("{TLS}, {}", writes(&["shop."]));
    let leaked = lab.create("device", &spec)?;
    lab.can_write(&leaked, "shop.orders")?;
    lab.cannot_write(&leaked, "billing", "authoriz")?;
    lab.kubectl(&["annotate", "kafkauser", "device", "ottla.dev/renew-credentials=1"])?;
    let renewed = lab.renewed("device", &leaked)?;
    lab.wait_event("device", "CertificateRenewed")?;
    lab.mount()?;
    lab.cannot_write(&leaked, "shop.orders", "closed")?;
    lab.can_write(&renewed, "shop.orders")?;

    // A user of the same name must not bring the deleted one's certificate back.
    lab.delete("device")?;
    lab.has("CN=device", [0, 0, 0])?;
    let namesake = lab.create("device", &spec)?;
    lab.mount()?;
    lab.cannot_write(&renewed, "shop.orders", "closed")?;
    lab.can_write(&namesake, "shop.orders")
}

pub(super) fn recreated(lab: &mut Lab<'_>) -> Result<()> {
    let old = lab.create("survivor", &format!("{TLS}, {}", writes(&["shop."])))?;
    lab.kubectl(&["delete", "kafkacluster", CLUSTER, "--cascade=foreground", "--timeout=120s"])?;
    lab.kubectl(&["delete", "secret,pvc", "-l", &format!("ottla.dev/cluster={CLUSTER}"), "--timeout=120s"])?;
    lab.wait("survivor", "ClusterNotFound")?;
    lab.create_cluster()?;
    lab.wait("survivor", "Ready")?;
    let new = lab.secret("survivor")?;
    ensure!(new["user.crt"] != old["user.crt"], "the certificate is from the deleted CA");
    lab.can_write(&new, "shop.orders")
}

pub(super) fn undisclosed(lab: &mut Lab<'_>) -> Result<()> {
    let visible = lab.kubectl(&["get", "kafkausers,kafkaclusters,events,configmaps", "-A", "-o", "yaml"])?
        + &lab.kubectl(&["get", "secrets", "-A", "-o", "jsonpath={.items[*].metadata.labels}"])?
        + &std::fs::read_to_string(lab.fixture.log())?;
    ensure!(lab.seen.len() >= 10, "only {} passwords and keys were seen", lab.seen.len());
    let disclosed = lab.seen.iter().filter(|secret| visible.contains(*secret)).count();
    ensure!(disclosed == 0, "{disclosed} passwords or keys are disclosed");
    Ok(())
}
