//! The stage `test`: unit and property tests.

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::tally::Tally;
use crate::harness::toolchains::cargo::{LIMIT, count_tests};

/// `cargo test`, its tests counted one by one; an ignored test is a failure. With `--full`, `OTTLA_FULL` is set: some
/// tests are larger then.
pub fn run(context: &Context) -> Result<Tally> {
    let mut compile = context.cargo(&["test", "--workspace", "--no-run"]);
    process::run_visibly("cargo test --no-run", &mut compile, LIMIT)?;
    let mut cargo = context.cargo(&["test", "--workspace", "--no-fail-fast"]);
    cargo.envs(context.full().then_some(("OTTLA_FULL", "1")));
    count_tests(&mut cargo)
}
