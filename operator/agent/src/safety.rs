//! What the cluster says about this pod's node. Probes need an answer at once, so it is asked in the background.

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

/// How long a probe waits for an answer.
const PATIENCE: Duration = Duration::from_millis(500);
/// How long a question may take.
const ASK_LIMIT: Duration = Duration::from_secs(5);
/// How long a broker that lags is kept from clients: if it took longer for all of them, nobody would be left.
const LAG_MAX: Duration = Duration::from_secs(600);

/// The cluster, asked by this pod's own node.
pub struct Cluster {
    client: Client<Machine>,
    node: NodeId,
    /// A port without authentication, where the node is a broker: it tells when its process ends.
    watched: Option<u16>,
    lag: Question,
    stop: Question,
    run: Arc<Mutex<Run>>,
}

/// What is known of the broker's process.
#[derive(Default)]
struct Run {
    /// When it was seen first.
    seen_at: Option<Instant>,
    has_caught_up: bool,
}

impl Cluster {
    /// The cluster of the node that listens on this port of its pod for other nodes, and on `watched` for clients where it is a
    /// broker.
    pub fn new(machine: Machine, node: NodeId, port: u16, watched: Option<u16>) -> Self {
        let mut config = ClientConfig {
            bootstrap: vec![format!("127.0.0.1:{port}")],
            deadline: ASK_LIMIT,
            request_timeout: ASK_LIMIT,
            metadata_topics_max: usize::MAX,
            ..ClientConfig::default()
        };
        config.connection.client_id = "ottla-agent".to_owned();
        let client = Client::new(machine, config).expect("an address");
        Self {
            client,
            node,
            watched,
            lag: Question::default(),
            stop: Question::default(),
            run: Arc::default(),
        }
    }

    /// Why a broker that serves has not caught up since its start, if it has not.
    pub async fn lags_because(&self) -> Option<String> {
        let port = self.watched.filter(|_| !self.run.lock().has_caught_up)?;
        self.watch(port).await;
        let (client, node) = (self.client.clone(), self.node);
        let reason = self.lag.answer(async move {
            match gate::lagging(&client, node).await {
                Ok(None) => None,
                Ok(Some(at)) => Some(format!("the replica of {at} is not in sync yet")),
                Err(error) => {
                    Some(format!("the broker does not say whether its replicas are in sync: {error}"))
                }
            }
        });
        let reason = reason.await;
        let mut run = self.run.lock();
        let is_late = run.seen_at.is_some_and(|seen_at| seen_at.elapsed() > LAG_MAX);
        if let Some(reason) = reason.as_ref().filter(|_| is_late) {
            tracing::warn!(reason, "clients are sent to the broker, though it still lags");
        }
        let reason = reason.filter(|_| !is_late);
        run.has_caught_up = reason.is_none() && run.seen_at.is_some();
        reason
    }

    /// Notes when the broker is seen first, and forgets about it when its process has ended: the next one has to catch up
    /// anew. A connection tells.
    async fn watch(&self, port: u16) {
        if self.run.lock().seen_at.is_some() {
            return;
        }
        let address = (Ipv4Addr::LOCALHOST, port);
        let Ok(mut stream) = TcpStream::connect(address).await else { return };
        // Another probe may have been faster.
        if self.run.lock().seen_at.replace(Instant::now()).is_some() {
            return;
        }
        let run = Arc::clone(&self.run);
        tokio::spawn(async move {
            loop {
                // Nothing ever comes, but the broker also ends connections that are idle for long.
                let _ = stream.read(&mut [0]).await;
                match TcpStream::connect(address).await {
                    Ok(next) => stream = next,
                    Err(_) => break,
                }
                tokio::time::sleep(PATIENCE).await;
            }
            *run.lock() = Run::default();
        });
    }

    /// Why the node may not stop yet, if others have to catch up first. What nobody says is no reason: where all stop
    /// together, the metadata quorum ends soon. A controller that is no broker cannot ask, and does not wait.
    pub async fn must_stay_because(&self) -> Option<String> {
        self.watched?;
        let client = self.client.clone();
        let stop = Stop {
            nodes: [self.node].into(),
            keep_records: true,
            run: true,
            is_any_ready: true,
            // Whoever stops the pod has decided that.
            allows_unavailable: true,
        };
        let asked = self.stop.answer(async move {
            match gate::may_stop(Some(&client), &stop).await {
                Err(gate::Refusal::Obstacle(obstacle)) => Some(obstacle.to_string()),
                Ok(_) | Err(gate::Refusal::Unknown(_)) => None,
            }
        });
        asked.await
    }
}

/// Something that is asked in the background, once at a time.
#[derive(Default)]
struct Question(Arc<watch::Sender<State>>);

#[derive(Default)]
enum State {
    #[default]
    New,
    Asked,
    /// Nothing, or why not; and since when.
    Answered(Option<String>, Instant),
}

impl Question {
    /// The answer of `ask`, if it comes soon. One that comes later is for the next who wants to know.
    async fn answer(&self, ask: impl Future<Output = Option<String>> + Send + 'static) -> Option<String> {
        if let Some(reason) = self.take() {
            return reason;
        }
        let begins = self.0.send_if_modified(|state| {
            let begins = !matches!(state, State::Asked);
            *state = State::Asked;
            begins
        });
        if begins {
            let state = Arc::clone(&self.0);
            let answered = async move { State::Answered(ask.await, Instant::now()) };
            tokio::spawn(async move { drop(state.send_replace(answered.await)) });
        }
        let mut states = self.0.subscribe();
        // What it waits for is not held on to: it could not be taken.
        let is_answered =
            timeout(PATIENCE, states.wait_for(|state| !matches!(state, State::Asked))).await.is_ok();
        let answer = if is_answered { self.take() } else { None };
        answer.unwrap_or_else(|| Some("the cluster has not answered yet".to_owned()))
    }

    /// An answer that nobody has taken yet, and that is not old.
    fn take(&self) -> Option<Option<String>> {
        let mut taken = None;
        self.0.send_if_modified(|state| {
            if let State::Answered(reason, at) = state {
                taken = (at.elapsed() < ASK_LIMIT).then(|| reason.take());
                *state = State::New;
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
    async fn a_question_is_asked_once_at_a_time() {
        let question = Question::default();
        let slow = |answer: &'static str| async move {
            tokio::time::sleep(PATIENCE * 3 / 2).await;
            Some(answer.to_owned())
        };
        let unanswered = Some("the cluster has not answered yet".to_owned());
        assert_eq!(question.answer(slow("one")).await, unanswered);
        // Probes come later than answers.
        tokio::time::sleep(PATIENCE * 4).await;
        assert_eq!(question.answer(slow("two")).await.as_deref(), Some("one"));
        assert_eq!(question.answer(async { None }).await, None);
    }
}
