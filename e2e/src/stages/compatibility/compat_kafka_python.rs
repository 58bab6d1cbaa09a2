//! The stage `compat-kafka-python`: kafka-python's own tests.

use anyhow::Result;

use crate::harness::compat;
use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    compat::check_suite(context, "kafka-python")
}
