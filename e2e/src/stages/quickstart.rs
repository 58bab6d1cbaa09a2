//! The stage `quickstart`: `cargo demo` without Kubernetes.

use anyhow::Result;

use crate::demo;
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    checks.check(
        "the quickstart runs, and a million records are produced and consumed",
        demo::run(context, false),
    );
    Ok(checks.tally())
}
