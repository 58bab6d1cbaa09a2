//! The memory pool for the requests of all connections.
//!
//! A share is reserved whole, immediately or after queueing. Holders that could release theirs early are notified when
//! others wait: one at a time, and the next only if others still wait after that release.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};

/// The largest frame that uses the pool for small frames. It exceeds the default size of produce requests.
const SMALL_FRAME_BYTES_MAX: usize = 2 << 20;
/// Small frames get one in this many bytes of the request memory.
const SMALL_FRAME_SHARE: usize = 2;
/// The unit in which request memory is counted, so that the count fits a semaphore.
pub(super) const MEMORY_UNIT_BYTES: usize = 1 << 10;

/// The bytes that requests of all connections may hold together. A frame larger than its part takes the whole part.
#[derive(Clone, Debug)]
pub(crate) struct RequestMemory {
    pub(super) small: Arc<MemoryPart>,
    large: Arc<MemoryPart>,
}

#[derive(Debug)]
pub(super) struct MemoryPart {
    pub(super) free: Arc<Semaphore>,
    units: usize,
    waiting_count: AtomicUsize,
    wanted: Notify,
}

/// A reservation of request memory, possibly empty. Clones share it: it is released when the last is dropped, or by
/// [`RequestMemoryShare::release`].
#[derive(Clone, Debug, Default)]
pub(crate) struct RequestMemoryShare(Option<Arc<Held>>);

#[derive(Debug)]
struct Held {
    part: Arc<MemoryPart>,
    permits: Mutex<Option<OwnedSemaphorePermit>>,
}

/// A queued reservation.
pub(super) type PendingShare = Pin<Box<dyn Future<Output = RequestMemoryShare> + Send>>;

impl RequestMemory {
    /// A pool of `size_bytes`.
    pub(crate) fn new(size_bytes: usize) -> Self {
        let units = size_bytes.div_ceil(MEMORY_UNIT_BYTES).clamp(2, u32::MAX as usize);
        let small_units = (units / SMALL_FRAME_SHARE).max(1);
        Self { small: MemoryPart::new(small_units), large: MemoryPart::new(units - small_units) }
    }

    /// What is free now, in bytes.
    pub(crate) fn free_bytes(&self) -> usize {
        (self.small.free.available_permits() + self.large.free.available_permits()) * MEMORY_UNIT_BYTES
    }

    /// Reserves `held_bytes` for a frame of `frame_size`, or queues for them.
    pub(super) fn take(
        &self,
        frame_size: usize,
        held_bytes: usize,
    ) -> Result<RequestMemoryShare, PendingShare> {
        if held_bytes == 0 {
            return Ok(RequestMemoryShare::default());
        }
        let part = Arc::clone(if frame_size <= SMALL_FRAME_BYTES_MAX { &self.small } else { &self.large });
        let units = held_bytes.div_ceil(MEMORY_UNIT_BYTES).min(part.units) as u32;
        match Arc::clone(&part.free).try_acquire_many_owned(units) {
            Ok(permits) => Ok(RequestMemoryShare::new(part, permits)),
            Err(_) => {
                let permits = Arc::clone(&part.free).acquire_many_owned(units);
                let waiter = Waiter::new(part);
                Err(Box::pin(async move {
                    // The semaphore is never closed.
                    let Ok(permits) = permits.await else { return RequestMemoryShare::default() };
                    RequestMemoryShare::new(Arc::clone(&waiter.0), permits)
                }))
            }
        }
    }
}

impl MemoryPart {
    fn new(units: usize) -> Arc<Self> {
        Arc::new(Self {
            free: Arc::new(Semaphore::new(units)),
            units,
            waiting_count: AtomicUsize::new(0),
            wanted: Notify::new(),
        })
    }

    fn is_waited_for(&self) -> bool {
        self.waiting_count.load(Ordering::Acquire) > 0
    }
}

impl RequestMemoryShare {
    fn new(part: Arc<MemoryPart>, permits: OwnedSemaphorePermit) -> Self {
        Self(Some(Arc::new(Held { part, permits: Mutex::new(Some(permits)) })))
    }

    /// Releases the memory early, when the request no longer holds a significant amount.
    pub(crate) fn release(&self) {
        if let Some(held) = &self.0 {
            held.release();
        }
    }

    /// Whether other frames wait for memory of this share's pool.
    pub(super) fn is_wanted(&self) -> bool {
        self.0.as_ref().is_some_and(|held| held.part.is_waited_for())
    }

    /// Completes when others wait for memory and it is this holder's turn to release it. Never completes for an empty
    /// share.
    pub(crate) async fn wanted(&self) {
        let Some(held) = &self.0 else { return std::future::pending().await };
        while !held.part.is_waited_for() {
            held.part.wanted.notified().await;
        }
    }
}

impl Held {
    fn release(&self) {
        let Some(permits) = self.permits.lock().take() else { return };
        drop(permits);
        if self.part.is_waited_for() {
            self.part.wanted.notify_one();
        }
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        self.release();
    }
}

/// Counts as waiting until dropped.
struct Waiter(Arc<MemoryPart>);

impl Waiter {
    fn new(part: Arc<MemoryPart>) -> Self {
        part.waiting_count.fetch_add(1, Ordering::AcqRel);
        part.wanted.notify_one();
        Self(part)
    }
}

impl Drop for Waiter {
    fn drop(&mut self) {
        self.0.waiting_count.fetch_sub(1, Ordering::AcqRel);
    }
}
