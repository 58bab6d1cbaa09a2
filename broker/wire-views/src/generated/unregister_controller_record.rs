// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::unregister_controller_record::*;

impl Json for UnregisterControllerRecord {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("controllerId".to_owned(), self.controller_id.json(version));
        Value::Object(object)
    }
}

impl Sample for UnregisterControllerRecord {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { controller_id: Sample::sample(random, version) }
    }
}
