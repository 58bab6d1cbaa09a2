//! What users add to the Kubernetes objects that the operator creates.

pub(crate) mod misplaced;
mod rules;

use std::borrow::Cow;
use std::collections::BTreeMap;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// Labels and annotations that are added to those of the operator.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ExtraMetadata {
    /// Additional labels.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub labels: BTreeMap<String, String>,
    /// Additional annotations.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub annotations: BTreeMap<String, String>,
}

impl ExtraMetadata {
    /// These entries and those of `specific`, which take precedence.
    #[must_use]
    pub fn overridden_by(&self, specific: Option<&Self>) -> Self {
        let mut merged = self.clone();
        if let Some(specific) = specific {
            merged.labels.extend(specific.labels.clone());
            merged.annotations.extend(specific.annotations.clone());
        }
        merged
    }
}

/// Whether workers get an object that their cluster can switch off too.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WorkerSwitch {
    /// Whether the operator creates it. If false, it deletes the one that it has created. Defaults to the same field
    /// of the `KafkaCluster`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,
}

/// Additions to the pods that the operator creates.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(transform = misplaced::strimzi_pod)]
pub struct PodTemplate {
    /// Labels and annotations of the pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<ExtraMetadata>,
    /// Fields of a Kubernetes pod spec, which are merged into the operator's as a strategic merge patch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spec: Option<Fragment>,
}

/// A part of a Kubernetes object. It has no schema in the CRD, which would grow too large; the operator validates it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fragment(pub Map<String, Value>);

impl JsonSchema for Fragment {
    fn schema_name() -> Cow<'static, str> {
        "Fragment".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": "object", "x-kubernetes-preserve-unknown-fields": true})
    }
}
