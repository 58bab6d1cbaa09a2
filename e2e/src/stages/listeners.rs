//! The stage `listeners`: every type of listener with a client outside; changed addresses; network policies.

use anyhow::{Result, bail};

use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(_: &Context) -> Result<Tally> {
    bail!("the stage listeners has no checks yet")
}
