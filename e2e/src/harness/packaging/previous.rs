//! The previous release for upgrade and downgrade tests, built from this repository's history.

use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, Result};

use super::image;
use crate::harness::context::Context;
use crate::harness::programs::{BUILD_LIMIT, Build};
use crate::harness::{cache, process};

/// The commit of the previous release.
const COMMIT: &str = "2a1628ebd42e1aeadcc0586e16f4691184108371";
const HISTORY_NEEDED: &str = "the whole history is needed: git fetch --unshallow";
/// The programs of its image, in which the registry is a link to `ottla`.
const PROGRAMS: [&str; 5] = ["ottla", "ottla-agent", "ottla-broker", "ottla-mirror", "ottla-operator"];
/// The image tag that its chart installs.
pub const TAG: &str = "0.4.0";

/// Unpacks its chart, and returns the chart's directory.
pub fn chart(context: &Context) -> Result<PathBuf> {
    let dir = context.scratch("previous-chart")?;
    let tarball = dir.join("chart.tar.gz");
    let mut git = Command::new("git");
    git.current_dir(context.root()).args(["archive", COMMIT, "charts/ottla", "--output"]).arg(&tarball);
    process::run("git archive", &mut git, BUILD_LIMIT)?.success("git archive").context(HISTORY_NEEDED)?;
    process::unpack(&tarball, &dir)?;
    Ok(dir.join("charts/ottla"))
}

/// The archive of its image.
pub fn image(context: &Context) -> Result<PathBuf> {
    let dir = cache::product("previous-image", &[COMMIT], |dir| {
        // The size limit and the notices of a release do not apply to these programs.
        let for_tests = Context::new(Build::Dev, None)?;
        image::write_with(&for_tests, &programs(context)?, &image::with_tag(TAG), &dir.join("image.tar"))
            .map(drop)
    })?;
    Ok(dir.join("image.tar"))
}

/// Builds its programs, static and unoptimised.
fn programs(context: &Context) -> Result<Vec<PathBuf>> {
    let dir = cache::product("previous", &[COMMIT], |dir| {
        let source = context.scratch("previous")?;
        let run = |name: &str, command: &mut Command| {
            process::run(name, command.current_dir(&source), BUILD_LIMIT)?.success(name)
        };
        run("git clone", Command::new("git").args(["clone", "--no-checkout"]).arg(context.root()).arg("."))?;
        run("git checkout", Command::new("git").args(["checkout", COMMIT])).context(HISTORY_NEEDED)?;

        // With an explicit target, the flags do not apply to build scripts and procedural macros.
        let target = format!("{}-unknown-linux-gnu", std::env::consts::ARCH);
        let mut cargo = context.cargo(&["build", "--locked", "--target", &target, "--target-dir", "target"]);
        cargo.args(PROGRAMS.iter().flat_map(|name| ["--bin", name]));
        run(
            "cargo build",
            cargo
                .env("RUSTFLAGS", "-Ctarget-feature=+crt-static -Cstrip=symbols")
                .env("CARGO_INCREMENTAL", "0"),
        )?;
        for name in PROGRAMS {
            std::fs::copy(source.join("target").join(&target).join("debug").join(name), dir.join(name))?;
        }
        Ok(())
    })?;
    Ok(PROGRAMS.iter().map(|name| dir.join(name)).collect())
}
