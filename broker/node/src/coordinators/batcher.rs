//! Combines concurrent requests to one broker, for transactions and share groups.
//!
//! An entry is sent at once while few requests are in flight. Otherwise it waits for one of them to end, and shares the
//! next request with the other entries that have arrived meanwhile. A slow request stops counting, so that a
//! stalled partition delays only the entries in the same request.

use std::collections::{BTreeMap, VecDeque};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::NodeId;
use parking_lot::Mutex;
use tokio::sync::oneshot;

use crate::context::NodeContext;
use crate::coordinators::brokers::BrokerConnections;
use crate::raft::MetadataCache;

/// The most requests in flight to one broker, not counting the slow ones.
const IN_FLIGHT_COUNT_MAX: usize = 3;
/// The time after which a request is slow, and how many slow ones may be in flight to one broker.
/// Each has a connection of its own.
const SLOW_AFTER: Duration = Duration::from_millis(50);
const SLOW_COUNT_MAX: usize = 16;
/// The most entries in one request. The limit bounds the cost of each entry's search through the
/// whole response.
const ENTRY_COUNT_MAX: usize = 256;
/// No entry is added to a request that has this many partitions.
const PARTITION_COUNT_MAX: usize = 10_000;

/// One caller's part of a request.
pub(super) trait Entry: Send + Sync + Sized + 'static {
    type Request: wire::Request<Response: Send + Sync> + Send + Sync;

    /// Whether both entries have the same key, so that one response could not keep their results
    /// apart.
    fn has_same_key(&self, other: &Self) -> bool;

    /// Whether one request can carry both entries.
    fn combines_with(&self, _other: &Self) -> bool {
        true
    }

    fn partition_count(&self) -> usize;

    fn request(entries: Vec<Self>, version: i16) -> Self::Request;
}

/// The response to the request that carried an entry, or why there is none.
type Reply<T> = Result<Arc<<<T as Entry>::Request as wire::Request>::Response>, String>;

/// Sends entries of one kind to other brokers.
pub(super) struct RequestBatcher<E: Env, T: Entry> {
    node: Arc<NodeContext<E>>,
    connections: BrokerConnections<E>,
    queues: Mutex<BTreeMap<NodeId, Queue<T>>>,
}

/// The entries for one broker.
struct Queue<T: Entry> {
    waiting: VecDeque<(T, oneshot::Sender<Reply<T>>)>,
    /// The number of tasks that send this queue's entries.
    task_count: usize,
    /// The number of tasks that wait for a slow response, and have been replaced.
    slow_count: usize,
}

impl<E: Env, T: Entry> RequestBatcher<E, T> {
    /// Creates a batcher. `purpose` becomes the end of the client id of its connections.
    pub(super) fn new(
        node: &Arc<NodeContext<E>>,
        metadata: &Arc<MetadataCache>,
        purpose: &'static str,
    ) -> Arc<Self> {
        let connections = BrokerConnections::new(node, metadata, purpose);
        Arc::new(Self { node: Arc::clone(node), connections, queues: Mutex::default() })
    }

    /// Sends `entry`. The response may also have the results of other entries.
    pub(super) async fn send(self: &Arc<Self>, broker: NodeId, entry: T) -> Reply<T> {
        let (sender, receiver) = oneshot::channel();
        let needs_task = self.queues.lock().entry(broker).or_insert_with(Queue::new).push(entry, sender);
        if needs_task {
            self.spawn_sender(broker);
        }
        receiver.await.unwrap_or_else(|_| Err("this broker is shutting down".to_owned()))
    }

    fn spawn_sender(self: &Arc<Self>, broker: NodeId) {
        self.node.spawn("send-combined-requests", Arc::clone(self).send_waiting(broker));
    }

    /// Starts a task in place of one whose request is slow. Returns `false` if too many requests
    /// are slow already.
    fn replace_sender(self: &Arc<Self>, broker: NodeId) -> bool {
        let mut queues = self.queues.lock();
        let Some(queue) = queues.get_mut(&broker).filter(|queue| queue.slow_count < SLOW_COUNT_MAX) else {
            return false;
        };
        queue.slow_count += 1;
        self.spawn_sender(broker);
        true
    }

    async fn send_waiting(self: Arc<Self>, broker: NodeId) {
        loop {
            let batch = self.queues.lock().get_mut(&broker).and_then(Queue::next_batch);
            let Some((entries, senders)) = batch else { return };
            let mut request = pin!(self.connections.request(broker, |version| T::request(entries, version)));
            let (is_replaced, response) = match env::timeout(&self.node.env, SLOW_AFTER, &mut request).await {
                Some(response) => (false, response),
                None => (self.replace_sender(broker), request.await),
            };
            let reply = response.map(Arc::new).map_err(|error| error.to_string());
            for sender in senders {
                // The producer may have disconnected.
                let _ = sender.send(reply.clone());
            }
            if is_replaced {
                self.queues.lock().entry(broker).and_modify(|queue| queue.slow_count -= 1);
                return;
            }
        }
    }
}

/// The entries of one request, and where their replies go.
type Batch<T> = (Vec<T>, Vec<oneshot::Sender<Reply<T>>>);

impl<T: Entry> Queue<T> {
    fn new() -> Self {
        Self { waiting: VecDeque::new(), task_count: 0, slow_count: 0 }
    }

    /// Queues an entry, and returns whether the caller must start another task.
    fn push(&mut self, entry: T, sender: oneshot::Sender<Reply<T>>) -> bool {
        self.waiting.push_back((entry, sender));
        let needs_task = self.task_count < IN_FLIGHT_COUNT_MAX;
        self.task_count += usize::from(needs_task);
        needs_task
    }

    /// The oldest entries that fit into one request. After `None`, the calling task must end.
    fn next_batch(&mut self) -> Option<Batch<T>> {
        let mut entries = Vec::<T>::new();
        let mut senders = Vec::new();
        let mut partition_count = 0;
        while entries.len() < ENTRY_COUNT_MAX
            && partition_count < PARTITION_COUNT_MAX
            && let Some((entry, sender)) = self.waiting.pop_front()
        {
            if sender.is_closed() {
                continue;
            }
            if entries.iter().any(|other| other.has_same_key(&entry) || !other.combines_with(&entry)) {
                self.waiting.push_front((entry, sender));
                break;
            }
            partition_count += entry.partition_count();
            entries.push(entry);
            senders.push(sender);
        }

        self.task_count -= usize::from(entries.is_empty());
        (!entries.is_empty()).then_some((entries, senders))
    }
}

#[cfg(test)]
mod tests {
    use wire::write_txn_markers_request::WritableTxnMarker;

    use super::*;

    #[test]
    fn waiting_entries_share_a_request_unless_they_have_the_same_key() {
        let mut queue = Queue::<WritableTxnMarker>::new();
        let mut receivers = Vec::new();
        let mut task_count = 0;
        for producer_id in [1, 2, 3, 4, 2, 5] {
            let (sender, receiver) = oneshot::channel();
            let marker = WritableTxnMarker { producer_id, ..Default::default() };
            task_count += usize::from(queue.push(marker, sender));
            receivers.push(receiver);
        }

        assert_eq!(task_count, IN_FLIGHT_COUNT_MAX);
        drop(receivers.remove(2));
        let mut next = || {
            let (markers, _) = queue.next_batch()?;
            Some(markers.iter().map(|marker| marker.producer_id).collect::<Vec<_>>())
        };
        assert_eq!([next(), next(), next()], [Some(vec![1, 2, 4]), Some(vec![2, 5]), None]);
        assert!(queue.push(WritableTxnMarker::default(), oneshot::channel().0), "a task has ended");
    }
}
