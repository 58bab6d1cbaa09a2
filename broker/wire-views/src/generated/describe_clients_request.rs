// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::describe_clients_request::*;

impl Json for DescribeClientsRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("topics".to_owned(), self.topics.json(version));
        object.insert("principal".to_owned(), self.principal.json(version));
        object.insert("afterConnectionId".to_owned(), self.after_connection_id.json(version));
        object.insert("limit".to_owned(), self.limit.json(version));
        Value::Object(object)
    }
}

impl Sample for DescribeClientsRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            topics: Sample::sample(random, version),
            principal: Sample::sample(random, version),
            after_connection_id: Sample::sample(random, version),
            limit: Sample::sample(random, version),
        }
    }
}
