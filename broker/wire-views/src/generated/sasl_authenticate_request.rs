// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::view_code::*;
use wire::sasl_authenticate_request::*;

impl Json for SaslAuthenticateRequest {
    fn json(&self, version: i16) -> Value {
        let mut object = Map::new();
        object.insert("authBytes".to_owned(), self.auth_bytes.json(version));
        Value::Object(object)
    }
}

impl Sample for SaslAuthenticateRequest {
    fn sample(random: &mut Random, version: i16) -> Self {
        Self { auth_bytes: Sample::sample(random, version) }
    }
}
