//! The stage `sim-links`: more seeds of the simulated mirror links than the stage `test` runs.

use anyhow::Result;

use crate::harness::cargo::{LIMIT, count_tests};
use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::tally::Tally;

pub fn run(context: &Context) -> Result<Tally> {
    let test = ["test", "--test", "links"];
    process::run_visibly("cargo test --no-run", context.cargo(&test).arg("--no-run"), LIMIT)?;
    let seeds = context.by_depth("10", "150", "1000");
    count_tests(
        context
            .cargo(&test)
            .args(["--", "faults::", "disasters::", "failback::"])
            .env("OTTLA_LINK_SEEDS", seeds),
    )
}
