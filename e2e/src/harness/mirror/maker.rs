//! Apache Kafka's MirrorMaker 2 in dedicated mode.

use anyhow::{Result, ensure};

use crate::harness::broker::kafka::Kafka;
use crate::harness::context::Context;
use crate::harness::process::{self, Process};
use crate::harness::wait::LIMIT;

/// What clusters of one broker need. Only the flow from the source runs.
const SETTINGS: &str = "replication.factor=1
checkpoints.topic.replication.factor=1
heartbeats.topic.replication.factor=1
offset-syncs.topic.replication.factor=1
offset.storage.replication.factor=1
status.storage.replication.factor=1
config.storage.replication.factor=1
sync.topic.acls.enabled=false
scheduled.rebalance.max.delay.ms=0
plugin.discovery=service_load
";

/// The jars of MirrorMaker 2 and Kafka's clients.
pub fn jars(context: &Context) -> Result<Kafka> {
    Kafka::fetch("mirror-maker-jars", &context.root().join("e2e/programs/mirror/pom.xml"))
}

/// A running MirrorMaker 2.
pub struct MirrorMaker {
    pub process: Process,
}

impl MirrorMaker {
    /// Copies the topics that match `topics` from the cluster `alias` to the cluster `b`. `more` is lines of properties.
    pub fn start(
        context: &Context,
        alias: &str,
        (source, target): (&str, &str),
        topics: &str,
        more: &str,
    ) -> Result<MirrorMaker> {
        let dir = context.scratch("mirror-maker")?;
        let file = dir.join("mm2.properties");
        let flow = format!(
            "clusters={alias},b\n{alias}.bootstrap.servers={source}\nb.bootstrap.servers={target}\n\
             {alias}->b.enabled=true\n{alias}->b.topics={topics}\nb->{alias}.emit.heartbeats.enabled=false\n"
        );
        std::fs::write(&file, [&flow, SETTINGS, more].concat())?;
        // The heap limit is that of `connect-mirror-maker.sh`.
        let mut java = jars(context)?.java(2048);
        java.arg("org.apache.kafka.connect.mirror.MirrorMaker").arg(file);
        Ok(MirrorMaker { process: Process::spawn("MirrorMaker 2", &mut java, &dir.join("log"))? })
    }

    /// Adds the end of its log to an error.
    pub fn explain<T>(&self, result: Result<T>) -> Result<T> {
        result.map_err(|error| {
            let log = std::fs::read_to_string(self.process.log()).unwrap_or_default();
            anyhow::anyhow!("{error:#}\nMirrorMaker 2 logged:\n{}", process::tail(&log, 20))
        })
    }

    /// Stops it with SIGTERM, at which it stores its progress.
    pub fn stop(mut self) -> Result<()> {
        let (status, _) = self.process.stop(LIMIT)?;
        ensure!(status.code() == Some(143), "MirrorMaker 2 exited with {status} after SIGTERM");
        Ok(())
    }
}
