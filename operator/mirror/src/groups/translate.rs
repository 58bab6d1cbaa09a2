//! Gathers the offset maps, log ranges and limits that decide the groups' offsets in the copies.
//! `offset` makes the decision.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use api::mirror_worker::Problem;
use client::{ClientError, OffsetCommit, OffsetKind, OffsetSpec};
use env::Env;
use model::{LeaderEpoch, Offset, TopicPartition};

use super::offset::{self, Copied, Translation};
use super::trust::Trust;
use super::{Committed, Synced, Translated, failure, local_records};
use crate::link::{Session, positions_of};
use crate::partition::Progress;
use crate::problem::Side;
use crate::route::Route;
use crate::{lag, mm2};

/// The log starts and ends of the copies in which groups have offsets, by their partitions on the target.
async fn logs<E: Env>(
    session: &Session<'_, E>,
    copies: &[TopicPartition],
    synced: &mut Synced,
) -> BTreeMap<TopicPartition, Range<i64>> {
    let link = session.link;
    let starts = lag::offsets(&link.target, copies, OffsetSpec::Earliest).await;
    let ends = if link.keeps_offsets() {
        // This request fails once the topic is no longer the link's copy. After a switch, the log
        // end would include new records, and a group could be placed past some that it has not
        // read.
        link.target
            .mirror_end_offsets(link.id(), copies)
            .await
            .into_iter()
            .map(|(partition, end)| (partition, end.map(|end| end.0)))
            .collect()
    } else {
        lag::offsets(&link.target, copies, OffsetSpec::Latest).await
    };

    let mut logs = BTreeMap::new();
    for ((partition, start), end) in starts.into_iter().zip(ends.into_values()) {
        match start.and_then(|start| Ok(start..end?)) {
            Ok(log) => drop(logs.insert(partition, log)),
            Err(error) => synced.problems.push(failure(Side::Target, "find the log end", &error)),
        }
    }
    logs
}

/// The prefix of the keys of share groups. They have their own, which a worker of an earlier
/// release ignores.
pub(super) const SHARE_PREFIX: &str = "share-group/";

pub(super) fn key_prefix(kind: OffsetKind, route: &Route) -> String {
    let prefix = if kind == OffsetKind::Share { SHARE_PREFIX } else { "group/" };
    format!("{prefix}{}/", route.copy_id)
}

pub(super) fn key(kind: OffsetKind, route: &Route, partition: &TopicPartition, group: &str) -> String {
    format!("{}{}/{group}", key_prefix(kind, route), partition.partition)
}

/// The group's offsets on the target, in the topics where they have not changed since the target
/// was the source of a promotion. These offsets count as copied, so that a reset after the
/// promotion reaches them.
async fn unmoved<E: Env>(
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
    kind: OffsetKind,
    group: &str,
    offsets: &BTreeMap<TopicPartition, OffsetCommit>,
) -> Result<BTreeMap<TopicPartition, OffsetCommit>, ClientError> {
    let is_first = |partition: &TopicPartition| {
        let route = routes.get(&partition.topic).filter(|route| !route.promoted_groups.is_empty());
        route.is_some_and(|route| session.store.get::<Copied>(&key(kind, route, partition, group)).is_none())
    };
    if !offsets.keys().any(is_first) {
        return Ok(BTreeMap::new());
    }

    let mut current =
        positions_of(&session.link.target, kind, group, &|partition| offsets.contains_key(partition)).await?;
    let digests = offset::digests(group, &current);
    current.retain(|partition, _| {
        routes
            .get(&partition.topic)
            .is_some_and(|route| route.promoted_groups.contains(&digests[&partition.topic]))
    });
    Ok(current)
}

pub(super) async fn translate<'a, E: Env>(
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
    kind: OffsetKind,
    committed: Committed<'a>,
    trust: &BTreeMap<TopicPartition, Trust>,
    synced: &mut Synced,
) -> Result<Vec<(&'a String, Vec<Translated>)>, Problem> {
    let link = session.link;
    let peer = mm2::taken_over(session).await?;
    let sources: BTreeSet<&TopicPartition> =
        committed.iter().flat_map(|(_, offsets)| offsets.keys()).collect();

    // The progress is read before the copies' log ends, so that the ends cover every mapped record.
    // In the other order, a translation could be beyond the end that was read, and would be lowered
    // to it.
    let progress_of = |topic_partition: &&TopicPartition| {
        let state = link.monitor.lock();
        let route = routes.get(&topic_partition.topic).filter(|_| !link.keeps_offsets())?;
        let partition = state
            .partitions
            .get(*topic_partition)
            .filter(|partition| partition.route.copy_id == route.copy_id)?;
        Some(((*topic_partition).clone(), partition.progress.clone()?))
    };

    let progresses: BTreeMap<TopicPartition, Progress> = sources.iter().filter_map(progress_of).collect();
    let copies: Vec<TopicPartition> = sources
        .iter()
        .filter_map(|topic_partition| Some(routes.get(&topic_partition.topic)?.target_of(topic_partition)))
        .collect();
    let logs = logs(session, &copies, synced).await;
    let mut translated = Vec::new();
    let mut markers = BTreeMap::new();
    let mut stopped = BTreeMap::new();
    for (group, offsets) in committed {
        let unmoved = match unmoved(session, routes, kind, group, &offsets).await {
            Ok(unmoved) => unmoved,
            Err(error)
                if kind == OffsetKind::Share && synced.left_out.note_offsets(group, Side::Target, &error) =>
            {
                continue;
            }
            Err(error) => return Err(failure(Side::Target, "fetch offsets", &error)),
        };

        let mut for_group = Vec::new();
        for (topic_partition, commit) in offsets {
            let (Some(route), source, progress) =
                (routes.get(&topic_partition.topic), commit.offset.0, progresses.get(&topic_partition))
            else {
                continue;
            };

            let key = key(kind, route, &topic_partition, group);
            let target = route.target_of(&topic_partition);
            let Some(log) = logs.get(&target) else { continue };
            let stored: Option<Copied> = session.store.get(&key);
            let mapped = match (trust.get(&topic_partition), progress) {
                (Some(Trust::Stopped), _) => Some(stored.unwrap_or(Copied(0, log.start, 0))),
                (Some(Trust::Trusted), None) => link.keeps_offsets().then_some(Copied(source, source, 0)),
                (Some(Trust::Trusted), Some(progress)) => {
                    // Without an offset, a share group would start at the end.
                    let start = (kind == OffsetKind::Share).then_some(log.start);
                    progress.map.translate(source).or(start).map(|it| Copied(source, it, progress.rewinds))
                }
                _ => None,
            };

            let Some(mapped) = mapped else { continue };
            if link.keeps_offsets() && source < log.start {
                synced.behind.entry(topic_partition.clone()).or_default().insert(group.clone());
            }

            let previous = stored.or_else(|| match progress {
                _ if trust[&topic_partition] == Trust::Stopped => None,
                None => unmoved.get(&target).map(|current| Copied(current.offset.0, current.offset.0, 0)),
                Some(progress) => {
                    let (source, offset) =
                        *peer.as_ref()?.checkpoints.get(&(group.clone(), target.clone()))?;
                    (!progress.ignores_peer && offset <= progress.map.end())
                        .then_some(Copied(source, offset, 0))
                }
            });

            // Another producer's record may have got the offset that the map leaves for the last marker.
            let marker = progress.and_then(|it| it.map.last_marker()).filter(|_| link.is_transactional());
            let marker =
                marker.filter(|marker| mapped.1 > *marker && previous.is_none_or(|it| it.1 <= *marker));
            if let Some(marker) = marker.filter(|_| !markers.contains_key(&topic_partition)) {
                markers.insert(
                    topic_partition.clone(),
                    local_records::search(session, route, &topic_partition, (marker, marker + 1), &[]).await,
                );
            }

            let limit = progress
                .and_then(|progress| local_records::limit(session, route, &topic_partition, progress));
            if trust[&topic_partition] == Trust::Stopped
                && !link.keeps_offsets()
                && !stopped.contains_key(&topic_partition)
            {
                stopped.insert(
                    topic_partition.clone(),
                    local_records::limit_of_stopped(session, route, &topic_partition, log).await,
                );
            }

            let others = [
                marker.filter(|_| !markers[&topic_partition]),
                stopped.get(&topic_partition).copied().flatten(),
            ];
            let limit = others.into_iter().flatten().chain(limit).min();
            let offsets = Translation::new(mapped, previous, log, limit);
            let commit = OffsetCommit {
                offset: Offset(offsets.new.1),
                leader_epoch: LeaderEpoch::NONE,
                topic_id: route.target_id,
                ..commit
            };
            for_group.push(Translated { key, target, offsets, commit, is_stored: stored.is_some() });
        }
        translated.push((group, for_group));
    }
    Ok(translated)
}
