//! Changes to objects that the operator does not apply as a whole: the PVCs and pods of its StatefulSets, and the
//! bootstrap Services that it has found.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::ServicePort;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use serde_json::{Value, json};

use super::string_map;

/// A change to a PVC, a pod or a Service.
#[derive(Clone, Debug, PartialEq)]
pub enum Patch {
    /// Sets labels and annotations, and keeps the others.
    Metadata {
        /// If given, the patch fails on an object with another UID.
        uid: Option<String>,
        /// The labels to set.
        labels: BTreeMap<String, String>,
        /// The annotations to set.
        annotations: BTreeMap<String, String>,
    },
    /// Sets labels and annotations, and removes those without a value.
    Entries {
        /// The labels to set or remove.
        labels: BTreeMap<String, Option<String>>,
        /// The annotations to set or remove.
        annotations: BTreeMap<String, Option<String>>,
    },
    /// Replaces all owner references.
    Owners(Vec<OwnerReference>),
    /// Sets the size that a PVC requests.
    Storage(String),
    /// Sets the VolumeAttributesClass of a PVC.
    AttributesClass(String),
    /// Makes a Service lead to other pods.
    Backends {
        /// The labels of its selector to set or remove.
        selector: BTreeMap<String, Option<String>>,
        /// All its ports.
        ports: Vec<ServicePort>,
    },
}

impl Patch {
    /// Sets one annotation.
    pub(crate) fn annotate(key: &str, value: &str) -> Self {
        Patch::Metadata { uid: None, labels: BTreeMap::new(), annotations: string_map([(key, value)]) }
    }

    /// The JSON merge patch.
    pub fn to_json(&self) -> Value {
        match self.clone() {
            Patch::Metadata { uid, labels, annotations } => {
                let [labels, annotations] =
                    [labels, annotations].map(|map| Some(map).filter(|map| !map.is_empty()));
                json!({"metadata": ObjectMeta { uid, labels, annotations, ..ObjectMeta::default() }})
            }
            Patch::Entries { labels, annotations } => {
                json!({"metadata": {"labels": labels, "annotations": annotations}})
            }
            // `null` removes the field.
            Patch::Owners(owners) => {
                json!({"metadata": {"ownerReferences": Some(owners).filter(|owners| !owners.is_empty())}})
            }
            Patch::Backends { selector, ports } => json!({"spec": {"selector": selector, "ports": ports}}),
            Patch::Storage(size) => json!({"spec": {"resources": {"requests": {"storage": size}}}}),
            Patch::AttributesClass(name) => json!({"spec": {"volumeAttributesClassName": name}}),
        }
    }
}
