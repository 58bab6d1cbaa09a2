//! Reads from both clusters what decides where the copies of partitions resume.
//!
//! The order is the target's log ends, then the state topic, then the source's log ends. Another
//! worker may still be copying, and each later read then covers everything that an earlier one has
//! seen.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Problem, Reason};
use client::{Client, ClientError, ConfigResource, OffsetSpec};
use env::Env;
use model::{ErrorCode, TopicPartition};

use super::compare::{Fingerprint, Results, compare, fingerprints};
use super::resume::{Comparison, Logs};
use crate::beginning::Beginning;
use crate::clock::Now;
use crate::lag::{Offsets, offsets, stable_offsets};
use crate::link::Session;
use crate::partition::Progress;
use crate::problem::{Side, cause};
use crate::route::Route;

pub(super) const RETENTION: [&str; 2] = ["retention.ms", "retention.bytes"];

/// A partition that is to be started.
pub(super) struct Observed {
    pub(super) logs: Logs,
    /// The progress of this generation, or else the stored one.
    pub(super) known: Option<Progress>,
    /// The copy's `max.message.bytes`, where it applies.
    pub(super) batch_bytes_max: Option<i64>,
    /// The source topic's `delete.retention.ms`, if it is compacted.
    pub(super) tombstone_ms: Option<i64>,
    /// The timestamp of the copy's last record.
    pub(super) last_timestamp: Option<i64>,
}

pub(crate) type Configs = BTreeMap<String, Result<BTreeMap<String, String>, ClientError>>;

pub(crate) async fn configs<E: Env>(
    client: &Client<E>,
    partitions: &[TopicPartition],
    keys: &[&str],
) -> Configs {
    let topics: BTreeSet<&String> = partitions.iter().map(|partition| &partition.topic).collect();
    let resources: Vec<ConfigResource> = topics.into_iter().map(ConfigResource::topic).collect();
    let keys: Vec<String> = keys.iter().map(ToString::to_string).collect();
    let mut configs = Configs::new();
    for (resource, entries) in
        client.describe_configs(&resources, Some(&keys), /* with_documentation */ false).await
    {
        let values = entries.map(|entries| {
            entries.into_iter().filter_map(|entry| Some((entry.name, entry.value?))).collect()
        });
        configs.insert(resource.name, values);
    }
    configs
}

pub(super) fn found<K: Ord + std::fmt::Display, V: Clone>(
    results: &BTreeMap<K, Result<V, ClientError>>,
    key: &K,
    (side, action): (Side, &str),
) -> Result<V, Problem> {
    let missing = || Err(ClientError::NotAvailable(format!("no response about {key}")));
    results.get(key).cloned().unwrap_or_else(missing).map_err(|error| match side.failed(action, &error) {
        // A leader has not seen the topic's mark yet, or the mark has changed. Either may pass, so
        // the start is retried.
        problem if error.code() == Some(ErrorCode::ProducerFenced) => {
            Problem { reason: Reason::TargetUnavailable, ..problem }
        }
        problem => problem,
    })
}

/// The problem of a leader that has an offset but does not serve it yet, because its high watermark
/// lags.
pub(super) fn lagging(side: Side, partition: &TopicPartition) -> Problem {
    let error =
        ClientError::NotAvailable(format!("the leader of {partition} does not serve what was copied yet"));
    side.failed("find the log end", &error)
}

/// The result of reading one record; `None` if it is corrupt or the link may not read it. No retry
/// would help then, so the partition starts without the comparison.
fn readable<V: Clone>(
    results: &Results<V>,
    partition: &TopicPartition,
    side: Side,
) -> Result<Option<V>, Problem> {
    let is_lasting = |error: &ClientError| {
        error.is_denied()
            || matches!(cause(error), ClientError::Corrupt { .. })
            || error.code() == Some(ErrorCode::CorruptMessage)
    };
    match results.get(partition) {
        Some(Err(error)) if !is_lasting(error) => Err(side.failed("read the last copied record", error)),
        result => Ok(result.cloned().and_then(Result::ok)),
    }
}

fn known_progress<E: Env>(
    session: &Session<'_, E>,
    topic_partition: &TopicPartition,
    route: &Route,
) -> Option<Progress> {
    let is_current = !session.link.keeps_offsets() && route.state != LinkState::Paused;
    let own = session
        .link
        .monitor
        .lock()
        .partitions
        .get(topic_partition)
        .and_then(|partition| partition.progress.clone());

    let stored = Progress::stored(&session.store, route, topic_partition.partition.0);
    let Some(mut own) = own.filter(|_| is_current) else { return stored };
    // A transaction stores its producer id with its progress, so only the stored progress may have
    // that id.
    stored
        .iter()
        .flat_map(|stored| &stored.producers)
        .filter(|_| session.link.is_transactional())
        .for_each(|id| own.note_producer(*id));
    Some(own)
}

/// The source and target offsets of the last record that a copy with this end still has, and the source offset to copy
/// after it.
fn last_surviving(progress: &Progress, end: i64) -> Option<(i64, i64, i64)> {
    let mut progress = progress.clone();
    progress.rewind(end);
    progress.map.last_record().map(|(source, target)| (source, target, progress.next))
}

/// Returns one result for each of `due`.
pub(super) async fn observe<E: Env>(
    session: &Session<'_, E>,
    due: &[(TopicPartition, Arc<Route>)],
) -> Result<Vec<Result<Observed, Problem>>, Problem> {
    let link = session.link;
    let keeps_offsets = session.link.keeps_offsets();
    let sources: Vec<TopicPartition> =
        due.iter().map(|(topic_partition, _)| topic_partition.clone()).collect();
    let targets: Vec<TopicPartition> =
        due.iter().map(|(topic_partition, route)| route.target_of(topic_partition)).collect();
    let target_ends = async {
        if !keeps_offsets {
            return offsets(&link.target, &targets, OffsetSpec::Latest).await;
        }
        let ends = link.target.mirror_end_offsets(link.id(), &targets).await;
        ends.into_iter()
            .map(|(topic_partition, end)| (topic_partition, end.map(|end| end.0)))
            .collect::<Offsets>()
    };
    let (target_starts, target_ends, target_configs) = futures::join!(
        offsets(&link.target, &targets, OffsetSpec::Earliest),
        target_ends,
        configs(&link.target, &targets, &["cleanup.policy", "max.message.bytes", RETENTION[0], RETENTION[1]]),
    );
    // The state topic is read after the target's log ends. A worker stores a leader epoch before it
    // appends that epoch's batches, so this finds the epoch that belongs to each end.
    session.store.catch_up().await.map_err(|error| Side::Target.failed("read the state topic", &error))?;
    let known: Vec<Option<Progress>> =
        due.iter().map(|(topic_partition, route)| known_progress(session, topic_partition, route)).collect();
    let last_offsets = targets.iter().zip(&known).filter_map(|(topic_partition, known)| {
        let log = *target_starts.get(topic_partition)?.as_ref().ok()?
            ..*target_ends.get(topic_partition)?.as_ref().ok()?;
        let last = if keeps_offsets { log.end - 1 } else { last_surviving(known.as_ref()?, log.end)?.1 };
        log.contains(&last).then(|| (topic_partition.clone(), last))
    });
    let last_records = fingerprints(&link.target, last_offsets.collect(), keeps_offsets).await;

    // The source's ends are read after the target's. In the other order, another worker could copy
    // more in between, and the copy would look longer than its source, as if that had been
    // truncated.
    let (starts, ends, source_configs) = futures::join!(
        offsets(&link.source, &sources, OffsetSpec::Earliest),
        offsets(&link.source, &sources, OffsetSpec::Latest),
        configs(
            &link.source,
            &sources,
            &["cleanup.policy", "delete.retention.ms", RETENTION[0], RETENTION[1]]
        ),
    );
    // With `startFrom: Latest`, a copy starts at the last stable offset. At the high watermark it
    // could start inside an open transaction, and would have only the last part of that.
    let from_latest = due.iter().zip(&known).filter(|((topic_partition, route), known)| {
        topic_partition.partition.0 < route.latest && (keeps_offsets || known.is_none())
    });
    let from_latest: Vec<TopicPartition> =
        from_latest.map(|((topic_partition, _), _)| topic_partition.clone()).collect();
    let stable_ends = stable_offsets(&link.source, &from_latest).await;
    let value =
        |configs: &Configs, topic: &str, key: &str| configs.get(topic)?.as_ref().ok()?.get(key).cloned();
    let is_compacted = |configs: &Configs, topic: &str| {
        value(configs, topic, "cleanup.policy").map(|policy| policy.contains("compact"))
    };
    let compared =
        sources.iter().zip(&targets).zip(&known).filter_map(|((topic_partition, target), known)| {
            let mut record: Fingerprint = *last_records.get(target)?.as_ref().ok()?;
            let known = known.as_ref();
            let mut next = *target_ends.get(target)?.as_ref().ok()?;
            if !keeps_offsets {
                (record.offset, _, next) = last_surviving(known?, next)?;
            }

            // Compaction may have removed a final tombstone from the copy, so later records on the
            // source are no difference.
            if is_compacted(&target_configs, &target.topic) != Some(false) {
                next = record.offset + 1;
            }

            let is_exact =
                known.and_then(|known| known.exact_from).map_or(keeps_offsets, |from| record.offset >= from);
            (is_exact && record.offset < *ends.get(topic_partition)?.as_ref().ok()?)
                .then(|| (topic_partition.clone(), (record, next)))
        });
    let comparisons = compare(&link.source, &compared.collect()).await;

    // MirrorMaker 2's last records are not compared, but show since when its copies are behind.
    let taken_over =
        sources.iter().zip(&targets).zip(&known).filter_map(|((topic_partition, target), known)| {
            let end = *target_ends.get(target)?.as_ref().ok()?;
            let is_taken_over = !keeps_offsets && known.is_none() && end > 0;
            (is_taken_over && is_compacted(&source_configs, &topic_partition.topic)?)
                .then(|| (target.clone(), end - 1))
        });
    let taken_over = fingerprints(&link.target, taken_over.collect(), /* keeps_offsets */ true).await;

    let now = Now::read(link.env());
    let mut beginnings = BTreeMap::new();
    let observe_one =
        |((topic_partition, route), mut known): (&(TopicPartition, Arc<Route>), Option<Progress>)| {
            let target = route.target_of(topic_partition);
            let listing = |side| (side, "list offsets");
            let source = found(&starts, topic_partition, listing(Side::Source))?
                ..found(&ends, topic_partition, listing(Side::Source))?;
            if let Some(partition) = link.monitor.lock().partitions.get_mut(topic_partition) {
                partition.lag.source_start = source.start;
                partition.lag.observe(source.end, now);
            }

            let target_end = found(&target_ends, &target, (Side::Target, "find the log end"))?;
            let target_log = found(&target_starts, &target, listing(Side::Target))?..target_end;
            let mut first = source.start;
            if stable_ends.contains_key(topic_partition) {
                let beginning = beginnings.entry(topic_partition.topic.clone()).or_insert_with(|| {
                    Beginning::for_topic(&session.store, &topic_partition.topic, route.source_id)
                });
                let noted =
                    beginning.as_ref().and_then(|beginning| beginning.offset(topic_partition.partition.0));
                first = noted
                    .map_or_else(|| found(&stable_ends, topic_partition, listing(Side::Source)), Ok)?
                    .min(source.end)
                    .max(first);
            }

            let last_record =
                readable(&comparisons, topic_partition, Side::Source)?.unwrap_or(Some(Comparison::Unknown));
            let mut last_record = last_record.ok_or_else(|| lagging(Side::Source, topic_partition))?;
            let last = readable(&last_records, &target, Side::Target)?;
            let last_timestamp =
                last.or(readable(&taken_over, &target, Side::Target)?).and_then(|last| last.timestamp);
            let last = last.filter(|_| !keeps_offsets);

            if let Some((known, last)) = known.as_mut().zip(last) {
                match last_record {
                    Comparison::Differs(_) if !known.producers.contains(&last.producer_id) => {
                        last_record = Comparison::Replaced(last.offset)
                    }
                    // The first release and MirrorMaker 2 store no producer ids.
                    _ => known.note_producer(last.producer_id),
                }
            }

            if !keeps_offsets {
                found(&target_configs, &target.topic, (Side::Target, "describe the topic's configs"))?;
            }

            // A failure to read the source's configs fails the start. Otherwise a compacted topic
            // would be copied without the check for missed tombstones.
            if let Some(Err(error)) = source_configs.get(&topic_partition.topic)
                && !error.is_denied()
            {
                return Err(Side::Source.failed("describe the topic's configs", error));
            }

            let number =
                |configs: &Configs, topic: &str, key: &str| value(configs, topic, key)?.parse::<i64>().ok();
            let retains_as_long = RETENTION.iter().all(|key| {
                let limits = number(&source_configs, &topic_partition.topic, key).zip(number(
                    &target_configs,
                    &route.target,
                    key,
                ));
                limits.is_some_and(|(source, copy)| source < 0 || (0..=source).contains(&copy))
            });

            let on_gap = link.config.settings.on_gap_of(&topic_partition.topic);
            Ok(Observed {
                logs: Logs { source, target: target_log, first, last_record, on_gap, retains_as_long },
                known,
                last_timestamp,
                batch_bytes_max: number(&target_configs, &route.target, "max.message.bytes")
                    .filter(|_| !keeps_offsets),
                tombstone_ms: number(&source_configs, &topic_partition.topic, "delete.retention.ms")
                    .filter(|_| is_compacted(&source_configs, &topic_partition.topic) == Some(true)),
            })
        };
    Ok(due.iter().zip(known).map(observe_one).collect())
}

/// For each of `due`, whether the source still has what was copied from it. A partition that could
/// not be compared does not agree.
pub(crate) async fn agrees<E: Env>(
    session: &Session<'_, E>,
    due: &[(TopicPartition, Arc<Route>)],
) -> Vec<bool> {
    let agrees = |observed: Result<Observed, Problem>| {
        observed.is_ok_and(|Observed { logs, known, .. }| {
            let next = if session.link.keeps_offsets() {
                logs.target.end
            } else {
                known.map_or(0, |known| known.next)
            };
            next <= logs.source.end && matches!(logs.last_record, Comparison::Equal | Comparison::Unknown)
        })
    };
    observe(session, due)
        .await
        .map_or_else(|_| vec![false; due.len()], |all| all.into_iter().map(agrees).collect())
}
