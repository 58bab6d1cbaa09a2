//! Runs the example of each open finding, which shows that the list has no entry whose fault is gone.

use std::process::ExitCode;

use parking_lot::Mutex;

use super::open_findings::{Cause, OPEN, cause_of};
use super::outcome::Outcome;
use super::run_in;
use crate::harness::Harness;
use crate::seeds;

/// Some faults need a race, and any change of the product shifts the timing. So an example's steps get several timings.
const TIMING_COUNT: u64 = 12;

/// Runs the examples of these causes, or of all if none is named.
#[expect(clippy::print_stdout, reason = "users and the verify command read the output")]
pub fn main(names: &[String]) -> ExitCode {
    let causes =
        Vec::from_iter(OPEN.iter().filter(|it| names.is_empty() || names.iter().any(|name| name == it.name)));
    let stale = Mutex::new(Vec::new());

    seeds::for_each(0..causes.len() as u64, |index| {
        let cause = causes[index as usize];
        let outcome = reproduce(cause);
        println!("#### {}: {}\n{}\n", cause.name, cause.fault, outcome.transcript.join("\n"));
        if !has_finding(&outcome, cause) {
            stale.lock().push(cause.name);
        }
    });

    let stale = stale.into_inner();
    for name in &stale {
        println!(
            "the example of {name} no longer leads to that finding; if the fault is fixed, remove it from open_findings.rs"
        );
    }
    println!("{} of {} examples lead to their findings", causes.len() - stale.len(), causes.len());
    if stale.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// The first run that has the finding, or else the last.
fn reproduce(cause: &Cause) -> Outcome {
    let run = |timing| run_in(Harness::for_histories(timing), (cause.example)(), None);
    (1..TIMING_COUNT).map(run).find(|outcome| has_finding(outcome, cause)).unwrap_or_else(|| run(0))
}

fn has_finding(outcome: &Outcome, cause: &Cause) -> bool {
    outcome.findings.iter().filter_map(cause_of).any(|found| found.name == cause.name)
}
