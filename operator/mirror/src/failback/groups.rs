//! Lowers the offsets of the target's groups to the cuts. Otherwise they would skip the records that are copied there.

use std::collections::BTreeMap;

use api::mirror_worker::{Problem, Reason};
use client::{ClientError, ListedGroup, OffsetCommit, OffsetKind};
use env::Env;
use futures::{FutureExt, StreamExt, stream};
use model::{LeaderEpoch, Offset, PartitionIndex, TopicPartition};

use super::Failback;
use super::plan::Truncation;
use crate::link::{Link, has_members, positions_of};
use crate::problem::{Side, for_link, is_unsupported, some_of};

const CONCURRENT_GROUPS: usize = 8;

/// Fails while such a group has members. It covers the groups that the link does not copy, as far as it may describe them.
pub(super) async fn lower<E: Env>(link: &Link<E>, topics: &[&Failback]) -> Result<(), Problem> {
    let limit = |Truncation { range, next, .. }: &Truncation| {
        (TopicPartition::new(&range.topic, PartitionIndex(range.partition)), Offset(*next))
    };
    let truncations = &BTreeMap::from_iter(topics.iter().flat_map(|topic| &topic.truncations).map(limit));
    if truncations.is_empty() {
        return Ok(());
    }

    let failed = |error| Side::Target.failed("lower the offsets of groups", &error);
    let groups = link.target.list_groups(&[], &[]).await.map_err(failed)?;
    let mut commits = Vec::new();
    let mut active = Vec::new();
    for group in groups.iter().filter(|group| link.config.target.allows(&group.id)) {
        commits.push(async move { (&group.id, lower_one(link, group, truncations).await) }.boxed());
    }

    for (group, outcome) in
        stream::iter(commits).buffered(CONCURRENT_GROUPS).collect::<Vec<_>>().boxed().await
    {
        match outcome {
            Err(error) if has_members(&error) => active.push(group),
            outcome => outcome.map_err(failed)?,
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

async fn lower_one<E: Env>(
    link: &Link<E>,
    group: &ListedGroup,
    truncations: &BTreeMap<TopicPartition, Offset>,
) -> Result<(), ClientError> {
    let kind = OffsetKind::for_group_kind(&group.kind);
    let mut commits = BTreeMap::new();
    let current =
        match positions_of(&link.target, kind, &group.id, &|partition| truncations.contains_key(partition))
            .await
        {
            Err(error) if kind == OffsetKind::Share && is_unsupported(&error) => return Ok(()),
            current => current?,
        };

    for (partition, commit) in current {
        // A share group may have finished records beyond the cut, wherever it starts. Setting its offset forgets them.
        if let Some(&truncation) = truncations
            .get(&partition)
            .filter(|truncation| commit.offset > **truncation || kind == OffsetKind::Share)
        {
            let offset = commit.offset.min(truncation);
            commits.insert(partition, OffsetCommit { offset, leader_epoch: LeaderEpoch::NONE, ..commit });
        }
    }

    link.target
        .set_group_offsets(kind, &group.id, &commits)
        .await
        .into_iter()
        .try_for_each(|(_, outcome)| outcome)
}
