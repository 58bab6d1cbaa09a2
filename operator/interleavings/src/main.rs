//! `ottla-interleavings` runs the real operator and real nodes on a model of Kubernetes, in virtual time, from a seed.
//! See `docs/internals/interleavings.md`, and `histories.md` beside it.

mod api_server;
mod call;
mod controllers;
mod desired;
mod harness;
mod histories;
mod invariants;
mod object;
mod operator;
mod pod;
mod replay;
mod run;
mod seeds;
mod store;
#[cfg(test)]
mod tests;
mod worker;

use std::process::ExitCode;
use std::sync::Arc;

use anyhow::{Context as _, Result};
use clap::{Parser, Subcommand};
use parking_lot::Mutex;
use serde_json::json;

use crate::harness::{Counts, Harness};
use crate::operator::INTERLEAVINGS;

// Only there for its features; cargo would report it as unused.
#[cfg(test)]
use workspace_hack as _;

/// In unoptimised builds the futures of the operator and the nodes are large.
const STACK_BYTES: usize = 64 << 20;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Runs the operator and its brokers on a model of Kubernetes, kills the operator between any two calls, and checks the
/// cluster's invariants. The last line of output is a JSON summary.
#[derive(Parser)]
#[command(version, args_conflicts_with_subcommands = true)]
struct Arguments {
    #[command(subcommand)]
    command: Option<Command>,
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
    #[arg(long, value_name = "LEVEL", global = true)]
    log: Option<tracing::Level>,
}

#[derive(Subcommand)]
enum Command {
    Histories(histories::Arguments),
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

    if let Some(Command::Histories(arguments)) = &arguments.command {
        return histories::main(arguments);
    }

    let sums = Mutex::new(Counts::new());
    let failed = Mutex::new(Vec::new());
    seeds::for_each(arguments.first_seed..arguments.first_seed + arguments.seeds, |seed| {
        let harness = Harness::new(seed);
        if let Err(error) = check(&harness, arguments.replay) {
            println!("seed {seed} FAILED: {error:#}");
            println!("  repeat it: ottla-interleavings --seeds 1 --first-seed {seed} --log info");
            failed.lock().push(seed);
            return;
        }
        let counts = harness.counts.lock();
        let count = counts.get(INTERLEAVINGS).unwrap_or(&0);
        println!("seed {seed} hash {}: {count} {INTERLEAVINGS}", harness.world.trace_hash());
        counts.iter().for_each(|(what, count)| *sums.lock().entry(what).or_default() += count);
    });

    let failed = failed.into_inner();
    let passed = arguments.seeds - failed.len() as u64;
    println!("{}", json!({"passed": passed, "failed": failed, "counts": sums.into_inner()}));
    if failed.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn check(harness: &Arc<Harness>, replays: bool) -> Result<()> {
    harness.api.lock().record = replays.then(Vec::new);
    seeds::catch_panic(harness, || run::run(harness))?;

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
