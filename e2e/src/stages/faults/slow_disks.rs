//! The stage `slow-disks`: writes that stall delay only their own partitions, and cause no election or fencing.
//!
//! The writes are held until the other work is done, so nothing depends on the machine's speed. Benchmark `stalled-write`
//! measures the delay.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};

use crate::harness::broker::Kind;
use crate::harness::clients::batch;
use crate::harness::cluster::SETTINGS;
use crate::harness::cluster::nodes::{Cluster, Plan, Voters};
use crate::harness::cluster::stall::Stall;
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};

const TOPIC: &str = "orders";
/// Each of a node's two log directories has more partitions than it has blocking threads.
const PARTITION_COUNT: i32 = 24;
/// Longer than a broker session and a quorum's fetch timeout.
const STALL_MIN: Duration = Duration::from_secs(3);
/// More than the worker threads of a node.
const WAITING_CLIENT_COUNT: usize = 20;

pub fn run(context: &Context) -> Result<Tally> {
    let dirs = context.scratch("log-dirs")?;
    let settings = format!(
        "{SETTINGS}log.dirs={0}/{{id}}/a,{0}/{{id}}/b\nreplica.lag.time.max.ms=120000\n",
        dirs.display()
    );
    let plan = Plan {
        kind: Kind::Ottla,
        settings: &settings,
        voters: Voters::Dynamic,
        has_node_tls: false,
        disk_bytes: 64 << 20,
    };

    let mut cluster = Cluster::start(context, &plan)?;
    cluster.create_led_by_first(TOPIC, PARTITION_COUNT)?;
    let mut checks = Checks::new();
    for (node, role) in [(1, "the leader"), (2, "a follower")] {
        let dir_of = |partition| (partition, dirs.join(format!("{node}/a/{TOPIC}-{partition}")));
        let in_first: Vec<_> = (0..PARTITION_COUNT).map(dir_of).filter(|(_, dir)| dir.exists()).collect();
        ensure!(in_first.len() > 8, "the first directory of node {node} has only {in_first:?}");
        for (stalled, what) in [(&in_first[..1], "a write"), (&in_first[..], "a log directory")] {
            let name = format!("while {what} of {role} is stalled, other partitions and the quorum go on");
            checks.check(name, while_stalled(context, &mut cluster, node, stalled));
        }
    }
    Ok(checks.tally())
}

fn while_stalled(
    context: &Context,
    cluster: &mut Cluster,
    node: u8,
    stalled: &[(i32, PathBuf)],
) -> Result<()> {
    let before = epochs(cluster)?;
    let record = batch::batch(0, &[b"record"]);
    let dirs: Vec<PathBuf> = stalled.iter().map(|(_, dir)| dir.clone()).collect();
    let stall = Stall::begin(context, cluster.member(node), &dirs, Duration::from_secs(600))?;
    let mut waiting = Vec::new();
    for (partition, _) in stalled.iter().cycle().take(WAITING_CLIENT_COUNT) {
        let mut probe = cluster.probe_first()?;
        let record = record.clone();
        let partition = *partition;
        waiting.push(std::thread::spawn(move || probe.produce(TOPIC, partition, &record)));
    }

    let mut probe = cluster.probe_first()?;
    let began = Instant::now();
    while began.elapsed() < STALL_MIN {
        for partition in (0..PARTITION_COUNT).filter(|index| stalled.iter().all(|(it, _)| it != index)) {
            let offset =
                probe.produce(TOPIC, partition, &record).with_context(|| format!("partition {partition}"))?;
            ensure!(
                !probe.fetch(TOPIC, partition, offset, 1024)?.records.is_empty(),
                "no record at offset {offset}"
            );
        }
        let fetched = probe.fetch(TOPIC, stalled[0].0, 0, 1024)?;
        ensure!(
            fetched.error == 0 && fetched.high_watermark > 0,
            "a fetch of a stalled partition got {fetched:?}"
        );
    }

    // Otherwise the new partition may be placed in the stalled directory.
    if stalled.len() == 1 {
        cluster.create_led_by_first(&format!("created-{node}"), 1)?;
    }

    ensure!(
        waiting.iter().all(|client| !client.is_finished()),
        "a write to a stalled partition was not held"
    );

    stall.release()?;
    for client in waiting {
        client.join().ok().context("a client panicked")?.context("a write to a stalled partition")?;
    }

    let after = epochs(cluster)?;
    ensure!(
        before == after,
        "the epochs of the quorum and the partitions were {before:?}, and are {after:?}"
    );

    for member in &cluster.members {
        ensure!(!member.log()?.contains("fenced"), "a broker was fenced: {}", member.log()?);
    }
    Ok(())
}

/// The epoch of the quorum, and the leader epochs of the partitions.
fn epochs(cluster: &Cluster) -> Result<Vec<i32>> {
    cluster.with_client(|client| async move {
        let quorum = client.describe_quorum().await?;
        let topic = client.topic(TOPIC).await?;
        Ok([quorum.leader_epoch.0]
            .into_iter()
            .chain(topic.partitions.iter().map(|it| it.leader_epoch.0))
            .collect())
    })
}
