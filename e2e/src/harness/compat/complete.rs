//! A complete suite, for `--soak`: the runs of `e2e/compat/<suite>/complete.yaml`.
//!
//! A run is a list of tests with one client configuration, such as a group protocol or a SASL mechanism. Each test has a
//! process of its own. The tests mostly wait, so the clusters run side by side, each with several tests at a time.

use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::Instant;

use anyhow::Result;
use serde::Deserialize;

use super::brokers::{Brokers, Options};
use super::{Case, Exclusion, List, Selection, Suite, TestOutcome, covers, distinct};
use crate::harness::context::Context;
use crate::harness::tally::Checks;

/// The contents of `complete.yaml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Complete {
    /// What the runs cover, for `SCORES.md`.
    pub about: String,
    /// Lines of `server.properties` for all clusters; `{id}` is the node's id in a cluster of three.
    #[serde(default)]
    settings: String,
    clusters: Vec<Setup>,
    #[serde(default)]
    pub exclusions: Vec<Exclusion>,
}

/// One cluster and the runs that share it.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Setup {
    /// More lines of `server.properties`.
    #[serde(default)]
    settings: String,
    /// The number of tests that run at a time.
    concurrency: usize,
    runs: Vec<Run>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Run {
    name: String,
    #[serde(default)]
    options: Options,
    tests: Vec<String>,
}

/// One test of one run.
struct Job<'a> {
    run: &'a Run,
    test: &'a str,
}

impl Job<'_> {
    fn name(&self) -> String {
        format!("{}: {}", self.run.name, self.test)
    }

    fn file(&self, dir: &Path, extension: &str) -> PathBuf {
        dir.join(format!("{}-{}.{extension}", self.run.name, self.test.replace('/', "-")))
    }

    fn earlier_cases(&self, dir: &Path) -> Option<Vec<Case>> {
        serde_json::from_slice(&std::fs::read(self.file(dir, "json")).ok()?).ok()
    }

    /// The cases that an earlier call left in `dir`, unless one of them failed and is not excluded.
    fn kept_cases(&self, dir: &Path, exclusions: &[Exclusion]) -> Option<Vec<Case>> {
        let cases = self.earlier_cases(dir)?;
        let is_failed = |case: &Case| case.is_failed() && !is_excluded(&self.run.name, case, exclusions);
        (!cases.iter().any(is_failed)).then_some(cases)
    }
}

/// What the threads of one call share.
struct Runner<'a> {
    context: &'a Context,
    suite: &'a Suite,
    complete: &'a Complete,
    selection: &'a Selection,
    /// The directory of the results and logs.
    dir: PathBuf,
    /// Each case with the name of its run.
    cases: Mutex<Vec<(&'a str, Case)>>,
}

/// Runs the selected tests. The name of each returned case starts with that of its run.
pub(super) fn run(
    context: &Context,
    suite: &Suite,
    complete: &Complete,
    selection: &Selection,
    checks: &mut Checks,
) -> Result<Vec<Case>> {
    let dir = selection.results_dir(context, suite.name)?;
    // The first call copies a program, which two threads must not do at once.
    context.programs_named(&["ottla", "ottla-broker"])?;

    let runner = Runner { context, suite, complete, selection, dir, cases: Mutex::default() };
    std::thread::scope(|scope| {
        let runner = &runner;
        let threads: Vec<_> = (1..)
            .zip(&complete.clusters)
            .map(|(number, setup)| (number, scope.spawn(move || runner.run_cluster(number, setup))))
            .collect();
        for (number, thread) in threads {
            checks.check(format_args!("cluster {number}"), thread.join().expect("no panic"));
        }
    });
    Ok(merge(runner.cases.into_inner().expect("no panic while held"), &complete.exclusions))
}

impl<'a> Runner<'a> {
    fn run_cluster(&self, number: usize, setup: &'a Setup) -> Result<()> {
        let mut pending = Vec::new();
        for run in &setup.runs {
            distinct(&run.tests)?;
            for (position, test) in run.tests.iter().enumerate() {
                let job = Job { run, test };
                if !self.selection.includes(&job.name()) {
                    continue;
                }
                match job.kept_cases(&self.dir, &self.complete.exclusions) {
                    Some(cases) => self.record(run, cases),
                    None => pending.push((position, job)),
                }
            }
        }

        if pending.is_empty() {
            return Ok(());
        }

        // The runs take turns, so that the slow tests at the head of each list start first.
        pending.sort_by_key(|(position, _)| *position);
        let pending = Mutex::new(pending.into_iter());
        let next = || pending.lock().expect("no panic while held").next();
        let settings = format!("{}{}", self.complete.settings, setup.settings);
        let brokers = Brokers::start_secured(self.context, self.suite, &settings)?;
        std::thread::scope(|scope| {
            for _ in 0..setup.concurrency.max(1) {
                scope.spawn(|| {
                    while let Some((_, job)) = next() {
                        let cases = self.run_job(&brokers, &job);
                        let failed = |error| vec![Case::failed(job.test, format!("{error:#}"))];
                        self.record(job.run, cases.unwrap_or_else(failed));
                    }
                });
            }
        });
        std::fs::write(self.dir.join(format!("cluster-{number}.log")), brokers.log()?)?;
        brokers.stop()
    }

    fn run_job(&self, brokers: &Brokers, job: &Job<'_>) -> Result<Vec<Case>> {
        let started = Instant::now();
        let list = List { tests: vec![job.test.to_owned()], ..List::default() };
        let target = brokers.target(&job.run.options, job.file(&self.dir, "log"));
        let mut cases = (self.suite.run)(self.context, &target, &list)?;
        if !cases.iter().any(|case| case.is_failed() || covers(job.test, &case.name)) {
            cases.push(Case::failed(job.test, "is listed and did not run"));
        }

        mark_unstable(&mut cases, &job.earlier_cases(&self.dir).unwrap_or_default());
        std::fs::write(job.file(&self.dir, "json"), serde_json::to_vec_pretty(&cases)?)?;
        let verdict = if cases.iter().any(Case::is_failed) { "failed" } else { "done" };
        println!("  {} {verdict} after {} s", job.name(), started.elapsed().as_secs());
        Ok(cases)
    }

    fn record(&self, run: &'a Run, cases: Vec<Case>) {
        let cases = cases.into_iter().map(|case| (run.name.as_str(), case));
        self.cases.lock().expect("no panic while held").extend(cases);
    }
}

/// Marks the cases that have passed now, but not at their first try.
fn mark_unstable(cases: &mut [Case], earlier: &[Case]) {
    let has_failed = |case: &&Case| case.is_failed() || case.outcome == TestOutcome::Unstable;
    for case in cases.iter_mut().filter(|case| case.outcome == TestOutcome::Passed) {
        if earlier.iter().filter(has_failed).any(|failed| failed.name == case.name) {
            case.outcome = TestOutcome::Unstable;
        }
    }
}

/// Names the cases after their runs. A case is left out if it is excluded, or if it skipped itself in one
/// run and passed in another, as a test of one group protocol does.
fn merge(cases: Vec<(&str, Case)>, exclusions: &[Exclusion]) -> Vec<Case> {
    let passed: Vec<String> = cases
        .iter()
        .filter(|(_, case)| matches!(case.outcome, TestOutcome::Passed | TestOutcome::Unstable))
        .map(|(_, case)| case.name.clone())
        .collect();
    let mut merged: Vec<Case> = cases
        .into_iter()
        .filter(|(_, case)| !(matches!(case.outcome, TestOutcome::Skipped(_)) && passed.contains(&case.name)))
        .filter(|(run, case)| !is_excluded(run, case, exclusions))
        .map(|(run, case)| Case { name: format!("{run}: {}", case.name), ..case })
        .collect();
    merged.sort_by(|a, b| a.name.cmp(&b.name));
    merged
}

fn is_excluded(run: &str, case: &Case, exclusions: &[Exclusion]) -> bool {
    let in_run = format!("{run}: {}", case.name);
    exclusions.iter().any(|exclusion| exclusion.test == case.name || exclusion.test == in_run)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_skip_counts_unless_the_test_passed_in_another_run() {
        let cases = vec![
            ("classic", Case::passed("a")),
            ("consumer", Case::skipped("a", "classic only")),
            ("classic", Case::passed("b")),
            ("consumer", Case::failed("b", "broken")),
            ("classic", Case::skipped("c", "no")),
        ];
        let names: Vec<String> = merge(cases, &[]).into_iter().map(|case| case.name).collect();
        assert_eq!(names, ["classic: a", "classic: b", "classic: c", "consumer: b"]);
    }

    #[test]
    fn a_pass_on_a_second_try_is_unstable() {
        let mut cases = [Case::passed("a"), Case::passed("b")];
        mark_unstable(&mut cases, &[Case::passed("a"), Case::failed("b", "broken")]);
        assert_eq!(cases.map(|case| case.outcome), [TestOutcome::Passed, TestOutcome::Unstable]);
    }

    #[test]
    fn only_results_without_a_failure_are_kept() {
        let dir = tempfile::tempdir().expect("a directory");
        let run = Run { name: "classic".to_owned(), options: Options::default(), tests: Vec::new() };
        let job = Job { run: &run, test: "test/a.py" };
        let is_kept = |cases: &[Case]| {
            let json = serde_json::to_vec(cases).expect("serializable");
            std::fs::write(job.file(dir.path(), "json"), json).expect("written");
            job.kept_cases(dir.path(), &[]).is_some()
        };
        assert!(job.kept_cases(dir.path(), &[]).is_none());
        assert!(is_kept(&[Case::passed("a")]));
        assert!(!is_kept(&[Case::passed("a"), Case::failed("a/b", "broken")]));
    }
}
