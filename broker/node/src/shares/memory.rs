//! Counts the memory of share sessions and share partitions.
//!
//! The limit is soft: a charge always succeeds, and callers check the limit before they take on more.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

pub(super) struct ShareMemory {
    used_bytes: Arc<AtomicUsize>,
    bytes_max: usize,
}

/// The memory of one session or share partition, which counts as used until this is dropped.
pub(super) struct MemoryCharge {
    total_bytes: Arc<AtomicUsize>,
    bytes: usize,
}

impl ShareMemory {
    pub(super) fn new(bytes_max: usize) -> Self {
        Self { used_bytes: Arc::default(), bytes_max }
    }

    pub(super) fn used_bytes(&self) -> usize {
        self.used_bytes.load(Ordering::Relaxed)
    }

    pub(super) fn is_exceeded(&self) -> bool {
        self.used_bytes() > self.bytes_max
    }

    /// Whether setting `charge` to `bytes` stays within the limit. A charge may always shrink.
    pub(super) fn allows(&self, charge: &MemoryCharge, bytes: usize) -> bool {
        let added_bytes = bytes.saturating_sub(charge.bytes);
        added_bytes == 0 || self.used_bytes() + added_bytes <= self.bytes_max
    }

    /// A charge of zero bytes.
    pub(super) fn new_charge(&self) -> MemoryCharge {
        MemoryCharge { total_bytes: Arc::clone(&self.used_bytes), bytes: 0 }
    }
}

impl MemoryCharge {
    pub(super) fn set(&mut self, bytes: usize) {
        if bytes >= self.bytes {
            self.total_bytes.fetch_add(bytes - self.bytes, Ordering::Relaxed);
        } else {
            self.total_bytes.fetch_sub(self.bytes - bytes, Ordering::Relaxed);
        }
        self.bytes = bytes;
    }
}

impl Drop for MemoryCharge {
    fn drop(&mut self) {
        self.set(0);
    }
}
