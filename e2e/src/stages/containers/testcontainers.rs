//! Runs the Maven project in `examples/containers/testcontainers` against Podman's API.

use std::process::Command;

use anyhow::{Result, ensure};

use super::engine::{Engine, stdout};
use crate::harness::context::Context;

pub fn example(context: &Context, engine: &Engine) -> Result<()> {
    let dir = context.scratch("testcontainers")?;
    let example = context.root().join("examples/containers/testcontainers");
    stdout(
        "cp",
        Command::new("cp").arg("-r").args([example.join("pom.xml"), example.join("src")]).arg(&dir),
    )?;
    let test = ["--batch-mode", "test", "--file", &format!("{}/pom.xml", dir.display())];
    // The engine's network reaches no repository. A run that selects no test fetches all that Surefire needs.
    stdout("mvn test", Command::new("mvn").args(test).arg("-Dgroups=no-such-tag"))?;

    let mut maven = engine.command("mvn");
    // The reaper and the start-up checks would pull images. With another home, ~/.testcontainers.properties cannot
    // select another engine.
    maven.args(test).arg("--offline").arg(format!("-DargLine=-Duser.home={}", dir.display())).envs([
        ("TESTCONTAINERS_RYUK_DISABLED", "true"),
        ("TESTCONTAINERS_CHECKS_DISABLE", "true"),
        ("TESTCONTAINERS_HOST_OVERRIDE", "127.0.0.1"),
    ]);
    let output = stdout("mvn test", &mut maven)?;
    ensure!(
        output.contains("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0"),
        "the test did not run:\n{output}"
    );
    Ok(())
}
