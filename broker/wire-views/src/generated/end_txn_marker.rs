// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::end_txn_marker::*;

impl Json for EndTxnMarker {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("coordinatorEpoch".to_owned(), self.coordinator_epoch.json(version));
        Value::Object(object)
    }
}

impl Sample for EndTxnMarker {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { coordinator_epoch: Sample::sample(random, version) }
    }
}
