//! The stage `compat-transport`: librdkafka's and franz-go's own tests, while all topics replicate through a bucket.

use anyhow::Result;

use crate::harness::compat;
use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    let mut tally = Tally::default();
    for suite in ["librdkafka", "franz-go"] {
        tally += compat::check_on_bucket_transport(context, suite)?;
    }
    Ok(tally)
}
