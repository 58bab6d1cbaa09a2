//! Passwords and certificates: creation, rotation and revocation.

use anyhow::{Result, ensure};
use serde_json::json;

use super::secured_cluster::{LIMIT, SCRAM, SecuredCluster, TLS, user, writes};
use crate::harness::kubernetes::operator_fixture::{CLUSTER, NAMESPACE};
use crate::harness::wait;

pub(super) fn scram(secured: &mut SecuredCluster<'_>) -> Result<()> {
    let quotas = "quotas: {producerByteRate: 1048576, controllerMutationRate: 0.5}";
    let secret = secured.create("app", &format!("{SCRAM}, {}, {quotas}", writes(&["shop."])))?;
    secured.can_write(&secret, "shop.orders")?;
    secured.cannot_write(&secret, "billing", "authoriz")?;
    secured.has("app", [1, 1, 2])?;
    let trusted = secured.read_secret(&format!("{CLUSTER}-cluster-ca-cert"))?;
    ensure!(secret["ca.crt"] == trusted["ca.crt"], "ca.crt is not the listener CA");
    secured.refuses(&user("app", TLS), "changes the user's principal")?;

    secured.create("app", &format!("{SCRAM}, {}", writes(&["billing"])))?;
    secured.can_write(&secret, "billing")?;
    secured.cannot_write(&secret, "shop.orders", "authoriz")?;
    secured.has("app", [1, 1, 0])?;
    secured.create("app", &format!("{SCRAM}, {}, {quotas}", writes(&["billing"])))?;
    secured.delete("app")?;
    secured.has("app", [0, 0, 0])?;
    secured.cannot_write(&secret, "billing", "authenticat")?;
    wait::until_slowly("the deletion of the Secret", LIMIT, || {
        Ok(secured.find("secret", "app")?.is_none().then_some(()))
    })
}

pub(super) fn rotated(secured: &mut SecuredCluster<'_>) -> Result<()> {
    let acls = writes(&["shop."]);
    let first = secured.create("rotating", &format!("{SCRAM}, {acls}"))?;
    secured.fixture.kubectl(&["annotate", "kafkauser", "rotating", "ottla.dev/renew-credentials=1"])?;
    let second = secured.renewed("rotating", &first)?;
    secured.can_write(&second, "shop.orders")?;
    secured.cannot_write(&first, "shop.orders", "authenticat")?;

    let source = "password: {valueFrom: {secretKeyRef: {name: given, key: word}}}";
    secured
        .apply(&user("rotating", &format!("authentication: {{type: scram-sha-512, {source}}}, {acls}")))?;
    secured.wait("rotating", "PasswordNotFound")?;
    secured.can_write(&second, "shop.orders")?;
    let mut before = second;
    for (round, password) in
        ["first given password", " \"quoted\"; \\n=\nsecond lin€"].into_iter().enumerate()
    {
        let metadata = json!({"name": "given", "namespace": NAMESPACE});
        secured.apply(&json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"word": password}}).to_string())?;
        secured.fixture.kubectl(&[
            "annotate",
            "--overwrite",
            "kafkauser",
            "rotating",
            &format!("ottla.dev/renew-credentials=given-{round}"),
        ])?;

        let after = secured.renewed("rotating", &before)?;
        ensure!(after["password"] == password, "the Secret has another password than the given one");
        secured.can_write(&after, "shop.orders")?;
        secured.cannot_write(&before, "shop.orders", "authenticat")?;
        before = after;
    }
    Ok(())
}

pub(super) fn revoked(secured: &mut SecuredCluster<'_>) -> Result<()> {
    let spec = format!("{TLS}, {}", writes(&["shop."]));
    let leaked = secured.create("device", &spec)?;
    secured.can_write(&leaked, "shop.orders")?;
    secured.cannot_write(&leaked, "billing", "authoriz")?;
    secured.fixture.kubectl(&["annotate", "kafkauser", "device", "ottla.dev/renew-credentials=1"])?;
    let renewed = secured.renewed("device", &leaked)?;
    secured.wait_event("device", "CertificateRenewed")?;
    secured.mount()?;
    secured.cannot_write(&leaked, "shop.orders", "closed")?;
    secured.can_write(&renewed, "shop.orders")?;

    // A user of the same name must not bring the deleted one's certificate back.
    secured.delete("device")?;
    secured.has("CN=device", [0, 0, 0])?;
    let namesake = secured.create("device", &spec)?;
    secured.mount()?;
    secured.cannot_write(&renewed, "shop.orders", "closed")?;
    secured.can_write(&namesake, "shop.orders")
}

pub(super) fn recreated(secured: &mut SecuredCluster<'_>) -> Result<()> {
    let old = secured.create("survivor", &format!("{TLS}, {}", writes(&["shop."])))?;
    secured.fixture.kubectl(&[
        "delete",
        "kafkacluster",
        CLUSTER,
        "--cascade=foreground",
        "--timeout=120s",
    ])?;
    secured.fixture.kubectl(&[
        "delete",
        "secret,pvc",
        "-l",
        &format!("ottla.dev/cluster={CLUSTER}"),
        "--timeout=120s",
    ])?;
    secured.wait("survivor", "ClusterNotFound")?;
    secured.create_cluster()?;
    secured.wait("survivor", "Ready")?;
    let new = secured.secret("survivor")?;
    ensure!(new["user.crt"] != old["user.crt"], "the certificate is from the deleted CA");
    secured.can_write(&new, "shop.orders")
}

pub(super) fn undisclosed(secured: &mut SecuredCluster<'_>) -> Result<()> {
    let visible = secured.fixture.kubectl(&[
        "get",
        "kafkausers,kafkaclusters,events,configmaps",
        "-A",
        "-o",
        "yaml",
    ])? + &secured.fixture.kubectl(&[
        "get",
        "secrets",
        "-A",
        "-o",
        "jsonpath={.items[*].metadata.labels}",
    ])? + &std::fs::read_to_string(secured.fixture.log())?;
    ensure!(secured.seen.len() >= 10, "only {} passwords and keys were seen", secured.seen.len());
    let disclosed = secured.seen.iter().filter(|secret| visible.contains(*secret)).count();
    ensure!(disclosed == 0, "{disclosed} passwords or keys are disclosed");
    Ok(())
}
