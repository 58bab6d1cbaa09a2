//! The stage `diagnostics-kubernetes`: `ottla report` with marked passwords, and the event of a deleted topic.

use std::path::Path;

use anyhow::Result;
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::lab::{LIMIT, Lab, NAMESPACE, status};
use crate::harness::ottla::Ottla;
use crate::harness::ottla::report::{MARK, Report};
use crate::harness::process::Process;
use crate::harness::scenarios::runner::{self, INSTALL, Scenario, scenario};
use crate::harness::tally::Tally;
use crate::harness::wait;

const SCENARIOS: &[Scenario] = &[
    INSTALL,
    scenario("a report of working and broken clusters has no password and no record", complete),
    scenario("with few permissions, it says what it lacks", restricted),
    scenario("the event of a deleted KafkaTopic names the topic's client", deletion),
];

const MANIFEST: &str = r#"
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: open}
spec:
  pools:
  - name: nodes
    roles: [broker, controller]
    replicas: 1
    storage: {size: 1Gi}
    template:
      metadata: {annotations: {example.com/note: MARKED-annotation}}
      spec: {containers: [{name: broker, env: [{name: LICENCE, value: MARKED-variable}]}]}
  listeners: [{name: plain, port: 9092, type: internal}, {name: external, port: 9094, type: nodeport, allowAnonymous: true}]
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: secure}
spec:
  pools: [{name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}]
  listeners: [{name: scram, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}]
  authorization: {type: simple}
  config: {log.retention.hours: 77}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: broken}
spec:
  pools: [{name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}, template: {spec: {nodeSelector: {disk: none}}}}]
  listeners: [{name: plain, port: 9092, type: internal}]
  config: {rsm.config.licence: MARKED-config}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec: {cluster: open, deletionPolicy: Delete, config: {retention.ms: 123456789}}
---
apiVersion: v1
kind: Secret
metadata: {name: chosen}
stringData: {password: MARKED-password-of-shop}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: shop}
spec:
  cluster: secure
  authentication: {type: scram-sha-512, password: {valueFrom: {secretKeyRef: {name: chosen, key: password}}}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnector
metadata: {name: sink}
spec:
  connect: absent
  class: example.Sink
  config:
    topics: orders
    connection.url: postgres://shop:MARKED-url@db/shop
    consumer.override.sasl.jaas.config: a.PlainLoginModule required username="shop" password="MARKED-jaas";
"#;

pub fn run(context: &Context) -> Result<Tally> {
    runner::run(context, SCENARIOS)
}

fn complete(lab: &Lab) -> Result<()> {
    lab.apply(MANIFEST)?;
    let event = json!({
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"name": "quote"},
        "involvedObject": {"apiVersion": "ottla.dev/v1alpha1", "kind": "KafkaConnector", "namespace": NAMESPACE, "name": "sink"},
        "message": "refused MARKED-url and MARKED-jaas",
    });
    lab.apply(&event.to_string())?;
    for resource in ["kafkacluster/open", "kafkatopic/orders", "kafkauser/shop"] {
        lab.wait_ready(resource)?;
    }
    lab.produce("open", "orders", &[format!("{MARK}-record")])?;

    lab.kill(&lab.get("pod/secure-nodes-0")?, "broker")?;
    wait::until_slowly("the broker to restart", LIMIT, || {
        let pod = lab.get("pod/secure-nodes-0")?;
        let broker = status(&pod, "broker")?;
        Ok((broker["restartCount"] != 0 && broker["ready"] == true).then_some(()))
    })?;

    let report = report(lab, &lab.kubernetes.kubeconfig())?;
    for (file, expected) in [
        ("kubernetes/version.txt", "Server Version"),
        ("resources/kafkaclusters.json", "\"rsm.config.licence\": \"[hidden]\""),
        ("resources/kafkaconnectors.json", "\"topics\": \"orders\""),
        ("kubernetes/events.json", "refused [hidden] and [hidden]"),
        ("kubernetes/events.json", "FailedScheduling"),
        ("kubernetes/pods.json", "LICENCE"),
        ("kubernetes/persistentvolumeclaims.json", "open-nodes-0"),
        ("kubernetes/services.json", "NodePort"),
        ("status/broken.txt", "broken-nodes-0"),
        ("kafka/open/topics.json", "123456789"),
        ("kafka/secure/broker-0.json", "\"log.retention.hours\": \"77\""),
        ("secure-nodes-0/broker.previous.log", "KafkaUser/"),
        ("open-nodes-0/broker.log", "/orders@1"),
        ("open-nodes-0/agent.log", "INFO"),
        ("open-nodes-0/broker.metrics.txt", "# TYPE"),
        ("operator.log", "INFO"),
        ("operator.metrics.txt", "# TYPE"),
    ] {
        report.has(file, expected)?;
    }
    report.explains("kafka/broken", "no broker is running")
}

fn restricted(lab: &Lab) -> Result<()> {
    lab.kubectl(&[
        "create",
        "role",
        "viewer",
        "--verb=get,list",
        "--resource=kafkaclusters.ottla.dev,kafkatopics.ottla.dev",
    ])?;
    lab.kubectl(&["create", "rolebinding", "viewer", "--role=viewer", "--user=viewer"])?;
    wait::until_slowly("the role to apply", LIMIT, || {
        Ok(lab.kubectl(&["get", "kafkatopics.ottla.dev", "--as=viewer"]).ok())
    })?;

    let mut config: Value =
        serde_json::from_str(&lab.kubectl(&["config", "view", "--flatten", "--minify", "--output=json"])?)?;
    config["users"][0]["user"]["as"] = json!("viewer");
    let kubeconfig = lab.context.scratch("viewer")?.join("kubeconfig");
    std::fs::write(&kubeconfig, config.to_string())?;

    let report = report(lab, &kubeconfig)?;
    report.has("resources/kafkatopics.json", "orders")?;
    report.has("status/open.txt", "Ready")?;
    report.explains("kubernetes/events.json", "forbidden")?;
    report.explains("logs and metrics", "could not be listed")
}

fn deletion(lab: &Lab) -> Result<()> {
    let log = lab.context.scratch("consumer")?.join("log");
    let consume = Ottla::new(lab.context)?.words("consume orders --from-beginning");
    let mut consume = consume.bootstrap_server(&lab.bootstrap("open")?).into_command();
    let _consumer = Process::spawn("consumer", &mut consume, &log)?;
    wait::until("the record", LIMIT, || Ok(std::fs::read_to_string(&log)?.contains(MARK).then_some(())))?;

    lab.kubectl(&["delete", "kafkatopics.ottla.dev/orders"])?;

    wait::until_slowly("an event that names the consumer", LIMIT, || {
        let events = lab.kubectl(&["get", "events", "--field-selector=reason=TopicDeleted,type=Warning"])?;
        Ok(events.contains("client id ottla-cli, read").then_some(()))
    })
}

fn report(lab: &Lab, kubeconfig: &Path) -> Result<Report> {
    let ottla = Ottla::with_kubectl(lab.context, lab.kubernetes)?.env("KUBECONFIG", kubeconfig);
    let report = ottla.args(["report", "--namespace", NAMESPACE, "--request-timeout=60s"]);
    Report::collect(lab.context, &mut report.into_command())
}
