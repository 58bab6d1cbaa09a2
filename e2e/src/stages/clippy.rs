//! The stage `clippy`: `cargo clippy` without warnings.

use anyhow::Result;

use crate::harness::cargo::check;
use crate::harness::context::Context;
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    check(
        context,
        "cargo clippy",
        &["clippy", "--workspace", "--all-targets", "--quiet", "--", "-D", "warnings"],
    )
}
