//! The stage `pods`: pod templates, quotas, limit ranges and the admission rules of OpenShift.

use anyhow::{Result, bail};

use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(_: &Context) -> Result<Tally> {
    bail!("the stage pods has no checks yet")
}
