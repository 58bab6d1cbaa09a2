//! Makes the replicas of a deleted topic keep their logs until the backup has its last records.
//!
//! The deletion itself does not wait: the name is free at once, whatever the state of the store.

use image::{
    BackupKey, ConfigResource, DeletedTopic, LastUpload, MetadataImage, PartitionRegistration, TopicImage,
    TransactionResult,
};
use model::{LeaderEpoch, NodeId, is_internal_topic};

use crate::backup::is_portable_topic_config;
use crate::restore::config_record;
use crate::topic_policies::target_replica_count;
use crate::{Context, VersionedRecord};

/// The records that precede a topic's removal. There are none in a cluster without a backup.
pub(crate) fn deletion_records(context: &Context<'_>, topic: &TopicImage) -> Vec<VersionedRecord> {
    if !may_have_backup(context) || is_internal_topic(&topic.name) {
        return Vec::new();
    }

    let mut entries = description(context, topic).initial_entries();
    for (index, partition) in &topic.partitions {
        let epoch = LeaderEpoch(partition.leader_epoch.0.saturating_add(1));
        let upload = LastUpload { epoch, keepers: keepers(partition) };
        entries.push((LastUpload::key(topic.id, index.0), upload.to_value()));
    }

    let record =
        |(key, value): &(String, String)| config_record(ConfigResource::backup_state(), key, Some(value));
    entries.iter().map(record).collect()
}

/// Whether a broker's value for a key of the backup's state comes too late, and is ignored.
///
/// The first result of a transaction holds, so that all partitions end it alike. An upload that has ended does not begin
/// again, because a restore may be reading the partition.
pub(crate) fn is_too_late(image: &MetadataImage, key: &str, value: &str) -> bool {
    let is_stored = image.backup_text(key).is_some();
    if LastUpload::is_key(key) {
        return !is_stored;
    }
    TransactionResult::is_key(key) && is_stored && !value.is_empty()
}

/// The file of a dedicated controller may lack the backup's settings, so a recovery point counts as well. The backup's
/// coordinator knows them, and releases the topics that are not backed up.
fn may_have_backup(context: &Context<'_>) -> bool {
    let configs = context.configs();
    let has_begun = context.image.backup_text(BackupKey::Since.name()).is_some();
    configs.is_tiering_enabled() && (configs.requests_backup() || has_begun)
}

fn description(context: &Context<'_>, topic: &TopicImage) -> DeletedTopic {
    let configs = context.image.config(&ConfigResource::topic(&*topic.name));
    let replica_counts = topic.partitions.values().map(|partition| target_replica_count(partition));

    DeletedTopic {
        id: topic.id,
        name: topic.name.to_string(),
        partition_count: topic.partitions.len() as i32,
        replication_factor: replica_counts.fold(1, i64::max) as i16,
        configs: configs.into_iter().filter(|(name, _)| is_portable_topic_config(name)).collect(),
        is_tiered: context.configs().is_tiered(&topic.name),
        is_restored: context.image.topic_restore(topic.id).is_some(),
        offset: context.next_offset,
        time: None,
        uploads_end_time: None,
        lacks_records: false,
    }
}

/// The replicas that have all committed records, the leader first. If there is none, any replica is better than nothing.
fn keepers(partition: &PartitionRegistration) -> Vec<NodeId> {
    let mut keepers = [partition.isr.as_slice(), partition.elr.as_slice()].concat();
    if keepers.is_empty() {
        keepers.clone_from(&partition.replicas);
    }
    keepers.sort_by_key(|keeper| *keeper != partition.leader);
    keepers
}
