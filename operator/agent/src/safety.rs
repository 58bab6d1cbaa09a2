//! Checks with the Kafka cluster whether this pod's node has caught up, and whether it may stop. Probes need an immediate
//! response, so the requests run in the background.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use client::{Client, ClientConfig};
use env::machine::Machine;
use gate::Stop;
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
/// How long a lagging broker is reported as not ready. Without a limit, all brokers could stay unready at once.
const LAG_MAX: Duration = Duration::from_secs(600);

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
    /// When the agent first connected to it.
    seen_at: Option<Instant>,
    has_caught_up: bool,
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

    /// The reason why a running broker has not caught up since it started; `None` once it has.
    pub async fn lag_reason(&self) -> Option<String> {
        let port = self.watched_port.filter(|_| !self.process.lock().has_caught_up)?;
        self.watch(port).await;
        let (client, node) = (self.client.clone(), self.node);
        let reason = self.lag.result(async move {
            match gate::lagging_partition(&client, node).await {
                Ok(None) => None,
                Ok(Some(at)) => Some(format!("the replica of {at} is not in sync yet")),
                Err(error) => {
                    Some(format!("failed to check whether the broker's replicas are in sync: {error}"))
                }
            }
        });
        let reason = reason.await;
        let mut process = self.process.lock();
        let is_late = process.seen_at.is_some_and(|seen_at| seen_at.elapsed() > LAG_MAX);
        if let Some(reason) = reason.as_ref().filter(|_| is_late) {
            tracing::warn!(
                reason,
                "the broker has not caught up within 10 minutes; reporting it as ready anyway"
            );
        }
        let reason = reason.filter(|_| !is_late);
        process.has_caught_up = reason.is_none() && process.seen_at.is_some();
        reason
    }

    /// Records when the broker process is first seen, and holds a connection to detect its exit. That resets the state,
    /// because the next process has to catch up again.
    async fn watch(&self, port: u16) {
        if self.process.lock().seen_at.is_some() {
            return;
        }
        let address = (Ipv4Addr::LOCALHOST, port);
        let Ok(mut stream) = TcpStream::connect(address).await else { return };
        // A concurrent probe may already have started the watch.
        if self.process.lock().seen_at.replace(Instant::now()).is_some() {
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
                Err(gate::Refusal::Obstacle(obstacle)) => Some(obstacle.to_string()),
                Ok(_) | Err(gate::Refusal::Unknown(_)) => None,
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

    #[tokio::test(start_paused = true)]
    async fn only_one_instance_of_a_check_runs_at_a_time() {
        let background = BackgroundCheck::default();
        let slow = |result: &'static str| async move {
            tokio::time::sleep(PROBE_WAIT * 3 / 2).await;
            Some(result.to_owned())
        };
        let pending = Some("still waiting for a response from the Kafka cluster".to_owned());
        assert_eq!(background.result(slow("one")).await, pending);
        // The result arrives before the next probe.
        tokio::time::sleep(PROBE_WAIT * 4).await;
        assert_eq!(background.result(slow("two")).await.as_deref(), Some("one"));
        assert_eq!(background.result(async { None }).await, None);
    }
}
