//! Flux's source and kustomize controllers, and a Git repository on loopback for them to read.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::Result;

use crate::harness::context::Context;
use crate::harness::host::port::Port;
use crate::harness::kubernetes::{Kubernetes, controllers};
use crate::harness::process::{self, Process};

const SOURCE_CONTROLLER: &str = "github.com/fluxcd/source-controller";
const KUSTOMIZE_CONTROLLER: &str = "github.com/fluxcd/kustomize-controller";
const GIT_SERVER: &str = "./git-server";
const GIT_LIMIT: Duration = Duration::from_secs(60);

/// The controllers and the Git server, which end on drop.
pub struct Flux {
    /// The work tree of the repository.
    work_tree: PathBuf,
    git_port: Port,
    _artifact_port: Port,
    processes: Vec<Process>,
}

impl Flux {
    /// Installs Flux's CRDs, and starts its controllers and the server of an empty repository.
    pub fn start(context: &Context, kubernetes: &Kubernetes) -> Result<Flux> {
        let dir = context.scratch("flux")?;
        let work_tree = dir.join("fleet");
        fs::create_dir(&work_tree)?;
        let git_port = Port::reserve()?;
        let mut git_server = controllers::command(context, kubernetes, GIT_SERVER)?;
        git_server.arg(format!("127.0.0.1:{}", git_port.number())).arg(&dir);

        let artifact_port = Port::reserve()?;
        let artifacts = format!("127.0.0.1:{}", artifact_port.number());
        let mut source = controller(context, kubernetes, SOURCE_CONTROLLER)?;
        source.args(["--storage-addr", &artifacts, "--storage-adv-addr", &artifacts]);
        source.arg("--storage-path").arg(context.scratch("artifacts")?);

        let mut kustomize = controller(context, kubernetes, KUSTOMIZE_CONTROLLER)?;
        kustomize.args(["--no-remote-bases", "--requeue-dependency=2s"]);

        let mut processes = Vec::new();
        for (name, mut command) in
            [("git-server", git_server), ("source-controller", source), ("kustomize-controller", kustomize)]
        {
            processes.push(Process::spawn(name, &mut command, &dir.join(format!("{name}.log")))?);
        }

        let flux = Flux { work_tree, git_port, _artifact_port: artifact_port, processes };
        flux.git(&["init", "--initial-branch=main"])?;
        Ok(flux)
    }

    /// The URL of the repository, whose branch is `main`.
    pub fn url(&self) -> String {
        format!("http://127.0.0.1:{}/fleet/.git", self.git_port.number())
    }

    pub fn work_tree(&self) -> &Path {
        &self.work_tree
    }

    /// Commits the work tree, also if nothing has changed. Returns the commit as Flux names its revisions.
    pub fn commit(&self, message: &str) -> Result<String> {
        self.git(&["add", "--all"])?;
        self.git(&["commit", "--allow-empty", "--message", message])?;
        Ok(format!("main@sha1:{}", self.git(&["rev-parse", "HEAD"])?.trim()))
    }

    /// Runs `git` in the work tree, without the user's configuration.
    pub fn git(&self, arguments: &[&str]) -> Result<String> {
        let mut git = Command::new("git");
        git.current_dir(&self.work_tree).env("GIT_CONFIG_GLOBAL", "/dev/null");
        git.args(["-c", "user.name=test", "-c", "user.email=test@example.com"]).args(arguments);
        Ok(process::run("git", &mut git, GIT_LIMIT)?.success("git")?.stdout)
    }

    /// The end of each process's log, for the message of a failed check.
    pub fn logs(&self) -> String {
        let tail = |process: &Process| {
            let log = fs::read_to_string(process.log()).unwrap_or_default();
            format!("\n{}:\n{}", process.log().display(), process::tail(&log, 8))
        };
        self.processes.iter().map(tail).collect()
    }
}

/// Installs a controller's CRDs, and returns its command. It opens no port for metrics or probes.
fn controller(context: &Context, kubernetes: &Kubernetes, module: &str) -> Result<Command> {
    controllers::install_crds(context, kubernetes, module, "config/crd/bases")?;
    let mut command = controllers::command(context, kubernetes, module)?;
    command.args(["--metrics-addr=0", "--health-addr=0", "--log-encoding=console"]);
    Ok(command)
}
