//! Fetches that wait for data: the purgatory.
//!
//! A waiting fetch is one [`FetchWaiter`], registered with each partition that it reads. An append reports its size to
//! the partition's [`WaiterList`]. The waiter wakes its fetch once it has `min_bytes`, or immediately when the partition
//! changes in a way that the fetch must see. Deadlines use the environment's timers.

use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use tokio::sync::Notify;

/// One waiting fetch.
#[derive(Debug)]
pub(crate) struct FetchWaiter {
    missing_bytes: AtomicI64,
    woken: Notify,
}

impl FetchWaiter {
    /// A fetch that waits for `missing_bytes`.
    pub(crate) fn new(missing_bytes: i64) -> Arc<Self> {
        Arc::new(Self { missing_bytes: AtomicI64::new(missing_bytes), woken: Notify::new() })
    }

    /// Counts bytes that are readable.
    pub(crate) fn add(&self, bytes: i64) {
        let missing_before = self.missing_bytes.fetch_sub(bytes, Ordering::AcqRel);
        if missing_before <= bytes {
            self.woken.notify_one();
        }
    }

    /// Ends the wait, even if bytes are missing.
    pub(crate) fn wake(&self) {
        self.woken.notify_one();
    }

    /// Completes once the bytes are readable or [`FetchWaiter::wake`] was called, even if that happened before this call.
    pub(crate) async fn woken(&self) {
        self.woken.notified().await;
    }
}

/// The fetches that wait at one partition.
#[derive(Debug, Default)]
pub(crate) struct WaiterList {
    waiters: Mutex<Vec<Weak<FetchWaiter>>>,
}

impl WaiterList {
    /// Registers a fetch until it is dropped.
    pub(crate) fn add(&self, waiter: &Arc<FetchWaiter>) {
        let mut waiters = self.waiters.lock();
        // Remove completed fetches here too, so that they do not accumulate on an idle partition.
        if waiters.len() == waiters.capacity() {
            waiters.retain(|waiter| waiter.strong_count() > 0);
        }
        waiters.push(Arc::downgrade(waiter));
    }

    /// Notifies all waiting fetches that `bytes` became readable, and removes those that have completed.
    pub(crate) fn bytes_arrived(&self, bytes: i64) {
        self.waiters.lock().retain(|waiter| {
            let Some(waiter) = waiter.upgrade() else { return false };
            waiter.add(bytes);
            true
        });
    }

    /// Wakes and removes all waiters, after a change that is not a known number of new bytes.
    pub(crate) fn wake_all(&self) {
        for waiter in self.waiters.lock().drain(..) {
            if let Some(waiter) = waiter.upgrade() {
                waiter.wake();
            }
        }
    }

    /// The number of waiting fetches.
    #[cfg(test)]
    pub(crate) fn len(&self) -> usize {
        self.waiters.lock().iter().filter(|waiter| waiter.strong_count() > 0).count()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt;

    #[test]
    fn a_fetch_wakes_once_its_bytes_are_there() {
        let list = WaiterList::default();
        let waiter = FetchWaiter::new(10);
        list.add(&waiter);

        list.bytes_arrived(4);
        assert!(waiter.woken().now_or_never().is_none());

        list.bytes_arrived(6);
        assert!(waiter.woken().now_or_never().is_some());
    }

    #[test]
    fn completed_fetches_are_removed() {
        let list = WaiterList::default();
        for _ in 0..1000 {
            list.add(&FetchWaiter::new(1));
        }
        assert_eq!(list.len(), 0);
        assert!(list.waiters.lock().capacity() <= 8);
    }
}
