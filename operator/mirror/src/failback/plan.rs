//! Chooses where each partition of a diverged topic is cut.

use std::collections::BTreeMap;
use std::ops::Range;

use api::kafka_mirror_link::RemovedRange;
use api::mirror_worker::Problem;
use client::{Client, ClientError, ConfigResource, OffsetSpec};
use env::Env;
use model::TopicPartition;
use serde::{Deserialize, Serialize};

use super::boundary;
use crate::copier::differing;
use crate::lag::{Offsets, held_back, offsets, stable_offsets};
use crate::link::Link;
use crate::mark::DIVERGED_SUFFIX;
use crate::problem::Side;
use crate::switch::{final_ends, partitions};

/// A cause of a fresh copy. Stored cuts have this text, so it must not change.
const RECORD_DIFFERS: &str = "its last copied record differs from the source's";

/// A partition that loses records.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Truncation {
    pub(super) range: RemovedRange,
    /// The log end after the truncation; 0 if the partition is copied afresh.
    pub(super) offset: i64,
    /// The first offset that is copied afterwards.
    pub(super) next: i64,
    /// How many of the removed offsets the source lacks, at most.
    pub(super) records_lost: u64,
}

impl Truncation {
    pub(super) fn differs_before_switch(&self) -> bool {
        self.range.cause.as_deref() == Some(RECORD_DIFFERS)
    }
}

fn in_order(side: Side, offsets: Offsets) -> Result<Vec<i64>, Problem> {
    offsets.into_values().collect::<Result<_, _>>().map_err(|error| side.failed("list offsets", &error))
}

async fn is_compacted<E: Env>(client: &Client<E>, side: Side, topic: &str) -> Result<bool, Problem> {
    let resources = [ConfigResource::topic(topic)];
    let keys = ["cleanup.policy".to_owned()];
    let described =
        client.describe_configs(&resources, Some(&keys), false).await.pop().map(|(_, entries)| entries);
    let entries =
        described.transpose().map_err(|error| side.failed("describe the topic's configs", &error))?;
    Ok(entries
        .into_iter()
        .flatten()
        .find_map(|entry| entry.value)
        .is_none_or(|policy| policy.contains("compact")))
}

/// Fails unless the logs end at `ends` for good: a read-only topic still takes the markers of open transactions.
async fn check_final<E: Env>(
    link: &Link<E>,
    topic: &str,
    all: &[TopicPartition],
    ends: &[i64],
) -> Result<(), Problem> {
    let failed = |error| Side::Target.failed("find the log ends", &error);
    let stable = in_order(Side::Target, stable_offsets(&link.target, all).await)?;
    let fence = format!("{}{DIVERGED_SUFFIX}", link.id());
    if stable == ends && final_ends(&link.target, &fence, topic).await.map_err(failed)? == ends {
        return Ok(());
    }

    let positions = all.iter().cloned().zip(ends.iter().map(|end| (*end, *end))).collect();
    Err(match held_back(&link.target, &positions).await.pop() {
        Some(open) => Problem { message: format!("on the target, {}", open.message), ..open },
        None => {
            failed(ClientError::NotAvailable(format!("the transactions of topic {topic} are still ending")))
        }
    })
}

/// The cuts of a read-only topic with the log ends `ends`, whose standby had `at_switch` when it became writable.
pub(super) async fn truncations<E: Env>(
    link: &Link<E>,
    topic: &str,
    ends: &[i64],
    at_switch: &[i64],
) -> Result<Vec<Truncation>, Problem> {
    let all = partitions(topic, ends.len());
    check_final(link, topic, &all, ends).await?;
    let starts = in_order(Side::Target, offsets(&link.target, &all, OffsetSpec::Earliest).await)?;
    let source_starts = in_order(Side::Source, offsets(&link.source, &all, OffsetSpec::Earliest).await)?;
    let is_compacted = is_compacted(&link.target, Side::Target, topic).await?
        || is_compacted(&link.source, Side::Source, topic).await?;
    // Up to there, both clusters should have the same records.
    let common_end = |index: usize| at_switch.get(index).map_or(0, |end| *end.min(&ends[index]));
    let comparable =
        (0..all.len()).filter(|index| common_end(*index) > starts[*index].max(source_starts[*index]));
    let comparable: BTreeMap<_, _> =
        comparable.map(|index| (all[index].clone(), common_end(index))).collect();
    let differing = differing(&link.source, &link.target, &comparable, is_compacted).await?;

    let mut truncations = Vec::new();
    for (index, partition) in all.iter().enumerate() {
        let log = starts[index]..ends[index];
        let source_start = source_starts[index];
        let mut common_end = common_end(index);
        let offset = if differing.contains(partition) {
            common_end = 0;
            Err(RECORD_DIFFERS)
        } else if common_end == log.end {
            continue;
        } else if common_end < log.start {
            Err("it has no record from before the switch")
        } else if is_compacted {
            // Each replica compacts by itself, and an interrupted pass leaves no trace of how far it has looked.
            Err("compaction may have replaced earlier records by those after the switch")
        } else {
            let lowered = boundary::at_or_before(&link.target, partition, log.clone(), common_end).await;
            match lowered.map_err(|error| Side::Target.failed("read the diverged records", &error))? {
                Some(offset) if offset == common_end || offset >= source_start => Ok(offset),
                _ => Err("the first records of a transaction that may span the switch were deleted"),
            }
        };
        truncations.push(truncation(partition, &log, offset, source_start..common_end));
    }
    Ok(truncations)
}

/// `offset` is the cut, or why the partition is copied afresh. The source has the same records at the offsets `common`.
fn truncation(
    partition: &TopicPartition,
    log: &Range<i64>,
    offset: Result<i64, &str>,
    common: Range<i64>,
) -> Truncation {
    let first = offset.unwrap_or(log.start);
    let returning = (common.end - common.start.max(first)).max(0);
    Truncation {
        range: RemovedRange {
            topic: partition.topic.clone(),
            partition: partition.partition.0,
            // A log without records still loses its offsets.
            first_offset: if log.is_empty() { common.end } else { first },
            last_offset: log.end - 1,
            cause: offset.err().map(str::to_owned),
        },
        offset: offset.unwrap_or(0),
        next: offset.unwrap_or(common.start),
        records_lost: (log.end - first - returning).unsigned_abs(),
    }
}
