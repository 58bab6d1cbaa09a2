//! Finds the start offsets of leader epochs when a follower replicates a compacted log. The cleaner may have removed an
//! epoch's first records, so the follower queries the leader. If it took the first remaining batch as the start, it would
//! miss diverging records of other replicas once it leads (KIP-101). The same applies to the largest gaps of a mirror
//! topic.

use std::ops::Range;

use client::{ClientError, Connection};
use env::Env;
use model::{LeaderEpoch, Offset};
use records::Batches;
use replication::EpochEnd;
use storage::{LeaderEpochs, LogAccess};
use wire::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use wire::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use wire::{ListOffsetsRequest, OffsetForLeaderEpochRequest};

use crate::context::NodeContext;
use crate::replicas::partition::{FollowedLeader, Partition};
use crate::replicas::{EARLIEST, LATEST};

/// The epochs that start in offset gaps before the fetched batches. Usually there are none.
pub(crate) async fn epochs_in_gaps<E: Env>(
    node: &NodeContext<E>,
    connection: &Connection<E>,
    partition: &Partition<E>,
    following: FollowedLeader,
    records: &[u8],
) -> Result<LeaderEpochs, ClientError> {
    let (mut end, mut latest) = partition.with(|log| {
        let latest = log.leader_epochs().latest().unwrap_or(LeaderEpoch::NONE);
        (log.log_end_offset(), latest)
    });
    let mut found = LeaderEpochs::default();
    for batch in Batches::new(records).map_while(Result::ok) {
        let header = &batch.header;
        if header.leader_epoch > latest && header.base_offset > end {
            // From newest to oldest: each epoch starts where the previous one ends.
            let mut starts = Vec::new();
            let mut next = header.leader_epoch;
            loop {
                let before =
                    leader_epoch_end(node, connection, partition, following, LeaderEpoch(next.0 - 1)).await?;
                let start = before.end.max(end);
                let is_empty = starts.last().is_some_and(|(_, later)| *later <= start);
                if !is_empty {
                    starts.push((next, start));
                }
                if is_empty || start == end || before.epoch <= latest {
                    break;
                }
                next = before.epoch;
            }

            for (epoch, start) in starts.into_iter().rev() {
                found.assign(epoch, start);
            }
        }

        end = header.next_offset();
        latest = latest.max(header.leader_epoch);
    }
    Ok(found)
}

/// The largest epoch that is not after `epoch`, and its end offset on the leader; the log start offset if there is none.
async fn leader_epoch_end<E: Env>(
    node: &NodeContext<E>,
    connection: &Connection<E>,
    partition: &Partition<E>,
    following: FollowedLeader,
    epoch: LeaderEpoch,
) -> Result<EpochEnd, ClientError> {
    let requested = OffsetForLeaderPartition {
        partition: partition.topic_partition.partition.0,
        current_leader_epoch: following.epoch.0,
        leader_epoch: epoch.0,
    };
    let request = OffsetForLeaderEpochRequest {
        replica_id: node.config.node_id.0,
        topics: vec![OffsetForLeaderTopic {
            topic: partition.topic_partition.topic.clone(),
            partitions: vec![requested],
        }],
    };

    let response = connection.request(&request, node.config.request_timeout).await?;
    let response = response.topics.iter().flat_map(|topic| &topic.partitions).next();
    let response = response.ok_or_else(|| {
        ClientError::NotAvailable(format!(
            "the leader returned no epoch end offset for {}",
            partition.topic_partition
        ))
    })?;
    ClientError::check(|| format!("epochs of {}", partition.topic_partition), response.error_code, None)?;
    Ok(EpochEnd { epoch: LeaderEpoch(response.leader_epoch), end: Offset(response.end_offset) })
}

/// The leader's log start and end offsets.
pub(crate) async fn leader_log_range<E: Env>(
    node: &NodeContext<E>,
    connection: &Connection<E>,
    partition: &Partition<E>,
    following: FollowedLeader,
) -> Result<Range<Offset>, ClientError> {
    let list = |timestamp| list_offset(node, connection, partition, following, timestamp);
    Ok(list(EARLIEST).await?.0..list(LATEST).await?.0)
}

/// The leader's offset for a special timestamp, and its epoch.
pub(super) async fn list_offset<E: Env>(
    node: &NodeContext<E>,
    connection: &Connection<E>,
    partition: &Partition<E>,
    following: FollowedLeader,
    timestamp: i64,
) -> Result<(Offset, LeaderEpoch), ClientError> {
    let requested = ListOffsetsPartition {
        partition_index: partition.topic_partition.partition.0,
        current_leader_epoch: following.epoch.0,
        timestamp,
    };
    let request = ListOffsetsRequest {
        replica_id: node.config.node_id.0,
        topics: vec![ListOffsetsTopic {
            name: partition.topic_partition.topic.clone(),
            partitions: vec![requested],
        }],
        ..ListOffsetsRequest::default()
    };

    let response = connection.request(&request, node.config.request_timeout).await?;
    let response = response.topics.iter().flat_map(|topic| &topic.partitions).next();
    let response = response.ok_or_else(|| {
        ClientError::NotAvailable(format!("the leader returned no offset for {}", partition.topic_partition))
    })?;
    ClientError::check(|| format!("offsets of {}", partition.topic_partition), response.error_code, None)?;
    Ok((Offset(response.offset), LeaderEpoch(response.leader_epoch)))
}
