// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::share_group_state_partition_metadata_key::*;

impl Json for ShareGroupStatePartitionMetadataKey {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("groupId".to_owned(), self.group_id.json(version));
        Value::Object(object)
    }
}

impl Sample for ShareGroupStatePartitionMetadataKey {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { group_id: Sample::sample(random, version) }
    }
}
