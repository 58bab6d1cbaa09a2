// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::describe_remote_storage_response::*;

impl Json for DescribeRemoteStorageResponse {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("throttleTimeMs".to_owned(), self.throttle_time_ms.json(version));
        object.insert("hasBucket".to_owned(), self.has_bucket.json(version));
        object.insert("isEnabled".to_owned(), self.is_enabled.json(version));
        object.insert("url".to_owned(), self.url.json(version));
        object.insert("isChecked".to_owned(), self.is_checked.json(version));
        object.insert("generation".to_owned(), self.generation.json(version));
        object.insert("reason".to_owned(), self.reason.json(version));
        object.insert("detail".to_owned(), self.detail.json(version));
        object.insert("partitionProblemCount".to_owned(), self.partition_problem_count.json(version));
        object.insert("partitionReason".to_owned(), self.partition_reason.json(version));
        object.insert("partitionDetail".to_owned(), self.partition_detail.json(version));
        object.insert("backup".to_owned(), self.backup.json(version));
        object.insert("restore".to_owned(), self.restore.json(version));
        object.insert("hasMore".to_owned(), self.has_more.json(version));
        object.insert("replicas".to_owned(), self.replicas.json(version));
        if self.has_started_empty {
            object.insert("hasStartedEmpty".to_owned(), self.has_started_empty.json(version));
        }
        if !self.topic_restores.is_empty() {
            object.insert("topicRestores".to_owned(), self.topic_restores.json(version));
        }
        if !self.retention_holds.is_empty() {
            object.insert("retentionHolds".to_owned(), self.retention_holds.json(version));
        }
        Value::Object(object)
    }
}

impl Sample for DescribeRemoteStorageResponse {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            throttle_time_ms: Sample::sample(random, version),
            has_bucket: Sample::sample(random, version),
            is_enabled: Sample::sample(random, version),
            url: Sample::sample(random, version),
            is_checked: Sample::sample(random, version),
            generation: Sample::sample(random, version),
            reason: Sample::sample(random, version),
            detail: Sample::sample(random, version),
            partition_problem_count: Sample::sample(random, version),
            partition_reason: Sample::sample(random, version),
            partition_detail: Sample::sample(random, version),
            backup: Sample::sample(random, version),
            restore: Sample::sample(random, version),
            has_more: Sample::sample(random, version),
            replicas: Sample::sample(random, version),
            has_started_empty: Sample::sample(random, version),
            topic_restores: Sample::sample(random, version),
            retention_holds: Sample::sample(random, version),
        }
    }
}

impl Json for DescribedBackup {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("isEnabled".to_owned(), self.is_enabled.json(version));
        object.insert("intervalMs".to_owned(), self.interval_ms.json(version));
        object.insert("point".to_owned(), self.point.json(version));
        object.insert("pointTimeMs".to_owned(), self.point_time_ms.json(version));
        object.insert("ageMs".to_owned(), self.age_ms.json(version));
        object.insert("reason".to_owned(), self.reason.json(version));
        object.insert("detail".to_owned(), self.detail.json(version));
        if self.is_immutable {
            object.insert("isImmutable".to_owned(), self.is_immutable.json(version));
        }
        if !self.verified_point.is_empty() {
            object.insert("verifiedPoint".to_owned(), self.verified_point.json(version));
        }
        if self.verified_point_time_ms != -1 {
            object.insert("verifiedPointTimeMs".to_owned(), self.verified_point_time_ms.json(version));
        }
        if self.verified_age_ms != -1 {
            object.insert("verifiedAgeMs".to_owned(), self.verified_age_ms.json(version));
        }
        if self.verify_interval_ms != -1 {
            object.insert("verifyIntervalMs".to_owned(), self.verify_interval_ms.json(version));
        }
        if self.lacking_partition_count != 0 {
            object.insert("lackingPartitionCount".to_owned(), self.lacking_partition_count.json(version));
        }
        if !self.warning.is_empty() {
            object.insert("warning".to_owned(), self.warning.json(version));
        }
        if self.is_consistent {
            object.insert("isConsistent".to_owned(), self.is_consistent.json(version));
        }
        if !self.inconsistency.is_empty() {
            object.insert("inconsistency".to_owned(), self.inconsistency.json(version));
        }
        if self.erasure_time_ms != -1 {
            object.insert("erasureTimeMs".to_owned(), self.erasure_time_ms.json(version));
        }
        if self.is_erasing {
            object.insert("isErasing".to_owned(), self.is_erasing.json(version));
        }
        if !self.erasure_remainders.is_empty() {
            object.insert("erasureRemainders".to_owned(), self.erasure_remainders.json(version));
        }
        Value::Object(object)
    }
}

impl Sample for DescribedBackup {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            is_enabled: Sample::sample(random, version),
            interval_ms: Sample::sample(random, version),
            point: Sample::sample(random, version),
            point_time_ms: Sample::sample(random, version),
            age_ms: Sample::sample(random, version),
            reason: Sample::sample(random, version),
            detail: Sample::sample(random, version),
            is_immutable: Sample::sample(random, version),
            verified_point: Sample::sample(random, version),
            verified_point_time_ms: Sample::sample(random, version),
            verified_age_ms: Sample::sample(random, version),
            verify_interval_ms: Sample::sample(random, version),
            lacking_partition_count: Sample::sample(random, version),
            warning: Sample::sample(random, version),
            is_consistent: Sample::sample(random, version),
            inconsistency: Sample::sample(random, version),
            erasure_time_ms: Sample::sample(random, version),
            is_erasing: Sample::sample(random, version),
            erasure_remainders: Sample::sample(random, version),
        }
    }
}

impl Json for DescribedRestore {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("phase".to_owned(), self.phase.json(version));
        object.insert("isDrill".to_owned(), self.is_drill.json(version));
        object.insert("point".to_owned(), self.point.json(version));
        object.insert("pointTimeMs".to_owned(), self.point_time_ms.json(version));
        object.insert("partitionCount".to_owned(), self.partition_count.json(version));
        object.insert("restoredPartitionCount".to_owned(), self.restored_partition_count.json(version));
        object.insert("downloadBytes".to_owned(), self.download_bytes.json(version));
        object.insert("downloadedBytes".to_owned(), self.downloaded_bytes.json(version));
        object.insert("reason".to_owned(), self.reason.json(version));
        object.insert("detail".to_owned(), self.detail.json(version));
        object.insert("warning".to_owned(), self.warning.json(version));
        if self.held_topic_count != 0 {
            object.insert("heldTopicCount".to_owned(), self.held_topic_count.json(version));
        }
        if self.until_ms != -1 {
            object.insert("untilMs".to_owned(), self.until_ms.json(version));
        }
        Value::Object(object)
    }
}

impl Sample for DescribedRestore {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            phase: Sample::sample(random, version),
            is_drill: Sample::sample(random, version),
            point: Sample::sample(random, version),
            point_time_ms: Sample::sample(random, version),
            partition_count: Sample::sample(random, version),
            restored_partition_count: Sample::sample(random, version),
            download_bytes: Sample::sample(random, version),
            downloaded_bytes: Sample::sample(random, version),
            reason: Sample::sample(random, version),
            detail: Sample::sample(random, version),
            warning: Sample::sample(random, version),
            held_topic_count: Sample::sample(random, version),
            until_ms: Sample::sample(random, version),
        }
    }
}

impl Json for DescribedRemoteReplica {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("topic".to_owned(), self.topic.json(version));
        object.insert("partition".to_owned(), self.partition.json(version));
        object.insert("isLeader".to_owned(), self.is_leader.json(version));
        object.insert("isTiered".to_owned(), self.is_tiered.json(version));
        object.insert("logStartOffset".to_owned(), self.log_start_offset.json(version));
        object.insert("localStartOffset".to_owned(), self.local_start_offset.json(version));
        object.insert("localBytes".to_owned(), self.local_bytes.json(version));
        object.insert("uploadedEndOffset".to_owned(), self.uploaded_end_offset.json(version));
        object.insert("remoteBytes".to_owned(), self.remote_bytes.json(version));
        object.insert("lagBytes".to_owned(), self.lag_bytes.json(version));
        object.insert("lagMs".to_owned(), self.lag_ms.json(version));
        object.insert("reason".to_owned(), self.reason.json(version));
        object.insert("detail".to_owned(), self.detail.json(version));
        Value::Object(object)
    }
}

impl Sample for DescribedRemoteReplica {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            topic: Sample::sample(random, version),
            partition: Sample::sample(random, version),
            is_leader: Sample::sample(random, version),
            is_tiered: Sample::sample(random, version),
            log_start_offset: Sample::sample(random, version),
            local_start_offset: Sample::sample(random, version),
            local_bytes: Sample::sample(random, version),
            uploaded_end_offset: Sample::sample(random, version),
            remote_bytes: Sample::sample(random, version),
            lag_bytes: Sample::sample(random, version),
            lag_ms: Sample::sample(random, version),
            reason: Sample::sample(random, version),
            detail: Sample::sample(random, version),
        }
    }
}

impl Json for DescribedTopicRestore {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("topic".to_owned(), self.topic.json(version));
        object.insert("topicId".to_owned(), self.topic_id.json(version));
        object.insert("source".to_owned(), self.source.json(version));
        object.insert("sourceId".to_owned(), self.source_id.json(version));
        object.insert("requester".to_owned(), self.requester.json(version));
        object.insert("phase".to_owned(), self.phase.json(version));
        object.insert("point".to_owned(), self.point.json(version));
        object.insert("pointTimeMs".to_owned(), self.point_time_ms.json(version));
        object.insert("untilMs".to_owned(), self.until_ms.json(version));
        object.insert("partitionCount".to_owned(), self.partition_count.json(version));
        object.insert("restoredPartitionCount".to_owned(), self.restored_partition_count.json(version));
        object.insert("totalBytes".to_owned(), self.total_bytes.json(version));
        object.insert("restoredBytes".to_owned(), self.restored_bytes.json(version));
        object.insert("reason".to_owned(), self.reason.json(version));
        object.insert("detail".to_owned(), self.detail.json(version));
        object.insert("warning".to_owned(), self.warning.json(version));
        object.insert("isRetentionHeld".to_owned(), self.is_retention_held.json(version));
        Value::Object(object)
    }
}

impl Sample for DescribedTopicRestore {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            topic: Sample::sample(random, version),
            topic_id: Sample::sample(random, version),
            source: Sample::sample(random, version),
            source_id: Sample::sample(random, version),
            requester: Sample::sample(random, version),
            phase: Sample::sample(random, version),
            point: Sample::sample(random, version),
            point_time_ms: Sample::sample(random, version),
            until_ms: Sample::sample(random, version),
            partition_count: Sample::sample(random, version),
            restored_partition_count: Sample::sample(random, version),
            total_bytes: Sample::sample(random, version),
            restored_bytes: Sample::sample(random, version),
            reason: Sample::sample(random, version),
            detail: Sample::sample(random, version),
            warning: Sample::sample(random, version),
            is_retention_held: Sample::sample(random, version),
        }
    }
}

impl Json for DescribedRetentionHold {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("topic".to_owned(), self.topic.json(version));
        object.insert("topicId".to_owned(), self.topic_id.json(version));
        object.insert("sinceMs".to_owned(), self.since_ms.json(version));
        object.insert("untilMs".to_owned(), self.until_ms.json(version));
        Value::Object(object)
    }
}

impl Sample for DescribedRetentionHold {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            topic: Sample::sample(random, version),
            topic_id: Sample::sample(random, version),
            since_ms: Sample::sample(random, version),
            until_ms: Sample::sample(random, version),
        }
    }
}
