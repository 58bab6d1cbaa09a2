//! JSON of the protocol's types.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use model::Uuid;
use serde_json::Value;

use wire::Records;

/// A value as JSON.
pub trait Json {
    /// What Kafka's converters print for this version.
    fn json(&self, version: i16) -> Value;
}

macro_rules! plain {
    ($($plain:ty),*) => {
        $(impl Json for $plain {
            fn json(&self, _version: i16) -> Value {
                Value::from(self.clone())
            }
        })*
    };
}
plain!(bool, i8, i16, u16, i32, i64, f64, String);

impl Json for Uuid {
    fn json(&self, _version: i16) -> Value {
        Value::from(self.to_string())
    }
}

impl Json for Bytes {
    fn json(&self, _version: i16) -> Value {
        // With padding, as Java's JSON library prints bytes.
        Value::from(STANDARD.encode(self))
    }
}

impl Json for Records {
    fn json(&self, version: i16) -> Value {
        self.as_bytes().map_or(Value::Null, |bytes| bytes.json(version))
    }
}

impl<T: Json> Json for Vec<T> {
    fn json(&self, version: i16) -> Value {
        self.iter().map(|element| element.json(version)).collect()
    }
}

impl<T: Json> Json for Option<T> {
    fn json(&self, version: i16) -> Value {
        self.as_ref().map_or(Value::Null, |value| value.json(version))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_are_standard_base64_with_padding() {
        let cases = [("", ""), ("f", "Zg=="), ("fo", "Zm8="), ("foo", "Zm9v"), ("foob", "Zm9vYg==")];
        for (plain, encoded) in cases {
            assert_eq!(Bytes::from(plain).json(0), encoded);
        }
        assert_eq!(Bytes::from_static(&[0xfb, 0xff]).json(0), "+/8=");
    }
}
