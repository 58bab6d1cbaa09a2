//! The stage `containers-lint`: the workflows, scripts, Java and Go of the images and their examples pass their linters,
//! and name the images of this version.

use std::process::Command;

use anyhow::Result;

use crate::harness::clients::pipeline::{self, LIMIT};
use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::{checkstyle, conda};

const VERSION: &str = env!("CARGO_PKG_VERSION");

pub fn run(context: &Context) -> Result<Tally> {
    let root = context.root();
    let mut checks = Checks::new();
    let examples = root.join("examples/containers");
    let mut actionlint =
        Command::new(conda::install("actionlint", &["actionlint=1.7.12"])?.join("actionlint"));
    actionlint
        .args(pipeline::files(&root.join(".github/workflows"))?)
        .arg(examples.join("github-actions.yaml"));
    let mut shellcheck = Command::new("shellcheck");
    shellcheck.args([examples.join("images/run"), root.join("e2e/data/containers/engine.sh")]);
    shellcheck.args(pipeline::files(&examples.join("images/confluent"))?);
    let mut checkstyle = checkstyle::command(context)?;
    checkstyle.arg(examples.join("testcontainers/src"));
    for (name, mut linter) in
        [("actionlint", actionlint), ("ShellCheck", shellcheck), ("Checkstyle", checkstyle)]
    {
        checks.check(name, process::run(name, &mut linter, LIMIT)?.success(name).map(drop));
    }

    // `go vet` would compile Docker's client, so it runs with the test, in the stage `containers`.
    let mut gofmt = Command::new("gofmt");
    gofmt.arg("-d").arg(examples.join("testcontainers-go"));
    let difference = process::run("gofmt", &mut gofmt, LIMIT)?.text();
    checks.that("gofmt", difference.trim().is_empty(), &difference);

    let mut files = pipeline::files(&examples)?;
    files.extend(
        ["README.md", "docs/start/containers.md", "e2e/data/containers/common.yaml"]
            .map(|file| root.join(file)),
    );
    let mut outdated = Vec::new();
    for file in files {
        let text = String::from_utf8_lossy(&std::fs::read(&file)?).replace("ottla-kafka:", "ottla:");
        if text
            .split("ottla:")
            .skip(1)
            .any(|tag| tag.starts_with(char::is_numeric) && !tag.starts_with(VERSION))
        {
            outdated.push(file);
        }
    }
    checks.that(
        format_args!("the image tags are {VERSION}"),
        outdated.is_empty(),
        format_args!("not in {outdated:?}"),
    );
    Ok(checks.tally())
}
