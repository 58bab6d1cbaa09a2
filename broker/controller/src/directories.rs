//! AssignReplicasToDirs: a broker reports the log directory of each replica (KIP-858).

use std::collections::BTreeMap;

use image::{BrokerRegistration, TopicImage};
use model::{ErrorCode, NodeId, PartitionIndex, Uuid};
use wire::assign_replicas_to_dirs_response::{DirectoryData, PartitionData, TopicData};
use wire::{AssignReplicasToDirsRequest, AssignReplicasToDirsResponse};

use crate::brokers::registered;
use crate::partition_change::{PartitionTarget, TopicRules, can_lead, change_partition};
use crate::{Context, Decision, VersionedRecord};

/// Records the log directories of a broker's replicas; each partition succeeds or fails independently. A replica in an
/// offline directory leaves the ISR.
pub fn decide_assign_replicas_to_dirs(
    context: &Context<'_>,
    request: &AssignReplicasToDirsRequest,
) -> Decision<AssignReplicasToDirsResponse> {
    let Some(broker) = registered(context, NodeId(request.broker_id), request.broker_epoch) else {
        return Decision::unchanged(AssignReplicasToDirsResponse {
            error_code: ErrorCode::StaleBrokerEpoch.code(),
            ..Default::default()
        });
    };

    // Keyed by partition, so that the last of duplicate entries wins.
    let mut records: BTreeMap<(Uuid, i32), Option<VersionedRecord>> = BTreeMap::new();
    let directories = request.directories.iter().map(|directory| {
        let topics = directory.topics.iter().map(|topic| {
            let known = context.image.topic_by_id(topic.topic_id);
            let partitions = topic.partitions.iter().map(|requested| {
                let index = requested.partition_index;
                let assigned = match known {
                    Some(topic) => assign(context, broker, topic, PartitionIndex(index), directory.id),
                    None => Err(ErrorCode::UnknownTopicId),
                };
                let assigned = assigned.map(|record| records.insert((topic.topic_id, index), record));
                let error_code = assigned.map_or_else(ErrorCode::code, |_| ErrorCode::None.code());
                PartitionData { partition_index: index, error_code }
            });
            TopicData { topic_id: topic.topic_id, partitions: partitions.collect() }
        });
        DirectoryData { id: directory.id, topics: topics.collect() }
    });
    let response = AssignReplicasToDirsResponse { directories: directories.collect(), ..Default::default() };
    Decision { records: records.into_values().flatten().collect(), response }
}

fn assign(
    context: &Context<'_>,
    broker: &BrokerRegistration,
    topic: &TopicImage,
    index: PartitionIndex,
    directory: Uuid,
) -> Result<Option<VersionedRecord>, ErrorCode> {
    let partition = topic.partitions.get(&index).ok_or(ErrorCode::UnknownTopicOrPartition)?;
    if !partition.replicas.contains(&broker.id) {
        return Err(ErrorCode::NotLeaderOrFollower);
    }

    let is_online = broker.has_online_directory(directory);
    // A replica that moves out of an offline directory starts empty.
    let is_lost = !is_online || !broker.has_online_replica(partition);
    let is_complete = |id: &&NodeId| partition.isr.contains(id) || partition.elr.contains(id);
    let is_last_complete = !partition.replicas.iter().filter(is_complete).any(|id| *id != broker.id);
    let brokers = &context.image.cluster.brokers;
    let has_records = |id: &NodeId| {
        *id != broker.id && brokers.get(id).is_some_and(|other| other.has_online_replica(partition))
    };
    if is_online && is_lost && is_last_complete && partition.replicas.iter().any(has_records) {
        // The empty replica would become leader and the others would truncate their logs. To proceed, an administrator
        // either requests an unclean election of one of the others, or unregisters their brokers.
        return Err(ErrorCode::EligibleLeadersNotAvailable);
    }

    let mut target = PartitionTarget::from_registration(partition);
    target.moved.push((broker.id, directory));
    target.isr.retain(|id| *id != broker.id || !is_lost || is_online && is_last_complete);
    target.lost = is_lost.then_some(broker.id);
    target.abandoned = target.lost;

    let can_lead =
        |id| if id == broker.id { is_online && broker.is_active() } else { can_lead(context, partition, id) };
    let rules = TopicRules::for_topic(context, &topic.name);
    Ok(change_partition(context, (topic, index), partition, target, (rules, rules.election), can_lead))
}
