//! An admin who moves partitions: other replicas, another order of them, leaders elected by it, and other log directories.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use client::{Client, ClientError};
use model::{ErrorCode, NodeId, TopicPartition};
use parking_lot::Mutex;
use wire::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
use wire::elect_leaders_request::TopicPartitions;
use wire::{AlterPartitionReassignmentsRequest, ElectLeadersRequest};

use super::{Desk, REQUEST_TIMEOUT, SharedTopic};
use crate::agreement::Agreement;
use crate::rng::Rng;
use crate::sim_env::SimEnv;

/// How long the admin rests between two changes, at most.
const PAUSE_MAX: Duration = Duration::from_secs(2);

/// The preferred leader, and no other.
const PREFERRED: i8 = 0;

/// Where the replicas of partitions were asked to be last. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct Moves(Arc<Mutex<BTreeMap<TopicPartition, Vec<NodeId>>>>);

impl Moves {
    /// Says that all moves are over.
    ///
    /// # Panics
    /// When replicas are not where they were asked to be.
    pub(crate) fn have_ended(&self, agreement: &Agreement) {
        for (partition, wanted) in &*self.0.lock() {
            let found = agreement.replicas(partition);
            assert!(
                found.as_ref() == Some(wanted),
                "{partition} was moved to {wanted:?}, and is on {found:?}"
            );
        }
    }
}

/// Gives partitions other replicas, takes that back, and lets the preferred ones lead.
pub(crate) async fn move_replicas(desk: Desk, topics: Vec<SharedTopic>, nodes: Vec<NodeId>, moves: Moves) {
    let mut rng = desk.rng();
    let client = desk.client_without_retries();
    let partitions: Vec<TopicPartition> = topics.iter().flat_map(SharedTopic::partitions).collect();
    // Their moves may still be on the way to the controller, and overtaken by later ones.
    let mut unanswered = BTreeSet::new();
    while desk.is_running() {
        let partition = rng.choose(&partitions).clone();
        let moved = match rng.below(8) {
            choice @ 0..5 => {
                // Until there is an answer, nobody knows; after a move was taken back, neither.
                moves.0.lock().remove(&partition);
                let wanted = some_of(&nodes, desk.replicas_count as usize, &mut rng);
                let replicas = (choice > 0).then_some(wanted);
                let moved = reassign(&client, &partition, replicas.clone()).await;
                if moved.is_err() {
                    unanswered.insert(partition.clone());
                }
                if let (Ok(()), Some(replicas), false) = (&moved, replicas, unanswered.contains(&partition)) {
                    moves.0.lock().insert(partition, replicas.into_iter().map(NodeId).collect());
                }
                moved
            }
            _ => elect(&client, &partition).await,
        };
        if moved.is_ok() {
            desk.succeeded("move-replicas");
        }
        desk.pause(&mut rng, PAUSE_MAX).await;
    }
}

/// Sends replicas to other log directories of their brokers, also before they have arrived.
pub(crate) async fn move_logs(desk: Desk, topics: Vec<SharedTopic>, nodes: Vec<NodeId>, log_dirs: &[&str]) {
    let mut rng = desk.rng();
    let client = desk.client_without_retries();
    let partitions: Vec<TopicPartition> = topics.iter().flat_map(SharedTopic::partitions).collect();
    while desk.is_running() {
        let node = *rng.choose(&nodes);
        let mut destination = || (rng.choose(&partitions).clone(), (*rng.choose(log_dirs)).to_owned());
        let paths = (0..partitions.len()).map(|_| destination()).collect();
        if client.alter_replica_log_dirs(node, &paths).await.is_ok() {
            desk.succeeded("move-logs");
        }
        desk.pause(&mut rng, PAUSE_MAX / 8).await;
    }
}

fn some_of(nodes: &[NodeId], count: usize, rng: &mut Rng) -> Vec<i32> {
    let mut left: Vec<i32> = nodes.iter().map(|id| id.0).collect();
    (0..count).map(|_| left.swap_remove(rng.below(left.len() as u64) as usize)).collect()
}

async fn reassign(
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

/// Whether there was no error, but for the one that says that there was nothing to do.
fn accept(codes: impl Iterator<Item = i16>, nothing_to_do: ErrorCode) -> Result<(), ClientError> {
    let mut errors =
        codes.map(ErrorCode::from_code).filter(|code| ![ErrorCode::None, nothing_to_do].contains(code));
    errors.next().map_or(Ok(()), |code| Err(ClientError::NotAvailable(format!("{code:?}"))))
}
