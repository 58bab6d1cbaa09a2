//! Copies the offsets of consumer groups. An offset on the target never lies past a record that the group has not read.
//!
//! In mode OffsetPreserving the worker with rank 0 does it for all partitions; in mode MirrorMaker2 each worker does it
//! for its own, because it has their offset maps.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Problem, Reason};
use client::{ClientError, ListedGroup, OffsetCommit, OffsetSpec};
use env::Env;
use futures::{FutureExt, StreamExt, stream};
use model::{ErrorCode, LeaderEpoch, Offset, TopicPartition};

use crate::link::{Route, Session};
use crate::problem::{Side, cause, is_denied, of_link, some_of};
use crate::{lag, mm2, worker};

const CONCURRENT_GROUPS: usize = 8;

/// What came of one round.
#[derive(Default)]
pub(crate) struct Synced {
    pub(crate) problems: Vec<Problem>,
    warnings: Vec<Problem>,
}

/// One group's offset in one partition.
struct Translated {
    key: String,
    target: TopicPartition,
    /// The source's offset, and the target's in `commit`.
    source_offset: i64,
    commit: OffsetCommit,
    /// Both offsets as they were last copied.
    previous: Option<(i64, i64)>,
    /// Whether `previous` is in the state topic.
    is_stored: bool,
}

impl Translated {
    fn offsets(&self) -> (i64, i64) {
        (self.source_offset, self.commit.offset.0)
    }

    fn is_rewind(&self) -> bool {
        self.previous.is_some_and(|(source, _)| self.source_offset < source)
    }

    /// An offset on the target is rewound only with the source's, and only if no consumer there has moved it further.
    fn replaces(&self, current: Option<i64>) -> bool {
        let Some(current) = current else { return true };
        let is_own = self.previous.is_some_and(|(_, target)| current <= target);
        self.commit.offset.0 > current || (self.commit.offset.0 < current && self.is_rewind() && is_own)
    }
}

pub(crate) async fn run<E: Env>(session: &Session<'_, E>) {
    let link = session.link;
    let interval = Duration::from_secs(link.config.settings.groups.interval_seconds.into());
    let (mut groups, mut was_failing) = (Vec::new(), false);
    session.routes().await;
    link.env().sleep(interval.min(Duration::from_secs(1))).await;
    loop {
        let started = link.env().now();
        let mut routes = (*session.routes().await).clone();
        let is_paused = !routes.is_empty() && routes.values().all(|route| route.state == LinkState::Paused);
        routes.retain(|_, route| {
            route.state != LinkState::Paused && (session.leads() || !link.keeps_offsets())
        });
        let now = link.env().wall_clock().0;
        let Synced { problems, warnings } = sync(session, &routes, &mut groups).await;
        if problems.is_empty() && !is_paused {
            link.monitor.lock().base.groups_synced_at_ms = Some(now);
        }
        // One failure may be a change of coordinator.
        let is_lasting = std::mem::replace(&mut was_failing, !problems.is_empty());
        link.monitor.set("groups", if is_lasting { problems } else { Vec::new() }, warnings);
        link.env().sleep_until(started + interval).await;
    }
}

fn failure(side: Side, action: &str, error: &ClientError) -> Problem {
    let problem = side.failed(action, error);
    if is_denied(error) { problem } else { Problem { reason: Reason::GroupSyncFailed, ..problem } }
}

/// Copies the offsets in these topics once. `groups` is the last list of the source's, which is used if listing fails.
pub(crate) async fn sync<E: Env>(
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
    groups: &mut Vec<ListedGroup>,
) -> Synced {
    let (link, mut synced) = (session.link, Synced::default());
    if routes.is_empty() || link.config.settings.groups.include.is_empty() {
        return synced;
    }
    let _one_at_a_time = session.group_sync.lock().await;
    let started = link.env().wall_clock().0;
    match link.source.list_groups(&[], &[]).await {
        Ok(listed) => *groups = listed,
        Err(error) => synced.problems.push(failure(Side::Source, "list the groups", &error)),
    }
    groups.retain(|ListedGroup { id, protocol_type, .. }| {
        ["", "consumer", "streams"].contains(&protocol_type.as_str())
            && link.filters.includes_group(id)
            && link.config.source.allows(id)
            && link.config.target.allows(id)
    });
    let mut fetches = Vec::new();
    for group in groups.iter() {
        fetches.push(async move { (group, link.source.fetch_offsets(&group.id, None).await) }.boxed());
    }
    let (mut committed, mut active) = (Vec::new(), Vec::new());
    for (group, offsets) in
        stream::iter(fetches).buffered(CONCURRENT_GROUPS).collect::<Vec<_>>().boxed().await
    {
        match offsets {
            Ok(mut offsets) => {
                offsets.retain(|at, _| {
                    routes.get(&at.topic).is_some_and(|route| at.partition.0 < route.partition_count)
                });
                if !offsets.is_empty() && !["", "Empty", "Dead"].contains(&group.state.as_str()) {
                    active.push(&group.id);
                }
                offsets.retain(|at, _| link.keeps_offsets() || session.owns(at));
                committed.extend((!offsets.is_empty()).then_some((&group.id, offsets)));
            }
            Err(error) if error.code() == Some(ErrorCode::GroupIdNotFound) => {}
            Err(error) => synced.problems.push(failure(Side::Source, "fetch offsets", &error)),
        }
    }
    if !active.is_empty() && session.leads() && link.keeps_offsets() {
        let message = format!(
            "groups have members on the source: {}; what they read after their last commit before a switch is read \
             again, unless you stop them first",
            some_of(active)
        );
        synced.warnings.push(of_link(Reason::GroupActiveOnSource, message));
    }
    if let Err(problem) = copy(session, routes, committed, started, &mut synced).await {
        synced.problems.push(problem);
    }
    synced
}

type Committed<'a> = Vec<(&'a String, BTreeMap<TopicPartition, OffsetCommit>)>;

async fn copy<E: Env>(
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
    committed: Committed<'_>,
    started: i64,
    synced: &mut Synced,
) -> Result<(), Problem> {
    let link = session.link;
    let translated = translate(session, routes, committed, synced).await?;
    if translated.is_empty() {
        return Ok(());
    }
    if !link.keeps_offsets() {
        // A translation holds only if the next owner starts from these maps, and has not started yet.
        worker::flush(session)
            .await
            .map_err(|error| failure(Side::Target, "write to the state topic", &error))?;
        link.member
            .heartbeat(session.rank)
            .await
            .map_err(|error| failure(Side::Target, "confirm the worker's partitions", &error))?;
    }
    // An advance is recorded before it is committed and a rewind after, so that the recorded offset is never the lower
    // one.
    let all =
        || translated.iter().flat_map(|(group, offsets)| offsets.iter().map(move |offset| (*group, offset)));
    note(session, all().filter(|(_, offset)| !offset.is_rewind()).collect(), started).await?;
    let mut commits = Vec::new();
    for (group, offsets) in &translated {
        commits.push(async move { (*group, commit(session, group, offsets).await) }.boxed());
    }
    let (mut active, mut failed) = (Vec::new(), BTreeSet::new());
    for (group, outcome) in
        stream::iter(commits).buffered(CONCURRENT_GROUPS).collect::<Vec<_>>().boxed().await
    {
        use ErrorCode::{IllegalGeneration, RebalanceInProgress, StaleMemberEpoch, UnknownMemberId};
        let Err(error) = outcome else { continue };
        if matches!(
            cause(&error).code(),
            Some(UnknownMemberId | IllegalGeneration | RebalanceInProgress | StaleMemberEpoch)
        ) {
            active.push(group);
        } else {
            failed.insert(group);
            synced.problems.push(failure(Side::Target, "commit offsets", &error));
        }
    }
    if !active.is_empty() {
        let message = format!(
            "groups have members on the target, so their offsets are not copied: {}",
            some_of(active)
        );
        synced.warnings.push(of_link(Reason::GroupActiveOnTarget, message));
    }
    note(
        session,
        all().filter(|(group, offset)| offset.is_rewind() && !failed.contains(group)).collect(),
        started,
    )
    .await
}

async fn translate<'a, E: Env>(
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
    committed: Committed<'a>,
    synced: &mut Synced,
) -> Result<Vec<(&'a String, Vec<Translated>)>, Problem> {
    let link = session.link;
    let peer = mm2::taken_over(session).await?;
    // Only while the topic is a mirror does its log end say what was copied.
    let mut ends = BTreeMap::new();
    if link.keeps_offsets() {
        let partitions: BTreeSet<&TopicPartition> =
            committed.iter().flat_map(|(_, offsets)| offsets.keys()).collect();
        let partitions: Vec<TopicPartition> = partitions.into_iter().cloned().collect();
        for (at, end) in link.target.mirror_end_offsets(link.id(), &partitions).await {
            match end {
                Ok(end) => drop(ends.insert(at, end.0)),
                Err(error) => synced.problems.push(failure(Side::Target, "find the log end", &error)),
            }
        }
    }
    // A map counts the marker of the last transaction, which may not be written yet.
    if link.is_transactional() {
        let sources = committed.iter().flat_map(|(_, offsets)| offsets.keys());
        let copies: BTreeSet<TopicPartition> =
            sources.filter_map(|at| Some(routes.get(&at.topic)?.target_of(at))).collect();
        for (at, end) in lag::offsets(&link.target, &Vec::from_iter(copies), OffsetSpec::Latest).await {
            match end {
                Ok(end) => drop(ends.insert(at, end)),
                Err(error) => synced.problems.push(failure(Side::Target, "find the log end", &error)),
            }
        }
    }
    let state = link.monitor.lock();
    let translate = |group: &String, at: TopicPartition, commit: OffsetCommit| {
        let (route, source_offset) = (routes.get(&at.topic)?, commit.offset.0);
        let partition =
            state.partitions.get(&at).filter(|partition| partition.route.copy_id == route.copy_id);
        let progress = partition.and_then(|partition| partition.progress.as_ref());
        let mut offset = match link.keeps_offsets() {
            true => source_offset.min(*ends.get(&at)?),
            false => progress?.map.translate(source_offset)?,
        };
        let (key, target) =
            (format!("group/{}/{}/{group}", route.copy_id, at.partition), route.target_of(&at));
        if link.is_transactional() {
            offset = offset.min(*ends.get(&target)?);
        }
        let stored: Option<(i64, i64)> = session.store.get(&key);
        let previous = stored.or_else(|| match link.keeps_offsets() {
            // What an adopted topic has is from before the switch, so the first copy replaces it as a rewind would.
            true => Some((i64::MAX, i64::MAX)),
            false => {
                let (checkpoint, progress) =
                    (peer.as_ref()?.checkpoints.get(&(group.clone(), target.clone()))?, progress?);
                Some(*checkpoint).filter(|(_, offset)| {
                    !progress.ignores_peer && Some(*offset) <= progress.map.translate(i64::MAX)
                })
            }
        });
        // A map that has forgotten runs must not take a checkpoint back.
        if let Some((_, earlier)) =
            previous.filter(|(source, _)| *source <= source_offset && !link.keeps_offsets())
        {
            offset = offset.max(earlier);
        }
        let commit = OffsetCommit {
            offset: Offset(offset),
            leader_epoch: LeaderEpoch::NONE,
            topic_id: route.target_id,
            ..commit
        };
        Some(Translated { key, target, source_offset, commit, previous, is_stored: stored.is_some() })
    };
    let of_group = |(group, offsets): (&'a String, BTreeMap<_, _>)| {
        (group, offsets.into_iter().filter_map(|(at, commit)| translate(group, at, commit)).collect())
    };
    Ok(committed.into_iter().map(of_group).collect())
}

/// Stores the offsets that have changed, and in mode MirrorMaker2 writes their checkpoints.
async fn note<E: Env>(
    session: &Session<'_, E>,
    mut offsets: Vec<(&String, &Translated)>,
    started: i64,
) -> Result<(), Problem> {
    let link = session.link;
    offsets.retain(|(_, offset)| !offset.is_stored || offset.previous != Some(offset.offsets()));
    if offsets.is_empty() {
        return Ok(());
    }
    if let Some(names) = &link.mm2 {
        let checkpoint = |(group, offset): &(&String, &Translated)| {
            mm2::formats::checkpoint(group, &offset.target, offset.offsets(), &offset.commit.metadata)
        };
        let checkpoints: Vec<_> = offsets.iter().map(checkpoint).collect();
        mm2::write(session, Side::Target, &names.checkpoints_topic(), &checkpoints).await?;
    }
    let records: Vec<_> = offsets
        .iter()
        .map(|(_, offset)| session.store.record(offset.key.clone(), &offset.offsets()))
        .collect();
    session
        .store
        .put(&records)
        .await
        .map_err(|error| failure(Side::Target, "write to the state topic", &error))?;
    let (mut state, now) = (link.monitor.lock(), link.env().wall_clock().0);
    for (group, offset) in offsets {
        state
            .checkpoints
            .entry((group.clone(), offset.target.clone()))
            .or_default()
            .record((now - started) as f64, now);
    }
    Ok(())
}

/// Commits what is to replace the group's offsets on the target. The coordinator refuses it if the group has members.
async fn commit<E: Env>(
    session: &Session<'_, E>,
    group: &str,
    offsets: &[Translated],
) -> Result<(), ClientError> {
    let target = &session.link.target;
    let current = match target.fetch_offsets(group, None).await {
        Err(error) if error.code() == Some(ErrorCode::GroupIdNotFound) => BTreeMap::new(),
        current => current?,
    };
    let changed = offsets
        .iter()
        .filter(|offset| offset.replaces(current.get(&offset.target).map(|commit| commit.offset.0)));
    let commits: BTreeMap<_, _> =
        changed.map(|offset| (offset.target.clone(), offset.commit.clone())).collect();
    target.commit_offsets(group, &commits).await.into_iter().try_for_each(|(_, outcome)| outcome)
}
