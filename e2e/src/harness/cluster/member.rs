//! A node of a cluster: its files on a host's disk, and the broker that runs there.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;

use super::host::Host;
use super::nodes::{Plan, Voters};
use crate::harness::broker::kafka::Release;
use crate::harness::broker::{CLUSTER_ID, Kind, certificates};
use crate::harness::context::Context;
use crate::harness::process::{self, Process};

const LIMIT: Duration = Duration::from_secs(180);
/// Apache Kafka's nodes take minutes to stop with ten thousand partitions.
const STOP_LIMIT: Duration = Duration::from_secs(300);

/// With TLS between the nodes, each also has a TLS listener for clients.
pub const TLS_CLIENT_PORT: u16 = 9095;

/// A node's initial directory id. Any ids work, as long as all nodes are formatted with the same list.
pub fn directory_id(node: u8) -> String {
    format!("b3R{node}bGEtZTJlLWRpci0wMQ")
}

/// One node of a cluster, running or not.
pub struct Member {
    pub host: Host,
    pub kind: Kind,
    release: Release,
    dir: PathBuf,
    process: Option<Process>,
}

impl Member {
    /// Formats a node on `host` for a quorum of hosts 1 to `count`, without starting it. `certificates` is used only if
    /// the plan enables TLS between the nodes.
    pub fn new(
        context: &Context,
        host: Host,
        count: u8,
        plan: &Plan<'_>,
        release: Release,
        certificates: &Path,
    ) -> Result<Member> {
        let Plan { kind, settings, voters, has_node_tls, .. } = *plan;
        let member = Member { dir: context.scratch("member")?, host, kind, release, process: None };
        let id = member.host.number;
        let address = member.host.address();
        let all = |voter: fn(u8) -> String| (1..=count).map(voter).collect::<Vec<_>>().join(",");
        let quorum = match voters {
            Voters::Dynamic => {
                format!("controller.quorum.bootstrap.servers={}", all(|id| format!("10.0.0.{id}:9093")))
            }
            Voters::Static => {
                format!("controller.quorum.voters={}", all(|id| format!("{id}@10.0.0.{id}:9093")))
            }
        };

        let mut replication_listener = String::new();
        let mut tls_settings = String::new();
        if has_node_tls {
            replication_listener =
                format!(",REPLICATION://{address}:9094,CLIENTS://{address}:{TLS_CLIENT_PORT}");
            tls_settings =
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,REPLICATION:SSL,CONTROLLER:SSL,CLIENTS:SSL\n\
                     inter.broker.listener.name=REPLICATION\n"
                    .to_owned();
            for (key, value) in ["replication", "controller", "clients"]
                .iter()
                .flat_map(|name| certificates::settings(name, certificates))
                .filter(|(key, _)| key != "listener.name.clients.ssl.client.auth")
            {
                tls_settings += &format!("{key}={value}\n");
            }
        }

        let text = format!(
            "process.roles=broker,controller\nnode.id={id}\n{tls_settings}\
             listeners=PLAINTEXT://{address}:9092,CONTROLLER://{address}:9093{replication_listener}\n\
             advertised.listeners=PLAINTEXT://{address}:9092,CONTROLLER://{address}:9093{replication_listener}\n\
             controller.listener.names=CONTROLLER\n{quorum}\nlog.dirs={}\n{settings}",
            member.host.disk().join("data").display(),
        );
        std::fs::write(member.properties(), text.replace("{id}", &id.to_string()))?;

        match voters {
            Voters::Dynamic => {
                let first = all(|id| format!("{id}@10.0.0.{id}:9093:{}", directory_id(id)));
                member.format(context, &["--initial-controllers", &first])?;
            }
            Voters::Static => member.format(context, &[])?,
        }
        Ok(member)
    }

    fn format(&self, context: &Context, quorum: &[&str]) -> Result<()> {
        let mut format = match self.kind {
            Kind::Ottla => self.host.command(context.cli()?),
            Kind::Kafka => self.java(context, 256)?,
        };
        match self.kind {
            Kind::Ottla => format.args(["storage", "format"]),
            Kind::Kafka => format.args(["kafka.tools.StorageTool", "format"]),
        };
        format.args(["-t", CLUSTER_ID, "-c"]).arg(self.properties()).args(quorum);
        format.args(["--release-version", self.release.name()]);
        process::run("storage format", &mut format, LIMIT)?.success("storage format").map(drop)
    }

    /// Gives the stopped node an empty disk, and configures it to join the quorum automatically.
    pub fn replace_disk(&self, context: &Context) -> Result<()> {
        std::fs::remove_dir_all(self.host.disk_from_outside().join("data"))?;
        let mut text = std::fs::read_to_string(self.properties())?;
        text.push_str("\ncontroller.quorum.auto.join.enable=true\n");
        std::fs::write(self.properties(), text)?;
        self.format(context, &["--no-initial-controllers"])
    }

    /// Runs Kafka's `MetadataQuorumCommand` on the node's host, with its configuration.
    pub fn change_quorum(&self, context: &Context, bootstrap: &str, arguments: &[&str]) -> Result<()> {
        let mut tool = self.java(context, 256)?;
        tool.args(["org.apache.kafka.tools.MetadataQuorumCommand", "--bootstrap-server", bootstrap]);
        tool.arg("--command-config").arg(self.properties()).args(arguments);
        process::run("MetadataQuorumCommand", &mut tool, LIMIT)?.success("MetadataQuorumCommand").map(drop)
    }

    fn java(&self, context: &Context, heap_mib: u32) -> Result<Command> {
        let java = self.release.java(context, heap_mib)?;
        let mut command = self.host.command(java.get_program());
        command.args(java.get_args());
        Ok(command)
    }

    fn properties(&self) -> PathBuf {
        self.dir.join("server.properties")
    }

    /// Starts the broker without waiting for it.
    pub fn start(&mut self, context: &Context) -> Result<()> {
        let mut command = match self.kind {
            Kind::Ottla => self.host.command(context.broker()?),
            Kind::Kafka => self.java(context, 1024)?,
        };
        if self.kind == Kind::Kafka {
            command.args(context.kafka_options).arg("kafka.Kafka");
        }
        command.arg(self.properties());
        let name = format!("{} {}", self.kind, self.host.number);
        self.process = Some(Process::spawn(&name, &mut command, &self.dir.join("log"))?);
        Ok(())
    }

    fn process(&mut self) -> Result<&mut Process> {
        self.process.as_mut().with_context(|| format!("node {} is not running", self.host.number))
    }

    /// The id of its process.
    pub fn id(&self) -> Result<u32> {
        let process = self.process.as_ref();
        Ok(process.with_context(|| format!("node {} is not running", self.host.number))?.id())
    }

    /// Kills the broker with SIGKILL.
    pub fn kill(&mut self) -> Result<()> {
        self.process()?.kill()?;
        self.process = None;
        Ok(())
    }

    /// Stops the broker with SIGTERM and returns how long the graceful shutdown took.
    pub fn stop(&mut self) -> Result<Duration> {
        let (status, took) = self.process()?.stop(STOP_LIMIT)?;
        self.process = None;
        ensure!(
            status.success() || status.code() == Some(143),
            "node {} exited with {status}",
            self.host.number
        );
        Ok(took)
    }

    pub fn signal(&mut self, signal: Signal) -> Result<()> {
        self.process()?.signal(signal)
    }

    /// Fails if the broker has exited unexpectedly.
    pub fn alive(&mut self) -> Result<()> {
        let number = self.host.number;
        let log = self.log()?;
        if let Some(process) = &mut self.process
            && let Some(status) = process.status()?
        {
            anyhow::bail!("node {number} exited ({status}):\n{}", process::tail(&log, 20));
        }
        Ok(())
    }

    /// The log of all broker processes that ran on this node.
    pub fn log(&self) -> Result<String> {
        Ok(String::from_utf8_lossy(&std::fs::read(self.dir.join("log")).unwrap_or_default()).into_owned())
    }

    /// The number of metadata snapshots on its disk.
    pub fn snapshot_count(&self) -> Result<usize> {
        let dir = self.host.disk_from_outside().join("data/__cluster_metadata-0");
        let names =
            std::fs::read_dir(dir)?.map(|entry| Ok(entry?.file_name())).collect::<Result<Vec<_>>>()?;
        Ok(names.iter().filter(|name| name.to_string_lossy().ends_with(".checkpoint")).count())
    }

    /// The concatenated segments of a partition. Ottla has no files for an empty partition.
    pub fn partition_log(&self, topic: &str, partition: i32) -> Result<Vec<u8>> {
        let dir = self.host.disk_from_outside().join(format!("data/{topic}-{partition}"));
        if !dir.try_exists()? {
            return Ok(Vec::new());
        }

        let mut segments = Vec::new();
        for entry in std::fs::read_dir(&dir).with_context(|| dir.display().to_string())? {
            let path = entry?.path();
            if path.extension().is_some_and(|extension| extension == "log") {
                segments.push(path);
            }
        }

        segments.sort();
        let mut all = Vec::new();
        for segment in segments {
            all.extend(std::fs::read(segment)?);
        }
        Ok(all)
    }
}
