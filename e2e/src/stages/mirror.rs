//! The stage `mirror`: links of both modes from Apache Kafka to Ottla.

pub mod formats;
mod kafka_source;

use anyhow::Result;

use crate::harness::broker::Kind;
use crate::harness::context::Context;
use crate::harness::mirror::clients::Clients;
use crate::harness::mirror::{TARGET_CLUSTER_ID, start_broker};
use crate::harness::tally::{Checks, Tally};

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let mut clients = Clients::start(context)?;
    let source = start_broker(context, Kind::Kafka, crate::harness::broker::CLUSTER_ID)?;
    let target = start_broker(context, Kind::Ottla, TARGET_CLUSTER_ID)?;
    let (from, to) = (source.bootstrap(), target.bootstrap());
    let formats = formats::run(context, &mut clients, &from, &to);
    checks.check("MirrorMaker 2's classes read what a link writes", formats);
    kafka_source::run(context, &mut clients, &from, &to, &mut checks)?;
    Ok(checks.tally())
}
