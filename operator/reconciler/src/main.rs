//! `ottla-operator`: the reconciler on a machine.

use std::process::ExitCode;
use std::sync::Arc;

use anyhow::Context as _;
use clap::Parser;
use env::machine::Machine;
use ottla_reconciler::{Context, Options, http};
use tokio::signal::unix::{SignalKind, signal};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    process::abort_on_panic();
    let options = Options::parse();
    match options.log.start().and_then(|()| env::machine::run(1, |machine| run(machine, options))?) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            #[expect(clippy::print_stderr, reason = "the one line that says why the process ends")]
            {
                eprintln!("ottla-operator: {error:#}");
            }
            ExitCode::FAILURE
        }
    }
}

/// Leads, or waits to lead, until a signal comes.
async fn run(machine: Machine, options: Options) -> anyhow::Result<()> {
    let mut terminate = signal(SignalKind::terminate()).context("catch SIGTERM")?;
    let mut interrupt = signal(SignalKind::interrupt()).context("catch SIGINT")?;
    let config = kube::Config::infer().await.context("find Kubernetes")?;
    let mut once = config.clone();
    once.default_retry = false;
    let client = |config| kube::Client::try_from(config).context("make a client of Kubernetes");
    let listener = http::bind(options.http).await?;
    let context = Context::new(machine, Machine::with_tls, client(config)?, client(once)?, options);
    tokio::spawn(http::serve(listener, Arc::clone(&context)));
    let signalled = async {
        tokio::select! {
            biased;
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
    };
    ottla_reconciler::run(context, signalled).await
}
