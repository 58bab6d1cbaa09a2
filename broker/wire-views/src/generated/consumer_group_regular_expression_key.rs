// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::consumer_group_regular_expression_key::*;

impl Json for ConsumerGroupRegularExpressionKey {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("groupId".to_owned(), self.group_id.json(version));
        object.insert("regularExpression".to_owned(), self.regular_expression.json(version));
        Value::Object(object)
    }
}

impl Sample for ConsumerGroupRegularExpressionKey {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            group_id: Sample::sample(random, version),
            regular_expression: Sample::sample(random, version),
        }
    }
}
