//! A child process that is a client of the brokers: a link's worker or a schema registry.

use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::time::Duration;

use env::{Env, machine::Machine};
use model::Instant;

use crate::child::ChildProcess;
use crate::{Program, UpError, data_dir};

const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// A running `ottla-mirror` or `ottla-registry`.
pub(crate) struct Worker {
    pub(crate) process: ChildProcess,
    /// Its label in messages.
    label: String,
    program: Program,
    config: PathBuf,
    pub(crate) log: PathBuf,
    pub(crate) http: SocketAddr,
}

impl Worker {
    /// Starts a worker with its HTTP endpoint on any free port, and waits until that accepts connections.
    pub(crate) async fn start(
        env: &Machine,
        program: Program,
        (label, log): (String, PathBuf),
        config: PathBuf,
        deadline: Instant,
    ) -> Result<Self, UpError> {
        let http = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).and_then(|socket| socket.local_addr());
        let http =
            http.map_err(|error| UpError::other(format!("{label}: no free port: {error}"), "ss -ltn"))?;
        let process = spawn(&program, &config, http, &log)?;
        let mut worker = Self { process, label, program, config, log, http };
        worker.wait_until(env, |http| std::future::ready(TcpStream::connect(http).is_ok()), deadline).await?;
        Ok(worker)
    }

    /// Waits until a probe of its HTTP endpoint succeeds.
    pub(crate) async fn wait_until<F: Future<Output = bool>>(
        &mut self,
        env: &Machine,
        probe: impl Fn(SocketAddr) -> F,
        deadline: Instant,
    ) -> Result<(), UpError> {
        while !probe(self.http).await {
            if let Some(exit) = env::timeout(env, POLL_INTERVAL, self.process.wait_for_exit()).await {
                return Err(UpError::other(
                    self.exited(&exit),
                    format!("less {}", crate::shell::path(&self.log)),
                ));
            }
            if env.now() >= deadline {
                return Err(UpError::Timeout(format!("{} did not start in time", self.label)));
            }
        }
        Ok(())
    }

    /// Starts it again after it has exited, on the same port.
    pub(crate) fn restart(&mut self) -> Result<(), UpError> {
        self.process = spawn(&self.program, &self.config, self.http, &self.log)?;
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
}

fn spawn(program: &Program, config: &Path, http: SocketAddr, log: &Path) -> Result<ChildProcess, UpError> {
    let http = http.to_string();
    let arguments = ["--config".as_ref(), config.as_os_str(), "--http".as_ref(), http.as_ref()];
    ChildProcess::spawn(program, &arguments, data_dir::new_log(log.to_owned())?)
}
