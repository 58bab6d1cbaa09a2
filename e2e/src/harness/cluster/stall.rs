//! Stalled disks: `strace` holds a node's writes to some partitions, and no other system call.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result};
use client::CreateTopic;
use model::NodeId;

use super::member::Member;
use super::nodes::{COUNT, Cluster};
use crate::harness::clients::batch;
use crate::harness::clients::probe::Probe;
use crate::harness::context::Context;
use crate::harness::process::Process;
use crate::harness::toolchains::require;
use crate::harness::wait;

/// The calls with which Ottla and Apache Kafka write.
const WRITES: &str = "pwritev,pwrite64,write,writev";
const LIMIT: Duration = Duration::from_secs(60);

/// Holds writes until it is released.
pub struct Stall(Process);

impl Stall {
    /// Holds each write of `member` to the first segment of these partition directories for `duration`.
    pub fn begin(context: &Context, member: &Member, dirs: &[PathBuf], duration: Duration) -> Result<Stall> {
        require::on_path("strace", "strace")?;
        let mut strace = member.host.command("strace");
        let log = context.scratch("strace")?.join("log");
        strace.args([
            "-f",
            "-o",
            "/dev/null",
            "-p",
            &member.id()?.to_string(),
            "-e",
            &format!("trace={WRITES}"),
        ]);
        strace.args(["-e", &format!("inject={WRITES}:delay_enter={}ms", duration.as_millis())]);
        for dir in dirs {
            strace.arg("-P").arg(dir.join("00000000000000000000.log"));
        }

        let stall = Stall(Process::spawn("strace", &mut strace, &log)?);
        let attached = || Ok(std::fs::read_to_string(&log)?.contains(" attached").then_some(()));
        wait::until("strace to attach", LIMIT, attached)
            .with_context(|| std::fs::read_to_string(&log).unwrap_or_default())?;
        Ok(stall)
    }

    /// Lets the held writes go on.
    pub fn release(mut self) -> Result<()> {
        self.0.kill().map(drop)
    }
}

impl Cluster {
    /// Creates a topic that node 1 leads and all nodes replicate, and writes a record to each partition.
    pub fn create_led_by_first(&self, name: &str, partition_count: i32) -> Result<()> {
        let topic = CreateTopic {
            name: name.to_owned(),
            assignments: vec![(1..=COUNT).map(|id| NodeId(id.into())).collect(); partition_count as usize],
            ..CreateTopic::default()
        };
        self.with_client(|client| async move {
            client
                .create_topics(&[topic], false)
                .await
                .into_iter()
                .try_for_each(|(_, created)| Ok(created.map(drop)?))
        })?;

        let mut probe = self.probe_first()?;
        let record = batch::batch(0, &[b"first"]);
        (0..partition_count).try_for_each(|partition| {
            wait::until("the first record", LIMIT, || Ok(probe.produce(name, partition, &record).ok()))
                .map(drop)
        })
    }

    /// A connection to node 1.
    pub fn probe_first(&self) -> Result<Probe> {
        self.probe_node(1)
    }

    pub fn probe_node(&self, number: u8) -> Result<Probe> {
        let address = SocketAddr::from((self.members[usize::from(number) - 1].host.address(), 9092));
        self.network.inside(|| Probe::connect(address, LIMIT))
    }
}
