//! The stage `pull-requests`: the shipped jobs of GitHub and GitLab on the example fleet, the plan of other
//! repositories, and the offline commands on rendered and on large input.
//!
//! `e2e/data/gitops/pull-requests.yaml` has a pull request for each mistake that docs/start/gitops.md warns of.

mod input;
mod repositories;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde::Deserialize;
use serde_json::Value;

use crate::harness::context::Context;
use crate::harness::process::{self, Output};
use crate::harness::tally::{Checks, Tally};
use crate::harness::{kubernetes, yaml};

const LIMIT: Duration = Duration::from_secs(300);

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PullRequest {
    title: String,
    /// Commands in the fleet's directory that prepare the target branch.
    #[serde(default)]
    before: String,
    /// The commands that make the change.
    change: String,
    /// Whether it has the label `plan-accepted`.
    #[serde(default)]
    accepted: bool,
    exit: i32,
    /// The parts of one line of the plan.
    line: Vec<String>,
}

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let ci = context.root().join("examples/gitops/ci");
    checks.check("ShellCheck", shell(&ci, "shellcheck plan.sh"));

    let script = |file: &str, pointer: &str| -> Result<String> {
        let job: Value = yaml::from_str(&fs::read_to_string(ci.join(file))?)?;
        Ok(job
            .pointer(pointer)
            .and_then(Value::as_str)
            .with_context(|| format!("{file} has no {pointer}"))?
            .to_owned())
    };
    let jobs = [
        ("GitHub", script("github.yaml", "/jobs/plan/steps/1/run")?),
        ("GitLab", script("gitlab.yaml", "/kafka-plan/script/0")?),
        ("plan.sh", r#"PATH="$PROGRAMS:$PATH" sh ci/plan.sh HEAD^1 "$PWD/fleet" plan.md"#.to_owned()),
    ];

    let programs = release(context)?;
    let requests: Vec<PullRequest> =
        yaml::from_str(&fs::read_to_string(context.root().join("e2e/data/gitops/pull-requests.yaml"))?)?;
    for request in &requests {
        let repository = request.commit(context)?;

        // The jobs differ only in how they find the target branch and the label.
        let job_count = if request.accepted || context.full() { jobs.len() } else { 1 };
        for (platform, script) in &jobs[..job_count] {
            let output = request.run_job(platform, script, &repository, &programs)?;
            checks.check(format!("{platform}: {}", request.title), request.check(&output, &repository));
        }
    }

    repositories::run(context, &programs, &mut checks)?;
    checks.check("the output of Helm, with other kinds", input::helm(context));
    checks.check("directories, empty sides and exit codes", input::exit_codes(context));
    checks.check("10,000 topics, without a network", input::large(context));
    Ok(checks.tally())
}

impl PullRequest {
    /// A repository whose last commit is the change.
    fn commit(&self, context: &Context) -> Result<PathBuf> {
        const COMMIT: &str =
            "git add -A :/ && git -c user.name=test -c user.email=test@example.com commit -qm commit";

        let repository = context.scratch("repository")?;
        let mut copy = Command::new("cp");
        copy.current_dir(context.root().join("examples/gitops")).args(["-r", "fleet", "ci"]).arg(&repository);
        process::run("cp", &mut copy, LIMIT)?.success("cp")?;

        shell(
            &repository,
            &["git init -q", "cd fleet", &self.before, COMMIT, &self.change, COMMIT].join("\n"),
        )?;
        Ok(repository)
    }

    fn run_job(&self, platform: &str, script: &str, repository: &Path, programs: &Path) -> Result<Output> {
        let mut job = Command::new("bash");
        job.current_dir(repository).args(["-eo", "pipefail", "-c", script]);
        job.env("PROGRAMS", programs)
            .env("OTTLA_URL", format!("file://{}.tar.gz", programs.display()))
            .env("TMPDIR", repository.join(".git"));

        if platform == "GitLab" {
            let labels = if self.accepted { "kafka,plan-accepted" } else { "kafka" };
            job.env("CI_MERGE_REQUEST_DIFF_BASE_SHA", "HEAD^1").env("CI_MERGE_REQUEST_LABELS", labels);
        } else {
            job.env("GITHUB_STEP_SUMMARY", "plan.md").env("PLAN_ACCEPTED", self.accepted.to_string());
        }
        process::run(platform, &mut job, LIMIT)
    }

    fn check(&self, output: &Output, repository: &Path) -> Result<()> {
        ensure!(output.status.code() == Some(self.exit), "{}: {}", output.status, output.text());

        let summary = repository.join("plan.md");
        for text in [&output.stdout, &fs::read_to_string(&summary)?] {
            let has_line = text.lines().any(|line| self.line.iter().all(|part| line.contains(part)));
            ensure!(has_line, "no line has {:?}:\n{text}", self.line);
        }
        Ok(fs::remove_file(summary)?)
    }
}

/// A directory with links to the programs that a job needs. Beside it is its tarball, with the layout of a release.
fn release(context: &Context) -> Result<PathBuf> {
    let directory = context.scratch("tarball")?;
    fs::create_dir(directory.join("release"))?;
    std::os::unix::fs::symlink(context.cli()?, directory.join("release/ottla"))?;
    std::os::unix::fs::symlink(kubernetes::kubectl_program(context)?, directory.join("release/kubectl"))?;
    std::os::unix::fs::symlink(kubernetes::helm(context)?, directory.join("release/helm"))?;

    shell(&directory, "tar -czf release.tar.gz release")?;
    Ok(directory.join("release"))
}

fn shell(directory: &Path, script: &str) -> Result<()> {
    process::run("sh", Command::new("sh").current_dir(directory).args(["-ec", script]), LIMIT)?
        .success(script)
        .map(drop)
}
