//! The `ottla-operator` binary.

use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use clap::Parser;
use env::machine::Machine;
use ottla_reconciler::{Context, Options, api_client, http};
use tokio::signal::unix::{SignalKind, signal};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    let options = Options::parse();
    match options.log.start().and_then(|()| env::machine::run(1, |machine| run(machine, options))?) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            #[expect(clippy::print_stderr, reason = "the error with which the process exits")]
            {
                eprintln!("ottla-operator: {error:#}");
            }
            ExitCode::FAILURE
        }
    }
}

/// Runs the operator, as leader or standby, until SIGTERM or SIGINT.
async fn run(machine: Machine, options: Options) -> anyhow::Result<()> {
    let mut terminate = signal(SignalKind::terminate()).context("failed to install the SIGTERM handler")?;
    let mut interrupt = signal(SignalKind::interrupt()).context("failed to install the SIGINT handler")?;
    let config = kube::Config::infer().await.context(
        "failed to load the Kubernetes configuration from KUBECONFIG or the pod's service account",
    )?;
    let mut no_retry = config.clone();
    no_retry.default_retry = false;

    let limit = Duration::from_secs(options.request_timeout_seconds);
    let client = |config| {
        let client = kube::Client::try_from(config).context("failed to create the Kubernetes client");
        client.map(|client| api_client::with_deadline(client, limit))
    };
    let listener = http::bind(options.http).await?;
    let context = Context::new(machine, Machine::with_tls, client(config)?, client(no_retry)?, options);
    context.isolate_panics();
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
