//! The stage `compat-kafka-tests`: Apache Kafka's own integration tests.

use anyhow::Result;

use crate::harness::compat::kafka_tests;
use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    kafka_tests::check(context)
}
