//! Checks whether nodes may stop for a restart.

use std::collections::BTreeSet;
use std::fmt;

use client::{Client, ClientError};
use env::Env;
use model::{NodeId, TopicPartition};

use crate::view::{self, View};

/// A request to stop nodes.
#[derive(Clone, Debug)]
pub struct Stop {
    /// The nodes, which stop at the same time.
    pub nodes: BTreeSet<NodeId>,
    /// Whether any of the nodes is a broker. Controllers have no partitions, and do not serve
    /// requests for topic metadata.
    pub includes_brokers: bool,
    /// Whether the nodes' processes are running. If not, stopping them is always safe.
    pub are_running: bool,
    /// Whether any node of the cluster is ready, as far as the caller knows.
    pub is_any_ready: bool,
    /// Whether partitions that have no more replicas than `min.insync.replicas` may become unavailable.
    pub allows_unavailable: bool,
}

/// The proof that some nodes may stop now.
#[derive(Debug)]
pub struct MayStop {
    nodes: BTreeSet<NodeId>,
}

impl MayStop {
    /// The nodes that may stop.
    pub fn nodes(&self) -> &BTreeSet<NodeId> {
        &self.nodes
    }
}

/// Why nodes may not stop now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StopRefusal {
    /// The brokers' responses show that stopping the nodes is unsafe.
    Obstacle(Obstacle),
    /// The brokers could not be queried, so the stop is not known to be safe.
    Unknown(ClientError),
}

/// What makes it unsafe to stop some nodes. The message of an obstacle says what has to happen
/// first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// A partition would fall below `min.insync.replicas` and reject writes.
    Partition {
        /// The partition.
        topic_partition: TopicPartition,
        /// The size of the partition's ISR after the stop.
        left: usize,
        /// The topic's `min.insync.replicas`.
        needed: usize,
        /// The replicas that are not in sync now.
        missing: BTreeSet<NodeId>,
    },
    /// A partition has no more replicas than `min.insync.replicas`, so it is unavailable whenever one of its brokers
    /// stops.
    NoSpareReplica {
        /// The first such partition.
        topic_partition: TopicPartition,
        /// The replication factor of that partition.
        replicas: usize,
        /// The number of such partitions.
        count: usize,
    },
    /// A partition has out-of-sync replicas, which may be the only ones available when the cluster starts again.
    OutOfSync {
        /// The partition.
        topic_partition: TopicPartition,
        /// The replicas that are not in sync.
        missing: BTreeSet<NodeId>,
    },
    /// No other broker leads a partition, so none is known to have all of its records.
    NoOtherLeader {
        /// The partition.
        topic_partition: TopicPartition,
    },
    /// The metadata quorum would have no majority.
    Quorum {
        /// The number of caught-up voters after the stop.
        left: usize,
        /// The number of voters.
        voters: usize,
        /// The voters that have not caught up.
        missing: BTreeSet<NodeId>,
    },
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Obstacle::Partition { topic_partition: partition, left, needed, missing } => {
                write!(
                    f,
                    "partition {partition} would have {left} in-sync replica(s), fewer than min.insync.replicas ({needed})"
                )?;
                wait_for(f, "broker", missing)
            }
            Obstacle::NoSpareReplica { topic_partition: partition, replicas, count } => {
                write!(
                    f,
                    "partition {partition} has {replicas} replica(s), no more than min.insync.replicas"
                )?;
                if *count > 1 {
                    write!(f, ", as do {} other partition(s)", count - 1)?;
                }
                f.write_str(
                    ": raise the replication factor, or set spec.changes.allowUnavailable to true if it may be \
                     briefly unavailable",
                )
            }
            Obstacle::OutOfSync { topic_partition: partition, missing } => {
                write!(f, "not all replicas of partition {partition} are in sync")?;
                wait_for(f, "broker", missing)
            }
            Obstacle::NoOtherLeader { topic_partition: partition } => write!(
                f,
                "no other broker leads partition {partition}: bring back a broker that has a replica of it"
            ),
            Obstacle::Quorum { left, voters, missing } => {
                write!(
                    f,
                    "the metadata quorum would lose its majority, with {left} of {voters} controllers left"
                )?;
                wait_for(f, "controller", missing)
            }
        }
    }
}

fn wait_for(f: &mut fmt::Formatter<'_>, role: &str, missing: &BTreeSet<NodeId>) -> fmt::Result {
    if missing.is_empty() {
        return Ok(());
    }
    let ids = missing.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    write!(f, ": {role} {ids} has to catch up first")
}

impl fmt::Display for StopRefusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            StopRefusal::Obstacle(obstacle) => obstacle.fmt(f),
            StopRefusal::Unknown(error) => write!(f, "failed to query the brokers: {error}"),
        }
    }
}

/// Checks with the brokers whether nodes may stop: every partition must keep `min.insync.replicas`
/// in-sync replicas, and the metadata quorum a caught-up majority. `client` is `None` if there is
/// no address to connect to.
///
/// If no node is ready and none can be reached, the cluster is already down, and any node may stop.
/// Otherwise the restart that repairs such a cluster would wait for ever. Any other error withholds
/// the proof, because a broker that rejects the check may still be serving clients.
pub async fn may_stop<E: Env>(client: Option<&Client<E>>, stop: &Stop) -> Result<MayStop, StopRefusal> {
    let proof = MayStop { nodes: stop.nodes.clone() };
    if !stop.are_running {
        return Ok(proof);
    }

    let unknown = || ClientError::NotAvailable("no broker is ready".to_owned());
    let view = match client {
        Some(client) => View::read(client, stop).await,
        None => Err(unknown()),
    };

    match view {
        Ok(view) => match view.obstacle(stop) {
            Some(obstacle) => Err(StopRefusal::Obstacle(obstacle)),
            None => Ok(proof),
        },
        Err(error) if !stop.is_any_ready && (client.is_none() || is_unreachable(&error)) => Ok(proof),
        Err(error) => Err(StopRefusal::Unknown(error)),
    }
}

/// The proof that the whole cluster may be shut down.
#[derive(Debug)]
pub struct MayShutDown(());

/// Checks whether all replicas on `nodes`, the brokers that are still running, are in sync, so that none has to catch up
/// when the cluster starts again. The check is skipped without a `client`, or with `allows_unavailable`.
pub async fn may_shut_down<E: Env>(
    client: Option<&Client<E>>,
    nodes: &BTreeSet<NodeId>,
    allows_unavailable: bool,
) -> Result<MayShutDown, StopRefusal> {
    if let Some(client) = client.filter(|_| !allows_unavailable) {
        let partitions = view::partitions(client, nodes).await.map_err(StopRefusal::Unknown)?;
        for partition in partitions {
            let missing = partition.replicas.difference(&partition.in_sync);
            let missing: BTreeSet<NodeId> = missing.filter(|id| nodes.contains(id)).copied().collect();
            if !missing.is_empty() {
                return Err(StopRefusal::Obstacle(Obstacle::OutOfSync {
                    topic_partition: partition.topic_partition,
                    missing,
                }));
            }
        }
    }
    Ok(MayShutDown(()))
}

/// The proof that other nodes have all the data of a node.
#[derive(Debug)]
pub struct MayStartEmpty(());

/// Checks whether a node that lost its volume may start with an empty one. Each of its partitions
/// must have another leader, or the empty replica could be elected and the others would truncate
/// their logs to match. The quorum must have a majority without the node.
pub async fn may_start_empty<E: Env>(client: &Client<E>, node: NodeId) -> Result<MayStartEmpty, StopRefusal> {
    let metadata = client.all_topics().await.map_err(StopRefusal::Unknown)?;
    for (name, topic) in &metadata.topics {
        let hosted = topic.partitions.iter().filter(|partition| partition.replicas.contains(&node));
        if let Some(lost) =
            hosted.into_iter().find(|partition| [node, NodeId::NONE].contains(&partition.leader))
        {
            let topic_partition = TopicPartition::new(name.clone(), lost.index);
            return Err(StopRefusal::Obstacle(Obstacle::NoOtherLeader { topic_partition }));
        }
    }

    let stop = Stop {
        nodes: [node].into(),
        includes_brokers: false,
        are_running: true,
        is_any_ready: true,
        allows_unavailable: true,
    };
    may_stop(Some(client), &stop).await.map(|_| MayStartEmpty(()))
}

/// The partitions that are unwritable whenever one of `nodes` is down, because they have no more replicas than
/// `min.insync.replicas`.
pub async fn unavailable_partitions<E: Env>(
    client: &Client<E>,
    nodes: &BTreeSet<NodeId>,
) -> Result<Vec<TopicPartition>, ClientError> {
    let partitions = view::partitions(client, nodes).await?;
    Ok(partitions
        .into_iter()
        .filter(|partition| !partition.has_spare_replica())
        .map(|partition| partition.topic_partition)
        .collect())
}

/// Whether no broker could be connected to.
fn is_unreachable(error: &ClientError) -> bool {
    match error {
        ClientError::Deadline { last, .. } => is_unreachable(last),
        ClientError::Connect { .. } => true,
        _ => false,
    }
}

impl View {
    /// The obstacle to a stop, if any. The quorum takes precedence over partitions.
    pub(crate) fn obstacle(&self, stop: &Stop) -> Option<Obstacle> {
        self.quorum_obstacle(stop).or_else(|| self.partition_obstacle(stop))
    }

    fn quorum_obstacle(&self, stop: &Stop) -> Option<Obstacle> {
        let voters = self.voters.len();
        // A single voter can never stop with a majority left, and the brokers keep serving while it
        // restarts. Stopping a voter that lags does not weaken the quorum.
        let counts = |(id, is_caught_up): (&NodeId, &bool)| *is_caught_up && stop.nodes.contains(id);
        if voters <= 1 || !self.voters.iter().any(counts) {
            return None;
        }

        let left = self.voters.iter().filter(|(id, is_caught_up)| **is_caught_up && !stop.nodes.contains(id));
        let left = left.count();
        let missing =
            self.voters.iter().filter(|(id, is_caught_up)| !**is_caught_up && !stop.nodes.contains(id));
        let missing = missing.map(|(id, _)| *id).collect();
        (left <= voters / 2).then_some(Obstacle::Quorum { left, voters, missing })
    }

    fn partition_obstacle(&self, stop: &Stop) -> Option<Obstacle> {
        let mut without_spare = Vec::new();
        // Stopping an out-of-sync replica does not shrink the ISR.
        for partition in
            self.partitions.iter().filter(|partition| !partition.in_sync.is_disjoint(&stop.nodes))
        {
            let left = partition.in_sync.difference(&stop.nodes).count();
            if !partition.has_spare_replica() {
                without_spare.push(partition);
            } else if left < partition.needed {
                let absent = partition.replicas.difference(&partition.in_sync);
                return Some(Obstacle::Partition {
                    topic_partition: partition.topic_partition.clone(),
                    left,
                    needed: partition.needed,
                    missing: absent.filter(|id| !stop.nodes.contains(id)).copied().collect(),
                });
            }
        }

        let first = without_spare.first().filter(|_| !stop.allows_unavailable)?;
        Some(Obstacle::NoSpareReplica {
            topic_partition: first.topic_partition.clone(),
            replicas: first.replicas.len(),
            count: without_spare.len(),
        })
    }
}

#[cfg(test)]
mod tests;
