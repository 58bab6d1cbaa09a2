// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::restore_topic_request::*;

impl Json for RestoreTopicRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("topic".to_owned(), self.topic.json(version));
        object.insert("source".to_owned(), self.source.json(version));
        object.insert("sourceId".to_owned(), self.source_id.json(version));
        object.insert("point".to_owned(), self.point.json(version));
        object.insert("until".to_owned(), self.until.json(version));
        object.insert("isExact".to_owned(), self.is_exact.json(version));
        object.insert("groups".to_owned(), self.groups.json(version));
        object.insert("hasAllGroups".to_owned(), self.has_all_groups.json(version));
        object.insert("replicationFactor".to_owned(), self.replication_factor.json(version));
        object.insert("configs".to_owned(), self.configs.json(version));
        object.insert("requester".to_owned(), self.requester.json(version));
        object.insert("refusesSuperseded".to_owned(), self.refuses_superseded.json(version));
        object.insert("supersededId".to_owned(), self.superseded_id.json(version));
        object.insert("validateOnly".to_owned(), self.validate_only.json(version));
        Value::Object(object)
    }
}

impl Sample for RestoreTopicRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            topic: Sample::sample(random, version),
            source: Sample::sample(random, version),
            source_id: Sample::sample(random, version),
            point: Sample::sample(random, version),
            until: Sample::sample(random, version),
            is_exact: Sample::sample(random, version),
            groups: Sample::sample(random, version),
            has_all_groups: Sample::sample(random, version),
            replication_factor: Sample::sample(random, version),
            configs: Sample::sample(random, version),
            requester: Sample::sample(random, version),
            refuses_superseded: Sample::sample(random, version),
            superseded_id: Sample::sample(random, version),
            validate_only: Sample::sample(random, version),
        }
    }
}

impl Json for RestoredConfig {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("name".to_owned(), self.name.json(version));
        object.insert("value".to_owned(), self.value.json(version));
        Value::Object(object)
    }
}

impl Sample for RestoredConfig {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { name: Sample::sample(random, version), value: Sample::sample(random, version) }
    }
}
