// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::load_pack_request::*;

impl Json for LoadPackRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("leaderId".to_owned(), self.leader_id.json(version));
        object.insert("hour".to_owned(), self.hour.json(version));
        object.insert("packId".to_owned(), self.pack_id.json(version));
        object.insert("batches".to_owned(), self.batches.json(version));
        Value::Object(object)
    }
}

impl Sample for LoadPackRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            leader_id: Sample::sample(random, version),
            hour: Sample::sample(random, version),
            pack_id: Sample::sample(random, version),
            batches: Sample::sample(random, version),
        }
    }
}

impl Json for PackedBatch {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("position".to_owned(), self.position.json(version));
        object.insert("sizeBytes".to_owned(), self.size_bytes.json(version));
        Value::Object(object)
    }
}

impl Sample for PackedBatch {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { position: Sample::sample(random, version), size_bytes: Sample::sample(random, version) }
    }
}
