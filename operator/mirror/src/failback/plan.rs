//! Chooses where each partition of a diverged topic is truncated. It only reads the two clusters.
//!
//! This is the link back after a failover, the *switch*: its source is the standby, and its target has the diverged topic.
//!
//! Up to the standby's log end at the switch, both clusters should have the same records. A partition keeps those, less any
//! transaction that spans the switch ([`boundary`]). Where that cannot be shown to leave a true copy, the partition is
//! emptied and copied afresh, and its truncation says why.

use std::collections::BTreeMap;
use std::ops::Range;

use api::kafka_mirror_link::RemovedRange;
use api::mirror_worker::Problem;
use client::{Client, ClientError, ConfigResource, OffsetSpec};
use env::Env;
use model::{Offset, PartitionIndex, TopicPartition};
use serde::{Deserialize, Serialize};

use super::boundary;
use crate::copier::differing;
use crate::lag::{Offsets, held_back, offsets, stable_offsets};
use crate::link::Link;
use crate::mark::DIVERGED_SUFFIX;
use crate::problem::Side;
use crate::switch::{final_ends, partitions};

/// The causes of a fresh copy. Stored truncations are compared with the first, so its text must not change.
const RECORD_DIFFERS: &str = "its last copied record differs from the source's";
const NO_COMMON_RECORD: &str = "it has no record from before the switch";
const COMPACTED: &str = "compaction may have replaced earlier records by those after the switch";
const TRANSACTION_START_DELETED: &str =
    "the first records of a transaction that may span the switch were deleted";

/// A partition that loses records. It is stored as JSON in the link's state topic.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Truncation {
    pub(super) range: RemovedRange,
    #[serde(rename = "offset")]
    new_end: i64,
    #[serde(rename = "next")]
    first_copied: i64,
    /// How many of the removed offsets the source lacks, at most.
    pub(super) records_lost: u64,
}

impl Truncation {
    pub(super) fn partition(&self) -> TopicPartition {
        TopicPartition::new(&self.range.topic, PartitionIndex(self.range.partition))
    }

    /// The log end after the truncation; 0 if the partition is copied afresh.
    pub(super) fn new_end(&self) -> Offset {
        Offset(self.new_end)
    }

    /// The first offset that the link copies afterwards.
    pub(super) fn first_copied(&self) -> Offset {
        Offset(self.first_copied)
    }

    /// Whether even the records from before the switch are not the source's.
    pub(super) fn differs_before_switch(&self) -> bool {
        self.range.cause.as_deref() == Some(RECORD_DIFFERS)
    }
}

/// One partition of the diverged topic, compared with the link's source.
struct DivergedLog {
    partition: TopicPartition,
    offsets: Range<Offset>,
    source_start: Offset,
    /// The offset before which both clusters have had the same records.
    common_end: Offset,
}

/// How a partition becomes a copy again.
#[derive(Clone, Copy)]
enum Remedy {
    TruncateTo(Offset),
    CopyAfresh { cause: &'static str },
}

/// The truncations of a read-only topic with the log ends `ends`. Its standby had `ends_at_switch` when it became writable.
pub(super) async fn truncations<E: Env>(
    link: &Link<E>,
    topic: &str,
    ends: &[Offset],
    ends_at_switch: &[Offset],
) -> Result<Vec<Truncation>, Problem> {
    check_final(link, topic, ends).await?;
    let logs = describe_logs(link, topic, ends, ends_at_switch).await?;
    let is_compacted = is_compacted(&link.target, Side::Target, topic).await?
        || is_compacted(&link.source, Side::Source, topic).await?;

    let comparable: BTreeMap<_, _> = logs
        .iter()
        .filter(|log| log.has_common_record())
        .map(|log| (log.partition.clone(), log.common_end.0))
        .collect();
    let differing = differing(&link.source, &link.target, &comparable, is_compacted).await?;

    let mut truncations = Vec::new();
    for mut log in logs {
        let remedy = if differing.contains(&log.partition) {
            log.common_end = Offset(0);
            Remedy::CopyAfresh { cause: RECORD_DIFFERS }
        } else if log.common_end == log.offsets.end {
            // The partition has not diverged.
            continue;
        } else if log.common_end < log.offsets.start {
            Remedy::CopyAfresh { cause: NO_COMMON_RECORD }
        } else if is_compacted {
            // Compaction may have removed a record in favour of a diverged one, so a truncation
            // could leave its key without a value. No offset is known to be safe: each replica
            // compacts by itself, and an interrupted pass leaves no trace of how far it has read.
            Remedy::CopyAfresh { cause: COMPACTED }
        } else {
            remedy_at_boundary(&link.target, &log).await?
        };
        truncations.push(log.truncation(remedy));
    }
    Ok(truncations)
}

/// Fails unless the logs end at `ends` for good: a read-only topic still takes the markers of open transactions.
async fn check_final<E: Env>(link: &Link<E>, topic: &str, ends: &[Offset]) -> Result<(), Problem> {
    let failed = |error| Side::Target.failed("find the log ends", &error);
    let partitions = partitions(topic, ends.len());

    let stable = in_partition_order(Side::Target, stable_offsets(&link.target, &partitions).await)?;
    if stable == ends {
        let fence = format!("{}{DIVERGED_SUFFIX}", link.id());
        let ends_now = final_ends(&link.target, &fence, topic).await.map_err(failed)?;
        if ends_now.into_iter().map(Offset).eq(stable) {
            return Ok(());
        }
    }

    // The error describes the transaction that is still open, if there is one.
    let positions = partitions.into_iter().zip(ends.iter().map(|end| (end.0, end.0))).collect();
    if let Some(open) = held_back(&link.target, &positions).await.pop() {
        return Err(Problem { message: format!("on the target, {}", open.message), ..open });
    }
    Err(failed(ClientError::NotAvailable(format!("the transactions of topic {topic} are still ending"))))
}

async fn describe_logs<E: Env>(
    link: &Link<E>,
    topic: &str,
    ends: &[Offset],
    ends_at_switch: &[Offset],
) -> Result<Vec<DivergedLog>, Problem> {
    let partitions = partitions(topic, ends.len());
    let starts =
        in_partition_order(Side::Target, offsets(&link.target, &partitions, OffsetSpec::Earliest).await)?;
    let source_starts =
        in_partition_order(Side::Source, offsets(&link.source, &partitions, OffsetSpec::Earliest).await)?;

    let mut logs = Vec::new();
    for (index, partition) in partitions.into_iter().enumerate() {
        let common_end = match ends_at_switch.get(index) {
            Some(at_switch) => ends[index].min(*at_switch),
            // The standby did not have this partition yet.
            None => Offset(0),
        };
        logs.push(DivergedLog {
            partition,
            offsets: starts[index]..ends[index],
            source_start: source_starts[index],
            common_end,
        });
    }
    Ok(logs)
}

fn in_partition_order(side: Side, offsets: Offsets) -> Result<Vec<Offset>, Problem> {
    let offsets: Result<Vec<Offset>, _> = offsets.into_values().map(|offset| offset.map(Offset)).collect();
    offsets.map_err(|error| side.failed("list offsets", &error))
}

/// Whether a topic is compacted. An unknown policy counts as compaction, because a fresh copy is
/// correct in either case.
async fn is_compacted<E: Env>(client: &Client<E>, side: Side, topic: &str) -> Result<bool, Problem> {
    let resources = [ConfigResource::topic(topic)];
    let keys = ["cleanup.policy".to_owned()];
    let Some((_, entries)) =
        client.describe_configs(&resources, Some(&keys), /* with_documentation */ false).await.pop()
    else {
        return Ok(true);
    };

    let entries = entries.map_err(|error| side.failed("describe the topic's configs", &error))?;
    let policy = entries.into_iter().find_map(|entry| entry.value);
    Ok(policy.is_none_or(|policy| policy.contains("compact")))
}

async fn remedy_at_boundary<E: Env>(target: &Client<E>, log: &DivergedLog) -> Result<Remedy, Problem> {
    let boundary = boundary::at_or_before(target, &log.partition, log.offsets.clone(), log.common_end).await;
    let boundary = boundary.map_err(|error| Side::Target.failed("read the diverged records", &error))?;

    match boundary {
        // Records from before the switch are removed only if the link can copy them again.
        Some(offset) if offset == log.common_end || offset >= log.source_start => {
            Ok(Remedy::TruncateTo(offset))
        }
        _ => Ok(Remedy::CopyAfresh { cause: TRANSACTION_START_DELETED }),
    }
}

impl DivergedLog {
    /// Whether both clusters still have a record from before the switch.
    fn has_common_record(&self) -> bool {
        self.common_end > self.offsets.start.max(self.source_start)
    }

    fn truncation(&self, remedy: Remedy) -> Truncation {
        match remedy {
            Remedy::TruncateTo(offset) => {
                assert!(offset <= self.common_end, "a truncation must remove all diverged records");
                Truncation {
                    range: self.removed_from(offset),
                    new_end: offset.0,
                    first_copied: offset.0,
                    records_lost: self.lost_from(offset),
                }
            }
            Remedy::CopyAfresh { cause } => Truncation {
                range: RemovedRange {
                    cause: Some(cause.to_owned()),
                    ..self.removed_from(self.offsets.start)
                },
                new_end: 0,
                first_copied: self.source_start.0,
                records_lost: self.lost_from(self.offsets.start),
            },
        }
    }

    fn removed_from(&self, first: Offset) -> RemovedRange {
        // A log without records still loses its offsets.
        let first = if self.offsets.is_empty() { self.common_end } else { first };
        RemovedRange {
            topic: self.partition.topic.clone(),
            partition: self.partition.partition.0,
            first_offset: first.0,
            last_offset: self.offsets.end.0 - 1,
            cause: None,
        }
    }

    /// How many of the offsets from `first` on are not copied back from the source.
    fn lost_from(&self, first: Offset) -> u64 {
        let removed_count = self.offsets.end.0 - first.0;
        let copied_back_count = (self.common_end.0 - self.source_start.max(first).0).max(0);
        (removed_count - copied_back_count).unsigned_abs()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The switch was at offset 80, and the source has since deleted the records before 30.
    fn log_from_10_to_100() -> DivergedLog {
        DivergedLog {
            partition: TopicPartition::new("orders", PartitionIndex(0)),
            offsets: Offset(10)..Offset(100),
            source_start: Offset(30),
            common_end: Offset(80),
        }
    }

    #[test]
    fn records_that_are_copied_back_are_not_lost() {
        let truncation = log_from_10_to_100().truncation(Remedy::TruncateTo(Offset(75)));

        assert_eq!(truncation.range.first_offset..=truncation.range.last_offset, 75..=99);
        assert_eq!(truncation.records_lost, 100 - 80);
    }

    #[test]
    fn a_fresh_copy_also_loses_what_the_source_has_deleted_and_keeps_its_stored_form() {
        let truncation = log_from_10_to_100().truncation(Remedy::CopyAfresh { cause: COMPACTED });

        let stored = serde_json::json!(truncation);
        assert_eq!(stored["recordsLost"], (100 - 80) + (30 - 10));
        assert_eq!(stored["offset"], 0);
        assert_eq!(stored["next"], 30);
    }
}
