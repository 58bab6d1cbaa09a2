//! The stage `failover`: `kill -9` of a leader among three nodes, under load.

use anyhow::Result;

use crate::harness::broker::Kind;
use crate::harness::cluster::faults::{KILLED_LEADER, run_with_faults};
use crate::harness::cluster::nodes::Voters;
use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    run_with_faults(context, Kind::Ottla, Voters::Dynamic, true, &[KILLED_LEADER])
}
