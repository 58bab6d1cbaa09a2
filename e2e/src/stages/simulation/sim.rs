//! The stage `sim`: runs seeds of `ottla-sim`, which checks the invariants of whole simulated clusters under faults.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result};
use serde::Deserialize;

use crate::harness::context::Context;
use crate::harness::process::{self, Output};
use crate::harness::simulator::{Simulator, hashes, verdicts};
use crate::harness::tally::{Checks, Tally};

/// How many seeds run twice, in separate processes.
const SEEDS_AGAIN: u64 = 2;
const SEEDS_AGAIN_FULL: u64 = 32;
/// The minimum activity of every seed, below which it covers too little.
const OPERATIONS_PER_SECOND_MIN: f64 = 100.0;
const FAULTS_MIN: f64 = 5.0;
const SIMULATED_SECONDS_MIN: f64 = 90.0;
/// Operations of the transactional workload that some seed must have.
const TRANSACTIONAL_OPERATIONS: [&str; 5] =
    ["commit-transaction", "abort-transaction", "fence-zombie", "transform", "consumer-heartbeat"];

/// The last line of the program.
#[derive(Debug, Deserialize)]
struct Summary {
    passed: u64,
    /// The seeds that failed.
    failed: Vec<u64>,
    cluster_hours: f64,
    /// Simulated time over real time.
    factor: f64,
    simulated_seconds_min: f64,
    operations_per_second_min: f64,
    faults_min: f64,
    /// The acknowledged operations of all seeds, by kind.
    operations: BTreeMap<String, u64>,
}

/// Checks each seed, that each seed did enough, and that seeds are deterministic.
pub fn run(context: &Context) -> Result<Tally> {
    let simulator = Simulator::build(context)?;
    let count = context.by_depth(16, 1_000, 20_000);
    let again_count = if context.full() { SEEDS_AGAIN_FULL } else { SEEDS_AGAIN };
    let again = simulator.run(again_count, &[])?;
    let output = simulator.run(count, &[])?;
    let summary = summary(&output)?;
    let mut checks = Checks::new();
    checks.add(Tally { passed: summary.passed, failed: summary.failed.len() as u64 });

    if !summary.failed.is_empty() {
        for (seed, verdict) in verdicts(&output) {
            println!("  seed {seed}: {verdict}");
        }
    }

    println!("  {} simulated hours, {} times as fast as real time", summary.cluster_hours, summary.factor);
    let ran = summary.passed + summary.failed.len() as u64;
    checks.that("every seed is run", ran == count, format_args!("{ran} of {count}"));
    checks.that(
        "every seed has enough operations",
        summary.operations_per_second_min >= OPERATIONS_PER_SECOND_MIN,
        format_args!("one has only {} per simulated second", summary.operations_per_second_min),
    );
    checks.that(
        "every seed has enough faults",
        summary.faults_min >= FAULTS_MIN,
        format_args!("one has {}", summary.faults_min),
    );
    checks.that(
        "every seed lasts long enough",
        summary.simulated_seconds_min >= SIMULATED_SECONDS_MIN,
        format_args!("one lasts {} simulated seconds", summary.simulated_seconds_min),
    );
    checks.that(
        "the transactional workload is run",
        TRANSACTIONAL_OPERATIONS.iter().all(|kind| summary.operations.contains_key(*kind)),
        format_args!("the operations are {:?}", summary.operations),
    );

    let queue = simulator.run(context.by_depth(2, 100, 2_000), &["--workload", "queue"])?;
    let Summary { failed, operations, .. } = self::summary(&queue)?;
    let is_covered = ["share-fetch", "streams-heartbeat"].iter().all(|kind| operations.contains_key(*kind));
    checks.that(
        "share and streams groups keep their invariants",
        failed.is_empty() && is_covered,
        format_args!("{:?} after {operations:?}", verdicts(&queue)),
    );

    let first = hashes(&output);
    let again = hashes(&again);
    let differing: Vec<&u64> = again.keys().filter(|seed| first.get(seed) != again.get(seed)).collect();
    checks.that(
        "a seed is deterministic across processes",
        again.len() as u64 == again_count && differing.is_empty(),
        format_args!("{} were run again, and {differing:?} differ", again.len()),
    );
    Ok(checks.tally())
}

fn summary(output: &Output) -> Result<Summary> {
    let last = output.stdout.lines().last().unwrap_or_default();
    serde_json::from_str(last)
        .with_context(|| format!("no summary in:\n{}", process::tail(&output.text(), 30)))
}
