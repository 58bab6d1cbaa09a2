//! One pool of memory, and a request's share of such pools.
//!
//! A share is reserved whole, immediately or after queueing. One that is larger than the pool takes all of it. Holders
//! that could release theirs early are notified when others wait: one at a time, and the next only if others still wait
//! after that release.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};

/// The unit in which memory is counted, so that the count fits a semaphore.
const UNIT_BYTES: usize = 1 << 10;

#[derive(Debug)]
pub(crate) struct Pool {
    free: Arc<Semaphore>,
    units: usize,
    waiting_count: AtomicUsize,
    requested: Notify,
}

/// The memory that a request has reserved, possibly none. Clones share it: it is released when the last is dropped, or by
/// [`RequestMemoryShare::release`].
///
/// The first part is for the frame, and the second for the response. Until the frame has arrived, the second is its
/// part of the allowance for incomplete frames.
#[derive(Clone, Debug, Default)]
pub(crate) struct RequestMemoryShare([Option<Arc<Held>>; 2]);

#[derive(Debug)]
struct Held {
    pool: Arc<Pool>,
    permits: Mutex<Option<OwnedSemaphorePermit>>,
}

/// A queued reservation.
pub(crate) type PendingShare = Pin<Box<dyn Future<Output = RequestMemoryShare> + Send>>;

impl Pool {
    pub(super) fn new(size_bytes: usize) -> Arc<Self> {
        let units = size_bytes.div_ceil(UNIT_BYTES).clamp(1, u32::MAX as usize);
        Arc::new(Self {
            free: Arc::new(Semaphore::new(units)),
            units,
            waiting_count: AtomicUsize::new(0),
            requested: Notify::new(),
        })
    }

    /// Reserves `bytes`, or queues for them.
    pub(crate) fn take(self: &Arc<Self>, bytes: usize) -> Result<RequestMemoryShare, PendingShare> {
        match self.try_take(bytes) {
            Some(share) => Ok(share),
            None => {
                let permits = Arc::clone(&self.free).acquire_many_owned(self.units_of(bytes));
                let waiter = Waiter::new(Arc::clone(self));
                Err(Box::pin(async move {
                    // The semaphore is never closed.
                    let Ok(permits) = permits.await else { return RequestMemoryShare::default() };
                    RequestMemoryShare::new(Arc::clone(&waiter.0), permits)
                }))
            }
        }
    }

    /// Reserves `bytes` if they are free and nobody waits.
    pub(crate) fn try_take(self: &Arc<Self>, bytes: usize) -> Option<RequestMemoryShare> {
        if bytes == 0 {
            return Some(RequestMemoryShare::default());
        }
        let permits = Arc::clone(&self.free).try_acquire_many_owned(self.units_of(bytes)).ok()?;
        Some(RequestMemoryShare::new(Arc::clone(self), permits))
    }

    /// Reserves `bytes`, after waiting if necessary.
    pub(crate) async fn wait_for(self: &Arc<Self>, bytes: usize) -> RequestMemoryShare {
        match self.take(bytes) {
            Ok(share) => share,
            Err(queued) => queued.await,
        }
    }

    fn units_of(&self, bytes: usize) -> u32 {
        bytes.div_ceil(UNIT_BYTES).min(self.units) as u32
    }

    pub(crate) fn size_bytes(&self) -> usize {
        self.units * UNIT_BYTES
    }

    pub(crate) fn free_bytes(&self) -> usize {
        self.free.available_permits() * UNIT_BYTES
    }

    pub(crate) fn waiting_count(&self) -> usize {
        self.waiting_count.load(Ordering::Acquire)
    }
}

impl RequestMemoryShare {
    fn new(pool: Arc<Pool>, permits: OwnedSemaphorePermit) -> Self {
        Self([Some(Arc::new(Held { pool, permits: Mutex::new(Some(permits)) })), None])
    }

    /// Adds the reservation for the response to that for the frame.
    pub(crate) fn add(&mut self, Self([for_response, _]): Self) {
        if for_response.is_some() {
            self.0[1] = for_response;
        }
    }

    /// Releases what was added.
    pub(crate) fn remove_added(&mut self) {
        self.0[1] = None;
    }

    /// Releases the memory early, when the request no longer holds a significant amount.
    pub(crate) fn release(&self) {
        self.keep_at_most(0);
    }

    /// Releases all but `bytes`, when the request has freed the rest.
    pub(crate) fn keep_at_most(&self, bytes: usize) {
        self.0.iter().flatten().for_each(|held| held.keep_at_most(bytes / UNIT_BYTES));
    }

    /// Releases all but `bytes` of the reservation for the response, once its size is known.
    pub(crate) fn keep_for_response(&self, bytes: usize) {
        if let Some(held) = &self.0[1] {
            held.keep_at_most(bytes / UNIT_BYTES);
        }
    }

    /// Whether other requests wait for memory of this share's pools.
    pub(crate) fn is_needed(&self) -> bool {
        self.0.iter().flatten().any(|held| held.pool.waiting_count() > 0)
    }

    /// Completes when others wait for memory and it is this holder's turn to release it. Never completes for an empty
    /// share.
    pub(crate) async fn release_requested(&self) {
        match &self.0 {
            [None, None] => std::future::pending().await,
            [Some(held), None] | [None, Some(held)] => held.release_requested().await,
            [Some(one), Some(other)] => tokio::select! {
                biased;
                () = one.release_requested() => {}
                () = other.release_requested() => {}
            },
        }
    }
}

impl Held {
    fn keep_at_most(&self, units: usize) {
        let mut permits = self.permits.lock();
        let excess = permits.as_ref().map_or(0, |permits| permits.num_permits().saturating_sub(units));
        if excess == 0 {
            return;
        }
        drop(if units == 0 { permits.take() } else { permits.as_mut().and_then(|held| held.split(excess)) });
        if self.pool.waiting_count() > 0 {
            self.pool.requested.notify_one();
        }
    }

    async fn release_requested(&self) {
        while self.pool.waiting_count() == 0 {
            self.pool.requested.notified().await;
        }
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        self.keep_at_most(0);
    }
}

/// Counts as waiting until dropped.
struct Waiter(Arc<Pool>);

impl Waiter {
    fn new(pool: Arc<Pool>) -> Self {
        pool.waiting_count.fetch_add(1, Ordering::AcqRel);
        pool.requested.notify_one();
        Self(pool)
    }
}

impl Drop for Waiter {
    fn drop(&mut self) {
        self.0.waiting_count.fetch_sub(1, Ordering::AcqRel);
    }
}
