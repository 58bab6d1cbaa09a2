//! The signals that ask `up` to stop: Ctrl-C, `kill`, and a closed terminal.

use std::io;
use std::time::Duration;

use env::{Env, machine::Machine};
use model::Instant;
use tokio::signal::unix::{Signal, SignalKind, signal};

/// Handlers for SIGINT, SIGTERM and SIGHUP.
pub struct Signals {
    interrupt: Signal,
    terminate: Signal,
    hang_up: Signal,
    /// When [`Signals::next_distinct`] was first called.
    stopping_since: Option<Instant>,
    has_distinct: bool,
}

impl Signals {
    /// Installs the handlers.
    ///
    /// # Errors
    /// A handler cannot be installed.
    pub fn catch() -> io::Result<Self> {
        Ok(Self {
            interrupt: signal(SignalKind::interrupt())?,
            terminate: signal(SignalKind::terminate())?,
            hang_up: signal(SignalKind::hangup())?,
            stopping_since: None,
            has_distinct: false,
        })
    }

    /// Waits for the next signal.
    pub async fn next(&mut self) {
        tokio::select! {
            biased;
            _ = self.interrupt.recv() => {}
            _ = self.terminate.recv() => {}
            _ = self.hang_up.recv() => {}
        }
    }

    /// Waits for a signal that arrives at least a second after the first call. A terminal, a shell and a supervisor may
    /// each forward the same request, which must count only once.
    ///
    /// After such a signal, later calls return at once, so that it ends every remaining step of a shutdown.
    pub async fn next_distinct(&mut self, env: &Machine) {
        const DEBOUNCE: Duration = Duration::from_secs(1);
        let since = *self.stopping_since.get_or_insert(env.now());

        while !self.has_distinct {
            self.next().await;
            self.has_distinct = env.now().saturating_since(since) >= DEBOUNCE;
        }
    }
}
