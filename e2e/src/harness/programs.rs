//! Builds Ottla's programs with the cargo profile that a command needs.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};

use super::context::Context;
use super::process;
use crate::harness::toolchains::require;

pub const BUILD_LIMIT: Duration = Duration::from_secs(3000);
/// The released programs, each with its package.
pub const PROGRAMS: [(&str, &str); 6] = [
    ("ottla", "ottla-cli"),
    ("ottla-agent", "ottla-agent"),
    ("ottla-broker", "ottla-server"),
    ("ottla-mirror", "ottla-mirror"),
    ("ottla-operator", "ottla-reconciler"),
    ("ottla-registry", "ottla-registry"),
];

/// In the image, this program is a link to `ottla`, which has most of its code anyway.
pub const LINKED_PROGRAM: &str = "ottla-registry";

/// Of the other programs, the `ottla` of a release contains only [`LINKED_PROGRAM`].
pub const RELEASE_FEATURES: &str =
    "ottla-cli/commands,ottla-cli/registry,ottla-mirror/program,ottla-server/cloud";

/// How programs are built. The profiles are defined in the workspace's `Cargo.toml`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum Build {
    /// The incremental build that the unit tests and the harness share, with assertions: what the stages test.
    Dev,
    /// Optimised and incremental, with line numbers.
    Profiling,
    /// Fully optimised and statically linked: what is released and measured.
    Release,
    /// Fully optimised, with assertions: the simulators in long runs.
    Simulation,
}

impl Build {
    /// The build of the simulators. Only the many seeds of `--full` repay the time that optimising takes.
    pub fn for_simulators(context: &Context) -> Build {
        if context.full() { Build::Simulation } else { Build::Dev }
    }

    pub fn profile(self) -> &'static str {
        match self {
            Build::Dev => "dev",
            Build::Profiling => "profiling",
            Build::Release => "release",
            Build::Simulation => "sim",
        }
    }

    /// Builds the named programs in one run of cargo, which shows its progress. Returns their directory.
    pub fn run(self, context: &Context, names: &[&str]) -> Result<PathBuf> {
        let mut cargo = context.cargo(&["build", "--profile", self.profile()]);
        // The selected packages decide the features of all dependencies. With a selection that does not depend on
        // `names`, nothing is compiled twice.
        match self {
            Build::Release => cargo
                .args(PROGRAMS.iter().flat_map(|(_, package)| ["--package", package]))
                .args(["--package", "ottla-relay", "--no-default-features", "--features", RELEASE_FEATURES]),
            Build::Dev | Build::Profiling | Build::Simulation => cargo.arg("--workspace"),
        };
        cargo.args(names.iter().flat_map(|name| ["--bin", name]));

        let mut dir = context.target_directory()?;
        // Only packaging requires static programs, and it checks for the library itself.
        if self == Build::Release && require::static_libc().is_ok() {
            // With an explicit target, the flag does not apply to build scripts and procedural macros.
            let host = host()?;
            let flags = std::env::var("RUSTFLAGS").unwrap_or_default();
            cargo.args(["--target", &host]).env("RUSTFLAGS", format!("{flags} -Ctarget-feature=+crt-static"));
            dir.push(host);
        }

        process::run_visibly(&format!("cargo build of {}", names.join(", ")), &mut cargo, BUILD_LIMIT)?;
        Ok(dir.join(if self == Build::Dev { "debug" } else { self.profile() }))
    }
}

/// The target triple of this machine.
pub fn host() -> Result<String> {
    let output = process::run("rustc -vV", Command::new("rustc").arg("-vV"), Duration::from_secs(60))?;
    let output = output.success("rustc -vV")?;
    let host = output.stdout.lines().find_map(|line| line.strip_prefix("host: "));
    host.map(str::to_owned).context("the output of `rustc -vV` has no host triple")
}
