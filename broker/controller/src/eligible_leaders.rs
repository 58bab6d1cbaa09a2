//! The invariants of eligible leader replicas (ELR, KIP-966). Membership is decided in
//! [`partition_change`](crate::partition_change).
//!
//! The controller infers from `min.insync.replicas` what a leader can have committed. All brokers therefore share one
//! default, which is stored in the metadata from the start, and lowering the value clears the ELR.

use std::collections::BTreeMap;

use image::{ConfigResource, ConfigResourceType};
use model::{ErrorCode, NodeId};
use wire::{ClearElrRecord, ConfigRecord, PartitionChangeRecord};

use crate::partition_change::TopicRules;
use crate::{ApiError, Context, VersionedRecord};

/// The feature that enables ELR.
pub(crate) const ELR_FEATURE: &str = "eligible.leader.replicas.version";
/// The first `metadata.version` whose records have ELR fields.
pub(crate) const ELR_METADATA_VERSION: i16 = 23;
/// The config for the number of in-sync replicas that a commit requires.
pub(crate) const ISR_MIN: &str = "min.insync.replicas";

/// The records that must precede enabling the feature.
pub(crate) fn elr_safety_records(context: &Context<'_>) -> Vec<VersionedRecord> {
    let mut records = clear_elr(context, "");
    if !context.image.config(&ConfigResource::cluster_default()).contains_key(ISR_MIN) {
        records.push(isr_min_default(context));
    }
    let brokers = context.image.configs.iter().filter(|(resource, configs)| {
        let is_one_broker = resource.kind == ConfigResourceType::Broker && !resource.name.is_empty();
        is_one_broker && configs.contains_key(ISR_MIN)
    });
    records.extend(brokers.map(|(resource, _)| isr_min_record(&resource.name, None)));
    records
}

/// Sets the cluster-wide `min.insync.replicas` to the value in this node's `server.properties`.
pub(crate) fn isr_min_default(context: &Context<'_>) -> VersionedRecord {
    let file = context.file.get(ISR_MIN).map(|value| value.trim().to_owned());
    isr_min_record("", Some(file.unwrap_or_else(|| "1".to_owned())))
}

fn isr_min_record(broker: &str, value: Option<String>) -> VersionedRecord {
    let record = ConfigRecord {
        resource_type: ConfigResourceType::Broker.id(),
        resource_name: broker.to_owned(),
        name: ISR_MIN.to_owned(),
        value,
    };
    (record.into(), 0)
}

/// Validates a change of [`ISR_MIN`] and returns the records that must accompany it. `new` is the resource's resulting
/// configuration.
pub(crate) fn isr_min_changed(
    context: &Context<'_>,
    resource: &ConfigResource,
    new: &BTreeMap<String, String>,
) -> Result<Vec<VersionedRecord>, ApiError> {
    let reject = |why: &str| {
        let message = format!("{ISR_MIN} {why} while eligible leader replicas (ELR) are enabled");
        Err(ApiError::new(ErrorCode::InvalidConfig, message))
    };
    match resource.kind {
        ConfigResourceType::Broker if !resource.name.is_empty() => reject("cannot be set per broker"),
        ConfigResourceType::Broker if !new.contains_key(ISR_MIN) => {
            reject("cannot be removed from the cluster-wide defaults")
        }
        _ if !is_lowered(context, resource, new) => Ok(Vec::new()),
        ConfigResourceType::Topic => Ok(clear_elr(context, &resource.name)),
        _ => Ok(clear_elr(context, "")),
    }
}

/// Whether the change may lower the effective value.
fn is_lowered(context: &Context<'_>, resource: &ConfigResource, new: &BTreeMap<String, String>) -> bool {
    mistakes::inject!(EligibilityOutlivesItsMinIsr => return false);
    let count = |value: Option<&String>| value?.trim().parse::<usize>().ok();
    let before = match resource.kind {
        ConfigResourceType::Topic => Some(TopicRules::for_topic(context, &resource.name).isr_min),
        _ => count(context.image.config(resource).get(ISR_MIN)),
    };
    count(new.get(ISR_MIN)).zip(before).is_none_or(|(new, before)| new < before)
}

/// Clears the ELR of one topic, or of all if the name is empty. Offline partitions keep theirs: nothing was committed
/// since, whatever the value, and no other replica could lead them. Apache Kafka clears those too, which leaves them
/// offline.
fn clear_elr(context: &Context<'_>, topic_name: &str) -> Vec<VersionedRecord> {
    let mut records = vec![(ClearElrRecord { topic_name: topic_name.to_owned() }.into(), 0)];
    let ids = |nodes: &[NodeId]| Some(nodes.iter().map(|id| id.0).collect());
    let kept = context.image.topics.partitions().filter(|(topic, _, partition)| {
        let is_selected = topic_name.is_empty() || *topic.name == *topic_name;
        is_selected && !partition.is_available() && !partition.last_known_elr.is_empty()
    });
    records.extend(kept.map(|(topic, index, partition)| {
        let record = PartitionChangeRecord {
            partition_id: index.0,
            topic_id: topic.id,
            eligible_leader_replicas: ids(&partition.elr),
            last_known_elr: ids(&partition.last_known_elr),
            ..Default::default()
        };
        (record.into(), context.versions().partition_change)
    }));
    records
}
