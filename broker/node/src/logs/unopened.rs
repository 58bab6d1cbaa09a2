//! The logs that are not in the table: those that could not be opened, and those being opened or removed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use image::TopicImage;
use model::{Instant, PartitionIndex, TopicPartition, Uuid};
use parking_lot::Mutex;

use super::ShutdownState;

/// The partitions whose logs failed to open for lack of disk space or file descriptors, or because a file is unreadable.
/// They are offline until a retry succeeds. Other partitions are served meanwhile.
#[derive(Default)]
pub(crate) struct Unopened {
    /// The topic id of each unopened log, and the shutdown state with which it is to be opened.
    partitions: Mutex<BTreeMap<TopicPartition, (Uuid, Arc<ShutdownState>)>>,
    /// When each log with an unreadable file is tried again.
    retry_at: Mutex<BTreeMap<TopicPartition, Instant>>,
    /// The partitions whose directory a task is opening or removing.
    busy: tokio::sync::watch::Sender<BTreeSet<TopicPartition>>,
    /// Held while partitions are added, removed or given a role. After startup, no holder waits for a disk.
    changes: tokio::sync::Mutex<()>,
}

impl Unopened {
    /// Whether a log is still to be opened.
    pub(crate) fn contains(&self, partition: &TopicPartition) -> bool {
        self.partitions.lock().contains_key(partition)
    }

    /// All unopened logs.
    pub(crate) fn all(&self) -> Vec<TopicPartition> {
        self.partitions.lock().keys().cloned().collect()
    }

    /// The unopened logs that may be retried at `now`.
    pub(crate) fn due(&self, now: Instant) -> Vec<TopicPartition> {
        let mut retry_at = self.retry_at.lock();
        retry_at.retain(|_, due| *due > now);
        self.all().into_iter().filter(|partition| !retry_at.contains_key(partition)).collect()
    }

    /// Adds a log whose opening has failed. Returns whether it had failed before.
    pub(super) fn insert(
        &self,
        partition: &TopicPartition,
        topic_id: Uuid,
        shutdown_state: &Arc<ShutdownState>,
    ) -> bool {
        self.partitions.lock().insert(partition.clone(), (topic_id, Arc::clone(shutdown_state))).is_some()
    }

    pub(super) fn delay_retry(&self, partition: &TopicPartition, until: Instant) {
        self.retry_at.lock().insert(partition.clone(), until);
    }

    /// Blocks adding and removing partitions until the guard is dropped.
    pub(crate) async fn hold(&self) -> impl Drop {
        self.changes.lock().await
    }

    /// The shutdown state of a log that is still to be opened.
    pub(crate) fn shutdown_state_of(
        &self,
        topic: &TopicImage,
        index: PartitionIndex,
    ) -> Option<Arc<ShutdownState>> {
        let partitions = self.partitions.lock();
        let (id, shutdown_state) = partitions.get(&TopicPartition::new(&*topic.name, index))?;
        (*id == topic.id).then(|| Arc::clone(shutdown_state))
    }

    /// The topic id of a log that is still to be opened.
    pub(crate) fn topic_id_of(&self, partition: &TopicPartition) -> Option<Uuid> {
        self.partitions.lock().get(partition).map(|(id, _)| *id)
    }

    /// Removes one partition, and returns whether it was listed.
    pub(crate) fn remove(&self, partition: &TopicPartition) -> bool {
        self.partitions.lock().remove(partition).is_some()
    }

    /// Whether a task is opening or removing the log with this name. No other task may start until
    /// that one has ended: the removal of a deleted topic's log could otherwise rename the
    /// directory of a new topic with the same name.
    pub(crate) fn is_busy(&self, partition: &TopicPartition) -> bool {
        self.busy.borrow().contains(partition)
    }

    pub(crate) fn set_busy(&self, partition: &TopicPartition, is_busy: bool) {
        self.busy.send_if_modified(|busy| {
            if is_busy {
                busy.insert(partition.clone())
            } else {
                busy.remove(partition)
            };
            busy.is_empty()
        });
    }

    /// Waits until no log is being opened or removed.
    pub(crate) async fn idle(&self) {
        loop {
            let _ = self.busy.subscribe().wait_for(BTreeSet::is_empty).await;
            // The holder of the lock may have cleared the last name, and be about to mark others as
            // busy.
            let _exclusive = self.hold().await;
            if self.busy.borrow().is_empty() {
                return;
            }
        }
    }
}
