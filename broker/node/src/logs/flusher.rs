//! Flushing: on request, and in the background after a segment roll, which keeps recovery after a crash short.
//!
//! Each log directory has its own queue and task for background flushes, so a slow disk delays no other.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::Offset;
use parking_lot::Mutex;
use storage::{FlushScope, LogError};
use tokio::sync::{Notify, Semaphore};

use super::{LogDirs, LogManager, LogOwner, PartitionKey};
use crate::context::spawn_detached;

/// How long a background flush may hold up the next one.
const FLUSH_WAIT_MAX: Duration = Duration::from_secs(10);
/// How many logs of one directory are flushed at once. Each takes a thread, and keeps its files open.
const FLUSH_CONCURRENCY: usize = 32;

/// The queues and concurrency limits of a node's flushes.
pub(super) struct Flusher<P> {
    /// A queue for each log directory, and a last one for logs whose stalled lock hides their directory.
    queues: Vec<FlushQueue<P>>,
    /// The slots for the flushes of each log directory.
    slots: Arc<BTreeMap<PathBuf, Semaphore>>,
}

/// Logs that wait for a background flush.
struct FlushQueue<P> {
    logs: Mutex<BTreeMap<PartitionKey, Arc<P>>>,
    added: Notify,
}

impl<P> Flusher<P> {
    pub(super) fn new<E: Env>(dirs: &LogDirs<E>) -> Self {
        let slots =
            dirs.all.iter().map(|dir| (dir.log_dir.path().to_owned(), Semaphore::new(FLUSH_CONCURRENCY)));
        let queues =
            (0..=dirs.all.len()).map(|_| FlushQueue { logs: Mutex::default(), added: Notify::new() });
        Self { queues: queues.collect(), slots: Arc::new(slots.collect()) }
    }

    pub(super) fn clear(&self) {
        for queue in &self.queues {
            queue.logs.lock().clear();
        }
    }
}

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Makes the records before `end` durable. A disk error is reported as well as returned.
    ///
    /// The flush starts at once, and goes on if the future is dropped. So a caller can start many before it waits for any.
    pub(crate) fn flush(
        &self,
        partition: &Arc<P>,
        end: Offset,
    ) -> impl Future<Output = Result<(), LogError>> + use<E, P> {
        self.start_flush(partition, FlushScope::UpTo(end))
    }

    /// Makes the whole log durable. A disk error is reported as well as returned.
    pub(crate) async fn flush_all(&self, partition: &Arc<P>) -> Result<(), LogError> {
        self.start_flush(partition, FlushScope::All).await
    }

    /// Starts the flush that the high watermark may wait for after a change of the log's role or config.
    pub(crate) fn flush_if_needed(&self, partition: &Arc<P>) {
        if let Some(Some(end)) = partition.try_with(|log| log.needs_flush().then(|| log.log_end_offset())) {
            drop(self.flush(partition, end));
        }
    }

    fn start_flush(
        &self,
        partition: &Arc<P>,
        scope: FlushScope,
    ) -> impl Future<Output = Result<(), LogError>> + use<E, P> {
        let owner = Arc::clone(partition);
        let failures = Arc::clone(&self.failures);
        let all_slots = Arc::clone(&self.flusher.slots);

        spawn_detached(&self.node.env, "flush", async move {
            let slots =
                owner.with(|log| all_slots.get(log.dir().parent()?)).expect("a log is in a log directory");
            storage::flush_in_slot(&*owner, scope, slots)
                .await
                .inspect(|()| owner.on_flushed())
                .inspect_err(|error| failures.log_failed(owner.topic_partition(), error))
        })
    }

    /// Queues a background flush of everything that is in the log now. The caller must not hold its lock.
    pub(crate) fn flush_soon(&self, partition: &Arc<P>) {
        let dir = partition.try_with(|log| self.dirs.containing(log).index);
        let queue = &self.flusher.queues[dir.unwrap_or(self.dirs.all.len())];

        queue.logs.lock().insert(partition.key(), Arc::clone(partition));
        queue.added.notify_one();
    }

    pub(super) fn start_flushers(self: &Arc<Self>) {
        for queue_index in 0..self.flusher.queues.len() {
            self.node.spawn("flusher", Arc::clone(self).flush_loop(queue_index));
        }
    }

    async fn flush_loop(self: Arc<Self>, queue_index: usize) {
        let queue = &self.flusher.queues[queue_index];
        loop {
            let next = queue.logs.lock().pop_first();
            match next {
                // After the timeout, a stalled flush continues in its own task, and the queue moves
                // on.
                Some((_, partition)) => {
                    drop(env::timeout(&self.node.env, FLUSH_WAIT_MAX, self.flush_all(&partition)).await)
                }
                None => queue.added.notified().await,
            }
        }
    }
}
