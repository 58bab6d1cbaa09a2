//! AlterBackupState, with which a broker stores the state of the backup or of a restore, and restores metadata. A request
//! names the restore phase that it belongs to, and can be repeated.

use image::{
    BackupKey, ConfigResource, ConfigResourceType, MetadataImage, RETENTION_HOLD_PREFIX, RestorePhase,
};
use model::{ErrorCode, PartitionIndex, is_internal_topic, validate_topic_name};
use wire::alter_backup_state_request::{BackupStateValue, RestoredTopic};
use wire::{
    AlterBackupStateRequest, AlterBackupStateResponse, ConfigRecord, FeatureLevelRecord, MetadataRecord,
    TopicRecord,
};

use crate::decision::{RECORDS_PER_REQUEST_MAX, outcome_fields};
use crate::partitions::partition_record;
use crate::placement::place;
use crate::{ApiError, Context, Decision, IMMUTABLE_POINTS_LEVEL, REMOTE_FEATURE, VersionedRecord};

/// Why a request must wait.
pub const RESTORING: &str = "the cluster is being restored from its backup; retry when `ottla backups status` shows that it is complete";

/// The most bytes of a key of the backup's state together with its value.
pub const VALUE_BYTES_MAX: usize = 2000;

pub(crate) fn config_record(resource: ConfigResource, name: &str, value: Option<&str>) -> VersionedRecord {
    let resource_type = resource.kind.id();
    let resource_name = resource.name;
    (
        ConfigRecord { resource_type, resource_name, name: name.to_owned(), value: value.map(str::to_owned) }
            .into(),
        0,
    )
}

/// The bootstrap records that make a new cluster a restore, so that no client ever sees it empty.
pub fn restore_bootstrap_records() -> [VersionedRecord; 2] {
    [
        (
            FeatureLevelRecord { name: REMOTE_FEATURE.to_owned(), feature_level: IMMUTABLE_POINTS_LEVEL }
                .into(),
            0,
        ),
        config_record(
            ConfigResource::backup_state(),
            BackupKey::RestorePhase.name(),
            Some(RestorePhase::Verifying.name()),
        ),
    ]
}

/// All of the request succeeds, or nothing. `random` seeds replica placement.
pub fn decide_alter_backup_state(
    context: &Context<'_>,
    request: &AlterBackupStateRequest,
    random: &mut dyn FnMut() -> u64,
) -> Decision<AlterBackupStateResponse> {
    let mut records = Vec::new();
    let (error_code, error_message) =
        outcome_fields(changes(context, request, random).map(|all| records = all));
    Decision {
        records,
        response: AlterBackupStateResponse { error_code, error_message, ..Default::default() },
    }
}

pub(crate) fn require(holds: bool, otherwise: &str) -> Result<(), ApiError> {
    holds.then_some(()).ok_or_else(|| ApiError::new(ErrorCode::InvalidRequest, otherwise))
}

fn changes(
    context: &Context<'_>,
    request: &AlterBackupStateRequest,
    random: &mut dyn FnMut() -> u64,
) -> Result<Vec<VersionedRecord>, ApiError> {
    let image = context.image;
    let phase = context.image.restore_phase();
    require(context.configs().is_tiering_enabled(), "the cluster does not use a bucket")?;
    require(
        phase.map_or("", RestorePhase::name) == request.restore_phase,
        "the restore is in another phase",
    )?;
    let count =
        request.records.len() + request.topics.iter().map(|it| 1 + it.leader_epochs.len()).sum::<usize>();
    require(
        count == 0 || phase == Some(RestorePhase::Metadata),
        "the cluster does not restore its metadata",
    )?;
    require(count + request.values.len() <= RECORDS_PER_REQUEST_MAX, "the request has too many records")?;
    require(request.topics.is_sorted_by(|a, b| a.name < b.name), "the topics are not in order")?;
    let mut records = Vec::new();
    for value in &request.values {
        records.extend(value_record(image, value)?);
    }
    for restored in &request.records {
        let record = MetadataRecord::decode(restored.record.clone());
        let record = record.map_err(|error| ApiError::new(ErrorCode::InvalidRequest, error.to_string()))?;
        records.extend(is_new(image, &record)?.then_some((record, 0)));
    }
    records.extend(dead_letter_level(image, &records));
    for topic in &request.topics {
        add_partitions(context, topic, random, &mut records)?;
    }

    require(request.topic_changes.len() <= 1, "the request changes several topic restores")?;
    for change in &request.topic_changes {
        records.extend(crate::topic_restore::change_records(context, change, random)?);
    }
    Ok(records)
}

/// Raises `share.version` if a restored group has a dead-letter queue, which would otherwise get no records.
fn dead_letter_level(image: &MetadataImage, restored: &[VersionedRecord]) -> Option<VersionedRecord> {
    const FEATURE: &str = "share.version";

    let names_queue = |(record, _): &VersionedRecord| {
        let MetadataRecord::Config(config) = record else { return false };
        config.resource_type == ConfigResourceType::Group.id()
            && config.name == crate::config::DEAD_LETTER_TOPIC
            && config.value.as_ref().is_some_and(|topic| !topic.trim().is_empty())
    };
    if image.features.level(FEATURE) != 1 || !restored.iter().any(names_queue) {
        return None;
    }
    Some((FeatureLevelRecord { name: FEATURE.to_owned(), feature_level: 2 }.into(), 0))
}

/// An empty value removes its key. `None` if nothing changes.
fn value_record(
    image: &MetadataImage,
    BackupStateValue { key, value }: &BackupStateValue,
) -> Result<Option<VersionedRecord>, ApiError> {
    // So no request makes a restore of a cluster that serves.
    let prefix = if image.is_restoring() { "restore/" } else { "backup/" };
    let is_identity = key == BackupKey::Identity.name();
    let is_allowed = is_identity || key.starts_with(prefix) || key.starts_with(RETENTION_HOLD_PREFIX);
    require(is_allowed && key.len() + value.len() <= VALUE_BYTES_MAX, "a value is invalid")?;

    // With a second identity, the cluster would lose its bucket.
    if is_identity && image.backup_text(key).is_some() {
        return Ok(None);
    }
    if crate::last_uploads::is_too_late(image, key, value) {
        return Ok(None);
    }

    let value = (!value.is_empty()).then_some(value.as_str());
    Ok(Some(config_record(ConfigResource::backup_state(), key, value)))
}

/// Except for broker configs, what the cluster has already stays, such as the credentials of its own nodes.
fn is_new(image: &MetadataImage, record: &MetadataRecord) -> Result<bool, ApiError> {
    Ok(match record {
        MetadataRecord::Config(it) => {
            let resource =
                ConfigResource::new(ConfigResourceType::from_id(it.resource_type), &*it.resource_name);
            let current = image.config(&resource).get(&it.name).cloned();
            match resource.kind {
                // A new cluster sets `min.insync.replicas` by itself.
                ConfigResourceType::Broker => current != it.value,
                _ => current.is_none() && resource != ConfigResource::backup_state(),
            }
        }
        MetadataRecord::AccessControlEntry(it) => !image.acls.contains_key(&it.id),
        MetadataRecord::UserScramCredential(it) => {
            !image.scram.contains_key(&(it.mechanism, it.name.clone()))
        }
        MetadataRecord::ProducerIds(it) => it.next_producer_id > image.next_producer_id,
        MetadataRecord::ClientQuota(_) => true,
        _ => {
            return Err(ApiError::new(ErrorCode::InvalidRequest, "a record of this type cannot be restored"));
        }
    })
}

/// Only the leader is in the ISR, because the others get the records from it.
fn add_partitions(
    context: &Context<'_>,
    topic: &RestoredTopic,
    random: &mut dyn FnMut() -> u64,
    records: &mut Vec<VersionedRecord>,
) -> Result<(), ApiError> {
    let image = context.image;
    let topic_id = topic.topic_id;
    let epochs = &topic.leader_epochs;
    let existing = image.topic_by_id(topic_id);
    let is_valid = validate_topic_name(&topic.name).is_ok()
        && !is_internal_topic(&topic.name)
        && image.topic(&topic.name).map(|it| it.id) == existing.map(|it| it.id)
        && (0..=existing.map_or(0, |it| it.partitions.len() as i32)).contains(&topic.first_partition)
        && epochs.iter().min() > Some(&0);
    require(is_valid, "a topic is invalid")?;
    if existing.is_none() {
        records.push((TopicRecord { name: topic.name.clone(), topic_id }.into(), 0));
    }

    let first = image.partition(topic_id, PartitionIndex(0));
    let broker_count = image.cluster.brokers.values().filter(|it| !it.is_cordoned()).count();
    let factor =
        first.map_or(broker_count.min(topic.replication_factor.max(1) as usize), |it| it.replicas.len());
    for ((index, epoch), replicas) in (topic.first_partition..).zip(epochs).zip(place(
        image,
        &topic.name,
        epochs.len(),
        factor as i16,
        random,
    )?) {
        let mut record = partition_record(context, topic_id, index, &replicas)?;
        if let MetadataRecord::Partition(partition) = &mut record.0 {
            partition.isr = vec![partition.leader];
            partition.leader_epoch = *epoch;
        }
        records.extend(image.partition(topic_id, PartitionIndex(index)).is_none().then_some(record));
    }
    Ok(())
}
