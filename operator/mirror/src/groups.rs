//! Copies the offsets of groups. An offset on the target never lies past a record that the group has not read.
//!
//! In mode OffsetPreserving the worker with rank 0 does it for all partitions; in mode MirrorMaker2 each worker does it
//! for its own, because it has their offset maps.

mod deleted;
mod local_records;
mod offset;
mod pending;
mod share;
mod translate;
mod trust;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Problem, Reason};
use client::{ClientError, ListedGroup, OffsetCommit, OffsetKind};
use env::Env;
use futures::{FutureExt, StreamExt, stream};
use model::{ErrorCode, Instant, TopicPartition};

use crate::clock::Now;
use crate::flush::flush;
use crate::link::caches::Comparisons;
use crate::link::{Session, has_members, positions_of};
use crate::mm2;
use crate::problem::{Side, for_link, some_of};
use crate::returning::RETURNED_PREFIX;
use crate::route::Route;
use crate::starts::{self, GroupsBehind};
use offset::{Copied, Translation};
use pending::Pending;
use translate::translate;
use trust::Trust;

const CONCURRENT_GROUPS: usize = 8;
const NEW_COPY_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// The most groups whose digests fit into a topic's mark.
const DIGESTS_MAX: usize = 250;

/// The results of one round.
#[derive(Default)]
pub(crate) struct Synced {
    pub(crate) problems: Vec<Problem>,
    warnings: Vec<Problem>,
    left_out: share::LeftOut,
    behind: GroupsBehind,
    /// For each topic, the digests for [`crate::mark::Info::groups`]. Only the last copy of a
    /// promotion computes them.
    pub(crate) digests: BTreeMap<String, Vec<u32>>,
}

impl Synced {
    /// Notes that a request for one group has failed.
    fn fail(&mut self, kind: OffsetKind, group: &str, side: Side, action: &str, error: &ClientError) {
        if kind == OffsetKind::Committed || !self.left_out.note_offsets(group, side, error) {
            self.problems.push(failure(side, action, error));
        }
    }
}

/// One group's offset in one partition.
struct Translated {
    key: String,
    target: TopicPartition,
    offsets: Translation,
    commit: OffsetCommit,
    /// Whether the previous offsets are in the state topic.
    is_stored: bool,
}

pub(crate) async fn run<E: Env>(session: &Session<'_, E>) {
    let link = session.link;
    let interval = Duration::from_secs(link.config.settings.groups.interval_seconds.into());
    let mut groups = Vec::new();
    let mut was_failing = false;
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
        local_records::search_gaps(session).await;
        let Synced { problems, warnings, .. } =
            sync(session, &routes, &mut groups, /* is_final */ false).await;
        if problems.is_empty() && !is_paused {
            link.monitor.lock().base.groups_synced_at_ms = Some(now);
        }

        // Problems are reported from the second failing round on, because one failure may be a
        // change of coordinator.
        let is_lasting = std::mem::replace(&mut was_failing, !problems.is_empty());
        link.monitor.set("groups", if is_lasting { problems } else { Vec::new() }, warnings);
        wait_for_next_round(session, &routes, started + interval).await;
    }
}

/// Waits until `due`. A new copy ends the wait, because its promotion is not known to be safe before its start is compared.
async fn wait_for_next_round<E: Env>(
    session: &Session<'_, E>,
    known: &BTreeMap<String, Arc<Route>>,
    due: Instant,
) {
    let env = session.link.env();
    if !session.leads() || !session.link.keeps_offsets() {
        return env.sleep_until(due).await;
    }

    let is_new = |route: &Arc<Route>| {
        route.state != LinkState::Paused
            && known.get(&route.source).is_none_or(|it| it.copy_id != route.copy_id)
    };
    while env.now() < due {
        env.sleep_until(due.min(env.now() + NEW_COPY_CHECK_INTERVAL)).await;
        if session.routes().await.values().any(is_new) {
            return;
        }
    }
}

fn failure(side: Side, action: &str, error: &ClientError) -> Problem {
    let problem = side.failed(action, error);
    if error.is_denied() { problem } else { Problem { reason: Reason::GroupSyncFailed, ..problem } }
}

/// Copies the offsets in these topics now. The final copy of a promotion fails while an open transaction has any of them.
pub(crate) async fn sync_once<E: Env>(
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
    is_final: bool,
) -> Synced {
    sync(session, routes, &mut Vec::new(), is_final).await
}

/// Copies the offsets in these topics once, and compares the logs' starts. `groups` is the last list of the source's, which
/// is used if listing fails.
async fn sync<E: Env>(
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
    groups: &mut Vec<ListedGroup>,
    is_final: bool,
) -> Synced {
    let mut synced = copy_all(session, routes, groups, is_final).boxed().await;

    // The log starts are not compared at the final copy. Both clusters are read-only by then, and a
    // warning must not keep them so.
    if session.link.keeps_offsets() && !is_final {
        let knows_all_groups = synced.problems.is_empty();
        let compared = starts::compare(session, routes, &synced.behind, knows_all_groups).boxed().await;
        synced
            .problems
            .extend(compared.err().map(|(side, error)| failure(side, "compare the log starts", &error)));
    }
    synced
}

async fn copy_all<E: Env>(
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
    groups: &mut Vec<ListedGroup>,
    is_final: bool,
) -> Synced {
    let link = session.link;
    let mut synced = Synced::default();
    if routes.is_empty() || link.config.settings.groups.include.is_empty() {
        return synced;
    }

    let mut comparisons = session.group_sync.lock().await;
    let started = Now::read(link.env()).monotonic_ms;
    let pending = if is_final { Pending::read(&link.source).boxed().await } else { Pending::default() };
    match link.source.list_groups(&[], &[]).await {
        Ok(listed) => *groups = listed,
        Err(error) => synced.problems.push(failure(Side::Source, "list the groups", &error)),
    }

    let selected = groups.iter().filter(|group| link.selects_group(group));
    let all: &Vec<TopicPartition> =
        &routes.values().filter(|_| is_final).flat_map(|route| route.source_partitions()).collect();
    let mut fetches = Vec::new();
    for group in selected {
        fetches.push(if !is_final {
            async move { (group, link.source.fetch_offsets(&group.id, None).await) }.boxed()
        } else if pending.may_have(&group.id) {
            async move { (group, link.source.fetch_stable_offsets(&group.id, all).await) }.boxed()
        } else {
            async move { (group, link.source.fetch_all_stable_offsets(&group.id).await) }.boxed()
        });
    }

    let fetched = stream::iter(fetches).buffered(CONCURRENT_GROUPS).collect().boxed().await;
    let pass = Pass { kind: OffsetKind::Committed, started, is_final };
    apply(session, routes, pass, fetched, &mut comparisons, &mut synced).boxed().await;

    let fetched = share::fetch(session, routes, groups, &mut synced).boxed().await;
    share::copy_configs(session, routes, groups, &fetched, &mut synced).boxed().await;
    if !fetched.is_empty() || session.store.has_prefix(translate::SHARE_PREFIX) {
        let pass = Pass { kind: OffsetKind::Share, ..pass };
        apply(session, routes, pass, fetched, &mut comparisons, &mut synced).boxed().await;
    }

    synced.warnings.extend(synced.left_out.warnings());
    synced
}

/// The part of a round that copies one kind of offsets.
#[derive(Clone, Copy)]
struct Pass {
    kind: OffsetKind,
    /// When the round began, in milliseconds of the monotonic clock.
    started: i64,
    is_final: bool,
}

/// Each group with its offsets on the source.
type Fetched<'a> = Vec<(&'a ListedGroup, Result<BTreeMap<TopicPartition, OffsetCommit>, ClientError>)>;

/// Makes the target follow the offsets that were fetched.
async fn apply<E: Env>(
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
    pass: Pass,
    fetched: Fetched<'_>,
    comparisons: &mut Comparisons,
    synced: &mut Synced,
) {
    let link = session.link;
    let Pass { kind, is_final, .. } = pass;
    let mut committed = Vec::new();
    let mut active = Vec::new();
    let mut present = deleted::Partitions::new();
    let has_link_back = !session.returning.lock().is_empty();

    for (group, offsets) in fetched {
        match offsets {
            Ok(mut offsets) => {
                present.insert(group.id.clone(), offsets.keys().cloned().collect());
                offsets.retain(|partition, commit| {
                    routes
                        .get(&partition.topic)
                        .is_some_and(|route| partition.partition.0 < route.partition_count)
                        && !(has_link_back && commit.metadata.starts_with(RETURNED_PREFIX))
                });

                for (topic, digest) in
                    is_final.then(|| offset::digests(&group.id, &offsets)).into_iter().flatten()
                {
                    let digests = synced.digests.entry(topic).or_default();
                    digests.extend((digests.len() < DIGESTS_MAX).then_some(digest));
                }

                if !offsets.is_empty() && !["", "Empty", "Dead"].contains(&group.state.as_str()) {
                    active.push(&group.id);
                }

                offsets.retain(|partition, _| link.keeps_offsets() || session.owns(partition));
                committed.extend((!offsets.is_empty()).then_some((&group.id, offsets)));
            }
            Err(error) if error.code() == Some(ErrorCode::GroupIdNotFound) => {}
            Err(error) if error.code() == Some(ErrorCode::UnstableOffsetCommit) => {
                let message = format!(
                    "an open transaction has offsets of group {}; commit or abort it, or wait for its timeout",
                    group.id
                );
                synced.problems.push(for_link(Reason::OpenTransaction, message));
            }
            Err(error) => synced.fail(kind, &group.id, Side::Source, "fetch offsets", &error),
        }
    }

    if !active.is_empty() && session.leads() && link.keeps_offsets() {
        let message = format!(
            "groups have members on the source: {}; what they read after their last commit before a switch is read \
             again, unless you stop them first",
            some_of(active)
        );
        synced.warnings.push(for_link(Reason::GroupActiveOnSource, message));
    }

    let mut gone = if synced.problems.is_empty() {
        deleted::find(session, routes, kind, &present).boxed().await
    } else {
        deleted::Partitions::new()
    };
    let partitions =
        committed.iter().flat_map(|(_, offsets)| offsets.keys()).chain(gone.values().flatten()).collect();
    // The logs are compared after the offsets were fetched. In the other order, the source could be
    // restored in between, and its groups' offsets would be for other records than the copy has.
    let trust = trust::assess(comparisons, session, routes, &partitions).boxed().await;
    let unconfirmed = Vec::from_iter(
        trust.iter().filter(|(_, it)| **it == Trust::Unconfirmed).map(|(partition, _)| partition),
    );

    if !unconfirmed.is_empty() {
        let message = format!(
            "the offsets in {} wait until the copy is found to agree with the source; the worker retries",
            some_of(unconfirmed)
        );
        synced.problems.push(for_link(Reason::GroupSyncFailed, message));
    }

    // Offsets are deleted only in trusted partitions. A source that was restored has lost offsets
    // that no client deleted.
    gone.values_mut()
        .for_each(|partitions| partitions.retain(|partition| trust.get(partition) == Some(&Trust::Trusted)));
    deleted::remove(session, routes, kind, &gone, synced).boxed().await;
    if let Err(problem) = copy(session, routes, committed, &trust, pass, synced).await {
        synced.problems.push(problem);
    }
}

type Committed<'a> = Vec<(&'a String, BTreeMap<TopicPartition, OffsetCommit>)>;

async fn copy<E: Env>(
    session: &Session<'_, E>,
    routes: &BTreeMap<String, Arc<Route>>,
    committed: Committed<'_>,
    trust: &BTreeMap<TopicPartition, Trust>,
    pass: Pass,
    synced: &mut Synced,
) -> Result<(), Problem> {
    let link = session.link;
    let translated = translate(session, routes, pass.kind, committed, trust, synced).await?;
    if translated.is_empty() {
        return Ok(());
    }

    if !link.keeps_offsets() {
        // A translation is valid only if the next owner of the partition starts from these maps. So
        // they are stored first, and the heartbeat then proves that no other owner has started. One
        // that started from an older map would copy records again, to other offsets.
        flush(session).await.map_err(|error| failure(Side::Target, "write to the state topic", &error))?;
        link.member
            .heartbeat(session.rank)
            .await
            .map_err(|error| failure(Side::Target, "confirm the worker's partitions", &error))?;
    }

    // An advance is recorded before it is committed, and a rewind after. So even after a crash, the
    // recorded offset is never below the one that the link has committed. Otherwise the link would
    // take its own commit for a consumer's on the target, and never rewind it.
    let all =
        || translated.iter().flat_map(|(group, offsets)| offsets.iter().map(move |offset| (*group, offset)));
    note(session, all().filter(|(_, offset)| !offset.offsets.is_rewind()).collect(), pass).await?;

    let mut commits = Vec::new();
    for (group, offsets) in &translated {
        commits.push(async move { (*group, commit(session, pass.kind, group, offsets).await) }.boxed());
    }

    let mut active = Vec::new();
    let mut failed = BTreeSet::new();
    for (group, outcome) in
        stream::iter(commits).buffered(CONCURRENT_GROUPS).collect::<Vec<_>>().boxed().await
    {
        let Err(error) = outcome else { continue };
        if has_members(&error) {
            active.push(group);
        } else {
            failed.insert(group);
            synced.fail(pass.kind, group, Side::Target, "commit offsets", &error);
        }
    }

    if !active.is_empty() {
        let message = format!(
            "groups have members on the target, so their offsets are not copied: {}",
            some_of(active)
        );
        synced.warnings.push(for_link(Reason::GroupActiveOnTarget, message));
    }

    note(
        session,
        all().filter(|(group, offset)| offset.offsets.is_rewind() && !failed.contains(group)).collect(),
        pass,
    )
    .await
}

/// Stores the offsets that have changed, and in mode MirrorMaker2 writes their checkpoints.
async fn note<E: Env>(
    session: &Session<'_, E>,
    mut offsets: Vec<(&String, &Translated)>,
    Pass { kind, started, .. }: Pass,
) -> Result<(), Problem> {
    let link = session.link;
    offsets.retain(|(_, offset)| !offset.is_stored || offset.offsets.previous != Some(offset.offsets.new));
    if offsets.is_empty() {
        return Ok(());
    }

    // Share groups get no checkpoints, because their readers would take them for those of consumer
    // groups.
    if let Some(names) = link.mm2.as_ref().filter(|_| kind == OffsetKind::Committed) {
        let checkpoint = |(group, offset): &(&String, &Translated)| {
            let Copied(source, target, _) = offset.offsets.new;
            mm2::formats::checkpoint(group, &offset.target, (source, target), &offset.commit.metadata)
        };
        let checkpoints: Vec<_> = offsets.iter().map(checkpoint).collect();
        mm2::write(session, Side::Target, &names.checkpoints_topic(), &checkpoints).await?;
    }

    let records: Vec<_> = offsets
        .iter()
        .map(|(_, offset)| session.store.record(offset.key.clone(), &offset.offsets.new))
        .collect();
    session
        .store
        .put(&records)
        .await
        .map_err(|error| failure(Side::Target, "write to the state topic", &error))?;

    let mut state = link.monitor.lock();
    let now = Now::read(link.env()).monotonic_ms;
    for (group, offset) in offsets {
        state
            .checkpoints
            .entry((group.clone(), offset.target.clone()))
            .or_default()
            .record((now - started) as f64, now);
    }
    Ok(())
}

/// Commits the offsets that are to replace the group's on the target. The coordinator rejects them
/// if the group has members.
async fn commit<E: Env>(
    session: &Session<'_, E>,
    kind: OffsetKind,
    group: &str,
    offsets: &[Translated],
) -> Result<(), ClientError> {
    let target = &session.link.target;
    let current =
        positions_of(target, kind, group, &|partition| offsets.iter().any(|it| it.target == *partition))
            .await?;
    let changed = offsets
        .iter()
        .filter(|offset| offset.offsets.replaces(current.get(&offset.target).map(|commit| commit.offset.0)));
    let commits: BTreeMap<_, _> =
        changed.map(|offset| (offset.target.clone(), offset.commit.clone())).collect();
    target.set_group_offsets(kind, group, &commits).await.into_iter().try_for_each(|(_, outcome)| outcome)
}
