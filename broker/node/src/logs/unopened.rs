//! The logs that are assigned to this node but could not be opened yet.

use std::collections::BTreeMap;
use std::sync::Arc;

use image::TopicImage;
use model::{Instant, PartitionIndex, TopicPartition, Uuid};
use parking_lot::Mutex;

use super::Boot;

/// The partitions whose logs there was no room to open, on a full disk or for want of file handles, or that have an unreadable
/// file. They are not served until they can be opened. Others are, but a change of topics, and a stop, wait while one of these is being opened again, which
/// for a log that needs recovery takes as long as that.
#[derive(Default)]
pub(crate) struct Unopened {
    /// With what the last shutdown left of them.
    partitions: Mutex<BTreeMap<TopicPartition, (Uuid, Arc<Boot>)>>,
    /// When those with an unreadable file are tried again.
    retry_at: Mutex<BTreeMap<TopicPartition, Instant>>,
    /// Held while partitions come and go.
    turn: tokio::sync::Mutex<()>,
}

impl Unopened {
    /// Whether a log is still to be opened.
    pub(crate) fn contains(&self, at: &TopicPartition) -> bool {
        self.partitions.lock().contains_key(at)
    }

    /// All of them.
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
    pub(super) fn insert(&self, at: &TopicPartition, topic_id: Uuid, boot: &Arc<Boot>) -> bool {
        self.partitions.lock().insert(at.clone(), (topic_id, Arc::clone(boot))).is_some()
    }

    pub(super) fn delay_retry(&self, at: &TopicPartition, until: Instant) {
        self.retry_at.lock().insert(at.clone(), until);
    }

    /// Keeps partitions from coming and going until it is dropped.
    pub(crate) async fn hold(&self) -> impl Drop {
        self.turn.lock().await
    }

    /// What the last shutdown left of a log that is still to be opened.
    pub(crate) fn boot_of(&self, topic: &TopicImage, index: PartitionIndex) -> Option<Arc<Boot>> {
        let partitions = self.partitions.lock();
        let (id, boot) = partitions.get(&TopicPartition::new(&*topic.name, index))?;
        (*id == topic.id).then(|| Arc::clone(boot))
    }

    /// Takes out one partition.
    pub(crate) fn remove(&self, topic: &TopicImage, index: PartitionIndex) -> Option<TopicPartition> {
        let at = TopicPartition::new(&*topic.name, index);
        self.partitions.lock().remove(&at).map(|_| at)
    }

    /// Takes out the partitions of a topic.
    pub(crate) fn remove_topic(&self, topic: Uuid) -> Vec<TopicPartition> {
        self.partitions.lock().extract_if(.., |_, (id, _)| *id == topic).map(|(at, _)| at).collect()
    }
}
