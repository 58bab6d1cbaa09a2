//! An admin client that reassigns partitions, elects preferred leaders, and moves replicas between log directories.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use client::{Client, ClientError};
use model::{ErrorCode, NodeId, TopicPartition};
use parking_lot::Mutex;
use sim_world::{Rng, SimEnv};
use wire::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
use wire::elect_leaders_request::TopicPartitions;
use wire::{AlterPartitionReassignmentsRequest, ElectLeadersRequest};

use super::{REQUEST_TIMEOUT, SharedTopic, WorkloadContext};
use crate::agreement::Agreement;

/// The maximum pause between two changes.
const PAUSE_MAX: Duration = Duration::from_secs(2);

/// The `election_type` of a preferred leader election.
const PREFERRED: i8 = 0;

/// The last acknowledged target replicas of each partition. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Reassignments(Arc<Mutex<BTreeMap<TopicPartition, Vec<NodeId>>>>);

impl Reassignments {
    /// Checks that all reassignments have completed.
    ///
    /// # Panics
    /// If a partition's replicas are not its target replicas.
    pub(crate) fn assert_completed(&self, agreement: &Agreement) {
        for (partition, expected) in &*self.0.lock() {
            let found = agreement.replicas(partition);
            assert!(
                found.as_ref() == Some(expected),
                "reassignment: {partition} was reassigned to {expected:?}, but its replicas are {found:?}"
            );
        }
    }
}

/// Starts and cancels reassignments, and elects preferred leaders.
pub(crate) async fn reassign_replicas(
    context: WorkloadContext,
    topics: Vec<SharedTopic>,
    nodes: Vec<NodeId>,
    reassignments: Reassignments,
) {
    let mut rng = context.rng();
    let client = context.client_without_retries();
    let partitions: Vec<TopicPartition> = topics.iter().flat_map(SharedTopic::partitions).collect();

    // A request for these partitions may still be in flight, and may be applied after later ones.
    let mut unanswered = BTreeSet::new();
    while context.is_running() {
        let partition = rng.choose(&partitions).clone();
        let moved = match rng.below(8) {
            choice @ 0..5 => {
                // The target is unknown until the response arrives, and after a cancellation.
                reassignments.0.lock().remove(&partition);
                let expected = random_subset(&nodes, context.replicas_count as usize, &mut rng);
                let replicas = (choice > 0).then_some(expected);
                let moved = reassign(&client, &partition, replicas.clone()).await;
                if moved.is_err() {
                    unanswered.insert(partition.clone());
                }
                if let (Ok(()), Some(replicas), false) = (&moved, replicas, unanswered.contains(&partition)) {
                    reassignments.0.lock().insert(partition, replicas.into_iter().map(NodeId).collect());
                }
                moved
            }
            _ => elect(&client, &partition).await,
        };
        if moved.is_ok() {
            context.succeeded("move-replicas");
        }

        context.pause(&mut rng, PAUSE_MAX).await;
    }
}

/// Moves replicas to other log directories of their brokers, even while an earlier move is in progress.
pub(crate) async fn move_logs(
    context: WorkloadContext,
    topics: Vec<SharedTopic>,
    nodes: Vec<NodeId>,
    log_dirs: &[&str],
) {
    let mut rng = context.rng();
    let client = context.client_without_retries();
    let partitions: Vec<TopicPartition> = topics.iter().flat_map(SharedTopic::partitions).collect();
    while context.is_running() {
        let node = *rng.choose(&nodes);
        let mut destination = || (rng.choose(&partitions).clone(), (*rng.choose(log_dirs)).to_owned());
        let paths = (0..partitions.len()).map(|_| destination()).collect();
        if client.alter_replica_log_dirs(node, &paths).await.is_ok() {
            context.succeeded("move-logs");
        }
        context.pause(&mut rng, PAUSE_MAX / 8).await;
    }
}

fn random_subset(nodes: &[NodeId], count: usize, rng: &mut Rng) -> Vec<i32> {
    let mut left: Vec<i32> = nodes.iter().map(|id| id.0).collect();
    (0..count).map(|_| left.swap_remove(rng.below(left.len() as u64) as usize)).collect()
}

pub(super) async fn reassign(
    client: &Client<SimEnv>,
    partition: &TopicPartition,
    replicas: Option<Vec<i32>>,
) -> Result<(), ClientError> {
    let partitions = vec![ReassignablePartition { partition_index: partition.partition.0, replicas }];
    let request = AlterPartitionReassignmentsRequest {
        topics: vec![ReassignableTopic { name: partition.topic.clone(), partitions }],
        ..AlterPartitionReassignmentsRequest::default()
    };
    let response = client.any_broker().await?.request(&request, REQUEST_TIMEOUT).await?;
    let partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
    let outcomes = partitions.map(|partition| partition.error_code).chain([response.error_code]);
    accept(outcomes, ErrorCode::NoReassignmentInProgress)
}

async fn elect(client: &Client<SimEnv>, partition: &TopicPartition) -> Result<(), ClientError> {
    let request = ElectLeadersRequest {
        election_type: PREFERRED,
        topic_partitions: Some(vec![TopicPartitions {
            topic: partition.topic.clone(),
            partitions: vec![partition.partition.0],
        }]),
        ..ElectLeadersRequest::default()
    };
    let response = client.any_broker().await?.request(&request, REQUEST_TIMEOUT).await?;
    let results = response.replica_election_results.iter().flat_map(|topic| &topic.partition_result);
    accept(results.map(|result| result.error_code).chain([response.error_code]), ErrorCode::ElectionNotNeeded)
}

/// Succeeds if no code is an error other than `nothing_to_do`.
fn accept(codes: impl Iterator<Item = i16>, nothing_to_do: ErrorCode) -> Result<(), ClientError> {
    let mut errors =
        codes.map(ErrorCode::from_code).filter(|code| ![ErrorCode::None, nothing_to_do].contains(code));
    errors.next().map_or(Ok(()), |code| Err(ClientError::NotAvailable(format!("{code:?}"))))
}
