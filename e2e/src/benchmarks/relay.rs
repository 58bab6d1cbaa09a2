//! Runs `ottla-relay` on the hosts of a cluster, as the limit of what its brokers could reach.

use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use super::replication::costs;
use super::{Reading, load};
use crate::harness::cluster::nodes::{COUNT, Cluster};
use crate::harness::context::Context;
use crate::harness::pki::Authority;
use crate::harness::process::{self, Process};
use crate::harness::usage::{self, Cpu};

const LIMIT: Duration = Duration::from_secs(600);

/// Ends the brokers, and then replicates `total_bytes` from the first host to the others.
pub fn measure(
    context: &Context,
    cluster: &mut Cluster,
    total_bytes: u64,
    batch_bytes: u64,
    has_tls: bool,
) -> Result<Vec<Reading>> {
    cluster.members.iter_mut().try_for_each(|member| member.kill())?;
    let program = context.programs_named(&["ottla-relay"])?.remove(0);
    let dir = context.scratch("relay")?;
    let authority = Authority::new("ca")?;
    let pem = dir.join("relay.pem");
    let batch_count = total_bytes.div_ceil(batch_bytes);
    std::fs::write(&pem, authority.issue("relay")? + &authority.certificate)?;
    let start = |mut command: Command, arguments: &[String], awaited: &str| -> Result<Process> {
        command.args([batch_bytes, batch_count].map(|it| it.to_string())).arg(if has_tls {
            pem.as_path()
        } else {
            "-".as_ref()
        });

        let mut relay = Process::spawn("ottla-relay", command.args(arguments), &dir.join(&arguments[0]))?;
        process::wait_for(&format!("a relay to print '{awaited}'"), LIMIT, || {
            let status = relay.status()?;
            let log = std::fs::read_to_string(relay.log())?;
            ensure!(status.is_none(), "a relay has exited: {log}");
            Ok(log.contains(awaited).then_some(()))
        })?;
        Ok(relay)
    };
    let addresses = Vec::from_iter(cluster.members.iter().map(|it| format!("{}:9999", it.host.address())));
    let mut relays = Vec::new();
    for (index, member) in cluster.members.iter().enumerate() {
        let own = [addresses[index].clone(), member.host.disk().display().to_string()];
        let peers = if index == 0 { &addresses[1..] } else { &[] };
        relays.push(start(member.host.command(&program), &[&own[..], peers].concat(), "listening")?);
    }
    rustix::fs::sync();
    load::touch_memory(total_bytes * u64::from(COUNT))?;

    let kernel = usage::KernelThreads::now()?;
    let started = Instant::now();
    let sender =
        start(cluster.network.command(&program), &["-", "-", &addresses[0]].map(str::to_owned), "done")?;
    let seconds = started.elapsed().as_secs_f64();
    let cpu =
        relays.iter().try_fold(Cpu::default(), |sum, it| usage::cpu(it.id()).map(|cpu| sum.plus(cpu)))?;
    let readings =
        costs(batch_bytes * batch_count, seconds, cpu, usage::cpu(sender.id())?, kernel.after_sync()?);
    Ok(readings.into_iter().map(|it| Reading { is_limit: true, ..it }).collect())
}
