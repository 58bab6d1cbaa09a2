//! Flushing: on request, and in the background after a segment roll, which keeps recovery after a crash short.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::Offset;
use parking_lot::Mutex;
use storage::LogError;
use tokio::sync::Notify;

use super::{LogManager, LogOwner, PartitionKey};
use crate::context::spawn_detached;

/// How long a background flush may hold up the next one.
const FLUSH_WAIT_MAX: Duration = Duration::from_secs(10);

/// The logs that wait for a background flush. Each is listed at most once.
pub(super) struct Flusher<P> {
    queue: Mutex<BTreeMap<PartitionKey, Arc<P>>>,
    work: Notify,
}

impl<P> Default for Flusher<P> {
    fn default() -> Self {
        Self { queue: Mutex::default(), work: Notify::new() }
    }
}

impl<P> Flusher<P> {
    pub(super) fn clear(&self) {
        self.queue.lock().clear();
    }
}

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Makes the records before `end` durable. A disk error is reported as well as returned.
    pub(crate) async fn flush(&self, partition: &Arc<P>, end: Offset) -> Result<(), LogError> {
        let owner = Arc::clone(partition);
        self.run_flush(partition, async move { storage::flush(&*owner, end).await }).await
    }

    /// As [`LogManager::flush`], for the whole log.
    pub(crate) async fn flush_all(&self, partition: &Arc<P>) -> Result<(), LogError> {
        let owner = Arc::clone(partition);
        self.run_flush(partition, async move { storage::flush_all(&*owner).await }).await
    }

    async fn run_flush(
        &self,
        partition: &Arc<P>,
        flush: impl Future<Output = Result<(), LogError>> + Send + 'static,
    ) -> Result<(), LogError> {
        let (owner, failures) = (Arc::clone(partition), Arc::clone(&self.failures));
        let flush = async move {
            flush
                .await
                .inspect(|()| owner.on_flushed())
                .inspect_err(|error| failures.log_failed(owner.at(), error))
        };
        spawn_detached(&self.node.env, "flush", flush).await
    }

    /// Queues a background flush of everything that is in the log now.
    pub(crate) fn flush_soon(&self, partition: &Arc<P>) {
        self.flusher.queue.lock().insert(partition.key(), Arc::clone(partition));
        self.flusher.work.notify_one();
    }

    pub(super) async fn flush_loop(self: Arc<Self>) {
        loop {
            let next = self.flusher.queue.lock().pop_first();
            match next {
                // A stalled flush goes on by itself.
                Some((_, partition)) => {
                    drop(env::timeout(&self.node.env, FLUSH_WAIT_MAX, self.flush_all(&partition)).await)
                }
                None => self.flusher.work.notified().await,
            }
        }
    }
}
