//! Seeds of the simulator: the program `ottla-sim` of crate `sim`, which judges whole clusters under faults, and has to find
//! bugs that are planted in the world around the nodes, and mistakes that the nodes make on purpose.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};
use mistakes::Mistake;
use serde::Deserialize;

use crate::context::Context;
use crate::process::{self, Output};
use crate::programs::Build;
use crate::tally::{Checks, Tally};

pub const PROGRAM: &str = "ottla-sim";
/// Seeds that are run twice, by two processes.
const SEEDS_AGAIN: u64 = 8;
const SEEDS_AGAIN_FULL: u64 = 32;
/// What every seed must do at least, or it would show too little.
const OPERATIONS_PER_SECOND_MIN: f64 = 100.0;
const FAULTS_MIN: f64 = 5.0;
const SIMULATED_SECONDS_MIN: f64 = 90.0;
/// Seeds that are run with each planted bug, each with one node: it has nobody to repair it.
const SEEDS_PLANTED: u64 = 48;
/// Bugs that `ottla-sim --plant` knows, and how a verdict on each may begin.
const PLANTED: &[(&str, &[&str])] = &[
    ("no-flush", &["lost: ", "order: "]),
    ("lost-records", &["lost: ", "changed: ", "order: "]),
    ("lost-commits", &["committed offset: ", "lost: __consumer_offsets"]),
    ("blind-retry", &["duplicate: "]),
];
/// Mistakes that the shorter run looks for too, one an area: those that a few seeds show.
const MISTAKES: &[Mistake] = &[
    Mistake::ElectionIsWonOneVoteShort,
    Mistake::FastestReplicaCommits,
    Mistake::SequencesAreNotChecked,
    Mistake::GenerationDoesNotGrow,
    Mistake::UncleanLeaderIsAlwaysAllowed,
];
/// How many of all mistakes have to be noticed, in percent.
const NOTICED_PERCENT_MIN: usize = 95;
/// How the verdict on a seed begins in which clients got too little done: it says nothing of mistakes.
const TOO_LITTLE: &str = "shows too little";
const LIMIT: Duration = Duration::from_secs(4 * 3600);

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
}

/// The stage `sim`: a check for each seed, that each seed did enough, and that a seed is deterministic.
pub fn run(context: &Context) -> Result<Tally> {
    let simulator = Simulator::build(context)?;
    let count = context.by_depth(200, 1_000, 20_000);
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
    println!("  {} simulated hours, {} times as fast as real ones", summary.cluster_hours, summary.factor);
    let ran = summary.passed + summary.failed.len() as u64;
    checks.that("every seed is run", ran == count, format_args!("{ran} of {count}"));
    checks.that(
        "every seed has enough operations",
        summary.operations_per_second_min >= OPERATIONS_PER_SECOND_MIN,
        format_args!("one has {} a simulated second", summary.operations_per_second_min),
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
    let (first, again) = (hashes(&output), hashes(&again));
    let differing: Vec<&u64> = again.keys().filter(|seed| first.get(seed) != again.get(seed)).collect();
    checks.that(
        "a seed gives the same in two processes",
        again.len() as u64 == again_count && differing.is_empty(),
        format_args!("{} were run again, and {differing:?} differ", again.len()),
    );
    Ok(checks.tally())
}

/// The stage `sim-mutations`: the simulator detects planted bugs and deliberate mistakes.
pub fn mutations(context: &Context) -> Result<Tally> {
    let simulator = Simulator::build(context)?;
    let mut checks = Checks::new();
    for (bug, expected) in PLANTED {
        let verdicts = verdicts(&simulator.run(SEEDS_PLANTED, &["--nodes", "1", "--plant", bug])?);
        let is_telling = |verdict: &&String| expected.iter().any(|begin| verdict.starts_with(begin));
        let telling_count = verdicts.values().filter(is_telling).count();
        println!("  {bug} is found in {telling_count} of {SEEDS_PLANTED} seeds");
        checks.that("a planted bug is found", telling_count > 0, format_args!("{bug}: {verdicts:?}"));
    }
    // The witness sees `lost-commits` before any client does; this loss only clients can see.
    let arguments = ["--until-failure", "--mistake", &Mistake::OneRecordOfEachBatchIsLoaded.to_string()];
    let found = verdicts(&simulator.run(SEEDS_PLANTED, &arguments)?);
    let is_seen = found.values().any(|verdict| verdict.starts_with("committed offset: "));
    checks.that("clients miss a committed offset that is lost", is_seen, format_args!("{found:?}"));
    let mistakes = if context.full() { Mistake::ALL } else { MISTAKES };
    let noticed = notice(&simulator, mistakes, context.by_depth(300, 300, 2_000))?;
    let missed: Vec<_> = noticed.iter().filter(|(_, is_noticed)| !is_noticed).map(|(name, _)| name).collect();
    checks.that(
        "deliberate mistakes are noticed",
        (noticed.len() - missed.len()) * 100 >= noticed.len() * NOTICED_PERCENT_MIN,
        format_args!("all but {missed:?}"),
    );
    Ok(checks.tally())
}

fn summary(output: &Output) -> Result<Summary> {
    let last = output.stdout.lines().last().unwrap_or_default();
    serde_json::from_str(last)
        .with_context(|| format!("no summary in:\n{}", process::tail(&output.text(), 30)))
}

/// Lets nodes make each of these mistakes until one of `seeds_count` seeds shows it, and prints a table of them.
fn notice(simulator: &Simulator, mistakes: &[Mistake], seeds_count: u64) -> Result<Vec<(Mistake, bool)>> {
    println!("  | area | mistake | first noticed | as |");
    let mut noticed = Vec::new();
    for mistake in mistakes {
        let arguments = ["--until-failure", "--mistake", &mistake.to_string()];
        let verdicts = verdicts(&simulator.run(seeds_count, &arguments)?);
        let first = verdicts.iter().find(|(_, verdict)| !verdict.starts_with(TOO_LITTLE));
        let (seed, verdict) = match first {
            Some((seed, verdict)) => (format!("seed {seed}"), verdict.split(':').next().unwrap_or_default()),
            None => ("not".to_owned(), ""),
        };
        println!("  | {:?} | {} | {seed} | {verdict} |", mistake.area(), mistake.text());
        noticed.push((*mistake, first.is_some()));
    }
    Ok(noticed)
}

/// The built simulator.
struct Simulator(PathBuf);

impl Simulator {
    /// Always with assertions, without which nodes make no deliberate mistakes.
    fn build(context: &Context) -> Result<Simulator> {
        Ok(Simulator(Build::Verify.run(context, &[PROGRAM])?.join(PROGRAM)))
    }

    fn run(&self, seeds_count: u64, arguments: &[&str]) -> Result<Output> {
        let mut command = Command::new(&self.0);
        command.args(["--seeds", &seeds_count.to_string()]).args(arguments);
        process::run(PROGRAM, &mut command, LIMIT)
    }
}

/// What was wrong with each seed that failed: `seed 7 FAILED: lost: …`.
pub fn verdicts(output: &Output) -> BTreeMap<u64, String> {
    let parse = |line: &str| -> Option<(u64, String)> {
        let (seed, verdict) = line.strip_prefix("seed ")?.split_once(" FAILED: ")?;
        Some((seed.parse().ok()?, verdict.to_owned()))
    };
    output.stdout.lines().filter_map(parse).collect()
}

/// The hash of each seed's trace: `seed 7 hash 0123…: …`.
pub fn hashes(output: &Output) -> BTreeMap<u64, String> {
    let parse = |line: &str| -> Option<(u64, String)> {
        let (seed, rest) = line.strip_prefix("seed ")?.split_once(" hash ")?;
        Some((seed.parse().ok()?, rest.split(':').next()?.to_owned()))
    };
    output.stdout.lines().filter_map(parse).collect()
}
