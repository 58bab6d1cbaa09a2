//! Holds the offline plan to what the operator does: the nodes' pods that are replaced or deleted must be those it names.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::harness::lab::{LIMIT, Lab, text};
use crate::harness::ottla::Ottla;
use crate::harness::wait;

/// Selects the pods of brokers and controllers.
pub const NODES: &str = "ottla.dev/pool";

/// Runs a change that waits for its own end, and compares it with the plan between the resources before and after it.
pub fn as_planned(lab: &Lab, change: impl FnOnce() -> Result<()>) -> Result<()> {
    let old = live_resources(lab)?;
    let pods = pod_uids(lab, NODES)?;

    change()?;
    check_nodes(lab, &plan(lab, &old, &live_resources(lab)?)?, &pods)
}

pub fn live_resources(lab: &Lab) -> Result<String> {
    // kubectl looks a category up in its discovery cache, which may be older than the CRDs. This refreshes it.
    lab.kubectl(&["api-resources"])?;
    lab.kubectl(&["get", "ottla", "-o", "yaml"])
}

/// The changes of a plan that refuses nothing.
pub fn plan(lab: &Lab, old: &str, new: &str) -> Result<Vec<Value>> {
    let file = lab.context.scratch("plan")?.join("old.yaml");
    fs::write(&file, old)?;

    let plan = Ottla::new(lab.context)?.args(["plan", "--prune", "-o", "json", "-n", &lab.namespace]);
    let output = plan.args(["-f", "-", "--from"]).arg(file).input(new).run()?;
    serde_json::from_str::<Value>(&output.stdout)?["changes"]
        .as_array()
        .cloned()
        .context("the plan has no changes")
}

/// The UID of each selected pod that is not terminating, by its name.
pub fn pod_uids(lab: &Lab, selector: &str) -> Result<BTreeMap<String, String>> {
    let pods = lab.get_list("pods", selector)?;
    let running = pods.iter().filter(|pod| pod["metadata"]["deletionTimestamp"].is_null());
    Ok(running
        .map(|pod| (text(pod, "/metadata/name").to_owned(), text(pod, "/metadata/uid").to_owned()))
        .collect())
}

/// Waits until the pods that the plan names are gone, and checks that no other is.
pub fn check_nodes(lab: &Lab, changes: &[Value], before: &BTreeMap<String, String>) -> Result<()> {
    let named = changes.iter().filter_map(|change| change["pods"].as_array()).flatten();
    let named: BTreeSet<&str> = named.filter_map(Value::as_str).collect();

    let replaced =
        wait::until_slowly(&format!("the planned pods {named:?} to be replaced or deleted"), LIMIT, || {
            let now = pod_uids(lab, NODES)?;
            let replaced: BTreeSet<&str> = before
                .keys()
                .filter(|name| now.get(*name) != before.get(*name))
                .map(String::as_str)
                .collect();
            Ok(replaced.is_superset(&named).then_some(replaced))
        })
        .with_context(|| lab.describe())?;

    ensure!(
        replaced == named,
        "the plan named the pods {named:?}, but {replaced:?} were replaced or deleted"
    );
    Ok(())
}
