//! One group in one partition, for as long as this broker leads it and the group uses it.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::{ErrorCode, Instant, LeaderEpoch};
use parking_lot::Mutex;
use share::{Delivery, Refusal, ShareKey};
use tokio::sync::{Notify, watch};

use super::{Charge, NOT_LEADER};
use crate::replicas::{Partition, WaiterList};

/// With its task.
const SIZE_BYTES: usize = 2 << 10;
/// Less than the request timeout of clients.
const ACKNOWLEDGEMENT_LIMIT: Duration = Duration::from_secs(15);

pub(super) struct SharePartition<E: Env> {
    pub(super) key: ShareKey,
    pub(super) log: Arc<Partition<E>>,
    pub(super) epoch: LeaderEpoch,
    /// No delivery while it is loading, and once it is closed.
    state: Mutex<(Option<Delivery>, Charge)>,
    /// The last confirmed write, and whether it is closed.
    progress: watch::Sender<(u64, bool)>,
    pub(super) used_at: Mutex<Instant>,
    /// Held from choosing an offset until its records are acquired.
    pub(super) reading: tokio::sync::Mutex<()>,
    /// The fetches that wait for the state, for released records, or at the lock limit.
    pub(super) waiters: WaiterList,
    /// Wakes its task.
    pub(super) changed: Notify,
    /// Signals that records may be due for the dead-letter queue.
    pub(super) archiving: Notify,
}

impl<E: Env> SharePartition<E> {
    pub(super) fn new(
        key: ShareKey,
        log: Arc<Partition<E>>,
        epoch: LeaderEpoch,
        mut charge: Charge,
        now: Instant,
    ) -> Self {
        charge.set(SIZE_BYTES + key.group_id.len());
        let (progress, reading, waiters, changed) = Default::default();
        Self {
            key,
            log,
            epoch,
            state: Mutex::new((None, charge)),
            progress,
            used_at: Mutex::new(now),
            reading,
            waiters,
            changed,
            archiving: Notify::new(),
        }
    }

    pub(super) fn is_current(&self) -> bool {
        self.log.leader_epoch() == Some(self.epoch) && !self.progress.borrow().1
    }

    pub(super) fn set_loaded(&self, delivery: Delivery) {
        self.state.lock().0 = Some(delivery);
        self.archiving.notify_one();
        self.waiters.wake_all();
    }

    /// Runs `change` if the state is loaded, and wakes whoever that concerns.
    pub(super) fn change<R>(&self, change: impl FnOnce(&mut Delivery) -> R) -> Option<R> {
        let (delivery, charge) = &mut *self.state.lock();
        let delivery = delivery.as_mut()?;
        let needed = delivery.needed_write();
        let stored = delivery.stored_write();
        let start = delivery.offsets().start;
        let result = change(delivery);
        charge.set(SIZE_BYTES + self.key.group_id.len() + delivery.size_bytes());
        if delivery.needed_write() > needed {
            self.changed.notify_one();
        }
        if delivery.stored_write() > stored {
            self.progress.send_replace((delivery.stored_write(), false));
            if delivery.is_archiving() {
                self.archiving.notify_one();
            }
        }
        if delivery.stored_write() > stored || delivery.offsets().start > start {
            self.waiters.wake_all();
        }
        Some(result)
    }

    pub(super) async fn stored(&self, env: &E, write: u64) -> Result<(), Refusal> {
        let mut progress = self.progress.subscribe();
        let is_stored = async {
            progress
                .wait_for(|&(stored, is_closed)| stored >= write || is_closed)
                .await
                .is_ok_and(|it| it.0 >= write)
        };
        match env::timeout(env, ACKNOWLEDGEMENT_LIMIT, is_stored).await {
            Some(true) => Ok(()),
            Some(false) => Err(NOT_LEADER),
            None => Err((
                ErrorCode::CoordinatorNotAvailable,
                "__share_group_state cannot be written. The records may be delivered again.",
            )),
        }
    }

    /// Closes it if that loses nothing. The next fetch then loads the state again.
    pub(super) fn close_if_idle(&self) {
        let idle = self.state.lock().0.take_if(|it| {
            it.deadline().is_none() && !it.is_archiving() && it.needed_write() == it.stored_write()
        });
        if idle.is_some() {
            self.close();
        }
    }

    pub(super) fn close(&self) {
        self.state.lock().0 = None;
        self.progress.send_modify(|(_, is_closed)| *is_closed = true);
        self.waiters.wake_all();
        self.changed.notify_one();
    }
}
