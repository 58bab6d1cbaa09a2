//! A schema with everything that its id stands for.

use std::sync::OnceLock;

use md5::{Digest as _, Md5};
use schemas::SchemaType;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::VersionKey;
use crate::subject;

/// An MD5 digest. It only finds candidates: contents are compared before they share an id.
pub type Digest = [u8; 16];

/// A schema that another one uses.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Reference {
    /// What the using schema calls it: a type's name, an import path or a URL.
    pub name: String,
    /// Its subject.
    pub subject: String,
    /// Its version.
    pub version: i32,
}

impl Reference {
    /// The version that is meant by a schema in `context`.
    pub fn key(&self, context: &str) -> VersionKey {
        (subject::qualify(context, &self.subject).into(), self.version)
    }
}

/// A schema's text, references, metadata and rules.
#[derive(Debug)]
pub struct Content {
    /// Its language.
    pub kind: SchemaType,
    /// Its text, as the registry that stored it has formatted it.
    pub text: Box<str>,
    /// The schemas that it uses.
    pub references: Vec<Reference>,
    /// `metadata`, which clients interpret.
    pub metadata: Option<Box<Value>>,
    /// `ruleSet`, which clients enforce.
    pub rule_set: Option<Box<Value>>,
    /// The digest of the above. Without rules it is Confluent's.
    pub digest: Digest,
    /// The digest, unless the record has another.
    pub guid: Digest,
    /// The SHA-256 of the canonical and the normalized text, once it has been parsed; `None` if it cannot be.
    pub forms: OnceLock<Option<Box<[[u8; 32]; 2]>>>,
}

impl Content {
    /// A schema with its digest.
    pub fn new(
        kind: SchemaType,
        text: Box<str>,
        references: Vec<Reference>,
        metadata: Option<Value>,
        rule_set: Option<Value>,
    ) -> Self {
        let mut md5 = Md5::new();
        md5.update(text.as_bytes());
        for reference in &references {
            md5.update(&reference.name);
            md5.update(&reference.subject);
            md5.update(reference.version.to_be_bytes());
        }
        if let Some(metadata) = &metadata {
            md5.update([1]);
            ["tags", "properties", "sensitive"]
                .iter()
                .for_each(|field| digest_texts(&metadata[field], &mut md5));
        }
        if let Some(rule_set) = &rule_set {
            md5.update([1]);
            md5.update(significant(rule_set).to_string());
        }
        let digest = md5.finalize().into();
        let (metadata, rule_set) = (metadata.map(Box::new), rule_set.map(Box::new));
        Self { kind, text, references, metadata, rule_set, digest, guid: digest, forms: OnceLock::new() }
    }

    /// Whether both may have the same id.
    pub fn is_same(&self, other: &Content) -> bool {
        self.kind == other.kind
            && self.text == other.text
            && self.references == other.references
            && self.has_contract(other.metadata.as_deref(), other.rule_set.as_deref())
    }

    /// Whether it has this metadata and these rules.
    pub fn has_contract(&self, metadata: Option<&Value>, rule_set: Option<&Value>) -> bool {
        let is_equal = |own: Option<&Value>, other: Option<&Value>| {
            own.map_or(Value::Null, significant) == other.map_or(Value::Null, significant)
        };
        is_equal(self.metadata.as_deref(), metadata) && is_equal(self.rule_set.as_deref(), rule_set)
    }

    /// The GUID as text.
    pub fn guid_text(&self) -> String {
        let hex = format!("{:032x}", u128::from_be_bytes(self.guid));
        [&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-")
    }
}

fn digest_texts(value: &Value, md5: &mut Md5) {
    match value {
        Value::String(text) => md5.update(text),
        Value::Array(items) => items.iter().for_each(|item| digest_texts(item, md5)),
        Value::Object(fields) => fields.iter().for_each(|(name, field)| {
            md5.update(name);
            digest_texts(field, md5);
        }),
        _ => {}
    }
}

/// A value without the fields that clients send or omit as they please: null, false and empty ones.
fn significant(value: &Value) -> Value {
    let is_default = |value: &Value| {
        matches!(value, Value::Null | Value::Bool(false)) || value.as_array().is_some_and(Vec::is_empty)
    };
    match value {
        Value::Array(items) => items.iter().map(significant).collect(),
        Value::Object(fields) => {
            let fields = fields.iter().map(|(name, field)| (name.clone(), significant(field)));
            let fields: serde_json::Map<_, _> = fields.filter(|(_, field)| !is_default(field)).collect();
            if fields.is_empty() { Value::Null } else { fields.into() }
        }
        other => other.clone(),
    }
}
