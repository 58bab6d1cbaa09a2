//! Runs scenarios on a three-node Kubernetes cluster. A scenario continues from the state that the previous one left, so
//! a failure ends the stage, unless the scenario is [`Scenario::isolated`].
//!
//! `OTTLA_SCENARIO=a,b` runs only those isolated scenarios whose namespaces are named `a` and `b`.

use std::time::Instant;

use anyhow::{Result, bail};

use super::neighbours::beside_quickstart;
use super::planned::as_planned;
use super::{replicated, upgrades};
use crate::harness::context::Context;
use crate::harness::kubernetes::removal::down;
use crate::harness::kubernetes::{Kubernetes, NetworkOptions, Options, Version};
use crate::harness::lab::Lab;
use crate::harness::packaging::image;
use crate::harness::tally::{Checks, Tally};

pub struct Scenario {
    name: &'static str,
    run: fn(&Lab) -> Result<()>,
    /// Whether it runs only with `--full`.
    is_extra: bool,
    /// The namespace of an isolated scenario.
    namespace: Option<&'static str>,
}

impl Scenario {
    /// Runs the scenario in a new namespace with the *restricted* Pod Security profile, which is deleted afterwards. No
    /// later scenario may depend on it.
    pub const fn isolated(self, namespace: &'static str) -> Scenario {
        Scenario { namespace: Some(namespace), ..self }
    }

    fn run(&self, lab: &Lab) -> Result<()> {
        let Some(namespace) = self.namespace else { return (self.run)(lab) };
        lab.kubectl(&["create", "namespace", namespace])?;
        lab.kubectl(&["label", "namespace", namespace, "pod-security.kubernetes.io/enforce=restricted"])?;
        let isolated = lab.in_namespace(namespace);
        let result = (self.run)(&isolated);
        lab.kubectl(&["delete", "namespace", namespace, "--wait=false", "--ignore-not-found"])?;
        result
    }
}

pub const fn scenario(name: &'static str, run: fn(&Lab) -> Result<()>) -> Scenario {
    Scenario { name, run, is_extra: false, namespace: None }
}

pub const fn extra(name: &'static str, run: fn(&Lab) -> Result<()>) -> Scenario {
    Scenario { name, run, is_extra: true, namespace: None }
}

pub const INSTALL: Scenario =
    scenario("Helm installs the packaged chart into a restricted namespace", super::installs);
pub const QUICKSTART: Scenario =
    scenario("the quickstart becomes ready and accepts records", super::quickstart);
/// Creates the cluster of `examples/separate-controllers.yaml`, which most scenarios change.
pub const LARGE_CLUSTER: Scenario = scenario(
    "three brokers get their racks from a node label; a node without it is reported",
    replicated::racks,
);
pub const ROLL: Scenario = scenario(
    "an invalid config stops the rolling restart at one pod; a valid one restarts all, one at a time",
    |lab| as_planned(lab, || beside_quickstart(lab, replicated::rolled)),
);
/// Also loads the image `ottla:next`.
pub const OPERATOR_UPGRADE: Scenario =
    scenario("an operator upgrade restarts no pod", upgrades::operator_upgraded);

pub fn run(context: &Context, scenarios: &[Scenario]) -> Result<Tally> {
    run_with_version(context, Version::selected()?, scenarios)
}

/// Like [`run`], whichever version is selected.
pub fn run_with_version(context: &Context, version: Version, scenarios: &[Scenario]) -> Result<Tally> {
    in_lab(context, version, |lab, checks| run_all(lab, checks, scenarios))
}

pub fn run_with_network(context: &Context, network: NetworkOptions, scenarios: &[Scenario]) -> Result<Tally> {
    in_lab_with_network(context, Version::selected()?, network, |lab, checks| run_all(lab, checks, scenarios))
}

/// Boots a cluster with Ottla's image for `work`, and checks its removal.
pub fn in_lab(
    context: &Context,
    version: Version,
    work: impl FnOnce(&Lab, &mut Checks) -> Result<()>,
) -> Result<Tally> {
    in_lab_with_network(context, version, NetworkOptions::default(), work)
}

fn in_lab_with_network(
    context: &Context,
    version: Version,
    network: NetworkOptions,
    work: impl FnOnce(&Lab, &mut Checks) -> Result<()>,
) -> Result<Tally> {
    let tar = context.scratch("operator")?.join("ottla.tar");
    let image = image::write(context, &image::reference(), &tar)?;
    println!("  the image has {:.1} MB compressed", image.compressed_bytes as f64 / 1e6);
    let kubernetes =
        Kubernetes::up_with_version(context, Options { nodes: 3, network, ..Options::default() }, version)?;
    kubernetes.load_image(&tar)?;
    let lab = Lab::new(context, &kubernetes)?;

    let mut checks = Checks::new();
    work(&lab, &mut checks)?;
    let traces = ["process", "link", "route", "cgroup", "namespace"];
    checks.check("nothing is left of the Kubernetes cluster", down(kubernetes, &traces));
    Ok(checks.tally())
}

fn run_all(lab: &Lab, checks: &mut Checks, scenarios: &[Scenario]) -> Result<()> {
    let only = std::env::var("OTTLA_SCENARIO").ok();
    if let Some(only) = &only {
        let is_known = |name: &&str| scenarios.iter().any(|scenario| scenario.namespace == Some(*name));
        if let Some(unknown) = only.split(',').find(|name| !is_known(name)) {
            bail!("OTTLA_SCENARIO: this stage has no isolated scenario with the namespace '{unknown}'");
        }
    }

    let mut left = scenarios.iter().filter(|scenario| match (&only, scenario.namespace) {
        (Some(only), Some(namespace)) => only.split(',').any(|name| name == namespace),
        _ => lab.context.full() || !scenario.is_extra,
    });
    for scenario in left.by_ref() {
        let started = Instant::now();
        let passed = checks.check(scenario.name, scenario.run(lab));
        println!("  {:5.1} s  {}", started.elapsed().as_secs_f64(), scenario.name);
        if !passed && scenario.namespace.is_none() {
            break;
        }
    }

    for scenario in left {
        checks.that(scenario.name, false, "did not run, because an earlier scenario failed");
    }
    Ok(())
}
