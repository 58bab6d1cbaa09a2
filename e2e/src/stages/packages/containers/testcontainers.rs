//! Runs the projects in `examples/containers/testcontainers*`, with the real modules, against Podman's API.
//!
//! The engine's network reaches no registry, so each project gets its packages first, outside it.

use std::ffi::OsStr;
use std::process::Command;

use anyhow::{Result, ensure};

use super::engine::{Engine, stdout};
use crate::harness::cache;
use crate::harness::context::Context;
use crate::harness::host::isolation;
use crate::harness::toolchains::{go, python, require};

/// The reaper and the start-up checks would pull images.
const SETTINGS: [(&str, &str); 4] = [
    ("TESTCONTAINERS_RYUK_DISABLED", "true"),
    ("TESTCONTAINERS_CHECKS_DISABLE", "true"),
    ("TESTCONTAINERS_HOST_OVERRIDE", "127.0.0.1"),
    ("TESTCONTAINERS_CONNECTION_MODE", "docker_host"),
];

pub fn java(context: &Context, engine: &Engine) -> Result<()> {
    let dir = context.scratch("testcontainers")?;
    let example = context.root().join("examples/containers/testcontainers");
    stdout(
        "cp",
        Command::new("cp").arg("-r").args([example.join("pom.xml"), example.join("src")]).arg(&dir),
    )?;
    let test = ["--batch-mode", "test", "--file", &format!("{}/pom.xml", dir.display())];
    // A run that selects no test fetches all that Surefire needs.
    isolation::with_downloads(|| {
        stdout("mvn test", Command::new("mvn").args(test).arg("-Dgroups=no-such-tag"))
    })?;

    let mut maven = engine.command("mvn");
    // With another home, ~/.testcontainers.properties cannot select another engine.
    maven.args(test).arg("--offline").arg(format!("-DargLine=-Duser.home={}", dir.display()));
    expect_summary("mvn test", maven.envs(SETTINGS), "Tests run: 1, Failures: 0, Errors: 0, Skipped: 0")
}

pub fn go(context: &Context, engine: &Engine) -> Result<()> {
    let program = context.scratch("testcontainers-go")?.join("test");
    let mut build = Command::new("go");
    build.current_dir(context.root().join("examples/containers/testcontainers-go"));
    go::run("go test -c", build.args(["test", "-vet=all", "-c", "-o"]).arg(&program))?;

    expect_summary("go test", command(context, engine, program)?.arg("-test.v"), "--- PASS: TestRoundTrip")
}

pub fn python(context: &Context, engine: &Engine) -> Result<()> {
    let example = context.root().join("examples/containers/testcontainers-python");
    let mut pytest = command(context, engine, python::interpreter("testcontainers-python", &example)?)?;
    pytest.args(["-B", "-m", "pytest", "-p", "no:cacheprovider"]).arg(example);
    expect_summary("pytest", &mut pytest, " 2 passed")
}

pub fn node(context: &Context, engine: &Engine) -> Result<()> {
    const TEST: &str = "round-trip.test.js";
    require::node()?;
    let example = context.root().join("examples/containers/testcontainers-node");
    let package = std::fs::read_to_string(example.join("package.json"))?;
    let test = std::fs::read_to_string(example.join(TEST))?;

    let project = cache::product("testcontainers-node", &[&package, &test], |dir| {
        std::fs::create_dir_all(dir)?;
        std::fs::write(dir.join("package.json"), &package)?;
        std::fs::write(dir.join(TEST), &test)?;
        let install = ["install", "--ignore-scripts", "--no-audit", "--no-fund"];
        stdout("npm install", Command::new("npm").current_dir(dir).args(install)).map(drop)
    })?;

    let mut node = command(context, engine, "node")?;
    node.args(["--test", "--test-reporter=tap"]).arg(project.join(TEST));
    expect_summary("node --test", &mut node, "# pass 2")
}

/// A program whose home has no `.testcontainers.properties`.
fn command(context: &Context, engine: &Engine, program: impl AsRef<OsStr>) -> Result<Command> {
    let mut command = engine.command(program);
    command.envs(SETTINGS).env("HOME", context.scratch("home")?);
    Ok(command)
}

fn expect_summary(name: &str, command: &mut Command, summary: &str) -> Result<()> {
    let output = stdout(name, command)?;
    ensure!(output.contains(summary), "{name} did not run its tests:\n{output}");
    Ok(())
}
