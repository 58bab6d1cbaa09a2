//! Runs `ottla up` as a child process.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use client::{Client, ClientConfig};
use rustix::process::Signal;
use serde_json::Value;

use crate::harness::context::Context;
use crate::harness::ottla::Ottla;
use crate::harness::process::{Output, Process, ProcessId};
use crate::harness::wait;

const LIMIT: Duration = Duration::from_secs(120);

/// A cluster that `ottla up` runs.
pub struct Up {
    process: Process,
    /// The `ottla` that started it.
    cli: PathBuf,
    /// The JSON line that it printed when it became ready.
    ready: Value,
    /// The processes that `ready` lists, identified at that time.
    children: Vec<ProcessId>,
}

impl Up {
    pub fn start(context: &Context, file: &Path, data: &Path) -> Result<Up> {
        Up::spawn(context, up(context, file, data)?.arg("--free-ports"))
    }

    /// Runs an `ottla up` command and waits until it is ready.
    pub fn spawn(context: &Context, command: &mut Command) -> Result<Up> {
        let log = context.scratch("up")?.join("log");
        let mut process = Process::spawn("ottla up", command.args(["-o", "json"]), &log)?;
        let ready = wait::until("the cluster", LIMIT, || {
            let text = std::fs::read_to_string(&log)?;
            if let Some(status) = process.status()? {
                anyhow::bail!("ottla up exited ({status}): {text}");
            }
            // A line without a newline may be incomplete.
            let whole = text.split_inclusive('\n').find(|line| line.starts_with('{') && line.ends_with('\n'));
            whole.map(serde_json::from_str::<Value>).transpose().map_err(Into::into)
        })?;
        let children = listed_processes(&ready);
        Ok(Up { process, cli: command.get_program().into(), ready, children })
    }

    /// A value from the JSON line that it printed when it became ready.
    pub fn text(&self, pointer: &str) -> Result<String> {
        let value = self.ready.pointer(pointer).with_context(|| format!("no {pointer} in {}", self.ready))?;
        Ok(value.as_str().map_or_else(|| value.to_string(), str::to_owned))
    }

    /// The process that a part such as `/nodes/0` had when the cluster became ready. A restart does not change it.
    pub fn child(&self, part: &str) -> Result<ProcessId> {
        let pid: u32 = self.text(&format!("{part}/pid"))?.parse()?;
        let child = self.children.iter().copied().find(|child| child.pid() == pid);
        child.with_context(|| format!("process {pid} of {part} exited as the cluster became ready"))
    }

    /// `ottla` against this cluster.
    pub fn ottla(&self, arguments: &[&str], input: &str) -> Result<Output> {
        let ottla = Ottla::from_command(Command::new(&self.cli)).args(arguments);
        ottla.bootstrap_variable(&self.text("/bootstrap")?).input(input).run()
    }

    /// The finalized levels of `transaction.version` and `group.version`.
    pub fn coordinator_feature_levels(&self) -> Result<[i16; 2]> {
        let bootstrap = self.text("/bootstrap")?.split(',').map(str::to_owned).collect();
        let config = ClientConfig { bootstrap, ..ClientConfig::default() };
        let features = env::machine::run(1, |machine| async move {
            Client::new(machine, config)?.describe_features().await
        })??;
        Ok(["transaction.version", "group.version"]
            .map(|name| features.get(name).map_or(0, |it| it.finalized)))
    }

    /// Kills a node with SIGKILL. `ottla up` restarts it.
    pub fn kill(&self, node: usize) -> Result<()> {
        self.child(&format!("/nodes/{node}"))?.signal(Signal::KILL)
    }

    /// The file with its output.
    pub fn log(&self) -> &Path {
        self.process.log()
    }

    /// Waits until every replica is in sync.
    pub fn wait_until_in_sync(&self) -> Result<()> {
        wait::until("all replicas to be in sync", LIMIT, || {
            let describe = self.ottla(&["topics", "describe", "--under-replicated"], "");
            Ok(describe.is_ok().then_some(()))
        })
    }

    /// Stops it with `signal`, and waits until its broker has exited too.
    pub fn stop(mut self, signal: Signal) -> Result<()> {
        let broker = self.child("/nodes/0")?;
        ensure!(broker.exists(), "the broker is not running");
        self.process.signal(signal)?;
        let status = self.process.wait(LIMIT)?;
        ensure!(status.success() || signal == Signal::KILL, "ottla up exited with {status}");
        wait::until("the broker to exit", LIMIT, || Ok((!broker.exists()).then_some(())))
    }
}

pub fn up(context: &Context, file: &Path, data: &Path) -> Result<Command> {
    Ok(Ottla::new(context)?.args(["up", "-f"]).arg(file).arg("--data-dir").arg(data).into_command())
}

/// The processes of all fields named `pid`, at any depth.
fn listed_processes(value: &Value) -> Vec<ProcessId> {
    let mut found: Vec<ProcessId> = match value {
        Value::Array(items) => items.iter().flat_map(listed_processes).collect(),
        Value::Object(fields) => fields.values().flat_map(listed_processes).collect(),
        _ => Vec::new(),
    };

    if let Some(pid) = value["pid"].as_u64().and_then(|pid| u32::try_from(pid).ok()) {
        found.extend(ProcessId::from_pid(pid).ok());
    }
    found
}
