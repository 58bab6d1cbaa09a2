//! The stage `sim-mutations`: the simulator detects bugs injected around the nodes, and deliberate mistakes in them.

use anyhow::Result;
use mistakes::Mistake;

use crate::harness::context::Context;
use crate::harness::simulator::{Simulator, verdicts};
use crate::harness::tally::{Checks, Tally};

/// The number of seeds for each planted bug. They run with one node, so that no replica can repair the damage.
const SEEDS_PLANTED: u64 = 48;
/// The bugs of `ottla-sim --plant`, and the prefixes of the failures that each may cause.
const PLANTED: &[(&str, &[&str])] = &[
    ("no-flush", &["lost: ", "order: "]),
    ("lost-records", &["lost: ", "changed: ", "order: "]),
    ("lost-commits", &["committed offset: ", "lost: __consumer_offsets"]),
    ("blind-retry", &["duplicate: "]),
];
/// The mistakes of the standard run, one per area: those that a few seeds detect.
const MISTAKES: &[Mistake] = &[
    Mistake::ElectionIsWonOneVoteShort,
    Mistake::FastestReplicaCommits,
    Mistake::SequencesAreNotChecked,
    Mistake::GenerationDoesNotGrow,
    Mistake::UncleanLeaderIsAlwaysAllowed,
];
/// The percentage of mistakes that must be detected.
const DETECTED_PERCENT_MIN: usize = 95;
/// The prefix of the failure of a seed whose clients made too little progress. It does not count as a detection.
const TOO_LITTLE: &str = "too little activity";

pub fn run(context: &Context) -> Result<Tally> {
    let simulator = Simulator::build(context)?;
    let mut checks = Checks::new();
    for (bug, expected) in PLANTED {
        let verdicts = verdicts(&simulator.run(SEEDS_PLANTED, &["--nodes", "1", "--plant", bug])?);
        let is_expected = |verdict: &&String| expected.iter().any(|prefix| verdict.starts_with(prefix));
        let found_count = verdicts.values().filter(is_expected).count();
        println!("  {bug} is found in {found_count} of {SEEDS_PLANTED} seeds");
        checks.that("a planted bug is found", found_count > 0, format_args!("{bug}: {verdicts:?}"));
    }
    // The invariant checker detects `lost-commits` before any client does; only clients can detect this loss.
    let arguments = ["--until-failure", "--mistake", &Mistake::OneRecordOfEachBatchIsLoaded.to_string()];
    let found = verdicts(&simulator.run(SEEDS_PLANTED, &arguments)?);
    let is_seen = found.values().any(|verdict| verdict.starts_with("committed offset: "));
    checks.that("clients detect a lost committed offset", is_seen, format_args!("{found:?}"));
    let mistakes = if context.full() { Mistake::ALL } else { MISTAKES };
    let detected = detect(&simulator, mistakes, context.by_depth(300, 300, 2_000))?;
    let missed: Vec<_> =
        detected.iter().filter(|(_, is_detected)| !is_detected).map(|(name, _)| name).collect();
    checks.that(
        "deliberate mistakes are detected",
        (detected.len() - missed.len()) * 100 >= detected.len() * DETECTED_PERCENT_MIN,
        format_args!("all but {missed:?}"),
    );
    Ok(checks.tally())
}

/// Enables each mistake until one of `seeds_count` seeds detects it, and prints a table of the results.
fn detect(simulator: &Simulator, mistakes: &[Mistake], seeds_count: u64) -> Result<Vec<(Mistake, bool)>> {
    println!("  | area | mistake | first detected | as |");
    let mut detected = Vec::new();
    for mistake in mistakes {
        let arguments = ["--until-failure", "--mistake", &mistake.to_string()];
        let verdicts = verdicts(&simulator.run(seeds_count, &arguments)?);
        let first = verdicts.iter().find(|(_, verdict)| !verdict.starts_with(TOO_LITTLE));
        let (seed, verdict) = match first {
            Some((seed, verdict)) => (format!("seed {seed}"), verdict.split(':').next().unwrap_or_default()),
            None => ("never".to_owned(), ""),
        };
        println!("  | {:?} | {} | {seed} | {verdict} |", mistake.area(), mistake.text());
        detected.push((*mistake, first.is_some()));
    }
    Ok(detected)
}
