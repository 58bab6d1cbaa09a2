//! The stage `gitops-lint`: the driver of Flux's library under `go vet`.

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::go;

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    checks.check("go vet", go::vet(&context.root().join("e2e/programs/gitops"), &["."]));
    Ok(checks.tally())
}
