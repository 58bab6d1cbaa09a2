//! Runs `ottla-relay` on the hosts of a cluster, as the limit of what its brokers could reach.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use super::load::touch_memory;
use crate::harness::broker::pki::Authority;
use crate::harness::cluster::member::Member;
use crate::harness::cluster::nodes::{COUNT, Cluster};
use crate::harness::context::Context;
use crate::harness::host::usage::{self, Cpu};
use crate::harness::process::Process;
use crate::harness::wait;

const LIMIT: Duration = Duration::from_secs(600);

/// What the relays replicate.
#[derive(Clone, Copy)]
pub struct Load {
    pub total_bytes: u64,
    pub batch_bytes: u64,
    /// `None` for the highest rate.
    pub bytes_per_second: Option<u64>,
    pub has_tls: bool,
}

/// What replicating a load has cost.
pub struct Relayed {
    pub bytes: u64,
    pub seconds: f64,
    /// The CPU time of all three relays.
    pub cpu: Cpu,
    pub sender_cpu: Cpu,
    pub write_back: Duration,
}

/// Replicates a load from the first host to the others. The caller has ended the brokers.
pub fn measure(
    context: &Context,
    cluster: &Cluster,
    load: Load,
    data_dir: impl Fn(&Member) -> PathBuf,
) -> Result<Relayed> {
    let program = context.programs_named(&["ottla-relay"])?.remove(0);
    let dir = context.scratch("relay")?;
    let authority = Authority::new("ca")?;
    let pem = dir.join("relay.pem");
    std::fs::write(&pem, authority.issue("relay")? + &authority.certificate)?;

    let batch_count = load.total_bytes.div_ceil(load.batch_bytes);
    let common_arguments = [
        load.batch_bytes.to_string(),
        batch_count.to_string(),
        load.bytes_per_second.map_or("-".to_owned(), |rate| rate.to_string()),
        if load.has_tls { pem.display().to_string() } else { "-".to_owned() },
    ];

    let addresses =
        Vec::from_iter(cluster.members.iter().map(|member| format!("{}:9999", member.host.address())));
    let mut relays = Vec::new();
    for (index, member) in cluster.members.iter().enumerate() {
        let peers = if index == 0 { &addresses[1..] } else { &[] };
        let mut command = member.host.command(&program);
        command.args(&common_arguments).arg(&addresses[index]).arg(data_dir(member)).args(peers);
        relays.push(run_until(&mut command, "listening", &dir.join(&addresses[index]))?);
    }
    rustix::fs::sync();
    touch_memory(load.total_bytes * u64::from(COUNT))?;

    let kernel = usage::KernelThreads::now()?;
    let started = Instant::now();
    let mut command = cluster.network.command(&program);
    command.args(&common_arguments).args(["-", "-", &addresses[0]]);
    let sender = run_until(&mut command, "done", &dir.join("sender"))?;
    let seconds = started.elapsed().as_secs_f64();

    let mut cpu = Cpu::default();
    for relay in &relays {
        cpu = cpu.plus(usage::cpu(relay.id())?);
    }
    Ok(Relayed {
        bytes: load.batch_bytes * batch_count,
        seconds,
        cpu,
        sender_cpu: usage::cpu(sender.id())?,
        write_back: kernel.after_sync()?,
    })
}

/// Starts a relay, and returns once it has printed `awaited`.
fn run_until(command: &mut Command, awaited: &str, log: &Path) -> Result<Process> {
    let mut relay = Process::spawn("ottla-relay", command, log)?;
    wait::until(&format!("a relay to print '{awaited}'"), LIMIT, || {
        let status = relay.status()?;
        let log = std::fs::read_to_string(relay.log())?;
        ensure!(status.is_none(), "a relay has exited: {log}");
        Ok(log.contains(awaited).then_some(()))
    })?;
    Ok(relay)
}
