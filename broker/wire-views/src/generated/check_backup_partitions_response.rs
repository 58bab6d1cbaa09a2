// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::check_backup_partitions_response::*;

impl Json for CheckBackupPartitionsResponse {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("throttleTimeMs".to_owned(), self.throttle_time_ms.json(version));
        object.insert("errorCode".to_owned(), self.error_code.json(version));
        object.insert("errorMessage".to_owned(), self.error_message.json(version));
        object.insert("partitions".to_owned(), self.partitions.json(version));
        Value::Object(object)
    }
}

impl Sample for CheckBackupPartitionsResponse {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            throttle_time_ms: Sample::sample(random, version),
            error_code: Sample::sample(random, version),
            error_message: Sample::sample(random, version),
            partitions: Sample::sample(random, version),
        }
    }
}

impl Json for CheckedBackupPartition {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("isDone".to_owned(), self.is_done.json(version));
        object.insert("endOffset".to_owned(), self.end_offset.json(version));
        object.insert("sizeBytes".to_owned(), self.size_bytes.json(version));
        object.insert("reason".to_owned(), self.reason.json(version));
        object.insert("detail".to_owned(), self.detail.json(version));
        if self.obstacle != 0 {
            object.insert("obstacle".to_owned(), self.obstacle.json(version));
        }
        if self.start_offset != 0 {
            object.insert("startOffset".to_owned(), self.start_offset.json(version));
        }
        if self.fingerprint != 0 {
            object.insert("fingerprint".to_owned(), self.fingerprint.json(version));
        }
        if self.manifest_id != 0 {
            object.insert("manifestId".to_owned(), self.manifest_id.json(version));
        }
        if self.free_bytes != -1 {
            object.insert("freeBytes".to_owned(), self.free_bytes.json(version));
        }
        if self.oldest_bytes != -1 {
            object.insert("oldestBytes".to_owned(), self.oldest_bytes.json(version));
        }
        if self.oldest_time_ms != -1 {
            object.insert("oldestTimeMs".to_owned(), self.oldest_time_ms.json(version));
        }
        if self.keeps_oldest {
            object.insert("keepsOldest".to_owned(), self.keeps_oldest.json(version));
        }
        if self.awaits_markers {
            object.insert("awaitsMarkers".to_owned(), self.awaits_markers.json(version));
        }
        if self.cleaned_end_offset != 0 {
            object.insert("cleanedEndOffset".to_owned(), self.cleaned_end_offset.json(version));
        }
        Value::Object(object)
    }
}

impl Sample for CheckedBackupPartition {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            is_done: Sample::sample(random, version),
            end_offset: Sample::sample(random, version),
            size_bytes: Sample::sample(random, version),
            reason: Sample::sample(random, version),
            detail: Sample::sample(random, version),
            obstacle: Sample::sample(random, version),
            start_offset: Sample::sample(random, version),
            fingerprint: Sample::sample(random, version),
            manifest_id: Sample::sample(random, version),
            free_bytes: Sample::sample(random, version),
            oldest_bytes: Sample::sample(random, version),
            oldest_time_ms: Sample::sample(random, version),
            keeps_oldest: Sample::sample(random, version),
            awaits_markers: Sample::sample(random, version),
            cleaned_end_offset: Sample::sample(random, version),
        }
    }
}
