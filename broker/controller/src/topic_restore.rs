//! Creates, advances and cancels the restore of one topic.
//!
//! The topic and the state that hides it are written in one batch, so no client sees it empty. A change names the phase that
//! it expects, so a former coordinator can neither hide a topic again nor delete one that clients see.

use std::collections::BTreeMap;

use image::{ConfigResource, MetadataImage, RestorePhase, TopicRestore};
use model::{Uuid, is_internal_topic};
use wire::alter_backup_state_request::{RestoredTopicCreation, TopicRestoreChange};
use wire::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use wire::{MetadataRecord, RemoveTopicRecord};

use crate::restore::{VALUE_BYTES_MAX, config_record, require};
use crate::topic_policies::PolicyCheck;
use crate::topics::{check_name, create_topic};
use crate::{ApiError, Context, PARTITIONS_PER_REQUEST_MAX, VersionedRecord};

/// The broker key that throttles the restores of single topics.
pub const RESTORE_RATE_KEY: &str = "ottla.remote.restore.max.bytes.per.second";

/// Why the controller would not create a topic for a restore.
pub fn check_restored_topic(
    context: &Context<'_>,
    creation: &RestoredTopicCreation,
    random: &mut dyn FnMut() -> u64,
) -> Result<(), ApiError> {
    creation_records(context, &mut PolicyCheck::new(context), Uuid::ZERO, creation, random).map(drop)
}

/// The change has the restore's whole new state. Repeating it changes nothing.
pub(crate) fn change_records(
    context: &Context<'_>,
    change: &TopicRestoreChange,
    random: &mut dyn FnMut() -> u64,
) -> Result<Vec<VersionedRecord>, ApiError> {
    let image = context.image;
    let id = change.topic_id;
    require(
        context.configs().has_immutable_points() && !image.is_restoring(),
        "the cluster cannot restore a topic now",
    )?;

    if change.is_cancelled {
        if image.topic_by_id(id).is_none() {
            return Ok(Vec::new());
        }
        require(image.is_hidden(id), "the restore is complete, so its topic was not deleted")?;
        return Ok(removal_records(image, id));
    }

    let entries = BTreeMap::from_iter(change.values.iter().map(|it| (it.key.clone(), it.value.clone())));
    let new = TopicRestore::from_entries(id, &entries).filter(|new| new.to_entries() == entries);
    let fits = entries.values().all(|value| value.len() <= VALUE_BYTES_MAX);
    require(new.is_some() && fits, "the state of the restore is invalid")?;

    let current = image.topic_restore(id);
    if current == new || current.is_some() && change.creation.is_some() {
        return Ok(Vec::new());
    }

    let mut records = state_records(image, id, &entries);
    if let Some(creation) = &change.creation {
        let is_new = id != Uuid::ZERO && image.topic_by_id(id).is_none();
        require(
            is_new && new.is_some_and(|new| new.phase == RestorePhase::Verifying),
            "the new restore is invalid",
        )?;

        let mut policies = PolicyCheck::new(context);
        let created = creation_records(context, &mut policies, id, creation, random);
        policies.write_journal();
        records.extend(created?);
    } else {
        let is_expected = current.is_some_and(|current| current.phase.name() == change.phase);
        require(is_expected && image.is_hidden(id), "the restore is in another phase, or was cancelled")?;

        let is_completion = new.is_some_and(|new| new.phase == RestorePhase::Complete);
        require(!is_completion || has_settled_leaders(image, id), "a partition has just lost its leader")?;
    }
    Ok(records)
}

/// Whether no partition is without a leader, or has one from outside the ISR that is still getting its records.
fn has_settled_leaders(image: &MetadataImage, id: Uuid) -> bool {
    let mut partitions = image.topic_by_id(id).into_iter().flat_map(|topic| topic.partitions.values());
    partitions.all(|partition| {
        partition.is_available() && partition.leader_recovery_state == image::LEADER_RECOVERED
    })
}

/// Deletes a topic, and then the state of its restore and the list of its inherited configs, if it has them.
pub(crate) fn removal_records(image: &MetadataImage, topic_id: Uuid) -> Vec<VersionedRecord> {
    let mut records = vec![(RemoveTopicRecord { topic_id }.into(), 0)];
    records.extend(state_records(image, topic_id, &BTreeMap::new()));
    records.extend(crate::resource_owners::inherited_configs_removal(image, topic_id));
    records
}

/// Replaces the state of a restore.
fn state_records(image: &MetadataImage, id: Uuid, new: &BTreeMap<String, String>) -> Vec<VersionedRecord> {
    let current = image.topic_restore_entries(id);
    let changed = new.keys().filter(|key| current.get(*key) != new.get(*key));
    let removed = current.keys().filter(|key| !new.contains_key(*key));

    let record =
        |key: &String| config_record(ConfigResource::topic_restores(), key, new.get(key).map(String::as_str));
    changed.chain(removed).map(record).collect()
}

/// Those of CreateTopics, with all its checks. Only the leader is in the ISR, because the others get the records from it.
fn creation_records(
    context: &Context<'_>,
    policies: &mut PolicyCheck<'_>,
    id: Uuid,
    creation: &RestoredTopicCreation,
    random: &mut dyn FnMut() -> u64,
) -> Result<Vec<VersionedRecord>, ApiError> {
    check_name(context, &creation.name, &BTreeMap::new())?;
    require(!is_internal_topic(&creation.name), "an internal topic cannot be restored; choose another name")?;
    require(creation.leader_epoch > 0, "the leader epoch is invalid")?;
    require(
        (1..=PARTITIONS_PER_REQUEST_MAX).contains(&(creation.partition_count as usize)),
        &format!(
            "a topic with more than {PARTITIONS_PER_REQUEST_MAX} partitions needs the restore of a new cluster"
        ),
    )?;

    let configs = creation
        .configs
        .iter()
        .map(|it| CreatableTopicConfig { name: it.name.clone(), value: Some(it.value.clone()) });
    let topic = CreatableTopic {
        name: creation.name.clone(),
        num_partitions: creation.partition_count,
        replication_factor: creation.replication_factor,
        assignments: Vec::new(),
        configs: configs.collect(),
    };

    let (_, mut records) = create_topic(context, &topic, random)?;
    policies.creation(&topic)?;

    for (record, _) in &mut records {
        match record {
            MetadataRecord::Topic(topic) => topic.topic_id = id,
            MetadataRecord::Partition(partition) => {
                partition.topic_id = id;
                partition.isr = vec![partition.leader];
                partition.leader_epoch = creation.leader_epoch;
            }
            _ => {}
        }
    }
    Ok(records)
}
