//! Where epochs begin that a follower hears of from a compacted log. The first records of an epoch may be cleaned away, so the
//! batches that are left do not say it; the leader does. A follower that took the first batch that is left for the epoch's
//! begin would not, once it leads, find out whose records the epoch's leader never had (KIP-101).
//! The same holds for the largest gaps of a mirror topic.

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
use crate::replicas::partition::{Following, Partition};
use crate::replicas::{EARLIEST, LATEST};

/// The epochs that begin in holes before some of these batches, which the leader has sent; as a rule there are none.
pub(crate) async fn epochs_in_holes<E: Env>(
    node: &NodeContext<E>,
    connection: &Connection<E>,
    partition: &Partition<E>,
    following: Following,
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
            // From the newest to the oldest: where one ends the next begins.
            let (mut begun, mut next) = (Vec::new(), header.leader_epoch);
            loop {
                let before = ask(node, connection, partition, following, LeaderEpoch(next.0 - 1)).await?;
                let start = before.end.max(end);
                let is_empty = begun.last().is_some_and(|(_, later)| *later <= start);
                if !is_empty {
                    begun.push((next, start));
                }
                if is_empty || start == end || before.epoch <= latest {
                    break;
                }
                next = before.epoch;
            }
            for (epoch, start) in begun.into_iter().rev() {
                found.assign(epoch, start);
            }
        }
        (end, latest) = (header.next_offset(), latest.max(header.leader_epoch));
    }
    Ok(found)
}

/// The newest epoch that is not after `epoch`, and where it ends at the leader; its log's start when there is none.
async fn ask<E: Env>(
    node: &NodeContext<E>,
    connection: &Connection<E>,
    partition: &Partition<E>,
    following: Following,
    epoch: LeaderEpoch,
) -> Result<EpochEnd, ClientError> {
    let asked = OffsetForLeaderPartition {
        partition: partition.at.partition.0,
        current_leader_epoch: following.epoch.0,
        leader_epoch: epoch.0,
    };
    let request = OffsetForLeaderEpochRequest {
        replica_id: node.config.node_id.0,
        topics: vec![OffsetForLeaderTopic { topic: partition.at.topic.clone(), partitions: vec![asked] }],
    };
    let answer = connection.request(&request, node.config.request_timeout).await?;
    let answer = answer.topics.iter().flat_map(|topic| &topic.partitions).next();
    let answer = answer.ok_or_else(|| ClientError::NotAvailable(format!("no epochs of {}", partition.at)))?;
    ClientError::check(|| format!("epochs of {}", partition.at), answer.error_code, None)?;
    Ok(EpochEnd { epoch: LeaderEpoch(answer.leader_epoch), end: Offset(answer.end_offset) })
}

/// Where the leader's log begins and ends.
pub(crate) async fn log_of_leader<E: Env>(
    node: &NodeContext<E>,
    connection: &Connection<E>,
    partition: &Partition<E>,
    following: Following,
) -> Result<Range<Offset>, ClientError> {
    let ask = async |timestamp| {
        let asked = ListOffsetsPartition {
            partition_index: partition.at.partition.0,
            current_leader_epoch: following.epoch.0,
            timestamp,
        };
        let request = ListOffsetsRequest {
            replica_id: node.config.node_id.0,
            topics: vec![ListOffsetsTopic { name: partition.at.topic.clone(), partitions: vec![asked] }],
            ..ListOffsetsRequest::default()
        };
        let answer = connection.request(&request, node.config.request_timeout).await?;
        let answer = answer.topics.iter().flat_map(|topic| &topic.partitions).next();
        let answer =
            answer.ok_or_else(|| ClientError::NotAvailable(format!("no offsets of {}", partition.at)))?;
        ClientError::check(|| format!("offsets of {}", partition.at), answer.error_code, None)?;
        Ok::<_, ClientError>(Offset(answer.offset))
    };
    Ok(ask(EARLIEST).await?..ask(LATEST).await?)
}
