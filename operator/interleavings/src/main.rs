//! `ottla-interleavings` runs the real operator and real nodes on a model of Kubernetes, in virtual time, from a seed.
//! See `docs/internals/interleavings.md`.

mod api_server;
mod call;
mod controllers;
mod desired;
mod harness;
mod invariants;
mod object;
mod operator;
mod pod;
mod replay;
mod run;
#[cfg(test)]
mod tests;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::{Context as _, Result, anyhow};
use clap::Parser;
use parking_lot::Mutex;
use serde_json::json;

use crate::harness::{Counts, Harness};
use crate::operator::INTERLEAVINGS;

/// In unoptimised builds the futures of the operator and the nodes are large.
const STACK_BYTES: usize = 64 << 20;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Runs the operator and its brokers on a model of Kubernetes, kills the operator between any two calls, and checks the
/// cluster's invariants. The last line of output is a JSON summary.
#[derive(Parser)]
#[command(version)]
struct Arguments {
    /// How many seeds to run.
    #[arg(long, default_value_t = 100)]
    seeds: u64,
    /// The first seed; the others are consecutive.
    #[arg(long, default_value_t = 0)]
    first_seed: u64,
    /// Replay every request against the API server in KUBECONFIG and compare the responses. That server needs Ottla's
    /// CRDs and must run no controllers. One namespace per seed is left behind.
    #[arg(long)]
    replay: bool,
    /// Print the logs of the operator, the nodes and Kubernetes to stderr, at this level and above.
    #[arg(long, value_name = "LEVEL")]
    log: Option<tracing::Level>,
}

#[expect(clippy::print_stdout, reason = "users and the verify command read the output")]
fn main() -> ExitCode {
    let arguments = Arguments::parse();
    if let Some(level) = arguments.log {
        tracing_subscriber::fmt()
            .with_ansi(false)
            .with_max_level(level)
            .without_time()
            .with_writer(std::io::stderr)
            .init();
    }

    let seeds = Mutex::new(arguments.first_seed..arguments.first_seed + arguments.seeds);
    let sums = Mutex::new(Counts::new());
    let failed = Mutex::new(Vec::new());
    let work = || {
        for seed in std::iter::from_fn(|| seeds.lock().next()) {
            let harness = Harness::new(seed);
            if let Err(error) = check(&harness, arguments.replay) {
                println!("seed {seed} FAILED: {error:#}");
                println!("  repeat it: ottla-interleavings --seeds 1 --first-seed {seed} --log info");
                failed.lock().push(seed);
                continue;
            }
            let counts = harness.counts.lock();
            let count = counts.get(INTERLEAVINGS).unwrap_or(&0);
            println!("seed {seed} hash {}: {count} {INTERLEAVINGS}", harness.world.trace_hash());
            counts.iter().for_each(|(what, count)| *sums.lock().entry(what).or_default() += count);
        }
    };

    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            std::thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, work).expect("a thread");
        }
    });

    let failed = failed.into_inner();
    let passed = arguments.seeds - failed.len() as u64;
    println!("{}", json!({"passed": passed, "failed": failed, "counts": sums.into_inner()}));
    if failed.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn check(harness: &Arc<Harness>, replays: bool) -> Result<()> {
    harness.api.lock().record = replays.then(Vec::new);
    let outcome = catch_unwind(AssertUnwindSafe(|| run::run(harness)));
    harness.world.end();
    outcome.map_err(|panic| {
        let message = panic.downcast_ref::<String>().map(String::as_str);
        anyhow!("{}", message.or(panic.downcast_ref::<&str>().copied()).unwrap_or("a panic"))
    })?;

    if replays {
        replay::send_rare_requests(harness);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let replayed =
            runtime.block_on(replay::replay(&harness.api.lock(), &format!("seed-{}", harness.world.seed())));
        harness
            .counts
            .lock()
            .insert("replayed calls", replayed.context("the real API server differs from the model")? as u64);
    }
    Ok(())
}
