// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::cut_backup_response::*;

impl Json for CutBackupResponse {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("throttleTimeMs".to_owned(), self.throttle_time_ms.json(version));
        object.insert("errorCode".to_owned(), self.error_code.json(version));
        object.insert("errorMessage".to_owned(), self.error_message.json(version));
        object.insert("partitions".to_owned(), self.partitions.json(version));
        Value::Object(object)
    }
}

impl Sample for CutBackupResponse {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            throttle_time_ms: Sample::sample(random, version),
            error_code: Sample::sample(random, version),
            error_message: Sample::sample(random, version),
            partitions: Sample::sample(random, version),
        }
    }
}

impl Json for CutPartition {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("topicId".to_owned(), self.topic_id.json(version));
        object.insert("partition".to_owned(), self.partition.json(version));
        object.insert("leaderEpoch".to_owned(), self.leader_epoch.json(version));
        object.insert("startOffset".to_owned(), self.start_offset.json(version));
        object.insert("stableOffset".to_owned(), self.stable_offset.json(version));
        object.insert("endOffset".to_owned(), self.end_offset.json(version));
        object.insert("isMirrored".to_owned(), self.is_mirrored.json(version));
        Value::Object(object)
    }
}

impl Sample for CutPartition {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            topic_id: Sample::sample(random, version),
            partition: Sample::sample(random, version),
            leader_epoch: Sample::sample(random, version),
            start_offset: Sample::sample(random, version),
            stable_offset: Sample::sample(random, version),
            end_offset: Sample::sample(random, version),
            is_mirrored: Sample::sample(random, version),
        }
    }
}
