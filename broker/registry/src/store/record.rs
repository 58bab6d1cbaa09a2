//! The keys and values of the topic, in Confluent's format.

use std::collections::BTreeMap;
use std::sync::Arc;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use schemas::SchemaType;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{Config, Content, Reference, Scope, State, Version};

/// Which changes a scope accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Mode {
    /// All, except schemas with given ids.
    #[serde(rename = "READWRITE")]
    ReadWrite,
    /// None.
    #[serde(rename = "READONLY")]
    ReadOnly,
    /// None, whatever the modes of its subjects are.
    #[serde(rename = "READONLY_OVERRIDE")]
    ReadOnlyOverride,
    /// Schemas with given ids, without a check of their compatibility.
    #[serde(rename = "IMPORT", alias = "FORWARD")]
    Import,
}

/// What a record is about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Key {
    /// A version of a subject.
    Schema(String, i32),
    /// A config.
    Config(Scope),
    /// A mode.
    Mode(Scope),
    /// The soft deletion of a subject.
    DeleteSubject(String),
    /// The removal of soft-deleted versions.
    ClearSubject(Scope),
    /// The existence of a context.
    Context(String),
    /// Nothing, for other registries. Ottla keeps the highest ids in its value.
    Noop,
}

impl Key {
    pub(super) fn decode(bytes: &[u8]) -> Result<Key, String> {
        #[derive(Deserialize)]
        struct Fields {
            keytype: String,
            subject: Option<String>,
            version: Option<i32>,
            context: Option<String>,
        }
        let fields: Fields =
            serde_json::from_slice(bytes).map_err(|error| format!("the key is not a registry's: {error}"))?;
        let Fields { keytype, subject, version, context } = fields;
        let key = match keytype.as_str() {
            "SCHEMA" => subject.zip(version).map(|(subject, version)| Key::Schema(subject, version)),
            "CONFIG" => Some(Key::Config(subject)),
            "MODE" => Some(Key::Mode(subject)),
            "DELETE_SUBJECT" => subject.map(Key::DeleteSubject),
            "CLEAR_SUBJECT" => Some(Key::ClearSubject(subject)),
            "CONTEXT" => context.map(Key::Context),
            "NOOP" => Some(Key::Noop),
            _ => {
                return Err(format!(
                    "the key type '{}' is unknown",
                    &keytype[..keytype.floor_char_boundary(50)]
                ));
            }
        };
        key.ok_or_else(|| format!("the key of type {keytype} is incomplete"))
    }

    /// The bytes, with the fields in Confluent's order.
    pub(super) fn encode(&self) -> Bytes {
        let of =
            |kind: &str, subject: Value| format!(r#"{{"keytype":"{kind}","subject":{subject},"magic":0}}"#);
        Bytes::from(match self {
            Key::Schema(subject, version) => format!(
                r#"{{"keytype":"SCHEMA","subject":{},"version":{version},"magic":1}}"#,
                json!(subject)
            ),
            Key::Config(scope) => of("CONFIG", json!(scope)),
            Key::Mode(scope) => of("MODE", json!(scope)),
            Key::DeleteSubject(subject) => of("DELETE_SUBJECT", json!(subject)),
            Key::ClearSubject(scope) => of("CLEAR_SUBJECT", json!(scope)),
            Key::Context(context) => format!(
                r#"{{"keytype":"CONTEXT","tenant":"default","context":{},"magic":0}}"#,
                json!(context)
            ),
            Key::Noop => r#"{"keytype":"NOOP","magic":0}"#.to_owned(),
        })
    }
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct SchemaValue {
    #[serde(skip_deserializing)]
    subject: String,
    #[serde(skip_deserializing)]
    version: i32,
    id: i32,
    #[serde(skip_serializing_if = "Option::is_none")]
    md5: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    schema_type: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    references: Option<Vec<Reference>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    metadata: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rule_set: Option<Value>,
    schema: Box<str>,
    #[serde(default)]
    deleted: Option<bool>,
}

/// What a record with a value says.
pub(super) enum Entry {
    Version(String, Version),
    Config(Scope, Config),
    Mode(Scope, Mode),
    /// Soft-deletes the versions up to this one.
    DeleteSubject(String, i32),
    ClearDeleted(Scope),
    MaxIds(BTreeMap<String, i32>),
}

fn parse<'a, T: Deserialize<'a>>(value: &'a [u8]) -> Result<T, String> {
    serde_json::from_slice(value).map_err(|error| format!("the value cannot be read: {error}"))
}

fn field<T: serde::de::DeserializeOwned>(value: &[u8], name: &str) -> Result<T, String> {
    T::deserialize(&parse::<Value>(value)?[name])
        .map_err(|error| format!("the value's field '{name}' cannot be read: {error}"))
}

/// The id in the value of a schema that cannot be read as a whole.
pub(super) fn id_in(value: &[u8]) -> Option<i32> {
    field(value, "id").ok()
}

impl Entry {
    pub(super) fn decode(key: &Key, value: &[u8]) -> Result<Entry, String> {
        Ok(match key.clone() {
            Key::Schema(subject, number) => {
                let value: SchemaValue = parse(value)?;
                let kind = value.schema_type.as_deref().map_or(Some(SchemaType::Avro), SchemaType::from_name);
                let kind = kind.ok_or("the schema type is not AVRO, JSON or PROTOBUF")?;
                let mut content = Content::new(
                    kind,
                    value.schema,
                    value.references.unwrap_or_default(),
                    value.metadata,
                    value.rule_set,
                );
                let guid = value.md5.and_then(|text| BASE64_STANDARD.decode(text).ok()?.try_into().ok());
                content.guid = guid.unwrap_or(content.digest);
                let is_deleted = value.deleted.unwrap_or(false);
                Entry::Version(
                    subject,
                    Version { number, id: value.id, is_deleted, content: Arc::new(content) },
                )
            }
            Key::Config(scope) => {
                let mut config: Config = parse(value)?;
                config.retain(|name, value| name != "subject" && !value.is_null());
                Entry::Config(scope, config)
            }
            Key::Mode(scope) => Entry::Mode(scope, field(value, "mode")?),
            Key::DeleteSubject(subject) => Entry::DeleteSubject(subject, field(value, "version")?),
            Key::ClearSubject(scope) => Entry::ClearDeleted(scope),
            Key::Context(context) => Entry::MaxIds([(context, 0)].into()),
            Key::Noop => Entry::MaxIds(field(value, "maxIds").unwrap_or_default()),
        })
    }
}

/// A change to write.
#[derive(Clone, Debug)]
pub enum Change {
    /// Stores a version of a subject.
    Version(String, Version),
    /// Sets a config.
    Config(Scope, Config),
    /// Sets a mode.
    Mode(Scope, Mode),
    /// Soft-deletes the versions of a subject up to this one.
    DeleteSubject(String, i32),
    /// Announces a context.
    Context(String),
    /// Records the highest ids, which would otherwise be forgotten once their schemas are compacted away.
    MaxIds,
    /// Removes what the key holds.
    Remove(Key),
}

impl Change {
    pub(super) fn encode(&self, state: &State) -> (Bytes, Option<Bytes>) {
        let with_subject = |scope: &Scope, mut fields: Config| {
            fields.extend(scope.iter().map(|subject| ("subject".to_owned(), json!(subject))));
            Value::Object(fields).to_string()
        };
        let (key, value) = match self.clone() {
            Change::Remove(key) => return (key.encode(), None),
            Change::Version(subject, version) => {
                (Key::Schema(subject.clone(), version.number), encode_version(subject, &version))
            }
            Change::Config(scope, config) => (Key::Config(scope.clone()), with_subject(&scope, config)),
            Change::Mode(scope, mode) => (
                Key::Mode(scope.clone()),
                with_subject(&scope, Config::from_iter([("mode".to_owned(), json!(mode))])),
            ),
            Change::DeleteSubject(subject, last) => (
                Key::DeleteSubject(subject.clone()),
                json!({"subject": subject, "version": last}).to_string(),
            ),
            Change::Context(context) => {
                (Key::Context(context.clone()), json!({"tenant": "default", "context": context}).to_string())
            }
            Change::MaxIds => {
                (Key::Noop, json!({"maxIds": state.max_ids().collect::<BTreeMap<_, _>>()}).to_string())
            }
        };
        (key.encode(), Some(value.into()))
    }
}

fn encode_version(subject: String, version: &Version) -> String {
    let content = &version.content;
    // Another registry would compute another GUID for a schema with rules.
    let has_own_guid = content.rule_set.is_some() || content.guid != content.digest;
    let value = SchemaValue {
        subject,
        version: version.number,
        id: version.id,
        md5: has_own_guid.then(|| BASE64_STANDARD.encode(content.guid)),
        schema_type: (content.kind != SchemaType::Avro).then(|| content.kind.name().to_owned()),
        references: Some(content.references.clone()).filter(|references| !references.is_empty()),
        metadata: content.metadata.as_deref().cloned(),
        rule_set: content.rule_set.as_deref().cloned(),
        schema: content.text.clone(),
        deleted: Some(version.is_deleted),
    };
    serde_json::to_string(&value).expect("the value has only strings as keys")
}
