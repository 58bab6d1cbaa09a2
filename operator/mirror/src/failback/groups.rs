//! Keeps the offsets of groups within a partition that is truncated.
//!
//! After a truncation, the link copies other records to the same offsets, or after a failover producers write them. A
//! group whose offset stayed beyond the log end would skip those. Each step here can be repeated.

use std::collections::BTreeMap;

use api::mirror_worker::{Problem, Reason};
use client::{Client, ClientError, ListedGroup, OffsetCommit, OffsetKind};
use env::Env;
use futures::{FutureExt, StreamExt, stream};
use model::{LeaderEpoch, Offset, TopicPartition};

use super::Failback;
use crate::link::{Link, has_members, positions_of};
use crate::problem::{Side, for_link, is_unsupported, some_of};

const CONCURRENT_GROUPS: usize = 8;

/// How groups get to the offset that is given for a partition.
#[derive(Clone, Copy)]
enum Move {
    /// Those beyond it go back to it.
    Lower,
    /// Those at offset 0 go forward to it.
    RaiseFromZero,
}

/// The outcome for each group, by its id.
type GroupOutcomes = Vec<(String, Result<(), ClientError>)>;

/// Lowers the offsets of the target's groups to the new log ends, and fails while a group that needs it has members. This
/// includes the groups that the link does not copy, as far as it may describe them.
pub(super) async fn lower<E: Env>(link: &Link<E>, topics: &[&Failback]) -> Result<(), Problem> {
    let truncations = topics.iter().flat_map(|topic| &topic.truncations);
    let ends = truncations.map(|truncation| (truncation.partition(), truncation.new_end())).collect();

    let active = move_for_link(link, Move::Lower, &ends).await?;
    if active.is_empty() {
        return Ok(());
    }

    let message = format!(
        "the approved truncation waits for groups on the target that have read the records which it removes: {}; \
         stop their consumers",
        some_of(active)
    );
    Err(for_link(Reason::Diverged, message))
}

/// Moves the groups of emptied partitions to where their new copies start. Before the log start, `auto.offset.reset` could
/// make them skip the whole copy.
pub(super) async fn raise_to_new_starts<E: Env>(link: &Link<E>, topics: &[&Failback]) -> Result<(), Problem> {
    let truncations = topics.iter().flat_map(|topic| &topic.truncations);
    let starts = truncations
        .filter(|truncation| truncation.first_copied() > truncation.new_end())
        .map(|truncation| (truncation.partition(), truncation.first_copied()))
        .collect();

    // Consumers that have started since the truncation have their positions in memory, which no commit would change.
    move_for_link(link, Move::RaiseFromZero, &starts).await.map(drop)
}

/// Undoes [`raise_to_new_starts`] in partitions that are failed over while they are still empty.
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

/// Returns the groups that could not be moved because they have members.
async fn move_for_link<E: Env>(
    link: &Link<E>,
    how: Move,
    offsets: &BTreeMap<TopicPartition, Offset>,
) -> Result<Vec<String>, Problem> {
    let failed = |error| Side::Target.failed("set the offsets of groups", &error);
    let is_included = |group: &str| link.config.target.allows(group);

    let mut active = Vec::new();
    for (group, outcome) in move_groups(&link.target, &is_included, how, offsets).await.map_err(failed)? {
        match outcome {
            Ok(()) => {}
            Err(error) if has_members(&error) => active.push(group),
            Err(error) => return Err(failed(error)),
        }
    }
    Ok(active)
}

async fn move_groups<E: Env>(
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
