// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::remove_access_control_entry_record::*;

impl Json for RemoveAccessControlEntryRecord {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("id".to_owned(), self.id.json(version));
        Value::Object(object)
    }
}

impl Sample for RemoveAccessControlEntryRecord {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { id: Sample::sample(random, version) }
    }
}
