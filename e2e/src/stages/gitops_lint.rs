//! The stage `gitops-lint`: the driver of Flux's library under `go vet`.

use std::process::Command;

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::programs::BUILD_LIMIT;
use crate::harness::tally::{Checks, Tally};

pub fn run(context: &Context) -> Result<Tally> {
    let mut vet = Command::new("go");
    vet.current_dir(context.root().join("e2e/gitops")).args(["vet", "."]);
    let mut checks = Checks::new();
    checks.check("go vet", process::run("go", &mut vet, BUILD_LIMIT)?.success("go vet").map(drop));
    Ok(checks.tally())
}
