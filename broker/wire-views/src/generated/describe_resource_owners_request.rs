// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::describe_resource_owners_request::*;

impl Json for DescribeResourceOwnersRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("prefix".to_owned(), self.prefix.json(version));
        object.insert("after".to_owned(), self.after.json(version));
        Value::Object(object)
    }
}

impl Sample for DescribeResourceOwnersRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { prefix: Sample::sample(random, version), after: Sample::sample(random, version) }
    }
}
