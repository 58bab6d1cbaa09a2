//! Tests that the workflows in `.github` run every stage before anything is published.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::catalog::STAGES;
use crate::harness::yaml;

const VERIFY: &str = include_str!("../../../.github/workflows/verify.yaml");
const TESTS: &str = include_str!("../../../.github/workflows/tests.yaml");
const NIGHTLY: &str = include_str!("../../../.github/workflows/nightly.yaml");
const RELEASE: &str = include_str!("../../../.github/workflows/release.yaml");

fn jobs(workflow: &str) -> Value {
    yaml::from_str::<Value>(workflow).unwrap()["jobs"].take()
}

#[test]
fn every_stage_belongs_to_a_workflow() {
    // Without arguments, that workflow runs the gate.
    assert_eq!(jobs(TESTS)["gate"], json!({"uses": "./.github/workflows/verify.yaml"}));

    let nightly = jobs(NIGHTLY);
    let parts = nightly["stages"]["strategy"]["matrix"]["arguments"].as_array().unwrap();
    let parts = parts.iter().map(|part| part.as_str().unwrap()).filter(|part| !part.starts_with("--"));
    let named: BTreeSet<&str> = parts.flat_map(|part| part.split(' ')).collect();

    let outside_gate = STAGES.iter().filter(|stage| !stage.is_in_gate).map(|stage| stage.name).collect();
    let differing = &named ^ &outside_gate;
    assert!(differing.is_empty(), "add {differing:?} to .github/workflows/nightly.yaml, or remove them");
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
