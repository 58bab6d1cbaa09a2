//! The stage `sim-links`: more seeds of the simulated mirror links than the stage `test` runs.

use std::time::Duration;

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::programs::Build;
use crate::harness::tally::Tally;
use crate::harness::toolchains::cargo::{LIMIT, count_tests_within};

/// The seeds of `--soak` take hours.
const SEEDS_LIMIT: Duration = Duration::from_secs(24 * 3600);

pub fn run(context: &Context) -> Result<Tally> {
    let test = ["test", "--profile", Build::for_simulators(context).profile(), "--test", "links"];
    process::run_visibly("cargo test --no-run", context.cargo(&test).arg("--no-run"), LIMIT)?;
    let seeds = context.by_depth("10", "150", "1000");
    count_tests_within(
        context
            .cargo(&test)
            .args(["--", "faults::", "disasters::", "failback::"])
            .env("OTTLA_LINK_SEEDS", seeds),
        context.by_depth(LIMIT, SEEDS_LIMIT, SEEDS_LIMIT),
    )
}
