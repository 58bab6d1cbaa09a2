//! `ottla-agent`: the sidecar in every broker pod.
//!
//! `run` checks that the volume is this cluster's and this node's, renders `server.properties`, and then answers probes
//! until it is told to end. `pre-stop` tells it that the pod goes, and waits for other replicas that have to catch up
//! first. The broker needs it to start and no longer: it serves on while the agent is away. What reaches it, and from
//! whom, is fixed in `docs/decisions/0005-what-a-pod-knows.md`; it talks to no Kubernetes.

mod broker;
mod safety;
mod configuration;
mod endpoint;
mod exit;
mod listeners;
mod metrics;
mod pre_stop;
mod rack;
mod run;
mod volume;

use std::process::ExitCode;

use clap::{Parser, Subcommand};

/// The sidecar in every broker pod of Ottla.
#[derive(Debug, Parser)]
#[command(version)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    Run(Box<run::Run>),
    PreStop(pre_stop::PreStop),
}

fn main() -> ExitCode {
    process::abort_on_panic();
    match Arguments::parse().command {
        Command::Run(run) => run.main(),
        Command::PreStop(pre_stop) => pre_stop.main(),
    }
}
