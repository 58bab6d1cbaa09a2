//! Moves the offsets of all groups of a cluster in some partitions, for a failback or a failover.

use std::collections::BTreeMap;

use client::{Client, ClientError, ListedGroup, OffsetCommit, OffsetKind};
use env::Env;
use futures::{FutureExt, StreamExt, stream};
use model::{LeaderEpoch, Offset, TopicPartition};

use crate::link::{has_members, positions_of};
use crate::problem::is_unsupported;

const CONCURRENT_GROUPS: usize = 8;

/// How groups get to the offset that is given for a partition.
#[derive(Clone, Copy)]
pub(crate) enum Move {
    /// Those beyond it go back to it.
    Lower,
    /// Those at offset 0 go forward to it.
    RaiseFromZero,
}

/// The outcome for each group, by its id.
type GroupOutcomes = Vec<(String, Result<(), ClientError>)>;

/// Puts groups back to the start of empty partitions.
pub(crate) async fn lower_to_zero<E: Env>(
    target: &Client<E>,
    partitions: &[TopicPartition],
) -> Result<(), ClientError> {
    let ends = partitions.iter().map(|partition| (partition.clone(), Offset(0))).collect();
    let outcomes = move_groups(target, &|_| true, Move::Lower, &ends).await?;

    // A running consumer has been told that its position is out of range.
    let mut errors = outcomes.into_iter().filter_map(|(_, outcome)| outcome.err());
    errors.find(|error| !has_members(error)).map_or(Ok(()), Err)
}

/// Moves the groups that `is_included` accepts. A group with members refuses that.
pub(crate) async fn move_groups<E: Env>(
    target: &Client<E>,
    is_included: &(dyn Fn(&str) -> bool + Sync),
    how: Move,
    offsets: &BTreeMap<TopicPartition, Offset>,
) -> Result<GroupOutcomes, ClientError> {
    if offsets.is_empty() {
        return Ok(Vec::new());
    }

    let groups = target.list_groups(&[], &[]).await?;
    let mut moves = Vec::new();
    for group in groups.iter().filter(|group| is_included(&group.id)) {
        moves.push(async move { (group.id.clone(), move_group(target, group, how, offsets).await) }.boxed());
    }
    Ok(stream::iter(moves).buffered(CONCURRENT_GROUPS).collect().boxed().await)
}

async fn move_group<E: Env>(
    target: &Client<E>,
    group: &ListedGroup,
    how: Move,
    offsets: &BTreeMap<TopicPartition, Offset>,
) -> Result<(), ClientError> {
    let kind = OffsetKind::for_group_kind(&group.kind);
    let is_needed = |partition: &TopicPartition| offsets.contains_key(partition);
    let current = match positions_of(target, kind, &group.id, &is_needed).await {
        Ok(current) => current,
        Err(error) if kind == OffsetKind::Share && is_unsupported(&error) => return Ok(()),
        Err(error) => return Err(error),
    };

    let mut commits = BTreeMap::new();
    for (partition, commit) in current {
        let Some(&given) = offsets.get(&partition) else { continue };

        let offset = match (how, kind) {
            // A share group is always set, even at a lower offset. It may have finished records beyond
            // the new end, and setting its offset forgets them.
            (Move::Lower, OffsetKind::Share) => commit.offset.min(given),
            (Move::Lower, OffsetKind::Committed) if commit.offset > given => given,
            // The brokers move a share group to the log start themselves.
            (Move::RaiseFromZero, OffsetKind::Committed) if commit.offset == Offset(0) => given,
            _ => continue,
        };
        commits.insert(partition, OffsetCommit { offset, leader_epoch: LeaderEpoch::NONE, ..commit });
    }

    let outcomes = target.set_group_offsets(kind, &group.id, &commits).await;
    outcomes.into_iter().try_for_each(|(_, outcome)| outcome)
}
