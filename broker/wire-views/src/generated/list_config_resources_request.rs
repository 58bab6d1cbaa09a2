// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::list_config_resources_request::*;

impl Json for ListConfigResourcesRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        if version == 1 {
            object.insert("resourceTypes".to_owned(), self.resource_types.json(version));
        }
        Value::Object(object)
    }
}

impl Sample for ListConfigResourcesRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { resource_types: if version == 1 { Sample::sample(random, version) } else { Vec::new() } }
    }
}
