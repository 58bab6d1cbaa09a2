//! The stage `compat-kafka-tools`: Apache Kafka's command line tools.

use anyhow::Result;

use crate::harness::compat;
use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    compat::check_suite(context, "kafka-tools")
}
