//! Partition reassignment (KIP-455): starting, cancelling and listing.
//!
//! A partition keeps its old replicas until the new ones are in sync. A reassignment that adds no replica completes
//! immediately.

use std::collections::{BTreeMap, BTreeSet};

use image::{MetadataImage, PartitionRegistration, TopicImage};
use model::{ErrorCode, NodeId, PartitionIndex};
use wire::alter_partition_reassignments_request::ReassignablePartition;
use wire::alter_partition_reassignments_response::{
    ReassignablePartitionResponse, ReassignableTopicResponse,
};
use wire::list_partition_reassignments_response::{OngoingPartitionReassignment, OngoingTopicReassignment};
use wire::{
    AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse,
    ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse,
};

use crate::decision::{PARTITIONS_NAMED_MAX, RECORDS_PER_REQUEST_MAX, outcome_fields};
use crate::partition_change::{Election, PartitionTarget, TopicRules, can_lead, change_partition};
use crate::partitions::check_replicas;
use crate::topic_policies::PolicyCheck;
use crate::{ApiError, Context, Decision, VersionedRecord};

/// Starts or cancels reassignments; each partition succeeds or fails independently.
pub fn decide_alter_partition_reassignments(
    context: &Context<'_>,
    request: &AlterPartitionReassignmentsRequest,
) -> Decision<AlterPartitionReassignmentsResponse> {
    let response = AlterPartitionReassignmentsResponse {
        allow_replication_factor_change: request.allow_replication_factor_change,
        error_message: None,
        ..Default::default()
    };
    if request.topics.is_empty() {
        return Decision::unchanged(AlterPartitionReassignmentsResponse {
            error_message: Some(String::new()),
            ..response
        });
    }

    if request.topics.iter().map(|topic| topic.partitions.len()).sum::<usize>() > PARTITIONS_NAMED_MAX {
        return Decision::unchanged(AlterPartitionReassignmentsResponse {
            error_code: ErrorCode::PolicyViolation.code(),
            error_message: Some(format!("more than {PARTITIONS_NAMED_MAX} partitions in one request")),
            ..response
        });
    }

    let mut policies = PolicyCheck::new(context);
    // Keyed by partition, so that a duplicate entry changes it only once.
    let mut records: BTreeMap<(&str, i32), VersionedRecord> = BTreeMap::new();
    let mut responses = Vec::new();
    for topic in &request.topics {
        let mut partitions = Vec::new();
        for requested in &topic.partitions {
            let key = (topic.name.as_str(), requested.partition_index);
            let outcome = if records.contains_key(&key) {
                Err(ApiError::new(ErrorCode::InvalidRequest, "the partition is listed twice in the request"))
            } else {
                reassign(
                    context,
                    &mut policies,
                    &topic.name,
                    requested,
                    request.allow_replication_factor_change,
                )
            };
            let outcome = outcome.map(|record| records.extend(record.map(|record| (key, record))));
            let (error_code, error_message) = outcome_fields(outcome);
            let partition_index = requested.partition_index;
            partitions.push(ReassignablePartitionResponse { partition_index, error_code, error_message });
        }
        responses.push(ReassignableTopicResponse { name: topic.name.clone(), partitions });
    }

    if records.len() > RECORDS_PER_REQUEST_MAX {
        return Decision::unchanged(AlterPartitionReassignmentsResponse {
            error_code: ErrorCode::PolicyViolation.code(),
            error_message: Some(format!("more than {RECORDS_PER_REQUEST_MAX} partitions in one request")),
            ..response
        });
    }

    policies.write_journal();
    let response = AlterPartitionReassignmentsResponse { responses, ..response };
    Decision { records: records.into_values().collect(), response }
}

fn reassign(
    context: &Context<'_>,
    policies: &mut PolicyCheck<'_>,
    topic: &str,
    requested: &ReassignablePartition,
    may_change_factor: bool,
) -> Result<Option<VersionedRecord>, ApiError> {
    let reject = |code, message: String| Err(ApiError::new(code, message));
    let unknown = ErrorCode::UnknownTopicOrPartition;
    let Some(topic) = context.image.topic(topic) else {
        return reject(unknown, format!("topic '{topic}' does not exist"));
    };

    let index = PartitionIndex(requested.partition_index);
    let Some(partition) = topic.partitions.get(&index) else {
        return reject(unknown, format!("topic '{}' has no partition {index}", topic.name));
    };

    let rules = TopicRules::for_topic(context, &topic.name);
    let (target, election) = match &requested.replicas {
        None => (cancelled(partition, rules)?, rules.election),
        Some(ids) => {
            let desired: Vec<NodeId> = ids.iter().copied().map(NodeId).collect();
            check_replicas(context, &desired, None)?;
            let is_removed = |id: &&NodeId| partition.removing_replicas.contains(id);
            let factor = partition.replicas.len() - partition.replicas.iter().filter(is_removed).count();
            if !may_change_factor && factor != desired.len() {
                let message = format!(
                    "the request does not allow changing the replication factor from {factor} to {}",
                    desired.len()
                );
                return reject(ErrorCode::InvalidReplicationFactor, message);
            }

            policies.reassignment(topic, partition, desired.len())?;
            (reassigned(partition, desired), Election::Clean)
        }
    };
    let can_lead = |id| can_lead(context, partition, id);
    Ok(change_partition(context, (topic, index), partition, target, (rules, election), can_lead))
}

/// The target state for a reassignment: the requested replicas, followed by those to remove.
fn reassigned(partition: &PartitionRegistration, requested: Vec<NodeId>) -> PartitionTarget {
    let without = |all: &[NodeId], others: &[NodeId]| -> Vec<NodeId> {
        let left: BTreeSet<NodeId> = all.iter().copied().filter(|id| !others.contains(id)).collect();
        left.into_iter().collect()
    };
    // Replicas that an earlier reassignment was still adding do not count as present.
    let present = without(&partition.replicas, &partition.adding_replicas);
    let removing = without(&partition.replicas, &requested);
    let adding = without(&requested, &present);
    let replicas = requested.into_iter().chain(removing.iter().copied()).collect();
    PartitionTarget { replicas, adding, removing, ..PartitionTarget::from_registration(partition) }
}

/// The replicas as they were before the reassignment.
fn cancelled(partition: &PartitionRegistration, rules: TopicRules) -> Result<PartitionTarget, ApiError> {
    if !partition.is_reassigning() {
        return Err(ApiError::code(ErrorCode::NoReassignmentInProgress));
    }

    let before = |ids: &[NodeId]| -> Vec<NodeId> {
        ids.iter().copied().filter(|id| !partition.adding_replicas.contains(id)).collect()
    };
    let replicas = before(&partition.replicas);
    let mut isr = before(&partition.isr);

    // The replicas that can lead without data loss, or were the last that could.
    let complete = [&partition.isr, &partition.elr, &partition.last_known_elr];
    if complete.into_iter().find(|ids| !ids.is_empty()).is_some_and(|ids| before(ids).is_empty()) {
        if rules.election != Election::Unclean {
            let message =
                "only replicas that the reassignment added are in sync; cancelling it would lose records";
            return Err(ApiError::new(ErrorCode::InvalidReplicaAssignment, message));
        }
        isr = replicas.first().copied().into_iter().collect();
    }

    let copies: BTreeSet<NodeId> = complete.into_iter().flatten().copied().collect();
    let staying_count = replicas.iter().filter(|id| copies.contains(id)).count();
    let needed_count = rules.isr_min.min(replicas.len()).min(copies.len());
    if staying_count < needed_count && rules.election != Election::Unclean {
        let message = format!(
            "cancelling the reassignment would leave the newest records on {staying_count} of the {needed_count} replicas that \
             min.insync.replicas requires; try again when more are in sync, or reassign the partition"
        );
        return Err(ApiError::new(ErrorCode::InvalidReplicaAssignment, message));
    }

    let adding = Vec::new();
    let removing = Vec::new();
    Ok(PartitionTarget { replicas, isr, adding, removing, ..PartitionTarget::from_registration(partition) })
}

/// The ongoing reassignments of the listed partitions, or of all.
pub fn list_partition_reassignments(
    image: &MetadataImage,
    request: &ListPartitionReassignmentsRequest,
) -> ListPartitionReassignmentsResponse {
    let ids = |nodes: &[NodeId]| nodes.iter().map(|id| id.0).collect::<Vec<i32>>();
    let describe = |topic: &TopicImage, desired: Option<&[i32]>| {
        let desired: Option<BTreeSet<i32>> = desired.map(|desired| desired.iter().copied().collect());
        let named = topic.partitions.iter().filter(|(index, partition)| {
            partition.is_reassigning() && desired.as_ref().is_none_or(|desired| desired.contains(&index.0))
        });
        let partitions = named.map(|(index, partition)| OngoingPartitionReassignment {
            partition_index: index.0,
            replicas: ids(&partition.replicas),
            adding_replicas: ids(&partition.adding_replicas),
            removing_replicas: ids(&partition.removing_replicas),
        });
        OngoingTopicReassignment { name: topic.name.to_string(), partitions: partitions.collect() }
    };

    let topics: Vec<OngoingTopicReassignment> = match &request.topics {
        None => {
            image.topics.by_name.keys().filter_map(|name| Some(describe(image.topic(name)?, None))).collect()
        }
        Some(topics) => topics
            .iter()
            .filter_map(|requested| {
                Some(describe(image.topic(&requested.name)?, Some(&requested.partition_indexes)))
            })
            .collect(),
    };

    ListPartitionReassignmentsResponse {
        error_message: None,
        topics: topics.into_iter().filter(|topic| !topic.partitions.is_empty()).collect(),
        ..Default::default()
    }
}
