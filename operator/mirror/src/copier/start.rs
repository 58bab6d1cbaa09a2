//! Starts partitions: observes both logs (`observe`), decides (`resume`), and stores what follows from the decision.

use std::sync::Arc;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Problem, Reason};
use client::IdempotentProducer;
use env::Env;
use model::{LeaderEpoch, TopicPartition};

use super::Attempt;
use super::compare::ends_before;
use super::observe::{Observed, RETENTION, found, lagging, observe};
use super::resume::{self, Comparison, Decision, Logs};
use crate::findings::{Difference, finding};
use crate::flush::progress_record;
use crate::link::Session;
use crate::mm2;
use crate::partition::Progress;
use crate::problem::Side;
use crate::route::Route;
use crate::tombstones::{self, History};

/// How long the first release reported a skipped range.
const SKIPPED_MS: i64 = 24 * 3_600_000;

/// A partition that is ready to be copied.
pub(super) struct Started {
    pub(super) progress: Progress,
    /// The leader epoch that the source must have before the position.
    pub(super) epoch: LeaderEpoch,
    pub(super) target_end: i64,
    pub(super) producer: Option<IdempotentProducer>,
    pub(super) batch_bytes_max: usize,
    /// The log start offsets of the copy and of the source, if the copy's follows the source's.
    pub(super) log_starts: Option<(i64, i64)>,
    pub(super) keeps_history: bool,
    pub(super) tombstone_ms: Option<i64>,
    /// What is known about the past of a compacted copy that has records, for the check of its
    /// tombstones.
    pub(super) history: Option<History>,
}

pub(super) async fn start<E: Env>(
    session: &Session<'_, E>,
    due: Vec<(Attempt, Arc<Route>)>,
) -> Vec<(Attempt, Result<Started, Problem>)> {
    let partitions: Vec<_> =
        due.iter().map(|((partition, _), route)| (partition.clone(), Arc::clone(route))).collect();
    match try_start(session, &partitions).await {
        Ok(results) => due.into_iter().map(|(attempt, _)| attempt).zip(results).collect(),
        Err(problem) => due.into_iter().map(|(attempt, _)| (attempt, Err(problem.clone()))).collect(),
    }
}

type Decided = Result<(Observed, Decision), Problem>;

async fn try_start<E: Env>(
    session: &Session<'_, E>,
    due: &[(TopicPartition, Arc<Route>)],
) -> Result<Vec<Result<Started, Problem>>, Problem> {
    let link = session.link;
    let writes = |route: &Route| route.state != LinkState::Paused && !link.is_transactional();
    let mut producer = None;
    if !link.keeps_offsets() && due.iter().any(|(_, route)| writes(route)) {
        let started = link.target.init_producer().await;
        producer =
            Some(started.map_err(|error| Side::Target.failed("start an idempotent producer", &error))?);
    }
    let taken_over = mm2::taken_over(session).await?;
    let decide = |((topic_partition, _), observed): (&(TopicPartition, _), Result<Observed, Problem>)| {
        let observed = observed?;
        let known = observed.known.clone();
        let peer = taken_over.as_ref().and_then(|peer| peer.partitions.get(topic_partition));
        let decision = if link.keeps_offsets() {
            resume::keeping_offsets(known, &observed.logs)
        } else {
            resume::renumbering(known, peer, link.is_transactional(), &observed.logs)
        };
        Ok((observed, decision))
    };
    let mut decided: Vec<Decided> = due.iter().zip(observe(session, due).await?).map(decide).collect();
    for side in [Side::Source, Side::Target] {
        confirm_truncations(session, side, due, &mut decided).await;
    }

    let settings = &link.config.settings;
    let is_own = |key: &&str| settings.configs.set.contains_key(*key) || link.filters.excludes_config(key);
    let follows_log_start = link.keeps_offsets() && !RETENTION.iter().any(is_own);
    let mut records = Vec::new();
    let start_one = |((topic_partition, route), decided): (&(TopicPartition, Arc<Route>), Decided)| {
        let (Observed { logs, known, batch_bytes_max, tombstone_ms, last_timestamp }, decision) = decided?;
        let copied =
            known.as_ref().map(|known| if link.keeps_offsets() { logs.target.end } else { known.next });
        if let Some((partition, copied)) = link.monitor.lock().partitions.get_mut(topic_partition).zip(copied)
        {
            partition.lag.advance(copied);
        }

        let skipped = skipped_offsets(&decision);
        let mut progress = apply(session, topic_partition, route, &logs, decision)?;
        let history = (tombstone_ms.is_some() && !logs.target.is_empty()).then(|| History {
            began_at_ms: known.as_ref().map(|known| known.began_at_ms),
            // A time in the future is from a wrong clock.
            switched_at_ms: route.switched_at_ms.filter(|time| *time <= link.env().wall_clock().0),
            lag: link.monitor.lock().base.earlier_lags.get(&topic_partition.topic).copied(),
            last_timestamp,
        });
        if known.is_none() && logs.target.is_empty() {
            progress.began_at_ms = link.env().wall_clock().0;
        }

        producer.iter().for_each(|producer| progress.note_producer(producer.id().0));
        // The progress is stored before the first write. Otherwise a restart would choose another
        // start, and not notice the records that it has missed. With transactions, the first
        // transaction stores it instead: a write from here would not be fenced, and compaction
        // could keep it in place of a successor's progress.
        let is_stored =
            link.keeps_offsets() && known.is_some_and(|known| known.exact_from == progress.exact_from);
        if writes(route) && !is_stored {
            records.push(progress_record(session, route, topic_partition, &progress));
        }

        let keeps_history = follows_log_start && progress.keeps_history(logs.target.start, logs.source.start);
        if let Some(offsets) = skipped
            && history.is_some()
            && (keeps_history || !follows_log_start)
        {
            let cause =
                format!("the copy of {topic_partition} has skipped records that the source had deleted");
            session
                .raise(&route.copy_id, &tombstones::warning(topic_partition, offsets, &cause, keeps_history));
        }

        Ok(Started {
            // No epoch is sent at the source's log start, because a broker may forget the epochs of
            // the records that it has deleted.
            epoch: if progress.next > logs.source.start {
                progress.epoch_before(progress.next)
            } else {
                LeaderEpoch::NONE
            },
            target_end: logs.target.end,
            producer,
            batch_bytes_max: batch_bytes_max.and_then(|bytes| usize::try_from(bytes).ok()).unwrap_or(1 << 20),
            keeps_history,
            log_starts: (follows_log_start && !keeps_history)
                .then_some((logs.target.start, logs.source.start)),
            tombstone_ms,
            history,
            progress,
        })
    };
    let results = due.iter().zip(decided).map(start_one).collect();
    session
        .store
        .put(&records)
        .await
        .map_err(|error| Side::Target.failed("write to the state topic", &error))?;
    Ok(results)
}

fn skipped_offsets(decision: &Decision) -> Option<(i64, i64)> {
    match decision.as_ref().ok()?.1.last()? {
        Difference::RecordsSkipped(from, to) => Some((*from, *to)),
        _ => None,
    }
}

/// Checks each decision that takes a log for truncated, and replaces it by a retriable problem if
/// only the high watermark is low. That is normal after a change of leader, and must not stop the
/// partition or make it copy records again.
async fn confirm_truncations<E: Env>(
    session: &Session<'_, E>,
    side: Side,
    due: &[(TopicPartition, Arc<Route>)],
    decided: &mut [Decided],
) {
    let missed = |(partition, route): &(TopicPartition, Arc<Route>), decided: &Decided| {
        let (observed, decision) = decided.as_ref().ok()?;
        let differences = match decision {
            Ok((_, warnings)) => warnings.as_slice(),
            Err(problem) => std::slice::from_ref(problem),
        };
        differences.iter().find_map(|difference| match (side, *difference) {
            (Side::Source, Difference::SourceTruncated(_, to)) => Some((partition.clone(), to)),
            (Side::Target, Difference::TargetTruncated(_, to) | Difference::CopiedAgain(_, to))
                if !matches!(observed.logs.last_record, Comparison::Replaced(_)) =>
            {
                Some((route.target_of(partition), to))
            }
            _ => None,
        })
    };

    let client = if side == Side::Source { &session.link.source } else { &session.link.target };
    let offsets = due.iter().zip(&*decided).filter_map(|(due, decided)| missed(due, decided)).collect();
    let results = ends_before(client, offsets).await;
    for (due, decided) in due.iter().zip(decided) {
        match missed(due, decided)
            .map(|(partition, _)| (found(&results, &partition, (side, "find the log end")), partition))
        {
            Some((Ok(false), partition)) => *decided = Err(lagging(side, &partition)),
            Some((Err(problem), _)) => *decided = Err(problem),
            _ => {}
        }
    }
}

/// Brings the partition's findings in line with a decision, and returns the progress unless a problem remains.
fn apply<E: Env>(
    session: &Session<'_, E>,
    partition: &TopicPartition,
    route: &Route,
    logs: &Logs,
    decision: Decision,
) -> Result<Progress, Problem> {
    let findings = session.findings(&route.copy_id);
    let mode = session.link.config.settings.mode;
    let raise = |difference| session.raise(&route.copy_id, &finding(mode, partition, difference));
    let stored = findings.problems(partition.partition.0);
    let skipped = skipped_offsets(&decision);
    let (mut progress, warnings) = match decision {
        Ok(resumed) => resumed,
        Err(difference) => {
            let new = finding(mode, partition, difference);
            // A stored gap is replaced, because it grows as the source deletes more. A stored
            // truncation is kept, because its offsets were most exact when it was first found.
            match stored.iter().find(|known| known.reason != Reason::RecordsLost) {
                Some(known) => return Err(known.reported(&partition.topic)),
                None => raise(difference),
            }
            return Err(new.reported(&partition.topic));
        }
    };

    let next = skipped.map_or(progress.next, |(from, _)| from);
    if let Some(known) = stored.iter().find(|known| !resume::is_resolved(known, next, logs)) {
        return Err(known.reported(&partition.topic));
    }

    stored.iter().for_each(|known| findings.clear(known));
    let now = session.link.env().wall_clock().0;
    if let Some((from, to, _)) = progress.skipped.take().filter(|(.., when)| now - when < SKIPPED_MS)
        && findings.get(Some(partition.partition.0), Reason::RecordsSkipped).is_none()
        && findings.cleared_until(Some(partition.partition.0), Reason::RecordsSkipped).is_none()
    {
        raise(Difference::RecordsSkipped(from, to + 1));
    }

    warnings.into_iter().for_each(raise);
    Ok(progress)
}
