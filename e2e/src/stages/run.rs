//! Runs the selected stages, and prints their results.
//!
//! The stages that need the machine to themselves run first, in turn and in this process. The others then run
//! [`side_by_side`], if this machine allows that.

mod side_by_side;
mod summary;

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::time::Instant;

use anyhow::{Result, anyhow, ensure};

pub use self::side_by_side::run_isolated;
use self::summary::{StageResult, Summary};
use super::Stage;
use super::catalog::ALONE;
use crate::harness::context::Context;
use crate::harness::need::Need;

const DEFAULT_JOB_COUNT: usize = 2;

/// Runs up to `jobs` stages at once. The last line of the output is the sum of their checks. True when they pass.
pub fn verify(context: &Context, stages: &[&'static Stage], jobs: Option<NonZeroUsize>) -> Result<bool> {
    let job_count = job_count(stages, jobs)?;
    let mut summary = Summary::new();
    let mut prerequisites = Prerequisites::default();
    let mut deferred = Vec::new();

    for &stage in stages {
        if let Some(missing) = prerequisites.missing_for(stage) {
            stage.print_heading();
            if is_ci() {
                let error = anyhow!("cannot run, which is a failure with CI=true: {missing}");
                summary.add(stage, Instant::now(), StageResult::collect(stage, Err(error)));
            } else {
                summary.add_not_run(stage, &missing);
            }
        } else if job_count == 1 || ALONE.contains(&stage.name) {
            stage.print_heading();
            let started = Instant::now();
            summary.add(stage, started, StageResult::collect(stage, (stage.run)(context)));
        } else {
            deferred.push(stage);
        }
    }

    side_by_side::run(context, deferred, job_count, &mut summary)?;
    Ok(summary.finish())
}

fn job_count(stages: &[&Stage], jobs: Option<NonZeroUsize>) -> Result<usize> {
    let desired = jobs.map_or(DEFAULT_JOB_COUNT, NonZeroUsize::get);
    let shareable = stages.iter().filter(|stage| !ALONE.contains(&stage.name)).count();
    if desired == 1 || shareable <= 1 {
        return Ok(1);
    }

    let missing = Need::Root.missing().join("; ");
    if missing.is_empty() {
        return Ok(desired);
    }
    ensure!(jobs.is_none(), "--jobs {desired} needs a network namespace for each stage: {missing}");
    println!("the stages run in turn; for two at once, {missing}");
    Ok(1)
}

fn is_ci() -> bool {
    std::env::var("CI").is_ok_and(|value| value.eq_ignore_ascii_case("true") || value == "1")
}

/// What this machine lacks for each need. A need is checked only once, because that starts programs such as Maven.
#[derive(Default)]
struct Prerequisites(BTreeMap<Need, Vec<String>>);

impl Prerequisites {
    fn missing_for(&mut self, stage: &Stage) -> Option<String> {
        let mut missing = Vec::new();
        for &need in stage.needs {
            missing.extend_from_slice(self.0.entry(need).or_insert_with(|| need.missing()));
        }
        (!missing.is_empty()).then(|| missing.join("; "))
    }
}
