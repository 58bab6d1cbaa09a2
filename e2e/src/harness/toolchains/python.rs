//! Python environments with pinned packages.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};

use super::{conda, require};
use crate::harness::{cache, process};

const LIMIT: Duration = Duration::from_secs(600);

/// The interpreter of an environment with the packages of `sources/requirements.txt`, cached as the product `name`.
pub fn interpreter(name: &str, sources: &Path) -> Result<PathBuf> {
    let file = sources.join("requirements.txt");
    let environment = cache::product(name, &[&read(&file)?], |dir| {
        require::python()?;
        create_environment(Path::new("python3"), dir, &file)
    })?;
    Ok(environment.join("bin/python"))
}

/// Like [`interpreter`], with this `version` of Python from conda-forge instead of the machine's.
pub fn interpreter_with_version(name: &str, sources: &Path, version: &str) -> Result<PathBuf> {
    let base = conda::install("python", &[&format!("python={version}")])?.join("python3");

    let file = sources.join("requirements.txt");
    let environment =
        cache::product(name, &[&read(&file)?, version], |dir| create_environment(&base, dir, &file))?;
    Ok(environment.join("bin/python"))
}

fn read(file: &Path) -> Result<String> {
    std::fs::read_to_string(file).with_context(|| file.display().to_string())
}

fn create_environment(base: &Path, dir: &Path, requirements: &Path) -> Result<()> {
    process::run("venv", Command::new(base).args(["-m", "venv"]).arg(dir), LIMIT)?.success("venv")?;

    let mut pip = Command::new(dir.join("bin/python"));
    pip.args(["-m", "pip", "install", "--quiet", "--disable-pip-version-check", "-r"]).arg(requirements);
    process::run("pip", &mut pip, LIMIT)?.success("pip").map(drop)
}
