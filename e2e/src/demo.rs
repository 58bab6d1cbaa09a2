//! The demos that need the harness: with given programs, and on Kubernetes.

pub mod kubernetes;

use std::process::Command;
use std::time::Duration;

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::process;

const LIMIT: Duration = Duration::from_secs(600);

/// Runs `ottla demo`. With `keep` the cluster runs until interrupted.
pub fn run(context: &Context, keep: bool) -> Result<()> {
    context.programs_named(&["ottla", "ottla-broker"])?;
    let mut command = Command::new(context.cli()?);
    command.arg("demo").env("TMPDIR", context.scratch("demo")?);
    if keep {
        command.arg("--keep");
        process::expect_interruption();
    }
    process::run_visibly("ottla demo", &mut command, if keep { Duration::MAX } else { LIMIT })
}
