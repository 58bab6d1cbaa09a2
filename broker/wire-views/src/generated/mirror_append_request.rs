// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::mirror_append_request::*;

impl Json for MirrorAppendRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("link".to_owned(), self.link.json(version));
        object.insert("timeoutMs".to_owned(), self.timeout_ms.json(version));
        object.insert("topics".to_owned(), self.topics.json(version));
        Value::Object(object)
    }
}

impl Sample for MirrorAppendRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            link: Sample::sample(random, version),
            timeout_ms: Sample::sample(random, version),
            topics: Sample::sample(random, version),
        }
    }
}

impl Json for MirrorAppendTopic {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("name".to_owned(), self.name.json(version));
        object.insert("topicId".to_owned(), self.topic_id.json(version));
        object.insert("partitions".to_owned(), self.partitions.json(version));
        Value::Object(object)
    }
}

impl Sample for MirrorAppendTopic {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            name: Sample::sample(random, version),
            topic_id: Sample::sample(random, version),
            partitions: Sample::sample(random, version),
        }
    }
}

impl Json for MirrorAppendPartition {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("index".to_owned(), self.index.json(version));
        object.insert("expectedEndOffset".to_owned(), self.expected_end_offset.json(version));
        object.insert("logStartOffset".to_owned(), self.log_start_offset.json(version));
        object.insert("records".to_owned(), self.records.json(version));
        Value::Object(object)
    }
}

impl Sample for MirrorAppendPartition {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            index: Sample::sample(random, version),
            expected_end_offset: Sample::sample(random, version),
            log_start_offset: Sample::sample(random, version),
            records: Sample::sample(random, version),
        }
    }
}
