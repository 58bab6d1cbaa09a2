//! A private Podman, which `e2e/data/containers/engine.sh` runs in namespaces of its own.

use std::ffi::OsStr;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};

use crate::harness::context::Context;
use crate::harness::ottla::scripts::Scripts;
use crate::harness::process::{self, Process};
use crate::harness::wait;

pub const LIMIT: Duration = Duration::from_secs(600);
const START_LIMIT: Duration = Duration::from_secs(90);

/// Dropping it kills its containers.
pub struct Engine {
    service: Process,
    dir: PathBuf,
    scripts: Scripts,
}

impl Engine {
    pub fn start(context: &Context) -> Result<Engine> {
        let dir = context.scratch("podman")?;
        let scripts = Scripts::install(context)?;
        // Takes the place of the user's Docker configuration.
        std::fs::write(dir.join("config.json"), "{}")?;

        let mut bash = Command::new("bash");
        bash.arg(context.root().join("e2e/data/containers/engine.sh")).arg(&dir);
        let mut service = Process::spawn("podman", &mut bash, &dir.join("service.log"))?;
        wait::until("Podman's API socket", START_LIMIT, || {
            ensure!(
                service.status()?.is_none(),
                "Podman exited: {}",
                std::fs::read_to_string(service.log())?
            );
            Ok(dir.join("api.sock").exists().then_some(()))
        })?;
        Ok(Engine { service, dir, scripts })
    }

    /// A program of this machine, which reaches the engine and the published ports.
    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut nsenter = Command::new("nsenter");
        let id = self.service.id();
        nsenter.args([format!("--target={id}"), format!("--pid=/proc/{id}/ns/pid_for_children")]);
        nsenter.args(["--net", "--mount"]).arg(program);
        nsenter.env("DOCKER_HOST", format!("unix://{}/api.sock", self.dir.display()));
        nsenter.env("DOCKER_CONFIG", &self.dir);

        // These would select another engine or storage, which `clear` would then empty.
        for (name, _) in std::env::vars_os() {
            if name.to_string_lossy().starts_with("CONTAINER")
                || name == "DOCKER_CONTEXT"
                || name == "XDG_CONFIG_HOME"
            {
                nsenter.env_remove(name);
            }
        }
        nsenter
    }

    /// Like [`Engine::command`], for one of Kafka's scripts.
    pub fn script(&self, name: &str) -> Command {
        self.command(self.scripts.path(name))
    }

    pub fn podman(&self, arguments: &[&str]) -> Result<String> {
        stdout(&format!("podman {}", arguments.join(" ")), self.command("podman").args(arguments))
    }

    /// Waits until a container has written `text` to its standard output.
    pub fn wait_for_output(&self, container: &str, text: &str) -> Result<()> {
        wait::until_slowly(&format!("'{text}' from {container}"), START_LIMIT, || {
            let state = self.podman(&["container", "inspect", "--format={{.State.Status}}", container])?;
            ensure!(state == "running", "the container {container} is {state}");
            Ok(self.podman(&["logs", container])?.contains(text).then_some(()))
        })
    }

    /// Waits until each container has logged that its node is ready.
    pub fn wait_for_nodes(&self) -> Result<()> {
        self.containers()?.lines().try_for_each(|name| self.wait_for_output(name, "Kafka Server started"))
    }

    /// Runs each container's health check. Podman schedules them only under systemd.
    pub fn check_health(&self) -> Result<()> {
        self.containers()?.lines().try_for_each(|name| self.podman(&["healthcheck", "run", name]).map(drop))
    }

    pub fn print_logs(&self) -> Result<()> {
        for name in self.containers()?.lines() {
            let logs =
                process::run("podman logs", self.command("podman").args(["logs", "--tail=12", name]), LIMIT)?;
            println!("  the log of {name}:\n{}", logs.text());
        }
        Ok(())
    }

    /// Removes all containers and volumes.
    pub fn clear(&self) -> Result<()> {
        self.podman(&["rm", "--all", "--force", "--time=0"])?;
        self.podman(&["volume", "rm", "--all"]).map(drop)
    }

    fn containers(&self) -> Result<String> {
        self.podman(&["ps", "--all", "--format={{.Names}}"])
    }
}

/// The trimmed output of a command that must succeed.
pub fn stdout(name: &str, command: &mut Command) -> Result<String> {
    Ok(process::run(name, command, LIMIT)?.success(name)?.stdout.trim().to_owned())
}
