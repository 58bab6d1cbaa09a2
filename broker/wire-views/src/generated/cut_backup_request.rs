// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::cut_backup_request::*;

impl Json for CutBackupRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("cutId".to_owned(), self.cut_id.json(version));
        object.insert("step".to_owned(), self.step.json(version));
        object.insert("pauseMs".to_owned(), self.pause_ms.json(version));
        Value::Object(object)
    }
}

impl Sample for CutBackupRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            cut_id: Sample::sample(random, version),
            step: Sample::sample(random, version),
            pause_ms: Sample::sample(random, version),
        }
    }
}
