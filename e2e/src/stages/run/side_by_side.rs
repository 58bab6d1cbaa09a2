//! Runs several stages at once, each in a process with its own [network namespace](isolation).
//!
//! A stage's output is printed in one piece when it ends. A process that ends without a result fails its stage.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};

use super::summary::{StageResult, Summary};
use crate::harness::context::Context;
use crate::harness::host::isolation;
use crate::harness::kubernetes::instance::Registry;
use crate::harness::process::{self, Process};
use crate::harness::toolchains::cargo;
use crate::stages::{Stage, select};

/// The files in a job's directory.
const SETTINGS: &str = "settings.json";
const RESULT: &str = "result.json";
const OUTPUT: &str = "output";

const POLL: Duration = Duration::from_millis(100);

/// A running stage.
struct Job {
    stage: &'static Stage,
    started: Instant,
    dir: PathBuf,
    process: Process,
}

pub fn run(
    context: &Context,
    mut waiting: Vec<&'static Stage>,
    job_count: usize,
    summary: &mut Summary,
) -> Result<()> {
    if waiting.is_empty() {
        return Ok(());
    }
    prepare(context)?;

    // The longest start first, so that none is left to run alone at the end.
    waiting.sort_by_key(|stage| stage.seconds);

    let mut running: Vec<Job> = Vec::new();
    while !waiting.is_empty() || !running.is_empty() {
        while running.len() < job_count
            && let Some(stage) = waiting.pop()
        {
            running.push(Job::start(context, stage)?);
        }

        std::thread::sleep(POLL);
        for mut job in std::mem::take(&mut running) {
            if job.process.status()?.is_some() {
                job.finish(summary);
            } else {
                running.push(job);
            }
        }
    }
    Ok(())
}

/// What the process of a [`Job`] does.
pub fn run_isolated(name: String, dir: &Path) -> Result<()> {
    isolation::start_loopback()?;
    let stage = select(&[name], /* all */ false, &[])?[0];
    let context = Context::from_settings(serde_json::from_slice(&fs::read(dir.join(SETTINGS))?)?)?;

    let result = StageResult::collect(stage, (stage.run)(&context));
    Ok(fs::write(dir.join(RESULT), serde_json::to_vec(&result)?)?)
}

/// Does what needs the machine's own network.
fn prepare(context: &Context) -> Result<()> {
    // A killed run may have left a bridge there.
    Registry::lock()?.sweep()?;

    let fetched = process::run("cargo fetch", &mut context.cargo(&["fetch"]), cargo::LIMIT)?;
    fetched
        .success("cargo fetch")
        .context("isolated stages need all crates; without a network, pass --jobs 1")?;
    Ok(())
}

impl Job {
    fn start(context: &Context, stage: &'static Stage) -> Result<Job> {
        let dir = context.scratch(stage.name)?;
        fs::write(dir.join(SETTINGS), serde_json::to_vec(&context.settings())?)?;

        let mut command = isolation::command();
        command.args(["isolated-stage", stage.name]).arg(&dir);
        let process = Process::spawn(stage.name, &mut command, &dir.join(OUTPUT))?;

        println!("\nstarted {}, which writes to {}", stage.name, process.log().display());
        Ok(Job { stage, started: Instant::now(), dir, process })
    }

    fn finish(mut self, summary: &mut Summary) {
        self.stage.print_heading();
        let result = self.read_result().unwrap_or_else(|error| StageResult::collect(self.stage, Err(error)));
        summary.add(self.stage, self.started, result);
    }

    fn read_result(&mut self) -> Result<StageResult> {
        print!("{}", String::from_utf8_lossy(&fs::read(self.process.log())?));

        let status = self.process.status()?.context("its process is still running")?;
        ensure!(status.success(), "its process ended with {status}");
        let result = fs::read(self.dir.join(RESULT)).context("its process ended without a result")?;
        Ok(serde_json::from_slice(&result)?)
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;
    use crate::stages::catalog::STAGES;

    /// Whether a run passes in which one stage passes, and the process of another is `script`.
    fn passes(script: &str) -> bool {
        let mut summary = Summary::new();
        for script in ["report 0", script] {
            let dir = tempfile::tempdir().unwrap();
            let report =
                r#"report() { printf '{"tally":{"passed":1,"failed":%s},"failures":[]}' $1 >"$0"; }"#;
            let mut shell = Command::new("sh");
            shell.args(["-c", &format!("{report}; {script}"), RESULT]).current_dir(&dir);

            let mut process = Process::spawn("sh", &mut shell, &dir.path().join(OUTPUT)).unwrap();
            process.wait(Duration::from_secs(60)).unwrap();
            let job = Job { stage: &STAGES[0], started: Instant::now(), dir: dir.path().into(), process };
            job.finish(&mut summary);
        }
        summary.finish()
    }

    #[test]
    fn a_failed_check_or_a_crash_of_one_stage_fails_the_run() {
        assert!(passes("report 0"));
        for script in ["report 1", "report half", "exit 0", "report 0; exit 101", "kill -9 $$"] {
            assert!(!passes(script), "{script}");
        }
    }
}
