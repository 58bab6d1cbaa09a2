//! The stage `clippy`: `cargo clippy` without warnings.

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::programs::RELEASE_FEATURES;
use crate::harness::tally::Tally;
use crate::harness::toolchains::cargo::check;

/// What is linted. Each selects the whole workspace, so that they share their dependencies.
const SELECTIONS: [(&str, &[&str]); 3] = [
    ("all targets and the fuzz targets", &["--all-targets", "--features", "ottla-fuzz/conversations"]),
    (
        "the ottla of `cargo demo`",
        &["--bin", "ottla", "--no-default-features", "--features", "ottla-cli/broker,ottla-mirror/program"],
    ),
    ("the ottla of a release", &["--bin", "ottla", "--no-default-features", "--features", RELEASE_FEATURES]),
];

pub fn run(context: &Context) -> Result<Tally> {
    let mut tally = Tally::default();
    for (name, selection) in SELECTIONS {
        let arguments =
            [&["clippy", "--workspace", "--quiet"], selection, &["--", "-D", "warnings"]].concat();
        tally += check(context, &format!("cargo clippy of {name}"), &arguments)?;
    }
    Ok(tally)
}
