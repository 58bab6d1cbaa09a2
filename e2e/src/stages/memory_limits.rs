//! The stage `memory-limits`: a broker in a cgroup of 64 MiB, 128 MiB and 1 GiB, under load.

use anyhow::{Result, bail};

use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(_: &Context) -> Result<Tally> {
    bail!("the stage memory-limits has no checks yet")
}
