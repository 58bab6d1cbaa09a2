// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::fence_broker_record::*;

impl Json for FenceBrokerRecord {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("id".to_owned(), self.id.json(version));
        object.insert("epoch".to_owned(), self.epoch.json(version));
        Value::Object(object)
    }
}

impl Sample for FenceBrokerRecord {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { id: Sample::sample(random, version), epoch: Sample::sample(random, version) }
    }
}
