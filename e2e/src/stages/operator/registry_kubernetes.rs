//! The stage `registry-kubernetes`: the schema registry of a secured cluster on Kubernetes.

use std::collections::BTreeMap;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::lab::{LIMIT, Lab, NAMESPACE, status, text};
use crate::harness::ottla::Ottla;
use crate::harness::scenarios::runner::{self, INSTALL, Scenario, extra, scenario};
use crate::harness::scenarios::secure::entry;
use crate::harness::tally::Tally;
use crate::harness::toolchains::require;
use crate::harness::{process, wait};

const CLUSTER: &str = "kafkacluster/main";
const NAME: &str = "main-schema-registry";
const USER: &str = "shop";
const URL: &str = "schema.registry.url";
const VERSIONS: &str = "/subjects/orders-value/versions";

const SCENARIOS: &[Scenario] = &[
    INSTALL,
    scenario("enabling the registry restarts no broker", enabled),
    scenario("a user's Secret registers a schema at one replica and reads it at the other", serves),
    scenario("a profile from that Secret reaches the brokers and the registry through kubectl", profile),
    scenario("a user with a certificate reaches it through a node port, and its Ingress is valid", exposed),
    scenario("a killed replica returns, and the other serves meanwhile", killed),
    extra("the replicas follow a renewal of all certificates without a restart", renewed),
    scenario(
        "KafkaSchemas are registered, changed and deleted",
        crate::harness::scenarios::schemas::lifecycle,
    ),
    scenario("disabling the registry removes its objects and keeps its schemas", disabled),
];

const MANIFEST: &str = "
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: main}
spec:
  pools: [{name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}]
  listeners:
  - {name: scram, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  - {name: outside, port: 9094, type: nodeport, tls: true, authentication: {type: tls}}
  authorization: {type: simple}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: partner}
spec:
  cluster: main
  authentication: {type: tls}
  authorization: {type: simple, acls: [{resource: {type: topic, name: orders}, operations: [Read]}]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: shop}
spec:
  cluster: main
  authentication: {type: scram-sha-512}
  authorization: {type: simple, acls: [{resource: {type: topic, name: orders}, operations: [Read, Write]}]}
";

pub fn run(context: &Context) -> Result<Tally> {
    require::debian_packages(&[("curl", "/usr/bin/curl")])?;
    runner::run(context, SCENARIOS)
}

fn enabled(lab: &Lab) -> Result<()> {
    lab.apply(MANIFEST)?;
    lab.wait_ready(CLUSTER)?;
    lab.wait_ready(&format!("kafkauser/{USER}"))?;

    let broker = || Ok::<_, anyhow::Error>(lab.get("pod/main-nodes-0")?["metadata"]["uid"].take());
    let before = broker()?;
    set_enabled(lab, true)?;

    let status = lab.get(CLUSTER)?["status"].take();
    ensure!(broker()? == before && status["plan"].is_null(), "the broker restarts: {status}");
    let registry = &status["schemaRegistry"];
    ensure!(registry["readyReplicas"] == 2 && registry["url"] == entry(lab, USER, URL)?, "{registry}");

    let slices = lab.get_list("endpointslices", &format!("kubernetes.io/service-name={NAME}"))?;
    let endpoints = slices.iter().filter_map(|slice| slice["endpoints"].as_array()).flatten().count();
    ensure!(endpoints == 2, "the Service has {endpoints} endpoints");
    Ok(())
}

fn serves(lab: &Lab) -> Result<()> {
    let [first, second] = replicas(lab)?;
    let id = register(lab, &first, "int")?;
    expect_schema(lab, &second, id, "int")?;
    let anonymous = call(lab, &first, "/subjects", &[])?;
    ensure!(anonymous["error_code"] == 40101, "without a login: {anonymous}");
    let denied = call_as_user(lab, &first, "/subjects/other-value/versions", &["--data", &body("int")])?;
    ensure!(denied["error_code"] == 40301, "without the right: {denied}");
    Ok(())
}

fn profile(lab: &Lab) -> Result<()> {
    let config = lab.context.scratch("profiles")?;
    let ottla = |line: &str, input: &str| -> Result<String> {
        let ottla = Ottla::with_kubectl(lab.context, lab.kubernetes)?.env("XDG_CONFIG_HOME", &config);
        Ok(ottla.words(line).input(input).run()?.stdout)
    };

    lab.apply(
        "apiVersion: ottla.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {name: orders}\nspec: {cluster: main}",
    )?;
    lab.wait_ready("kafkatopic/orders")?;
    ottla(&format!("profiles create staging --from-user {USER} --namespace {NAMESPACE} --use"), "")?;

    ottla("produce orders --value-schema latest", "42\n")?;
    let read = ottla("consume orders --from-beginning --exit-at-end --decode", "")?;
    ensure!(read == "42\n", "the topic has {read:?}");

    // Its children have inherited the variable.
    let marker = format!("XDG_CONFIG_HOME={}", config.display());
    let is_child = |entry: std::fs::DirEntry| {
        std::fs::read_to_string(entry.path().join("environ"))
            .is_ok_and(|variables| variables.contains(&marker))
    };
    wait::until_slowly("every kubectl port-forward to exit", LIMIT, || {
        Ok((!std::fs::read_dir("/proc")?.flatten().any(is_child)).then_some(()))
    })?;
    lab.kubectl(&["delete", "kafkatopic/orders"]).map(drop)
}

fn exposed(lab: &Lab) -> Result<()> {
    let change = |settings: Value, is_expected: fn(&str) -> bool| {
        let patch = json!({"spec": {"schemaRegistry": settings}});
        lab.kubectl(&["patch", CLUSTER, "--type=merge", "--patch", &patch.to_string()])?;
        wait::until_slowly("the URL in the user's Secret", LIMIT, || {
            Ok(Some(entry(lab, "partner", URL)?).filter(|url| is_expected(url)))
        })
    };

    let url = change(json!({"service": {"type": "NodePort"}}), |url| !url.contains(NAME))?;
    let dir = lab.context.scratch("partner")?;
    let mut curl = Command::new("curl");
    curl.args(["--silent", "--show-error", "--noproxy", "*", &format!("{url}{VERSIONS}")]);
    for (flag, file) in [("--cacert", "ca.crt"), ("--cert", "user.crt"), ("--key", "user.key")] {
        std::fs::write(dir.join(file), entry(lab, "partner", file)?)?;
        curl.arg(flag).arg(dir.join(file));
    }

    let mut last = String::new();
    let read = wait::until_slowly("the subject's versions", LIMIT, || {
        let output = process::run("curl", &mut curl, LIMIT)?;
        last = output.stdout + &output.stderr;
        Ok((last == "[1]").then_some(()))
    });
    read.context(last)?;
    change(json!({"service": null, "ingress": {"host": "a.example.com"}}), |url| {
        url == "https://a.example.com"
    })?;
    change(json!({"ingress": null}), |url| url.contains(NAME))?;
    ensure!(!json!(replicas(lab)?).to_string().contains("node.pem"), "its pods mount the nodes' certificate");
    Ok(())
}

fn killed(lab: &Lab) -> Result<()> {
    let [first, second] = replicas(lab)?;
    lab.kill(&first, "registry")?;
    let id = register(lab, &second, "long")?;
    let first = wait::until_slowly("the killed replica to be ready", LIMIT, || {
        let pod = lab.get(&format!("pod/{}", text(&first, "/metadata/name")))?;
        let container = status(&pod, "registry")?;
        Ok((container["restartCount"] == 1 && container["ready"] == true).then_some(pod))
    })?;
    expect_schema(lab, &first, id, "long")
}

/// Only new connections use the new node certificates, so the broker is killed at the end.
fn renewed(lab: &Lab) -> Result<()> {
    let containers = || -> Result<BTreeMap<String, Value>> {
        let container = |pod: &Value| {
            Ok((text(pod, "/metadata/uid").to_owned(), status(pod, "registry")?["containerID"].clone()))
        };
        replicas(lab)?.iter().map(container).collect()
    };

    let presented = |pod: &Value| {
        let output = curl(lab, pod, "/", &["--output", "/dev/null", "--write-out", "%{certs}"])?;
        ensure!(output.contains("BEGIN CERTIFICATE"), "curl shows no certificate: {output}");
        Ok(output)
    };
    let authorities = || entry(lab, "main-certificates", "authorities.pem");
    let before = containers()?;
    let old_ca = authorities()?;
    let old = presented(&replicas(lab)?[0])?;
    lab.kubectl(&["annotate", CLUSTER, "ottla.dev/renew-certificates=now"])?;
    wait::until_slowly("the old CA of the nodes to be removed", LIMIT * 3, || {
        Ok((!authorities()?.contains(&old_ca)).then_some(()))
    })?;
    lab.kill(&lab.get("pod/main-nodes-0")?, "broker")?;

    for pod in replicas(lab)? {
        wait::until_slowly("a new certificate", LIMIT, || Ok((presented(&pod)? != old).then_some(())))?;
        let mut error = String::new();
        let written = wait::until_slowly("a write after the broker's restart", LIMIT, || {
            Ok(register(lab, &pod, "double").map_err(|failure| error = format!("{failure:#}")).ok())
        });
        written.context(error)?;
    }

    ensure!(containers()? == before, "the registry was restarted");
    Ok(())
}

fn disabled(lab: &Lab) -> Result<()> {
    set_enabled(lab, false)?;
    wait::until_slowly("the registry's objects to be deleted", LIMIT, || {
        let kinds = "deployments,services,poddisruptionbudgets,networkpolicies,pods";
        Ok(lab.get_list(kinds, "app.kubernetes.io/name=ottla-registry")?.is_empty().then_some(()))
    })?;

    let properties = entry(lab, USER, "client.properties")?;
    ensure!(
        !properties.contains("schema.registry") && !properties.contains("basic.auth"),
        "the Secret has its settings"
    );

    set_enabled(lab, true)?;
    expect_schema(lab, &replicas(lab)?[0], 1, "int")
}

/// Changes the spec, and waits until the status and the user's Secret have followed.
fn set_enabled(lab: &Lab, enabled: bool) -> Result<()> {
    let patch = json!({"spec": {"schemaRegistry": {"enabled": enabled, "replicas": 2}}});
    lab.kubectl(&["patch", CLUSTER, "--type=merge", "--patch", &patch.to_string()])?;
    if enabled {
        lab.wait(CLUSTER, "condition=SchemaRegistryReady")?;
    }
    lab.wait_ready(CLUSTER)?;
    wait::until_slowly("the user's Secret to follow", LIMIT, || {
        let has_url = lab.get(&format!("secret/{USER}"))?["data"].get(URL).is_some();
        Ok((has_url == enabled).then_some(()))
    })
}

fn replicas(lab: &Lab) -> Result<[Value; 2]> {
    let pods = lab.get_list("pods", "ottla.dev/schema-registry=main")?;
    pods.try_into().map_err(|pods: Vec<Value>| anyhow::anyhow!("the registry has {} pods, not 2", pods.len()))
}

/// The request that registers a primitive Avro type.
fn body(kind: &str) -> String {
    json!({"schema": json!(kind).to_string()}).to_string()
}

fn register(lab: &Lab, pod: &Value, kind: &str) -> Result<u64> {
    let response = call_as_user(lab, pod, VERSIONS, &["--data", &body(kind)])?;
    response["id"].as_u64().with_context(|| format!("failed to register a schema: {response}"))
}

fn expect_schema(lab: &Lab, pod: &Value, id: u64, kind: &str) -> Result<()> {
    let response = call_as_user(lab, pod, &format!("/schemas/ids/{id}"), &[])?;
    ensure!(text(&response, "/schema").trim_matches('"') == kind, "schema {id} is not {kind}: {response}");
    Ok(())
}

fn call_as_user(lab: &Lab, pod: &Value, path: &str, arguments: &[&str]) -> Result<Value> {
    let properties = entry(lab, USER, "client.properties")?;
    let user_info = properties.lines().find_map(|line| line.strip_prefix("basic.auth.user.info="));
    call(lab, pod, path, &[&["--user", user_info.context("the Secret has no login")?], arguments].concat())
}

fn call(lab: &Lab, pod: &Value, path: &str, arguments: &[&str]) -> Result<Value> {
    let response = curl(lab, pod, path, arguments)?;
    serde_json::from_str(&response).with_context(|| format!("the response to {path} is not JSON: {response}"))
}

/// Sends a request to one pod, with the URL and the CA of the user's Secret.
fn curl(lab: &Lab, pod: &Value, path: &str, arguments: &[&str]) -> Result<String> {
    let ca = lab.context.scratch("registry")?.join("ca.crt");
    std::fs::write(&ca, entry(lab, USER, "ca.crt")?)?;
    let mut curl = Command::new("curl");
    curl.args(["--silent", "--show-error", "--noproxy", "*", "--header", "Content-Type: application/json"]);
    curl.args(["--connect-to", &format!("::{}:", text(pod, "/status/podIP"))]).arg("--cacert").arg(ca);
    curl.args(arguments).arg(entry(lab, USER, URL)? + path);
    Ok(process::run("curl", &mut curl, LIMIT)?.success("curl")?.stdout)
}
