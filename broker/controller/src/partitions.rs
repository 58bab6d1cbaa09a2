//! CreatePartitions, and the code that it shares with CreateTopics.

use std::collections::BTreeMap;

use image::PartitionRegistration;
use model::{ErrorCode, LeaderEpoch, NodeId, PartitionIndex, Uuid, is_internal_topic};
use wire::create_partitions_request::CreatePartitionsTopic;
use wire::create_partitions_response::CreatePartitionsTopicResult;
use wire::{CreatePartitionsRequest, CreatePartitionsResponse};

use crate::decision::outcome_fields;
use crate::elections::is_active;
use crate::mirror::check_not_mirrored;
use crate::placement::{new_replica_directory, place};
use crate::topic_policies::PolicyCheck;
use crate::{ApiError, Context, Decision, PARTITIONS_PER_REQUEST_MAX, VersionedRecord};

/// Adds partitions to topics; each topic succeeds or fails independently. `random` seeds replica placement.
pub fn decide_create_partitions(
    context: &Context<'_>,
    request: &CreatePartitionsRequest,
    random: &mut dyn FnMut() -> u64,
) -> Decision<CreatePartitionsResponse> {
    let mut count = BTreeMap::new();
    request.topics.iter().for_each(|topic| *count.entry(topic.name.as_str()).or_insert(0) += 1);
    let mut policies = PolicyCheck::new(context);
    let mut records = Vec::new();
    let mut results: Vec<CreatePartitionsTopicResult> = Vec::new();
    for topic in &request.topics {
        let outcome = if count[topic.name.as_str()] > 1 {
            if results.iter().any(|result| result.name == topic.name) {
                continue;
            }
            Err(ApiError::new(ErrorCode::InvalidRequest, "the topic is named more than once in the request"))
        } else {
            let added = check_not_mirrored(context, &topic.name).and_then(|()| {
                add_partitions(
                    context,
                    &mut policies,
                    topic,
                    random,
                    PARTITIONS_PER_REQUEST_MAX - records.len(),
                )
            });
            added.map(|added| records.extend(added))
        };
        let (error_code, error_message) = outcome_fields(outcome);
        results.push(CreatePartitionsTopicResult { name: topic.name.clone(), error_code, error_message });
    }

    if request.validate_only {
        records.clear();
    } else {
        policies.write_journal();
    }

    Decision { records, response: CreatePartitionsResponse { results, ..Default::default() } }
}

pub(crate) fn add_partitions(
    context: &Context<'_>,
    policies: &mut PolicyCheck<'_>,
    request: &CreatePartitionsTopic,
    random: &mut dyn FnMut() -> u64,
    added_max: usize,
) -> Result<Vec<VersionedRecord>, ApiError> {
    let name = &request.name;
    let Some(topic) = context.image.visible_topic(name) else {
        return Err(ApiError::code(ErrorCode::UnknownTopicOrPartition));
    };

    let existing = topic.partitions.len();
    let requested = usize::try_from(request.count).unwrap_or(0);
    if requested <= existing {
        let message = format!(
            "topic '{name}' already has {existing} partitions; the new count must be higher, not {}",
            request.count
        );
        return Err(ApiError::new(ErrorCode::InvalidPartitions, message));
    }

    if is_internal_topic(name) {
        let message = format!(
            "partitions cannot be added to the internal topic '{name}': its partition count decides which partition \
             stores each group or transactional id, so their offsets and state would no longer be found. Reassign its \
             {existing} partitions to spread the load"
        );
        return Err(ApiError::new(ErrorCode::InvalidTopicException, message));
    }

    let added = requested - existing;
    // Checked before placement, so that a huge count costs nothing.
    if added > added_max {
        let message = format!("more than {PARTITIONS_PER_REQUEST_MAX} partitions in one request");
        return Err(ApiError::new(ErrorCode::PolicyViolation, message));
    }

    let Some((_, first)) = topic.partitions.get_min() else {
        return Err(ApiError::new(
            ErrorCode::UnknownServerError,
            format!("topic '{name}' has no partitions"),
        ));
    };

    let factor = first.replicas.len();
    let partitions = match &request.assignments {
        None => place(context.image, name, added, i16::try_from(factor).unwrap_or(i16::MAX), random)?,
        Some(assignments) if assignments.len() != added => {
            let message = format!(
                "the request adds {added} partitions, but has replica assignments for {}",
                assignments.len()
            );
            return Err(ApiError::new(ErrorCode::InvalidReplicaAssignment, message));
        }
        Some(assignments) => {
            let replicas = |ids: &[i32]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
            let partitions: Vec<_> =
                assignments.iter().map(|assignment| replicas(&assignment.broker_ids)).collect();
            partitions
                .iter()
                .try_for_each(|replicas| check_manual_assignment(context, replicas, Some(factor)))?;
            partitions
        }
    };
    let record = |(index, replicas): (usize, &Vec<NodeId>)| {
        partition_record(context, topic.id, (existing + index) as i32, replicas)
    };
    let records = partitions.iter().enumerate().map(record).collect::<Result<_, _>>()?;

    policies.new_partitions(topic, added, factor)?;
    Ok(records)
}

/// Validates a new partition's manual assignment. `factor` is the replica count of the topic's other partitions.
pub(crate) fn check_manual_assignment(
    context: &Context<'_>,
    replicas: &[NodeId],
    factor: Option<usize>,
) -> Result<(), ApiError> {
    check_replicas(context, replicas, factor)?;
    if !replicas.iter().any(|id| is_active(context, *id)) {
        let message = "all brokers that a partition is assigned to are fenced or shutting down";
        return Err(ApiError::new(ErrorCode::InvalidReplicaAssignment, message));
    }
    Ok(())
}

/// Validates a manual assignment of a new or existing partition.
pub(crate) fn check_replicas(
    context: &Context<'_>,
    replicas: &[NodeId],
    factor: Option<usize>,
) -> Result<(), ApiError> {
    let reject = |message: String| Err(ApiError::new(ErrorCode::InvalidReplicaAssignment, message));
    if replicas.is_empty() {
        return reject("a partition is assigned to no broker".into());
    }

    let mut sorted = replicas.to_vec();
    sorted.sort();
    if let Some(unknown) = sorted.iter().find(|id| !context.image.cluster.brokers.contains_key(*id)) {
        return reject(format!("a partition is assigned to broker {unknown}, which is not registered"));
    }
    if let Some(duplicate) = sorted.windows(2).find(|pair| pair[0] == pair[1]) {
        return reject(format!("a partition is assigned to broker {} more than once", duplicate[0]));
    }

    if let Some(factor) = factor.filter(|factor| *factor != replicas.len()) {
        let count = replicas.len();
        return reject(format!(
            "a partition is assigned to {count} brokers, but the topic's other partitions have {factor} replicas"
        ));
    }
    Ok(())
}

/// The record of a new partition. Its active replicas form the ISR, and the first of them leads.
pub(crate) fn partition_record(
    context: &Context<'_>,
    topic_id: Uuid,
    index: i32,
    replicas: &[NodeId],
) -> Result<VersionedRecord, ApiError> {
    let isr: Vec<NodeId> = replicas.iter().copied().filter(|id| is_active(context, *id)).collect();
    let Some(leader) = isr.first().copied() else {
        let message = "all brokers are fenced or shutting down";
        return Err(ApiError::new(ErrorCode::InvalidReplicationFactor, message));
    };

    let partition = PartitionRegistration {
        replicas: replicas.to_vec(),
        directories: replicas.iter().map(|id| new_replica_directory(context.image, *id)).collect(),
        isr,
        removing_replicas: Vec::new(),
        adding_replicas: Vec::new(),
        leader,
        leader_epoch: LeaderEpoch(0),
        partition_epoch: 0,
        leader_recovery_state: image::LEADER_RECOVERED,
        elr: Vec::new(),
        last_known_elr: Vec::new(),
    };
    let version = context.versions().partition;
    Ok((partition.to_record(topic_id, PartitionIndex(index), version).into(), version))
}
