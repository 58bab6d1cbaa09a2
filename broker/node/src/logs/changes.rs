//! Which logs have changed, so that periodic work does not visit idle ones.
//!
//! Each log has one entry in a list, which moves to the end at its first change after any task has read the list. A task
//! remembers how far it has read, and which logs it must see again although they do not change.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use env::Env;
use model::{Offset, TimestampMs};
use parking_lot::Mutex;
use storage::{Log, LogCheckpoint};

use super::PartitionKey;

/// The logs of a node, in the order of their last change.
#[derive(Default)]
pub(crate) struct ChangedLogs {
    /// The logs by their position in the list, and the position that the next change gets.
    list: Mutex<(BTreeMap<u64, PartitionKey>, u64)>,
    /// No task has read the entries from this position on.
    unread: AtomicU64,
}

/// A log's entry, which is kept under the log's lock.
pub(crate) struct ChangeEntry {
    logs: Arc<ChangedLogs>,
    last: Option<(u64, Summary)>,
}

/// The parts of a log's state on which periodic work depends. A log has changed when its summary
/// has.
#[derive(PartialEq)]
struct Summary {
    checkpoint: LogCheckpoint,
    log_end: Offset,
    last_stable: Offset,
    segment_count: usize,
    is_moving: bool,
    uploaded_end: Option<Offset>,
    awaits_upload: bool,
    version: u32,
}

impl ChangeEntry {
    pub(crate) fn new(logs: &Arc<ChangedLogs>) -> Self {
        Self { logs: Arc::clone(logs), last: None }
    }

    /// Records the log's current state. The owner calls this before each release of the log's lock,
    /// with a `version` that changes with the log's config.
    pub(crate) fn update<E: Env>(&mut self, key: PartitionKey, log: &Log<E>, version: u32) {
        let now = Summary {
            checkpoint: log.checkpoint(),
            log_end: log.log_end_offset(),
            last_stable: log.last_stable_offset(),
            segment_count: log.segment_count(),
            is_moving: log.future().is_some(),
            uploaded_end: log.uploaded().map(|uploaded| uploaded.end),
            awaits_upload: log.awaits_upload(),
            version,
        };

        // An entry that no task has read yet need not move. A task that reads it from now on visits
        // the log only after the caller has released the log's lock, and so sees this change.
        if let Some((position, before)) = &mut self.last
            && (*before == now || *position >= self.logs.unread.load(Ordering::Acquire))
        {
            *before = now;
            return;
        }

        let (list, next) = &mut *self.logs.list.lock();
        if let Some((position, _)) = self.last.replace((*next, now)) {
            list.remove(&position);
        }

        list.insert(*next, key);
        *next += 1;
    }
}

impl Drop for ChangeEntry {
    fn drop(&mut self) {
        if let Some((position, _)) = &self.last {
            self.logs.list.lock().0.remove(position);
        }
    }
}

/// The logs that one task still has to visit.
#[derive(Default)]
pub(crate) struct Visits {
    position: u64,
    repeats: BTreeMap<PartitionKey, TimestampMs>,
}

impl Visits {
    /// The logs that have changed since the last call, and those that are to be repeated by `now`.
    pub(crate) fn take_due(&mut self, logs: &ChangedLogs, now: TimestampMs) -> Vec<PartitionKey> {
        let mut due: Vec<PartitionKey> = {
            let (list, next) = &*logs.list.lock();
            logs.unread.store(*next, Ordering::Release);
            list.range(std::mem::replace(&mut self.position, *next)..).map(|(_, key)| *key).collect()
        };
        for key in &due {
            self.repeats.remove(key);
        }
        due.extend(self.repeats.extract_if(.., |_, time| *time <= now).map(|(key, _)| key));
        due
    }

    /// Makes a log due at the next call of [`Visits::take_due`].
    pub(crate) fn repeat(&mut self, key: PartitionKey) {
        self.repeat_at(key, TimestampMs(i64::MIN));
    }

    /// Makes a log due at `time`, unless it changes earlier.
    pub(crate) fn repeat_at(&mut self, key: PartitionKey, time: TimestampMs) {
        self.repeats.insert(key, time);
    }

    /// Makes all logs due.
    pub(crate) fn repeat_all(&mut self) {
        self.position = 0;
    }

    pub(super) fn is_repeated(&self, key: &PartitionKey) -> bool {
        self.repeats.contains_key(key)
    }
}
