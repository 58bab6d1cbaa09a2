//! The stage `console-kubernetes`: the chart's console, and `ottla console CLUSTER` through kubectl.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::lab::browser::Browser;
use crate::harness::lab::{LIMIT, Lab, NAMESPACE, text};
use crate::harness::ottla::{Ottla, console};
use crate::harness::process::Process;
use crate::harness::scenarios::runner::{self, INSTALL, Scenario, scenario};
use crate::harness::tally::Tally;
use crate::harness::toolchains::require;
use crate::harness::wait;

const CLUSTER: &str = "kafkacluster/main";

const SCENARIOS: &[Scenario] = &[
    INSTALL,
    scenario("the deployed console needs a login, and is read-only", deployed),
    scenario("with writes and a deleted watched namespace, it leaves owned topics alone", writable),
    scenario("the overview and ottla status list the same stalled resource", stalled_resource),
    scenario("it shows a plan and the progress of its rolling restart", rolling_restart),
    scenario("ottla console reaches internal listeners and the registry through kubectl", through_kubectl),
    scenario("without the resources, it changes no topic of the operator's cluster", without_resources),
];

const MANIFEST: &str = "
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: main}
spec:
  pools: [{name: nodes, roles: [broker, controller], replicas: 3, storage: {size: 1Gi}}]
  listeners: [{name: scram, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}]
  authorization: {type: simple}
  schemaRegistry: {enabled: true, replicas: 1}
  changes: {mode: Approve}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: open}
spec:
  pools: [{name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}]
  listeners: [{name: plain, port: 9092, type: internal}, {name: external, port: 9094, type: nodeport, allowAnonymous: true}]
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec: {cluster: main, partitions: 3}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: admin}
spec:
  cluster: main
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: '*'}, operations: [All]}
    - {resource: {type: cluster}, operations: [Describe]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: guest}
spec: {cluster: main, authentication: {type: scram-sha-512}}
";

pub fn run(context: &Context) -> Result<Tally> {
    require::debian_packages(&[("curl", "/usr/bin/curl")])?;
    runner::run(context, SCENARIOS)
}

fn deployed(lab: &Lab) -> Result<()> {
    lab.apply(MANIFEST)?;
    lab.install(&[
        "--set=console.enabled=true",
        "--set=console.ingress.host=console.example.com,console.ingress.tlsSecret=tls",
    ])?;
    for resource in [CLUSTER, "kafkacluster/open", "kafkatopic/orders", "kafkauser/admin", "kafkauser/guest"]
    {
        lab.wait_ready(resource)?;
    }

    let browser = Browser::at_pod(lab)?;
    browser.expect("topics", None, "/kind", "login")?;
    ensure!(
        text(&browser.call("open", "topics", None)?, "/message").contains("allowAnonymous"),
        "open is shown"
    );

    browser.log_in("guest")?;
    browser.expect("changes", None, "/operatorFailure/kind", "denied")?;
    browser.log_in("admin")?;
    browser.expect("topics", None, "/rows/0/owner/name", "orders")?;
    browser.expect("users", None, "/rows/0/owner/kind", "KafkaUser")?;
    browser.expect("produce?topic=orders", Some(record()), "/kind", "refused")
}

fn writable(lab: &Lab) -> Result<()> {
    let values = "--set=console.enabled=true,console.allowWrites=true,console.allowAnonymous=true";
    lab.kubectl(&["create", "namespace", "gone"])?;
    lab.install(&[values, &format!("--set=watchNamespaces={{gone,{NAMESPACE}}}")])?;
    lab.kubectl(&["delete", "namespace", "gone"])?;

    let browser = Browser::at_pod(lab)?;
    let site = browser.call("main", "clusters", None)?;
    ensure!(site["unlistedNamespaces"]["gone"].is_string(), "the deleted namespace is not named: {site}");
    ensure!(browser.call("open", "topics", None)?["count"] == 0, "open is not shown");

    browser.log_in("admin")?;
    browser.expect("produce?topic=orders", Some(record()), "/offset", "0")?;
    browser.expect(
        "delete-topic?topic=orders",
        Some(json!({"confirmation": "orders"})),
        "/kind",
        "conflict",
    )?;

    let created = browser.call("main", "create-topic", Some(json!({"name": "scratch"})))?;
    ensure!(created == json!({"warnings": []}), "{created}");

    // A resource that adopts a topic protects it at once.
    let spec = json!({"cluster": "main", "adopt": true});
    let topic = json!({"apiVersion": "ottla.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {"name": "scratch"}, "spec": spec});
    lab.apply(&topic.to_string())?;
    browser.expect(
        "delete-topic?topic=scratch",
        Some(json!({"confirmation": "scratch"})),
        "/kind",
        "conflict",
    )
}

fn stalled_resource(lab: &Lab) -> Result<()> {
    let spec = json!({"cluster": "main", "topicName": "orders"});
    let topic = json!({"apiVersion": "ottla.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {"name": "rival"}, "spec": spec});
    lab.apply(&topic.to_string())?;

    let find = |owner: &Value| {
        let mut problems = owner["problems"].as_array()?.iter();
        problems.find(|problem| problem["name"] == "rival" && problem["severity"] == "Error").cloned()
    };
    let browser = Browser::at_pod(lab)?;
    browser.log_in("admin")?;
    wait::until_slowly("both lists to have the same problem", LIMIT, || {
        let ottla = Ottla::with_kubectl(lab.context, lab.kubernetes)?;
        let status = ottla.args(["status", "main", "--namespace", NAMESPACE, "--output=json"]).output()?;
        let status: Value = serde_json::from_str(&status.stdout)?;

        let shown = find(&browser.call("main", "overview", None)?);
        Ok((shown.is_some() && shown == find(&status["items"][0])).then_some(()))
    })?;
    browser.expect("overview", None, "/health/level", "warning")?;
    browser.expect("overview", None, "/listeners/0/mechanism", "SCRAM-SHA-512")?;

    browser.log_in("guest")?;
    let overview = browser.call("main", "overview", None)?;
    ensure!(find(&overview).is_none() && overview["health"]["level"] == "info", "the guest sees {overview}");
    lab.kubectl(&["delete", "kafkatopics.ottla.dev/rival"]).map(drop)
}

fn rolling_restart(lab: &Lab) -> Result<()> {
    let browser = Browser::at_pod(lab)?;
    browser.log_in("admin")?;
    let patch =
        json!([{"op": "add", "path": "/spec/pools/0/resources", "value": {"requests": {"memory": "200Mi"}}}]);
    lab.kubectl(&["patch", CLUSTER, "--type=json", "--patch", &patch.to_string()])?;

    let wait_for = |what: &str, holds: fn(&[&str]) -> bool| {
        wait::until_slowly(what, LIMIT * 2, || {
            let changes = browser.call("main", "changes", None)?;
            let states: Vec<&str> =
                changes["nodes"].as_array().into_iter().flatten().map(|it| text(it, "/state")).collect();
            Ok(holds(&states).then(|| changes.clone()))
        })
    };

    let planned = wait_for("all nodes to wait for their restart", |states| states == ["waiting"; 3])?;
    ensure!(
        planned["operator"]["reason"] == "WaitingForApproval" && planned["nodes"][0]["reasons"] != json!([]),
        "{planned}"
    );

    lab.kubectl(&[
        "annotate",
        CLUSTER,
        &format!("ottla.dev/approved-plan={}", text(&planned, "/operator/plan/hash")),
    ])?;
    wait_for("a node to be restarted before another", |states| {
        states.contains(&"ready") && states.contains(&"waiting")
    })?;
    wait_for("all nodes to be restarted", |states| states == ["ready"; 3]).map(drop)
}

fn through_kubectl(lab: &Lab) -> Result<()> {
    let (_console, browser) = start(lab, &["main", "--namespace", NAMESPACE])?;
    browser.log_in("admin")?;
    browser.expect("records?topic=orders", Some(json!({})), "/records/0/value/text", "hello")?;
    browser.expect("topics", None, "/rows/0/owner/name", "orders")?;
    browser.expect("changes", None, "/nodes/2/pod", "main-nodes-2")?;

    let subjects = browser.call("main", "subjects", None)?;
    ensure!(subjects["count"] == 0, "{subjects}");
    let set_state = |state: &str| {
        lab.kubectl(&[
            "patch",
            CLUSTER,
            "--type=merge",
            "--patch",
            &json!({"spec": {"state": state, "changes": null}}).to_string(),
        ])
    };
    set_state("Stopped")?;
    wait::until_slowly("the operator's view to be shown without brokers", LIMIT * 2, || {
        Ok(browser.expect("changes", None, "/operator/health", "Stopped").ok())
    })?;
    set_state("Running")?;
    wait::until_slowly("the record to be read from the new pods", LIMIT * 2, || {
        Ok(browser.expect("records?topic=orders", Some(json!({})), "/records/0/value/text", "hello").ok())
    })
}

fn without_resources(lab: &Lab) -> Result<()> {
    let (_console, browser) = start(lab, &["--bootstrap-server", &lab.bootstrap("open")?])?;
    let response = browser.call("", "create-topic", Some(json!({"name": "scratch"})))?;
    ensure!(text(&response, "/message").starts_with("The operator runs this cluster"), "{response}");
    Ok(())
}

/// Runs `ottla console` on this machine.
fn start<'a>(lab: &'a Lab, arguments: &[&str]) -> Result<(Process, Browser<'a>)> {
    let (console, session) = console::start(lab.context, lab.kubernetes, arguments)?;
    Ok((console, Browser::new(lab, session)))
}

fn record() -> Value {
    json!({"key": {"format": "null"}, "value": {"format": "text", "text": "hello"}})
}
