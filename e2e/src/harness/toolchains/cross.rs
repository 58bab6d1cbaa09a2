//! Cargo for other targets. Rust comes from conda-forge, which has their standard libraries.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;

use super::conda;
use crate::harness::context::Context;

/// The release that is installed from conda-forge. It is older than the workspace's `rust-version`, so a use of a
/// newer feature fails these builds.
const RUST: &str = "1.96.0";

/// Where the standard library of a target comes from.
#[derive(Clone, Copy)]
pub enum StandardLibrary {
    Package,
    /// For a target that has no package of [`RUST`]. It serves only profiles with `panic = "abort"`.
    Source,
}

/// A subcommand of cargo for `target`.
pub fn cargo(context: &Context, subcommand: &str, target: &str, library: StandardLibrary) -> Result<Command> {
    let mut cargo = context.cargo(&[subcommand, "--locked", "--ignore-rust-version", "--target", target]);
    let library_package = match library {
        StandardLibrary::Package => format!("rust-std-{target}={RUST}"),
        StandardLibrary::Source => {
            // The variable makes a stable cargo accept the option.
            cargo.arg("-Zbuild-std=std,panic_abort").env("RUSTC_BOOTSTRAP", "1");
            format!("rust-src={RUST}")
        }
    };
    let toolchain = conda::install(&format!("rust-{target}"), &[&format!("rust={RUST}"), &library_package])?;

    cargo.arg("--target-dir").arg(directory(context)?);
    cargo.env("RUSTC", toolchain.join("rustc")).env("CARGO_INCREMENTAL", "0");
    Ok(cargo)
}

/// Where those builds go.
pub fn directory(context: &Context) -> Result<PathBuf> {
    Ok(context.target_directory()?.join("cross"))
}
