//! The stage `bench-smoke`: every benchmark runs once, at a small scale.

use anyhow::Result;

use crate::benchmarks;
use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    benchmarks::smoke(context)
}
