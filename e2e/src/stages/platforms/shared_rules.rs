//! The stage `shared-rules`: the rules that span kinds, on Kubernetes.

mod secrets;
mod state_topics;
mod workloads;

use anyhow::Result;
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::lab::{Lab, images};
use crate::harness::scenarios::runner::{self, INSTALL, Scenario, scenario};
use crate::harness::tally::Tally;

const SCENARIOS: &[Scenario] = &[
    INSTALL,
    scenario("the nodes get the image of Connect's workers", |lab| images::load(lab, &images::jars(lab)?)),
    scenario("no KafkaTopic harms a state topic, and a lost schema id is reported", state_topics::run)
        .isolated("state-topics"),
    scenario("users and Connect read no credentials, and on request only labelled Secrets", secrets::run)
        .isolated("secrets"),
    scenario(
        "every workload runs where labels are required, and PDBs and policies forbidden",
        workloads::strict_platform,
    )
    .isolated("strict-platform"),
    scenario("stateless pods on a lost node are reported and replaced", workloads::lost_node)
        .isolated("lost-node"),
];

pub fn run(context: &Context) -> Result<Tally> {
    runner::run(context, SCENARIOS)
}

fn apply(lab: &Lab, kind: &str, name: &str, spec: Value) -> Result<()> {
    let resource =
        json!({"apiVersion": "ottla.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec});
    lab.apply(&resource.to_string())
}
