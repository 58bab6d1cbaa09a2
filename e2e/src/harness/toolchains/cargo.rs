//! Runs cargo commands as checks.

use std::time::Duration;

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::tally::{Checks, Tally};

pub const LIMIT: Duration = Duration::from_secs(3600);

pub fn count_tests(cargo: &mut std::process::Command) -> Result<Tally> {
    count_tests_within(cargo, LIMIT)
}

/// [`count_tests`] for tests that may take longer than [`LIMIT`].
pub fn count_tests_within(cargo: &mut std::process::Command, limit: Duration) -> Result<Tally> {
    let output = process::run("cargo test", cargo, limit)?;
    let counts = TestCounts::parse(&output.stdout);
    let mut checks = Checks::new();
    checks.add(Tally { passed: counts.passed, failed: counts.failed });
    checks.that("no test is ignored", counts.ignored == 0, format_args!("{} are", counts.ignored));
    let exit = if output.status.success() { Ok(()) } else { Err(anyhow::anyhow!("{}", output.status)) };
    if !checks.check("cargo test", exit) {
        println!("{}", failures(&output.stdout));
        println!("{}", process::tail(&output.stderr, 30));
    }
    Ok(checks.tally())
}

pub fn check(context: &Context, name: &str, arguments: &[&str]) -> Result<Tally> {
    let output = process::run(name, &mut context.cargo(arguments), LIMIT)?;
    let mut checks = Checks::new();
    checks.check(name, output.success(name).map(drop));
    Ok(checks.tally())
}

#[derive(Debug, Default, PartialEq, Eq)]
struct TestCounts {
    passed: u64,
    failed: u64,
    ignored: u64,
}

impl TestCounts {
    /// Sums the `test result:` lines that every test binary prints.
    fn parse(output: &str) -> TestCounts {
        let mut counts = TestCounts::default();
        for line in output.lines().filter_map(|line| line.strip_prefix("test result:")) {
            for part in line.split([';', '.']) {
                let mut words = part.split_whitespace();
                let (Some(number), Some(word)) = (words.next(), words.next()) else { continue };
                let Ok(number) = number.parse::<u64>() else { continue };
                match word {
                    "passed" => counts.passed += number,
                    "failed" => counts.failed += number,
                    "ignored" => counts.ignored += number,
                    _ => {}
                }
            }
        }
        counts
    }
}

/// The failure sections of cargo's output.
fn failures(output: &str) -> String {
    let mut lines = Vec::new();
    let mut inside = false;
    for line in output.lines() {
        inside |= line == "failures:";
        if inside {
            lines.push(line);
        }
        inside &= !line.starts_with("test result:");
    }
    process::tail(&lines.join("\n"), 200)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_are_summed_over_binaries() {
        let output = "test result: ok. 12 passed; 0 failed; 1 ignored; 0 measured; 0 filtered out; finished in 0.1s\n\
                      noise\n\
                      test result: FAILED. 3 passed; 2 failed; 0 ignored; 0 measured; 4 filtered out; finished in 1.2s";
        assert_eq!(TestCounts::parse(output), TestCounts { passed: 15, failed: 2, ignored: 1 });
    }
}
