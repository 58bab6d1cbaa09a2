// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::list_recovery_points_response::*;

impl Json for ListRecoveryPointsResponse {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("throttleTimeMs".to_owned(), self.throttle_time_ms.json(version));
        object.insert("errorCode".to_owned(), self.error_code.json(version));
        object.insert("errorMessage".to_owned(), self.error_message.json(version));
        object.insert("hasMore".to_owned(), self.has_more.json(version));
        object.insert("points".to_owned(), self.points.json(version));
        Value::Object(object)
    }
}

impl Sample for ListRecoveryPointsResponse {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            throttle_time_ms: Sample::sample(random, version),
            error_code: Sample::sample(random, version),
            error_message: Sample::sample(random, version),
            has_more: Sample::sample(random, version),
            points: Sample::sample(random, version),
        }
    }
}

impl Json for DescribedPoint {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("name".to_owned(), self.name.json(version));
        object.insert("damage".to_owned(), self.damage.json(version));
        object.insert("timeMs".to_owned(), self.time_ms.json(version));
        object.insert("generation".to_owned(), self.generation.json(version));
        object.insert("topicCount".to_owned(), self.topic_count.json(version));
        object.insert("partitionCount".to_owned(), self.partition_count.json(version));
        object.insert("groupCount".to_owned(), self.group_count.json(version));
        object.insert("lackingPartitionCount".to_owned(), self.lacking_partition_count.json(version));
        object.insert("isImmutable".to_owned(), self.is_immutable.json(version));
        object.insert("pins".to_owned(), self.pins.json(version));
        if self.is_consistent {
            object.insert("isConsistent".to_owned(), self.is_consistent.json(version));
        }
        if !self.inconsistency.is_empty() {
            object.insert("inconsistency".to_owned(), self.inconsistency.json(version));
        }
        Value::Object(object)
    }
}

impl Sample for DescribedPoint {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            name: Sample::sample(random, version),
            damage: Sample::sample(random, version),
            time_ms: Sample::sample(random, version),
            generation: Sample::sample(random, version),
            topic_count: Sample::sample(random, version),
            partition_count: Sample::sample(random, version),
            group_count: Sample::sample(random, version),
            lacking_partition_count: Sample::sample(random, version),
            is_immutable: Sample::sample(random, version),
            pins: Sample::sample(random, version),
            is_consistent: Sample::sample(random, version),
            inconsistency: Sample::sample(random, version),
        }
    }
}
