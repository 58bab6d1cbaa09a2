//! Runs the test of each mistake twice: it must pass as it is, and fail with the mistake.
//!
//! Only a failure that the test harness reports is a detection. A test that is missing, ignored, killed or too slow is none.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use mistakes::Mistake;
use serde::Deserialize;

use super::Selection;
use super::detections::{Test, detecting_test};
use crate::harness::context::Context;
use crate::harness::process::{self, Output};
use crate::harness::programs::BUILD_LIMIT;
use crate::harness::tally::Checks;

const TEST_LIMIT: Duration = Duration::from_secs(300);

/// The built test executables, by the name of their cargo target.
struct Executables(BTreeMap<String, Artifact>);

/// Cargo's message about an executable that it has built.
#[derive(Deserialize)]
struct Artifact {
    executable: PathBuf,
    manifest_path: PathBuf,
    target: Target,
}

#[derive(Deserialize)]
struct Target {
    name: String,
}

pub fn check(context: &Context, selection: Selection, checks: &mut Checks) -> Result<()> {
    let executables = Executables::build(context)?;
    let selected: Vec<Mistake> =
        Mistake::ALL.iter().copied().filter(|mistake| selection.contains(*mistake)).collect();

    let mut passing: BTreeSet<Test> = selected.iter().copied().map(detecting_test).collect();
    passing.retain(|test| checks.check(format_args!("{} passes", test.name), executables.expect_pass(*test)));

    let mut detected_count = 0;
    for &mistake in &selected {
        let test = detecting_test(mistake);
        if !passing.contains(&test) {
            continue;
        }
        if checks
            .check(format_args!("{} detects {mistake}", test.name), executables.expect_failure(test, mistake))
        {
            detected_count += 1;
        }
    }
    println!("  directed tests detect {detected_count} of {} mistakes", selected.len());
    Ok(())
}

impl Executables {
    /// Builds what the stage `test` builds.
    fn build(context: &Context) -> Result<Executables> {
        const NAME: &str = "cargo test --no-run";
        let mut cargo = context.cargo(&[
            "test",
            "--workspace",
            "--no-run",
            "--message-format",
            "json-render-diagnostics",
        ]);
        let output = process::run(NAME, &mut cargo, BUILD_LIMIT)?.success(NAME)?;

        // Cargo's other messages name no executable.
        let artifacts = output.stdout.lines().filter_map(|line| serde_json::from_str::<Artifact>(line).ok());
        Ok(Executables(artifacts.map(|artifact| (artifact.target.name.clone(), artifact)).collect()))
    }

    fn expect_pass(&self, test: Test) -> Result<()> {
        let output = self.run(test, None)?.success("the test")?;
        ensure!(
            output.stdout.contains("test result: ok. 1 passed;"),
            "{} has no such test, or ignores it; update sim_mutations/detections.rs",
            test.suite.target()
        );
        Ok(())
    }

    fn expect_failure(&self, test: Test, mistake: Mistake) -> Result<()> {
        let output = self.run(test, Some(mistake))?;
        let text = output.text();
        let tail = process::tail(&text, 20);

        let has_failed = text.contains("test result: FAILED. 0 passed; 1 failed;");
        ensure!(has_failed, "the test reported no failure ({}):\n{tail}", output.status);
        if let Some(message) = test.failure_message {
            ensure!(text.contains(message), "the test failed without \"{message}\":\n{tail}");
        }
        Ok(())
    }

    /// Runs one test in its package's directory, as cargo does.
    fn run(&self, test: Test, mistake: Option<Mistake>) -> Result<Output> {
        let target = test.suite.target();
        let artifact = self.0.get(target).with_context(|| format!("cargo built no tests for {target}"))?;
        let package_dir = artifact.manifest_path.parent().context("a manifest has no directory")?;

        let mut command = Command::new(&artifact.executable);
        command.current_dir(package_dir).args(["--exact", test.name]).env("RUST_BACKTRACE", "0");
        match mistake {
            Some(mistake) => command.env(mistakes::VARIABLE, mistake.to_string()),
            None => command.env_remove(mistakes::VARIABLE),
        };
        process::run("the test", &mut command, TEST_LIMIT)
    }
}
