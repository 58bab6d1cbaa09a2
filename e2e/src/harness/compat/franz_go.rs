//! franz-go's own client tests (`pkg/kgo`), compiled from the module as published; `e2e/compat/franz-go/go.mod` and
//! `go.sum` pin it.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Result;

use super::{Case, List, Suite, Target, covers, distinct};
use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::toolchains::go;

const MODULE: &str = "e2e/compat/franz-go";
const LIMIT: Duration = Duration::from_secs(1800);
/// The number of records in its larger tests. Its default is 500,000.
const RECORDS: &str = "10000";

/// `TestGroupSimple` skips KIP-848 unless an earlier test has read the broker's API versions. This one does, and it runs
/// before the parallel tests.
const DETECTS_FEATURES: &str = "TestClient_ProduceLargeMessages";

pub(super) const SUITE: Suite = Suite { name: "franz-go", is_replicated: true, settings: &[], run };

/// The compiled test program.
fn prepare(context: &Context) -> Result<PathBuf> {
    let module = context.root().join(MODULE);
    let arguments = ["test", "-c", "-o", "program", "github.com/twmb/franz-go/pkg/kgo"];
    go::build("franz-go", &module, &[module.join("suite.go")], &arguments)
}

/// Builds one of our programs that use franz-go.
pub fn program(context: &Context, source: &Path) -> Result<PathBuf> {
    go::build("franz-go-program", &context.root().join(MODULE), &[source.to_owned()], go::BUILD)
}

fn run(context: &Context, target: &Target<'_>, list: &List) -> Result<Vec<Case>> {
    distinct(&list.tests)?;
    let program = prepare(context)?;
    let mut expected: Vec<&str> =
        list.tests.iter().map(String::as_str).filter(|test| !list.excludes(test)).collect();
    if expected.contains(&"TestGroupSimple") {
        expected.push(DETECTS_FEATURES);
    }

    let skipped: Vec<String> =
        list.exclusions.iter().map(|exclusion| format!("^{}$", exclusion.test.replace('/', "$/^"))).collect();
    let mut command = target.command(program);
    command
        .current_dir(context.scratch("franz-go")?)
        .args(["-test.v", "-test.timeout", "1780s"])
        .args(["-test.run", &format!("^({})$", expected.join("|"))])
        .args(["-test.skip", &skipped.join("|")])
        .env("KGO_SEEDS", &target.bootstrap)
        .env("KGO_TEST_RF", "3")
        .env("KGO_TEST_RECORDS", RECORDS);

    let (output, success) = target.run("kgo.test", &mut command, LIMIT)?;
    let mut cases = parse(&output);
    cases.retain(|case| list.tests.iter().any(|test| covers(test, &case.name)));

    // After a panic or its own timeout, the program exits without a result for the running test.
    if !success && !cases.iter().any(Case::is_failed) {
        cases.push(Case::failed("kgo.test", process::tail(&output, 30)));
    }
    Ok(cases)
}

/// Parses the results of `go test -v`, including the indented subtests.
fn parse(output: &str) -> Vec<Case> {
    let mut cases = Vec::new();
    let lines: Vec<&str> = output.lines().collect();
    for (index, line) in lines.iter().enumerate() {
        let Some(verdict) = line.trim_start().strip_prefix("--- ") else { continue };
        let Some((word, rest)) = verdict.split_once(": ") else { continue };
        let name = rest.split(" (").next().unwrap_or(rest);

        // A test's output follows its result, indented.
        let details = || {
            let after = lines[index + 1..].iter().take_while(|line| line.starts_with("    ")).take(10);
            after.copied().collect::<Vec<_>>().join("\n")
        };

        match word {
            "PASS" => cases.push(Case::passed(name)),
            "SKIP" => cases.push(Case::skipped(name, details())),
            "FAIL" => cases.push(Case::failed(name, details())),
            _ => {}
        }
    }
    cases
}

#[cfg(test)]
mod tests {
    use super::super::TestOutcome;
    use super::*;

    #[test]
    fn verdicts_are_read() {
        let cases = parse(
            "=== RUN TestA\n--- PASS: TestA (0.1s)\n    --- PASS: TestA/sub one (0.1s)\n--- FAIL: TestB (1s)\n    \
             b.go:1: broken\n--- SKIP: TestC (0s)\nFAIL\n",
        );
        let names: Vec<&str> = cases.iter().map(|case| case.name.as_str()).collect();
        assert_eq!(names, ["TestA", "TestA/sub one", "TestB", "TestC"]);
        assert!(matches!(&cases[2].outcome, TestOutcome::Failed(why) if why.contains("broken")));
    }
}
