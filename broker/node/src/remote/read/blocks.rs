//! The blocks that are being downloaded or wait for their consumer, and their memory.
//!
//! Downloads get memory in the order of their requests, so partitions take turns. A block is dropped once its last batch is
//! sent, or if others wait for memory and its consumer has had a second. From then on it counts as an unsent response.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use env::Env;
use model::{Instant, Offset};
use parking_lot::Mutex;
use storage::AbortedTransaction;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::RemoteErrorKind;

/// How long a downloaded block is safe from eviction.
const HOLD_MIN: Duration = Duration::from_secs(1);
const EVICTION_INTERVAL: Duration = Duration::from_millis(50);
/// After this time without a fetch, a block is dropped.
const UNUSED_MAX: Duration = Duration::from_secs(30);
/// After this time without a fetch, a download that still waits for memory is given up.
pub(super) const UNNEEDED_MAX: Duration = Duration::from_secs(3);
/// How long a failure is reported without another attempt.
const FAILURE_HOLD: Duration = Duration::from_millis(300);

/// A log's lineage, and an offset.
pub(super) type Position = (u64, Offset);

pub(super) struct Blocks {
    memory: Arc<Semaphore>,
    bytes_max: usize,
    turn: tokio::sync::Mutex<()>,
    pub(super) table: Mutex<Table>,
}

#[derive(Default)]
pub(super) struct Table {
    /// By their first offset.
    pub(super) slots: BTreeMap<Position, Slot>,
    /// The offsets whose block is being looked up.
    pub(super) lookups: BTreeSet<Position>,
}

pub(super) struct Slot {
    pub(super) end: Offset,
    /// The time of the last fetch, or of the failure.
    pub(super) used_at: Instant,
    pub(super) content: Content,
}

pub(super) enum Content {
    Downloading,
    Ready {
        batches: Bytes,
        aborted: Arc<[AbortedTransaction]>,
        since: Instant,
        _memory: OwnedSemaphorePermit,
    },
    Failed(RemoteErrorKind),
}

impl Table {
    /// The slot that has an offset, with its key.
    pub(super) fn find(&mut self, (lineage, offset): Position) -> Option<(Position, &mut Slot)> {
        let mut before = self.slots.range_mut((lineage, Offset(i64::MIN))..=(lineage, offset));
        before.rfind(|(_, slot)| offset < slot.end).map(|(key, slot)| (*key, slot))
    }
}

impl Blocks {
    pub(super) fn new(bytes_max: usize) -> Self {
        Self {
            memory: Arc::new(Semaphore::new(bytes_max)),
            bytes_max,
            turn: Default::default(),
            table: Mutex::default(),
        }
    }

    pub(super) fn used_bytes(&self) -> usize {
        self.bytes_max - self.memory.available_permits()
    }

    /// Whether a read ahead of this size leaves half of the memory to waiting consumers.
    pub(super) fn has_spare(&self, bytes: u64) -> bool {
        self.used_bytes() as u64 + bytes <= self.bytes_max as u64 / 2
    }

    pub(super) fn reserve_spare(&self, bytes: u64) -> Option<OwnedSemaphorePermit> {
        self.has_spare(bytes).then(|| Arc::clone(&self.memory).try_acquire_many_owned(bytes as u32).ok())?
    }

    /// Waits for memory while `is_needed`. A block that exceeds the pool gets all of it.
    pub(super) async fn reserve(
        &self,
        env: &impl Env,
        bytes: u64,
        is_needed: impl Fn() -> bool,
    ) -> Option<OwnedSemaphorePermit> {
        let _turn = self.turn.lock().await;
        let bytes = bytes.min(self.bytes_max as u64) as usize;

        while is_needed() {
            while self.memory.available_permits() < bytes && self.evict(env.now()) {}
            let acquiring = Arc::clone(&self.memory).acquire_many_owned(bytes as u32);
            if let Some(permit) = env::timeout(env, EVICTION_INTERVAL, acquiring).await {
                return permit.ok();
            }
        }
        None
    }

    /// Drops the least recently used block that may go, and returns whether there was one.
    fn evict(&self, now: Instant) -> bool {
        let slots = &mut self.table.lock().slots;
        let evictable = slots
            .iter()
            .filter(|(_, it)| matches!(it.content, Content::Ready { since, .. } if now >= since + HOLD_MIN));
        let oldest = evictable.min_by_key(|(_, slot)| slot.used_at).map(|(key, _)| *key);
        oldest.and_then(|key| slots.remove(&key)).is_some()
    }

    pub(super) fn remove_unused(&self, now: Instant) {
        self.table.lock().slots.retain(|_, slot| match slot.content {
            Content::Downloading => true,
            Content::Ready { .. } => now < slot.used_at + UNUSED_MAX,
            Content::Failed(_) => now < slot.used_at + FAILURE_HOLD,
        });
    }
}
