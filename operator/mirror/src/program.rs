//! The process around [`crate::run`]: files, signals and the HTTP endpoint.

mod command_line;
mod endpoint;
mod files;
mod link;
mod metrics;
mod reload;
mod status;

use std::io::Write;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::sync::Arc;

use env::machine::Machine;
use futures::future::join_all;
use tokio::sync::oneshot;

pub use command_line::main;
use endpoint::HttpAddress;
use files::Files;
use link::Link;
use process::Signals;
use reload::Reloader;
use status::Status;

/// The exit codes of a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Exit {
    Other = 1,
    Invalid = 2,
    Listen = 11,
}

/// Why the process exits.
#[derive(Debug)]
struct FatalError {
    exit: Exit,
    lines: Vec<String>,
}

impl FatalError {
    fn new(exit: Exit, line: String) -> Self {
        Self { exit, lines: vec![line] }
    }

    fn invalid(lines: Vec<String>) -> Self {
        Self { exit: Exit::Invalid, lines }
    }
}

/// Validates the file, and prints it with its defaults.
fn check(env: &Machine, path: &Path) -> Result<(), FatalError> {
    let link = Link::load(env, path, &mut Files::default()).map_err(FatalError::invalid)?;
    writeln!(std::io::stdout(), "{:#}", serde_json::json!(link.config))
        .map_err(|error| FatalError::new(Exit::Other, format!("cannot write to standard output: {error}")))
}

/// Runs the worker until a signal stops it, and restarts it whenever its files change.
async fn run(
    env: Machine,
    path: PathBuf,
    http: Option<HttpAddress>,
    stop_on_stdin_eof: bool,
) -> Result<(), FatalError> {
    let mut signals = Signals::new(stop_on_stdin_eof)
        .map_err(|error| FatalError::new(Exit::Other, format!("cannot handle signals: {error}")))?;
    let (mut reloader, mut link) = Reloader::open(env.clone(), path).map_err(FatalError::invalid)?;
    let status = Arc::new(Status::default());
    let mut listener = match http {
        Some(address) => Some(address.bind().await?),
        None => None,
    };
    loop {
        let Link { config, source, target, tls } = link;
        let monitor = status.start(&config);
        tracing::info!(
            version = env!("CARGO_PKG_VERSION"),
            link = config.name,
            revision = config.revision,
            source_servers = config.source.bootstrap_servers,
            target_servers = config.target.bootstrap_servers,
            "starting the worker"
        );
        if let Some(listener) = listener.take() {
            tokio::spawn(endpoint::serve(listener, Arc::clone(&status)));
        }

        let (stop, stopped) = oneshot::channel::<()>();
        let buffers = crate::Buffers::within(process::memory_limit_bytes());
        let mut worker = pin!(crate::run_with(buffers, source, target, config, monitor, async {
            let _ = stopped.await;
        }));
        let follow_certificates = async {
            join_all(tls.into_iter().map(credentials::ReloadingTls::follow)).await;
            std::future::pending().await
        };
        let mut next = tokio::select! {
            biased;
            signal = signals.next() => {
                tracing::info!(signal, "stopping: storing the progress and leaving the group");
                None
            }
            next = reloader.next(&status) => {
                tracing::info!("the configuration has changed; restarting the worker");
                Some(next)
            }
            () = &mut worker => {
                return Err(FatalError::new(Exit::Other, "the worker stopped unexpectedly; see its log".to_owned()));
            }
            never = follow_certificates => never,
        };
        drop(stop);

        loop {
            tokio::select! {
                biased;
                () = &mut worker => break,
                signal = signals.next() => if next.take().is_none() {
                    return Err(FatalError::new(Exit::Other, format!("{signal} ended the worker before it had stored its progress")));
                },
            }
        }

        let Some(next) = next else { return Ok(()) };
        link = next;
    }
}
