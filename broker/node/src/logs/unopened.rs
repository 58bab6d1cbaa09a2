//! The logs that are assigned to this node but could not be opened yet.

use std::collections::BTreeMap;
use std::sync::Arc;

use image::TopicImage;
use model::{Instant, PartitionIndex, TopicPartition, Uuid};
use parking_lot::Mutex;

use super::ShutdownState;

/// The partitions whose logs failed to open for lack of disk space or file descriptors, or because a file is unreadable.
/// They are offline until a retry succeeds. Other partitions are served meanwhile, but metadata updates and shutdown wait
/// for a retry in progress, including its log recovery.
#[derive(Default)]
pub(crate) struct Unopened {
    /// The topic id and shutdown state of each.
    partitions: Mutex<BTreeMap<TopicPartition, (Uuid, Arc<ShutdownState>)>>,
    /// When those with an unreadable file are tried again.
    retry_at: Mutex<BTreeMap<TopicPartition, Instant>>,
    /// Held while partitions are added or removed.
    changes: tokio::sync::Mutex<()>,
}

impl Unopened {
    /// Whether a log is still to be opened.
    pub(crate) fn contains(&self, at: &TopicPartition) -> bool {
        self.partitions.lock().contains_key(at)
    }

    /// All unopened logs.
    pub(crate) fn all(&self) -> Vec<TopicPartition> {
        self.partitions.lock().keys().cloned().collect()
    }

    /// Those that may be retried at `now`.
    pub(crate) fn due(&self, now: Instant) -> Vec<TopicPartition> {
        let mut retry_at = self.retry_at.lock();
        retry_at.retain(|_, due| *due > now);
        self.all().into_iter().filter(|at| !retry_at.contains_key(at)).collect()
    }

    /// Adds a log whose opening has failed. Returns whether it had failed before.
    pub(super) fn insert(
        &self,
        at: &TopicPartition,
        topic_id: Uuid,
        shutdown_state: &Arc<ShutdownState>,
    ) -> bool {
        self.partitions.lock().insert(at.clone(), (topic_id, Arc::clone(shutdown_state))).is_some()
    }

    pub(super) fn delay_retry(&self, at: &TopicPartition, until: Instant) {
        self.retry_at.lock().insert(at.clone(), until);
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

    /// Removes one partition.
    pub(crate) fn remove(&self, topic: &TopicImage, index: PartitionIndex) -> Option<TopicPartition> {
        let at = TopicPartition::new(&*topic.name, index);
        self.partitions.lock().remove(&at).map(|_| at)
    }

    /// Removes the partitions of a topic.
    pub(crate) fn remove_topic(&self, topic: Uuid) -> Vec<TopicPartition> {
        self.partitions.lock().extract_if(.., |_, (id, _)| *id == topic).map(|(at, _)| at).collect()
    }
}
