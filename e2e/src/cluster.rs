//! Three real nodes on hosts of their own, under every fault that a network, a disk and a supervisor have for them, while
//! clients nobody here wrote work all the time. Nothing that was acknowledged may be lost, changed, repeated or out of
//! order, and after each fault everything is in sync again.

mod faults;
pub mod host;
pub mod member;
pub mod nodes;
pub mod workload;

use std::time::Instant;

use anyhow::{Result, ensure};

use crate::broker::Kind;
use crate::context::Context;
use crate::process;
use crate::tally::{Checks, Tally};
use faults::{FAULTS, Fault, KILLED_LEADER, QUORUM_CHANGES, replacements};
use nodes::{Cluster, Plan, Voters};
use workload::{Acknowledged, PARTITION_COUNT, TOPIC, Workload};

/// Of each host.
pub const DISK_BYTES: u64 = 1 << 30;

/// What `ottla up` and the operator write for clusters of several nodes.
pub const SETTINGS: &str = "default.replication.factor=3\nmin.insync.replicas=2\noffsets.topic.replication.factor=3\n\
                        broker.heartbeat.interval.ms=500\nbroker.session.timeout.ms=2000\n\
                        controller.quorum.election.timeout.ms=500\ncontroller.quorum.election.backoff.max.ms=500\n\
                        controller.quorum.fetch.timeout.ms=1000\n";

/// The stage.
pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let (recorded, configured) = (Voters::Recorded, Voters::Configured);
    for (what, kind, voters, is_guarded, faults) in [
        ("three nodes", Kind::Ottla, recorded, true, FAULTS.to_vec()),
        ("controllers whose votes come and go", Kind::Ottla, recorded, false, QUORUM_CHANGES.to_vec()),
        (
            "Apache Kafka's nodes, replaced one by one",
            Kind::Kafka,
            configured,
            true,
            replacements(context.full()),
        ),
    ] {
        println!("  {what}:");
        checks.add(withstand(context, kind, voters, is_guarded, &faults)?);
    }
    Ok(checks.tally())
}

/// The stage `failover`: one fault only.
pub fn failover(context: &Context) -> Result<Tally> {
    withstand(context, Kind::Ottla, Voters::Recorded, true, &[KILLED_LEADER])
}

/// Lets a cluster work under faults, and judges what its clients were told and what is on its disks.
fn withstand(
    context: &Context,
    kind: Kind,
    voters: Voters,
    is_guarded: bool,
    faults: &[(&str, Fault)],
) -> Result<Tally> {
    let mut checks = Checks::new();
    // A snapshot of the metadata every few changes.
    let settings = format!("{SETTINGS}metadata.log.max.record.bytes.between.snapshots=2000\n");
    let plan = Plan { kind, settings: &settings, voters, is_guarded, disk_bytes: DISK_BYTES };
    let mut cluster = Cluster::start(context, &plan)?;
    cluster.create_topic(TOPIC, PARTITION_COUNT)?;
    let workload = Workload::start(context, &cluster.network, &cluster.bootstrap())?;
    workload.wait_for_progress()?;
    for (what, fault) in faults {
        let (started, since) = (Instant::now(), now_ms()?);
        let outcome = fault(&mut cluster, context)
            .and_then(|()| cluster.wait_until_in_sync())
            .and_then(|()| workload.wait_for_progress());
        let (took, gap) = (started.elapsed(), workload.acknowledged()?.longest_gap(since));
        println!(
            "  {what}: {:.1} s, the longest without an acknowledgement {:.1} s",
            took.as_secs_f64(),
            gap.as_secs_f64()
        );
        if !checks.check(what, outcome) {
            for member in &cluster.members {
                println!("  log of node {}:\n{}", member.host.number, process::tail(&member.log()?, 30));
            }
            return Ok(checks.tally());
        }
    }
    let (read, acknowledged) = match workload.finish() {
        Ok(acknowledged) => (Ok(()), acknowledged),
        Err(error) => (Err(error), Acknowledged::default()),
    };
    if !checks.check("the consumer has read everything", read) {
        return Ok(checks.tally());
    }
    println!("  {} records were acknowledged", acknowledged.count());
    cluster.wait_until_in_sync()?;
    for member in &mut cluster.members {
        match member.kind {
            Kind::Ottla => member.stop().map(drop)?,
            // It would wait for minutes for a quorum that has stopped.
            Kind::Kafka => member.kill()?,
        }
    }
    for partition in 0..PARTITION_COUNT {
        let logs = cluster.members.iter().map(|member| member.partition_log(TOPIC, partition));
        let logs = logs.collect::<Result<Vec<_>>>()?;
        checks.that(
            format_args!("partition {partition} is the same on all nodes"),
            logs.iter().all(|log| *log == logs[0]),
            format_args!("{:?} bytes", logs.iter().map(Vec::len).collect::<Vec<_>>()),
        );
        let name = format!("partition {partition} has everything once and in order");
        checks.check(name, workload::check_log(&acknowledged, partition, &logs[0]));
    }
    Ok(checks.tally())
}

/// Milliseconds since 1970.
pub fn now_ms() -> Result<i64> {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH)?;
    ensure!(now.as_millis() > 0, "no clock");
    Ok(i64::try_from(now.as_millis())?)
}
