//! Truncates the partitions of a read-only topic. The metadata keeps each truncation, so a replica that is down finds it later.

use std::collections::BTreeMap;

use image::{ConfigResourceType, MirrorTruncation, TopicImage};
use model::{ErrorCode, LeaderEpoch, Offset, PartitionIndex};
use wire::alter_mirror_topics_request::AlterMirrorTopicCut;
use wire::{ConfigRecord, MIRROR_CUTS_CONFIG, PartitionChangeRecord};

use super::MIRROR_FEATURE;
use crate::{ApiError, Context, VersionedRecord};

/// The longest config value that Kafka's metadata can hold.
pub(super) const BYTES_MAX: usize = i16::MAX as usize;
const FIRST_LEVEL: i16 = 2;

pub(super) fn check_brokers(context: &Context<'_>) -> Result<(), ApiError> {
    let mut brokers = context.image.cluster.brokers.iter();
    let old = brokers
        .find(|(_, broker)| broker.features.get(MIRROR_FEATURE).is_none_or(|range| range.max < FIRST_LEVEL));
    let Some((id, _)) = old else { return Ok(()) };
    let message = format!(
        "broker {id} is too old to truncate mirror topics; upgrade it, or unregister it if it was removed"
    );
    Err(ApiError::new(ErrorCode::UnsupportedVersion, message))
}

/// The records that store the truncations, and begin a leader epoch in their partitions.
pub(super) fn truncate(
    context: &Context<'_>,
    topic: &TopicImage,
    requested: &[AlterMirrorTopicCut],
) -> Result<Vec<VersionedRecord>, ApiError> {
    let name = &*topic.name;
    let mut truncations: BTreeMap<_, _> =
        context.image.mirror_truncations(name).map(|truncation| (truncation.partition, truncation)).collect();
    let mut changes: BTreeMap<i32, VersionedRecord> = BTreeMap::new();
    for &AlterMirrorTopicCut { index, offset } in requested {
        let partition = PartitionIndex(index);
        let Some(registration) =
            topic.partitions.get(&partition).filter(|_| offset >= 0 && !changes.contains_key(&index))
        else {
            let message = format!(
                "cannot truncate {name}-{index} at offset {offset}; name existing partitions, each once, with offsets from 0"
            );
            return Err(ApiError::new(ErrorCode::InvalidRequest, message));
        };

        let epoch = LeaderEpoch(registration.leader_epoch.0.saturating_add(1));
        truncations.insert(partition, MirrorTruncation { partition, epoch, offset: Offset(offset) });
        // Naming the same leader again bumps the leader epoch.
        let change = PartitionChangeRecord {
            topic_id: topic.id,
            partition_id: index,
            leader: registration.leader.0,
            ..Default::default()
        };
        changes.insert(index, (change.into(), context.versions().partition_change));
    }

    let value = MirrorTruncation::to_config(truncations.into_values());
    if value.len() > BYTES_MAX {
        let message =
            format!("the cuts of topic '{name}' need more than {BYTES_MAX} bytes; delete the topic instead");
        return Err(ApiError::new(ErrorCode::PolicyViolation, message));
    }

    let config = ConfigRecord {
        resource_type: ConfigResourceType::Topic.id(),
        resource_name: name.to_owned(),
        name: MIRROR_CUTS_CONFIG.to_owned(),
        value: Some(value),
    };
    Ok([(config.into(), 0)].into_iter().chain(changes.into_values()).collect())
}
