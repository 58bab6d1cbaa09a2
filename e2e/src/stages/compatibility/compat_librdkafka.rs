//! The stage `compat-librdkafka`: librdkafka's own tests.

use anyhow::Result;

use crate::harness::compat;
use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    let mut tally = compat::check_suite(context, "librdkafka")?;
    if context.by_depth(false, true, true) {
        tally += compat::check_suite(context, "librdkafka-share")?;
    }
    Ok(tally)
}
