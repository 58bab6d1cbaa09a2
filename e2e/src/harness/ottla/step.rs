//! Runs a [`Step`] with `ottla`.

use std::path::Path;

use anyhow::{Context as _, Result};

use super::Ottla;
use crate::harness::context::Context;
use crate::harness::steps::Step;

/// `ottla` for the cluster at `bootstrap`, without colours.
pub fn command(context: &Context, bootstrap: &str) -> Result<Ottla> {
    Ok(Ottla::new(context)?.bootstrap_variable(&format!("PLAINTEXT://{bootstrap}")).env("NO_COLOR", "1"))
}

/// Runs a step and checks its output; `{data}` in its arguments and input is `dir`.
pub fn run(ottla: Ottla, dir: &Path, step: &Step) -> Result<()> {
    let data = dir.display().to_string();
    let output = ottla
        .args(step.tool.split_whitespace())
        .args(step.args.split_whitespace().map(|word| word.replace("{data}", &data)))
        .input(&step.input.replace("{data}", &data))
        .output()?;

    let exit = output.status.code().context("ottla was killed by a signal")?;
    step.check_streams(exit, &output.stdout, &output.stderr)
}
