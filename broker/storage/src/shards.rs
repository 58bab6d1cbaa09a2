//! State that is divided among several locks, so that threads seldom wait for each other.

use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::{Mutex, MutexGuard};

/// A smaller collection has one lock, and so keeps an exact order of its entries.
const ENTRIES_PER_SHARD_MIN: usize = 16;
const SHARD_COUNT_MAX: usize = 256;

/// A number of `T`s, each with its own lock. A thread holds only one of them at a time.
#[derive(Debug)]
pub struct Shards<T> {
    shards: Box<[Shard<T>]>,
    wait_count: AtomicU64,
}

/// Has cache lines of its own.
#[derive(Debug, Default)]
#[repr(align(128))]
struct Shard<T>(Mutex<T>);

impl<T: Default> Shards<T> {
    /// For a collection of up to `capacity` entries.
    pub fn new(capacity: usize) -> Self {
        let count = (capacity / ENTRIES_PER_SHARD_MIN).clamp(1, SHARD_COUNT_MAX);
        Self { shards: (0..count).map(|_| Shard::default()).collect(), wait_count: AtomicU64::new(0) }
    }
}

impl<T> Shards<T> {
    /// Locks the shard of `key`.
    pub fn lock(&self, key: u64) -> MutexGuard<'_, T> {
        let Shard(shard) = &self.shards[(key % self.shards.len() as u64) as usize];
        shard.try_lock().unwrap_or_else(|| {
            self.wait_count.fetch_add(1, Ordering::Relaxed);
            shard.lock()
        })
    }

    /// Locks each shard in turn, beginning with that of `key`.
    pub fn lock_each(&self, key: u64) -> impl Iterator<Item = MutexGuard<'_, T>> {
        let count = self.shards.len() as u64;
        (0..count).map(move |step| self.lock(key % count + step))
    }

    /// How often a thread has found its shard locked.
    pub fn wait_count(&self) -> u64 {
        self.wait_count.load(Ordering::Relaxed)
    }
}
