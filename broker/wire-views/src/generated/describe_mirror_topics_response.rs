// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::describe_mirror_topics_response::*;

impl Json for DescribeMirrorTopicsResponse {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("throttleTimeMs".to_owned(), self.throttle_time_ms.json(version));
        object.insert("errorCode".to_owned(), self.error_code.json(version));
        object.insert("errorMessage".to_owned(), self.error_message.json(version));
        object.insert("topics".to_owned(), self.topics.json(version));
        Value::Object(object)
    }
}

impl Sample for DescribeMirrorTopicsResponse {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            throttle_time_ms: Sample::sample(random, version),
            error_code: Sample::sample(random, version),
            error_message: Sample::sample(random, version),
            topics: Sample::sample(random, version),
        }
    }
}

impl Json for DescribedMirrorTopic {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("name".to_owned(), self.name.json(version));
        object.insert("topicId".to_owned(), self.topic_id.json(version));
        object.insert("link".to_owned(), self.link.json(version));
        object.insert("info".to_owned(), self.info.json(version));
        Value::Object(object)
    }
}

impl Sample for DescribedMirrorTopic {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            name: Sample::sample(random, version),
            topic_id: Sample::sample(random, version),
            link: Sample::sample(random, version),
            info: Sample::sample(random, version),
        }
    }
}
