//! The stage `cluster`: three nodes on separate hosts under network, disk and process faults, while Kafka's Java clients
//! produce and consume. No acknowledged record may be lost, changed, duplicated or reordered, and after each fault all
//! replicas must rejoin the ISR.

mod faults;

use anyhow::Result;

use self::faults::{FAULTS, QUORUM_CHANGES, replacements};
use crate::harness::broker::Kind;
use crate::harness::cluster::faults::run_with_faults;
use crate::harness::cluster::nodes::Voters;
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let dynamic_quorum = Voters::Dynamic;
    let static_quorum = Voters::Static;
    for (what, kind, voters, has_node_tls, faults) in [
        ("three nodes", Kind::Ottla, dynamic_quorum, true, FAULTS.to_vec()),
        ("voters that are added and removed", Kind::Ottla, dynamic_quorum, false, QUORUM_CHANGES.to_vec()),
        (
            "Apache Kafka's nodes, replaced one by one",
            Kind::Kafka,
            static_quorum,
            true,
            replacements(context.full()),
        ),
    ] {
        println!("  {what}:");
        checks.add(run_with_faults(context, kind, voters, has_node_tls, &faults)?);
    }
    Ok(checks.tally())
}
