//! The stage `sim-mutations`: the simulator detects bugs injected around the nodes, and deliberate mistakes in them.

use anyhow::Result;
use mistakes::Mistake;

use crate::harness::context::Context;
use crate::harness::simulator::{Simulator, verdicts};
use crate::harness::tally::{Checks, Tally};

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

pub fn run(context: &Context) -> Result<Tally> {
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
