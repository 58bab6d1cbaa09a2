//! Python environments with pinned packages.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};

use super::require;
use crate::harness::{cache, process};

const LIMIT: Duration = Duration::from_secs(600);

/// The interpreter of an environment with the packages of `sources/requirements.txt`, cached as the product `name`.
pub fn interpreter(name: &str, sources: &Path) -> Result<PathBuf> {
    let file = sources.join("requirements.txt");
    let requirements = std::fs::read_to_string(&file).with_context(|| file.display().to_string())?;

    let environment = cache::product(name, &[&requirements], |dir| {
        require::python()?;
        process::run("venv", Command::new("python3").args(["-m", "venv"]).arg(dir), LIMIT)?
            .success("venv")?;

        let mut pip = Command::new(dir.join("bin/python"));
        pip.args(["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "-r"]).arg(&file);
        process::run("pip", &mut pip, LIMIT)?.success("pip").map(drop)
    })?;
    Ok(environment.join("bin/python"))
}
