//! Runs a workload on a cluster under faults, and checks that no acknowledged record is lost.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};

use crate::harness::broker::Kind;
use crate::harness::cluster::nodes::{Cluster, Plan, Voters};
use crate::harness::cluster::workload::{self, Acknowledged, PARTITION_COUNT, TOPIC, Workload};
use crate::harness::cluster::{DISK_BYTES, SETTINGS, now_ms};
use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::tally::{Checks, Tally};

/// The duration of a temporary fault: longer than any session timeout.
pub const FAULT_TIME: Duration = Duration::from_secs(6);

/// Injects a fault, and returns once the cluster can recover.
pub type Fault = fn(&mut Cluster, &Context) -> Result<()>;

/// A partition's leader that is not the active controller is killed and started again.
pub const KILLED_LEADER: (&str, Fault) = ("kill -9 of a leader", |cluster, context| {
    let active = cluster.active_controller()?;
    let leader = cluster.leaders(TOPIC)?.into_iter().find(|leader| *leader != active);
    cluster.crash(&[leader.context("the active controller leads everything")?], context)
});

/// Runs a workload under faults, then checks the clients' results and the logs on disk.
pub fn run_with_faults(
    context: &Context,
    kind: Kind,
    voters: Voters,
    has_node_tls: bool,
    faults: &[(&str, Fault)],
) -> Result<Tally> {
    let mut checks = Checks::new();
    // Take a metadata snapshot every few changes.
    let settings = format!("{SETTINGS}metadata.log.max.record.bytes.between.snapshots=2000\n");
    let plan = Plan { kind, settings: &settings, voters, has_node_tls, disk_bytes: DISK_BYTES };
    let mut cluster = Cluster::start(context, &plan)?;
    cluster.create_topic(TOPIC, PARTITION_COUNT)?;

    let workload = Workload::start(context, &cluster.network, &cluster.bootstrap())?;
    workload.wait_for_progress()?;
    for (what, fault) in faults {
        let started = Instant::now();
        let since = now_ms()?;
        let outcome = fault(&mut cluster, context)
            .and_then(|()| cluster.wait_until_in_sync())
            .and_then(|()| workload.wait_for_progress());
        let took = started.elapsed();
        let gap = workload.acknowledged()?.longest_gap(since);
        println!(
            "  {what}: {:.1} s, longest gap between acknowledgements {:.1} s",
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
            // Its graceful shutdown would wait for minutes for the stopped quorum.
            Kind::Kafka => member.kill()?,
        }
    }

    for partition in 0..PARTITION_COUNT {
        let logs = cluster.members.iter().map(|member| member.partition_log(TOPIC, partition));
        let logs = logs.collect::<Result<Vec<_>>>()?;
        checks.that(
            format_args!("partition {partition} is identical on all nodes"),
            logs.iter().all(|log| *log == logs[0]),
            format_args!("{:?} bytes", logs.iter().map(Vec::len).collect::<Vec<_>>()),
        );
        let name = format!("partition {partition} has every record once and in order");
        checks.check(name, workload::check_log(&acknowledged, partition, &logs[0]));
    }
    Ok(checks.tally())
}

impl Cluster {
    /// Kills nodes, waits until the others have noticed, and restarts them.
    pub fn crash(&mut self, numbers: &[u8], context: &Context) -> Result<()> {
        for number in numbers {
            self.member(*number).kill()?;
        }
        std::thread::sleep(FAULT_TIME);
        numbers.iter().try_for_each(|number| self.member(*number).start(context))
    }
}
