//! Installs programs from conda-forge with `micromamba`, in the cache.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};

use super::require;
use crate::harness::{cache, process};

const LIMIT: Duration = Duration::from_secs(3600);

/// Installs pinned packages as the product `name`, and returns the directory of their programs.
pub fn install(name: &str, packages: &[&str]) -> Result<PathBuf> {
    let dir = cache::product(name, packages, |dir| {
        let missing = || format!("install micromamba, which fetches {} from conda-forge", packages.join(" "));
        let mut create = Command::new(require::find("micromamba").with_context(missing)?);
        create.args(["create", "--yes", "--quiet", "--override-channels", "--channel", "conda-forge"]);
        create.arg("--prefix").arg(dir.join("packages")).args(packages);
        process::run("micromamba", &mut create, LIMIT)?.success("micromamba").map(drop)
    })?;
    Ok(dir.join("packages/bin"))
}
