//! The stage `full-disks`: brokers whose disks fill up, and their recovery.

use anyhow::{Result, bail};

use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(_: &Context) -> Result<Tally> {
    bail!("the stage full-disks has no checks yet")
}
