//! Builds Go programs against a pinned module, in the cache.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};

use super::require;
use crate::harness::host::isolation;
use crate::harness::{cache, process};

/// The arguments that build the sources as one program.
pub const BUILD: &[&str] = &["build", "-o", "program", "."];

/// Runs `go` in a directory that holds `sources` and the `go.mod` and `go.sum` of `module`. The arguments must write
/// the file `program`, whose path is returned.
pub fn build(name: &str, module: &Path, sources: &[PathBuf], arguments: &[&str]) -> Result<PathBuf> {
    let files = [&[module.join("go.mod"), module.join("go.sum")], sources].concat();
    let texts: Vec<String> = files
        .iter()
        .map(|file| std::fs::read_to_string(file).with_context(|| file.display().to_string()))
        .collect::<Result<_>>()?;
    let inputs: Vec<&str> = texts.iter().map(String::as_str).chain(arguments.iter().copied()).collect();
    let dir = cache::product(name, &inputs, |dir| {
        require::go()?;
        for (file, text) in files.iter().zip(&texts) {
            std::fs::write(dir.join(file.file_name().context("a file without a name")?), text)?;
        }
        let mut go = Command::new("go");
        go.current_dir(dir).args(arguments);
        run("go", &mut go).map(drop)
    })?;
    Ok(dir.join("program"))
}

/// Runs `go vet` on `sources`, with the dependencies of the module in the directory `module`.
pub fn vet(module: &Path, sources: &[impl AsRef<OsStr>]) -> Result<()> {
    run("go vet", Command::new("go").current_dir(module).arg("vet").args(sources)).map(drop)
}

/// Downloads a module, given as `path@version`, and returns its directory in Go's module cache.
pub fn module(module: &str) -> Result<PathBuf> {
    require::go()?;
    let outside = tempfile::tempdir()?;
    let mut go = Command::new("go");
    go.current_dir(&outside).args(["mod", "download", "-json", module]);
    let output = run("go mod download", &mut go)?;
    let downloaded: serde_json::Value = serde_json::from_str(&output.stdout)?;
    Ok(downloaded["Dir"].as_str().with_context(|| format!("{module} has no directory"))?.into())
}

/// Runs a command of `go`, which downloads the modules that it lacks. It must succeed.
pub fn run(name: &str, go: &mut Command) -> Result<process::Output> {
    isolation::with_downloads(|| process::run(name, go, Duration::from_secs(1800)))?.success(name)
}
