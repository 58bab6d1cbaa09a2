//! The stage `histories`: runs seeds of `ottla-interleavings histories`. A seed is a random history of commits,
//! procedures and disasters, which one ledger judges.

use std::collections::BTreeMap;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};
use serde::Deserialize;

use crate::harness::context::Context;
use crate::harness::process::{self, Output};
use crate::harness::programs::Build;
use crate::harness::simulator::{OPERATOR_PROGRAM as PROGRAM, verdicts};
use crate::harness::tally::{Checks, Tally};

/// The seeds of `--soak` take about four hours on two cores.
const LIMIT: Duration = Duration::from_secs(24 * 3600);
/// The last lines of `--examples` name those that have failed.
const EXAMPLE_LINES_MAX: usize = 20;
/// What the seeds must have done at least once. Otherwise a rule of the ledger has had nothing to judge.
const REQUIRED_COUNTS: [&str; 20] = [
    "losses judged",
    "records behind the group",
    "logins",
    "logins with a denied topic",
    "pins",
    "restored topics",
    "restored clusters",
    "restored transactions",
    "restored transactions of consistent points",
    "promoted topics",
    "topics that failed over",
    "erasures",
    "remedies",
    "reverted accidents",
    "deleted PVCs",
    "consumers that followed a switch",
    "removed tombstones",
    "logins at any moment",
    "logins with a leak",
    "settled histories",
];

/// The last line of the program.
#[derive(Deserialize)]
struct Summary {
    passed: u64,
    /// The seeds that failed.
    failed: Vec<u64>,
    counts: BTreeMap<String, u64>,
}

/// Every seed is a check.
pub fn run(context: &Context) -> Result<Tally> {
    let seed_count: u64 = context.by_depth(10, 100, 3_000);
    // With fixed seeds, only a change can make the stage fail. `--soak` searches for new faults. The gate's are
    // ten that together have all the required counts.
    let first_seed = context.by_depth(11, 0, fastrand::u32(..));

    let seeds = ["--seeds", &seed_count.to_string(), "--first-seed", &first_seed.to_string()];
    println!("  {PROGRAM} histories {}", seeds.join(" "));

    let program = Build::for_simulators(context).run(context, &[PROGRAM])?.join(PROGRAM);
    let output = process::run(PROGRAM, Command::new(&program).arg("histories").args(seeds), LIMIT)?;
    let mut checks = Checks::new();
    checks.add(check(&output, seed_count, &REQUIRED_COUNTS)?);
    if !output.status.success() {
        // A failing history can be anywhere among the lines of the others.
        println!("{}", output.text());
    }

    // An entry whose fault is fixed would hide that fault's return.
    if context.by_depth(false, true, true) {
        let examples =
            process::run(PROGRAM, Command::new(&program).args(["histories", "--examples"]), LIMIT)?;
        let failure = process::tail(&examples.text(), EXAMPLE_LINES_MAX);
        checks.that(
            "each open finding still has its example, and no fixed one is back",
            examples.status.success(),
            failure,
        );
    }
    Ok(checks.tally())
}

fn check(output: &Output, seed_count: u64, required_counts: &[&str]) -> Result<Tally> {
    let last_line = output.stdout.lines().last().unwrap_or_default();
    let summary: Summary = serde_json::from_str(last_line).with_context(|| {
        format!(
            "{PROGRAM} ended without a summary ({}):\n{}",
            output.status,
            process::tail(&output.text(), 30)
        )
    })?;
    println!("  {:?}", summary.counts);

    let mut checks = Checks::new();
    checks.add(Tally { passed: summary.passed, failed: 0 });

    let verdicts = verdicts(output);
    for seed in &summary.failed {
        let verdict = verdicts.get(seed).map_or("it failed", String::as_str);
        let repeat = format!("{PROGRAM} histories --seeds 1 --first-seed {seed}");
        checks.that(format_args!("seed {seed}"), false, format_args!("{verdict}; repeat it with `{repeat}`"));
    }

    for what in required_counts {
        let is_counted = summary.counts.get(*what).is_some_and(|count| *count > 0);
        checks.that(format_args!("the seeds have {what}"), is_counted, "none has; run more or other seeds");
    }

    let run_count = summary.passed + summary.failed.len() as u64;
    checks.that("every seed is run", run_count == seed_count, format_args!("{run_count} of {seed_count}"));
    checks.that(format_args!("{PROGRAM} succeeds"), output.status.success(), output.status);
    Ok(checks.tally())
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt;
    use std::process::ExitStatus;

    use super::*;

    /// Whether a run of two seeds passes with this exit code and standard output.
    fn passes(code: i32, stdout: &str) -> bool {
        let status = ExitStatus::from_raw(code << 8);
        let output = Output { status, stdout: stdout.to_owned(), stderr: String::new() };
        check(&output, 2, &["commits"]).is_ok_and(|tally| tally.failed == 0)
    }

    #[test]
    fn the_stage_passes_only_if_the_exit_code_and_the_summary_say_so() {
        let both_passed = r#"{"passed": 2, "failed": [], "counts": {"commits": 9}}"#;
        assert!(passes(0, &format!("seed 0\nseed 1\n{both_passed}\n")));

        assert!(!passes(1, both_passed));
        assert!(!passes(0, r#"{"passed": 1, "failed": [1], "counts": {"commits": 9}}"#));
        assert!(!passes(0, r#"{"passed": 1, "failed": [], "counts": {"commits": 9}}"#));
        assert!(!passes(0, r#"{"passed": 2, "failed": [], "counts": {}}"#));
        assert!(!passes(0, "seed 0\n"));
    }
}
