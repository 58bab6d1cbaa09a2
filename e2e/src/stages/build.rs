//! The stage `build`: the programs that the following stages test.

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::programs::{Build, PROGRAMS};
use crate::harness::simulator;
use crate::harness::tally::{Checks, Tally};

/// Builds all programs in one run of cargo, which keeps the processors busier than building each when a stage needs it.
pub fn run(context: &Context) -> Result<Tally> {
    let names = [&PROGRAMS.map(|(name, _)| name)[..], &[simulator::PROGRAM]].concat();
    let mut checks = Checks::new();
    checks.check("cargo build", Build::Verify.run(context, &names).map(drop));
    Ok(checks.tally())
}
