//! Other projects' client test suites against a broker, and the score of each.
//!
//! `e2e/compat/<suite>/suite.yaml` lists a suite's tests, and its exclusions with their reasons. A test that neither
//! passes nor is excluded fails, including one that times out, skips itself, or is listed but did not run. At most a
//! tenth may be excluded. The suites' sources are fetched from package registries into the cache.
//!
//! Under `--soak`, a suite that has a `complete.yaml` runs that instead, and has a second section in `SCORES.md`.
//!
//! Apache Kafka's own tests start their own brokers, and have their own rules: see [`kafka_tests`].

mod brokers;
mod complete;
pub mod franz_go;
pub mod kafka_python;
pub mod kafka_tests;
pub mod kafka_tools;
pub mod librdkafka;
mod scores;

use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use self::brokers::{Brokers, Options, Target};
use self::complete::Complete;
use self::scores::Score;
use super::broker::Kind;
use super::context::Context;
use super::tally::{Checks, Tally};
use crate::harness::yaml;

/// The percentage of a suite's tests that may be excluded.
const EXCLUDED_PERCENT_MAX: usize = 10;

/// How one suite is run.
struct Suite {
    name: &'static str,
    /// Whether it runs on three brokers with replication factor 3, instead of one broker.
    is_replicated: bool,
    /// What its tests expect of the broker's `server.properties`.
    settings: &'static [(&'static str, &'static str)],
    run: fn(&Context, &Target<'_>, &List) -> Result<Vec<Case>>,
}

/// Which tests of a complete suite run.
#[derive(Debug, Default, clap::Args)]
pub struct Selection {
    /// Keep each test's result and output in this directory, and do not repeat a test that has passed there
    #[arg(long, value_name = "DIR", requires = "soak")]
    results: Option<PathBuf>,
    /// Run only the tests whose name, such as `consumer: 0113`, contains one of these texts; for kafka-tests, a
    /// part of a class name, or `CLASS#PATTERN` with a regular expression for its methods
    #[arg(
        long,
        value_name = "TEXT",
        value_delimiter = ',',
        requires = "soak",
        conflicts_with = "write_scores"
    )]
    only: Vec<String>,
    /// For kafka-tests: how many classes run at a time in the shared JVM [default: 12]
    #[arg(long, value_name = "COUNT")]
    lanes: Option<NonZeroUsize>,
    /// For kafka-tests: continue a test after a failed comparison, to see what that failure hides
    #[arg(long, requires = "results", conflicts_with = "write_scores")]
    keep_going: bool,
}

impl Selection {
    fn includes(&self, test: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|text| test.contains(text))
    }

    /// Creates the directory for a suite's results and logs.
    fn results_dir(&self, context: &Context, suite: &str) -> Result<PathBuf> {
        let Some(parent) = &self.results else { return context.scratch("results") };
        let dir = std::path::absolute(parent)?.join(format!("{suite}-{}", context.broker_kind()));
        std::fs::create_dir_all(&dir).with_context(|| dir.display().to_string())?;
        Ok(dir)
    }
}

const SUITES: &[Suite] =
    &[librdkafka::SUITE, librdkafka::SHARE_SUITE, franz_go::SUITE, kafka_python::SUITE, kafka_tools::SUITE];

/// The list of one suite, `suite.yaml`.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct List {
    /// The pinned release.
    version: String,
    /// What the suite covers, for `SCORES.md`.
    about: String,
    /// The tests that run, by the names that the suite gives them.
    tests: Vec<String>,
    /// The excluded tests.
    #[serde(default)]
    exclusions: Vec<Exclusion>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Exclusion {
    /// A test's full name. In `complete.yaml` it may start with the name of one run, as in `consumer: 0113_x`.
    test: String,
    reason: String,
}

impl List {
    fn excludes(&self, test: &str) -> bool {
        self.exclusions.iter().any(|exclusion| exclusion.test == test)
    }
}

/// One test of a suite, or one of its subtests.
#[derive(Debug, Deserialize, Serialize)]
struct Case {
    name: String,
    outcome: TestOutcome,
}

#[derive(Debug, PartialEq, Eq, Deserialize, Serialize)]
enum TestOutcome {
    Passed,
    /// It passed after it had failed in an earlier call with the same `--results`.
    Unstable,
    /// Holds the tail of its output.
    Failed(String),
    /// It skipped itself, for this reason.
    Skipped(String),
}

impl Case {
    fn passed(name: impl Into<String>) -> Case {
        Case { name: name.into(), outcome: TestOutcome::Passed }
    }

    fn failed(name: impl Into<String>, why: impl Into<String>) -> Case {
        Case { name: name.into(), outcome: TestOutcome::Failed(why.into()) }
    }

    fn skipped(name: impl Into<String>, why: impl Into<String>) -> Case {
        Case { name: name.into(), outcome: TestOutcome::Skipped(why.into()) }
    }

    fn is_failed(&self) -> bool {
        matches!(self.outcome, TestOutcome::Failed(_))
    }
}

/// Runs one suite as a stage, and checks that `SCORES.md` matches the results.
pub fn check_suite(context: &Context, name: &str) -> Result<Tally> {
    let suite = find(name)?;
    let mut checks = Checks::new();
    let score = score(context, suite, &Selection::default(), &mut checks)?;
    if context.broker_kind() == Kind::Ottla {
        checks.check("e2e/compat/SCORES.md is up to date", scores::compare(context, &score));
    }
    Ok(checks.tally())
}

/// Runs a suite on three zones whose brokers pack even the smallest batch. It must keep its usual score.
pub fn check_on_bucket_transport(context: &Context, name: &str) -> Result<Tally> {
    let suite = find(name)?;
    let list: List = read_yaml(&context.root().join("e2e/compat").join(name).join("suite.yaml"))?;
    let bucket = context.scratch("bucket")?;
    let brokers = Brokers::start_with_transport(context, suite, &bucket)?;
    let log = context.scratch(name)?.join("log");
    let cases = (suite.run)(context, &brokers.target(&Options::default(), log), &list)?;

    let mut checks = Checks::new();
    checks.check("followers have got records through the bucket", brokers.ensure_packs_were_used());
    checks.check("the brokers are healthy afterwards", brokers.stop());
    let score = check_cases(name, &list, cases, &mut checks);
    checks.check(format_args!("{name} keeps its score"), scores::compare(context, &score));
    Ok(checks.tally())
}

/// Runs the named suites, or all. With `write_scores`, rewrites their sections of `SCORES.md`.
pub fn run(context: &Context, names: &[String], selection: &Selection, write_scores: bool) -> Result<bool> {
    ensure!(
        !write_scores || context.broker_kind() == Kind::Ottla,
        "--write-scores records Ottla's scores and cannot be used with --broker kafka"
    );
    let names: Vec<&str> = match names {
        [] => suite_names().collect(),
        names => names.iter().map(String::as_str).collect(),
    };
    for name in names.iter().filter(|name| **name != kafka_tests::NAME) {
        find(name)?;
    }

    let mut checks = Checks::new();
    for name in names {
        println!("== {name}");
        let scored = if name == kafka_tests::NAME {
            kafka_tests::run(context, selection, &mut checks).map(|score| (score.section(), score.name))
        } else {
            score(context, find(name)?, selection, &mut checks).map(|score| (score.section(), score.name))
        };
        match scored {
            Ok((section, title)) if write_scores => scores::write(context, title, section)?,
            Ok(_) => {}
            Err(error) => drop(checks.check(name, Err(error))),
        }
    }
    let Tally { passed, failed } = checks.tally();
    println!("{passed} passed, {failed} failed");
    Ok(failed == 0)
}

fn suite_names<'a>() -> impl Iterator<Item = &'a str> {
    SUITES.iter().map(|suite| suite.name).chain([kafka_tests::NAME])
}

fn find(name: &str) -> Result<&'static Suite> {
    SUITES.iter().find(|suite| suite.name == name).with_context(|| {
        let known: Vec<&str> = suite_names().collect();
        format!("no suite {name}; there are: {}", known.join(", "))
    })
}

/// Runs a suite on new brokers and counts its tests.
fn score(context: &Context, suite: &Suite, selection: &Selection, checks: &mut Checks) -> Result<Score> {
    let dir = context.root().join("e2e/compat").join(suite.name);
    let mut list: List = read_yaml(&dir.join("suite.yaml"))?;
    let complete = dir.join("complete.yaml");
    let (name, cases) = if context.by_depth(false, false, true) && complete.exists() {
        let complete: Complete = read_yaml(&complete)?;
        let cases = complete::run(context, suite, &complete, selection, checks)?;
        list = List { about: complete.about, tests: Vec::new(), exclusions: complete.exclusions, ..list };
        (format!("{}, complete", suite.name), cases)
    } else {
        let brokers = Brokers::start(context, suite)?;
        let log = context.scratch(suite.name)?.join("log");
        let cases = (suite.run)(context, &brokers.target(&Options::default(), log), &list)?;
        checks.check("the brokers are healthy afterwards", brokers.stop());
        (suite.name.to_owned(), cases)
    };

    let score = check_cases(&name, &list, cases, checks);
    if selection.only.is_empty() {
        check_exclusions(&list, &score, checks);
    } else {
        ensure!(
            score.passed + score.unstable.len() + score.failed > 0,
            "--only matches no test of {name} that is counted"
        );
    }
    Ok(score)
}

fn read_yaml<T: DeserializeOwned>(path: &Path) -> Result<T> {
    let text = std::fs::read_to_string(path).with_context(|| path.display().to_string())?;
    yaml::from_str(&text).with_context(|| path.display().to_string())
}

fn check_cases(name: &str, list: &List, cases: Vec<Case>, checks: &mut Checks) -> Score {
    let mut score = Score::new(name, list);
    for test in &list.tests {
        if !list.excludes(test) && !cases.iter().any(|case| covers(test, &case.name)) {
            checks.that(test, false, "is listed and did not run");
            score.failed += 1;
        }
    }

    for Case { name, outcome } in cases {
        if list.excludes(&name) {
            continue;
        }
        let result = match outcome {
            TestOutcome::Passed => Ok(()),
            TestOutcome::Unstable => {
                println!("  unstable {name}");
                score.unstable.push(name);
                continue;
            }
            TestOutcome::Failed(why) => Err(anyhow::anyhow!("{why}")),
            TestOutcome::Skipped(why) => Err(anyhow::anyhow!("it skipped itself and is not excluded: {why}")),
        };
        if checks.check(name, result) {
            score.passed += 1;
        } else {
            score.failed += 1;
        }
    }

    let excluded = list.exclusions.len();
    println!("  {}: {} passed, {} failed, {excluded} excluded", score.name, score.passed, score.failed);
    score
}

fn check_exclusions(list: &List, score: &Score, checks: &mut Checks) {
    let excluded = list.exclusions.len();
    let all = list.exclusions.len() + score.passed + score.failed;
    checks.that(
        "at most a tenth is excluded",
        excluded * 100 <= all * EXCLUDED_PERCENT_MAX,
        format_args!("{excluded} of {all} are"),
    );
}

/// Whether a case is the listed test, one of its subtests (`test/sub`, `test[parameter]`), or in the listed file.
fn covers(test: &str, case: &str) -> bool {
    case.strip_prefix(test).is_some_and(|rest| rest.is_empty() || rest.starts_with(['/', '[', ':', '_']))
}

/// Fails if a list names a test twice.
fn distinct(names: &[String]) -> Result<()> {
    let mut seen = std::collections::BTreeSet::new();
    match names.iter().find(|name| !seen.insert(*name)) {
        Some(twice) => bail!("{twice} is listed twice"),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(exclusions: &[&str]) -> List {
        List {
            version: "1".to_owned(),
            about: String::new(),
            tests: vec!["a".to_owned(), "b".to_owned()],
            exclusions: exclusions
                .iter()
                .map(|test| Exclusion { test: (*test).to_owned(), reason: "r".to_owned() })
                .collect(),
        }
    }

    fn failed(list: &List, cases: Vec<Case>) -> u64 {
        let mut checks = Checks::new();
        let score = check_cases("suite", list, cases, &mut checks);
        check_exclusions(list, &score, &mut checks);
        checks.tally().failed
    }

    #[test]
    fn a_listed_test_must_run() {
        assert_eq!(failed(&list(&[]), vec![Case::passed("a"), Case::passed("b/one")]), 0);
        assert_eq!(failed(&list(&[]), vec![Case::passed("a")]), 1);
    }

    #[test]
    fn a_skip_is_a_failure_unless_excluded() {
        let cases =
            || (0..20).map(|i| Case::passed(format!("a/{i}"))).chain([Case::skipped("b", "no")]).collect();
        assert_eq!(failed(&list(&[]), cases()), 1);
        assert_eq!(failed(&list(&["b"]), cases()), 0);
    }

    #[test]
    fn more_than_a_tenth_excluded_fails() {
        assert_eq!(failed(&list(&["b"]), vec![Case::passed("a")]), 1);
    }
}
