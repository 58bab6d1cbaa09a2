//! The stage `gitops`: repeated applies, the chart as a subchart and installed twice, the example fleet.

use anyhow::{Result, bail};

use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(_: &Context) -> Result<Tally> {
    bail!("the stage gitops has no checks yet")
}
