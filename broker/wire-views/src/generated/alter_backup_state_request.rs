// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::alter_backup_state_request::*;

impl Json for AlterBackupStateRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("restorePhase".to_owned(), self.restore_phase.json(version));
        object.insert("values".to_owned(), self.values.json(version));
        object.insert("records".to_owned(), self.records.json(version));
        object.insert("topics".to_owned(), self.topics.json(version));
        Value::Object(object)
    }
}

impl Sample for AlterBackupStateRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            restore_phase: Sample::sample(random, version),
            values: Sample::sample(random, version),
            records: Sample::sample(random, version),
            topics: Sample::sample(random, version),
        }
    }
}

impl Json for BackupStateValue {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("key".to_owned(), self.key.json(version));
        object.insert("value".to_owned(), self.value.json(version));
        Value::Object(object)
    }
}

impl Sample for BackupStateValue {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { key: Sample::sample(random, version), value: Sample::sample(random, version) }
    }
}

impl Json for RestoredRecord {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("record".to_owned(), self.record.json(version));
        Value::Object(object)
    }
}

impl Sample for RestoredRecord {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { record: Sample::sample(random, version) }
    }
}

impl Json for RestoredTopic {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("name".to_owned(), self.name.json(version));
        object.insert("topicId".to_owned(), self.topic_id.json(version));
        object.insert("replicationFactor".to_owned(), self.replication_factor.json(version));
        object.insert("firstPartition".to_owned(), self.first_partition.json(version));
        object.insert("leaderEpochs".to_owned(), self.leader_epochs.json(version));
        Value::Object(object)
    }
}

impl Sample for RestoredTopic {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            name: Sample::sample(random, version),
            topic_id: Sample::sample(random, version),
            replication_factor: Sample::sample(random, version),
            first_partition: Sample::sample(random, version),
            leader_epochs: Sample::sample(random, version),
        }
    }
}
