//! What a dry run says about a topic, including what its retention would delete afterwards.
//!
//! Retention deletes whole objects of a tiered topic. Other records are downloaded into segments, which each replica may end
//! after any batch. For those the result is the most that retention could delete, by the same rule as the hold.

use controller::config::{EffectiveConfig, topic_settings};
use model::retention::{Expiry, Span};
use model::{Offset, TimestampMs};
use records::Batches;
use remote::{Block, Entry, Head, RemoteError, keys};
use wire::restore_topic_response::{PlannedAbort, PlannedPartition, TopicRestorePlan};

use crate::{PartitionPlan, Reader, RestorePlan, TopicPlan};

const UNAVAILABLE: &str = "it was unavailable, behind or in a long transaction at the recovery point";
const TRUNCATED: &str = "the original cluster truncated it after the recovery point";

impl RestorePlan {
    /// Describes a topic of a [dry run](crate::Check::DryRun) that gets this config. It names no groups and no warnings.
    pub async fn report(
        &self,
        reader: Reader<'_>,
        topic: &TopicPlan,
        config: &EffectiveConfig,
        now: TimestampMs,
    ) -> Result<TopicRestorePlan, RemoteError> {
        let mut partitions = Vec::new();
        for (index, plan) in topic.partitions.iter().enumerate() {
            let mut partition = planned_partition(plan);
            if topic.saved.partitions[index].is_lacking() && self.timeline.until.is_none() {
                UNAVAILABLE.clone_into(&mut partition.shortfall);
            }
            if plan.is_truncated {
                TRUNCATED.clone_into(&mut partition.shortfall);
            }

            if let Some(head) = &plan.head {
                let is_tiered = topic.saved.is_tiered && config.get(topic_settings::REMOTE_STORAGE_ENABLE);
                let mut expiring = Expiring {
                    reader,
                    folder: keys::partition(topic.saved.id, index as i32),
                    whole_end: if is_tiered { plan.whole_end } else { Offset(0) },
                    now,
                    expiry: config.retention().expiry(plan.size_bytes, now),
                    start: head.log_start,
                    size_bytes: 0,
                };
                expiring.add_objects(head).await?;
                partition.retained_start_offset = expiring.start.min(plan.offsets.end).0;
                partition.expiring_bytes = expiring.size_bytes.min(plan.size_bytes) as i64;
            }
            partitions.push(partition);
        }

        Ok(TopicRestorePlan {
            point: self.point().name.clone(),
            point_time_ms: self.point().time.0,
            source: topic.saved.name.clone(),
            source_id: topic.saved.id,
            is_tiered: topic.saved.is_tiered,
            partitions,
            ..Default::default()
        })
    }
}

/// The sizes of a corrupt partition are unknown, and so are -1.
fn planned_partition(plan: &PartitionPlan) -> PlannedPartition {
    let known = |number: i64| if plan.corruption.is_some() { -1 } else { number };
    let aborts =
        plan.aborted.iter().map(|(id, first)| PlannedAbort { producer_id: id.0, first_offset: first.0 });

    PlannedPartition {
        start_offset: plan.offsets.start.0,
        end_offset: plan.offsets.end.0,
        size_bytes: known(plan.size_bytes as i64),
        retained_start_offset: known(plan.offsets.start.0),
        expiring_bytes: known(0),
        damage: plan.corruption.as_ref().map(ToString::to_string).unwrap_or_default(),
        shortfall: plan.later_lack.clone().unwrap_or_default(),
        aborted_transactions: aborts.collect(),
    }
}

/// The oldest records of a partition, as far as they are known to be beyond the retention.
struct Expiring<'a> {
    reader: Reader<'a>,
    folder: String,
    /// Retention deletes the objects up to this offset only as a whole.
    whole_end: Offset,
    now: TimestampMs,
    expiry: Expiry,
    /// The first offset after the expiring records.
    start: Offset,
    size_bytes: u64,
}

impl Expiring<'_> {
    /// Adds everything that expires. Reads at most one footer and one block.
    async fn add_objects(&mut self, head: &Head) -> Result<(), RemoteError> {
        while self.expiry != Expiry::NONE && self.start < head.end() {
            for object in self.reader.objects_around(&self.folder, head, self.start).await? {
                if object.end <= self.whole_end {
                    if !self.add(Span::from(&object)) {
                        return Ok(());
                    }
                } else if !self.add(self.downloaded(object.end, object.data_bytes, object.max_timestamp)) {
                    return self.add_blocks(&object).await;
                }
            }
        }
        Ok(())
    }

    /// Adds the beginning of an object that does not expire as a whole.
    async fn add_blocks(&mut self, object: &Entry) -> Result<(), RemoteError> {
        for block in self.reader.footer(&self.folder, object).await?.blocks {
            if !self.add(self.downloaded(block.offsets.end, block.size_bytes(), block.max_timestamp)) {
                return self.add_batches(object, &block).await;
            }
        }
        Ok(())
    }

    /// Adds the beginning of a block that does not expire as a whole.
    async fn add_batches(&mut self, object: &Entry, block: &Block) -> Result<(), RemoteError> {
        let bytes = self.reader.block(&self.folder, object, block).await?;
        let headers = Vec::from_iter(Batches::new(&bytes.batches).flatten().map(|batch| batch.header));

        // A batch without a timestamp expires with the next one that has one.
        for batches in headers.split_inclusive(|header| header.indexed_timestamp().0 >= 0) {
            let next_timestamp = batches[batches.len() - 1].indexed_timestamp();
            for header in batches {
                if !self.add(self.downloaded(
                    header.next_offset(),
                    header.size_bytes() as u64,
                    next_timestamp,
                )) {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    /// Batches in a new segment. Without a timestamp, they are as old as the segment's file.
    fn downloaded(&self, end: Offset, size_bytes: u64, max_timestamp: TimestampMs) -> Span {
        let retained_from = if max_timestamp.0 < 0 { self.now } else { max_timestamp };
        Span { end, size_bytes, retained_from }
    }

    /// Adds the next span, unless retention keeps it. Returns whether a later one can expire.
    fn add(&mut self, span: Span) -> bool {
        // An object may begin before the log start offset.
        if span.end <= self.start {
            self.expiry.remove(span.size_bytes);
            return true;
        }
        if !self.expiry.deletes(span) {
            return false;
        }

        self.start = span.end;
        self.size_bytes += span.size_bytes;
        true
    }
}
