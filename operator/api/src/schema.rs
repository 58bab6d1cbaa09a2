//! The OpenAPI schemas of the types, used in the CRDs and for local validation.
//!
//! The types themselves ignore unknown fields, so that an operator can read resources written for a newer release.

use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde_json::{Map, Value};

mod check;

pub(crate) use check::{field_path, schema_violations};

/// The structural schema of a type: no references, and one `type` per field.
pub(crate) fn schema_of<T: JsonSchema>() -> Value {
    let settings = SchemaSettings::draft2020_12().with(|settings| {
        settings.meta_schema = None;
        settings.inline_subschemas = true;
    });
    let mut schema = settings.into_generator().into_root_schema_for::<T>().to_value();
    make_structural(&mut schema);
    schema
}

fn make_structural(schema: &mut Value) {
    let Value::Object(fields) = schema else { return };
    fields.remove("title");
    // The API server treats null as an absent field.
    if let Some(Value::Array(types)) = fields.get("type") {
        let one = types.iter().find(|name| *name != "null").cloned();
        fields.extend(one.map(|one| ("type".to_owned(), one)));
    }

    // An optional enum is `anyOf` the enum and null. The field's own description is kept.
    if let Some([Value::Object(inner), null]) =
        fields.get("anyOf").and_then(Value::as_array).map(Vec::as_slice)
        && null["type"] == "null"
    {
        for (key, value) in inner.clone() {
            fields.entry(key).or_insert(value);
        }
        fields.remove("anyOf");
    }

    if let Some(Value::Array(variants)) = fields.remove("oneOf") {
        merge_variants(fields, &variants);
    }

    // Formats such as `uint16` are specific to Rust; `minimum` and `maximum` already express them.
    if fields.get("format").and_then(Value::as_str).is_some_and(|format| !matches!(format, "int32" | "int64"))
    {
        fields.remove("format");
    }
    if fields.get("default").is_some_and(|default| default.is_null() || is_empty(default)) {
        fields.remove("default");
    }
    if let Some(Value::Object(properties)) = fields.get_mut("properties") {
        properties.values_mut().for_each(make_structural);
    }
    for inner in ["items", "additionalProperties"] {
        fields.get_mut(inner).into_iter().for_each(make_structural);
    }
}

fn is_empty(value: &Value) -> bool {
    value.as_array().is_some_and(Vec::is_empty) || value.as_object().is_some_and(Map::is_empty)
}

/// Turns a `oneOf` of documented variants into a plain `enum`, and appends their descriptions to the enum's.
fn merge_variants(fields: &mut Map<String, Value>, variants: &[Value]) {
    let mut description = fields.get("description").and_then(Value::as_str).unwrap_or_default().to_owned();
    let mut values = Vec::new();
    for variant in variants {
        let value = &variant["const"];
        assert!(value.is_string(), "an enum variant must be a string, not {variant}");
        if let (Some(value), Some(text)) = (value.as_str(), variant["description"].as_str()) {
            description.push_str(&format!("\n{value}: {text}"));
        }
        values.push(value.clone());
    }

    fields.insert("type".to_owned(), "string".into());
    fields.insert("enum".to_owned(), values.into());
    fields.insert("description".to_owned(), description.into());
}
