// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::check_backup_partitions_request::*;

impl Json for CheckBackupPartitionsRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("isRestore".to_owned(), self.is_restore.json(version));
        object.insert("partitions".to_owned(), self.partitions.json(version));
        if !self.point.is_empty() {
            object.insert("point".to_owned(), self.point.json(version));
        }
        if self.measures_oldest {
            object.insert("measuresOldest".to_owned(), self.measures_oldest.json(version));
        }
        if self.erased_time_ms != -1 {
            object.insert("erasedTimeMs".to_owned(), self.erased_time_ms.json(version));
        }
        Value::Object(object)
    }
}

impl Sample for CheckBackupPartitionsRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            is_restore: Sample::sample(random, version),
            partitions: Sample::sample(random, version),
            point: Sample::sample(random, version),
            measures_oldest: Sample::sample(random, version),
            erased_time_ms: Sample::sample(random, version),
        }
    }
}

impl Json for BackupPartition {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("topicId".to_owned(), self.topic_id.json(version));
        object.insert("partition".to_owned(), self.partition.json(version));
        object.insert("leaderEpoch".to_owned(), self.leader_epoch.json(version));
        object.insert("endOffset".to_owned(), self.end_offset.json(version));
        if self.known_fingerprint != 0 {
            object.insert("knownFingerprint".to_owned(), self.known_fingerprint.json(version));
        }
        if self.damaged_offset != -1 {
            object.insert("damagedOffset".to_owned(), self.damaged_offset.json(version));
        }
        if self.awaits_markers {
            object.insert("awaitsMarkers".to_owned(), self.awaits_markers.json(version));
        }
        Value::Object(object)
    }
}

impl Sample for BackupPartition {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            topic_id: Sample::sample(random, version),
            partition: Sample::sample(random, version),
            leader_epoch: Sample::sample(random, version),
            end_offset: Sample::sample(random, version),
            known_fingerprint: Sample::sample(random, version),
            damaged_offset: Sample::sample(random, version),
            awaits_markers: Sample::sample(random, version),
        }
    }
}
