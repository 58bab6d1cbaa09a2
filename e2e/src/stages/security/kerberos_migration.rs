//! The stage `kerberos-migration`: a link under `ottla up` moves a topic from a Kerberised Apache Kafka to a Kerberised
//! Ottla. Each step continues from the previous one.

use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use rustix::process::Signal;
use serde_json::{Value, json};

use crate::harness::broker::listeners::Listeners;
use crate::harness::broker::{Broker, Kind, Volume};
use crate::harness::clients::http;
use crate::harness::context::Context;
use crate::harness::mirror::clients::Clients;
use crate::harness::ottla::up::Up;
use crate::harness::process;
use crate::harness::servers::kdc::{Kdc, jaas_entry};
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait::eventually;

const REALM: &str = "EXAMPLE.TEST";
const SERVICE: &str = "kafka/127.0.0.1";
const TOPIC: &str = "payments";

pub fn run(context: &Context) -> Result<Tally> {
    let mut site = Site::new(context)?;
    let mut checks = Checks::new();
    let up = site.start("Mirroring")?;
    checks.check("the link copies from Apache Kafka", explain(&up, site.copies(&up)));
    checks.check("it logs in again when its tickets expire", explain(&up, site.logs_in_again(&up)));
    checks.check("it reports an outage of the KDC, and resumes", explain(&up, site.survives_outage(&up)));
    site.kdc.rotate_keys("mirror")?;
    checks.check("it reports an outdated keytab", reports(&up, &["SourceAuthenticationFailed", "keytab"]));
    up.stop(Signal::INT)?;

    let up = site.start("Mirroring")?;
    checks.check("it resumes with the new keytab", explain(&up, site.copies(&up)));
    up.stop(Signal::INT)?;
    let up = site.start("Promoted")?;
    checks
        .check("after the promotion a Kerberos client writes to Ottla", explain(&up, site.is_promoted(&up)));
    up.stop(Signal::INT)?;
    Ok(checks.tally())
}

/// The Java clients fill and compare the clusters at their open listeners.
struct Site<'a> {
    context: &'a Context,
    dir: PathBuf,
    kdc: Kdc,
    source: Broker,
    listeners: Listeners,
    clients: Clients,
}

impl<'a> Site<'a> {
    fn new(context: &'a Context) -> Result<Self> {
        context.mirror()?; // beside `ottla`, where `up` finds it
        let kdc = Kdc::start(context, REALM, Ipv4Addr::LOCALHOST.into())?;
        kdc.add_principal(SERVICE, &[])?;
        kdc.add_principal("mirror", &["-maxlife", "15s"])?;

        let mut volume = Volume::new(context, &[])?;
        volume.add_java_option(&kdc.java_option());
        let mut listeners = Listeners::reserve(&[("TICKETS", "SASL_PLAINTEXT")])?;
        listeners.set("TICKETS", "sasl.enabled.mechanisms", "GSSAPI");
        listeners.set(
            "TICKETS",
            "gssapi.sasl.jaas.config",
            jaas_entry(&kdc.keytab(&[SERVICE])?, &kdc.principal(SERVICE)),
        );

        // Otherwise a connection outlasts its ticket.
        let settings = [("connections.max.reauth.ms", "5000"), ("sasl.kerberos.service.name", "kafka")];
        listeners.configure(&volume, &settings)?;
        volume.format(context, Kind::Ottla)?.success("storage format")?;

        let source = volume.start(context, Kind::Kafka)?;
        let mut clients = Clients::start(context)?;
        clients.create(&source.bootstrap(), TOPIC, 2, json!({}))?;
        clients.produce_transactions(&source.bootstrap(), TOPIC)?;
        clients.commit(&source.bootstrap(), "billing", TOPIC, 3)?;
        Ok(Self { context, dir: context.scratch("migration")?, kdc, source, listeners, clients })
    }

    /// Starts Ottla and the link with the KDC's current keys.
    fn start(&self, state: &str) -> Result<Up> {
        let keytab = |name| anyhow::Ok(BASE64_STANDARD.encode(std::fs::read(self.kdc.keytab(&[name])?)?));
        let of_brokers = keytab(SERVICE)?;
        let for_link = keytab("mirror")?;
        let source = self.listeners.address("TICKETS");
        let kdc = self.kdc.address();
        let is_promoted = state == "Promoted";
        let manifest = format!(
            "apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {{name: new}}
spec:
  pools:
  - {{name: nodes, roles: [broker, controller], replicas: 1, storage: {{size: 1Gi}}}}
  listeners:
  - {{name: open, port: 9092, type: internal}}
  - name: tickets
    port: 9093
    type: internal
    authentication: {{type: kerberos, realm: {REALM}, keytab: {{secretName: brokers}}}}
  delegationTokens: {{}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {{name: move}}
spec:
  source:
    bootstrapServers: {source}
    authentication:
      type: kerberos
      principal: mirror@{REALM}
      keytab: {{name: link, key: keytab}}
      kdcs: ['{kdc}']
  target: {{cluster: new}}
  mode: OffsetPreserving
  state: {state}
  writersStopped: {is_promoted}
---
{{apiVersion: v1, kind: Secret, metadata: {{name: brokers}}, data: {{keytab: '{of_brokers}'}}}}
---
apiVersion: v1
kind: Secret
metadata: {{name: link, labels: {{ottla.dev/mirror-credentials: 'true'}}}}
data: {{keytab: '{for_link}'}}
"
        );
        let file = self.dir.join("migration.yaml");
        std::fs::write(&file, manifest)?;
        Up::start(self.context, &file, &self.dir.join("data"))
    }

    fn copies(&mut self, up: &Up) -> Result<()> {
        let source = self.source.bootstrap();
        self.clients.produce(&source, TOPIC, 20)?;
        self.clients.wait_for_identical(&source, &up.text("/bootstrap")?, TOPIC)
    }

    /// How many ticket-granting tickets the link has got.
    fn logins(&self) -> Result<usize> {
        let is_login = |line: &&str| ["AS_REQ", "ISSUE", " mirror@"].iter().all(|part| line.contains(part));
        Ok(self.kdc.log()?.lines().filter(is_login).count())
    }

    fn logs_in_again(&mut self, up: &Up) -> Result<()> {
        let before = self.logins()?;
        eventually("two more logins at the KDC", || {
            let logins = self.logins()? - before;
            ensure!(logins >= 2, "it has logged {logins}");
            Ok(())
        })?;
        ensure!(!self.source.log()?.contains("Failed authentication"), "Kafka refused a login");
        self.copies(up)
    }

    fn survives_outage(&mut self, up: &Up) -> Result<()> {
        self.kdc.stop();
        let reported = reports(up, &["KDC", &self.kdc.address().to_string()]);
        self.clients.produce(&self.source.bootstrap(), TOPIC, 20)?;
        self.kdc.resume()?;
        reported.and_then(|()| self.copies(up))
    }

    fn is_promoted(&mut self, up: &Up) -> Result<()> {
        self.kdc.add_principal("shop", &[])?;
        let file = self.kdc.client_properties("shop")?;
        let address = up.text("/listeners/1/bootstrap")?;
        let produce = ["produce", TOPIC, "-b", &address, "--command-config", &file.display().to_string()];
        eventually("the promotion", || up.ottla(&produce, "moved\n"))?;

        let target = up.text("/bootstrap")?;
        let old = self.clients.read(&self.source.bootstrap(), TOPIC)?;
        let new = self.clients.read(&target, TOPIC)?;
        let is_complete = new.len() == old.len() + 1 && old.iter().all(|record| new.contains(record));
        ensure!(is_complete, "Ottla's {} records are not Kafka's {} and the new one", new.len(), old.len());

        let offset = self.clients.committed(&target, "billing", TOPIC)?;
        ensure!(offset == Some(3), "the group's offset is {offset:?}");
        Ok(())
    }
}

/// Waits until the worker reports a problem that contains each of `texts`.
fn reports(up: &Up, texts: &[&str]) -> Result<()> {
    let url = up.text("/links/0/workers/0/status")?;
    let address = url.trim_start_matches("http://").trim_end_matches("/status").parse()?;
    eventually("the link's problem", || {
        let report: Value = serde_json::from_str(&http::get(address, "/status")?)?;
        let mut problems = report["problems"].as_array().into_iter().flatten().map(Value::to_string);
        let found = problems.find(|problem| texts.iter().all(|text| problem.contains(text)));
        println!("  {}", found.with_context(|| format!("it reports {}", report["problems"]))?);
        Ok(())
    })
}

/// Adds the end of the worker's log to an error.
fn explain(up: &Up, result: Result<()>) -> Result<()> {
    let log = std::fs::read_to_string(Path::new(&up.text("/links/0/workers/0/log")?))?;
    result.with_context(|| process::tail(&log, 20))
}
