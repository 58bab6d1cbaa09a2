// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::sasl_handshake_request::*;

impl Json for SaslHandshakeRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("mechanism".to_owned(), self.mechanism.json(version));
        Value::Object(object)
    }
}

impl Sample for SaslHandshakeRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { mechanism: Sample::sample(random, version) }
    }
}
