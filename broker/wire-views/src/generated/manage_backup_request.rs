// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::manage_backup_request::*;

impl Json for ManageBackupRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("action".to_owned(), self.action.json(version));
        object.insert("point".to_owned(), self.point.json(version));
        object.insert("pin".to_owned(), self.pin.json(version));
        object.insert("topics".to_owned(), self.topics.json(version));
        Value::Object(object)
    }
}

impl Sample for ManageBackupRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            action: Sample::sample(random, version),
            point: Sample::sample(random, version),
            pin: Sample::sample(random, version),
            topics: Sample::sample(random, version),
        }
    }
}
