//! The stage `incidents`: the status and the runbooks when nodes, volumes or pods fail.

use anyhow::{Result, bail};

use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(_: &Context) -> Result<Tally> {
    bail!("the stage incidents has no checks yet")
}
