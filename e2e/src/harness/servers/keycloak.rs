//! Keycloak, an OpenID Connect provider, from Maven Central.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::toolchains::require;
use crate::harness::{cache, process};

const VERSION: &str = "26.5.6";
const DATABASE: &str = "--db=dev-mem";
const LIMIT: Duration = Duration::from_secs(900);

/// Returns `kc.sh` of a copy that is built for `start --optimized`. A running Keycloak writes into its own directory.
pub fn install(context: &Context) -> Result<PathBuf> {
    require::java()?;
    let run = |name: &str, command: &mut Command| process::run(name, command, LIMIT)?.success(name).map(drop);
    let home = format!("keycloak-{VERSION}");

    let cached = cache::product("keycloak", &[VERSION, DATABASE], |dir| {
        require::maven()?;
        let artifact = format!("-Dartifact=org.keycloak:keycloak-quarkus-dist:{VERSION}:tar.gz");
        let mut maven = Command::new("mvn");
        maven.current_dir(dir).args(["-q", "-B", "dependency:copy", &artifact]);
        run("mvn", maven.arg(format!("-DoutputDirectory={}", dir.display())))?;

        let archive = dir.join(format!("keycloak-quarkus-dist-{VERSION}.tar.gz"));
        run("tar", Command::new("tar").current_dir(dir).arg("-xzf").arg(&archive))?;
        std::fs::remove_file(archive)?;
        run("kc.sh build", Command::new(dir.join(&home).join("bin/kc.sh")).args(["build", DATABASE]))
    })?;

    let scratch = context.scratch("keycloak")?;
    run("cp", Command::new("cp").arg("-R").arg(cached.join(&home)).arg(&scratch))?;
    Ok(scratch.join(home).join("bin/kc.sh"))
}
