//! The calls for subjects and their schemas.

use std::fmt;

use http_client::Method;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::http::printable;
use crate::{Error, Registry};

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');

/// A version of a subject.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Version {
    /// The highest version that is not deleted.
    #[default]
    Latest,
    /// This version.
    Number(i32),
}

impl fmt::Display for Version {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Latest => formatter.write_str("latest"),
            Self::Number(number) => number.fmt(formatter),
        }
    }
}

impl std::str::FromStr for Version {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.parse() {
            Ok(number @ 1..) => Ok(Self::Number(number)),
            _ if text == "latest" => Ok(Self::Latest),
            _ => Err("a version is a number from 1, or latest"),
        }
    }
}

/// The use of one schema by another.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Reference {
    /// An Avro type name, a `$ref` or the path of an import.
    pub name: String,
    /// The subject of the referenced schema.
    pub subject: String,
    /// Its version.
    pub version: i32,
}

/// A schema as the registry returns it. A lookup by id or GUID has no subject or version.
#[derive(Clone, Debug, Deserialize)]
pub struct StoredSchema {
    /// The subject.
    pub subject: Option<String>,
    /// The version in the subject.
    pub version: Option<i32>,
    /// The id, which a lookup by GUID may lack.
    pub id: Option<i32>,
    /// `AVRO`, `JSON`, `PROTOBUF` or the type of a plugin.
    #[serde(rename = "schemaType", default = "avro")]
    pub schema_type: String,
    /// The schemas that it uses directly.
    #[serde(default)]
    pub references: Vec<Reference>,
    /// The text.
    pub schema: String,
}

impl StoredSchema {
    /// Whether a request for `version` of `subject` names this schema, given that it is its subject's latest.
    pub fn is(&self, subject: &str, version: Version) -> bool {
        self.subject.as_deref() == Some(subject.strip_prefix(":.:").unwrap_or(subject))
            && (version == Version::Latest || self.version.map(Version::Number) == Some(version))
    }
}

fn avro() -> String {
    "AVRO".to_owned()
}

/// A schema to register or check.
#[derive(Clone, Debug)]
pub struct NewSchema {
    /// The language: `AVRO`, `JSON` or `PROTOBUF`.
    pub kind: &'static str,
    /// The text.
    pub text: String,
    /// The schemas that it uses directly.
    pub references: Vec<Reference>,
    /// Whether the registry normalizes it first.
    pub normalize: bool,
}

pub(crate) fn encode(text: &str) -> impl fmt::Display {
    utf8_percent_encode(text, ESCAPED)
}

impl Registry {
    pub(crate) async fn get<T: serde::de::DeserializeOwned>(&self, target: &str) -> Result<T, Error> {
        self.transport.call(Method::GET, target, None).await
    }

    async fn post<T: serde::de::DeserializeOwned>(
        &self,
        path: &str,
        query: &str,
        schema: &NewSchema,
    ) -> Result<T, Error> {
        let body = json!({"schemaType": schema.kind, "schema": schema.text, "references": schema.references});
        self.transport
            .call(Method::POST, &format!("{path}?normalize={}{query}", schema.normalize), Some(body))
            .await
    }

    /// The subjects that start with `prefix`, and with `deleted` also the soft-deleted ones.
    pub async fn subjects(&self, prefix: Option<&str>, deleted: bool) -> Result<Vec<String>, Error> {
        let prefix = prefix.map(|prefix| format!("&subjectPrefix={}", encode(prefix))).unwrap_or_default();
        self.get(&format!("/subjects?deleted={deleted}{prefix}")).await
    }

    /// The versions of a subject, and with `deleted` also the soft-deleted ones.
    pub async fn versions(&self, subject: &str, deleted: bool) -> Result<Vec<i32>, Error> {
        self.get(&format!("/subjects/{}/versions?deleted={deleted}", encode(subject))).await
    }

    /// One version of a subject, which with `deleted` may be soft-deleted.
    pub async fn version(
        &self,
        subject: &str,
        version: Version,
        deleted: bool,
    ) -> Result<StoredSchema, Error> {
        self.get(&format!("/subjects/{}/versions/{version}?deleted={deleted}", encode(subject))).await
    }

    /// The version of a subject that has this schema, if there is one.
    pub async fn lookup(&self, subject: &str, schema: &NewSchema) -> Result<Option<StoredSchema>, Error> {
        match self.post(&format!("/subjects/{}", encode(subject)), "", schema).await {
            Err(error) if error.is_not_found() => Ok(None),
            found => found.map(Some),
        }
    }

    /// Registers a schema, unless the subject has it, and returns its version.
    pub async fn register(&self, subject: &str, schema: &NewSchema) -> Result<StoredSchema, Error> {
        let path = format!("/subjects/{}", encode(subject));
        let response: Value = self.post(&format!("{path}/versions"), "", schema).await?;
        match serde_json::from_value::<StoredSchema>(response) {
            Ok(stored) if stored.version.is_some() => {
                Ok(StoredSchema { subject: Some(subject.to_owned()), ..stored })
            }
            // Some registries respond with the id alone.
            _ => self.post(&path, "", schema).await,
        }
    }

    /// Why a schema is incompatible with one version or, for `None`, with those that the subject's
    /// compatibility level covers. Empty if it is compatible.
    pub async fn incompatibilities(
        &self,
        subject: &str,
        version: Option<Version>,
        schema: &NewSchema,
    ) -> Result<Vec<String>, Error> {
        #[derive(Deserialize)]
        struct Verdict {
            is_compatible: bool,
            #[serde(default)]
            messages: Vec<String>,
        }

        let version = version.map(|version| format!("/{version}")).unwrap_or_default();
        let path = format!("/compatibility/subjects/{}/versions{version}", encode(subject));
        Ok(match self.post(&path, "&verbose=true", schema).await? {
            Verdict { is_compatible: true, .. } => Vec::new(),
            Verdict { messages, .. } if messages.is_empty() => {
                vec!["the registry gives no reason".to_owned()]
            }
            // A verbose check reports an invalid schema as an incompatible one.
            Verdict { messages, .. }
                if ["Invalid schema", "Empty schema"].iter().any(|start| messages[0].starts_with(start)) =>
            {
                return Err(Error::Refused { status: 422, code: 42201, message: printable(&messages[0]) });
            }
            Verdict { messages, .. } => messages.iter().map(|message| printable(message)).collect(),
        })
    }

    /// Deletes one version, or the whole subject, and returns the deleted versions. Only what is
    /// soft-deleted can be deleted permanently.
    pub async fn delete(
        &self,
        subject: &str,
        version: Option<Version>,
        permanent: bool,
    ) -> Result<Vec<i32>, Error> {
        let path = format!("/subjects/{}", encode(subject));
        let Some(version) = version else {
            return self.transport.call(Method::DELETE, &format!("{path}?permanent={permanent}"), None).await;
        };
        Ok(vec![
            self.transport
                .call(Method::DELETE, &format!("{path}/versions/{version}?permanent={permanent}"), None)
                .await?,
        ])
    }
}
