// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::describe_traffic_response::*;

impl Json for DescribeTrafficResponse {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("throttleTimeMs".to_owned(), self.throttle_time_ms.json(version));
        object.insert("errorCode".to_owned(), self.error_code.json(version));
        object.insert("errorMessage".to_owned(), self.error_message.json(version));
        object.insert("elapsedMs".to_owned(), self.elapsed_ms.json(version));
        object.insert("followerBytesOut".to_owned(), self.follower_bytes_out.json(version));
        object.insert("topics".to_owned(), self.topics.json(version));
        if !self.zone_topics.is_empty() {
            object.insert("zoneTopics".to_owned(), self.zone_topics.json(version));
        }
        if !self.fallbacks.is_empty() {
            object.insert("fallbacks".to_owned(), self.fallbacks.json(version));
        }
        if self.bucket_writes != -1 {
            object.insert("bucketWrites".to_owned(), self.bucket_writes.json(version));
        }
        if self.bucket_reads != 0 {
            object.insert("bucketReads".to_owned(), self.bucket_reads.json(version));
        }
        Value::Object(object)
    }
}

impl Sample for DescribeTrafficResponse {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            throttle_time_ms: Sample::sample(random, version),
            error_code: Sample::sample(random, version),
            error_message: Sample::sample(random, version),
            elapsed_ms: Sample::sample(random, version),
            follower_bytes_out: Sample::sample(random, version),
            topics: Sample::sample(random, version),
            zone_topics: Sample::sample(random, version),
            fallbacks: Sample::sample(random, version),
            bucket_writes: Sample::sample(random, version),
            bucket_reads: Sample::sample(random, version),
        }
    }
}

impl Json for TopicTraffic {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("name".to_owned(), self.name.json(version));
        object.insert("partitions".to_owned(), self.partitions.json(version));
        Value::Object(object)
    }
}

impl Sample for TopicTraffic {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { name: Sample::sample(random, version), partitions: Sample::sample(random, version) }
    }
}

impl Json for PartitionTraffic {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("index".to_owned(), self.index.json(version));
        object.insert("bytesIn".to_owned(), self.bytes_in.json(version));
        object.insert("bytesOut".to_owned(), self.bytes_out.json(version));
        Value::Object(object)
    }
}

impl Sample for PartitionTraffic {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            index: Sample::sample(random, version),
            bytes_in: Sample::sample(random, version),
            bytes_out: Sample::sample(random, version),
        }
    }
}

impl Json for TopicZoneTraffic {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("name".to_owned(), self.name.json(version));
        object.insert("usesBucket".to_owned(), self.uses_bucket.json(version));
        object.insert("bytesIn".to_owned(), self.bytes_in.json(version));
        object.insert("crossZoneBytesIn".to_owned(), self.cross_zone_bytes_in.json(version));
        object.insert("crossZoneBytesOut".to_owned(), self.cross_zone_bytes_out.json(version));
        object.insert("crossZoneReplicatedBytes".to_owned(), self.cross_zone_replicated_bytes.json(version));
        object.insert("unknownZoneBytesIn".to_owned(), self.unknown_zone_bytes_in.json(version));
        object.insert("unknownZoneBytesOut".to_owned(), self.unknown_zone_bytes_out.json(version));
        object.insert("packedBytes".to_owned(), self.packed_bytes.json(version));
        Value::Object(object)
    }
}

impl Sample for TopicZoneTraffic {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            name: Sample::sample(random, version),
            uses_bucket: Sample::sample(random, version),
            bytes_in: Sample::sample(random, version),
            cross_zone_bytes_in: Sample::sample(random, version),
            cross_zone_bytes_out: Sample::sample(random, version),
            cross_zone_replicated_bytes: Sample::sample(random, version),
            unknown_zone_bytes_in: Sample::sample(random, version),
            unknown_zone_bytes_out: Sample::sample(random, version),
            packed_bytes: Sample::sample(random, version),
        }
    }
}

impl Json for TransportFallback {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("cause".to_owned(), self.cause.json(version));
        object.insert("sizeBytes".to_owned(), self.size_bytes.json(version));
        Value::Object(object)
    }
}

impl Sample for TransportFallback {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { cause: Sample::sample(random, version), size_bytes: Sample::sample(random, version) }
    }
}
