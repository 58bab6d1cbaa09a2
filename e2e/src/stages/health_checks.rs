//! The stage `health-checks`: the Argo CD health checks against recorded statuses.

use anyhow::{Result, bail};

use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(_: &Context) -> Result<Tally> {
    bail!("the stage health-checks has no checks yet")
}
