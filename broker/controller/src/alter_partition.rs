//! AlterPartition: a partition leader changes the ISR.

use std::collections::BTreeSet;

use image::{LEADER_RECOVERED, LEADER_RECOVERING, PartitionRegistration, TopicImage};
use model::{ErrorCode, NodeId, PartitionIndex};
use wire::alter_partition_request::PartitionData as RequestedPartition;
use wire::alter_partition_response::{PartitionData, TopicData};
use wire::{AlterPartitionRequest, AlterPartitionResponse, MetadataRecord, PartitionChangeRecord};

use crate::brokers::registered;
use crate::elections::is_active;
use crate::partition_change::{PartitionTarget, TopicRules, can_lead, change_partition, has_fsync};
use crate::{Context, Decision, VersionedRecord};

/// Applies the ISR changes that a leader requests; each partition succeeds or fails independently. A request from a
/// broker that is not the leader, or with a stale epoch, is rejected. If the change completes a reassignment that moves
/// leadership, or the leader removes itself from the ISR, the response is NEW_LEADER_ELECTED.
pub fn decide_alter_partition(
    context: &Context<'_>,
    request: &AlterPartitionRequest,
) -> Decision<AlterPartitionResponse> {
    let leader = NodeId(request.broker_id);
    // As in Apache Kafka, an empty request succeeds without any other check.
    if request.topics.is_empty() {
        return Decision::unchanged(AlterPartitionResponse::default());
    }

    if registered(context, leader, request.broker_epoch).is_none() {
        return Decision::unchanged(AlterPartitionResponse {
            error_code: ErrorCode::StaleBrokerEpoch.code(),
            ..Default::default()
        });
    }

    let mut records = Vec::new();
    let mut changed = BTreeSet::new();
    let topics = request.topics.iter().map(|topic| {
        let known = context.image.topic_by_id(topic.topic_id);
        let partitions = topic.partitions.iter().map(|requested| {
            let altered = match known {
                // A duplicate entry has a stale partition epoch by now.
                Some(_) if changed.contains(&(topic.topic_id, requested.partition_index)) => {
                    Err(ErrorCode::InvalidUpdateVersion)
                }
                Some(topic) => alter(context, leader, topic, requested),
                None => Err(ErrorCode::UnknownTopicId),
            };
            match altered {
                Ok((record, partition)) => {
                    changed.insert((topic.topic_id, requested.partition_index));
                    records.push(record);
                    if partition.leader != leader {
                        return partition_error(requested, ErrorCode::NewLeaderElected);
                    }

                    PartitionData {
                        partition_index: requested.partition_index,
                        leader_id: partition.leader.0,
                        leader_epoch: partition.leader_epoch.0,
                        isr: partition.isr.iter().map(|id| id.0).collect(),
                        leader_recovery_state: partition.leader_recovery_state,
                        partition_epoch: partition.partition_epoch,
                        ..PartitionData::default()
                    }
                }
                Err(error) => partition_error(requested, error),
            }
        });
        TopicData { topic_id: topic.topic_id, partitions: partitions.collect() }
    });
    let response = AlterPartitionResponse { topics: topics.collect(), ..Default::default() };
    Decision { records, response }
}

fn partition_error(requested: &RequestedPartition, error: ErrorCode) -> PartitionData {
    PartitionData {
        partition_index: requested.partition_index,
        error_code: error.code(),
        ..PartitionData::default()
    }
}

/// The record, and the partition after it. A record is written even if the ISR is unchanged: the leader sends such a
/// request to resolve an earlier one with an unknown outcome, and the bumped partition epoch fences that one. Apache
/// Kafka's leaders retry the earlier request instead.
fn alter(
    context: &Context<'_>,
    leader: NodeId,
    topic: &TopicImage,
    requested: &RequestedPartition,
) -> Result<(VersionedRecord, PartitionRegistration), ErrorCode> {
    let index = PartitionIndex(requested.partition_index);
    let partition = topic.partitions.get(&index).ok_or(ErrorCode::UnknownTopicOrPartition)?;
    // A broker with a newer epoch has reached a stale controller.
    if requested.leader_epoch > partition.leader_epoch.0
        || requested.partition_epoch > partition.partition_epoch
    {
        return Err(ErrorCode::NotController);
    }

    if requested.leader_epoch < partition.leader_epoch.0 {
        return Err(ErrorCode::FencedLeaderEpoch);
    }
    if partition.leader != leader {
        return Err(ErrorCode::InvalidRequest);
    }

    let is_stale = requested.partition_epoch < partition.partition_epoch;
    mistakes::inject!(StaleIsrChangeIsGranted => let is_stale = false);
    if is_stale {
        return Err(ErrorCode::InvalidUpdateVersion);
    }

    let with_epochs = requested.new_isr_with_epochs.iter().map(|state| (state.broker_id, state.broker_epoch));
    let without = requested.new_isr.iter().map(|id| (*id, -1));
    let proposed: Vec<(NodeId, i64)> =
        with_epochs.chain(without).map(|(id, epoch)| (NodeId(id), epoch)).collect();
    let isr: Vec<NodeId> = proposed.iter().map(|(id, _)| *id).collect();
    if isr.len() > partition.replicas.len() {
        return Err(ErrorCode::InvalidRequest);
    }

    let is_repeated = isr.iter().enumerate().any(|(position, id)| isr[..position].contains(id));
    // The leader hands over to a replica with a longer log. With fsync, that can be one which was fenced before the others.
    let hands_over = partition.is_comparing_logs()
        && requested.leader_recovery_state == LEADER_RECOVERING
        && isr.iter().all(|id| partition.last_known_elr.contains(id) || has_fsync(context, *id));
    let rules = TopicRules::for_topic(context, &topic.name);

    // A leader whose disk is full leaves the ISR to members that can commit records without it.
    let steps_down = partition.leader_recovery_state == LEADER_RECOVERED
        && isr.len() >= rules.isr_min.max(1)
        && isr.iter().all(|id| partition.isr.contains(id));
    if is_repeated
        || !(isr.contains(&leader) || hands_over || steps_down)
        || isr.iter().any(|id| !partition.replicas.contains(id))
    {
        return Err(ErrorCode::InvalidRequest);
    }

    match requested.leader_recovery_state {
        LEADER_RECOVERED => {}
        // A recovering leader cannot expand the ISR yet, and only an election starts a recovery.
        LEADER_RECOVERING if isr.len() == 1 && partition.leader_recovery_state == LEADER_RECOVERING => {}
        _ => return Err(ErrorCode::InvalidRequest),
    }

    let is_eligible = |(id, epoch): &(NodeId, i64)| {
        is_active(context, *id) && (*epoch < 0 || registered(context, *id, *epoch).is_some())
    };
    let all_eligible = proposed.iter().all(is_eligible);
    mistakes::inject!(GoneBrokerJoinsTheIsr => let all_eligible = true);
    if !all_eligible {
        return Err(ErrorCode::IneligibleReplica);
    }

    let recovery_state = requested.leader_recovery_state;
    // A replica that has caught up on a replacement disk is assigned to that directory, so that it can lead.
    let moved = isr.iter().filter_map(|id| {
        let broker = context.image.cluster.brokers.get(id).filter(|_| !partition.isr.contains(id))?;
        match &*broker.log_dirs {
            [only] if !broker.has_online_replica(partition) => Some((*id, *only)),
            _ => None,
        }
    });

    let moved = moved.collect();
    let target =
        PartitionTarget { isr, recovery_state, moved, ..PartitionTarget::from_registration(partition) };
    let can_lead = |id| can_lead(context, partition, id);
    let record =
        change_partition(context, (topic, index), partition, target, (rules, rules.election), can_lead);
    let unchanged = || {
        let isr = Some(partition.isr.iter().map(|id| id.0).collect());
        PartitionChangeRecord { partition_id: index.0, topic_id: topic.id, isr, ..Default::default() }
    };
    let record = record.unwrap_or_else(|| (unchanged().into(), rules.record_version));
    let changed = match &record.0 {
        MetadataRecord::PartitionChange(change) => partition.changed(change),
        _ => PartitionRegistration::clone(partition),
    };
    Ok((record, changed))
}
