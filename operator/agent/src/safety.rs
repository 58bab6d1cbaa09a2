//! Checks with the Kafka cluster whether this pod's node is in sync, and whether it may stop. Probes need an immediate
//! response, so the requests run in the background.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use client::{Client, ClientConfig};
use env::Env;
use env::machine::Machine;
use gate::{Readiness, Stop};
use model::NodeId;
use parking_lot::Mutex;
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::time::timeout;

/// How long a probe waits for the result of a check.
const PROBE_WAIT: Duration = Duration::from_millis(500);
/// The timeout of a check's requests, which is also how long its result stays valid.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// The replication checks behind `/readyz` and `/stoppable`.
pub struct SafetyChecks {
    client: Client<Machine>,
    node: NodeId,
    /// On a broker, a port without authentication. A connection to it detects when the broker process exits.
    watched_port: Option<u16>,
    lag: BackgroundCheck,
    stop: BackgroundCheck,
    process: Arc<Mutex<BrokerProcess>>,
}

/// The observed state of the current broker process.
#[derive(Default)]
struct BrokerProcess {
    /// Whether the agent has connected to it.
    is_watched: bool,
    /// Shared with the running check, so that a late result does not count for the next process.
    readiness: Arc<Mutex<Readiness>>,
}

impl SafetyChecks {
    /// The checks for `node`. `port` is its replication or controller port, and `watched_port` is `None` unless it is a
    /// broker.
    pub fn new(machine: Machine, node: NodeId, port: u16, watched_port: Option<u16>) -> Self {
        let mut config = ClientConfig {
            bootstrap: vec![format!("127.0.0.1:{port}")],
            deadline: REQUEST_TIMEOUT,
            request_timeout: REQUEST_TIMEOUT,
            metadata_topics_max: usize::MAX,
            ..ClientConfig::default()
        };
        config.connection.client_id = "ottla-agent".to_owned();

        let client = Client::new(machine, config).expect("the bootstrap list has an address");
        Self {
            client,
            node,
            watched_port,
            lag: BackgroundCheck::default(),
            stop: BackgroundCheck::default(),
            process: Arc::default(),
        }
    }

    /// The reason why a running broker does not count as in sync; `None` if it does.
    pub async fn lag_reason(&self) -> Option<String> {
        self.watch(self.watched_port?).await;
        let readiness = Arc::clone(&self.process.lock().readiness);
        let client = self.client.clone();
        let node = self.node;
        let started = self.client.env().now();
        let is_due = readiness.lock().is_check_due(started);
        let recorded = Arc::clone(&readiness);
        let check = async move {
            let lagging = gate::lagging_partition(&client, node).await;
            let lagging = lagging.map(|at| recorded.lock().record(at, started, client.env().now()));
            lagging.err().map(|error| format!("failed to check them: {error}"))
        };
        let failure = if is_due { self.lag.result(check).await } else { None };
        let reason = readiness.lock().unready_reason()?;
        Some(failure.map_or_else(|| reason.clone(), |failure| format!("{reason}; {failure}")))
    }

    /// Holds a connection to the broker process to detect its exit. That resets the state, because the next process has to
    /// catch up again.
    async fn watch(&self, port: u16) {
        if self.process.lock().is_watched {
            return;
        }

        let address = (Ipv4Addr::LOCALHOST, port);
        let Ok(mut stream) = TcpStream::connect(address).await else { return };
        // A concurrent probe may already have started the watch.
        if std::mem::replace(&mut self.process.lock().is_watched, true) {
            return;
        }

        let process = Arc::clone(&self.process);
        tokio::spawn(async move {
            loop {
                // The broker sends nothing. It also closes idle connections, so only a failed reconnect means an exit.
                let _ = stream.read(&mut [0]).await;
                match TcpStream::connect(address).await {
                    Ok(next) => stream = next,
                    Err(_) => break,
                }
                tokio::time::sleep(PROBE_WAIT).await;
            }
            *process.lock() = BrokerProcess::default();
        });
    }

    /// The reason why the node must wait for others to catch up before it stops, if any. A failed request does not block
    /// the stop, because the metadata quorum is soon lost when all nodes stop together. A controller-only node cannot run
    /// the check, and does not wait.
    pub async fn stop_blocker(&self) -> Option<String> {
        self.watched_port?;
        let client = self.client.clone();
        let stop = Stop {
            nodes: [self.node].into(),
            includes_brokers: true,
            are_running: true,
            is_any_ready: true,
            // The user who deletes the pod has already accepted that.
            allows_unavailable: true,
        };

        let blocker = self.stop.result(async move {
            match gate::may_stop(Some(&client), &stop).await {
                Err(gate::StopRefusal::Obstacle(obstacle)) => Some(obstacle.to_string()),
                Ok(_) | Err(gate::StopRefusal::Unknown(_)) => None,
            }
        });
        blocker.await
    }
}

/// A check that runs in the background, at most one instance at a time.
#[derive(Default)]
struct BackgroundCheck(Arc<watch::Sender<State>>);

#[derive(Default)]
enum State {
    #[default]
    Idle,
    Running,
    /// The reason for a negative result, if any, and when the check completed.
    Completed(Option<String>, Instant),
}

impl BackgroundCheck {
    /// Runs `check` and returns its result if it completes soon. A later result is kept for the next caller.
    async fn result(&self, check: impl Future<Output = Option<String>> + Send + 'static) -> Option<String> {
        if let Some(reason) = self.take() {
            return reason;
        }

        let starts = self.0.send_if_modified(|state| {
            let starts = !matches!(state, State::Running);
            *state = State::Running;
            starts
        });
        if starts {
            let state = Arc::clone(&self.0);
            let completed = async move { State::Completed(check.await, Instant::now()) };
            tokio::spawn(async move { drop(state.send_replace(completed.await)) });
        }

        let mut states = self.0.subscribe();
        // The borrow that `wait_for` returns must be dropped here, or `take` would deadlock.
        let is_completed =
            timeout(PROBE_WAIT, states.wait_for(|state| !matches!(state, State::Running))).await.is_ok();
        let result = if is_completed { self.take() } else { None };
        result.unwrap_or_else(|| Some("still waiting for a response from the Kafka cluster".to_owned()))
    }

    /// Takes the stored result, unless it has expired.
    fn take(&self) -> Option<Option<String>> {
        let mut taken = None;
        self.0.send_if_modified(|state| {
            if let State::Completed(reason, at) = state {
                taken = (at.elapsed() < REQUEST_TIMEOUT).then(|| reason.take());
                *state = State::Idle;
            }
            false
        });
        taken
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_one_instance_of_a_check_runs_at_a_time() {
        let background = BackgroundCheck::default();
        let (complete, completed) = tokio::sync::oneshot::channel();
        let other = || async { Some("other".to_owned()) };
        let pending = Some("still waiting for a response from the Kafka cluster".to_owned());
        assert_eq!(background.result(async { completed.await.ok() }).await, pending);
        assert_eq!(background.result(other()).await, pending);
        // The result arrives before the next probe.
        complete.send("first".to_owned()).unwrap();
        background.0.subscribe().wait_for(|state| matches!(state, State::Completed(..))).await.unwrap();
        assert_eq!(background.result(other()).await.as_deref(), Some("first"));
        assert_eq!(background.result(async { None }).await, None);
    }
}
