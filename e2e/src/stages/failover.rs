//! The stage `failover`: `kill -9` of a leader among three nodes, under load.

use anyhow::Result;

use super::cluster::faults::KILLED_LEADER;
use super::cluster::withstand;
use crate::harness::broker::Kind;
use crate::harness::cluster::nodes::Voters;
use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    withstand(context, Kind::Ottla, Voters::Recorded, true, &[KILLED_LEADER])
}
