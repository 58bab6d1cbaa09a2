//! Generates `src/generated` of `wire` and `wire-views` from `schemas`: `cargo run --example generate`. With `--check`
//! it only compares.

mod files;
mod lists;
mod names;
mod schema;
mod types;
mod views;

use std::path::PathBuf;

use anyhow::{Context, Result, bail};

fn main() -> Result<()> {
    let root = PathBuf::from(std::env::var_os("CARGO_MANIFEST_DIR").context("run this with cargo")?);
    let action = match std::env::args().nth(1).as_deref() {
        None => files::write,
        Some("--check") => files::check,
        Some(other) => bail!("unknown argument '{other}'; the only one is --check"),
    };
    action(&files::generate(&root)?, &root.join(".."))
}
