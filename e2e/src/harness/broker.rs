//! One broker under test, Ottla or Apache Kafka. Both use the same `server.properties` and the same files, so every check
//! can be validated against Apache Kafka, and each can open the other's data.

pub mod answers;
pub mod audit;
pub mod certificates;
pub mod kafka;
pub mod listeners;
pub mod pki;

use std::collections::BTreeMap;
use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::time::Duration;

use anyhow::{Context as _, Result, bail};

use super::context::Context;
use super::process::{self, Output, Process};
use super::programs::Build;
use super::wait;
use crate::harness::broker::kafka::Release;
use crate::harness::clients::probe::Probe;
use crate::harness::host::port::Port;
use crate::harness::host::usage::{self, Cpu, Memory};

/// How long a broker may take to start before a check fails (never a performance figure).
const START_LIMIT: Duration = Duration::from_secs(120);
const REQUEST_LIMIT: Duration = Duration::from_secs(120);
const STOP_LIMIT: Duration = Duration::from_secs(120);

/// The id that every cluster is formatted with.
pub const CLUSTER_ID: &str = "b3R0bGEtZTJlLWNsdXN0ZQ";

/// The broker implementation.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, clap::ValueEnum, serde::Serialize, serde::Deserialize,
)]
pub enum Kind {
    Ottla,
    Kafka,
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Kind::Ottla => "ottla",
            Kind::Kafka => "kafka",
        })
    }
}

/// A node's files and ports: `server.properties` and one log directory. It outlives the brokers started on it.
#[derive(Debug)]
pub struct Volume {
    dir: PathBuf,
    broker_port: Port,
    controller_port: Port,
    http_port: Port,
    /// JVM options, which Ottla gets as `KAFKA_OPTS`.
    java_options: Vec<String>,
    /// Command line options for Ottla.
    ottla_options: Vec<String>,
}

/// A running broker.
#[derive(Debug)]
pub struct Broker {
    kind: Kind,
    volume: Volume,
    process: Process,
}

impl Volume {
    /// An unformatted volume of a combined node, with settings for a single broker. `overrides` take precedence.
    pub fn new(context: &Context, overrides: &[(&str, &str)]) -> Result<Volume> {
        let volume = Volume {
            dir: context.scratch("volume")?,
            broker_port: Port::reserve()?,
            controller_port: Port::reserve()?,
            http_port: Port::reserve()?,
            java_options: Vec::new(),
            ottla_options: Vec::new(),
        };
        volume.configure(overrides)?;
        Ok(volume)
    }

    /// A volume formatted by `kind`.
    pub fn formatted(context: &Context, kind: Kind, overrides: &[(&str, &str)]) -> Result<Volume> {
        let volume = Volume::new(context, overrides)?;
        volume.format(context, kind)?.success("format")?;
        Ok(volume)
    }

    /// Rewrites `server.properties`.
    pub fn configure(&self, overrides: &[(&str, &str)]) -> Result<()> {
        let broker = self.broker_port.number();
        let controller = self.controller_port.number();
        let mut properties: BTreeMap<&str, String> = [
            ("process.roles", "broker,controller".to_owned()),
            ("node.id", "1".to_owned()),
            ("controller.quorum.bootstrap.servers", format!("127.0.0.1:{controller}")),
            ("listeners", format!("PLAINTEXT://127.0.0.1:{broker},CONTROLLER://127.0.0.1:{controller}")),
            ("advertised.listeners", format!("PLAINTEXT://127.0.0.1:{broker}")),
            ("controller.listener.names", "CONTROLLER".to_owned()),
            ("log.dirs", self.log_dir().display().to_string()),
            ("offsets.topic.replication.factor", "1".to_owned()),
            ("share.coordinator.state.topic.replication.factor", "1".to_owned()),
            ("share.coordinator.state.topic.min.isr", "1".to_owned()),
            ("transaction.state.log.replication.factor", "1".to_owned()),
            ("transaction.state.log.min.isr", "1".to_owned()),
            ("group.initial.rebalance.delay.ms", "0".to_owned()),
        ]
        .into();
        properties.extend(overrides.iter().map(|(key, value)| (*key, (*value).to_owned())));

        let text: String = properties.iter().map(|(key, value)| format!("{key}={value}\n")).collect();
        std::fs::write(self.properties(), text)?;
        Ok(())
    }

    /// Adds a command line option for Ottla.
    pub fn add_ottla_option(&mut self, option: &str) {
        self.ottla_options.push(option.to_owned());
    }

    /// Adds a JVM option, which Ottla gets in `KAFKA_OPTS`.
    pub fn add_java_option(&mut self, option: &str) {
        self.java_options.push(option.to_owned());
    }

    /// Deletes the volume now and not at the end of the run, to free the disk space of a large load.
    pub fn remove(self) -> Result<()> {
        std::fs::remove_dir_all(&self.dir).with_context(|| self.dir.display().to_string())
    }

    /// The path of `server.properties`.
    pub fn properties(&self) -> PathBuf {
        self.dir.join("server.properties")
    }

    /// The path of a test file beside the node's files.
    pub fn file(&self, name: &str) -> PathBuf {
        self.dir.join(name)
    }

    /// The node's log directory, unless `log.dirs` is overridden.
    pub fn log_dir(&self) -> PathBuf {
        self.dir.join("data")
    }

    /// A file or directory of one partition.
    pub fn partition(&self, topic: &str, partition: i32) -> PathBuf {
        self.log_dir().join(format!("{topic}-{partition}"))
    }

    pub fn address(&self) -> SocketAddr {
        (Ipv4Addr::LOCALHOST, self.broker_port.number()).into()
    }

    /// The address of its controller's listener.
    pub fn controller_address(&self) -> SocketAddr {
        (Ipv4Addr::LOCALHOST, self.controller_port.number()).into()
    }

    /// The address reserved for the HTTP endpoint, if a test configures one.
    pub fn http_address(&self) -> SocketAddr {
        (Ipv4Addr::LOCALHOST, self.http_port.number()).into()
    }

    /// Formats the log directory with `kind`'s tool and a fixed cluster id.
    pub fn format(&self, context: &Context, kind: Kind) -> Result<Output> {
        self.format_with(context, kind, &[])
    }

    /// [`Volume::format`] with more arguments.
    pub fn format_with(&self, context: &Context, kind: Kind, arguments: &[&str]) -> Result<Output> {
        self.format_as(context, kind, CLUSTER_ID, arguments)
    }

    /// [`Volume::format_with`] for the cluster `cluster_id`.
    pub fn format_as(
        &self,
        context: &Context,
        kind: Kind,
        cluster_id: &str,
        arguments: &[&str],
    ) -> Result<Output> {
        let mut command = match kind {
            Kind::Kafka => {
                let mut java = context.kafka()?.java(256);
                java.args(["-XX:TieredStopAtLevel=1", "kafka.tools.StorageTool", "format"]);
                java
            }
            Kind::Ottla => {
                let mut ottla = Command::new(context.cli()?);
                ottla.args(["storage", "format"]);
                ottla
            }
        };
        command.args(["--standalone", "-t", cluster_id, "-c"]).arg(self.properties()).args(arguments);
        command.args(["--release-version", Release::Oracle.name()]);
        process::run("storage format", &mut command, Duration::from_secs(60))
    }

    /// The command that starts a broker of `kind` here.
    pub fn command(&self, context: &Context, kind: Kind) -> Result<Command> {
        let mut command = match kind {
            Kind::Kafka => {
                let mut java = context.kafka()?.java(1024);
                // A test is too short for the second compiler to pay off. Benchmarks do not use this build.
                if context.build() == Build::Dev {
                    java.arg("-XX:TieredStopAtLevel=1");
                }
                java.args(context.kafka_options).args(&self.java_options).arg("kafka.Kafka");
                java
            }
            Kind::Ottla => Command::new(context.broker()?),
        };
        command.arg(self.properties());
        if kind == Kind::Ottla {
            command.args(&self.ottla_options).env("KAFKA_OPTS", self.java_options.join(" "));
        }
        Ok(command)
    }

    /// Starts a broker process with a new log file, without waiting for it.
    pub fn spawn(&self, context: &Context, kind: Kind) -> Result<Process> {
        let log = tempfile::Builder::new().prefix("log-").tempfile_in(&self.dir)?.keep()?.1;
        Process::spawn(&format!("{kind} broker"), &mut self.command(context, kind)?, &log)
    }

    /// Starts a broker without waiting until it is ready.
    pub fn launch(self, context: &Context, kind: Kind) -> Result<Broker> {
        Ok(Broker { kind, process: self.spawn(context, kind)?, volume: self })
    }

    /// Starts a broker and waits until it is ready.
    pub fn start(self, context: &Context, kind: Kind) -> Result<Broker> {
        let mut broker = self.launch(context, kind)?;
        broker.wait_ready()?;
        Ok(broker)
    }
}

impl Broker {
    /// Starts a broker of `kind` on a new volume that its own tool formatted.
    pub fn start(context: &Context, kind: Kind, overrides: &[(&str, &str)]) -> Result<Broker> {
        Volume::formatted(context, kind, overrides)?.start(context, kind)
    }

    pub fn kind(&self) -> Kind {
        self.kind
    }

    pub fn volume(&self) -> &Volume {
        &self.volume
    }

    /// Its process id.
    pub fn id(&self) -> u32 {
        self.process.id()
    }

    pub fn address(&self) -> SocketAddr {
        self.volume.address()
    }

    /// The bootstrap address, `host:port`.
    pub fn bootstrap(&self) -> String {
        self.address().to_string()
    }

    /// `host:port` of its controller's listener.
    pub fn controller(&self) -> String {
        self.volume.controller_address().to_string()
    }

    /// Opens a [`Probe`] connection.
    pub fn probe(&self) -> Result<Probe> {
        Probe::connect(self.address(), REQUEST_LIMIT)
    }

    pub fn memory(&self) -> Result<Memory> {
        usage::memory(self.id())
    }

    pub fn cpu(&self) -> Result<Cpu> {
        usage::cpu(self.id())
    }

    /// What it has logged so far.
    pub fn log(&self) -> Result<String> {
        read_log(self.process.log())
    }

    /// Creates a topic and waits until its partitions have leaders.
    pub fn create_topic(&self, name: &str, partitions: i32, configs: &[(&str, &str)]) -> Result<()> {
        let mut probe = self.probe()?;
        let error = probe.create_topic(name, partitions, configs)?;
        if error != 0 {
            bail!("creating topic {name} failed with error code {error}");
        }

        wait::until("the topic's leaders", REQUEST_LIMIT, || {
            let metadata = probe.metadata(Some(&[name]))?;
            let ready = metadata.topics.iter().any(|topic| {
                topic.name == name
                    && topic.error == 0
                    && topic.partitions.len() == partitions as usize
                    && topic.partitions.iter().all(|(_, error, leader)| *error == 0 && *leader >= 0)
            });
            Ok(ready.then_some(()))
        })
    }

    /// Fails with the tail of the log if the process has exited.
    pub fn alive(&mut self) -> Result<()> {
        match self.process.status()? {
            None => Ok(()),
            Some(status) => bail!("{} exited ({status}):\n{}", self.kind, process::tail(&self.log()?, 20)),
        }
    }

    /// Stops the broker with SIGTERM, and returns its volume, its exit status and the time it took to stop. Fails if it
    /// does not exit cleanly, or if it logged a line at WARN or above that contains none of the `expected` texts.
    pub fn stop(mut self, expected: &[&str]) -> Result<(Volume, ExitStatus, Duration)> {
        self.alive()?;
        let (status, took) = self.process.stop(STOP_LIMIT)?;
        let log = self.log()?;
        let unexpected = warnings(self.kind, &log, expected);
        if !unexpected.is_empty() {
            bail!("{} logged unexpected warnings or errors:\n{}", self.kind, unexpected.join("\n"));
        }

        // A JVM exits with 143 after SIGTERM.
        let clean = status.success() || (self.kind == Kind::Kafka && status.code() == Some(143));
        if !clean {
            bail!("{} exited with {status} after SIGTERM:\n{}", self.kind, process::tail(&log, 20));
        }
        Ok((self.volume, status, took))
    }

    /// Kills the broker with SIGKILL and returns its volume.
    pub fn kill(mut self) -> Result<Volume> {
        self.process.kill()?;
        Ok(self.volume)
    }

    fn wait_ready(&mut self) -> Result<()> {
        wait::until("the broker to become ready", START_LIMIT, || {
            self.alive()?;
            Ok(ready(self.volume.address()).then_some(()))
        })
        .with_context(|| process::tail(&self.log().unwrap_or_default(), 20))
    }
}

/// Whether the Metadata response of the broker at `address` lists a broker, which it does once it is registered.
pub fn ready(address: SocketAddr) -> bool {
    Probe::connect(address, Duration::from_secs(5))
        .and_then(|mut probe| probe.metadata(Some(&[])))
        .is_ok_and(|metadata| !metadata.brokers.is_empty())
}

/// The log lines at WARN or above that contain none of the `expected` texts. Apache Kafka is the reference, so its log is
/// not checked.
fn warnings<'a>(kind: Kind, log: &'a str, expected: &[&str]) -> Vec<&'a str> {
    if kind == Kind::Kafka {
        return Vec::new();
    }

    // The file also has the audit log, whose events have no level but can name one.
    log.lines()
        .filter(|line| !crate::harness::broker::audit::is_event(line))
        .filter(|line| {
            ["WARN", "ERROR", "panicked"].iter().any(|level| line.contains(level))
                && !expected.iter().any(|text| line.contains(text))
        })
        .collect()
}

fn read_log(path: &Path) -> Result<String> {
    Ok(String::from_utf8_lossy(&std::fs::read(path)?).into_owned())
}
