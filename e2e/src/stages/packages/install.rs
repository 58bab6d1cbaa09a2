//! The stage `install`: installs Ottla as the README says, outside the checkout, and uses the installed programs.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};

use crate::harness::context::Context;
use crate::harness::packaging::installation::{check_tarball, use_programs};
use crate::harness::process;
use crate::harness::programs::BUILD_LIMIT;
use crate::harness::tally::{Checks, Tally};

const LIMIT: Duration = Duration::from_secs(120);

/// Checks both ways to install.
pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    check_tarball(context, &mut checks);
    checks.check("the README's `cargo install` gives an ottla that runs the examples", from_clone(context));
    Ok(checks.tally())
}

/// Runs the README's command in a new clone, from nothing. Uncommitted changes are not part of it.
fn from_clone(context: &Context) -> Result<()> {
    let clone = context.scratch("clone")?;
    let installed = context.scratch("installed")?;
    let mut git = Command::new("git");
    process::run("git clone", git.arg("clone").arg(context.root()).arg(&clone), LIMIT)?
        .success("git clone")?;

    let readme = std::fs::read_to_string(clone.join("README.md"))?;
    let line = readme.lines().find(|line| line.starts_with("cargo install "));
    let line = line.context("README.md has no line that starts with `cargo install`")?;
    let mut shell = Command::new("sh");
    shell.args(["-c", line]).current_dir(&clone).env("CARGO_INSTALL_ROOT", &installed);
    process::run_visibly(line, shell.env_remove("CARGO_TARGET_DIR"), BUILD_LIMIT)?;
    std::fs::remove_dir_all(&clone)?;
    use_programs(context, &installed.join("bin"))
}
