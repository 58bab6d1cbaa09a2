//! `ottla-agent`: the sidecar in every broker pod.
//!
//! `run` checks that the volumes belong to this cluster and node, renders `server.properties`, and then serves probes
//! until SIGTERM. `pre-stop` notifies it that the pod is terminating, and waits for other replicas that have to catch up
//! first. The broker needs the agent only to start, and keeps running while the agent is down. The agent never calls the
//! Kubernetes API; `docs/decisions/0005-what-a-pod-knows.md` defines its inputs.
//!
//! `connect` has the commands of a Kafka Connect worker's pod.

mod addresses;
mod broker;
mod configuration;
mod connect;
mod endpoint;
mod exit;
mod listeners;
mod metrics;
mod pre_stop;
mod rack;
mod restore;
mod run;
mod safety;
mod stop_token;
mod volume;

use std::process::ExitCode;

use clap::{Parser, Subcommand};

// Only there for its features; cargo would report it as unused.
#[cfg(test)]
use workspace_hack as _;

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
    #[command(subcommand)]
    Connect(connect::Connect),
}

fn main() -> ExitCode {
    process::abort_on_panic();
    match Arguments::parse().command {
        Command::Run(run) => run.main(),
        Command::PreStop(pre_stop) => pre_stop.main(),
        Command::Connect(connect) => connect.main(),
    }
}
