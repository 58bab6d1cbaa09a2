//! The topic: reads it to its end before each request, and writes to it by compare-and-set.
//! `docs/decisions/0022-a-registry-without-a-leader.md` explains how.

mod reader;
mod topic;
mod writer;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use client::{Client, ClientConfig, ClientError};
use env::Env;
use futures::future::BoxFuture;
use model::{PartitionIndex, TopicPartition};
use parking_lot::Mutex;

pub use reader::View;

use crate::error::{ApiError, Result, code};
use crate::store::State;

/// How long a request waits for the end of the topic.
const READ_LIMIT: Duration = Duration::from_secs(15);

/// The registry's topic. Clones share it.
#[derive(Clone)]
pub struct Log<E: Env>(Arc<Shared<E>>);

struct Shared<E: Env> {
    client: Client<E>,
    partition: TopicPartition,
    replication_factor: Option<i16>,
    /// The view that is being brought up to date, and the number of the last round that did so.
    reading: Arc<tokio::sync::Mutex<(View, u64)>>,
    rounds_begun: AtomicU64,
    /// The view at the end of the last round; `None` before the first.
    published: Mutex<Option<Arc<View>>>,
    writing: tokio::sync::Mutex<writer::Writer>,
    /// The id of this replica's last write, until the reader has found it.
    awaited_write: AtomicU64,
    conflicts: AtomicU64,
}

/// Adjusts the settings of a client for a [`Log`].
pub fn configure(config: &mut ClientConfig) {
    config.request_timeout = Duration::from_secs(5);
    config.deadline = READ_LIMIT - Duration::from_secs(1);
    config.retry_backoff_min = Duration::from_millis(20);
    config.retry_backoff_max = Duration::from_millis(250);
    config.connect_stagger = Some(Duration::from_millis(250));
    // A topic that was created again is noticed by its id.
    config.metadata_age_max = Duration::from_secs(5);
    config.unknown_topic_patience = Duration::ZERO;
}

impl<E: Env> Log<E> {
    /// The log in `topic`, which the first write creates. `client` must be [configured](configure) for it.
    pub fn new(client: Client<E>, topic: &str, replication_factor: Option<i16>) -> Self {
        Self(Arc::new(Shared {
            client,
            partition: TopicPartition::new(topic, PartitionIndex(0)),
            replication_factor,
            reading: Default::default(),
            rounds_begun: AtomicU64::new(0),
            published: Mutex::new(None),
            writing: Default::default(),
            awaited_write: AtomicU64::new(0),
            conflicts: AtomicU64::new(0),
        }))
    }

    /// The client of the cluster.
    pub fn client(&self) -> &Client<E> {
        &self.0.client
    }

    /// The topic's name.
    pub fn topic(&self) -> &str {
        &self.0.partition.topic
    }

    /// The last view that was read to its end, which may be stale; `None` while the topic is being loaded.
    pub fn last_view(&self) -> Option<Arc<View>> {
        self.0.published.lock().clone()
    }

    /// How many writes were decided again, because another replica wrote first.
    pub fn conflicts(&self) -> u64 {
        self.0.conflicts.load(Ordering::Relaxed)
    }

    /// A view with every write that was acknowledged, by any replica, before this call. Cancel-safe.
    pub async fn read(&self) -> Result<Arc<View>> {
        match env::timeout(self.client().env(), READ_LIMIT, self.catch_up()).await {
            Some(view) => view.map_err(|error| self.failure("read", &error)),
            None => {
                let cause = self
                    .client()
                    .last_retried_error()
                    .map(|error| format!("; last error: {error}"))
                    .unwrap_or_default();
                Err(ApiError::new(
                    code::TIMEOUT,
                    format!(
                        "Topic {} was not read to its end within {READ_LIMIT:?}{cause}; try again",
                        self.topic()
                    ),
                ))
            }
        }
    }

    /// Concurrent callers share a round, but only one that began after they arrived.
    async fn catch_up(&self) -> std::result::Result<Arc<View>, ClientError> {
        let begun_before = self.0.rounds_begun.load(Ordering::SeqCst);
        let mut reading = Arc::clone(&self.0.reading).lock_owned().await;
        if let Some(view) = self.last_view().filter(|_| reading.1 > begun_before) {
            return Ok(view);
        }

        // The round outlives its caller. On a slow line, one fetch can take longer than any caller waits.
        let (sender, ended) = tokio::sync::oneshot::channel();
        let log = self.clone();
        self.client().env().spawn("registry-read", async move {
            let _ = sender.send(log.run_round(&mut reading).await);
        });
        ended.await.unwrap_or(Err(ClientError::ShutDown))
    }

    async fn run_round(&self, reading: &mut (View, u64)) -> std::result::Result<Arc<View>, ClientError> {
        let round = self.0.rounds_begun.fetch_add(1, Ordering::SeqCst) + 1;
        self.read_to_end(&mut reading.0).await?;
        reading.1 = round;
        let view = Arc::new(reading.0.clone());
        *self.0.published.lock() = Some(Arc::clone(&view));
        Ok(view)
    }

    /// Runs `work`, which may parse schemas, on a thread for computations. A parser's panic fails only this request.
    pub fn compute<T: Send + 'static>(
        &self,
        view: &Arc<View>,
        work: impl FnOnce(&State) -> Result<T> + Send + 'static,
    ) -> BoxFuture<'static, Result<T>> {
        let env = self.client().env().clone();
        let view = Arc::clone(view);
        let guarded = move || std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| work(&view.state)));
        let failed =
            |_| Err(ApiError::invalid_schema("the parser failed on it; the registry's log has the cause"));
        Box::pin(async move { env.compute(guarded).await.unwrap_or_else(failed) })
    }

    fn failure(&self, action: &str, error: &ClientError) -> ApiError {
        let code = if error.is_timeout() { code::TIMEOUT } else { code::STORE };
        ApiError::new(code, format!("Failed to {action} topic {}: {error}", self.topic()))
    }
}
