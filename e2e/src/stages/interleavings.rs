//! Seeds of `ottla-interleavings`, which runs the operator on a model of Kubernetes; and that model against a real API server.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};
use serde::Deserialize;

use crate::harness::context::Context;
use crate::harness::kubernetes::{Kubernetes, Options};
use crate::harness::process::{self, Output};
use crate::harness::programs::Build;
use crate::harness::simulator::{hashes, verdicts};
use crate::harness::tally::{Checks, Tally};

const PROGRAM: &str = "ottla-interleavings";
const LIMIT: Duration = Duration::from_secs(2 * 3600);

/// How much is run.
struct Size {
    seeds: u64,
    /// How many of them a real API server is asked too.
    replayed_seeds: u64,
    interleavings_min: u64,
}

const SHORT: Size = Size { seeds: 8, replayed_seeds: 2, interleavings_min: 100 };
const FULL: Size = Size { seeds: 600, replayed_seeds: 10, interleavings_min: 15_000 };
const SOAK: Size = Size { seeds: 3_300, replayed_seeds: 20, interleavings_min: 100_000 };

/// What has to happen in some seed, or they would show too little.
const HAPPENINGS: [&str; 9] = [
    "conflicts",
    "expired watches",
    "stale watches",
    "lost answers",
    "writes of the dead",
    "restarts",
    "ended nodes",
    "deleted claims",
    "records",
];

/// The last line of the program.
#[derive(Deserialize)]
struct Summary {
    passed: u64,
    counts: BTreeMap<String, u64>,
}

/// The stage: a check a seed, and that there was enough of everything.
pub fn run(context: &Context) -> Result<Tally> {
    let (size, program) = (context.by_depth(SHORT, FULL, SOAK), build(context)?);
    let mut checks = Checks::new();
    let (first, summary) = seeds(&mut checks, &mut Command::new(&program), size.seeds)?;
    println!("  {:?}", summary.counts);
    for (what, least) in
        HAPPENINGS.map(|what| (what, 1)).into_iter().chain([("interleavings", size.interleavings_min)])
    {
        let count = summary.counts.get(what).copied().unwrap_or_default();
        checks.that(
            format_args!("there are enough {what}"),
            count >= least,
            format_args!("{count} of {least}"),
        );
    }

    let kubernetes = Kubernetes::up(context, Options { is_bare: true, ..Options::default() })?;
    kubernetes.define(context)?;
    let mut replay = Command::new(&program);
    replay.arg("--replay").env("KUBECONFIG", kubernetes.kubeconfig());
    let (again, summary) = seeds(&mut checks, &mut replay, size.replayed_seeds)?;
    let count = summary.counts.get("replayed calls").context("no run was replayed")?;
    println!("  a real API server has answered {count} calls as the model has");
    let (first, again) = (hashes(&first), hashes(&again));
    let is_same = again.iter().all(|(seed, hash)| first.get(seed) == Some(hash));
    checks.that("a seed gives the same in two processes", is_same, format_args!("{again:?} differ"));
    Ok(checks.tally())
}

/// An optimised program is ten times as fast, and takes longer to build than a few seeds to run.
fn build(context: &Context) -> Result<PathBuf> {
    if context.full() {
        return Ok(Build::Verify.run(context, &[PROGRAM])?.join(PROGRAM));
    }
    // With a test among the targets, all crates are used as the stage `test` has built them.
    let mut cargo = context.cargo(&["build", "--workspace", "--bin", PROGRAM, "--test", "chart"]);
    process::run_visibly("cargo build", &mut cargo, LIMIT)?;
    Ok(context.target_directory()?.join("debug").join(PROGRAM))
}

fn seeds(checks: &mut Checks, command: &mut Command, count: u64) -> Result<(Output, Summary)> {
    let output = process::run(PROGRAM, command.args(["--seeds", &count.to_string()]), LIMIT)?;
    let summary: Summary = serde_json::from_str(output.stdout.lines().last().unwrap_or_default())
        .with_context(|| format!("no summary in:\n{}", process::tail(&output.text(), 30)))?;
    checks.add(Tally { passed: summary.passed, failed: 0 });
    for (seed, verdict) in verdicts(&output) {
        checks.that(format_args!("seed {seed}"), false, verdict);
    }
    Ok((output, summary))
}
