//! The stage `demo`: `cargo demo`, with and without Kubernetes.

use anyhow::Result;

use super::quickstart;
use crate::demo;
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    checks.add(quickstart::run(context)?);
    checks.check("the demo runs on Kubernetes too", demo::kubernetes::run_on_own(context, false));
    Ok(checks.tally())
}
