//! The stage `demo`: `cargo demo` with its own build, and the demo on Kubernetes.

use std::process::Command;

use anyhow::{Result, ensure};

use crate::demo;
use crate::harness::context::Context;
use crate::harness::ottla::Ottla;
use crate::harness::ottla::demo::round_trip;
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::cargo::LIMIT;

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    if checks.check("cargo demo", round_trip(&mut context.cargo(&["demo"]), 1_000_000)) {
        checks.check("the demo's ottla refuses what it omits", refuses_what_it_omits(context));
    }
    checks.check("the demo runs on Kubernetes too", demo::kubernetes::run_on_own(context, false));
    Ok(checks.tally())
}

fn refuses_what_it_omits(context: &Context) -> Result<()> {
    let registry = context.root().join("examples/schema-registry.yaml");
    let up = ["up", "-f", &registry.to_string_lossy()];
    for arguments in [&["console"][..], &["schemas", "list"], &["consume", "orders", "--decode"], &up] {
        let mut program = Command::new(context.target_directory()?.join("demo/ottla"));
        program.current_dir(context.scratch("demo")?).env_clear();
        let output = Ottla::from_command(program).args(arguments).limit(LIMIT).output()?;
        let is_refused = !output.status.success() && output.stderr.contains("not part of this build");
        ensure!(is_refused, "ottla {}: {}", arguments.join(" "), output.text());
    }
    Ok(())
}
