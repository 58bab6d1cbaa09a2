//! The stage `dist`: the release's checksums, and installation from its tarball.

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::packaging::installation::check_tarball;
use crate::harness::tally::{Checks, Tally};

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    check_tarball(context, &mut checks);
    Ok(checks.tally())
}
