//! A link's worker as a child process.

use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::time::Duration;

use env::{Env, machine::Machine};
use model::Instant;

use super::ReadyWorker;
use crate::child::ChildProcess;
use crate::{UpError, binaries, data_dir};

const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// A running `ottla-mirror`.
pub(crate) struct Worker {
    pub(crate) process: ChildProcess,
    /// Its label in messages.
    label: String,
    config: PathBuf,
    log: PathBuf,
    http: SocketAddr,
}

impl Worker {
    /// Starts a worker with its HTTP endpoint on any free port, and waits until that accepts connections.
    pub(super) async fn start(
        env: &Machine,
        (label, log): (String, PathBuf),
        config: PathBuf,
        deadline: Instant,
    ) -> Result<Self, UpError> {
        let http = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).and_then(|socket| socket.local_addr());
        let http =
            http.map_err(|error| UpError::other(format!("{label}: no free port: {error}"), "ss -ltn"))?;
        let mut worker = Self { process: spawn(&config, http, &log)?, label, config, log, http };
        while TcpStream::connect(http).is_err() {
            if let Some(exit) = env::timeout(env, POLL_INTERVAL, worker.process.wait_for_exit()).await {
                return Err(UpError::other(worker.exited(&exit), format!("less {}", worker.log.display())));
            }
            if env.now() >= deadline {
                return Err(UpError::Timeout(format!("{} did not start in time", worker.label)));
            }
        }
        Ok(worker)
    }

    /// Starts it again after it has exited, on the same port.
    pub(crate) fn restart(&mut self) -> Result<(), UpError> {
        self.process = spawn(&self.config, self.http, &self.log)?;
        Ok(())
    }

    /// One line about its exit, with the last line of its log.
    pub(crate) fn exited(&self, exit: &UpError) -> String {
        let UpError::BrokerExited { status, last_lines, .. } = exit else {
            return format!("{}: {exit}", self.label);
        };
        let last_line = last_lines.last().map(|line| format!(", after logging: {line}")).unwrap_or_default();
        format!("{} exited ({status}){last_line}", self.label)
    }

    pub(super) fn ready(&self) -> ReadyWorker {
        ReadyWorker {
            pid: self.process.pid(),
            log: self.log.clone(),
            status: format!("http://{}/status", self.http),
            metrics: format!("http://{}/metrics", self.http),
            http: self.http,
        }
    }
}

fn spawn(config: &Path, http: SocketAddr, log: &Path) -> Result<ChildProcess, UpError> {
    let http = http.to_string();
    let arguments = ["--config".as_ref(), config.as_os_str(), "--http".as_ref(), http.as_ref()];
    ChildProcess::spawn(&binaries::find_mirror()?, &arguments, data_dir::new_log(log.to_owned())?)
}
