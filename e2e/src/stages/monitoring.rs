//! The stage `monitoring`: dashboards and alerts against a Prometheus that scrapes a cluster; ottla status.

use anyhow::{Result, bail};

use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(_: &Context) -> Result<Tally> {
    bail!("the stage monitoring has no checks yet")
}
