// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::access_backup_secret_request::*;

impl Json for AccessBackupSecretRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("name".to_owned(), self.name.json(version));
        object.insert("isWrite".to_owned(), self.is_write.json(version));
        object.insert("ciphertext".to_owned(), self.ciphertext.json(version));
        Value::Object(object)
    }
}

impl Sample for AccessBackupSecretRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self {
            name: Sample::sample(random, version),
            is_write: Sample::sample(random, version),
            ciphertext: Sample::sample(random, version),
        }
    }
}
