//! The stage `memory-limits`: a broker in a cgroup of 64 MiB, 128 MiB and 1 GiB, under produce, fetch and compaction. It
//! must give correct results and never be killed. The stage prints the peak of its anonymous memory under each load.

mod loads;

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};

use crate::harness::broker::{self, Kind, Volume};
use crate::harness::clients::http;
use crate::harness::context::Context;
use crate::harness::host::memory_cgroup::MemoryCgroup;
use crate::harness::host::usage;
use crate::harness::process::{self, Process};
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait;
use loads::Load;

const LIMITS_MIB: [u64; 3] = [64, 128, 1024];
const DEADLINE: Duration = Duration::from_secs(600);
const SAMPLE_INTERVAL: Duration = Duration::from_millis(5);

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    for limit_mib in LIMITS_MIB {
        under_limit(context, limit_mib, &mut checks)?;
    }
    Ok(checks.tally())
}

fn under_limit(context: &Context, limit_mib: u64, checks: &mut Checks) -> Result<()> {
    let cgroup = MemoryCgroup::new(limit_mib << 20)?;
    let volume = Volume::formatted(context, Kind::Ottla, &[])?;
    let http_address = volume.http_address().to_string();
    volume.configure(&[("ottla.http.listener", &http_address), ("log.cleaner.backoff.ms", "100")])?;
    let load = Load::new(context, &volume, limit_mib << 20);
    let start = |name: &str| -> Result<Process> {
        let mut command = cgroup.wrap(&volume.command(context, Kind::Ottla)?);
        let mut broker = Process::spawn("broker", &mut command, &volume.file(name))?;
        wait::until("the broker to become ready", DEADLINE, || {
            ensure!(broker.status()?.is_none(), "the broker exited:\n{}", log_of(&broker));
            Ok(broker::ready(volume.address()).then_some(()))
        })?;
        Ok(broker)
    };
    let mut step = |broker: &Process, name: &str, run: &dyn Fn() -> Result<()>| {
        let began = Instant::now();
        let (outcome, peak_bytes) = with_peak(broker.id(), run);
        let peak_mib = peak_bytes as f64 / f64::from(1 << 20);
        let seconds = began.elapsed().as_secs();
        println!("  {limit_mib} MiB, {name}: peak of anonymous memory {peak_mib:.1} MiB ({seconds} s)");

        let survived = cgroup.oom_kills().and_then(|count| {
            ensure!(count == 0, "the kernel killed the broker for lack of memory");
            outcome
        });
        checks.check(
            format!("{limit_mib} MiB, {name}"),
            survived.with_context(|| process::tail(&log_of(broker), 8)),
        )
    };

    let mut broker = start("first.log")?;
    let is_alive = step(&broker, "reported limits", &|| reported(context, &volume, &broker, limit_mib << 20))
        && step(&broker, "produce", &|| load.produce())
        && step(&broker, "compressed batches", &|| load.produce_compressed())
        && step(&broker, "largest requests", &|| load.produce_largest())
        && step(&broker, "compaction", &|| load.compact());
    broker.kill()?;
    if is_alive {
        // After a restart, every batch is verified before it is first served.
        let mut broker = start("second.log")?;
        step(&broker, "fetch after a crash", &|| load.fetch());
        broker.kill()?;
    }
    volume.remove()
}

/// The log, the metric and DescribeConfigs show the limit and what follows from it.
fn reported(context: &Context, volume: &Volume, broker: &Process, limit_bytes: u64) -> Result<()> {
    let metric = format!("\nottla_memory_limit_bytes {limit_bytes}\n");
    wait::until("the limit in the log and the metrics", DEADLINE, || {
        let is_logged = log_of(broker).contains(&format!("\"limit_bytes\":{limit_bytes},"));
        Ok((is_logged && http::get(volume.http_address(), "/metrics")?.contains(&metric)).then_some(()))
    })?;
    let configs = loads::ottla(context, volume, &["configs", "describe", "broker", "1", "--all"])?;
    let line = configs.lines().find(|line| line.starts_with("log.cleaner.dedupe.buffer.size"));
    let words: Vec<&str> = line.unwrap_or_default().split_whitespace().skip(1).collect();
    ensure!(words == [&(limit_bytes / 16).to_string(), "DEFAULT_CONFIG"], "DescribeConfigs has {line:?}");
    Ok(())
}

/// Runs `load`, and samples the anonymous memory of process `id` meanwhile.
fn with_peak(id: u32, load: &dyn Fn() -> Result<()>) -> (Result<()>, u64) {
    let is_done = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let sampler = scope.spawn(|| {
            let mut peak_bytes = 0;
            loop {
                peak_bytes = usage::memory(id).map_or(0, |memory| memory.anonymous).max(peak_bytes);
                if is_done.load(Ordering::Relaxed) {
                    return peak_bytes;
                }
                std::thread::sleep(SAMPLE_INTERVAL);
            }
        });
        let outcome = load();
        is_done.store(true, Ordering::Relaxed);
        (outcome, sampler.join().expect("the sampler does not panic"))
    })
}

fn log_of(broker: &Process) -> String {
    std::fs::read_to_string(broker.log()).unwrap_or_default()
}
