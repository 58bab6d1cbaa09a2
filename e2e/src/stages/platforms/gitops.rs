//! The stage `gitops`: repeated applies, the chart as a subchart and installed twice, the example fleet, Flux's
//! pruning and drift correction, and a platform that is slow or has policies.
//!
//! `OTTLA_RECORD=DIR` writes the resources whose health is checked to that directory, for `e2e/data/health`.

mod chart;
mod flux;
mod leadership;
mod plans;
mod platform;
mod policies;
mod resources;
mod stuck;

use anyhow::{Result, ensure};
use serde_json::Value;

use crate::harness::context::Context;
use crate::harness::lab::{Lab, text};
use crate::harness::scenarios::runner::{self, INSTALL, scenario};
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    runner::run(
        context,
        &[
            INSTALL,
            scenario(
                "all kinds are applied twice and replaced; their health is checked",
                resources::all_kinds,
            )
            .isolated("kinds"),
            scenario("a topic without partitions gets the default or keeps its own", resources::partitions)
                .isolated("partitions"),
            scenario("the operator reads no Secret that it does not need", resources::secrets)
                .isolated("secrets"),
            scenario("records survive a rename, and the pruning of their cluster", flux::pruning)
                .isolated("pruning"),
            scenario("what restarts and disappears is what the offline plan has named", plans::come_true)
                .isolated("plans"),
            scenario("a restart finishes after Flux has removed its request", flux::restart)
                .isolated("restart"),
            scenario("a failover that Flux reverts stalls the link", flux::failover).isolated("failover"),
            scenario("the operator leads although writes of its Lease are slow", platform::slow_leases)
                .isolated("slow"),
            scenario("the platform has its own PodDisruptionBudgets", platform::budgets).isolated("budgets"),
            scenario(
                "a VolumeAttributesClass is stored, or reported as dropped",
                platform::volume_attributes,
            )
            .isolated("attributes"),
            scenario("topic policies and the limits of a tenant hold for every kind", policies::enforced)
                .isolated("policies"),
            scenario("the API server accepts the example fleet", chart::fleet).isolated("fleet"),
            scenario("the chart is a conditional subchart with aliases", chart::subchart).isolated("parent"),
            scenario("the chart's values reach the operator's own objects", chart::own_objects)
                .isolated("values"),
            scenario("the roles view and edit include Ottla's resources", chart::roles).isolated("roles"),
            scenario(
                "two releases lead side by side, and a lost leader is waited for",
                leadership::two_releases,
            )
            .isolated("releases"),
            scenario("requests that hang end at their deadlines", stuck::hanging_webhook).isolated("stuck"),
            scenario("the rendered chart is applied twice", chart::applied_twice).isolated("rendered"),
        ],
    )
}

/// Writes a manifest to a file, and returns its path.
fn file(lab: &Lab, manifest: &str) -> Result<String> {
    let path = lab.context.scratch("manifest")?.join("manifest.yaml");
    std::fs::write(&path, manifest)?;
    Ok(path.display().to_string())
}

/// Waits until the `Ready` condition of a resource's current generation has this reason.
fn wait_reason(lab: &Lab, resource: &str, reason: &str) -> Result<Value> {
    lab.wait_until(resource, &format!("to report {reason}"), |found| {
        found["status"]["observedGeneration"] == found["metadata"]["generation"]
            && text(found, "/status/conditions/0/reason") == reason
    })
}

/// Applies the objects in the file `path` client-side and server-side. The second apply of each kind must change nothing.
fn apply_twice(lab: &Lab, path: &str) -> Result<()> {
    let kubectl = |arguments: &[&str]| lab.kubectl(&[arguments, &["-f", path]].concat());

    // A controller may write a status meanwhile, so a new resourceVersion counts only if the status is the same.
    let objects = || -> Result<Vec<Value>> {
        let mut list: Value = serde_json::from_str(&kubectl(&["get", "-o", "json"])?)?;
        Ok(serde_json::from_value(list["items"].take())?)
    };

    for mode in ["--server-side=false", "--server-side=true", "--server-side=false"] {
        kubectl(&["apply", mode])?;
        let before = objects()?;
        kubectl(&["diff", mode])?;

        let applied = kubectl(&["apply", mode])?;
        // kubectl always sends a list whose items have got defaults, although that changes nothing.
        let mut others = applied.lines().filter(|line| !line.starts_with("kafkacluster."));
        ensure!(!others.any(|line| line.ends_with(" configured")), "{mode}: {applied}");

        for (before, after) in before.iter().zip(&objects()?) {
            let is_same = |field: &str| before["metadata"][field] == after["metadata"][field];
            ensure!(
                is_same("generation") && (is_same("resourceVersion") || before["status"] != after["status"]),
                "{mode} changed {before} to {after}"
            );
        }
    }
    Ok(())
}
