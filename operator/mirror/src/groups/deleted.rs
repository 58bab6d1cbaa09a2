//! Removes the copies of offsets that the source has deleted or let expire, with their state and metrics.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::mirror_worker::Reason;
use client::{ClientError, OffsetKind};
use env::Env;
use futures::{FutureExt, StreamExt, stream};
use model::{ErrorCode, PartitionIndex, TopicPartition};

use super::offset::Copied;
use super::translate::{key, key_prefix};
use super::{CONCURRENT_GROUPS, Synced, failure};
use crate::link::{Session, offsets_of, positions_of};
use crate::problem::{Side, cause, for_link, is_unsupported, some_of};
use crate::route::Route;

/// For each group, partitions of the source.
pub(super) type Partitions = BTreeMap<String, BTreeSet<TopicPartition>>;

/// The offsets that the link has copied and the source no longer has. `present` has the offsets of
/// the groups that the source has listed.
pub(super) async fn find<E: Env>(
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
    kind: OffsetKind,
    present: &Partitions,
) -> Partitions {
    let link = session.link;
    let mut gone = Partitions::new();
    for route in routes.values() {
        for suffix in session.store.suffixes(&key_prefix(kind, route)) {
            let Some((Ok(index), group)) =
                suffix.split_once('/').map(|(index, group)| (index.parse(), group))
            else {
                continue;
            };
            let partition = TopicPartition::new(&route.source, PartitionIndex(index));
            if !present.get(group).is_some_and(|partitions| partitions.contains(&partition))
                && (link.keeps_offsets() || session.owns(&partition))
                && link.selects_group_id(group)
            {
                gone.entry(group.to_owned()).or_default().insert(partition);
            }
        }
    }

    // Each group is requested by name, because ListGroups also omits a group whose coordinator is
    // moving, or that the link may no longer describe.
    for (group, partitions) in &mut gone {
        let offsets =
            positions_of(&link.source, kind, group, &|partition| partitions.contains(partition)).await;
        partitions.retain(|partition| offsets.as_ref().is_ok_and(|offsets| !offsets.contains_key(partition)));
    }

    // The topics are checked too, because OffsetFetch also omits those that were just deleted, or
    // that the link may no longer describe.
    let names = BTreeSet::from_iter(gone.values().flatten().map(|partition| partition.topic.clone()));
    if !names.is_empty() {
        for (name, topic) in link.source.describe_topics(&Vec::from_iter(names)).await {
            if !topic.is_ok_and(|topic| topic.id == routes[&name].source_id) {
                gone.values_mut()
                    .for_each(|partitions| partitions.retain(|partition| partition.topic != name));
            }
        }
    }
    gone
}

pub(super) async fn remove<E: Env>(
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
    kind: OffsetKind,
    gone: &Partitions,
    synced: &mut Synced,
) {
    let mut removals = Vec::new();
    let mut kept = Vec::new();
    for (group, partitions) in gone.iter().filter(|(_, partitions)| !partitions.is_empty()) {
        removals.push(
            async move { (group, remove_of_group(session, routes, kind, group, partitions).await) }.boxed(),
        );
    }

    for (group, outcome) in
        stream::iter(removals).buffered(CONCURRENT_GROUPS).collect::<Vec<_>>().boxed().await
    {
        match outcome {
            Ok(()) => {}
            Err(error) if error.is_denied() || is_unsupported(&error) => kept.push(group),
            Err(error) => synced.problems.push(failure(Side::Target, "delete offsets", &error)),
        }
    }

    if !kept.is_empty() {
        let message = format!(
            "the source has deleted offsets of groups {}, and the link cannot delete their copies, so these groups \
             would skip records on the target; grant Delete on them there, or delete the offsets yourself",
            some_of(kept)
        );
        synced.warnings.push(for_link(Reason::GroupOffsetsKept, message));
    }
}

/// Deletes one group's copied offsets for the source partitions `gone`. A group that consumers on
/// the target have used keeps its offsets.
async fn remove_of_group<E: Env>(
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
    kind: OffsetKind,
    group: &str,
    gone: &BTreeSet<TopicPartition>,
) -> Result<(), ClientError> {
    use ErrorCode::{GroupIdNotFound, GroupSubscribedToTopic, NonEmptyGroup};
    let entry = |partition: &TopicPartition| {
        (
            routes[&partition.topic].target_of(partition),
            key(kind, &routes[&partition.topic], partition, group),
        )
    };

    let keys: Keys = gone.iter().map(entry).collect();
    let outcome = match kind {
        OffsetKind::Committed => delete_committed(session, group, &keys).await,
        OffsetKind::Share => {
            let topics = BTreeSet::from_iter(gone.iter().map(|partition| &partition.topic));
            let all: Keys = topics
                .into_iter()
                .flat_map(|name| routes[name].source_partitions())
                .map(|partition| entry(&partition))
                .collect();
            delete_shared(session, group, &all).await
        }
    };

    match outcome {
        Ok(true) => tracing::info!(group, "deleted offsets that the source no longer has"),
        Ok(false) => {}
        Err(error)
            if matches!(
                cause(&error).code(),
                Some(GroupIdNotFound | GroupSubscribedToTopic | NonEmptyGroup)
            ) => {}
        Err(error) => return Err(error),
    }

    for partition in keys.keys() {
        session.link.monitor.lock().checkpoints.remove(&(group.to_owned(), partition.clone()));
    }

    session.store.remove(keys.into_values().collect()).await
}

/// The key in the state topic for each partition of the target.
type Keys = BTreeMap<TopicPartition, String>;

/// Deletes a share group's copied offsets, and returns whether it did. A share group deletes only
/// whole topics, so `keys` has all their partitions, also those of other workers.
async fn delete_shared<E: Env>(
    session: &Session<'_, E>,
    group: &str,
    keys: &Keys,
) -> Result<bool, ClientError> {
    let target = &session.link.target;
    let current = match target.describe_share_offsets(group).await {
        Err(error) if is_unsupported(&error) => return Ok(false),
        current => current?,
    };
    session.store.catch_up().await?;

    let mut topics = BTreeSet::new();
    for (partition, key) in keys {
        let Some(offset) = current.get(partition).cloned().transpose()? else { continue };
        let copied = session.store.get::<Copied>(key).map(|copied| copied.1);
        if offset.start.is_some_and(|start| Some(start.0) != copied) {
            return Ok(false);
        }
        topics.insert(partition.topic.clone());
    }

    let outcomes = if topics.is_empty() {
        return Ok(false);
    } else if current.keys().all(|partition| topics.contains(&partition.topic)) {
        target.delete_groups(&[group.to_owned()]).await
    } else {
        target.delete_share_offsets(group, &Vec::from_iter(topics)).await
    };
    outcomes.into_iter().try_for_each(|(_, outcome)| outcome).map(|()| true)
}

/// Deletes a consumer group's copied offsets if all are still as the link has committed them.
/// Returns whether it did.
async fn delete_committed<E: Env>(
    session: &Session<'_, E>,
    group: &str,
    keys: &Keys,
) -> Result<bool, ClientError> {
    let target = &session.link.target;
    let current = offsets_of(target, group).await?;
    let partitions: Vec<TopicPartition> =
        keys.keys().filter(|partition| current.contains_key(*partition)).cloned().collect();
    let is_copied = |partition| {
        session
            .store
            .get::<Copied>(&keys[partition])
            .is_some_and(|copied| copied.1 == current[partition].offset.0)
    };
    if partitions.is_empty() || !partitions.iter().all(is_copied) {
        return Ok(false);
    }

    let outcome = if partitions.len() == current.len() {
        target.delete_groups(&[group.to_owned()]).await.into_iter().try_for_each(|(_, outcome)| outcome)
    } else {
        target.delete_offsets(group, &partitions).await.into_iter().try_for_each(|(_, outcome)| outcome)
    };
    outcome.map(|()| true)
}
