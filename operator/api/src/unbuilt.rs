//! A placeholder for objects of features that are not implemented yet.

#![expect(deprecated, reason = "this module defines the deprecated type")]

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Serialize;
use serde::de::{Deserialize, Deserializer, IgnoredAny};

/// An object of a feature that is not implemented yet. It accepts any fields, so that the user gets one error from the
/// rule that rejects the field, and none about its contents.
#[deprecated(since = "0.4.0", note = "no resource has a field of this type")]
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
