//! The keys and values of the topic, in Confluent's format.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{Config, Json, Metadata, RuleSet, Scope, State, Version, schema_value};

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

/// When and by which product a record was written.
#[derive(Clone, Copy, Debug, Default)]
pub struct Written {
    /// Milliseconds since 1970.
    pub timestamp: i64,
    /// Whether its batch has the producer id of Ottla's registries.
    pub is_by_ottla: bool,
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

pub(super) fn parse<'a, T: Deserialize<'a>>(value: &'a [u8]) -> Result<T, String> {
    serde_json::from_slice(value).map_err(|error| format!("the value cannot be read: {error}"))
}

fn field<T: serde::de::DeserializeOwned>(value: &[u8], name: &str) -> Result<T, String> {
    serde_json::from_str(parse::<Config>(value)?.get(name).map_or("null", Json::text))
        .map_err(|error| format!("the value's field '{name}' cannot be read: {error}"))
}

/// The id in the value of a schema that cannot be read as a whole.
pub(super) fn id_in(value: &[u8]) -> Option<i32> {
    field(value, "id").ok()
}

impl Entry {
    pub(super) fn decode(key: &Key, value: &[u8], written: Written) -> Result<Entry, String> {
        Ok(match key.clone() {
            Key::Schema(subject, number) => {
                Entry::Version(subject, schema_value::decode(number, value, written)?)
            }
            Key::Config(scope) => {
                let mut config: Config = parse(value)?;
                config.retain(|name, value| name != "subject" && !value.is_null());
                for (name, value) in &mut config {
                    if name.ends_with("Metadata") {
                        *value = value.clone().conformed::<Metadata>();
                    } else if name.ends_with("RuleSet") {
                        *value = value.clone().conformed::<RuleSet>();
                    }
                }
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
            fields.extend(scope.iter().map(|subject| ("subject".to_owned(), Json::from_value(subject))));
            Json::from_value(&fields).text().to_owned()
        };
        let (key, value) = match self.clone() {
            Change::Remove(key) => return (key.encode(), None),
            Change::Version(subject, version) => {
                (Key::Schema(subject.clone(), version.number), schema_value::encode(subject, &version))
            }
            Change::Config(scope, config) => (Key::Config(scope.clone()), with_subject(&scope, config)),
            Change::Mode(scope, mode) => (
                Key::Mode(scope.clone()),
                with_subject(&scope, Config::from_iter([("mode".to_owned(), Json::from_value(&mode))])),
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
