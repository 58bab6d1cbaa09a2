//! A placeholder for objects of features that are not implemented yet.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Serialize;
use serde::de::{Deserialize, Deserializer, IgnoredAny};

/// An object of a feature that is not implemented yet. It accepts any fields, so that the user gets one error from the
/// rule that rejects the field, and none about its contents.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Unbuilt {}

impl<'de> Deserialize<'de> for Unbuilt {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        IgnoredAny::deserialize(deserializer).map(|_| Unbuilt {})
    }
}

impl JsonSchema for Unbuilt {
    fn schema_name() -> Cow<'static, str> {
        "Unbuilt".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": "object", "x-kubernetes-preserve-unknown-fields": true})
    }
}
