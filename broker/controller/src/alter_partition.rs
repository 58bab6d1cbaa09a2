//! AlterPartition: a leader says which replicas are in sync.

use std::collections::BTreeSet;

use image::{LEADER_RECOVERED, LEADER_RECOVERING, PartitionRegistration, TopicImage};
use model::{ErrorCode, NodeId, PartitionIndex};
use wire::alter_partition_request::PartitionData as Asked;
use wire::alter_partition_response::{PartitionData, TopicData};
use wire::{AlterPartitionRequest, AlterPartitionResponse, MetadataRecord, PartitionChangeRecord};

use crate::brokers::registered;
use crate::elections::is_active;
use crate::partition_change::{PartitionTarget, TopicRules, can_lead, change_partition};
use crate::{Context, Decision, VersionedRecord};

/// Takes over what leaders say of their partitions' ISRs, each partition alone. A leader that is not the one that the
/// controller knows, or has not heard of its last decision, is refused. Where a reassignment ends with it, and another
/// replica leads then, the old leader is told that there is a new one.
pub fn decide_alter_partition(
    context: &Context<'_>,
    request: &AlterPartitionRequest,
) -> Decision<AlterPartitionResponse> {
    let leader = NodeId(request.broker_id);
    // As Apache Kafka's controllers, which look at nothing else then.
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
        let partitions = topic.partitions.iter().map(|asked| {
            let altered = match known {
                // Named twice, it has changed since.
                Some(_) if changed.contains(&(topic.topic_id, asked.partition_index)) => {
                    Err(ErrorCode::InvalidUpdateVersion)
                }
                Some(topic) => alter(context, leader, topic, asked),
                None => Err(ErrorCode::UnknownTopicId),
            };
            match altered {
                Ok((record, partition)) => {
                    changed.insert((topic.topic_id, asked.partition_index));
                    records.push(record);
                    if partition.leader != leader {
                        return refused(asked, ErrorCode::NewLeaderElected);
                    }
                    PartitionData {
                        partition_index: asked.partition_index,
                        leader_id: partition.leader.0,
                        leader_epoch: partition.leader_epoch.0,
                        isr: partition.isr.iter().map(|id| id.0).collect(),
                        leader_recovery_state: partition.leader_recovery_state,
                        partition_epoch: partition.partition_epoch,
                        ..PartitionData::default()
                    }
                }
                Err(error) => refused(asked, error),
            }
        });
        TopicData { topic_id: topic.topic_id, partitions: partitions.collect() }
    });
    let response = AlterPartitionResponse { topics: topics.collect(), ..Default::default() };
    Decision { records, response }
}

fn refused(asked: &Asked, error: ErrorCode) -> PartitionData {
    PartitionData {
        partition_index: asked.partition_index,
        error_code: error.code(),
        ..PartitionData::default()
    }
}

/// The record, and the partition after it. There is one also where the ISR is as asked for: a leader that asks so wants to know
/// what became of an earlier question, which must not be granted after this answer. Apache Kafka's leaders repeat the earlier
/// one instead.
fn alter(
    context: &Context<'_>,
    leader: NodeId,
    topic: &TopicImage,
    asked: &Asked,
) -> Result<(VersionedRecord, PartitionRegistration), ErrorCode> {
    let index = PartitionIndex(asked.partition_index);
    let partition = topic.partitions.get(&index).ok_or(ErrorCode::UnknownTopicOrPartition)?;
    // Who knows more than this controller speaks to an old one.
    if asked.leader_epoch > partition.leader_epoch.0 || asked.partition_epoch > partition.partition_epoch {
        return Err(ErrorCode::NotController);
    }
    if asked.leader_epoch < partition.leader_epoch.0 {
        return Err(ErrorCode::FencedLeaderEpoch);
    }
    if partition.leader != leader {
        return Err(ErrorCode::InvalidRequest);
    }
    let is_stale = asked.partition_epoch < partition.partition_epoch;
    mistakes::inject!(StaleIsrChangeIsGranted => let is_stale = false);
    if is_stale {
        return Err(ErrorCode::InvalidUpdateVersion);
    }
    let with_epochs = asked.new_isr_with_epochs.iter().map(|state| (state.broker_id, state.broker_epoch));
    let without = asked.new_isr.iter().map(|id| (*id, -1));
    let wanted: Vec<(NodeId, i64)> =
        with_epochs.chain(without).map(|(id, epoch)| (NodeId(id), epoch)).collect();
    let isr: Vec<NodeId> = wanted.iter().map(|(id, _)| *id).collect();
    if isr.len() > partition.replicas.len() {
        return Err(ErrorCode::InvalidRequest);
    }
    let is_repeated = isr.iter().enumerate().any(|(position, id)| isr[..position].contains(id));
    // It has found a longer log than its own.
    let hands_over = partition.is_comparing_logs()
        && asked.leader_recovery_state == LEADER_RECOVERING
        && isr.iter().all(|id| partition.last_known_elr.contains(id));
    if is_repeated
        || !(isr.contains(&leader) || hands_over)
        || isr.iter().any(|id| !partition.replicas.contains(id))
    {
        return Err(ErrorCode::InvalidRequest);
    }
    match asked.leader_recovery_state {
        LEADER_RECOVERED => {}
        // It cannot know yet what others lack, and never begins to recover by itself.
        LEADER_RECOVERING if isr.len() == 1 && partition.leader_recovery_state == LEADER_RECOVERING => {}
        _ => return Err(ErrorCode::InvalidRequest),
    }
    let is_eligible = |(id, epoch): &(NodeId, i64)| {
        is_active(context, *id) && (*epoch < 0 || registered(context, *id, *epoch).is_some())
    };
    let all_eligible = wanted.iter().all(is_eligible);
    mistakes::inject!(GoneBrokerJoinsTheIsr => let all_eligible = true);
    if !all_eligible {
        return Err(ErrorCode::IneligibleReplica);
    }
    let recovery_state = asked.leader_recovery_state;
    // Who has caught up on a disk that took the place of another one may lead from that one.
    let moved = isr.iter().filter_map(|id| {
        let broker = context.image.cluster.brokers.get(id).filter(|_| !partition.isr.contains(id))?;
        match &*broker.log_dirs {
            [only] if !broker.has_online_replica(partition) => Some((*id, *only)),
            _ => None,
        }
    });
    let moved = moved.collect();
    let target = PartitionTarget { isr, recovery_state, moved, ..PartitionTarget::of(partition) };
    let rules = TopicRules::of(context, &topic.name);
    let can_lead = |id| can_lead(context, partition, id);
    let record =
        change_partition(context, (topic, index), partition, target, (rules, rules.election), can_lead);
    let same = || {
        let isr = Some(partition.isr.iter().map(|id| id.0).collect());
        PartitionChangeRecord { partition_id: index.0, topic_id: topic.id, isr, ..Default::default() }
    };
    let record = record.unwrap_or_else(|| (same().into(), rules.record_version));
    let changed = match &record.0 {
        MetadataRecord::PartitionChange(change) => partition.changed(change),
        _ => PartitionRegistration::clone(partition),
    };
    Ok((record, changed))
}
