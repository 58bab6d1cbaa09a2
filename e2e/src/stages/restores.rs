//! The stage `restores`: clusters restored from backups of their objects or volumes.

use anyhow::{Result, bail};

use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(_: &Context) -> Result<Tally> {
    bail!("the stage restores has no checks yet")
}
