//! Runs the program `ottla`. [`Ottla`] makes a call, and the submodules know single commands.

pub mod console;
pub mod demo;
pub mod login;
pub mod report;
pub mod scripts;
pub mod step;
pub mod up;

use std::ffi::OsStr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Context as _, Result};

use super::context::Context;
use super::kubernetes::Kubernetes;
use super::process::{self, Output};

const LIMIT: Duration = Duration::from_secs(120);

/// One call of `ottla`. By default it has this program's environment, no standard input, and two minutes to finish.
#[must_use]
pub struct Ottla {
    command: Command,
    /// The call as messages show it, without the options that choose the cluster and the login.
    name: String,
    input: Option<String>,
    limit: Duration,
}

impl Ottla {
    /// The `ottla` under test.
    pub fn new(context: &Context) -> Result<Self> {
        Ok(Self::from_command(Command::new(context.cli()?)))
    }

    /// An `ottla` that `command` starts: one of another build, or one in another network.
    pub fn from_command(command: Command) -> Self {
        Self { command, name: "ottla".to_owned(), input: None, limit: LIMIT }
    }

    /// The `ottla` under test, with the kubectl and the administrator's kubeconfig of a test cluster.
    pub fn with_kubectl(context: &Context, kubernetes: &Kubernetes) -> Result<Self> {
        let kubectl = kubernetes.kubectl_path();
        let dir = kubectl.parent().context("kubectl has no directory")?;
        Ok(Self::new(context)?.env("KUBECONFIG", kubernetes.kubeconfig()).env("PATH", dir))
    }

    /// The `ottla` of a pod's default container.
    pub fn in_pod(kubernetes: &Kubernetes, namespace: &str, pod: &str) -> Self {
        let mut exec = kubernetes.instance.kubectl_command();
        exec.args(["exec", "--stdin", "--namespace", namespace, pod, "--", "ottla"]);
        Self::from_command(exec)
    }

    pub fn arg(mut self, argument: impl AsRef<OsStr>) -> Self {
        self.name += &format!(" {}", argument.as_ref().display());
        self.command.arg(argument);
        self
    }

    pub fn args(self, arguments: impl IntoIterator<Item = impl AsRef<OsStr>>) -> Self {
        arguments.into_iter().fold(self, Self::arg)
    }

    /// Adds arguments that are separated by single spaces.
    pub fn words(self, words: &str) -> Self {
        self.args(words.split(' '))
    }

    /// Adds `--bootstrap-server`, which belongs after the subcommand.
    pub fn bootstrap_server(mut self, address: &str) -> Self {
        self.command.args(["--bootstrap-server", address]);
        self
    }

    /// Adds `--command-config`, which belongs after the subcommand.
    pub fn command_config(mut self, properties: impl AsRef<Path>) -> Self {
        self.command.arg("--command-config").arg(properties.as_ref());
        self
    }

    /// Sets `OTTLA_BOOTSTRAP`, which also suits a command that has no `--bootstrap-server`.
    pub fn bootstrap_variable(self, address: &str) -> Self {
        self.env("OTTLA_BOOTSTRAP", address)
    }

    pub fn env(mut self, name: &str, value: impl AsRef<OsStr>) -> Self {
        self.command.env(name, value);
        self
    }

    pub fn env_remove(mut self, name: &str) -> Self {
        self.command.env_remove(name);
        self
    }

    pub fn current_dir(mut self, dir: impl AsRef<Path>) -> Self {
        self.command.current_dir(dir);
        self
    }

    /// Sets the text of the standard input.
    pub fn input(self, text: &str) -> Self {
        Self { input: Some(text.to_owned()), ..self }
    }

    /// Sets the time after which the call is killed and fails.
    pub fn limit(self, limit: Duration) -> Self {
        Self { limit, ..self }
    }

    /// Runs the call, which must succeed.
    pub fn run(self) -> Result<Output> {
        let name = self.name.clone();
        self.output()?.success(&name)
    }

    /// Runs the call, and leaves its exit status for the caller to check.
    pub fn output(mut self) -> Result<Output> {
        let input = match &self.input {
            Some(text) => process::input(text)?,
            None => Stdio::null(),
        };
        process::run_with_input(&self.name, &mut self.command, input, self.limit)
    }

    /// The command of a call that keeps running, such as a consumer. The input and the limit are not part of it.
    pub fn into_command(self) -> Command {
        assert!(self.input.is_none(), "the input of `{}` would be lost", self.name);
        self.command
    }
}
