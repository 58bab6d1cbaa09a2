//! What stops the process: SIGTERM, SIGINT and, on request, the end of standard input.

use std::sync::Arc;

use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::Notify;

/// The requests to stop.
pub struct Signals {
    terminate: Signal,
    interrupt: Signal,
    /// The end of standard input counts only as a first request: a parent may both signal and exit.
    stdin_ended: Option<Arc<Notify>>,
}

impl Signals {
    /// Installs the handlers.
    ///
    /// # Errors
    /// A handler or a thread cannot be created.
    pub fn new(stop_on_stdin_eof: bool) -> std::io::Result<Self> {
        let stdin_ended = stop_on_stdin_eof.then(|| Arc::new(Notify::new()));
        if let Some(ended) = stdin_ended.clone() {
            // A read of standard input cannot be cancelled, so it gets its own thread.
            std::thread::Builder::new().name("stdin".to_owned()).stack_size(64 << 10).spawn(move || {
                let _ = std::io::copy(&mut std::io::stdin().lock(), &mut std::io::sink());
                ended.notify_one();
            })?;
        }
        Ok(Self {
            terminate: signal(SignalKind::terminate())?,
            interrupt: signal(SignalKind::interrupt())?,
            stdin_ended,
        })
    }

    /// Waits for the next request to stop, and returns its name. Cancel-safe.
    pub async fn next(&mut self) -> &'static str {
        let stdin_ended = async {
            match &self.stdin_ended {
                Some(ended) => ended.notified().await,
                None => std::future::pending().await,
            }
        };

        let name = tokio::select! {
            biased;
            _ = self.terminate.recv() => "SIGTERM",
            _ = self.interrupt.recv() => "SIGINT",
            () = stdin_ended => "end of standard input",
        };
        self.stdin_ended = None;
        name
    }
}
