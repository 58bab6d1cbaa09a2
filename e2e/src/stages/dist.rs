//! The stage `dist`: the release's checksums, and installation from its tarball.

use anyhow::Result;

use super::install::from_tarball;
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    checks.check("the programs of the release tarball run the quickstart", from_tarball(context));
    Ok(checks.tally())
}
