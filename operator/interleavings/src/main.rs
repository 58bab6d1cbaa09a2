//! `ottla-interleavings`: the real operator and real nodes on a model of Kubernetes, in virtual time, from a seed. See
//! `docs/interleavings.md`.

mod api_server;
mod call;
mod controllers;
mod invariants;
mod harness;
mod object;
mod operator;
mod pod;
mod replay;
mod run;
#[cfg(test)]
mod tests;
mod desired;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::{Context as _, Result, anyhow};
use clap::Parser;
use parking_lot::Mutex;
use serde_json::json;

use crate::harness::{Counts, Lab};
use crate::operator::INTERLEAVINGS;

/// Without optimisation the futures of operator and nodes are large.
const STACK_BYTES: usize = 64 << 20;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Runs the operator and its brokers on a model of Kubernetes, kills it between any two calls, and checks what becomes of the
/// cluster. The last line is a summary as JSON.
#[derive(Parser)]
#[command(version)]
struct Arguments {
    /// How many seeds to run.
    #[arg(long, default_value_t = 100)]
    seeds: u64,
    /// The first of them; the others follow.
    #[arg(long, default_value_t = 0)]
    first_seed: u64,
    /// Ask the API server of KUBECONFIG all that the model was asked, and compare. It needs Ottla's definitions and must have no
    /// controllers; a namespace for each seed is left there.
    #[arg(long)]
    replay: bool,
    /// Show the logs of operator, nodes and Kubernetes on stderr, from this level on.
    #[arg(long, value_name = "LEVEL")]
    log: Option<tracing::Level>,
}

#[expect(clippy::print_stdout, reason = "a program for people and for the verify command")]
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
    let (sums, failed) = (Mutex::new(Counts::new()), Mutex::new(Vec::new()));
    let work = || {
        for seed in std::iter::from_fn(|| seeds.lock().next()) {
            let lab = Lab::new(seed);
            if let Err(error) = check(&lab, arguments.replay) {
                println!("seed {seed} FAILED: {error:#}");
                println!("  repeat it: ottla-interleavings --seeds 1 --first-seed {seed} --log info");
                failed.lock().push(seed);
                continue;
            }
            let counts = lab.counts.lock();
            let count = counts.get(INTERLEAVINGS).unwrap_or(&0);
            println!("seed {seed} hash {}: {count} {INTERLEAVINGS}", lab.world.trace_hash());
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

fn check(lab: &Arc<Lab>, replays: bool) -> Result<()> {
    lab.api.lock().record = replays.then(Vec::new);
    let ended = catch_unwind(AssertUnwindSafe(|| run::run(lab)));
    lab.world.end();
    ended.map_err(|panic| {
        let words = panic.downcast_ref::<String>().map(String::as_str);
        anyhow!("{}", words.or(panic.downcast_ref::<&str>().copied()).unwrap_or("a panic"))
    })?;
    if replays {
        replay::ask_the_rare(lab);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let replayed =
            runtime.block_on(replay::replay(&lab.api.lock(), &format!("seed-{}", lab.world.seed())));
        lab.counts.lock().insert("replayed calls", replayed.context("a real API server differs")? as u64);
    }
    Ok(())
}
