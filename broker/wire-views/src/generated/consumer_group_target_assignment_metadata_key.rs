// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::consumer_group_target_assignment_metadata_key::*;

impl Json for ConsumerGroupTargetAssignmentMetadataKey {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("groupId".to_owned(), self.group_id.json(version));
        Value::Object(object)
    }
}

impl Sample for ConsumerGroupTargetAssignmentMetadataKey {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { group_id: Sample::sample(random, version) }
    }
}
