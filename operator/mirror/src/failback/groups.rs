//! Lowers the offsets of the target's groups to the cuts. Otherwise they would skip the records that are copied there.

use std::collections::BTreeMap;

use api::mirror_worker::{Problem, Reason};
use client::{ClientError, OffsetCommit};
use env::Env;
use futures::{FutureExt, StreamExt, stream};
use model::{ErrorCode, LeaderEpoch, Offset, PartitionIndex, TopicPartition};

use super::Failback;
use super::plan::Cut;
use crate::link::{Link, offsets_of};
use crate::problem::{Side, cause, of_link, some_of};

const CONCURRENT_GROUPS: usize = 8;

/// Fails while such a group has members. It covers the groups that the link does not copy, as far as it may describe them.
pub(super) async fn lower<E: Env>(link: &Link<E>, topics: &[&Failback]) -> Result<(), Problem> {
    use ErrorCode::{IllegalGeneration, RebalanceInProgress, StaleMemberEpoch, UnknownMemberId};
    let limit = |Cut { range, next, .. }: &Cut| {
        (TopicPartition::new(&range.topic, PartitionIndex(range.partition)), Offset(*next))
    };
    let cuts = &BTreeMap::from_iter(topics.iter().flat_map(|topic| &topic.cuts).map(limit));
    if cuts.is_empty() {
        return Ok(());
    }
    let failed = |error| Side::Target.failed("lower the offsets of groups", &error);
    let groups = link.target.list_groups(&[], &[]).await.map_err(failed)?;
    let (mut commits, mut active) = (Vec::new(), Vec::new());
    for group in groups.iter().filter(|group| link.config.target.allows(&group.id)) {
        commits.push(async move { (&group.id, lower_one(link, &group.id, cuts).await) }.boxed());
    }
    for (group, outcome) in
        stream::iter(commits).buffered(CONCURRENT_GROUPS).collect::<Vec<_>>().boxed().await
    {
        match outcome {
            Err(error)
                if matches!(
                    cause(&error).code(),
                    Some(UnknownMemberId | IllegalGeneration | RebalanceInProgress | StaleMemberEpoch)
                ) =>
            {
                active.push(group)
            }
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
    Err(of_link(Reason::Diverged, message))
}

async fn lower_one<E: Env>(
    link: &Link<E>,
    group: &str,
    cuts: &BTreeMap<TopicPartition, Offset>,
) -> Result<(), ClientError> {
    let mut commits = BTreeMap::new();
    for (at, commit) in offsets_of(&link.target, group).await? {
        if let Some(&offset) = cuts.get(&at).filter(|cut| commit.offset > **cut) {
            commits.insert(at, OffsetCommit { offset, leader_epoch: LeaderEpoch::NONE, ..commit });
        }
    }
    link.target.commit_offsets(group, &commits).await.into_iter().try_for_each(|(_, outcome)| outcome)
}
