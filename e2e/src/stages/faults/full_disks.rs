//! The stage `full-disks`: brokers whose disks fill up, and their recovery. An idempotent librdkafka producer writes
//! throughout, and must get no error, no new epoch and no duplicate.

use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use client::{AlterConfig, AlterConfigOp, ConfigResource, CreateTopic, ElectionType};
use model::NodeId;

use crate::harness::broker::Kind;
use crate::harness::clients::http;
use crate::harness::cluster::SETTINGS;
use crate::harness::cluster::member::Member;
use crate::harness::cluster::nodes::{Cluster, Plan, Voters};
use crate::harness::compat::kafka_python;
use crate::harness::context::Context;
use crate::harness::process::{self, Process};
use crate::harness::tally::{Checks, Tally};
use crate::harness::{timing, wait};

const DISK_BYTES: u64 = 64 << 20;
const HTTP_PORT: u16 = 9404;
/// The topic of the idempotent producer, and the one that fills the disks.
const TOPIC: &str = "orders";
const HOG: &str = "hog";
/// Shorter than `log.retention.check.interval.ms`, which a full broker must not wait for.
const LIMIT: Duration = Duration::from_secs(180);
const TARGET: Duration = Duration::from_secs(10);

type Step = fn(&mut LoadedCluster<'_>) -> Result<()>;

/// Each step continues from the state that the previous one left.
const STEPS: &[(&str, Step)] = &[
    ("a full broker hands over its leaderships and leaves the ISR", |loaded| {
        loaded.fill_with(&[&[1]])?;
        loaded.wait_until_full(&[1])?;
        loaded.wait_until_outside(1)?;
        loaded.wait_for_progress()
    }),
    ("a preferred election does not hand them back", |loaded| {
        loaded.cluster.with_client(|client| async move {
            for (partition, elected) in client.elect_leaders(ElectionType::Preferred, None).await? {
                ensure!(partition.partition.0 % 3 != 0 || elected.is_err(), "{partition} went to node 1");
            }
            Ok(())
        })?;
        ensure!(!loaded.cluster.leaders(TOPIC)?.contains(&1), "node 1 leads again");
        Ok(())
    }),
    ("the full broker restarts", |loaded| {
        loaded.restart(&[1])?;
        loaded.wait_until_full(&[1])
    }),
    ("deleting the topic frees it", |loaded| {
        loaded.delete_hog()?;
        loaded.wait_for_recovery("a deleted topic frees a full disk")
    }),
    ("all brokers are full, and restart", |loaded| {
        loaded.fill_with(&[&[1, 2, 3], &[2, 3, 1], &[3, 1, 2]])?;
        loaded.wait_until_full(&[1, 2, 3])?;
        loaded.restart(&[1, 2, 3])?;
        loaded.wait_until_full(&[1, 2, 3])
    }),
    ("a lower retention frees them", |loaded| {
        loaded.cluster.with_client(|client| async move {
            let name = "retention.ms".to_owned();
            let value = Some("1000".to_owned());
            let changes = vec![AlterConfig { name, op: AlterConfigOp::Set, value }];
            let configs = [(ConfigResource::topic(HOG), changes)].into();
            Ok(client.incremental_alter_configs(&configs, false).await.remove(0).1?)
        })?;
        loaded.wait_for_recovery("a lower retention frees three full disks")?;
        loaded.delete_hog()
    }),
    ("a broker whose disk another program fills hands over, restarts and recovers", |loaded| {
        loaded.cluster.member(2).host.fill_disk()?;
        loaded.wait_until_full(&[2])?;
        loaded.wait_until_outside(2)?;
        loaded.restart(&[2])?;
        loaded.wait_until_full(&[2])?;
        loaded.wait_for_progress()?;
        loaded.cluster.member(2).host.clear_disk()?;
        loaded.wait_for_recovery("a broker notices free space")
    }),
    ("the idempotent producer has written each record once, in one epoch", |loaded| {
        std::fs::write(loaded.dir.join("stop"), "")?;
        let status = loaded.writer.wait(2 * LIMIT)?;
        let output = process::tail(&std::fs::read_to_string(loaded.writer.log())?, 20);
        ensure!(status.success(), "{output}");
        println!("  {output}");
        Ok(())
    }),
];

pub fn run(context: &Context) -> Result<Tally> {
    let settings = format!("{SETTINGS}ottla.http.listener=0.0.0.0:{HTTP_PORT}\n");
    let kind = Kind::Ottla;
    let voters = Voters::Dynamic;
    let plan = Plan { kind, settings: &settings, voters, has_node_tls: false, disk_bytes: DISK_BYTES };
    let cluster = Cluster::start(context, &plan)?;
    let rotations: [&[i32]; 3] = [&[1, 2, 3], &[2, 3, 1], &[3, 1, 2]];
    create(&cluster, TOPIC, &rotations.repeat(2))?;

    let dir = context.scratch("writer")?;
    let mut command = client_script(context, &cluster)?;
    let writer = Process::spawn("writer", command.args(["write", TOPIC]).arg(&dir), &dir.join("log"))?;
    let mut loaded = LoadedCluster { context, cluster, writer, dir };
    loaded.wait_for_progress()?;

    let mut checks = Checks::new();
    for (what, step) in STEPS {
        if !checks.check(what, step(&mut loaded)) {
            for member in &loaded.cluster.members {
                println!("  log of node {}:\n{}", member.host.number, process::tail(&member.log()?, 30));
            }
            break;
        }
    }
    Ok(checks.tally())
}

/// A cluster with an idempotent producer that keeps writing to it.
struct LoadedCluster<'a> {
    context: &'a Context,
    cluster: Cluster,
    writer: Process,
    /// The writer's files.
    dir: PathBuf,
}

/// The librdkafka clients, in the cluster's network.
fn client_script(context: &Context, cluster: &Cluster) -> Result<Command> {
    let mut command = cluster.network.command(kafka_python::interpreter(context)?.get_program());
    command.arg(context.root().join("e2e/compat/clients/full_disks.py")).arg(cluster.bootstrap());
    Ok(command)
}

fn create(cluster: &Cluster, name: &str, assignments: &[&[i32]]) -> Result<()> {
    let assignments = assignments.iter().map(|ids| ids.iter().copied().map(NodeId).collect()).collect();
    let topic = CreateTopic { name: name.to_owned(), assignments, ..CreateTopic::default() };
    cluster.with_client(|client| async move {
        client.create_topics(&[topic], false).await.remove(0).1?;
        Ok(())
    })
}

impl LoadedCluster<'_> {
    fn fill_with(&self, assignments: &[&[i32]]) -> Result<()> {
        create(&self.cluster, HOG, assignments)?;
        let mut command = client_script(self.context, &self.cluster)?;
        process::run("fill", command.args(["fill", HOG]), LIMIT)?.success("fill").map(drop)
    }

    fn delete_hog(&self) -> Result<()> {
        self.cluster.with_client(|client| async move {
            client.delete_topics(&[HOG.to_owned()]).await.remove(0).1?;
            Ok(())
        })
    }

    /// Kills these nodes and starts them again.
    fn restart(&mut self, numbers: &[u8]) -> Result<()> {
        numbers.iter().try_for_each(|number| self.cluster.member(*number).kill())?;
        numbers.iter().try_for_each(|number| self.cluster.member(*number).start(self.context))
    }

    /// Waits until the metrics of all nodes say that exactly these are full. A starting node has no such metric.
    fn wait_until_full(&mut self, numbers: &[u8]) -> Result<()> {
        wait::until_slowly(&format!("exactly the nodes {numbers:?} to be full"), LIMIT, || {
            self.cluster.members.iter_mut().try_for_each(Member::alive)?;
            let is_as_expected = |member: &Member| {
                let address = (member.host.address(), HTTP_PORT).into();
                let page = self.cluster.network.inside(|| http::get(address, "/metrics")).unwrap_or_default();
                let value = if numbers.contains(&member.host.number) { " 1" } else { " 0" };
                page.lines().any(|line| line.starts_with("ottla_log_dir_full{") && line.ends_with(value))
            };
            Ok(self.cluster.members.iter().all(is_as_expected).then_some(()))
        })
    }

    /// Waits until a running node has left the ISR of all partitions of [`TOPIC`].
    fn wait_until_outside(&self, node: i32) -> Result<()> {
        let started = Instant::now();
        wait::until_slowly(&format!("node {node} to leave the ISRs"), LIMIT, || {
            self.cluster.with_client(|client| async move {
                let topic = client.topic(TOPIC).await?;
                Ok(topic.partitions.iter().all(|one| !one.isr.contains(&NodeId(node))).then_some(()))
            })
        })?;
        timing::record("a full broker hands over", started.elapsed(), TARGET);
        Ok(())
    }

    fn wait_for_recovery(&mut self, what: &str) -> Result<()> {
        let started = Instant::now();
        self.wait_until_full(&[])?;
        timing::record(what, started.elapsed(), TARGET);
        self.cluster.wait_until_in_sync()?;
        self.wait_for_progress()
    }

    /// Waits until the writer has sent more records, and all partitions acknowledge them.
    fn wait_for_progress(&mut self) -> Result<()> {
        let mut sent_before = None;
        wait::until("the producer's records to be acknowledged", LIMIT, || {
            let log = || std::fs::read_to_string(self.dir.join("log")).unwrap_or_default();
            ensure!(self.writer.status()?.is_none(), "the producer has exited: {}", log());
            let Ok(text) = std::fs::read_to_string(self.dir.join("acknowledged")) else { return Ok(None) };
            let (acknowledged, sent) = text.split_once(' ').context("two numbers")?;
            let acknowledged: u64 = acknowledged.parse()?;
            let sent: u64 = sent.parse()?;
            // A partition that takes no writes would leave a sixth of the records unacknowledged.
            let new_count = sent - *sent_before.get_or_insert(sent);
            Ok((new_count >= 200 && sent - acknowledged < new_count / 12).then_some(()))
        })
    }
}
