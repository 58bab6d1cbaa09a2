// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::describe_remote_storage_request::*;

impl Json for DescribeRemoteStorageRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("topics".to_owned(), self.topics.json(version));
        object.insert("firstTopic".to_owned(), self.first_topic.json(version));
        object.insert("firstPartition".to_owned(), self.first_partition.json(version));
        Value::Object(object)
    }
}

impl Sample for DescribeRemoteStorageRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            topics: Sample::sample(random, version),
            first_topic: Sample::sample(random, version),
            first_partition: Sample::sample(random, version),
        }
    }
}
