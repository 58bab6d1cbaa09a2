//! Reports the log directory of each replica to the controller (AssignReplicasToDirs, KIP-858). The controller cannot
//! know it if a broker has several directories or returns with another disk, and it elects no leader in an offline
//! directory.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use controller::decide_assign_replicas_to_dirs;
use env::Env;
use image::{MetadataImage, MetadataVersion};
use model::{TopicPartition, Uuid};
use wire::AssignReplicasToDirsRequest;
use wire::assign_replicas_to_dirs_request::{DirectoryData, PartitionData, TopicData};

use super::{LogManager, LogOwner};
use crate::context::Turn;
use crate::raft::ControllerChannel;

/// How often to check for replicas whose directory differs from the metadata.
const INTERVAL: Duration = Duration::from_secs(10);
/// The maximum number of partitions in one request.
const PARTITION_COUNT_MAX: usize = 2000;

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Reports the replicas whose directory differs from the metadata, until the node stops.
    pub(crate) async fn report_directories(self: Arc<Self>, channel: Arc<ControllerChannel<E>>) {
        // Each request continues after the previous one, so that rejected partitions do not block the others.
        let mut cursor = None;
        loop {
            let image = self.metadata.image();
            let insert_count = self.table.insert_count();
            let (misplaced, is_complete) = self.misplaced_replicas(&image, cursor.as_ref()).await;
            cursor = (misplaced.len() == PARTITION_COUNT_MAX)
                .then(|| misplaced[PARTITION_COUNT_MAX - 1].0.topic_partition().clone());

            if !misplaced.is_empty() {
                let request = self.assign_request(&misplaced);
                let decide =
                    |context: &controller::Context<'_>| decide_assign_replicas_to_dirs(context, &request);
                match channel.request(&request, decide).await {
                    Ok(response) => {
                        tracing::debug!(?response, "reported replica directories to the controller")
                    }
                    Err(error) => {
                        tracing::debug!(%error, "failed to report replica directories to the controller")
                    }
                }
            }

            let is_settled = is_complete && misplaced.is_empty();
            drop(misplaced);
            let is_unchanged = || {
                self.table.insert_count() == insert_count
                    && self.metadata.image().topics.by_id.ptr_eq(&image.topics.by_id)
            };
            while cursor.is_none()
                && env::timeout(&self.node.env, INTERVAL, self.dirs.report_due.notified()).await.is_none()
                && is_settled
                && is_unchanged()
            {}
        }
    }

    /// The next replicas after `after` whose directory differs from the metadata, in order and with that directory. Also
    /// returns whether all replicas were checked.
    async fn misplaced_replicas(
        &self,
        image: &MetadataImage,
        after: Option<&TopicPartition>,
    ) -> (Vec<(Arc<P>, Uuid)>, bool) {
        let versions = image.features.metadata_version().map(MetadataVersion::record_versions);
        // Older metadata versions do not record directories.
        if versions.is_none_or(|versions| versions.partition_change == 0) {
            return (Vec::new(), false);
        }

        let mut misplaced = Vec::new();
        let mut is_complete = after.is_none();
        let mut turn = Turn::default();
        for partition in self.table.all() {
            turn.step().await;
            if misplaced.len() == PARTITION_COUNT_MAX
                || after.is_some_and(|after| partition.topic_partition() <= after)
            {
                continue;
            }

            let registration = image.partition(partition.key().0, partition.topic_partition().partition);
            let known =
                registration.and_then(|registration| registration.directory_of(self.node.config.node_id));
            match partition.try_with(|log| self.dirs.containing(log).log_dir.directory_id()) {
                Some(id) if known.is_some_and(|known| known != id) => misplaced.push((partition, id)),
                Some(_) => {}
                None => is_complete = false,
            }
        }
        (misplaced, is_complete)
    }

    fn assign_request(&self, replicas: &[(Arc<P>, Uuid)]) -> AssignReplicasToDirsRequest {
        let mut directories: BTreeMap<Uuid, Vec<TopicData>> = BTreeMap::new();
        for (partition, directory) in replicas {
            let topics = directories.entry(*directory).or_default();
            let data = PartitionData { partition_index: partition.topic_partition().partition.0 };
            match topics.last_mut() {
                Some(topic) if topic.topic_id == partition.key().0 => topic.partitions.push(data),
                _ => topics.push(TopicData { topic_id: partition.key().0, partitions: vec![data] }),
            }
        }
        AssignReplicasToDirsRequest {
            broker_id: self.node.config.node_id.0,
            broker_epoch: self.node.epoch().0,
            directories: directories.into_iter().map(|(id, topics)| DirectoryData { id, topics }).collect(),
        }
    }
}
