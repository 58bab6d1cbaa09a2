// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::restore_topic_response::*;

impl Json for RestoreTopicResponse {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("throttleTimeMs".to_owned(), self.throttle_time_ms.json(version));
        object.insert("errorCode".to_owned(), self.error_code.json(version));
        object.insert("errorMessage".to_owned(), self.error_message.json(version));
        object.insert("reason".to_owned(), self.reason.json(version));
        object.insert("topicId".to_owned(), self.topic_id.json(version));
        object.insert("plan".to_owned(), self.plan.json(version));
        Value::Object(object)
    }
}

impl Sample for RestoreTopicResponse {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            throttle_time_ms: Sample::sample(random, version),
            error_code: Sample::sample(random, version),
            error_message: Sample::sample(random, version),
            reason: Sample::sample(random, version),
            topic_id: Sample::sample(random, version),
            plan: Sample::sample(random, version),
        }
    }
}

impl Json for TopicRestorePlan {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("point".to_owned(), self.point.json(version));
        object.insert("pointTimeMs".to_owned(), self.point_time_ms.json(version));
        object.insert("source".to_owned(), self.source.json(version));
        object.insert("sourceId".to_owned(), self.source_id.json(version));
        object.insert("isTiered".to_owned(), self.is_tiered.json(version));
        object.insert("groups".to_owned(), self.groups.json(version));
        object.insert("warnings".to_owned(), self.warnings.json(version));
        object.insert("partitions".to_owned(), self.partitions.json(version));
        Value::Object(object)
    }
}

impl Sample for TopicRestorePlan {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            point: Sample::sample(random, version),
            point_time_ms: Sample::sample(random, version),
            source: Sample::sample(random, version),
            source_id: Sample::sample(random, version),
            is_tiered: Sample::sample(random, version),
            groups: Sample::sample(random, version),
            warnings: Sample::sample(random, version),
            partitions: Sample::sample(random, version),
        }
    }
}

impl Json for PlannedPartition {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("startOffset".to_owned(), self.start_offset.json(version));
        object.insert("endOffset".to_owned(), self.end_offset.json(version));
        object.insert("sizeBytes".to_owned(), self.size_bytes.json(version));
        object.insert("retainedStartOffset".to_owned(), self.retained_start_offset.json(version));
        object.insert("expiringBytes".to_owned(), self.expiring_bytes.json(version));
        object.insert("damage".to_owned(), self.damage.json(version));
        object.insert("shortfall".to_owned(), self.shortfall.json(version));
        object.insert("abortedTransactions".to_owned(), self.aborted_transactions.json(version));
        Value::Object(object)
    }
}

impl Sample for PlannedPartition {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            start_offset: Sample::sample(random, version),
            end_offset: Sample::sample(random, version),
            size_bytes: Sample::sample(random, version),
            retained_start_offset: Sample::sample(random, version),
            expiring_bytes: Sample::sample(random, version),
            damage: Sample::sample(random, version),
            shortfall: Sample::sample(random, version),
            aborted_transactions: Sample::sample(random, version),
        }
    }
}

impl Json for PlannedAbort {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("producerId".to_owned(), self.producer_id.json(version));
        object.insert("firstOffset".to_owned(), self.first_offset.json(version));
        Value::Object(object)
    }
}

impl Sample for PlannedAbort {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { producer_id: Sample::sample(random, version), first_offset: Sample::sample(random, version) }
    }
}
