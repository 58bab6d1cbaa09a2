// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::list_recovery_points_request::*;

impl Json for ListRecoveryPointsRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("before".to_owned(), self.before.json(version));
        object.insert("limit".to_owned(), self.limit.json(version));
        Value::Object(object)
    }
}

impl Sample for ListRecoveryPointsRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { before: Sample::sample(random, version), limit: Sample::sample(random, version) }
    }
}
