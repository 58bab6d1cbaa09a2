//! The stage `compat-franz-go`: franz-go's own tests.

use anyhow::Result;

use crate::harness::compat;
use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    compat::check_suite(context, "franz-go")
}
