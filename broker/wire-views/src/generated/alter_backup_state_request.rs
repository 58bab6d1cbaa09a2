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
        if !self.topic_changes.is_empty() {
            object.insert("topicChanges".to_owned(), self.topic_changes.json(version));
        }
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
            topic_changes: Sample::sample(random, version),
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

impl Json for TopicRestoreChange {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("topicId".to_owned(), self.topic_id.json(version));
        object.insert("phase".to_owned(), self.phase.json(version));
        object.insert("isCancelled".to_owned(), self.is_cancelled.json(version));
        object.insert("values".to_owned(), self.values.json(version));
        object.insert("creation".to_owned(), self.creation.json(version));
        Value::Object(object)
    }
}

impl Sample for TopicRestoreChange {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            topic_id: Sample::sample(random, version),
            phase: Sample::sample(random, version),
            is_cancelled: Sample::sample(random, version),
            values: Sample::sample(random, version),
            creation: Sample::sample(random, version),
        }
    }
}

impl Json for TopicRestoreValue {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("key".to_owned(), self.key.json(version));
        object.insert("value".to_owned(), self.value.json(version));
        Value::Object(object)
    }
}

impl Sample for TopicRestoreValue {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { key: Sample::sample(random, version), value: Sample::sample(random, version) }
    }
}

impl Json for RestoredTopicCreation {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("name".to_owned(), self.name.json(version));
        object.insert("partitionCount".to_owned(), self.partition_count.json(version));
        object.insert("replicationFactor".to_owned(), self.replication_factor.json(version));
        object.insert("leaderEpoch".to_owned(), self.leader_epoch.json(version));
        object.insert("configs".to_owned(), self.configs.json(version));
        Value::Object(object)
    }
}

impl Sample for RestoredTopicCreation {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            name: Sample::sample(random, version),
            partition_count: Sample::sample(random, version),
            replication_factor: Sample::sample(random, version),
            leader_epoch: Sample::sample(random, version),
            configs: Sample::sample(random, version),
        }
    }
}

impl Json for RestoredTopicConfig {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("name".to_owned(), self.name.json(version));
        object.insert("value".to_owned(), self.value.json(version));
        Value::Object(object)
    }
}

impl Sample for RestoredTopicConfig {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { name: Sample::sample(random, version), value: Sample::sample(random, version) }
    }
}
