//! The older build for upgrade and downgrade tests, built from this repository's history.

use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, Result};

use crate::harness::context::Context;
use crate::harness::programs::BUILD_LIMIT;
use crate::harness::{cache, process};

/// The programs that the older commit has.
const PROGRAMS: [&str; 4] = ["ottla", "ottla-agent", "ottla-broker", "ottla-operator"];
/// The oldest commit whose nodes can be in one cluster with today's; it becomes the last release's once there is one.
const COMMIT: &str = "8d7373908d9972f628ee3c3e215b46d8fe7e6c32";

/// Builds its programs, static and unoptimised.
pub fn programs(context: &Context) -> Result<Vec<PathBuf>> {
    let dir = cache::product("previous", &[COMMIT], |dir| {
        let source = context.scratch("previous")?;
        let run = |name: &str, command: &mut Command| {
            process::run(name, command.current_dir(&source), BUILD_LIMIT)?.success(name)
        };
        run("git clone", Command::new("git").args(["clone", "--no-checkout"]).arg(context.root()).arg("."))?;
        run("git checkout", Command::new("git").args(["checkout", COMMIT]))
            .context("the whole history is needed: git fetch --unshallow")?;
        // With an explicit target, the flags do not apply to build scripts and procedural macros.
        let target = format!("{}-unknown-linux-gnu", std::env::consts::ARCH);
        let mut cargo = context.cargo(&["build", "--locked", "--target", &target, "--target-dir", "target"]);
        cargo.args([
            "--config",
            "profile.dev.package.'*'.opt-level=0",
            "--config",
            "profile.dev.debug=false",
        ]);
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
