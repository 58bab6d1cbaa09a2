//! The stage `connect-move`: the pods that use a `KafkaExternalCluster`, and the move of Kafka Connect to a `KafkaCluster`.
//!
//! Apache Kafka runs beside the Kubernetes nodes, with SCRAM and ACLs. A source connector reads a file that only grows,
//! so a lost offset shows as a repeated line.

use std::time::Instant;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::harness::broker::{Broker, Kind, Volume};
use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::kubernetes::Version;
use crate::harness::lab::browser::Browser;
use crate::harness::lab::{LIMIT, Lab, NAMESPACE, images, text};
use crate::harness::ottla::Ottla;
use crate::harness::scenarios::{self, runner};
use crate::harness::tally::Tally;
use crate::harness::wait::{self, eventually};

const LEGACY: &str = "kafkaexternalcluster/legacy";
const CONNECT: &str = "kafkaconnect/files";
const CONNECTOR: &str = "kafkaconnector/lines";
const LINK: &str = "kafkamirrorlink/copy";
const WORKERS: &str = "ottla.dev/connect=files";
const PASSWORD: &str = "password-of-the-operator";

type Step = (&'static str, fn(&Lab, &Broker) -> Result<()>);

/// Each continues from the one before.
const STEPS: &[Step] = &[
    ("no worker starts in an observed cluster", observed),
    ("the deployed console shows the cluster after a login", console),
    ("neither workers nor users may read the cluster's login", protected_login),
    ("a connector writes to Apache Kafka", managed),
    ("the console shows and restarts it, as far as the user's ACLs go", console_connector),
    ("a link in another namespace gets a user of its own, which is revoked", tenant_link),
    ("the move waits for the storage topics and their promotion", early_move),
    ("after the move the connector continues from its offset", promoted),
    ("the external cluster and the link can be deleted", deleted),
];

pub fn run(context: &Context) -> Result<Tally> {
    runner::in_lab(context, Version::selected()?, |lab, checks| {
        scenarios::installs(lab)?;
        lab.install(&["--set=console.enabled=true,console.allowWrites=true"])?;
        images::load(lab, &images::jars(lab)?)?;

        let port = Port::reserve()?;
        let address = format!("{}:{}", lab.kubernetes.instance.record.slot.host(), port.number());
        let kafka = start_kafka(lab, &address)?;
        let manifest = std::fs::read_to_string(context.root().join("e2e/data/kubernetes/connect-move.yaml"))?;
        lab.apply(&manifest.replace("ADDRESS", &address).replace("PASSWORD", PASSWORD))?;

        for (name, step) in STEPS {
            let started = Instant::now();
            ensure!(
                checks.check(name, step(lab, &kafka)),
                "the steps after '{name}' did not run:\n{}",
                lab.describe()
            );
            println!("  {:5.1} s  {name}", started.elapsed().as_secs_f64());
        }
        Ok(())
    })
}

/// Pods log in at `address`. The test itself is the anonymous super user on loopback.
fn start_kafka(lab: &Lab, address: &str) -> Result<Broker> {
    let volume = Volume::new(lab.context, &[])?;
    let advertised = format!("PLAINTEXT://{},SASL_PLAINTEXT://{address}", volume.address());
    volume.configure(&[
        ("listeners", &format!("{advertised},CONTROLLER://{}", volume.controller_address())),
        ("advertised.listeners", &advertised),
        (
            "listener.security.protocol.map",
            "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
        ),
        ("sasl.enabled.mechanisms", "SCRAM-SHA-512"),
        (
            "listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config",
            "org.apache.kafka.common.security.scram.ScramLoginModule required;",
        ),
        ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
        ("super.users", "User:ANONYMOUS"),
    ])?;
    let credential = format!("SCRAM-SHA-512=[name=ottla,password={PASSWORD}]");
    volume.format_with(lab.context, Kind::Kafka, &["--add-scram", &credential])?.success("format")?;

    let kafka = volume.start(lab.context, Kind::Kafka)?;
    for permissions in [
        "--cluster --operation Describe --operation DescribeConfigs --operation Alter",
        "--topic * --operation Read --operation DescribeConfigs",
        "--group * --operation Describe --operation DescribeConfigs",
    ] {
        ottla(lab, &kafka, &format!("acls add --allow ottla {permissions}"))?;
    }
    Ok(kafka)
}

fn observed(lab: &Lab, kafka: &Broker) -> Result<()> {
    lab.wait_ready(LEGACY)?;
    lab.wait_reason(CONNECT, "Stalled", "ObserveOnly")?;
    ensure!(lab.get_list("statefulsets", WORKERS)?.is_empty(), "there are workers");
    ensure!(!ottla(lab, kafka, "users list")?.contains("workers"), "their user was created");
    Ok(())
}

fn console(lab: &Lab, _: &Broker) -> Result<()> {
    let browser = Browser::at_pod(lab)?;
    let anonymous = browser.call("legacy", "topics", None)?;
    ensure!(anonymous["kind"] == "login", "without a login: {anonymous}");

    browser.call(
        "legacy",
        "login",
        Some(json!({"method": "password", "user": "ottla", "password": PASSWORD})),
    )?;
    let overview = browser.call("legacy", "overview", None)?;
    ensure!(overview["brokers"] == 1 && overview["operator"]["external"]["mode"] == "Observe", "{overview}");

    let refusal = connector_request(&browser, "connector-action", Some(json!({"action": "restart"})))?;
    ensure!(refusal.to_string().contains("only observed"), "a restart in mode Observe: {refusal}");
    Ok(())
}

fn connector_request(browser: &Browser, name: &str, body: Option<Value>) -> Result<Value> {
    browser.call("legacy", &format!("{name}?connect={NAMESPACE}/files&connector=lines"), body)
}

fn console_connector(lab: &Lab, kafka: &Broker) -> Result<()> {
    let browser = Browser::at_pod(lab)?;
    let login = json!({"method": "password", "user": "ottla", "password": PASSWORD});
    browser.call("legacy", "login", Some(login))?;

    let connector = connector_request(&browser, "connector", None)?;
    ensure!(connector["details"]["config"]["topic"] == "files.lines", "{connector}");
    wait::until_slowly("the console to show an offset", LIMIT, || {
        Ok((connector_request(&browser, "connector-offsets", None)?["count"] == 1).then_some(()))
    })?;

    let act = |action: &str| connector_request(&browser, "connector-action", Some(json!({"action": action})));
    let refusal = act("restart")?;
    ensure!(refusal["kind"] == "denied", "a restart without Write: {refusal}");

    ottla(lab, kafka, "acls add --allow ottla --topic files.configs --operation Write")?;
    wait::until_slowly("the restart to be accepted", LIMIT, || {
        Ok((act("restart")? == json!({})).then_some(()))
    })?;
    wait::until_slowly("the worker to restart the connector", LIMIT, || {
        let log = lab.kubectl(&["logs", "--selector", WORKERS, "--tail=-1"])?;
        Ok(log.contains("Completed plan to restart").then_some(()))
    })?;

    let refusal = act("pause")?;
    ensure!(refusal["kind"] == "conflict", "a pause of a declared connector: {refusal}");
    Ok(())
}

fn protected_login(lab: &Lab, _: &Broker) -> Result<()> {
    patch(lab, CONNECT, &json!({"secrets": ["login"]}))?;
    patch(lab, LEGACY, &json!({"mode": "Manage"}))?;
    lab.wait_reason(CONNECT, "Stalled", "SecretForbidden")?;

    let password = json!({"valueFrom": {"secretKeyRef": {"name": "login", "key": "password"}}});
    let spec =
        json!({"cluster": "legacy", "authentication": {"type": "scram-sha-512", "password": password}});
    create(lab, "KafkaUser", "same-password", &spec)?;
    lab.wait_reason("kafkauser/same-password", "Stalled", "PasswordForbidden")
}

fn managed(lab: &Lab, kafka: &Broker) -> Result<()> {
    patch(lab, CONNECT, &json!({"secrets": ["lines"]}))?;
    lab.wait_ready(CONNECT)?;
    lab.wait_ready(CONNECTOR)?;

    eventually("the offset of the last line", || {
        let offsets = ottla(lab, kafka, "consume files.offsets --from-beginning --exit-at-end")?;
        ensure!(offsets.contains(r#"{"position":4}"#), "the offsets are {offsets:?}");
        Ok(())
    })
}

fn tenant_link(lab: &Lab, kafka: &Broker) -> Result<()> {
    ottla(lab, kafka, "topics create team.events")?;
    lab.kubectl(&["create", "namespace", "team"])?;
    let team = lab.in_namespace("team");
    create_link(&team, "team.events")?;
    team.wait_reason(LINK, "Stalled", "DeletionNotAllowed")?;

    patch(lab, LEGACY, &json!({"allowDeletion": ["Users"]}))?;
    team.wait_ready(LINK)?;
    eventually("the copy", || lab.consume("main", "team.events"))?;
    ensure!(ottla(lab, kafka, "acls list")?.contains("ottla-mirror-"), "the link has no ACLs");

    let values = team.kubectl(&[
        "get",
        "secrets",
        "--output=go-template={{range .items}}{{range .data}}{{base64decode .}}{{end}}{{end}}",
    ])?;
    ensure!(
        values.contains("ottla-mirror-") && !values.contains(PASSWORD),
        "the link does not have its own login"
    );

    team.kubectl(&["delete", LINK, "--timeout=120s"])?;
    eventually("the link's user to be deleted", || {
        let left = ottla(lab, kafka, "acls list")? + &ottla(lab, kafka, "users list")?;
        ensure!(!left.contains("ottla-mirror-"), "{left}");
        Ok(())
    })
}

fn early_move(lab: &Lab, _: &Broker) -> Result<()> {
    let workers =
        || lab.kubectl(&["get", "pods", "--selector", WORKERS, "--output=jsonpath={.items[*].metadata.uid}"]);
    let before = workers()?;

    patch(lab, LEGACY, &json!({"mode": "Observe"}))?;
    lab.wait_reason(CONNECTOR, "Stalled", "ObserveOnly")?;

    patch(lab, "kafkauser/workers", &json!({"cluster": "main", "adopt": true}))?;
    patch(lab, CONNECT, &json!({"cluster": "main"}))?;
    wait_for_message(lab, "it has the topic 'files.configs' with its records")?;

    create_link(lab, "files.*")?;
    lab.wait_ready(LINK)?;
    wait_for_message(lab, "no longer writes to the topic 'files.configs'")?;
    ensure!(workers()? == before, "the worker has restarted");
    Ok(())
}

/// The worker still runs, and is idle, so the operator has to stop it.
fn promoted(lab: &Lab, kafka: &Broker) -> Result<()> {
    patch(lab, LINK, &json!({"state": "Promoted", "writersStopped": true}))?;
    lab.wait(LINK, "condition=Promoted")?;
    lab.wait_ready(CONNECT)?;
    lab.wait_ready(CONNECTOR)?;

    lab.kubectl(&["patch", "secret/lines", "--patch", r#"{"stringData": {"text": "a\nb\nc\n"}}"#])?;
    eventually("each line to be there once", || {
        let lines = lab.consume("main", "files.lines")?;
        ensure!(lines == ["a", "b", "c"], "the topic has {lines:?}");
        Ok(())
    })?;

    let former = ottla(lab, kafka, "consume files.lines --from-beginning --exit-at-end")?;
    ensure!(former == "a\nb\n", "Apache Kafka has {former:?}");

    let back = patch(lab, CONNECT, &json!({"cluster": "legacy"}));
    ensure!(
        back.is_err_and(|error| format!("{error:#}").contains("would lose their connectors")),
        "the workers may move back"
    );
    Ok(())
}

fn deleted(lab: &Lab, kafka: &Broker) -> Result<()> {
    for resource in [LEGACY, LINK] {
        lab.kubectl(&["delete", resource, "--timeout=120s"])?;
    }
    ensure!(
        ottla(lab, kafka, "users list")?.contains("workers"),
        "the move has deleted the workers' former user"
    );
    lab.wait_ready(CONNECTOR)
}

fn wait_for_message(lab: &Lab, part: &str) -> Result<()> {
    eventually(&format!("the message {part:?}"), || {
        let connect = lab.get(CONNECT)?;
        ensure!(text(&connect, "/status/conditions/0/message").contains(part), "{}", connect["status"]);
        Ok(())
    })
}

fn create_link(lab: &Lab, topics: &str) -> Result<()> {
    let side = |cluster| json!({"cluster": cluster, "clusterNamespace": NAMESPACE});
    let spec = json!({"mode": "OffsetPreserving", "source": side("legacy"), "target": side("main"), "topics": {"include": [topics]}});
    create(lab, "KafkaMirrorLink", "copy", &spec)
}

fn create(lab: &Lab, kind: &str, name: &str, spec: &Value) -> Result<()> {
    lab.apply(
        &json!({"apiVersion": "ottla.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec})
            .to_string(),
    )
}

fn patch(lab: &Lab, resource: &str, spec: &Value) -> Result<()> {
    lab.kubectl(&["patch", resource, "--type=merge", "--patch", &json!({"spec": spec}).to_string()]).map(drop)
}

/// Runs `ottla` against Apache Kafka.
fn ottla(lab: &Lab, kafka: &Broker, arguments: &str) -> Result<String> {
    let ottla = Ottla::new(lab.context)?.words(arguments);
    Ok(ottla.bootstrap_variable(&kafka.address().to_string()).run()?.stdout)
}
