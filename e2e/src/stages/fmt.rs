//! The stage `fmt`: `cargo fmt --check`.

use anyhow::Result;

use crate::harness::cargo::check;
use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    check(context, "cargo fmt", &["fmt", "--all", "--check"])
}
