//! The stage `fmt`: `cargo fmt --check`, and the generated code, whose generator needs rustfmt too.

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::tally::Tally;
use crate::harness::toolchains::cargo::check;

pub fn run(context: &Context) -> Result<Tally> {
    let mut tally = check(context, "cargo fmt", &["fmt", "--all", "--check"])?;
    let generate = ["run", "--quiet", "--example", "generate", "--", "--check"];
    tally += check(context, "the generated messages match their schemas", &generate)?;
    Ok(tally)
}
