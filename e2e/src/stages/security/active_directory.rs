//! The stage `active-directory`: brokers whose keytab names only their account, with Samba as the domain controller, and
//! a link whose principal is in another realm than the brokers'. The trust between two realms is that of MIT's KDCs.

use std::net::Ipv4Addr;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use rustix::process::Signal;
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::ottla::up::Up;
use crate::harness::servers::kdc::{Kdc, jaas_entry};
use crate::harness::servers::samba::{self, Domain};
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait::eventually;

const ACCOUNT: &str = "svc-kafka";
const SERVICE: &str = "kafka/127.0.0.1";
const TOPIC: &str = "payments";
const RECORD: &str = "paid-in-full";

pub fn run(context: &Context) -> Result<Tally> {
    context.mirror()?; // beside `ottla`, where `up` finds it
    let mut checks = Checks::new();
    check_account(context, &mut checks)?;
    checks.check("a link logs in to brokers of another realm", copies_across_realms(context));
    Ok(checks.tally())
}

fn check_account(context: &Context, checks: &mut Checks) -> Result<()> {
    let domain = Domain::start(context)?;
    let brokers_keytab = domain.add_account(ACCOUNT)?;
    domain.add_service_principal_name(ACCOUNT, SERVICE)?;
    let source = start_source(context, json!({"realm": samba::REALM, "account": ACCOUNT}), &brokers_keytab)?;

    let keytab = domain.add_account("app")?;
    let principal = format!("app@{}", samba::REALM);
    let file = keytab.with_extension("properties").display().to_string();
    let properties = format!(
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=GSSAPI\nsasl.kerberos.service.name=kafka\n\
         sasl.jaas.config={} ottla.kdcs=\"{}\";\n",
        jaas_entry(&keytab, &principal).trim_end_matches(';'),
        domain.kdc_address()
    );
    std::fs::write(&file, properties)?;
    let address = source.text("/listeners/1/bootstrap")?;
    let log_in =
        || source.ottla(&["topics", "list", "-b", &address, "--command-config", &file], "").map(drop);

    checks.check("the error for an account without AES says what to set", names_the_attribute(log_in()));
    domain.enable_aes(ACCOUNT)?;
    checks.check("a client logs in to a broker that has only its account's keys", log_in());

    let login = json!({"principal": principal, "kdcs": [domain.kdc_address()]});
    checks.check("a link logs in there", link_copies(context, &source, login, &keytab));
    source.stop(Signal::INT)
}

fn names_the_attribute(login: Result<()>) -> Result<()> {
    let error = format!("{:#}", login.err().context("a ticket with RC4 was accepted")?);
    ensure!(error.contains("msDS-SupportedEncryptionTypes"), "{error}");
    Ok(())
}

fn copies_across_realms(context: &Context) -> Result<()> {
    let users = Kdc::start(context, "USERS.TEST", Ipv4Addr::LOCALHOST.into())?;
    let services = Kdc::start(context, "DATA.TEST", Ipv4Addr::LOCALHOST.into())?;
    for kdc in [&users, &services] {
        kdc.admin(&["addprinc", "-pw", "trust", "krbtgt/DATA.TEST@USERS.TEST"])?;
    }
    users.add_principal("mirror", &[])?;
    services.add_principal(SERVICE, &[])?;

    let listener =
        json!({"realm": "DATA.TEST", "principalToLocalRules": ["RULE:[1:$1@$0](.*@USERS.TEST)s/@.*//"]});
    let source = start_source(context, listener, &services.keytab(&[SERVICE])?)?;
    let login = json!({
        "principal": users.principal("mirror"),
        "kdcs": [users.address()],
        "serviceRealm": "DATA.TEST",
        "serviceKdcs": [services.address()],
    });
    link_copies(context, &source, login, &users.keytab(&["mirror"])?)?;
    source.stop(Signal::INT)
}

/// A cluster with one record, whose second listener has Kerberos.
fn start_source(context: &Context, mut authentication: Value, keytab: &Path) -> Result<Up> {
    authentication["type"] = json!("kerberos");
    authentication["keytab"] = json!({"secretName": "keys"});
    let listener =
        json!({"name": "tickets", "port": 9093, "type": "internal", "authentication": authentication});

    let source = start(context, &[cluster("source", Some(listener)), secret(keytab)?])?;
    source.ottla(&["topics", "create", TOPIC], "")?;
    source.ottla(&["produce", TOPIC], RECORD)?;
    Ok(source)
}

fn link_copies(context: &Context, source: &Up, mut login: Value, keytab: &Path) -> Result<()> {
    login["type"] = json!("kerberos");
    login["keytab"] = json!({"name": "keys", "key": "keytab"});
    let spec = json!({
        "source": {"bootstrapServers": source.text("/listeners/1/bootstrap")?, "authentication": login},
        "target": {"cluster": "target"},
        "mode": "OffsetPreserving",
    });

    let target = start(
        context,
        &[cluster("target", None), resource("KafkaMirrorLink", "copy", &spec), secret(keytab)?],
    )?;
    eventually("the copy", || {
        let copied = target.ottla(&["consume", TOPIC, "--from-beginning", "--exit-at-end"], "")?.text();
        ensure!(copied.contains(RECORD), "the target has {copied:?}");
        Ok(())
    })?;
    target.stop(Signal::INT)
}

fn start(context: &Context, objects: &[Value]) -> Result<Up> {
    let dir = context.scratch("site")?;
    let file = dir.join("site.yaml");
    let documents: Vec<String> = objects.iter().map(Value::to_string).collect();
    std::fs::write(&file, documents.join("\n---\n"))?;
    Up::start(context, &file, &dir.join("data"))
}

fn cluster(name: &str, second_listener: Option<Value>) -> Value {
    let mut listeners = vec![json!({"name": "open", "port": 9092, "type": "internal"})];
    listeners.extend(second_listener);
    let pool = json!({"name": "nodes", "roles": ["broker", "controller"], "replicas": 1, "storage": {"size": "1Gi"}});
    resource("KafkaCluster", name, &json!({"pools": [pool], "listeners": listeners}))
}

fn resource(kind: &str, name: &str, spec: &Value) -> Value {
    json!({"apiVersion": "ottla.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec})
}

fn secret(keytab: &Path) -> Result<Value> {
    Ok(json!({
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": "keys", "labels": {"ottla.dev/mirror-credentials": "true"}},
        "data": {"keytab": BASE64_STANDARD.encode(std::fs::read(keytab)?)},
    }))
}
