//! The stage `upgrades`: a downgrade to an older build and back, under load.

use anyhow::Result;

use super::scenarios::runner::{self, INSTALL, LARGE_CLUSTER, scenario};
use super::scenarios::upgrades;
use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    let downgrade = scenario(
        "all nodes are downgraded and upgraded again; a feature level is a separate step",
        upgrades::downgraded,
    );
    runner::run(context, &[INSTALL, LARGE_CLUSTER, downgrade])
}
