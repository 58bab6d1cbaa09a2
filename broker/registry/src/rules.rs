//! What each request returns and changes, as pure functions of the state.

pub mod compatibility;
mod contract;
pub mod delete;
pub mod lookup;
mod matching;
pub mod register;
mod resolve;
pub mod settings;

use schemas::SchemaType;
use serde::Deserialize;
use serde::de::IgnoredAny;

pub use resolve::{REFERENCE_DEPTH_MAX, parse};

use crate::coerce;
use crate::error::{ApiError, Result, code};
use crate::store::{Change, Json, Reference, State, Version};

/// The records to write, and the result once they are written.
pub type Decision<T> = Result<(Vec<Change>, T)>;

/// The body of a request with a schema. Fields that it does not have are ignored, because newer clients send more.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
#[allow(missing_docs)] // the names are the API's
pub struct SchemaRequest {
    #[serde(deserialize_with = "coerce::optional_text")]
    pub schema: Option<String>,
    #[serde(deserialize_with = "coerce::optional_text")]
    pub schema_type: Option<String>,
    pub references: Option<Vec<Reference>>,
    pub metadata: Option<Json>,
    pub rule_set: Option<Json>,
    #[serde(deserialize_with = "coerce::optional_integer")]
    pub id: Option<i32>,
    #[serde(deserialize_with = "coerce::optional_integer")]
    pub version: Option<i32>,
    pub schema_tags_to_add: Option<Vec<IgnoredAny>>,
    pub schema_tags_to_remove: Option<Vec<IgnoredAny>>,
    #[serde(deserialize_with = "coerce::optional_flag")]
    pub propagate_schema_tags: Option<bool>,
}

impl SchemaRequest {
    fn is_protobuf(&self) -> bool {
        self.schema_type.as_deref().and_then(SchemaType::from_name) == Some(SchemaType::Protobuf)
    }

    /// Whether the schema is a Protobuf descriptor in base64, as serializers send it. Source text has other characters.
    pub fn is_descriptor(&self) -> bool {
        let is_base64 = |text: &str| {
            text.trim().bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+/=".contains(&byte))
        };
        self.is_protobuf() && self.schema.as_deref().is_some_and(is_base64)
    }
}

/// A version in a path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VersionId {
    /// `latest` or -1.
    Latest,
    /// A version's number.
    Number(i32),
}

impl VersionId {
    /// Parses a path segment.
    pub fn parse(text: &str) -> Result<Self> {
        match text.trim().parse() {
            Ok(-1) => Ok(Self::Latest),
            Ok(number @ 1..) => Ok(Self::Number(number)),
            _ if text.trim().eq_ignore_ascii_case("latest") => Ok(Self::Latest),
            _ => Err(ApiError::new(
                code::INVALID_VERSION,
                format!(
                    "The specified version '{text}' is not a valid version id. Allowed values are between [1, 2^31-1] and the string \"latest\""
                ),
            )),
        }
    }
}

/// The versions of a subject in ascending order; fails if it has none.
pub fn versions<'a>(state: &'a State, subject: &str, with_deleted: bool) -> Result<Vec<&'a Version>> {
    let versions: Vec<&Version> =
        state.versions(subject).iter().filter(|version| with_deleted || !version.is_deleted).collect();
    if versions.is_empty() { Err(ApiError::subject_not_found(subject)) } else { Ok(versions) }
}

/// One version of a subject.
pub fn version<'a>(
    state: &'a State,
    subject: &str,
    id: VersionId,
    with_deleted: bool,
) -> Result<&'a Version> {
    let is_visible = |version: &&Version| with_deleted || !version.is_deleted;
    let latest = state
        .versions(subject)
        .iter()
        .rfind(is_visible)
        .ok_or_else(|| ApiError::subject_not_found(subject))?;
    match id {
        VersionId::Latest => Ok(latest),
        VersionId::Number(number) => state
            .version(subject, number)
            .filter(is_visible)
            .ok_or_else(|| ApiError::version_not_found(number)),
    }
}
