//! `ottla plan --from REVISION` on whole repositories, with the real Git, Kustomize and Helm, and without a network.
//!
//! The cases are in `e2e/data/gitops/repositories.yaml`.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Result, ensure};
use serde::Deserialize;

use super::{LIMIT, shell};
use crate::harness::context::Context;
use crate::harness::tally::Checks;
use crate::harness::{process, yaml};

const PRODUCTS: [&str; 2] = ["ottla", "strimzi"];

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    title: String,
    /// Whether it also runs without `--full`.
    #[serde(default)]
    gate: bool,
    /// The commands that make the revision.
    before: String,
    /// The commands that change the working tree.
    change: String,
    #[serde(default = "default_arguments")]
    arguments: Vec<String>,
    exit: i32,
    /// For each expected line of the plan, its parts.
    lines: Vec<Vec<String>>,
}

/// `programs` is a directory with `ottla` and the renderers.
pub fn run(context: &Context, programs: &Path, checks: &mut Checks) -> Result<()> {
    let data = context.root().join("e2e/data/gitops");
    let functions = fs::read_to_string(data.join("repositories.sh"))?;
    let cases: Vec<Case> = yaml::from_str(&fs::read_to_string(data.join("repositories.yaml"))?)?;

    for case in cases.iter().filter(|case| case.gate || context.full()) {
        for product in PRODUCTS {
            checks.check(
                format!("{product}: {}", case.title),
                case.run(context, programs, &functions, product),
            );
        }
    }
    Ok(())
}

impl Case {
    fn run(&self, context: &Context, programs: &Path, functions: &str, product: &str) -> Result<()> {
        let directory = context.scratch("repositories")?;
        let start = format!("PRODUCT={product}; git init -q repository; cd repository");
        shell(&directory, &[functions, &start, &self.before, "commit", &self.change].join("\n"))?;

        let path = format!("{}:{}", programs.display(), std::env::var("PATH")?);
        let mut plan = Command::new("unshare");
        plan.current_dir(directory.join("repository")).env("PATH", path);
        plan.args(["--net", "ottla", "plan", "--from", "HEAD"]).args(&self.arguments);
        let output = process::run("ottla", &mut plan, LIMIT)?;

        ensure!(output.status.code() == Some(self.exit), "{}: {}", output.status, output.text());
        for parts in &self.lines {
            let has_line = output.stdout.lines().any(|line| parts.iter().all(|part| line.contains(part)));
            ensure!(has_line, "no line has {parts:?}:\n{}", output.text());
        }
        ensure!(!directory.join("ran").exists(), "a program that the repository names has run");
        Ok(())
    }
}

fn default_arguments() -> Vec<String> {
    vec!["--fail-at".to_owned(), "data-loss".to_owned()]
}
