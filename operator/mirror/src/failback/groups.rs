//! Keeps the offsets of groups within a partition that is truncated.
//!
//! After a truncation, the link copies other records to the same offsets, or after a failover producers write them. A
//! group whose offset stayed beyond the log end would skip those. Each step here can be repeated.

use std::collections::BTreeMap;

use api::mirror_worker::{Problem, Reason};
use env::Env;
use model::{Offset, TopicPartition};

use super::Failback;
use crate::group_moves::{Move, move_groups};
use crate::link::{Link, has_members};
use crate::problem::{Side, for_link, some_of};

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
