//! Random histories: a team administers Ottla with commits, the manual's procedures and admin requests, through disasters
//! and under load, and one ledger judges what was lost, exposed or misreported. See `docs/internals/histories.md`.
//!
//! ```text
//! shrink, reproduce        a failing history in as few steps as it needs, and those of the open findings
//! outcome                  what a run did and found, as a person can follow it
//! team                     takes the steps, and audits the clusters after each
//! applications, reader     the clients
//! step, repository         what a seed draws, and Git with its plan
//! open_findings            the known faults, by cause
//! ledger, finding          what is owed, and what a broken promise looks like
//! manifests, scale, site   the names, times and manifests of a history
//! ```

mod applications;
mod finding;
mod ledger;
mod manifests;
mod open_findings;
mod outcome;
mod reader;
mod repository;
mod reproduce;
pub mod scale;
mod shrink;
mod site;
mod step;
mod team;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use clap::builder::RangedU64ValueParser;
use env::Env;
use parking_lot::Mutex;
use serde_json::json;
use tokio::sync::oneshot;

use crate::harness::{Counts, Harness};
use crate::{controllers, run, seeds};
use finding::{Finding, Symptom};
use open_findings::{FIXED, OPEN, cause_of};
use outcome::Outcome;
use step::{DRAWN_COUNT, History, Theme};
use team::Team;

/// A history that takes longer than this in simulated time is stuck.
const TIME_LIMIT: Duration = Duration::from_hours(3);

/// Administers Ottla at random, and reports every lost record, widened access and untrue status. A finding fails the run
/// unless the list of open findings has its cause. The last line of output is a JSON summary.
#[derive(clap::Args)]
pub struct Arguments {
    /// How many seeds to run.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..))]
    seeds: u64,
    /// The first seed; the others follow it.
    #[arg(long, default_value_t = 0)]
    first_seed: u64,
    /// Pass over the seeds that lack one of these themes, separated by commas.
    #[arg(long, value_name = "THEMES", value_delimiter = ',')]
    themes: Vec<Theme>,
    /// Take only the steps with these numbers, separated by commas. A failure prints them.
    #[arg(long, value_name = "NUMBERS", value_delimiter = ',', num_args = 0..)]
    #[arg(value_parser = RangedU64ValueParser::<usize>::new().range(..DRAWN_COUNT as u64))]
    steps: Option<Vec<usize>>,
    /// Let this open finding fail the run too, so that its history is shrunk and printed. A fixed one always does.
    #[arg(long, value_name = "CAUSE", value_parser = example_names())]
    fail_on: Option<String>,
    /// Instead of seeds, run and print the examples of these findings, or of all. Fails if an open one has lost its
    /// finding, or a fixed one has a finding.
    #[arg(long, value_name = "CAUSE", num_args = 0.., value_parser = example_names())]
    #[arg(conflicts_with_all = ["seeds", "first_seed", "themes", "steps", "fail_on"])]
    examples: Option<Vec<String>>,
    /// Print a failing history as it is, without dropping steps.
    #[arg(long)]
    no_shrink: bool,
    /// Print every history, also those that pass.
    #[arg(long)]
    print: bool,
}

#[derive(Default)]
struct Summary {
    failed: Vec<u64>,
    counts: Counts,
    /// The seeds that have found each open cause.
    open: BTreeMap<&'static str, Vec<u64>>,
}

#[expect(clippy::print_stdout, reason = "users and the verify command read the output")]
pub fn main(arguments: &Arguments) -> ExitCode {
    if let Some(names) = &arguments.examples {
        return reproduce::main(names);
    }

    let summary = Mutex::new(Summary::default());
    let has_themes = |seed: &u64| {
        let themes = History::draw(*seed).setup.themes;
        arguments.themes.iter().all(|theme| themes.contains(theme))
    };
    let selected = (arguments.first_seed..=u64::MAX).filter(has_themes).take(arguments.seeds as usize);
    seeds::for_each(selected, |seed| {
        let outcome = run_history(seed, arguments.steps.as_deref());
        let mut causes = Vec::from_iter(outcome.findings.iter().filter_map(cause_of).map(|cause| cause.name));
        causes.sort_unstable();
        causes.dedup();

        let failure = arguments.failure_in(&outcome);
        match failure {
            Some(finding) => println!("{}", describe_failure(arguments, seed, &outcome, finding)),
            None if arguments.print => println!("seed {seed}:{}", outcome.transcript.join("\n")),
            None => println!("seed {seed}: {} steps, open findings: {causes:?}", outcome.steps.len()),
        }

        let mut summary = summary.lock();
        summary.failed.extend(failure.map(|_| seed));
        causes.into_iter().for_each(|cause| summary.open.entry(cause).or_default().push(seed));
        outcome.counts.iter().for_each(|(what, count)| *summary.counts.entry(what).or_default() += count);
    });

    let Summary { failed, counts, open } = summary.into_inner();
    for cause in OPEN.iter().filter(|cause| open.contains_key(cause.name)) {
        println!("open finding {}, in {} seed(s): {}", cause.name, open[cause.name].len(), cause.fault);
    }
    let passed = arguments.seeds - failed.len() as u64;
    println!("{}", json!({"passed": passed, "failed": failed, "counts": counts, "open": open}));
    if failed.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn example_names() -> Vec<&'static str> {
    OPEN.iter().map(|cause| cause.name).chain(FIXED.iter().map(|(name, _)| *name)).collect()
}

impl Arguments {
    fn failure_in<'a>(&self, outcome: &'a Outcome) -> Option<&'a Finding> {
        let is_selected =
            |finding: &&Finding| cause_of(finding).map(|cause| cause.name) == self.fail_on.as_deref();
        outcome.findings.iter().find(is_selected).or(outcome.unlisted())
    }
}

/// Shrinks a history to the steps that its finding needs, and returns its transcript with the command that repeats it.
fn describe_failure(arguments: &Arguments, seed: u64, outcome: &Outcome, finding: &Finding) -> String {
    let mut shrunk = None;
    if !arguments.no_shrink {
        shrink::shrink(outcome.steps.clone(), |steps| {
            let candidate = run_history(seed, Some(steps));
            arguments.failure_in(&candidate).filter(|recurring| recurring.symptom == finding.symptom)?;
            Some(shrunk.insert(candidate).steps.clone())
        });
    }

    let outcome = shrunk.as_ref().unwrap_or(outcome);
    let steps = Vec::from_iter(outcome.steps.iter().map(usize::to_string)).join(",");
    let fail_on = arguments.fail_on.as_ref().map(|cause| format!(" --fail-on {cause}")).unwrap_or_default();
    let mistake =
        std::env::var("OTTLA_MISTAKE").map(|name| format!("OTTLA_MISTAKE={name} ")).unwrap_or_default();
    format!(
        "seed {seed} FAILED: {}\n{}\n\nrepeat it: {mistake}cargo run --bin ottla-interleavings -- histories --seeds 1 --first-seed {seed} \
         --no-shrink{fail_on} --log info --steps {steps}\n",
        arguments.failure_in(outcome).unwrap_or(finding),
        outcome.transcript.join("\n"),
    )
}

/// Runs a seed's history, or only these of its steps.
fn run_history(seed: u64, steps: Option<&[usize]>) -> Outcome {
    run_in(Harness::for_histories(seed), History::draw(seed), steps)
}

/// The harness's own seed decides the timing, and the load.
fn run_in(harness: Arc<Harness>, history: History, steps: Option<&[usize]>) -> Outcome {
    harness.world.limit_time(TIME_LIMIT);
    let outcome = Arc::new(Mutex::new(Outcome::default()));
    let steps = steps.map(<[usize]>::to_vec);

    let result = seeds::catch_panic(&harness, || {
        controllers::start_all(&harness);
        let mut team = Team::new(&harness, &outcome, &history.setup);

        // The team has its own task, because polling the operator for each of its requests would be slow.
        let (done, is_done) = oneshot::channel();
        harness.env.spawn("team", async move {
            team.run(&history, steps.as_deref()).await;
            let _ = done.send(());
        });
        harness.world.block_on(run::with_operator(&harness, async { drop(is_done.await) }));
    });

    let mut outcome = std::mem::take(&mut *outcome.lock());
    if let Err(panic) = result {
        let message = panic.to_string();
        outcome.add_finding(Finding { symptom: Symptom::Panic, circumstances: Default::default(), message });
    }
    outcome.counts.insert("steps", outcome.steps.len() as u64);
    outcome.counts.insert("simulated seconds", harness.world.now().since_origin().as_secs());
    outcome
}
