//! The stage `cert-manager`: cert-manager's controllers issue the certificates of two listeners from a private CA, and
//! renew them when they are due, while clients write and read.
//!
//! cert-manager's admission webhook does not run, so only its CRD validates the operator's `Certificate`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::kubernetes::{Version, controllers};
use crate::harness::lab::{LIMIT, Lab, text};
use crate::harness::ottla::Ottla;
use crate::harness::process::{self, Process};
use crate::harness::scenarios::secure::entry;
use crate::harness::scenarios::{self, runner};
use crate::harness::tally::Tally;
use crate::harness::wait::{self, eventually};

const CLUSTER: &str = "kafkacluster/main";
/// The `Certificate` of each listener, which is also the name of its Secret, and the listener's port.
const LISTENERS: [(&str, u16); 2] = [("main-internal-tls", 9093), ("main-external-tls", 9094)];

const RESOURCES: &str = "
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: main}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 3, storage: {size: 1Gi}}
  listeners:
  - name: internal
    port: 9093
    type: internal
    tls: true
    authentication: {type: scram-sha-512}
    certificate: {issuerRef: {name: company}}
  - name: external
    port: 9094
    type: nodeport
    tls: true
    authentication: {type: scram-sha-512}
    certificate: {issuerRef: {name: company}, subject: {organizations: [Example]}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec: {cluster: main, partitions: 3}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: shop}
spec: {cluster: main, listener: external, authentication: {type: scram-sha-512}}
";

/// A private CA, as cert-manager's manual creates one.
const ISSUER: &str = "
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: self-signed}
spec: {selfSigned: {}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: company-ca}
spec:
  isCA: true
  commonName: Example CA
  duration: 8760h
  secretName: company-ca
  privateKey: {algorithm: ECDSA}
  issuerRef: {name: self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: company}
spec: {ca: {secretName: company-ca}}
";

pub fn run(context: &Context) -> Result<Tally> {
    runner::in_lab(context, Version::selected()?, |lab, checks| {
        scenarios::installs(lab)?;
        controllers::install_crds(
            context,
            lab.kubernetes,
            "github.com/cert-manager/cert-manager",
            "deploy/crds",
        )?;
        let mut command = controllers::command(context, lab.kubernetes, "./cert-manager")?;
        let log = context.scratch("cert-manager")?.join("log");
        let _cert_manager = Process::spawn("cert-manager", &mut command, &log)?;

        type Step = fn(&Lab) -> Result<()>;
        let steps: [(&str, Step); 3] = [
            ("a cluster waits for its issuer, and says so", waits),
            ("the brokers present the certificates that cert-manager has issued", issued),
            ("a renewal disturbs no client and restarts no container", renewed),
        ];
        for (name, step) in steps {
            // Each continues from the one before.
            step(lab).context(name).with_context(|| {
                lab.describe() + &process::tail(&fs::read_to_string(&log).unwrap_or_default(), 20)
            })?;
            checks.check(name, Ok(()));
        }
        Ok(())
    })
}

fn waits(lab: &Lab) -> Result<()> {
    lab.apply(RESOURCES)?;
    eventually("the cluster to repeat cert-manager's message", || {
        let certificate = lab.get("certificate/main-internal-tls")?;
        let message = condition(&certificate, "Ready")?["message"].as_str().context("no message")?;

        let cluster = lab.get(CLUSTER)?;
        let ready = condition(&cluster, "Ready")?;
        ensure!(ready["status"] == "False" && text(ready, "/message").contains(message), "{ready}");
        Ok(())
    })
}

fn issued(lab: &Lab) -> Result<()> {
    lab.apply(ISSUER)?;
    for resource in [CLUSTER, "kafkatopic/orders", "kafkauser/shop"] {
        lab.wait_ready(resource)?;
    }
    eventually("the brokers to present the certificates", || check_presented(lab))?;

    for listener in lab.get(CLUSTER)?["status"]["listeners"].as_array().context("no listeners")? {
        ensure!(listener["missingNames"].is_null(), "a certificate lacks names: {listener}");
    }
    let company = entry(lab, "company-ca", "tls.crt")?;
    let trusted = entry(lab, "shop", "ca.crt")?;
    ensure!(trusted.contains(company.trim()), "the user's Secret does not have the issuer's CA");
    Ok(())
}

/// One consumer keeps its connections throughout, and each write opens new ones. Both use the Secret of the first day.
fn renewed(lab: &Lab) -> Result<()> {
    let containers = containers(lab)?;
    let mut producer = Producer::new(lab)?;
    let output = lab.context.scratch("consumer")?.join("output");
    let mut consume = ottla(lab, &producer.properties, &["consume", "orders", "--from-beginning"])?;
    let mut consumer = Process::spawn("the consumer", &mut consume, &output)?;

    for (certificate, _) in LISTENERS {
        let old_key = entry(lab, certificate, "tls.key")?;
        // It lasts 90 days, so this makes it due a minute after it was issued.
        set_renew_before(lab, certificate, "2159h59m".into())?;
        producer.write_until(&format!("the renewal of {certificate}"), || {
            ensure!(entry(lab, certificate, "tls.key")? != old_key, "its Secret has the old key");
            Ok(())
        })?;
        set_renew_before(lab, certificate, Value::Null)?;
    }
    producer.write_until("the brokers to present the new certificates", || check_presented(lab))?;
    producer.write()?;

    eventually("the consumer to read every record once", || {
        let printed = fs::read_to_string(&output)?;
        let mut read: Vec<&str> = printed.lines().filter(|line| line.starts_with("record-")).collect();
        read.sort_unstable();
        ensure!(
            read == producer.written,
            "{} were written, and it printed {printed}",
            producer.written.len()
        );
        Ok(())
    })?;
    ensure!(consumer.status()?.is_none(), "the consumer has exited");
    ensure!(self::containers(lab)? == containers, "a container was restarted");
    println!("         {} records were written meanwhile", producer.written.len());
    lab.wait_ready(CLUSTER)
}

fn set_renew_before(lab: &Lab, certificate: &str, value: Value) -> Result<()> {
    let patch = json!({"spec": {"renewBefore": value}}).to_string();
    lab.kubectl(&["patch", "certificate", certificate, "--type=merge", "--patch", &patch]).map(drop)
}

/// Checks that every broker presents, on each listener, the certificate that is in cert-manager's Secret.
fn check_presented(lab: &Lab) -> Result<()> {
    let pods = lab.get_list("pods", "ottla.dev/pool")?;
    ensure!(pods.len() == 3, "the cluster has {} pods", pods.len());

    for (secret, port) in LISTENERS {
        let issued = entry(lab, secret, "tls.crt")?;
        for pod in &pods {
            let address = format!("{}:{port}", text(pod, "/status/podIP"));
            let mut openssl = Command::new("openssl");
            openssl.args(["s_client", "-showcerts", "-connect", &address]);
            let presented = process::run("openssl", &mut openssl, LIMIT)?.stdout;
            ensure!(presented.contains(issued.trim()), "{address} does not present {secret}");
        }
    }
    Ok(())
}

fn condition<'a>(object: &'a Value, kind: &str) -> Result<&'a Value> {
    let mut conditions = object["status"]["conditions"].as_array().into_iter().flatten();
    conditions.find(|condition| condition["type"] == kind).with_context(|| format!("no condition {kind}"))
}

/// The IDs of the brokers' containers, which any restart changes.
fn containers(lab: &Lab) -> Result<String> {
    let ids = "-o=jsonpath={.items[*].status.containerStatuses[*].containerID}";
    lab.kubectl(&["get", "pods", "--selector=ottla.dev/pool", ids])
}

fn ottla(lab: &Lab, properties: &Path, arguments: &[&str]) -> Result<Command> {
    Ok(Ottla::new(lab.context)?.args(arguments).command_config(properties).into_command())
}

/// Writes numbered records as the user `shop`.
struct Producer<'a> {
    lab: &'a Lab<'a>,
    properties: PathBuf,
    written: Vec<String>,
}

impl<'a> Producer<'a> {
    /// Takes the user's Secret as it is now.
    fn new(lab: &'a Lab<'a>) -> Result<Self> {
        let properties = lab.context.scratch("user")?.join("client.properties");
        fs::write(&properties, entry(lab, "shop", "client.properties")?)?;
        Ok(Self { lab, properties, written: Vec::new() })
    }

    /// Writes until `check` succeeds. No write may fail.
    fn write_until(&mut self, what: &str, check: impl Fn() -> Result<()>) -> Result<()> {
        let mut last = Ok(());
        let waited = wait::until_slowly(what, LIMIT * 2, || {
            self.write()?;
            last = check();
            Ok(last.is_ok().then_some(()))
        });
        waited.with_context(|| format!("the last check: {last:?}"))
    }

    /// Writes a record to each partition, so that every leader gets a new connection.
    fn write(&mut self) -> Result<()> {
        for partition in ["0", "1", "2"] {
            let record = format!("record-{:06}", self.written.len());
            let mut produce =
                ottla(self.lab, &self.properties, &["produce", "orders", "--partition", partition])?;
            let input = process::input(&format!("{record}\n"))?;
            process::run_with_input("ottla", &mut produce, input, LIMIT)?.success("ottla produce")?;
            self.written.push(record);
        }
        Ok(())
    }
}
