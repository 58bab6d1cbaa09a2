//! Cargo for other targets. Rust comes from conda-forge, which has their standard libraries.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;

use super::conda;
use crate::harness::context::Context;

/// A subcommand of cargo for `target`, with this version of Rust.
pub fn cargo(context: &Context, subcommand: &str, target: &str, version: &str) -> Result<Command> {
    let packages = [format!("rust={version}"), format!("rust-std-{target}={version}")];
    let toolchain = conda::install(&format!("rust-{target}"), &packages.each_ref().map(String::as_str))?;

    let mut cargo = context.cargo(&[subcommand, "--locked", "--target", target]);
    cargo.arg("--target-dir").arg(directory(context)?);
    cargo.env("RUSTC", toolchain.join("rustc")).env("CARGO_INCREMENTAL", "0");
    Ok(cargo)
}

/// Where those builds go.
pub fn directory(context: &Context) -> Result<PathBuf> {
    Ok(context.target_directory()?.join("cross"))
}
