//! `ottla status` and `kubectl ottla status` against the running clusters.

use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::{SHOP, wait_for_none};
use crate::harness::lab::{LIMIT, Lab};
use crate::harness::process;

pub fn shows(lab: &Lab) -> Result<()> {
    let shop = lab.in_namespace(SHOP);
    let bin = lab.context.scratch("plugin")?;
    std::os::unix::fs::symlink(lab.kubernetes.kubectl_path(), bin.join("kubectl"))?;
    for name in ["ottla", "kubectl-ottla"] {
        std::os::unix::fs::symlink(lab.context.cli()?, bin.join(name))?;
    }
    let run = |line: &str| {
        let (program, arguments) = line.split_once(' ').context("no arguments")?;
        let mut command = Command::new(bin.join(program));
        command.args(arguments.split(' ')).env_clear().env("PATH", &bin).env("HOME", &bin);
        process::run(line, command.env("KUBECONFIG", lab.kubernetes.kubeconfig()), LIMIT)
    };
    // Waits for the exit code and all parts of the output.
    let expect = |line: &str, exit: i32, parts: &[&str]| {
        wait_for_none(&format!("{line} to exit {exit} and print {parts:?}"), || {
            let output = run(line)?;
            let is_right =
                output.status.code() == Some(exit) && parts.iter().all(|part| output.text().contains(part));
            Ok(if is_right { Vec::new() } else { vec![format!("{}\n{}", output.status, output.text())] })
        })
    };
    let healthy =
        ["Ready: 3 brokers are ready", "nodes 3/3 ready", "main-nodes-2  Ready on", "Links       1/1 ready"];
    expect("ottla status main -n shop", 0, &healthy)?;
    expect("kubectl ottla status -A", 0, &["main ", "standby ", "3/3", "kubectl ottla status CLUSTER"])?;
    expect("kubectl ottla status --help", 0, &["Usage: kubectl ottla status", "\n  kubectl ottla status -"])?;
    expect("ottla status nothing -n shop", 1, &[r#""nothing" not found"#])?;
    expect(&format!("ottla status -n {}", lab.namespace), 1, &["the namespace has no KafkaCluster"])?;
    let brokers = format!("ottla status -b {}", shop.bootstrap("main")?);
    expect(&brokers, 0, &["Ready: 3 active brokers", "voters 0,1,2"])?;

    // A topic in a namespace without a grant stalls. The cluster grants another one, so all namespaces are listed.
    let change = |spec: Value| {
        shop.kubectl(&[
            "patch",
            "kafkacluster/main",
            "--type=merge",
            "--patch",
            &json!({"spec": spec}).to_string(),
        ])
    };
    lab.apply(&format!(
        "apiVersion: ottla.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {{name: audit}}\n\
         spec: {{cluster: main, clusterNamespace: {SHOP}, partitions: 1}}"
    ))?;
    change(json!({"changes": {"mode": "Approve"}, "topicNamespaces": ["team"]}))?;
    run("ottla restart main -n shop")?.success("ottla restart")?;
    let topic = format!("{}/audit (NotGranted)", lab.namespace);
    let held = [
        "with 3 restarts",
        "Blocked by  WaitingForApproval",
        "ottla.dev/approved-plan=",
        "1/2 ready",
        &topic,
    ];
    expect("ottla status main -n shop", 3, &held)?;
    print!("{}", run("ottla status main -n shop")?.stdout);
    let document: Value = serde_json::from_str(&run("ottla status main -n shop -o json")?.stdout)?;
    let main = &document["items"][0];
    ensure!(
        main["health"] == "Reconciling" && main["topics"]["notReady"][0]["stalled"] == true,
        "{document}"
    );

    shop.kubectl(&["annotate", "kafkacluster/main", "ottla.dev/restart-"])?;
    lab.kubectl(&["delete", "kafkatopic/audit"])?;
    expect("ottla status main -n shop", 0, &healthy)
}
