//! What a dry run says about a topic, including what its retention would delete afterwards.

use controller::config::{EffectiveConfig, topic_settings};
use model::{Offset, TimestampMs};
use remote::{Head, RemoteError, Retention, keys};
use wire::restore_topic_response::{PlannedAbort, PlannedPartition, TopicRestorePlan};

use crate::{PartitionPlan, Reader, RestorePlan, TopicPlan};

const UNAVAILABLE: &str = "it was unavailable or behind at the recovery point";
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
            if plan.required_end < topic.saved.partitions[index].end {
                TRUNCATED.clone_into(&mut partition.shortfall);
            }

            if let Some(head) = &plan.head {
                let folder = keys::partition(topic.saved.id, index as i32);
                let (start, size_bytes) =
                    expiring(reader, &folder, head, retention(config, plan.size_bytes, now)).await?;
                partition.retained_start_offset = start.min(plan.offsets.end).0;
                partition.expiring_bytes = size_bytes.min(plan.size_bytes) as i64;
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

fn retention(config: &EffectiveConfig, size_bytes: u64, now: TimestampMs) -> Retention {
    if !config.get(topic_settings::CLEANUP_POLICY).iter().any(|policy| policy == "delete") {
        return Retention::NONE;
    }

    let limit_ms = Some(config.get(topic_settings::RETENTION_MS)).filter(|ms| *ms >= 0);
    Retention::new(limit_ms, config.get(topic_settings::RETENTION_BYTES).try_into().ok(), size_bytes, now)
}

/// The end and the size of the objects that are beyond the retention.
async fn expiring(
    reader: Reader<'_>,
    folder: &str,
    head: &Head,
    mut retention: Retention,
) -> Result<(Offset, u64), RemoteError> {
    let mut start = head.log_start;
    let mut size_bytes = 0;

    while start < head.end() {
        for object in reader.objects_around(folder, head, start).await? {
            if retention.log_start(&[object]).is_none() {
                return Ok((start, size_bytes));
            }
            retention.excess_bytes = retention.excess_bytes.saturating_sub(object.data_bytes);
            start = object.end;
            size_bytes += object.data_bytes;
        }
    }
    Ok((start, size_bytes))
}
