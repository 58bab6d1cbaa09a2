//! The stage `interleavings`: runs seeds of `ottla-interleavings`, which tests the operator on a model of Kubernetes, and
//! checks that model against a real API server.

use std::collections::BTreeMap;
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
const LIMIT: Duration = Duration::from_secs(8 * 3600);

/// The size of a run.
struct Size {
    seeds: u64,
    /// How many seeds are also replayed against a real API server.
    replayed_seeds: u64,
    interleavings_min: u64,
}

const SHORT: Size = Size { seeds: 8, replayed_seeds: 2, interleavings_min: 100 };
const FULL: Size = Size { seeds: 600, replayed_seeds: 10, interleavings_min: 15_000 };
const SOAK: Size = Size { seeds: 3_300, replayed_seeds: 20, interleavings_min: 100_000 };

/// The events that must occur in some seed, or the run covers too little.
const REQUIRED_EVENTS: [&str; 9] = [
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

/// Every seed is a check, and so is each minimum count.
pub fn run(context: &Context) -> Result<Tally> {
    let size = context.by_depth(SHORT, FULL, SOAK);
    let program = Build::for_simulators(context).run(context, &[PROGRAM])?.join(PROGRAM);
    let mut checks = Checks::new();
    let (first, summary) = seeds(&mut checks, &mut Command::new(&program), size.seeds)?;
    println!("  {:?}", summary.counts);
    for (what, least) in
        REQUIRED_EVENTS.map(|what| (what, 1)).into_iter().chain([("interleavings", size.interleavings_min)])
    {
        let count = summary.counts.get(what).copied().unwrap_or_default();
        checks.that(
            format_args!("there are enough {what}"),
            count >= least,
            format_args!("{count} of {least}"),
        );
    }

    let kubernetes = Kubernetes::up(context, Options { is_bare: true, ..Options::default() })?;
    kubernetes.install_crds(context)?;
    let mut replay = Command::new(&program);
    replay.arg("--replay").env("KUBECONFIG", kubernetes.kubeconfig());
    let (again, summary) = seeds(&mut checks, &mut replay, size.replayed_seeds)?;
    let count = summary.counts.get("replayed calls").context("no run was replayed")?;
    println!("  a real API server and the model agreed on {count} calls");
    let first = hashes(&first);
    let again = hashes(&again);
    let is_same = again.iter().all(|(seed, hash)| first.get(seed) == Some(hash));
    checks.that("a seed is deterministic across processes", is_same, format_args!("{again:?} differ"));
    Ok(checks.tally())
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
