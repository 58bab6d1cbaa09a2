//! The stage `kerberos-kubernetes`: a Kerberos listener, its users, delegation tokens and a link, with a KDC on this host.

use std::net::UdpSocket;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::kubernetes::Version;
use crate::harness::lab::{Lab, text};
use crate::harness::scenarios::runner;
use crate::harness::servers::kdc::Kdc;
use crate::harness::tally::Tally;
use crate::harness::wait::eventually;

const CLUSTER: &str = "kafkacluster/main";
const LINK: &str = "kafkamirrorlink/copy";
const USER: &str = "Alice_Smith";

/// The controller has a pod of its own, because it needs the tokens' key but no keytab.
const MANIFEST: &str = "
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: main}
spec:
  pools:
  - {name: brokers, roles: [broker], replicas: 1, storage: {size: 1Gi}}
  - {name: voters, roles: [controller], replicas: 1, firstNodeId: 100, storage: {size: 1Gi}}
  listeners:
  - name: internal
    port: 9092
    type: internal
    authentication: {type: kerberos, realm: EXAMPLE.TEST, keytab: {secretName: brokers}}
  - name: external
    port: 9094
    type: nodeport
    authentication: {type: kerberos, realm: EXAMPLE.TEST, keytab: {secretName: brokers}}
  authorization: {type: simple, superUsers: [mirror]}
  delegationTokens: {}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: standby}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  - {name: external, port: 9094, type: nodeport, allowAnonymous: true}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec: {cluster: main, partitions: 1}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: alice}
spec:
  cluster: main
  userName: Alice_Smith
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: orders}, operations: [Write]}
    - {resource: {type: user, name: 'User:spark'}, operations: [CreateTokens]}
  quotas: {producerByteRate: 1048576}
";

pub fn run(context: &Context) -> Result<Tally> {
    type Step = fn(&Lab, &Kdc) -> Result<()>;
    let steps: [(&str, Step); 5] = [
        ("the status names the missing principals, whose keys restart no pod", keytab_is_completed),
        ("a principal has exactly the ACLs of its KafkaUser", user_has_rights),
        ("a link logs in with a Secret, and follows its rotation", link_copies),
        ("a token logs in, also after the loss of the key's Secret; a password does not", token_logs_in),
        ("a corrupt keytab is reported and does not reach the brokers", corrupt_keytab),
    ];
    runner::in_lab(context, Version::selected()?, |lab, checks| {
        crate::harness::scenarios::installs(lab)?;
        // Pods reach this host at its address on the route to their node. No packet is sent.
        let route = UdpSocket::bind("0.0.0.0:0")?;
        route.connect((text(&lab.operator()?, "/status/hostIP"), 88))?;
        let kdc = Kdc::start(context, "EXAMPLE.TEST", route.local_addr()?.ip())?;
        [USER, "mirror", "stranger"].iter().try_for_each(|name| kdc.add_principal(name, &[]))?;
        for (name, step) in steps {
            checks.check(name, step(lab, &kdc).with_context(|| lab.describe()));
        }
        Ok(())
    })
}

fn keytab_is_completed(lab: &Lab, kdc: &Kdc) -> Result<()> {
    lab.apply(MANIFEST)?;
    lab.wait(CLUSTER, "jsonpath={.status.nodes}=2/2")?;
    lab.wait_reason(CLUSTER, "KeytabsComplete", "SecretNotFound")?;
    let before = containers(lab)?;
    let needed = principals(lab, "servicePrincipals")?;
    let names: Vec<&str> = needed.iter().map(String::as_str).collect();
    ensure!(names.contains(&"kafka/main-bootstrap.kafka.svc@EXAMPLE.TEST"), "the status lists {names:?}");
    names.iter().try_for_each(|name| kdc.add_principal(name, &[]))?;

    give(lab, "brokers", &kdc.keytab(&names[..1])?)?;
    lab.wait_reason(CLUSTER, "KeytabsComplete", "MissingPrincipals")?;
    lab.wait_ready(CLUSTER)?;
    let missing = principals(lab, "missingPrincipals")?;
    ensure!(missing == names[1..], "of {names:?} the status misses {missing:?}");

    give(lab, "brokers", &kdc.keytab(&names)?)?;
    lab.wait(CLUSTER, "condition=KeytabsComplete")?;
    let login = kdc.client_properties(USER)?;
    eventually("a login", || ottla(lab, &login, "topics list"))?;
    ensure!(containers(lab)? == before, "a broker was restarted");
    Ok(())
}

fn user_has_rights(lab: &Lab, kdc: &Kdc) -> Result<()> {
    lab.wait_ready("kafkatopic/orders")?;
    lab.wait_ready("kafkauser/alice")?;
    ottla(lab, &kdc.client_properties(USER)?, "produce orders")?;
    is_refused(ottla(lab, &kdc.client_properties("stranger")?, "produce orders"), "authoriz")
}

fn link_copies(lab: &Lab, kdc: &Kdc) -> Result<()> {
    give(lab, "link", &kdc.keytab(&["mirror"])?)?;
    kdc.rotate_keys("mirror")?;
    let login = json!({
        "type": "kerberos",
        "principal": kdc.principal("mirror"),
        "keytab": {"name": "link", "key": "keytab"},
        "kdcs": [kdc.address().to_string()],
    });

    let source = json!({"bootstrapServers": "main-bootstrap.kafka.svc:9092", "authentication": login});
    let link = json!({
        "apiVersion": "ottla.dev/v1alpha1",
        "kind": "KafkaMirrorLink",
        "metadata": {"name": "copy"},
        "spec": {"source": source, "target": {"cluster": "standby"}, "mode": "OffsetPreserving"},
    });
    lab.apply(&link.to_string())?;
    lab.wait_reason(LINK, "Ready", "SourceAuthenticationFailed")?;
    give(lab, "link", &kdc.keytab(&["mirror"])?)?;
    lab.wait_ready(LINK)?;
    eventually("the copy", || {
        let records = lab.consume("standby", "orders")?;
        ensure!(records == ["record"], "it has {records:?}");
        Ok(())
    })
}

fn token_logs_in(lab: &Lab, kdc: &Kdc) -> Result<()> {
    let alice = kdc.client_properties(USER)?;
    ottla(lab, &alice, "tokens create --owner User:spark")?;
    is_refused(ottla(lab, &alice, "tokens create --owner User:mirror"), "authoriz")?;
    let token: Value = serde_json::from_str(&ottla(lab, &alice, "tokens create -o json")?)?;
    let login = scram_properties(lab, text(&token, "/items/0/id"), text(&token, "/items/0/hmac"), true)?;
    eventually("the token's login", || ottla(lab, &login, "produce orders"))?;

    lab.kubectl(&["delete", "secret/main-delegation-tokens", "pod/main-brokers-0"])?;
    eventually("the key's Secret", || lab.get("secret/main-delegation-tokens"))?;
    eventually("the token's login after the restart", || ottla(lab, &login, "produce orders"))?;

    lab.apply(
        "apiVersion: ottla.dev/v1alpha1\nkind: KafkaUser\nmetadata: {name: bob}\n\
         spec: {cluster: main, authentication: {type: scram-sha-512}}",
    )?;
    lab.wait_ready("kafkauser/bob")?;
    let password = BASE64_STANDARD.decode(text(&lab.get("secret/bob")?, "/data/password"))?;
    let login = scram_properties(lab, "bob", &String::from_utf8(password)?, false)?;
    is_refused(ottla(lab, &login, "topics list"), "authenticat")
}

fn corrupt_keytab(lab: &Lab, kdc: &Kdc) -> Result<()> {
    let before = containers(lab)?;
    give(lab, "brokers", &kdc.config())?;
    lab.wait_reason(CLUSTER, "KeytabsComplete", "InvalidKeytab")?;
    ensure!(containers(lab)? == before, "a broker was restarted");
    lab.kubectl(&["delete", "pod/main-brokers-0"])?;
    let login = kdc.client_properties(USER)?;
    eventually("a login after the restart", || ottla(lab, &login, "produce orders")).map(drop)
}

/// Creates or changes a Secret.
fn give(lab: &Lab, name: &str, keytab: &Path) -> Result<()> {
    let metadata = json!({"name": name, "labels": {"ottla.dev/mirror-credentials": "true"}});
    let data = json!({"keytab": BASE64_STANDARD.encode(std::fs::read(keytab)?)});
    lab.apply(&json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data}).to_string())
}

/// A list in the statuses of all listeners.
fn principals(lab: &Lab, field: &str) -> Result<Vec<String>> {
    let names =
        lab.kubectl(&["get", CLUSTER, &format!("-o=jsonpath={{.status.listeners[*].{field}[*]}}")])?;
    Ok(names.split_whitespace().map(str::to_owned).collect())
}

/// The IDs of the nodes' containers, which change with every restart.
fn containers(lab: &Lab) -> Result<String> {
    let ids = "-o=jsonpath={.items[*].status.containerStatuses[*].containerID}";
    lab.kubectl(&["get", "pod/main-brokers-0", "pod/main-voters-100", ids])
}

fn scram_properties(lab: &Lab, user: &str, password: &str, is_token: bool) -> Result<PathBuf> {
    let file = lab.context.scratch("login")?.join("client.properties");
    let properties = format!(
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\n\
         sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=\"{user}\" \
         password=\"{password}\" tokenauth=\"{is_token}\";\n"
    );
    std::fs::write(&file, properties)?;
    Ok(file)
}

fn ottla(lab: &Lab, login: &Path, command: &str) -> Result<String> {
    let option = format!("--command-config={}", login.display());
    let arguments: Vec<&str> = command.split(' ').chain([option.as_str()]).collect();
    Ok(lab.ottla("main", &arguments, "record\n")?.stdout)
}

fn is_refused(result: Result<String>, cause: &str) -> Result<()> {
    match result {
        Ok(_) => bail!("the request was accepted"),
        Err(error) if format!("{error:#}").to_lowercase().contains(cause) => Ok(()),
        Err(error) => Err(error),
    }
}
