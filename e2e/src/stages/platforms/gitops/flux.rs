//! Applying, waiting and pruning with the library of Flux's kustomize-controller.

use std::collections::BTreeSet;
use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::resources::{change, cluster, cluster_spec, manifest, user};
use super::wait_reason;
use crate::harness::lab::{Lab, text};
use crate::harness::ottla::Ottla;
use crate::harness::process;
use crate::harness::toolchains::go;

const STEP_LIMIT: Duration = Duration::from_secs(600);

/// The program in `e2e/programs/gitops`.
pub fn driver(lab: &Lab) -> Result<Command> {
    let module = lab.context.root().join("e2e/programs/gitops");
    let sources = ["flux.go", "delay.go"].map(|name| module.join(name));
    let mut driver = Command::new(go::build("gitops-driver", &module, &sources, go::BUILD)?);
    driver.env("KUBECONFIG", lab.kubernetes.kubeconfig());
    Ok(driver)
}

pub fn flux(lab: &Lab, step: &str, manifests: &str) -> Result<String> {
    let output = process::run_with_input(
        "flux",
        driver(lab)?.args([step, &lab.namespace]),
        process::input(manifests)?,
        STEP_LIMIT,
    )?;
    Ok(output.success(&format!("Flux's {step}"))?.stdout)
}

pub fn sync(lab: &Lab, manifests: &str) -> Result<()> {
    flux(lab, "apply", manifests)?;
    flux(lab, "wait", manifests).map(drop)
}

fn topic(resource: &str, name: &str) -> String {
    manifest(
        "KafkaTopic",
        resource,
        json!({"cluster": "main", "topicName": name, "deletionPolicy": "Delete"}),
    )
}

pub fn pruning(lab: &Lab) -> Result<()> {
    let kept = cluster("main") + &topic("orders", "orders");
    let renamed = topic("new", "renamed");
    let removed = topic("old", "renamed") + &topic("scratch", "scratch") + &user("shop", "main");
    sync(lab, &(kept.clone() + &removed))?;
    let applied = flux(lab, "apply", &(kept.clone() + &removed))?;
    ensure!(applied.matches(" unchanged").count() == 5, "a second apply changed something: {applied}");
    let records = ["a", "b"].map(str::to_owned);
    for name in ["orders", "renamed"] {
        lab.produce("main", name, &records)?;
    }

    // Argo CD's order for a rename.
    flux(lab, "prune", &removed)?;
    wait_reason(lab, "okt/old", "DeletionDelayed")?;
    sync(lab, &renamed)?;
    lab.wait("oku/shop", "delete")?;
    lab.wait("okt/scratch", "delete")?;

    // The operator has seen the deletion of a topic before that of its cluster.
    let all = kept + &renamed;
    flux(lab, "prune", &renamed)?;
    wait_reason(lab, "okt/new", "DeletionDelayed")?;
    flux(lab, "prune", &all)?;
    for object in ["okt/orders", "okt/new", "pod/main-nodes-0"] {
        lab.wait(object, "delete")?;
    }
    sync(lab, &all)?;
    let topics = lab.ottla("main", &["topics", "list", "-o", "name"], "")?.stdout;
    ensure!(topics.lines().eq(["topic/orders", "topic/renamed"]), "the topics are {topics}");
    for name in ["orders", "renamed"] {
        ensure!(lab.consume("main", name)? == records, "topic {name} has lost its records");
    }
    Ok(())
}

pub fn restart(lab: &Lab) -> Result<()> {
    let mut spec = cluster_spec();
    spec["pools"][0]["replicas"] = json!(3);
    spec["schemaRegistry"] = json!({"enabled": true, "replicas": 1});
    spec["config"] = json!({"auto.create.topics.enable": false, "log.cleaner.min.cleanable.ratio": 0.25});
    let git = manifest("KafkaCluster", "main", spec);
    sync(lab, &git)?;
    let configs = lab.ottla("main", &["configs", "describe", "broker", "0", "--all"], "")?.stdout;
    let is_set = |line: &str| line.split_whitespace().take(2).eq(["log.cleaner.min.cleanable.ratio", "0.25"]);
    ensure!(configs.lines().any(is_set), "an unquoted value has no effect: {configs}");

    let pods = || -> Result<BTreeSet<String>> {
        Ok(lab
            .get_list("pods", "ottla.dev/pool")?
            .iter()
            .map(|pod| text(pod, "/metadata/uid").to_owned())
            .collect())
    };
    let request =
        || lab.get("okc/main").map(|found| found["metadata"]["annotations"]["ottla.dev/restart"].clone());
    let before = pods()?;
    lab.kubectl(&["annotate", "okc/main", "ottla.dev/restart=1"])?;
    lab.wait_until("okc/main", "to restart its first pod", |found| {
        found["status"]["plan"]["restarts"].as_array().is_some_and(|left| left.len() < 3)
    })?;
    sync(lab, &git)?;
    ensure!(request()? == Value::Null, "Flux has kept kubectl's annotation");
    ensure!(pods()?.is_disjoint(&before), "the restart was abandoned");
    let registry = lab.get("deployment/main-schema-registry")?;
    let revision = &registry["metadata"]["annotations"]["deployment.kubernetes.io/revision"];
    ensure!(revision == "2", "the registry has revision {revision} after one restart");

    let ottla = Ottla::with_kubectl(lab.context, lab.kubernetes)?;
    ottla.args(["restart", "main", "-n", &lab.namespace]).limit(STEP_LIMIT).run()?;
    flux(lab, "apply", &git)?;
    ensure!(request()?.is_string(), "Flux has removed the request of ottla restart");

    change(lab, "okc/main", json!({"config": {"log.dirs": "/tmp"}}))?;
    wait_reason(lab, "okc/main", "InvalidSpec")?;
    let waited = flux(lab, "wait", &git);
    ensure!(
        waited.as_ref().is_err_and(|error| format!("{error:#}").contains("stalled")),
        "Flux reports {waited:?}"
    );
    Ok(())
}

pub fn failover(lab: &Lab) -> Result<()> {
    let link =
        json!({"source": {"cluster": "main"}, "target": {"cluster": "standby"}, "mode": "OffsetPreserving"});
    let git = cluster("main")
        + &cluster("standby")
        + &topic("orders", "orders")
        + &manifest("KafkaMirrorLink", "copy", link);
    sync(lab, &git)?;
    change(lab, "okml/copy", json!({"state": "FailedOver"}))?;
    wait_reason(lab, "okml/copy", "FailedOver")?;
    flux(lab, "apply", &(git + &topic("other", "other")))?;

    let link = wait_reason(lab, "okml/copy", "TopicsSwitched")?;
    let is_named = text(&link, "/status/conditions/0/message").contains(": orders;");
    ensure!(is_named && link["status"]["lagRecords"].is_null(), "{link}");

    change(lab, "okml/copy", json!({"topics": {"exclude": ["orders"]}}))?;
    wait_reason(lab, "okml/copy", "Ready").map(drop)
}
