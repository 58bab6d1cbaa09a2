//! Secured clusters: listeners with TLS and authentication, their certificates and CAs, and turning on authorization.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

use super::changes::is_accepted;
use super::replicated::{self, ROLL_LIMIT};
use super::writer::{while_writing, with_writer};
use crate::harness::compat::kafka_tools::Jvm;
use crate::harness::lab::{LIMIT, Lab, text};
use crate::harness::{process, wait};

/// The cluster of [`MANIFEST`].
pub const CLUSTER: &str = "secure";
const RESOURCE: &str = "kafkacluster/secure";
const POD: &str = "secure-nodes-0";

/// Every listener is secured. The tests reach those of type `nodeport`.
const MANIFEST: &str = "
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: secure}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 3, storage: {size: 1Gi}}
  listeners:
  - {name: scram, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  - {name: external, port: 9094, type: nodeport, tls: true, authentication: {type: scram-sha-512}}
  - {name: mutual, port: 9095, type: nodeport, tls: true, authentication: {type: tls}}
  authorization: {type: simple}
  certificateAuthorities: {overlap: 1m}
  deletionPolicy: Delete
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: payments}
spec: {cluster: secure, partitions: 3}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: salaries}
spec: {cluster: secure, partitions: 1}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: shop}
spec:
  cluster: secure
  listener: external
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: payments}, operations: [Write]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: audit}
spec:
  cluster: secure
  authentication: {type: tls}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: payments}, operations: [Read]}
    - {resource: {type: group, name: audit}, operations: [Read]}
";

/// Kafka's Java client, configured by a user's Secret alone, has exactly the user's permissions.
pub fn users_connect(lab: &Lab) -> Result<()> {
    lab.apply(MANIFEST)?;
    for resource in
        [RESOURCE, "kafkatopic/payments", "kafkatopic/salaries", "kafkauser/shop", "kafkauser/audit"]
    {
        lab.wait_ready(resource)?;
    }

    for listener in lab.get(RESOURCE)?["status"]["listeners"].as_array().context("no listeners")? {
        let is_complete = listener["missingNames"].is_null() && listener["certificates"][0].is_string();
        ensure!(is_complete, "the status of a listener is {listener}");
    }

    let mut jvm = Jvm::start(lab.context, None)?;
    let shop = Credentials::for_user(lab, "shop")?;
    let audit = Credentials::for_user(lab, "audit")?;
    let printed = shop.produce(&mut jvm, "payments", "first\nsecond\nthird\n")?;
    ensure!(!printed.contains("Exception"), "writing to an allowed topic: {printed}{}", lab.describe());

    let printed = shop.produce(&mut jvm, "salaries", "forbidden\n")?;
    ensure!(printed.contains("TopicAuthorizationException"), "writing to another topic: {printed}");
    let read = "--topic payments --group audit --from-beginning --max-messages 3 --timeout-ms 60000";
    let printed = audit.run(&mut jvm, "console-consumer", read, "")?;
    ensure!(["first", "second", "third"].iter().all(|line| printed.contains(line)), "reading: {printed}");
    Ok(())
}

/// `kubectl exec` has every right without any option.
pub fn administered(lab: &Lab) -> Result<()> {
    let topics = lab.kubectl(&["exec", POD, "--", "ottla", "topics", "list", "-o", "name"])?;
    ensure!(
        topics.contains("topic/payments") && topics.contains("topic/salaries"),
        "the topics are {topics}"
    );
    let quorum = lab.kubectl(&["exec", POD, "--", "ottla", "quorum", "describe"])?;
    ensure!(quorum.contains("leader"), "the quorum is {quorum}");
    Ok(())
}

/// The nodes' ports refuse a user's and a listener's certificate, and a client listener refuses the nodes'.
pub fn authorities_are_separate(lab: &Lab) -> Result<()> {
    let pod = lab.get(&format!("pod/{POD}"))?;
    let host = text(&pod, "/status/podIP");
    let node = entry(lab, "secure-certificates", "node.pem")?;
    let nodes_ca = entry(lab, "secure-certificates", "authorities.pem")?;
    let user = entry(lab, "audit", "user.key")? + &entry(lab, "audit", "user.crt")?;
    let listener = entry(lab, "secure-listeners", "mutual.pem")?;
    let listener_ca = listener_cas(lab, RESOURCE)?.concat();

    for (port, cas, accepted) in
        [(9090, &nodes_ca, &node), (9091, &nodes_ca, &node), (9095, &listener_ca, &user)]
    {
        for (name, keystore) in [("the nodes'", &node), ("a user's", &user), ("a listener's", &listener)] {
            let is_accepted = is_accepted((host, port), keystore.as_bytes(), cas.as_bytes())?;
            ensure!(
                is_accepted == (keystore == accepted),
                "port {port} accepts {name} certificate: {is_accepted}"
            );
        }
    }
    Ok(())
}

/// A listener gets a certificate with another name, and no container restarts.
pub fn listener_renewed(lab: &Lab) -> Result<()> {
    let containers = containers(lab)?;
    let old = entry(lab, "secure-listeners", "external.pem")?;
    let patch = json!([{"op": "add", "path": "/spec/listeners/1/certificate", "value": {"alternativeNames": ["kafka.example.com"]}}]);
    lab.kubectl(&["patch", RESOURCE, "--type=json", "--patch", &patch.to_string()])?;
    wait_presented(lab, &old)?;
    writes(lab, &Credentials::for_user(lab, "shop")?)?;
    ensure!(containers == self::containers(lab)?, "a container was restarted");
    Ok(())
}

/// A client that took the bundle once is not disturbed by a new listener CA, and the old CA is dropped.
pub fn listener_ca_replaced(lab: &Lab) -> Result<()> {
    let containers = containers(lab)?;
    let old_ca = listener_cas(lab, RESOURCE)?.concat();
    let old = entry(lab, "secure-listeners", "external.pem")?;
    lab.kubectl(&["annotate", RESOURCE, "ottla.dev/replace-listener-ca=1"])?;
    wait::until_slowly("the user's Secret to have both CAs", LIMIT, || {
        let cas = listener_cas(lab, RESOURCE)?;
        let given = entry(lab, "shop", "ca.crt")?;
        Ok((cas.len() == 2 && cas.iter().all(|ca| given.contains(ca))).then_some(()))
    })?;

    let credentials = Credentials::for_user(lab, "shop")?;
    writes(lab, &credentials)?;
    wait_presented(lab, &old)?;
    writes(lab, &credentials)?;
    wait::until_slowly("the old CA to be dropped", ROLL_LIMIT, || {
        Ok((!entry(lab, "secure-cluster-ca-cert", "ca.crt")?.contains(&old_ca)).then_some(()))
    })?;
    ensure!(containers == self::containers(lab)?, "a container was restarted");
    Ok(())
}

/// The API server of the tests has no cert-manager.
pub fn cert_manager_is_missing(lab: &Lab) -> Result<()> {
    let containers = containers(lab)?;
    let path = "/spec/listeners/0/certificate";
    let add = json!([{"op": "add", "path": path, "value": {"issuerRef": {"name": "company"}}}]);
    lab.kubectl(&["patch", RESOURCE, "--type=json", "--patch", &add.to_string()])?;
    lab.wait(RESOURCE, "jsonpath={.status.conditions[0].reason}=CertManagerMissing")?;
    lab.kubectl(&[
        "patch",
        RESOURCE,
        "--type=json",
        "--patch",
        &json!([{"op": "remove", "path": path}]).to_string(),
    ])?;
    lab.wait_ready(RESOURCE)?;
    ensure!(containers == self::containers(lab)?, "a container was restarted");
    Ok(())
}

/// cert-manager's API, without a controller behind it.
pub const CERTIFICATE_CRD: &str = "
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: certificates.cert-manager.io}
spec:
  group: cert-manager.io
  scope: Namespaced
  names: {kind: Certificate, plural: certificates}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
";

/// A listener takes its certificate from cert-manager, whose part the test plays, then from a Secret that is renewed, and
/// then from the listener CA again. No container restarts.
pub fn certificates_from_elsewhere(lab: &Lab) -> Result<()> {
    let containers = containers(lab)?;
    let set_source = |source: Value| {
        let patch = json!([{"op": "add", "path": "/spec/listeners/1/certificate", "value": source}]);
        lab.kubectl(&["patch", RESOURCE, "--type=json", "--patch", &patch.to_string()]).map(drop)
    };
    let presents_after = |act: &dyn Fn() -> Result<()>| {
        let old = entry(lab, "secure-listeners", "external.pem")?;
        act().and_then(|()| wait_presented(lab, &old))
    };
    lab.apply(CERTIFICATE_CRD)?;
    lab.wait("crd/certificates.cert-manager.io", "condition=Established")?;
    set_source(json!({"issuerRef": {"name": "company"}}))?;

    let certificate = "certificates.cert-manager.io/secure-external-tls";
    let requested = wait::until_slowly("the Certificate", LIMIT, || lab.find(certificate))?;
    let addresses: Vec<String> = serde_json::from_value(requested["spec"]["ipAddresses"].clone())?;
    let issue = |secret: &str| {
        let issued = rcgen::generate_simple_self_signed(addresses.clone())?;
        let data = json!({"tls.crt": issued.cert.pem(), "tls.key": issued.signing_key.serialize_pem(), "ca.crt": issued.cert.pem()});
        lab.apply(
            &json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": secret}, "stringData": data})
                .to_string(),
        )
    };
    presents_after(&|| issue(text(&requested, "/spec/secretName")))?;
    presents_after(&|| issue("own").and_then(|()| set_source(json!({"secretName": "own"}))))?;
    ensure!(lab.find(certificate)?.is_none(), "the unused Certificate is still there");

    presents_after(&|| issue("own"))?;
    wait::until_slowly("the user's Secret to follow", LIMIT, || {
        Ok(entry(lab, "shop", "ca.crt")?.contains(&entry(lab, "own", "ca.crt")?).then_some(()))
    })?;
    writes(lab, &Credentials::for_user(lab, "shop")?)?;
    presents_after(&|| set_source(json!({})))?;
    lab.kubectl(&["delete", "secret/own", "secret/secure-external-tls"])?;
    ensure!(containers == self::containers(lab)?, "a container was restarted");
    Ok(())
}

/// The cluster's CAs and certificates are deleted with it.
pub fn deleted(lab: &Lab) -> Result<()> {
    super::delete_cluster(lab, CLUSTER)?;
    wait::until_slowly("the cluster's Secrets to be deleted", LIMIT, || {
        Ok((!lab.kubectl(&["get", "secrets", "-o", "name"])?.contains("secret/secure-")).then_some(()))
    })
}

/// A running cluster first logs denials and then enforces its ACLs, while an anonymous client writes.
pub fn authorized_in_two_steps(lab: &Lab) -> Result<()> {
    let step = |enforce: bool| {
        replicated::change(lab, json!({"authorization": {"type": "simple", "enforce": enforce}}))?;
        replicated::wait_reason(lab, "Ready")
    };
    with_writer(lab, |writer| step(false).and_then(|()| writer.wait_for_progress()))?;
    let selector = format!("--selector=ottla.dev/cluster={}", replicated::CLUSTER);
    let logs = lab.kubectl(&["logs", &selector, "--tail=-1"])?;
    ensure!(logs.contains("User:ANONYMOUS"), "no denial was logged: {}", process::tail(&logs, 20));

    let bootstrap = lab.bootstrap(replicated::CLUSTER)?;
    // The check for under-replicated partitions also lists the cluster's reassignments.
    for right in [&format!("All --topic {}", replicated::TOPIC), "Describe --cluster"] {
        let allow = format!(
            "--bootstrap-server {bootstrap} --add --allow-principal User:ANONYMOUS --operation {right}"
        );
        let allow: Vec<&str> = allow.split(' ').collect();
        lab.context.kafka()?.tool("org.apache.kafka.tools.AclCommand", &allow)?.success("kafka-acls")?;
    }
    while_writing(lab, || step(true))?;
    let denied = lab.ottla(replicated::CLUSTER, &["topics", "create", "forbidden"], "").err();
    let denied = format!("{:#}", denied.context("an anonymous client created a topic")?);
    ensure!(denied.to_lowercase().contains("authoriz"), "{denied}");
    Ok(())
}

/// What a user's Secret gives a Java client.
pub struct Credentials {
    bootstrap: String,
    properties: PathBuf,
}

impl Credentials {
    /// Takes the Secret as it is now.
    pub fn for_user(lab: &Lab, user: &str) -> Result<Self> {
        let properties = lab.context.scratch("credentials")?.join("client.properties");
        std::fs::write(&properties, entry(lab, user, "client.properties")?)?;
        Ok(Self { bootstrap: entry(lab, user, "bootstrap.servers")?, properties })
    }

    /// Runs one of Kafka's tools, and returns what it printed.
    pub fn run(&self, jvm: &mut Jvm, tool: &str, arguments: &str, input: &str) -> Result<String> {
        let properties = self.properties.display().to_string();
        let arguments: Vec<&str> = arguments.split(' ').chain(["--command-config", &properties]).collect();
        Ok(jvm.run(tool, &self.bootstrap, &arguments, input)?.1)
    }

    fn produce(&self, jvm: &mut Jvm, topic: &str, lines: &str) -> Result<String> {
        self.run(jvm, "console-producer", &format!("--topic {topic} --sync"), lines)
    }
}

fn writes(lab: &Lab, credentials: &Credentials) -> Result<()> {
    let printed = credentials.produce(&mut Jvm::start(lab.context, None)?, "payments", "more\n")?;
    ensure!(!printed.contains("Exception"), "{printed}");
    Ok(())
}

/// The text of a key of a Secret.
pub fn entry(lab: &Lab, secret: &str, key: &str) -> Result<String> {
    let data = lab.get(&format!("secret/{secret}"))?["data"][key].take();
    let encoded = data.as_str().with_context(|| format!("Secret {secret} has no key {key}"))?;
    Ok(String::from_utf8(BASE64_STANDARD.decode(encoded)?)?)
}

/// The CAs of a cluster's listener `external`, as the status lists them.
pub fn listener_cas(lab: &Lab, resource: &str) -> Result<Vec<String>> {
    let cluster = lab.get(resource)?;
    let listeners = cluster["status"]["listeners"].as_array().context("no listeners")?;
    let external = listeners.iter().find(|listener| listener["name"] == "external").context("no listener")?;
    Ok(serde_json::from_value(external["certificates"].clone())?)
}

fn pods(lab: &Lab) -> Result<Vec<Value>> {
    let selector = format!("--selector=ottla.dev/cluster={CLUSTER}");
    let mut list: Value = serde_json::from_str(&lab.kubectl(&["get", "pods", &selector, "-o", "json"])?)?;
    Ok(serde_json::from_value(list["items"].take())?)
}

/// The ID of each pod's broker container, which any restart changes.
fn containers(lab: &Lab) -> Result<BTreeMap<String, String>> {
    let ids = |pod: &Value| {
        ["/metadata/name", "/status/containerStatuses/0/containerID"].map(|at| text(pod, at).to_owned())
    };
    Ok(pods(lab)?.iter().map(|pod| ids(pod).into()).collect())
}

/// Waits until the listener `external` has another key store than `old`, and every broker presents its certificate.
fn wait_presented(lab: &Lab, old: &str) -> Result<()> {
    let compact = |text: &str| text.split_whitespace().collect::<String>();
    let new = wait::until_slowly("a new certificate", ROLL_LIMIT, || {
        Ok(Some(entry(lab, "secure-listeners", "external.pem")?).filter(|new| new != old))
    })?;
    let certificate = compact(&new[new.find("-----BEGIN CERTIFICATE").context("no certificate")?..]);

    for pod in pods(lab)? {
        let address = format!("{}:9094", text(&pod, "/status/podIP"));
        wait::until_slowly(&format!("{address} to present the new certificate"), LIMIT, || {
            let mut keytool = Command::new("keytool");
            keytool.args(["-printcert", "-rfc", "-sslserver", &address]);
            Ok(compact(&process::run("keytool", &mut keytool, LIMIT)?.stdout)
                .contains(&certificate)
                .then_some(()))
        })?;
    }
    Ok(())
}
