//! Finds where the copy of a partition resumes, and checks that the source still has that position.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::kafka_mirror_link::{LinkState, OnGap};
use api::mirror_worker::{Problem, Reason};
use client::{Client, ClientError, ConfigResource, IdempotentProducer, OffsetSpec};
use env::Env;
use model::{ErrorCode, TopicPartition};

use super::problems::{START_AFRESH, truncated};
use super::{Attempt, progress_record};
use crate::lag::{Offsets, offsets, stable_offsets};
use crate::link::{Route, Session};
use crate::mm2;
use crate::partition::Progress;
use crate::problem::{Side, of_link};

/// A partition that is ready to be copied.
pub(super) struct Started {
    pub(super) progress: Progress,
    pub(super) target_end: i64,
    pub(super) producer: Option<IdempotentProducer>,
    pub(super) batch_bytes_max: usize,
    pub(super) follows_log_start: bool,
    pub(super) tombstone_ms: Option<i64>,
}

type Configs = BTreeMap<String, Result<BTreeMap<String, String>, ClientError>>;

async fn configs<E: Env>(client: &Client<E>, partitions: &[TopicPartition], keys: &[&str]) -> Configs {
    let topics: BTreeSet<&String> = partitions.iter().map(|partition| &partition.topic).collect();
    let resources: Vec<ConfigResource> = topics.into_iter().map(ConfigResource::topic).collect();
    let keys: Vec<String> = keys.iter().map(ToString::to_string).collect();
    let mut configs = Configs::new();
    for (resource, entries) in client.describe_configs(&resources, Some(&keys), false).await {
        let values = entries.map(|entries| {
            entries.into_iter().filter_map(|entry| Some((entry.name, entry.value?))).collect()
        });
        configs.insert(resource.name, values);
    }
    configs
}

fn found<K: Ord + std::fmt::Display, V: Clone>(
    results: &BTreeMap<K, Result<V, ClientError>>,
    key: &K,
    (side, action): (Side, &str),
) -> Result<V, Problem> {
    let missing = || Err(ClientError::NotAvailable(format!("no response about {key}")));
    results.get(key).cloned().unwrap_or_else(missing).map_err(|error| match side.failed(action, &error) {
        // A leader has not seen the mark yet, or no longer has it.
        problem if error.code() == Some(ErrorCode::ProducerFenced) => {
            Problem { reason: Reason::TargetUnavailable, ..problem }
        }
        problem => problem,
    })
}

pub(super) async fn start<E: Env>(
    session: &Session<'_, E>,
    due: Vec<(Attempt, Arc<Route>)>,
) -> Vec<(Attempt, Result<Started, Problem>)> {
    match try_start(session, &due).await {
        Ok(results) => due.into_iter().map(|(attempt, _)| attempt).zip(results).collect(),
        Err(problem) => due.into_iter().map(|(attempt, _)| (attempt, Err(problem.clone()))).collect(),
    }
}

async fn try_start<E: Env>(
    session: &Session<'_, E>,
    due: &[(Attempt, Arc<Route>)],
) -> Result<Vec<Result<Started, Problem>>, Problem> {
    let link = session.link;
    let sources: Vec<TopicPartition> = due.iter().map(|((at, _), _)| at.clone()).collect();
    let targets: Vec<TopicPartition> = due.iter().map(|((at, _), route)| route.target_of(at)).collect();
    let (mut producer, mut target_configs, mut taken_over) = (None, Configs::new(), None);
    let target_ends: Offsets = if link.keeps_offsets() {
        let ends = link.target.mirror_end_offsets(link.id(), &targets).await;
        // The worker that appended stored the epoch first.
        session
            .store
            .catch_up()
            .await
            .map_err(|error| Side::Target.failed("read the state topic", &error))?;
        ends.into_iter().map(|(at, end)| (at, end.map(|end| end.0))).collect()
    } else {
        let failed = |error| Side::Target.failed("start an idempotent producer", &error);
        if !link.is_transactional() {
            producer = Some(link.target.init_producer().await.map_err(failed)?);
        }
        target_configs = configs(&link.target, &targets, &["max.message.bytes"]).await;
        taken_over = mm2::taken_over(session).await?;
        offsets(&link.target, &targets, OffsetSpec::Latest).await
    };
    // After the target's, so that a copy is never ahead of them merely because another worker went on.
    let (starts, ends, source_configs) = futures::join!(
        offsets(&link.source, &sources, OffsetSpec::Earliest),
        offsets(&link.source, &sources, OffsetSpec::Latest),
        configs(&link.source, &sources, &["cleanup.policy", "delete.retention.ms"]),
    );
    // A copy that started inside an open transaction would have only its last part.
    let from_latest = due.iter().filter(|((at, _), route)| at.partition.0 < route.latest);
    let from_latest: Vec<TopicPartition> = from_latest.map(|((at, _), _)| at.clone()).collect();
    let stable_ends = stable_offsets(&link.source, &from_latest).await;
    let settings = &link.config.settings;
    let is_own = |key: &&str| settings.configs.set.contains_key(*key) || link.filters.excludes_config(key);
    let follows_log_start = link.keeps_offsets() && !["retention.ms", "retention.bytes"].iter().any(is_own);
    let now = link.env().wall_clock().0;
    let mut records = Vec::new();
    let mut start_one = |at: &TopicPartition, route: &Route| {
        let target = route.target_of(at);
        let start = found(&starts, at, (Side::Source, "list offsets"))?;
        let end = found(&ends, at, (Side::Source, "list offsets"))?;
        let stored = session.store.get::<Progress>(&Progress::key(route, at.partition.0));
        let stored = stored
            .map(|whole| whole.followed_by(session.store.get(&Progress::recent_key(route, at.partition.0))));
        let own = link.monitor.lock().partitions.get_mut(at).and_then(|partition| {
            partition.lag.source_start = start;
            partition.lag.observe(end, now);
            partition.progress.clone()
        });
        let target_end = found(&target_ends, &target, (Side::Target, "find the log end"))?;
        let first = match at.partition.0 < route.latest {
            true => found(&stable_ends, at, (Side::Source, "list offsets"))?.min(end).max(start),
            false => start,
        };
        let mut progress = match link.keeps_offsets() {
            true => resume_at_log_end(stored.clone(), target_end, first),
            false => {
                let peer = taken_over.as_ref().and_then(|peer| peer.partitions.get(at));
                let known = own.or(stored.clone());
                let ignores_peer =
                    known.as_ref().map_or(peer.is_some() && target_end == 0, |known| known.ignores_peer);
                Progress {
                    ignores_peer,
                    ..resume_at_stored(known, peer.filter(|_| !ignores_peer), target_end, first)
                }
            }
        };
        link.monitor
            .lock()
            .partitions
            .get_mut(at)
            .into_iter()
            .for_each(|partition| partition.lag.advance(progress.next));
        if progress.next > end {
            return Err(truncated(at, end, progress.next));
        }
        if progress.next < start {
            let (from, to) = (progress.next, start - 1);
            if settings.on_gap == OnGap::Stop {
                let message = format!(
                    "the source deleted offsets {from} to {to} of {at} before they were copied; set onGap: Skip to \
                     continue after them, or {START_AFRESH}"
                );
                return Err(of_link(Reason::RecordsLost, message));
            }
            tracing::warn!(partition = %at, from, to, "skipping offsets that the source deleted before they were copied");
            (progress.next, progress.skipped) = (start, Some((from, to, now)));
        }
        // Without it, a restart would choose another start and not notice what it has missed. With transactions the
        // first one stores it: this write would not be fenced, and compaction keeps the last record of a key.
        if stored.is_none_or(|stored| stored.skipped != progress.skipped)
            && route.state != LinkState::Paused
            && !link.is_transactional()
        {
            records.push(progress_record(session, route, at, &progress));
        }
        let number = |configs: &BTreeMap<String, String>, key| configs.get(key)?.parse::<i64>().ok();
        let batch_bytes_max = match link.keeps_offsets() {
            true => None,
            false => number(
                &found(&target_configs, &target.topic, (Side::Target, "describe the topic's configs"))?,
                "max.message.bytes",
            ),
        };
        let source_config = source_configs.get(&at.topic).and_then(|config| config.as_ref().ok());
        let compacted = source_config
            .filter(|config| config.get("cleanup.policy").is_some_and(|policy| policy.contains("compact")));
        Ok(Started {
            progress,
            target_end,
            producer,
            batch_bytes_max: batch_bytes_max.and_then(|bytes| usize::try_from(bytes).ok()).unwrap_or(1 << 20),
            follows_log_start,
            tombstone_ms: compacted.and_then(|config| number(config, "delete.retention.ms")),
        })
    };
    let results = due.iter().map(|((at, _), route)| start_one(at, route)).collect();
    session
        .store
        .put(&records)
        .await
        .map_err(|error| Side::Target.failed("write to the state topic", &error))?;
    Ok(results)
}

/// Mode OffsetPreserving: the target's log end is the progress. `first` is where a new copy starts.
fn resume_at_log_end(stored: Option<Progress>, target_end: i64, first: i64) -> Progress {
    let mut progress = stored.unwrap_or(Progress { next: first, ..Progress::default() });
    // Once an epoch is stored, a higher stored offset means that the target has lost records.
    if target_end > 0 || !progress.epochs.is_empty() {
        let first_fetched = progress.epochs.first().map_or(0, |(_, offset)| *offset);
        progress.next = if target_end == 0 && first_fetched == first { first } else { target_end };
    }
    progress.epochs.retain(|(_, offset)| *offset < progress.next);
    progress
}

/// Mode MirrorMaker2: the stored offset is the progress, or MirrorMaker 2's if that is further.
fn resume_at_stored(
    stored: Option<Progress>,
    peer: Option<&mm2::PeerProgress>,
    target_end: i64,
    first: i64,
) -> Progress {
    let peer = peer.filter(|peer| stored.as_ref().is_none_or(|stored| peer.next > stored.next));
    let mut progress = stored.unwrap_or_else(|| {
        let mut fresh = Progress { next: if peer.is_some() { 0 } else { first }, ..Progress::default() };
        // A group before the first record of a new copy misses nothing there; MirrorMaker 2's copies are somewhere before.
        fresh.map.add(0, if peer.is_some() { 0 } else { target_end }, 0);

        fresh
    });
    if let Some(peer) = peer {
        let is_new = |(source, target): &&(i64, i64)| {
            (progress.next..peer.next).contains(source) && *target < target_end
        };
        for (source, target) in peer.syncs.iter().filter(is_new).collect::<Vec<_>>() {
            progress.map.add(*source, *target, 1);
        }
        (progress.next, progress.epochs) = (peer.next, Vec::new());
    }
    progress.map.add(progress.next, target_end, 0);
    progress.epochs.retain(|(_, offset)| *offset < progress.next);
    progress
}
