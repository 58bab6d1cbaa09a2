//! Adds to the description of a [deleted topic](image::DeletedTopic) what only the coordinators know, for its restore.
//!
//! - **The results of transactions.** A deleted topic takes no marker. A commit may be acknowledged while its markers are
//!   still on their way, so some partitions of a topic that is deleted just then lack theirs. Without the result, the last
//!   upload would abort the transaction in those, and a restore would have only a part of it.
//! - **The offsets of groups,** which are deleted with the topic. Without them, a group would continue at its offsets in
//!   the last recovery point, and repeat records.

use std::collections::BTreeMap;
use std::sync::Arc;

use coordinator::OffsetsSnapshot;
use env::Env;
use image::{LastOffset, MetadataImage, RestorePhase, TransactionResult};
use model::{ErrorCode, LeaderEpoch, Offset, Uuid};
use transactions::Markers;
use wire::AlterBackupStateRequest;
use wire::alter_backup_state_request::BackupStateValue;

use super::groups::ImageTopics;
use crate::context::NodeContext;
use crate::raft::{ControllerChannel, MetadataCache};
use crate::replicas::ReplicaManager;

/// How many values one request has at most.
const REQUEST_VALUE_COUNT: usize = 1000;

/// Writes to the descriptions of deleted topics.
pub(super) struct DeletedTopics<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    controller: Arc<ControllerChannel<E>>,
}

impl<E: Env> DeletedTopics<E> {
    pub(super) fn new(replicas: &ReplicaManager<E>, controller: &Arc<ControllerChannel<E>>) -> Arc<Self> {
        Arc::new(Self {
            node: Arc::clone(&replicas.node),
            metadata: Arc::clone(&replicas.metadata),
            controller: Arc::clone(controller),
        })
    }

    /// Stores a transaction's result for each of its deleted topics that still needs an upload.
    pub(super) async fn store_result(&self, markers: &Markers) -> Result<(), String> {
        let image = self.metadata.image();
        let producer_id = markers.producer.id;
        let result = if markers.is_commit { TransactionResult::Commit } else { TransactionResult::Abort };

        let mut entries = Vec::new();
        for id in image.topics_with_last_uploads() {
            let name = image.deleted_topic_name(id);
            let is_in_transaction = markers.topics.iter().any(|(topic, _)| Some(topic.as_str()) == name);

            // The producer's later transactions are those of a new topic with the same name.
            if is_in_transaction && image.transaction_result(id, producer_id).is_none() {
                entries.push(result.entry(id, producer_id));
            }
        }

        let stored = self.store(&entries).await;
        stored.map_err(|error| format!("failed to store its result for a deleted topic: {error}"))
    }

    /// Whether any of these topics, which were just deleted, can be restored.
    pub(super) fn has_description(&self, topics: &BTreeMap<String, Uuid>) -> bool {
        let image = self.metadata.image();
        topics.values().any(|id| image.deleted_topic_name(*id).is_some())
    }

    /// Stores the `committed` offsets in deleted `topics`, which the image `before` still has.
    pub(super) async fn store_offsets(
        &self,
        committed: &OffsetsSnapshot,
        topics: &BTreeMap<String, Uuid>,
        before: &MetadataImage,
    ) {
        let entries = self.offset_entries(committed, topics, before);
        if let Err(error) = self.store(&entries).await {
            tracing::warn!(topics = ?topics.keys(), error,
                "failed to save the group offsets of deleted topics; a restore has those of the last recovery point");
        }
    }

    fn offset_entries(
        &self,
        committed: &OffsetsSnapshot,
        topics: &BTreeMap<String, Uuid>,
        before: &MetadataImage,
    ) -> Vec<(String, String)> {
        let image = self.metadata.image();
        let fits = |(key, value): &(String, String)| key.len() + value.len() <= controller::VALUE_BYTES_MAX;

        let mut entries = Vec::new();
        for ((group, topic, partition), committed) in committed.after(("", "", -1), &ImageTopics(before)) {
            let Some(id) = topics.get(topic).filter(|id| image.deleted_topic_name(**id).is_some()) else {
                continue;
            };
            let whole = LastOffset {
                group: group.to_owned(),
                partition,
                offset: Offset(committed.offset),
                epoch: LeaderEpoch(committed.leader_epoch),
                metadata: committed.metadata.to_string(),
            };

            // The position matters more than a long metadata string.
            let bare = LastOffset { metadata: String::new(), ..whole.clone() };
            entries.extend([whole, bare].into_iter().map(|offset| offset.entry(*id)).find(fits));
        }
        entries
    }

    async fn store(&self, entries: &[(String, String)]) -> Result<(), String> {
        for chunk in entries.chunks(REQUEST_VALUE_COUNT) {
            let values = chunk.iter().cloned().map(|(key, value)| BackupStateValue { key, value });
            let request = AlterBackupStateRequest {
                restore_phase: self
                    .metadata
                    .image()
                    .restore_phase()
                    .map_or("", RestorePhase::name)
                    .to_owned(),
                values: values.collect(),
                ..Default::default()
            };

            let sent = self.controller.request(&request, |context| {
                controller::decide_alter_backup_state(context, &request, &mut || self.node.env.random_u64())
            });
            let response = sent.await.map_err(|error| error.to_string())?;
            if response.error_code != ErrorCode::None.code() {
                return Err(ErrorCode::from_code(response.error_code).to_string());
            }
        }
        Ok(())
    }
}
