//! The stage `fuzz`: builds the targets of `e2e/fuzz` with the stable toolchain, and runs each for a fixed time. A target
//! generates its own corpus of random valid inputs.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};

use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};
use crate::harness::{process, programs};

const TARGETS: [&str; 24] = [
    "requests",
    "responses",
    "record_batches",
    "metadata_records",
    "keyed_records",
    "cli_input",
    "group_log",
    "topic_pattern",
    "topic_policies",
    "share_state",
    "transaction_log",
    "storage_files",
    "remote_objects",
    "saved_secrets",
    "properties",
    "manifests",
    "authentication",
    "kerberos",
    "mirror",
    "plugin_archives",
    "maven_poms",
    "flux_variables",
    "connector_errors",
    "schemas",
];
/// The targets that link a whole node. That takes minutes to build, so only `--full` runs them.
const WITH_NODE: [&str; 3] = ["conversations", "plans", "report_filters"];
const BUILD_LIMIT: Duration = Duration::from_secs(1800);
/// Extra time beyond a target's duration, for reading the corpus and for one slow input.
const GRACE: Duration = Duration::from_secs(300);
/// A target with fewer coverage counters was built without instrumenting our code.
const COUNTERS_MIN: u64 = 1_000;
const INPUT_BYTES_MAX: u32 = 4096;
/// Enables libFuzzer's coverage counters with options that stable rustc has.
const RUSTFLAGS: &str = "-Cpasses=sancov-module \
    -Cllvm-args=-sanitizer-coverage-level=4 \
    -Cllvm-args=-sanitizer-coverage-inline-8bit-counters \
    -Cllvm-args=-sanitizer-coverage-pc-table \
    -Cllvm-args=-sanitizer-coverage-trace-compares";

/// Every target is a check.
pub fn run(context: &Context) -> Result<Tally> {
    let seconds_each = context.by_depth(20, 150, 600);
    let programs = build(context)?;
    let mut checks = Checks::new();
    let mut targets = TARGETS.to_vec();
    if context.full() {
        targets.extend(WITH_NODE);
    }

    // A fuzzer has one thread.
    for targets in targets.chunks(std::thread::available_parallelism()?.get()) {
        let fuzz = |target: &str| fuzz(context, &programs.join(target), target, seconds_each);
        let results: Vec<Result<String>> = std::thread::scope(|scope| {
            let running: Vec<_> = targets.iter().map(|target| scope.spawn(|| fuzz(target))).collect();
            running.into_iter().map(|running| running.join().expect("no panic")).collect()
        });
        for (target, result) in targets.iter().zip(results) {
            checks.check(target, result.map(|report| println!("  {target}: {report}")));
        }
    }
    Ok(checks.tally())
}

/// Builds all targets and returns their directory.
fn build(context: &Context) -> Result<PathBuf> {
    let host = programs::host()?;
    // With an explicit target, build scripts get no counters, which nothing there would link.
    let mut cargo = context.cargo(&["build", "--profile", "fuzz", "--target", &host]);
    cargo.args(["--package", "ottla-fuzz", "--features", "link"]);
    if context.full() {
        cargo.args(["--features", "conversations"]);
    }
    cargo.env("RUSTFLAGS", RUSTFLAGS).env_remove("CARGO_ENCODED_RUSTFLAGS");
    process::run_visibly("cargo build of e2e/fuzz", &mut cargo, BUILD_LIMIT)?;
    Ok(context.target_directory()?.join(host).join("fuzz"))
}

/// Runs one target and returns its statistics. An error contains the failing input.
fn fuzz(context: &Context, program: &Path, target: &str, seconds: u64) -> Result<String> {
    let dir = context.scratch(&format!("fuzz-{target}"))?;
    let corpus = dir.join("corpus");
    let failures = dir.join("failures");
    std::fs::create_dir(&corpus)?;
    std::fs::create_dir(&failures)?;

    let mut fuzzer = Command::new(program);
    fuzzer.env("OTTLA_FUZZ_SEEDS", &corpus);
    fuzzer.arg(format!("-max_total_time={seconds}")).arg(format!("-max_len={INPUT_BYTES_MAX}"));
    fuzzer.args(["-len_control=0", "-timeout=60", "-rss_limit_mb=1024", "-print_final_stats=1"]);
    fuzzer.arg(format!("-artifact_prefix={}/", failures.display())).arg(&corpus);

    let output = process::run(target, &mut fuzzer, Duration::from_secs(seconds) + GRACE)?;
    let log = output.text();
    if !output.status.success() {
        bail!("{}\ninput: {}", process::tail(&log, 40), first_failure(&failures)?);
    }

    let counters = number_before(&log, "inline 8-bit counters").context("no counters")?;
    let executions = number_after(&log, "stat::number_of_executed_units:").context("no statistics")?;
    let covered =
        log.lines().rev().find_map(|line| number_after(line, "DONE   cov:")).context("no coverage")?;
    ensure!(counters >= COUNTERS_MIN && covered > 0, "{covered} of {counters} counters reached");

    Ok(format!("{executions} inputs, {covered} of {counters} counters reached"))
}

/// The input that made a target fail, in hexadecimal, for use in a regression test.
fn first_failure(failures: &Path) -> Result<String> {
    let Some(entry) = std::fs::read_dir(failures)?.next() else { return Ok("none was kept".to_owned()) };
    let bytes = std::fs::read(entry?.path())?;
    Ok(bytes.iter().map(|byte| format!("{byte:02x}")).collect())
}

fn number_after(text: &str, word: &str) -> Option<u64> {
    text.split_once(word)?.1.split_whitespace().next()?.parse().ok()
}

fn number_before(text: &str, word: &str) -> Option<u64> {
    text.split_once(word)?.0.rsplit('(').next()?.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_fuzzers_figures_are_read() {
        let log = "INFO: Loaded 1 modules   (8881 inline 8-bit counters): 8881 [0x1, 0x2), \n\
                   #436\tDONE   cov: 9080 ft: 17266 corp: 2978/477Kb\n\
                   stat::number_of_executed_units: 438470\n";
        assert_eq!(number_before(log, "inline 8-bit counters"), Some(8881));
        assert_eq!(number_after(log, "stat::number_of_executed_units:"), Some(438_470));
        assert_eq!(number_after(log, "DONE   cov:"), Some(9080));
    }
}
