//! The stage `monitoring`: dashboards and alerts against a Prometheus that scrapes a cluster; `ottla status`.
//!
//! All scenarios observe the clusters in the namespace [`SHOP`]. The isolated ones leave them as healthy as they were.

mod chart;
mod dashboards;
mod failed_volume;
mod scrape;
mod standard_alerts;
mod status;

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::harness::context::Context;
use crate::harness::lab::{LIMIT, Lab, images, text};
use crate::harness::monitoring::alerts;
use crate::harness::monitoring::prometheus::Prometheus;
use crate::harness::scenarios::runner::{self, INSTALL, Scenario, scenario};
use crate::harness::servers::web::WebServer;
use crate::harness::tally::Tally;
use crate::harness::wait;

/// Not the operator's namespace, so that a confusion of the two shows.
const SHOP: &str = "shop";

const SCENARIOS: &[Scenario] = &[
    INSTALL,
    scenario("the chart's monitoring objects are off by default, and match the real CRDs", chart::installs),
    scenario("two clusters, a topic, a user, a link and connectors become ready", create),
    scenario("no standard Kubernetes alert has a cause", standard_alerts::are_quiet).isolated("standard"),
    scenario("every dashboard query returns data, and no alert is pending", healthy).isolated("healthy"),
    scenario("ottla status shows health, a held plan and a stalled topic", status::shows).isolated("status"),
    scenario("a crashed broker raises an alert with its labels", crashed).isolated("crash"),
    scenario("a failed volume is named in the status and raises its alert", failed_volume::is_reported)
        .isolated("failed-volume"),
];

const MANIFEST: &str = "
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: main}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 3, storage: {size: 1Gi}, resources: {limits: {memory: 512Mi}}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  - {name: secure, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  - {name: external, port: 9094, type: nodeport, allowAnonymous: true}
  - {name: pods, port: 9095, type: internal, tls: true, authentication: {type: service-account}}
  authorization: {type: simple, enforce: false}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: standby}
spec:
  pools: [{name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}]
  listeners: [{name: internal, port: 9092, type: internal}]
  schemaRegistry: {enabled: true}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec: {cluster: main, partitions: 3}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: billing}
spec: {cluster: main, authentication: {type: scram-sha-512}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: own-schemas}
spec: {cluster: standby, topicName: _schemas, partitions: 1, config: {cleanup.policy: compact}, adopt: true}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: files}
spec:
  cluster: standby
  metrics: {enabled: true, url: 'EXPORTER_URL'}
  config: {plugin.discovery: service_load, value.converter: org.apache.kafka.connect.storage.StringConverter}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnector
metadata: {name: source}
spec:
  connect: files
  class: FileStreamSource
  config: {file: /etc/hosts, topic: hosts, topic.creation.default.partitions: 1, topic.creation.default.replication.factor: 1}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnector
metadata: {name: sink}
spec:
  connect: files
  class: FileStreamSink
  config: {file: /dev/null, topics: orders, consumer.override.allow.auto.create.topics: false}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaGroup
metadata: {name: billing}
spec: {cluster: main}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaSchema
metadata: {name: any}
spec: {cluster: standby, type: JSON, schema: '{}'}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {cluster: main}
  target: {cluster: standby}
  mode: OffsetPreserving
  topics: {include: [orders]}
  groups: {include: [billing]}
";

/// It lacks its Secret, so the operator connects to nothing.
const EXTERNAL_CLUSTER: &str = "
apiVersion: ottla.dev/v1alpha1
kind: KafkaExternalCluster
metadata: {name: legacy}
spec: {bootstrapServers: '127.0.0.1:9092', mode: Observe, tls: {ca: {name: absent, key: ca.crt}}}
";

pub fn run(context: &Context) -> Result<Tally> {
    runner::run(context, SCENARIOS)
}

fn create(lab: &Lab) -> Result<()> {
    lab.kubectl(&["create", "namespace", SHOP])?;
    let lab = lab.in_namespace(SHOP);

    let jars = images::jars(&lab)?;
    images::load(&lab, &jars)?;
    let host = lab.kubernetes.instance.record.slot.host();
    let web = WebServer::start(host, &jars, &lab.context.scratch("web")?.join("log"))?;

    lab.apply(&MANIFEST.replace("EXPORTER_URL", &format!("http://{}/{}", web.address, images::EXPORTER)))?;
    [
        "kafkacluster/main",
        "kafkacluster/standby",
        "kafkatopic/orders",
        "kafkauser/billing",
        "kafkagroup/billing",
        "kafkaschema/any",
        "kafkaconnect/files",
        "kafkaconnectors.ottla.dev/source",
        "kafkaconnectors.ottla.dev/sink",
        "kafkamirrorlink/dr",
    ]
    .iter()
    .try_for_each(|resource| lab.wait_ready(resource))
}

/// The objects of a list in JSON; empty if it is absent.
fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// Writes ten records to each partition.
fn produce(lab: &Lab) -> Result<()> {
    ["0", "1", "2"].iter().try_for_each(|partition| {
        lab.ottla("main", &["produce", "orders", "--partition", partition], &"order\n".repeat(10)).map(drop)
    })
}

/// Polls until `find` returns no problem. After the deadline, fails with the last ones.
fn wait_for_none(what: &str, mut find: impl FnMut() -> Result<Vec<String>>) -> Result<()> {
    let mut problems = Vec::new();
    let waited = wait::until_slowly(what, LIMIT, || {
        problems = find()?;
        Ok(problems.is_empty().then_some(()))
    });
    waited.with_context(|| problems.join("\n"))
}

fn healthy(lab: &Lab) -> Result<()> {
    let shop = lab.in_namespace(SHOP);
    produce(&shop)?;
    shop.ottla(
        "main",
        &["consume", "orders", "--group", "billing", "--from-beginning", "--exit-at-end"],
        "",
    )?;
    shop.ottla(
        "main",
        &["groups", "reset-offsets", "workers", "--share", "--topic", "orders", "--to-earliest", "--execute"],
        "",
    )?;

    let prometheus = scrape::start(lab)?;
    produce(&shop)?;
    // The lag is complete although the group's coordinator leads only some of the partitions.
    prometheus.wait(r#"ottla:consumergroup_lag:sum{kafka_cluster="main", consumergroup="billing"} == 30"#)?;
    prometheus
        .wait(r#"sum(kafka_consumergroup_lag{kafka_cluster="main", consumergroup="billing"}) == 30"#)?;

    // The gauge of a kind appears with its first resource, and stays until the operator restarts.
    shop.apply(EXTERNAL_CLUSTER)?;
    shop.wait_reason("kafkaexternalcluster/legacy", "Ready", "SecretNotFound")?;
    shop.kubectl(&["delete", "kafkaexternalcluster/legacy"])?;

    let dashboards = dashboards::read(lab)?;
    wait_for_none("data for every dashboard query and alert", || {
        // A mean request time needs recent requests.
        produce(&shop)?;
        Ok([dashboards::without_data(&prometheus, &dashboards)?, missing_inputs(lab, &prometheus)?].concat())
    })?;

    // An alert that is not even pending cannot fire, however long it must hold first.
    wait_for_none("no alert to be pending", || {
        Ok(prometheus.query("ALERTS")?.iter().map(|(labels, _)| labels.to_string()).collect())
    })?;

    let groups = prometheus.api("rules", &[])?;
    for rule in items(&groups["groups"]).iter().flat_map(|group| items(&group["rules"])) {
        ensure!(rule["health"] == "ok", "a rule was not evaluated: {rule}");
    }

    let fired = prometheus.query(r#"max_over_time(ALERTS{alertstate="firing"}[1h])"#)?;
    ensure!(fired.is_empty(), "alerts fired: {fired:?}");
    Ok(())
}

/// The series of the alerts' firing cases that the cluster does not have with the same label names.
fn missing_inputs(lab: &Lab, prometheus: &Prometheus) -> Result<Vec<String>> {
    let mut cases = alerts::cases(lab.context)?;
    // Its series exists only after a failure, which another scenario causes.
    cases.remove(failed_volume::ALERT);

    // Theirs need a bucket, so the stages `tiered-kubernetes` and `backup`, and the test of `ottla cost`, check them.
    cases.retain(|alert, _| {
        !["KafkaRemote", "KafkaBucket", "KafkaBackup", "KafkaRestore"].iter().any(|it| alert.starts_with(it))
    });

    let firing = cases.values().flatten().filter(|case| case.fires.is_some());
    let selector = |series: &String| {
        let (name, labels) = series.trim_end_matches('}').split_once('{').unwrap_or((series, ""));
        let matcher = |label: &str| match label.split_once('=') {
            Some((name, _)) if name != "ottla_component" => format!("{name}!=''"),
            _ => label.to_owned(),
        };
        format!("{name}{{{}}}", labels.split(", ").map(matcher).collect::<Vec<_>>().join(", "))
    };

    let mut missing = Vec::new();
    for selector in firing.flat_map(|case| case.series.keys()).map(selector).collect::<BTreeSet<_>>() {
        if prometheus.query(&selector)?.is_empty() {
            missing.push(format!("an alert needs {selector}"));
        }
    }
    Ok(missing)
}

fn crashed(lab: &Lab) -> Result<()> {
    let prometheus = scrape::start(lab)?;
    let shop = lab.in_namespace(SHOP);
    shop.kill(&shop.get("pod/standby-nodes-0")?, "broker")?;
    prometheus.wait(
        r#"ALERTS{alertname="KafkaContainerRestarted", alertstate="firing", kafka_cluster="standby"}"#,
    )?;

    let alerts = prometheus.api("alerts", &[])?;
    let says = |alert: &Value| {
        text(alert, "/annotations/description").contains("pod shop/standby-nodes-0 crashed")
            && text(alert, "/annotations/runbook_url")
                == format!("{}#kafkacontainerrestarted", chart::RUNBOOK_URL)
            && alert["labels"]["team"] == "streaming"
    };
    ensure!(items(&alerts["alerts"]).iter().any(says), "the alerts are {alerts}");
    Ok(())
}
