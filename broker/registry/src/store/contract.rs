//! `metadata` and `ruleSet`, with Confluent's fields, types and defaults. Other fields are dropped.
#![allow(missing_docs)] // the names are the API's

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};

use crate::coerce;

/// A JSON value as text. As a tree, it could take a hundred times as much memory.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Json(Arc<RawValue>);

impl Json {
    pub fn from_value(value: &impl Serialize) -> Self {
        Self(to_raw_value(value).expect("the value has only strings as keys").into())
    }

    pub fn text(&self) -> &str {
        self.0.get()
    }

    pub fn is_null(&self) -> bool {
        self.text() == "null"
    }

    /// The value, if it is a `T`.
    pub fn read<T: DeserializeOwned>(&self) -> Option<T> {
        serde_json::from_str(self.text()).ok()
    }

    /// The value as a `T` is written. One that is no `T` stays as it is, so that its record can be served.
    pub(super) fn conformed<T: Serialize + DeserializeOwned>(self) -> Self {
        self.read::<T>().map_or(self, |value| Self::from_value(&value))
    }
}

impl PartialEq for Json {
    fn eq(&self, other: &Self) -> bool {
        self.text() == other.text()
    }
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Metadata {
    #[serde(default, deserialize_with = "coerce::sets", skip_serializing_if = "BTreeMap::is_empty")]
    pub tags: BTreeMap<String, Vec<String>>,
    #[serde(default, deserialize_with = "coerce::texts", skip_serializing_if = "BTreeMap::is_empty")]
    pub properties: BTreeMap<String, String>,
    #[serde(default, deserialize_with = "coerce::set", skip_serializing_if = "Vec::is_empty")]
    pub sensitive: Vec<String>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RuleSet {
    #[serde(default, deserialize_with = "coerce::or_default", skip_serializing_if = "Vec::is_empty")]
    pub migration_rules: Vec<Rule>,
    #[serde(default, deserialize_with = "coerce::or_default", skip_serializing_if = "Vec::is_empty")]
    pub domain_rules: Vec<Rule>,
    #[serde(default, deserialize_with = "coerce::or_default", skip_serializing_if = "Vec::is_empty")]
    pub encoding_rules: Vec<Rule>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enable_at: Option<Environment>,
}

impl RuleSet {
    pub fn rules(&self) -> impl Iterator<Item = &Rule> {
        self.migration_rules.iter().chain(&self.domain_rules).chain(&self.encoding_rules)
    }
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Rule {
    #[serde(deserialize_with = "coerce::text")]
    pub name: String,
    #[serde(default, deserialize_with = "coerce::text_or_empty", skip_serializing_if = "String::is_empty")]
    pub doc: String,
    #[serde(default, deserialize_with = "coerce::or_default")]
    pub kind: RuleKind,
    #[serde(default, deserialize_with = "coerce::or_default")]
    pub mode: RuleMode,
    #[serde(default, deserialize_with = "coerce::text_or_empty", skip_serializing_if = "String::is_empty")]
    pub r#type: String,
    #[serde(default, deserialize_with = "coerce::set", skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    #[serde(default, deserialize_with = "coerce::texts", skip_serializing_if = "BTreeMap::is_empty")]
    pub params: BTreeMap<String, String>,
    #[serde(default, deserialize_with = "coerce::text_or_empty", skip_serializing_if = "String::is_empty")]
    pub expr: String,
    #[serde(default, deserialize_with = "coerce::text_or_empty", skip_serializing_if = "String::is_empty")]
    pub on_success: String,
    #[serde(default, deserialize_with = "coerce::text_or_empty", skip_serializing_if = "String::is_empty")]
    pub on_failure: String,
    #[serde(default, deserialize_with = "coerce::flag")]
    pub disabled: bool,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum RuleKind {
    #[default]
    Transform,
    Condition,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum RuleMode {
    Upgrade,
    Downgrade,
    UpDown,
    Write,
    Read,
    #[default]
    WriteRead,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Environment {
    All,
    Client,
    Gateway,
    Server,
    None,
}
