//! Runs the example of each finding. That shows that no open entry's fault is gone, and that no fixed fault is back.

use std::process::ExitCode;

use parking_lot::Mutex;

use super::open_findings::{Cause, FIXED, Fixed, OPEN, cause_of};
use super::outcome::Outcome;
use super::run_in;
use crate::harness::Harness;
use crate::seeds;

/// Some faults need a race, and any change of the product shifts the timing. So an example's steps get several timings.
const TIMING_COUNT: u64 = 12;
/// The example of a fixed cause cannot stop at its first finding, so it gets fewer.
const FIXED_TIMING_COUNT: u64 = 3;

/// Runs the examples of these causes, or of all if none is named.
#[expect(clippy::print_stdout, reason = "users and the verify command read the output")]
pub fn main(names: &[String]) -> ExitCode {
    let is_selected = |cause: &str| names.is_empty() || names.iter().any(|name| name == cause);
    let open = Vec::from_iter(OPEN.iter().filter(|cause| is_selected(cause.name)));
    let fixed = Vec::from_iter(FIXED.iter().filter(|(name, _)| is_selected(name)));
    let failures = Mutex::new(Vec::new());

    seeds::for_each(0..open.len() as u64, |index| {
        let cause = open[index as usize];
        let outcome = reproduce(cause);
        println!("#### {}: {}\n{}\n", cause.name, cause.fault, outcome.transcript.join("\n"));
        if !has_finding(&outcome, cause) {
            failures.lock().push(format!(
                "the example of {} no longer leads to that finding; if the fault is fixed, move it to FIXED in open_findings.rs",
                cause.name
            ));
        }
    });

    seeds::for_each(0..fixed.len() as u64, |index| {
        let (name, _) = fixed[index as usize];
        let outcome = search_for_return(fixed[index as usize]);
        println!("#### {name}: fixed\n{}\n", outcome.transcript.join("\n"));
        if let Some(finding) = outcome.unlisted() {
            failures.lock().push(format!("the example of {name}, which was fixed, has a finding: {finding}"));
        }
    });

    let failures = failures.into_inner();
    for failure in &failures {
        println!("{failure}");
    }
    let example_count = open.len() + fixed.len();
    println!("{} of {example_count} examples end as they are listed", example_count - failures.len());
    if failures.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// The first run that has a finding which is not open, or else the last.
fn search_for_return((_, example): &Fixed) -> Outcome {
    let run = |timing| run_in(Harness::for_histories(timing), example(), None);
    (1..FIXED_TIMING_COUNT).map(run).find(|outcome| outcome.unlisted().is_some()).unwrap_or_else(|| run(0))
}

/// The first run that has the finding, or else the last.
fn reproduce(cause: &Cause) -> Outcome {
    let run = |timing| run_in(Harness::for_histories(timing), (cause.example)(), None);
    (1..TIMING_COUNT).map(run).find(|outcome| has_finding(outcome, cause)).unwrap_or_else(|| run(0))
}

fn has_finding(outcome: &Outcome, cause: &Cause) -> bool {
    outcome.findings.iter().filter_map(cause_of).any(|found| found.name == cause.name)
}
