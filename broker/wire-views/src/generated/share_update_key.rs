// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::share_update_key::*;

impl Json for ShareUpdateKey {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("groupId".to_owned(), self.group_id.json(version));
        object.insert("topicId".to_owned(), self.topic_id.json(version));
        object.insert("partition".to_owned(), self.partition.json(version));
        Value::Object(object)
    }
}

impl Sample for ShareUpdateKey {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            group_id: Sample::sample(random, version),
            topic_id: Sample::sample(random, version),
            partition: Sample::sample(random, version),
        }
    }
}
