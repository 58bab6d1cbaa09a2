//! Tests that the workflows in `.github` run every stage, at its full depth, before anything is published.

use std::collections::BTreeSet;
use std::path::Path;

use regex::Regex;
use serde_json::{Value, json};

use super::catalog::STAGES;
use crate::harness::files::text_files;
use crate::harness::yaml;

const VERIFY: &str = include_str!("../../../.github/workflows/verify.yaml");
const TESTS: &str = include_str!("../../../.github/workflows/tests.yaml");
const NIGHTLY: &str = include_str!("../../../.github/workflows/nightly.yaml");
const RELEASE: &str = include_str!("../../../.github/workflows/release.yaml");

/// What a job may take to install the toolchains and to compile, with empty caches on two cores.
const SETUP_MINUTES: u64 = 40;
/// What a stage may take with `--full`, unless it is in [`LONG_STAGES`].
const STAGE_MINUTES: u64 = 20;
/// The minutes to allow for the longer stages on two cores. They are extrapolated from the counts and the catalog's times.
const LONG_STAGES: &[(&str, u64)] = &[
    ("all-features", 60),
    ("compat-kafka-tests", 90),
    ("endurance", 90),
    ("flux", 40),
    ("fuzz", 70),
    ("histories", 60),
    ("incidents", 40),
    ("install", 40),
    ("interleavings", 90),
    ("sim", 120),
    ("sim-links", 120),
    ("sim-mutations", 120),
    ("upgrades", 30),
];

fn jobs(workflow: &str) -> Value {
    yaml::from_str::<Value>(workflow).unwrap()["jobs"].take()
}

/// The stages of each nightly job. Fails unless the jobs run them with `--full`.
fn full_jobs() -> Vec<Vec<String>> {
    let job = jobs(NIGHTLY)["stages"].take();
    assert_eq!(job["uses"], "./.github/workflows/verify.yaml");
    assert_eq!(job["with"]["arguments"], "--full ${{ matrix.stages }}");
    assert!(job["if"].is_null() && job["strategy"]["matrix"]["exclude"].is_null());

    let lines = job["strategy"]["matrix"]["stages"].as_array().unwrap();
    lines.iter().map(|line| line.as_str().unwrap().split(' ').map(str::to_owned).collect()).collect()
}

/// The stages in the commands `cargo verify --full STAGE` of a page.
fn stages_in_commands(page: &str) -> Vec<String> {
    let command = Regex::new("verify --full((?: [a-z][a-z-]*)+)").unwrap();
    let lists = command.captures_iter(page).map(|found| found.get(1).unwrap().as_str());
    lists.flat_map(str::split_whitespace).map(str::to_owned).collect()
}

/// The stages in the last column of those tables of a page whose header ends with `title`.
fn stages_in_column(page: &str, title: &str) -> Vec<String> {
    let name = Regex::new("`([a-z][a-z-]*)`").unwrap();
    let header_end = format!("| {title} |");

    let mut stages = Vec::new();
    let mut is_in_table = false;
    for line in page.lines() {
        is_in_table = line.ends_with(&header_end) || (is_in_table && line.starts_with('|'));
        if is_in_table {
            let last_cell = line.rsplit('|').nth(1).unwrap();
            stages.extend(name.captures_iter(last_cell).map(|found| found[1].to_owned()));
        }
    }

    assert!(!stages.is_empty(), "no table has stages under '{title}'");
    stages
}

#[test]
fn each_change_runs_the_gate() {
    // Without arguments, that workflow runs the gate.
    assert_eq!(jobs(TESTS)["gate"], json!({"uses": "./.github/workflows/verify.yaml"}));
}

/// No stage is exempt. The depth also changes code that stages share, so a list of those that ignore it would go stale.
#[test]
fn every_stage_runs_nightly_with_full() {
    let named = full_jobs().concat();
    let distinct = BTreeSet::from_iter(named.iter().map(String::as_str));
    assert_eq!(distinct.len(), named.len(), "a stage is twice in .github/workflows/nightly.yaml");

    let all = STAGES.iter().map(|stage| stage.name).collect();
    let differing = &distinct ^ &all;
    assert!(differing.is_empty(), "add {differing:?} to .github/workflows/nightly.yaml, or remove them");
}

#[test]
fn every_stage_that_the_docs_cite_with_full_runs_nightly() {
    let root = Path::new("..").canonicalize().unwrap();
    let read = |path: &Path| std::fs::read_to_string(root.join(path)).unwrap();

    // These two pages say once that the names in their tables are for `--full`.
    let mut cited = stages_in_column(&read(Path::new("docs/guarantees.md")), "Tested by");
    cited.extend(stages_in_column(&read(Path::new("CONTRIBUTING.md")), "Stages"));

    let has_pages = |folder: &Path| ["docs", "e2e", "examples"].iter().any(|name| folder.ends_with(name));
    let files = text_files(&root, &has_pages).unwrap();
    for page in files.iter().filter(|file| file.extension() == Some("md".as_ref())) {
        cited.extend(stages_in_commands(&read(page)));
    }

    // A parser that found nothing would let this test pass.
    for known in ["failover", "codec-oracle", "compat-kafka-tests"] {
        assert!(cited.iter().any(|stage| stage == known), "the citation of {known} was not found");
    }

    let nightly = full_jobs().concat();
    cited.retain(|stage| !nightly.contains(stage));
    assert!(cited.is_empty(), "the docs cite {cited:?}, which the nightly workflow does not run with --full");
}

/// The stages are counted as if they ran in turn, although most run two at a time.
#[test]
fn every_nightly_job_fits_into_its_time_limit() {
    let limit = jobs(VERIFY)["verify"]["timeout-minutes"].as_u64().unwrap();
    let minutes = |stage: &String| {
        let long = LONG_STAGES.iter().find(|(name, _)| name == stage);
        long.map_or(STAGE_MINUTES, |(_, minutes)| *minutes)
    };

    for stages in full_jobs() {
        let total = SETUP_MINUTES + stages.iter().map(minutes).sum::<u64>();
        assert!(
            total <= limit,
            "{stages:?} may take {total} of {limit} minutes; move a stage to another job"
        );
    }
}

#[test]
fn the_optimised_packages_are_checked_nightly() {
    let expected =
        json!({"uses": "./.github/workflows/verify.yaml", "with": {"arguments": "--release dist"}});
    assert_eq!(jobs(NIGHTLY)["packages"], expected);
}

#[test]
fn publishing_waits_for_both_workflows() {
    let release = jobs(RELEASE);

    for job in ["tests", "nightly"] {
        assert_eq!(release[job], json!({"uses": format!("./.github/workflows/{job}.yaml")}));
        assert!(release["publish"]["needs"].as_array().unwrap().contains(&json!(job)), "{job}");
    }
    assert!(release["publish"]["if"].is_null());
}

#[test]
fn actions_are_pinned_by_hash() {
    let lines = [VERIFY, TESTS, NIGHTLY, RELEASE].into_iter().flat_map(str::lines);
    let used = lines.filter_map(|line| line.split_once("uses: ")?.1.split(' ').next());
    let actions = Vec::from_iter(used.filter(|action| !action.starts_with("./")));

    assert!(!actions.is_empty());
    for action in actions {
        let (_, revision) = action.split_once('@').unwrap();
        assert!(revision.len() == 40 && revision.bytes().all(|byte| byte.is_ascii_hexdigit()), "{action}");
    }
}

#[test]
fn the_image_of_the_jobs_is_pinned_by_digest() {
    let image = jobs(VERIFY)["verify"]["container"]["image"].take();
    assert!(Regex::new("@sha256:[0-9a-f]{64}$").unwrap().is_match(image.as_str().unwrap()), "{image}");
}

/// Another run could have put anything into a cache.
#[test]
fn what_is_published_is_built_without_a_cache() {
    assert!(!RELEASE.contains("actions/cache"));
}
