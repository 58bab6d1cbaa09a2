// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::describe_access_response::*;

impl Json for DescribeAccessResponse {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("throttleTimeMs".to_owned(), self.throttle_time_ms.json(version));
        object.insert("errorCode".to_owned(), self.error_code.json(version));
        object.insert("errorMessage".to_owned(), self.error_message.json(version));
        object.insert("principal".to_owned(), self.principal.json(version));
        if version == 1 {
            object.insert("groups".to_owned(), self.groups.json(version));
        }
        if version == 1 {
            object.insert("hasUnknownKey".to_owned(), self.has_unknown_key.json(version));
        }
        object.insert("lifetimeMs".to_owned(), self.lifetime_ms.json(version));
        object.insert("topicOperations".to_owned(), self.topic_operations.json(version));
        Value::Object(object)
    }
}

impl Sample for DescribeAccessResponse {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            throttle_time_ms: Sample::sample(random, version),
            error_code: Sample::sample(random, version),
            error_message: Sample::sample(random, version),
            principal: Sample::sample(random, version),
            groups: if version == 1 { Sample::sample(random, version) } else { Vec::new() },
            has_unknown_key: if version == 1 { Sample::sample(random, version) } else { false },
            lifetime_ms: Sample::sample(random, version),
            topic_operations: Sample::sample(random, version),
        }
    }
}
