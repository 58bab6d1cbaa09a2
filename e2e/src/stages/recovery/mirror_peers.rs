//! The stage `mirror-peers`: mirror links with other software and under faults. Each scenario has its own clusters.

mod crashes;
mod kafka_target;
mod secured;
mod takeover;
mod zookeeper;

use std::time::Instant;

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::mirror::clients::Clients;
use crate::harness::tally::{Checks, Tally};

pub fn run(context: &Context) -> Result<Tally> {
    type Scenario = fn(&Context, &mut Clients) -> Result<()>;
    let scenarios: [(&str, Scenario); 6] = [
        ("Apache Kafka as the target", kafka_target::run),
        ("TLS and SASL on both sides", secured::run),
        ("Kafka 2.8 with ZooKeeper as the source", zookeeper::run),
        ("a link and MirrorMaker 2 take over from each other", takeover::run),
        ("killed workers in mode OffsetPreserving", crashes::offset_preserving),
        ("killed workers in mode MirrorMaker2", crashes::mirror_maker2),
    ];

    let mut checks = Checks::new();
    for (name, scenario) in scenarios {
        let started = Instant::now();
        checks.check(name, scenario(context, &mut Clients::start(context)?));
        println!("  {name}: {:.0} s", started.elapsed().as_secs_f64());
    }
    Ok(checks.tally())
}
