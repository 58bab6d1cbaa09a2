//! The result of each stage, and their sum at the end of a run.

use std::time::Instant;

use anyhow::{Result, anyhow};
use serde::{Deserialize, Serialize};

use crate::harness::tally::{self, Checks, Tally};
use crate::stages::Stage;

#[derive(Debug, Serialize, Deserialize)]
pub struct StageResult {
    tally: Tally,
    /// One line for each failed check.
    failures: Vec<String>,
}

impl StageResult {
    /// For a stage that has just returned. An error, or a stage without a single check, counts as one failed check.
    pub fn collect(stage: &Stage, returned: Result<Tally>) -> StageResult {
        let name = format!("stage {}", stage.name);
        let mut checks = Checks::new();
        match returned {
            Ok(tally) if tally.count() > 0 => checks.add(tally),
            Ok(_) => {
                checks.check(name, Err(anyhow!("the stage made no check")));
            }
            Err(error) => {
                checks.check(name, Err(error));
            }
        }
        StageResult { tally: checks.tally(), failures: tally::take_failures() }
    }
}

pub struct Summary {
    started: Instant,
    sum: Tally,
    times: Vec<String>,
    not_run: Vec<String>,
    failed_stages: Vec<&'static str>,
    failures: Vec<String>,
}

impl Summary {
    pub fn new() -> Summary {
        Summary {
            started: Instant::now(),
            sum: Tally::default(),
            times: Vec::new(),
            not_run: Vec::new(),
            failed_stages: Vec::new(),
            failures: Vec::new(),
        }
    }

    /// Prints the last line of a stage.
    pub fn add(&mut self, stage: &Stage, started: Instant, StageResult { tally, failures }: StageResult) {
        let took = started.elapsed().as_secs_f64();
        let word = if tally.failed == 0 { "ok" } else { "FAILED" };
        println!("-- {} {word}: {} passed, {} failed in {took:.1} s", stage.name, tally.passed, tally.failed);

        if tally.failed > 0 {
            self.failed_stages.push(stage.name);
        }
        self.failures.extend(failures);
        self.times.push(format!("{} {took:.0}", stage.name));
        self.sum += tally;
    }

    pub fn add_not_run(&mut self, stage: &Stage, missing: &str) {
        println!("-- {} not run", stage.name);
        self.not_run.push(format!("{}: {missing}", stage.name));
    }

    /// Prints the summary. True if the run has passed.
    pub fn finish(self) -> bool {
        println!("\ntotal {:.0} s ({})", self.started.elapsed().as_secs_f64(), self.times.join(", "));
        if !self.not_run.is_empty() {
            println!("stages not run:");
            self.not_run.iter().for_each(|line| println!("  {line}"));
        }
        if !self.failed_stages.is_empty() {
            println!("failed stages: {}", self.failed_stages.join(", "));
            self.failures.iter().for_each(|failure| println!("  {failure}"));
        }
        if self.sum.count() == 0 && self.not_run.is_empty() {
            println!("no stage has checked anything, so this run fails; see which ones --skip leaves");
        } else if self.sum.count() == 0 {
            println!("none of the selected stages can run on this machine, so this run fails");
        }

        println!("{} passed, {} failed", self.sum.passed, self.sum.failed);
        self.sum.failed == 0 && self.sum.passed > 0
    }
}
