//! The stage `alerts`: the alert rules under promtool, and their runbook entries.

use anyhow::{Result, bail};

use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(_: &Context) -> Result<Tally> {
    bail!("the stage alerts has no checks yet")
}
