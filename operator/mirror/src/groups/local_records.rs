//! Finds the first record that another producer has written to a copy, in mode MirrorMaker2. No group has read it on the
//! source, so no offset may pass it.

use std::ops::Range;

use api::mirror_worker::{HEARTBEATS_TOPIC, Reason};
use client::{Client, ClientError};
use env::Env;
use model::{ErrorCode, Offset, TopicPartition};
use records::BatchHeader;

use crate::findings::Finding;
use crate::link::Session;
use crate::partition::Progress;
use crate::retries;
use crate::route::Route;

/// The first committed record in a range of offsets whose producer is not one of `own`.
async fn first_local<E: Env>(
    target: &Client<E>,
    partition: &TopicPartition,
    (mut from, to): (i64, i64),
    own: &[i64],
) -> Result<Option<i64>, ClientError> {
    while from < to {
        let fetched = match target.fetch_batches(partition, Offset(from)).await {
            Err(error) if error.code() == Some(ErrorCode::OffsetOutOfRange) => {
                let start = crate::lag::offsets(
                    target,
                    std::slice::from_ref(partition),
                    client::OffsetSpec::Earliest,
                )
                .await;
                let start = start.into_values().next().unwrap_or(Err(error))?;
                // The search continues at the log start. If that is not after `from`, the copy has
                // lost the range, and nothing is left to search.
                from = if start > from { start } else { to };
                continue;
            }
            // A link that may not read the copy cannot commit offsets in it either, so no limit is
            // needed.
            Err(error) if error.is_denied() => return Ok(None),
            fetched => fetched?,
        };

        let corrupt = |error: records::BatchError| ClientError::Corrupt {
            partition: partition.to_string(),
            reason: error.to_string(),
        };
        for batch in fetched.committed_batches().map_err(corrupt)? {
            let header = BatchHeader::parse(&batch).map_err(corrupt)?;
            if header.base_offset.0 < to && header.record_count > 0 && !own.contains(&header.producer_id.0) {
                return Ok(Some(header.base_offset.0.max(from)));
            }
        }

        if fetched.next_offset.0 <= from {
            return Err(ClientError::NotAvailable(format!(
                "{partition} is not readable at offset {from} yet"
            )));
        }
        from = fetched.next_offset.0;
    }
    Ok(None)
}

/// Searches one range of a copy for other producers' records, and raises a finding for the first.
/// Returns whether the search is complete.
pub(super) async fn search<E: Env>(
    session: &Session<'_, E>,
    route: &Route,
    partition: &TopicPartition,
    range: (i64, i64),
    own: &[i64],
) -> bool {
    let target = route.target_of(partition);
    let findings = session.findings(&route.copy_id);
    // Links write to these topics themselves.
    if partition.topic == HEARTBEATS_TOPIC {
        return true;
    }
    if let Some(known) = findings.get(Some(partition.partition.0), Reason::LocalRecords) {
        findings.extend(known, range.1);
        return true;
    }

    // A range is searched again if the worker has stopped before it stored its progress.
    let accepted = findings.cleared_until(Some(partition.partition.0), Reason::LocalRecords);
    let range = (range.0.max(accepted.unwrap_or(0)), range.1);
    let found = first_local(&session.link.target, &target, range, own).await;
    let action = format!("search {target} on the target for other producers' records");
    retries::note(session.link, &action, found.as_ref().err());

    match found {
        Ok(Some(offset)) => {
            let message = format!(
                "another producer has written to {target} on the target, first at offset {offset}; the offsets of groups \
                 stay before that record, so a group that moves reads everything after it"
            );
            session.raise(
                &route.copy_id,
                &Finding::new(Reason::LocalRecords, partition, (offset, range.1), message),
            );
            true
        }
        Ok(None) => true,
        Err(_) => false,
    }
}

/// Searches the gaps in the maps of this worker's partitions.
pub(super) async fn search_gaps<E: Env>(session: &Session<'_, E>) {
    let mut open = Vec::new();
    for (topic_partition, partition) in &session.link.monitor.lock().partitions {
        let progress = partition.progress.as_ref().filter(|progress| !progress.gaps.is_empty());
        open.extend(progress.map(|it| {
            (topic_partition.clone(), partition.route.clone(), it.gaps.clone(), it.producers.clone())
        }));
    }
    for (topic_partition, route, gaps, own) in open {
        for gap in gaps {
            if !search(session, &route, &topic_partition, gap, &own).await {
                break;
            }
            if let Some(partition) = session.link.monitor.lock().partitions.get_mut(&topic_partition) {
                partition
                    .progress
                    .iter_mut()
                    .for_each(|progress| progress.gaps.retain(|other| *other != gap));
                partition.is_dirty |= partition.is_copying;
            }
        }
    }
}

/// For a stopped partition: the first of the other producers' records with which the mapped part of
/// the copy ends. Those records may have taken the offsets of copied records that the target has
/// lost, so a group must not be placed after them.
pub(super) async fn limit_of_stopped<E: Env>(
    session: &Session<'_, E>,
    route: &Route,
    partition: &TopicPartition,
    log: &Range<i64>,
) -> Option<i64> {
    let progress = Progress::stored(&session.store, route, partition.partition.0)
        .filter(|it| !it.producers.is_empty())?;
    let target = route.target_of(partition);
    let end = log.end.min(progress.map.end());
    let mut length = 4;
    loop {
        let from = end.saturating_sub(length).max(log.start);
        match first_local(&session.link.target, &target, (from, end), &progress.producers).await.ok()? {
            // The other producers' records reach the start of the window, except perhaps for one
            // marker, so they may begin earlier.
            Some(offset) if offset <= from + 1 && from > log.start => length = length.saturating_mul(4),
            found => return found,
        }
    }
}

/// The offset of a copy that no group may pass: another producer's first record, or a gap that may have one.
pub(super) fn limit<E: Env>(
    session: &Session<'_, E>,
    route: &Route,
    partition: &TopicPartition,
    progress: &Progress,
) -> Option<i64> {
    let found = session.findings(&route.copy_id).get(Some(partition.partition.0), Reason::LocalRecords);
    found.map(|found| found.offsets.0).into_iter().chain(progress.gaps.first().map(|(from, _)| *from)).min()
}
