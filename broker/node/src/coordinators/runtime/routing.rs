//! Finds the shard of a group or transactional id, or the error that tells its client what to do.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use image::MetadataImage;
use model::{ErrorCode, PartitionIndex};

use super::{CoordinatorRuntime, Shard, StateMachine};

/// How long a request waits for the internal topic to appear in this broker's metadata, and how often it checks.
const TOPIC_WAIT_MAX: Duration = Duration::from_millis(250);
const TOPIC_WAIT_STEP: Duration = Duration::from_millis(5);
/// After a wait has timed out, requests do not wait for this long, so that one with many keys waits
/// only once.
const TOPIC_WAIT_PAUSE: Duration = Duration::from_secs(1);

impl<E: Env, S: StateMachine> CoordinatorRuntime<E, S> {
    /// The shard of a partition that this broker leads.
    pub(crate) fn shard(&self, partition: PartitionIndex) -> Option<Arc<Shard<E, S>>> {
        self.shards.read().get(&partition).cloned()
    }

    /// The shard that owns `key`. An elected leader that is still opening the partition returns
    /// `COORDINATOR_LOAD_IN_PROGRESS`, because after `NOT_COORDINATOR`, FindCoordinator would only
    /// send the client back to it.
    pub(crate) async fn shard_of(
        &self,
        key: &str,
        image: &MetadataImage,
    ) -> Result<Arc<Shard<E, S>>, ErrorCode> {
        // Groups and transactions wait for the end of a restore. The share coordinator is exempt:
        // only brokers use it, and the restore needs it.
        if self.node.is_restoring(image) && S::TOPIC != crate::coordinators::SHARE_TOPIC {
            return Err(ErrorCode::CoordinatorLoadInProgress);
        }

        let newer = match image.topic(S::TOPIC) {
            Some(_) => None,
            None => self.wait_for_topic().await,
        };
        let image = newer.as_deref().unwrap_or(image);
        let topic = image.topic(S::TOPIC).ok_or(ErrorCode::NotCoordinator)?;
        let partition = model::group_partition(key, topic.partitions.len() as i32);
        self.shard(partition).ok_or_else(|| {
            let leader = topic.partitions.get(&partition).map(|registration| registration.leader);
            let is_elected = leader == Some(self.node.config.node_id) && self.node.is_registered_in(image);
            if is_elected && !self.node.is_stopping() {
                ErrorCode::CoordinatorLoadInProgress
            } else {
                ErrorCode::NotCoordinator
            }
        })
    }

    /// Returns an image with the topic, if one arrives soon. The broker that has just created the topic for a client may
    /// know it a moment before this one.
    async fn wait_for_topic(&self) -> Option<Arc<MetadataImage>> {
        let env = &self.node.env;
        if env.now() < *self.next_topic_wait.lock() {
            return None;
        }

        let deadline = env.now() + TOPIC_WAIT_MAX;
        while env.now() < deadline {
            let image = self.metadata.image();
            if image.topic(S::TOPIC).is_some() {
                return Some(image);
            }
            env.sleep(TOPIC_WAIT_STEP).await;
        }

        *self.next_topic_wait.lock() = env.now() + TOPIC_WAIT_PAUSE;
        None
    }
}
