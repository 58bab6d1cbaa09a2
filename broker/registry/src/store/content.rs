//! A schema with everything that its id stands for.

use std::sync::OnceLock;

use schemas::SchemaType;
use serde::{Deserialize, Serialize};

use super::{Digest, Json, VersionKey, digest};
use crate::{coerce, subject};

/// Which registry has stored a schema. Each rewrites a schema in its own way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// This one.
    Ottla,
    /// Release 8ced473, which shortened the names and maps of Protobuf schemas. Its records have no `md5`.
    Shortened,
    /// Karapace.
    Karapace,
    /// Confluent's, or one that is not known.
    Other,
}

/// The SHA-256 of the texts by which a schema is recognized.
#[derive(Debug)]
pub struct Forms {
    /// The canonical text.
    pub canonical: [u8; 32],
    /// The comparable text, without and with normalization.
    pub comparable: [[u8; 32]; 2],
}

/// A schema that another one uses.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Reference {
    /// What the using schema calls it: a type's name, an import path or a URL.
    #[serde(deserialize_with = "coerce::text")]
    pub name: String,
    /// Its subject.
    #[serde(deserialize_with = "coerce::text")]
    pub subject: String,
    /// Its version.
    #[serde(deserialize_with = "coerce::integer")]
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
    pub metadata: Option<Json>,
    /// `ruleSet`, which clients enforce.
    pub rule_set: Option<Json>,
    /// The digest of the above.
    pub digest: Digest,
    /// The digest, unless the record has another.
    pub guid: Digest,
    /// Which registry has stored it.
    pub origin: Origin,
    /// Set once it has been parsed; `None` if it cannot be.
    pub forms: OnceLock<Option<Box<Forms>>>,
}

impl Content {
    /// A schema with its digest.
    pub fn new(
        kind: SchemaType,
        text: Box<str>,
        references: Vec<Reference>,
        metadata: Option<Json>,
        rule_set: Option<Json>,
    ) -> Self {
        let digest = digest::compute(&text, &references, metadata.as_ref(), rule_set.as_ref());
        Self {
            kind,
            text,
            references,
            metadata,
            rule_set,
            digest,
            guid: digest,
            origin: Origin::Ottla,
            forms: OnceLock::new(),
        }
    }

    /// Whether both may have the same id.
    pub fn is_same(&self, other: &Content) -> bool {
        self.kind == other.kind
            && self.text == other.text
            && self.references == other.references
            && self.has_contract(other.metadata.as_ref(), other.rule_set.as_ref())
    }

    /// Whether it has this metadata and these rules.
    pub fn has_contract(&self, metadata: Option<&Json>, rule_set: Option<&Json>) -> bool {
        let is_equal = |own: Option<&Json>, other: Option<&Json>| {
            own.map_or("{}", Json::text) == other.map_or("{}", Json::text)
        };
        is_equal(self.metadata.as_ref(), metadata) && is_equal(self.rule_set.as_ref(), rule_set)
    }

    /// The GUID as text.
    pub fn guid_text(&self) -> String {
        let hex = format!("{:032x}", u128::from_be_bytes(self.guid));
        [&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-")
    }
}
