//! The stage `mirror`: links of both modes from Apache Kafka to Ottla, and with `--full` one in the other direction.

mod exactly_once;
mod formats;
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
    let from = source.bootstrap();
    let to = target.bootstrap();
    let formats = formats::run(context, &mut clients, &from, &to);
    checks.check("MirrorMaker 2's classes read what a link writes", formats);

    let kills = context.by_depth(0, 3, 30);
    let once = exactly_once::run(context, &mut clients, (&from, &to), "once", kills);
    checks.check("exactlyOnce copies each committed record once", once);

    if kills > 0 {
        let once = exactly_once::run(context, &mut clients, (&to, &from), "once-to-kafka", kills);
        checks.check("exactlyOnce from Ottla to Apache Kafka", once);
    }

    kafka_source::run(context, &mut clients, &from, &to, &mut checks)?;
    Ok(checks.tally())
}
