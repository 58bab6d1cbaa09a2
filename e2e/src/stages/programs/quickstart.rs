//! The stage `quickstart`: `ottla demo` on the `dev` build, and that what `cargo demo` would build stays small.

use std::collections::BTreeSet;
use std::process::Command;

use anyhow::{Result, ensure};

use crate::harness::context::Context;
use crate::harness::ottla::demo::round_trip;
use crate::harness::process;
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::cargo::LIMIT;

/// The names of all packages that `cargo demo` may compile.
const PACKAGES: &str = "e2e/demo/packages.txt";

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let count = context.by_depth(100_000, 1_000_000, 10_000_000);
    let mut demo = Command::new(context.cli()?);
    context.broker()?;
    demo.args(["demo", "--records", &count.to_string()]);
    checks.check("the demo produces and consumes its records", round_trip(&mut demo, count));
    checks.check("`cargo demo` compiles no new package", packages(context));

    let manifest = std::fs::read_to_string(context.root().join("Cargo.toml"))?;
    let inherited = &overrides(&manifest, "dev") - &overrides(&manifest, "demo");
    checks.that(
        "the profile `demo` inherits no optimisation",
        inherited.is_empty(),
        format_args!("give {inherited:?} a level in [profile.demo.package] of Cargo.toml"),
    );
    Ok(checks.tally())
}

fn packages(context: &Context) -> Result<()> {
    let mut tree =
        context.cargo(&["tree", "--edges", "no-dev", "--prefix", "none", "--package", "ottla-cli"]);
    tree.args(["--no-default-features", "--features", "broker", "--target", "x86_64-unknown-linux-gnu"]);

    let tree = process::run("cargo tree", &mut tree, LIMIT)?.success("cargo tree")?.stdout;
    let built: BTreeSet<&str> = tree.lines().filter_map(|line| line.split(' ').next()).collect();
    let listed = std::fs::read_to_string(context.root().join(PACKAGES))?;
    let listed: BTreeSet<&str> = listed.split_whitespace().collect();
    let new = &built - &listed;
    let unused = &listed - &built;
    ensure!(
        new.is_empty(),
        "put {new:?} behind a feature of ottla-cli, or into {PACKAGES} if the demo needs them"
    );
    ensure!(unused.is_empty(), "remove {unused:?} from {PACKAGES}");
    Ok(())
}

/// The packages for which a profile names a level.
fn overrides<'a>(manifest: &'a str, profile: &str) -> BTreeSet<&'a str> {
    let header = format!("[profile.{profile}.package]");
    let table =
        manifest.lines().skip_while(|line| *line != header).skip(1).take_while(|line| !line.starts_with('['));
    table
        .filter(|line| line.contains("opt-level"))
        .filter_map(|line| Some(line.split_once(['.', ' '])?.0))
        .collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_packages_of_one_profile_are_found() {
        let manifest = "[profile.dev.package]\n# A note.\nd.debug = true\na.opt-level = 1\nb = { opt-level = 2 }\n\n[profile.x]\nc = 1";
        assert_eq!(super::overrides(manifest, "dev"), ["a", "b"].into());
    }
}
