//! Starts and supervises the workers.

use std::convert::Infallible;
use std::ffi::OsString;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::time::Duration;

use connectors::Connect;
use env::{Env, machine::Machine};
use futures::channel::oneshot::Sender;
use futures::future::try_join_all;
use plan::Reason;
use plan::kinds::connect::REST_PORT;
use plan::kinds::connectors::{Workers, summary};

use super::statuses::Statuses;
use super::{LocalConnect, ReadyConnect, files};
use crate::child::{self, ChildProcess};
use crate::cluster::LocalCluster;
use crate::{UpError, UpOptions, data_dir};

/// What a JVM gets in addition to `--ready-timeout`, to scan its plugins and to join its group.
const START_TIME: Duration = Duration::from_secs(90);
const CALL_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_secs(5);
const CHANGE_POLL_INTERVAL: Duration = Duration::from_secs(1);
const RESTART_DELAY: Duration = Duration::from_secs(3);

/// Runs the workers of ready clusters, and tells `ready` once their connectors run or report why not. The caller stops
/// the `processes` after it has dropped the future.
pub(crate) async fn run(
    env: &Machine,
    clusters: &[LocalCluster],
    options: &UpOptions,
    processes: &mut Vec<ChildProcess>,
    ready: Sender<Vec<ReadyConnect>>,
    note: &(dyn Fn(String) + Sync),
) -> Result<Infallible, UpError> {
    let mut workers = Vec::new();
    let mut held = Vec::new();
    for connect in super::all(clusters) {
        files::create_private(&connect.directory())?;
        let mut statuses = Statuses::new(connect, note);
        if !connect.declared.has_worker() {
            statuses.set_unavailable(Reason::Stopped, "spec.replicas is 0");
            note(format!("{}: no worker runs, because spec.replicas is 0", connect.label()));
            continue;
        }
        statuses.set_unavailable(Reason::WorkersStarting, "the worker is starting");
        note(format!("{}: starting its worker", connect.label()));
        workers.push(Worker::prepare(env, connect, statuses, options, &mut held).await?);
    }

    drop(held);
    *processes = workers.iter().map(Worker::spawn).collect::<Result<_, _>>()?;
    let mut starts = Vec::new();
    for (worker, process) in workers.iter_mut().zip(processes.iter_mut()) {
        starts.push(worker.start(process, options.ready_timeout));
    }

    // The receiver is gone only if `up` is stopping.
    let _ = ready.send(try_join_all(starts).await?);
    let mut supervised = Vec::new();
    for (worker, process) in workers.iter_mut().zip(processes) {
        supervised.push(worker.supervise(process, note));
    }

    try_join_all(supervised).await?;
    std::future::pending().await
}

struct Worker<'a> {
    env: &'a Machine,
    connect: LocalConnect<'a>,
    command: Vec<OsString>,
    client: Connect,
    metrics: Option<SocketAddr>,
    facts: Workers,
    statuses: Statuses<'a>,
}

impl<'a> Worker<'a> {
    /// The worker's ports stay bound in `held`.
    async fn prepare(
        env: &'a Machine,
        connect: LocalConnect<'a>,
        mut statuses: Statuses<'a>,
        options: &UpOptions,
        held: &mut Vec<TcpListener>,
    ) -> Result<Self, UpError> {
        let bind =
            |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).and_then(|it| Ok((it.local_addr()?, it)));
        let mut reserve = |port| {
            let bound = bind(if options.free_ports { 0 } else { port }).or_else(|_| bind(0));
            let (address, socket) = bound.map_err(|error| {
                UpError::other(format!("{}: no free port: {error}", connect.label()), "ss -ltn")
            })?;
            held.push(socket);
            Ok::<_, UpError>(address)
        };
        let address = reserve(REST_PORT)?;
        let has_metrics = connect.declared.resource.spec.exporter().is_some();
        let metrics = if has_metrics { Some(reserve(api::ConnectMetrics::PORT)?) } else { None };

        let (command, facts) = connect.prepare(env, options, address, metrics).await?;
        let url = statuses.status.url.insert(format!("http://{address}"));
        let client = Connect::at_url(url, &|_| None, CALL_TIMEOUT)
            .map_err(|error| UpError::other(error.to_string(), ""))?;
        Ok(Self { env, connect, command, client, metrics, facts, statuses })
    }

    fn spawn(&self) -> Result<ChildProcess, UpError> {
        ChildProcess::spawn_foreign(&self.command, data_dir::new_log(self.connect.log())?)
    }

    async fn start(&mut self, process: &mut ChildProcess, limit: Duration) -> Result<ReadyConnect, UpError> {
        let log = self.connect.log();
        tokio::select! {
            exit = process.wait_for_exit() => {
                let message = format!("{}: {}", self.connect.label(), self.exited(&exit));
                return Err(UpError::other(message, format!("less {}", crate::shell::path(&log))));
            }
            settled = self.settle(limit) => settled?,
        }
        Ok(ReadyConnect {
            name: self.connect.declared.resource.name.clone(),
            url: self.statuses.status.url.clone().unwrap_or_default(),
            metrics: self.metrics.map(|address| format!("http://{address}/metrics")),
            pid: process.pid(),
            log,
            status: self.connect.status_file(),
            connectors: self.statuses.summary(),
        })
    }

    /// Waits for the worker, and then at most `limit` for its connectors.
    async fn settle(&mut self, limit: Duration) -> Result<(), UpError> {
        let deadline = self.env.now() + limit + START_TIME;
        while self.client.health().await.is_err() {
            if self.env.now() >= deadline {
                let label = self.connect.label();
                let log = self.connect.log();
                return Err(UpError::Timeout(format!(
                    "{label}: the worker did not start in time; see {}",
                    log.display()
                )));
            }
            self.env.sleep(CHANGE_POLL_INTERVAL / 4).await;
        }

        let deadline = self.env.now() + limit;
        while !self.reconcile().await && self.env.now() < deadline {
            self.env.sleep(CHANGE_POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Returns whether nothing is left to wait for.
    async fn reconcile(&mut self) -> bool {
        let result = self.statuses.reconcile(&self.client, &self.facts).await;
        if let Err(error) = &result {
            self.statuses
                .set_unavailable(Reason::WorkersStarting, &self.facts.redactor.redact(&error.to_string()));
        }
        result.is_ok() && !self.statuses.are_changing()
    }

    async fn poll(&mut self) -> Infallible {
        loop {
            let interval = if self.reconcile().await { POLL_INTERVAL } else { CHANGE_POLL_INTERVAL };
            self.env.sleep(interval).await;
        }
    }

    async fn supervise(
        &mut self,
        process: &mut ChildProcess,
        note: &(dyn Fn(String) + Sync),
    ) -> Result<Infallible, UpError> {
        loop {
            let exit = tokio::select! {
                exit = process.wait_for_exit() => exit,
                never = self.poll() => match never {},
            };
            let cause = self.exited(&exit);
            note(format!("{}: {cause}; restarting it", self.connect.label()));
            self.statuses.set_unavailable(Reason::WorkersFailing, &cause);
            self.env.sleep(RESTART_DELAY).await;
            *process = self.spawn()?;
        }
    }

    /// One line about an exit, with the last exception in the log unless a signal was the cause.
    fn exited(&self, exit: &UpError) -> String {
        let UpError::BrokerExited { status, log, .. } = exit else { return exit.to_string() };
        let text = self.facts.redactor.redact(&child::log_end(log));
        let error = text.lines().rfind(|line| ["Exception:", "Error:"].iter().any(|it| line.contains(it)));
        match error.filter(|_| !status.starts_with("signal")) {
            Some(line) => format!(
                "the worker exited ({status}), after logging: {}",
                summary(line.trim_start_matches("Caused by: "))
            ),
            None => format!("the worker exited ({status})"),
        }
    }
}
