// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::alter_mirror_topics_request::*;

impl Json for AlterMirrorTopicsRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("timeoutMs".to_owned(), self.timeout_ms.json(version));
        object.insert("topics".to_owned(), self.topics.json(version));
        Value::Object(object)
    }
}

impl Sample for AlterMirrorTopicsRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { timeout_ms: Sample::sample(random, version), topics: Sample::sample(random, version) }
    }
}

impl Json for AlterMirrorTopic {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("name".to_owned(), self.name.json(version));
        object.insert("topicId".to_owned(), self.topic_id.json(version));
        object.insert("expectedLink".to_owned(), self.expected_link.json(version));
        object.insert("expectedInfo".to_owned(), self.expected_info.json(version));
        object.insert("link".to_owned(), self.link.json(version));
        object.insert("info".to_owned(), self.info.json(version));
        object.insert("partitionCount".to_owned(), self.partition_count.json(version));
        if version == 1 {
            object.insert("cuts".to_owned(), self.cuts.json(version));
        }
        Value::Object(object)
    }
}

impl Sample for AlterMirrorTopic {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            name: Sample::sample(random, version),
            topic_id: Sample::sample(random, version),
            expected_link: Sample::sample(random, version),
            expected_info: Sample::sample(random, version),
            link: Sample::sample(random, version),
            info: Sample::sample(random, version),
            partition_count: Sample::sample(random, version),
            cuts: if version == 1 { Sample::sample(random, version) } else { None },
        }
    }
}

impl Json for AlterMirrorTopicCut {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("index".to_owned(), self.index.json(version));
        object.insert("offset".to_owned(), self.offset.json(version));
        Value::Object(object)
    }
}

impl Sample for AlterMirrorTopicCut {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { index: Sample::sample(random, version), offset: Sample::sample(random, version) }
    }
}
