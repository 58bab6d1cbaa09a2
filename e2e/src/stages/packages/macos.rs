//! The stage `macos`: a type check for Apple silicon. Nothing is linked or run.

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::programs::BUILD_LIMIT;
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::cross::{self, StandardLibrary};

const MACOS: &str = "aarch64-apple-darwin";
/// The packages whose build scripts need a C compiler for the target, or the output of one that does.
const C_PACKAGES: [&str; 4] = ["aws-lc-sys", "aws-lc-rs", "libmimalloc-sys", "zstd-sys"];
/// What the build script of aws-lc-sys sets for the library and the bindings that come with it.
const AWS_LC_CFG: [&str; 2] = ["universal", "aws_lc_has_native_private_seed"];

pub fn run(context: &Context) -> Result<Tally> {
    let mut check = cross::cargo(context, "check", MACOS, StandardLibrary::Package)?;
    check.args(["--all-targets", "--keep-going", "--quiet"]);

    // The build script of psm cannot be replaced, and a type check does not need what it assembles.
    check.env(format!("CC_{MACOS}"), "true").env(format!("AR_{MACOS}"), "true");
    for library in c_libraries(context)? {
        // This replaces the build script.
        check.arg("--config").arg(format!("target.{MACOS}.{library}.rustc-cfg={AWS_LC_CFG:?}"));
    }

    let output = process::run("cargo check", &mut check, BUILD_LIMIT)?;
    let outcome = output.success("cargo check").and_then(|output| {
        ensure!(!output.stderr.contains("warning"), "{}", output.stderr);
        Ok(())
    });

    let mut checks = Checks::new();
    checks.check("all programs and tests pass the type check for macOS, without a warning", outcome);
    Ok(checks.tally())
}

/// The `links` values of [`C_PACKAGES`], some of which contain a version.
fn c_libraries(context: &Context) -> Result<Vec<String>> {
    let mut command =
        context.cargo(&["metadata", "--locked", "--format-version=1", "--filter-platform", MACOS]);
    let output = process::run("cargo metadata", &mut command, BUILD_LIMIT)?.success("cargo metadata")?;
    let metadata: Value = serde_json::from_str(&output.stdout)?;

    let packages = metadata["packages"].as_array().context("cargo metadata lists no packages")?;
    let in_c = packages.iter().filter(|package| C_PACKAGES.iter().any(|name| package["name"] == *name));
    Ok(in_c.filter_map(|package| package["links"].as_str().map(str::to_owned)).collect())
}
