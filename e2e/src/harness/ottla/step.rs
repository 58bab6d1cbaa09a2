//! Runs a [`Step`] with `ottla`.

use std::io::Write;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};

use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::steps::Step;

const LIMIT: Duration = Duration::from_secs(120);

/// `ottla` for the cluster at `bootstrap`.
pub fn command(context: &Context, bootstrap: &str) -> Result<Command> {
    let mut ottla = Command::new(context.cli()?);
    ottla.env("OTTLA_BOOTSTRAP", format!("PLAINTEXT://{bootstrap}")).env("NO_COLOR", "1");
    Ok(ottla)
}

/// Runs a step; `{data}` in its arguments and input is `dir`.
pub fn run_step_with(context: &Context, ottla: &mut Command, dir: &Path, step: &Step) -> Result<()> {
    let mut input = tempfile::tempfile_in(context.scratch("cli")?)?;
    let data = dir.display().to_string();
    input.write_all(step.input.replace("{data}", &data).as_bytes())?;
    std::io::Seek::rewind(&mut input)?;
    ottla
        .args(step.tool.split_whitespace())
        .args(step.args.split_whitespace().map(|word| word.replace("{data}", &data)));
    let output = process::run_with_input(&step.tool, ottla, input.into(), LIMIT)?;
    let exit = output.status.code().context("ottla was killed by a signal")?;
    step.check_streams(exit, &output.stdout, &output.stderr)
}
