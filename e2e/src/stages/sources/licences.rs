//! The stage `licences`: `cargo deny` checks the licences, sources and duplicate versions of all dependencies.

use std::process::Command;

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::cargo::LIMIT;
use crate::harness::toolchains::conda;

pub fn run(context: &Context) -> Result<Tally> {
    let program = conda::install("cargo-deny", &["cargo-deny=0.19.0"])?.join("cargo-deny");

    let mut checks = Checks::new();
    for rule in ["licenses", "sources", "bans"] {
        let mut deny = Command::new(&program);
        deny.current_dir(context.root()).args(["--locked", "check", "--hide-inclusion-graph", rule]);

        let result = process::run("cargo deny", &mut deny, LIMIT)?.success("cargo deny");
        checks.check(format_args!("the dependencies meet [{rule}] of deny.toml"), result.map(drop));
    }
    Ok(checks.tally())
}
