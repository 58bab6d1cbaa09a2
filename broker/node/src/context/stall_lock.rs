//! A lock under which inline disk calls run. It is held briefly, unless the disk stalls.

use std::marker::PhantomData;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use env::Env;
use parking_lot::{Mutex, MutexGuard};

/// A holder that keeps the lock for longer is taken to be stalled.
const HOLD_MAX: Duration = Duration::from_millis(5);
/// How often a task that waits for the end of a stall checks again.
pub(crate) const STALL_CHECK_INTERVAL: Duration = Duration::from_millis(10);

/// A mutex whose waiters never keep other tasks from running.
pub(crate) struct StallLock<E, T> {
    value: Mutex<T>,
    /// Whether the last attempt to lock has failed.
    is_stalled: AtomicBool,
    env: PhantomData<fn() -> E>,
}

impl<E: Env, T> StallLock<E, T> {
    pub(crate) fn new(value: T) -> Self {
        Self { value: Mutex::new(value), is_stalled: AtomicBool::new(false), env: PhantomData }
    }

    /// Locks. During a stall the task occupies a thread of its own, so frequent callers use [`StallLock::try_lock`].
    pub(crate) fn lock(&self) -> MutexGuard<'_, T> {
        self.try_lock().unwrap_or_else(|| E::block(|| self.value.lock()))
    }

    /// Locks, unless the holder is stalled.
    pub(crate) fn try_lock(&self) -> Option<MutexGuard<'_, T>> {
        let was_stalled = self.is_stalled.load(Ordering::Relaxed);
        let guard = if was_stalled { self.value.try_lock() } else { self.value.try_lock_for(HOLD_MAX) };
        if guard.is_none() != was_stalled {
            self.is_stalled.store(guard.is_none(), Ordering::Relaxed);
        }
        guard
    }

    /// Locks, unless the holder is stalled for longer than `limit`.
    pub(crate) fn try_lock_for(&self, limit: Duration) -> Option<MutexGuard<'_, T>> {
        self.try_lock().or_else(|| E::block(|| self.value.try_lock_for(limit)))
    }

    pub(crate) fn into_inner(self) -> T {
        self.value.into_inner()
    }
}
