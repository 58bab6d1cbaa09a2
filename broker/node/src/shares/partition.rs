//! One group in one partition, for as long as this broker leads the partition and the group uses it.
//!
//! A share partition is first loading, then loaded, and finally closed. It is never reopened: the next fetch creates a
//! new one. Every access to its [`Delivery`] goes through [`SharePartition::with_delivery`], which sees what has changed
//! and wakes the tasks that wait for that, so no caller can forget a wake-up.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::{ErrorCode, Instant, LeaderEpoch, Offset};
use parking_lot::Mutex;
use share::{Delivery, ShareError, ShareKey, WriteNumber};
use tokio::sync::{Notify, watch};

use super::memory::MemoryCharge;
use super::{NOT_LEADER, PartitionId};
use crate::replicas::{Partition, PartitionFetch, TopicKey, WaiterList};

/// The memory of a share partition and its task, without records in flight.
const BASE_SIZE_BYTES: usize = 2 << 10;
/// How long an acknowledgement waits to be stored. This is less than the request timeout of clients.
const ACKNOWLEDGEMENT_TIMEOUT: Duration = Duration::from_secs(15);

const NOT_STORED: ShareError = ShareError::new(
    ErrorCode::CoordinatorNotAvailable,
    "__share_group_state cannot be written. The records may be delivered again.",
);

pub(super) struct SharePartition<E: Env> {
    pub(super) key: ShareKey,
    /// The local replica from which records are delivered.
    pub(super) log: Arc<Partition<E>>,
    pub(super) leader_epoch: LeaderEpoch,
    state: Mutex<State>,
    progress: watch::Sender<Progress>,
    pub(super) last_fetch_time: Mutex<Instant>,
    /// The lock that a fetch holds from choosing an offset until it has acquired the records there.
    pub(super) fetch_turn: tokio::sync::Mutex<()>,
    /// The fetches that wait for the state to load, for released records, or at the lock limit.
    pub(super) waiters: WaiterList,
    /// Signals to the task that there is a change to store, or that the share partition is closed.
    pub(super) changed: Notify,
    /// Signals that records may be due for the dead-letter queue.
    pub(super) archiving: Notify,
}

struct State {
    /// `None` while the share partition is loading, and once it is closed.
    delivery: Option<Delivery>,
    charge: MemoryCharge,
}

/// What acknowledgements wait for.
#[derive(Default)]
struct Progress {
    stored_write: WriteNumber,
    is_closed: bool,
}

impl<E: Env> SharePartition<E> {
    pub(super) fn new(
        key: ShareKey,
        log: Arc<Partition<E>>,
        leader_epoch: LeaderEpoch,
        mut charge: MemoryCharge,
        now: Instant,
    ) -> Self {
        charge.set(BASE_SIZE_BYTES + key.group_id.len());
        Self {
            key,
            log,
            leader_epoch,
            state: Mutex::new(State { delivery: None, charge }),
            progress: watch::Sender::default(),
            last_fetch_time: Mutex::new(now),
            fetch_turn: tokio::sync::Mutex::default(),
            waiters: WaiterList::default(),
            changed: Notify::new(),
            archiving: Notify::new(),
        }
    }

    pub(super) fn id(&self) -> PartitionId {
        PartitionId { topic_id: self.key.topic_id, index: self.key.partition }
    }

    /// Whether the share partition is not closed, and this broker still leads in its epoch.
    pub(super) fn is_current(&self) -> bool {
        self.log.leader_epoch() == Some(self.leader_epoch) && !self.progress.borrow().is_closed
    }

    /// A read of the log that fails once the leader epoch has changed.
    pub(super) fn read_request(&self, offset: Offset, max_bytes: i32) -> PartitionFetch {
        PartitionFetch {
            topic: TopicKey::Id(self.key.topic_id),
            partition: self.key.partition,
            current_leader_epoch: self.leader_epoch,
            fetch_offset: offset,
            last_fetched_epoch: LeaderEpoch::NONE,
            log_start_offset: Offset::UNKNOWN,
            max_bytes,
        }
    }

    pub(super) fn set_loaded(&self, delivery: Delivery) {
        let previous = self.state.lock().delivery.replace(delivery);
        assert!(previous.is_none(), "a share partition is loaded only once");

        self.archiving.notify_one();
        self.waiters.wake_all();
    }

    /// Runs `action`, and wakes the tasks that its changes concern. Returns `None` unless the state is loaded.
    pub(super) fn with_delivery<R>(&self, action: impl FnOnce(&mut Delivery) -> R) -> Option<R> {
        let State { delivery, charge } = &mut *self.state.lock();
        let delivery = delivery.as_mut()?;
        let needed_before = delivery.needed_write();
        let stored_before = delivery.stored_write();
        let start_before = delivery.offsets().start;

        let result = action(delivery);
        assert!(delivery.offsets().start >= start_before, "the start offset never moves back");
        charge.set(BASE_SIZE_BYTES + self.key.group_id.len() + delivery.size_bytes());

        if delivery.needed_write() > needed_before {
            self.changed.notify_one();
        }

        let has_stored = delivery.stored_write() > stored_before;
        if has_stored {
            self.progress.send_replace(Progress { stored_write: delivery.stored_write(), is_closed: false });
            if delivery.is_archiving() {
                self.archiving.notify_one();
            }
        }

        // A stored write makes released records available. A higher start offset makes new ones available.
        if has_stored || delivery.offsets().start > start_before {
            self.waiters.wake_all();
        }
        Some(result)
    }

    /// Waits until `write` is committed. After an error it may still be.
    pub(super) async fn wait_until_stored(&self, env: &E, write: WriteNumber) -> Result<(), ShareError> {
        let mut receiver = self.progress.subscribe();
        let stored = async {
            let last =
                receiver.wait_for(|progress| progress.stored_write >= write || progress.is_closed).await;
            match last {
                Ok(progress) if progress.stored_write >= write => Ok(()),
                _ => Err(NOT_LEADER),
            }
        };
        env::timeout(env, ACKNOWLEDGEMENT_TIMEOUT, stored).await.unwrap_or(Err(NOT_STORED))
    }

    /// Closes the share partition if that loses nothing. The next fetch then loads the state again.
    pub(super) fn close_if_idle(&self) {
        // Checking and removing are one step, so that no fetch acquires records in between.
        let idle = self.state.lock().delivery.take_if(|delivery| delivery.is_idle());
        if idle.is_some() {
            self.close();
        }
    }

    /// Drops all locks and unstored changes, fails the waiting acknowledgements, and ends the task.
    pub(super) fn close(&self) {
        self.state.lock().delivery = None;
        self.progress.send_modify(|progress| progress.is_closed = true);
        self.waiters.wake_all();
        self.changed.notify_one();
    }
}
