//! Lowers the offsets of the groups that have read diverged records.
//!
//! After a truncation, the link copies other records to the same offsets. A group whose offset stayed beyond them would skip
//! those. No offset is ever raised, so the step can be repeated.

use std::collections::BTreeMap;

use api::mirror_worker::{Problem, Reason};
use client::{ClientError, ListedGroup, OffsetCommit, OffsetKind};
use env::Env;
use futures::{FutureExt, StreamExt, stream};
use model::{LeaderEpoch, Offset, PartitionIndex, TopicPartition};

use super::Failback;
use crate::link::{Link, has_members, positions_of};
use crate::problem::{Side, for_link, is_unsupported, some_of};

const CONCURRENT_GROUPS: usize = 8;

/// Lowers the offsets of the target's groups, and fails while a group that needs it has members. This includes the groups
/// that the link does not copy, as far as it may describe them.
pub(super) async fn lower<E: Env>(link: &Link<E>, topics: &[&Failback]) -> Result<(), Problem> {
    let limits = &offset_limits(topics);
    if limits.is_empty() {
        return Ok(());
    }

    let failed = |error| Side::Target.failed("lower the offsets of groups", &error);
    let groups = link.target.list_groups(&[], &[]).await.map_err(failed)?;

    let mut commits = Vec::new();
    for group in groups.iter().filter(|group| link.config.target.allows(&group.id)) {
        commits.push(async move { (&group.id, lower_group(link, group, limits).await) }.boxed());
    }
    let outcomes: Vec<_> = stream::iter(commits).buffered(CONCURRENT_GROUPS).collect().boxed().await;

    let mut active = Vec::new();
    for (group, outcome) in outcomes {
        match outcome {
            Ok(()) => {}
            Err(error) if has_members(&error) => active.push(group),
            Err(error) => return Err(failed(error)),
        }
    }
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

/// The highest offset that a group may keep in each truncated partition.
fn offset_limits(topics: &[&Failback]) -> BTreeMap<TopicPartition, Offset> {
    let mut limits = BTreeMap::new();
    for truncation in topics.iter().flat_map(|topic| &topic.truncations) {
        let partition =
            TopicPartition::new(&truncation.range.topic, PartitionIndex(truncation.range.partition));
        limits.insert(partition, truncation.first_copied());
    }
    limits
}

async fn lower_group<E: Env>(
    link: &Link<E>,
    group: &ListedGroup,
    limits: &BTreeMap<TopicPartition, Offset>,
) -> Result<(), ClientError> {
    let kind = OffsetKind::for_group_kind(&group.kind);
    let is_truncated = |partition: &TopicPartition| limits.contains_key(partition);
    let current = match positions_of(&link.target, kind, &group.id, &is_truncated).await {
        Ok(current) => current,
        Err(error) if kind == OffsetKind::Share && is_unsupported(&error) => return Ok(()),
        Err(error) => return Err(error),
    };

    let mut commits = BTreeMap::new();
    for (partition, commit) in current {
        let Some(&limit) = limits.get(&partition) else { continue };

        // A share group is always set, even at a lower offset. It may have finished records beyond
        // the limit, and setting its offset forgets them.
        if commit.offset > limit || kind == OffsetKind::Share {
            let offset = commit.offset.min(limit);
            commits.insert(partition, OffsetCommit { offset, leader_epoch: LeaderEpoch::NONE, ..commit });
        }
    }

    let outcomes = link.target.set_group_offsets(kind, &group.id, &commits).await;
    outcomes.into_iter().try_for_each(|(_, outcome)| outcome)
}
