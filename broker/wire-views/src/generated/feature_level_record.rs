// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::feature_level_record::*;

impl Json for FeatureLevelRecord {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("name".to_owned(), self.name.json(version));
        object.insert("featureLevel".to_owned(), self.feature_level.json(version));
        Value::Object(object)
    }
}

impl Sample for FeatureLevelRecord {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { name: Sample::sample(random, version), feature_level: Sample::sample(random, version) }
    }
}
