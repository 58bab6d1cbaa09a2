//! A Kubernetes Secret with its values decoded, and the keys that several kinds read.

use std::collections::BTreeMap;
use std::fmt;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use k8s_openapi::api::core::v1;
use serde_json::Value;

pub(crate) const USERNAME: &str = "username";
pub(crate) const PASSWORD: &str = "password";
/// The key of the complete configuration for Kafka's Java client and tools, and for `ottla`.
pub const CLIENT_PROPERTIES: &str = "client.properties";

/// A Secret. Its `Debug` shows no values.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Secret {
    /// Its `metadata.resourceVersion`.
    pub version: String,
    /// Its `type`; empty stands for `Opaque`.
    pub kind: String,
    /// The UIDs of its owners.
    pub owners: Vec<String>,
    /// Its labels.
    pub labels: BTreeMap<String, String>,
    /// Its annotations.
    pub annotations: BTreeMap<String, String>,
    /// Its decoded values.
    pub data: BTreeMap<String, Vec<u8>>,
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Secret").field("keys", &self.data.keys()).finish_non_exhaustive()
    }
}

impl From<v1::Secret> for Secret {
    fn from(object: v1::Secret) -> Self {
        let metadata = object.metadata;
        Self {
            version: metadata.resource_version.unwrap_or_default(),
            kind: object.type_.unwrap_or_default(),
            owners: metadata.owner_references.into_iter().flatten().map(|owner| owner.uid).collect(),
            labels: metadata.labels.unwrap_or_default(),
            annotations: metadata.annotations.unwrap_or_default(),
            data: object.data.into_iter().flatten().map(|(key, value)| (key, value.0)).collect(),
        }
    }
}

impl Secret {
    /// Reads a Secret in a manifest of `ottla up`. No API server has validated it, so it is not parsed as the
    /// `k8s-openapi` type: a malformed entry is skipped, instead of making the whole Secret unreadable.
    pub fn from_json(object: &Value) -> Self {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let strings = |value: &Value| -> BTreeMap<String, String> {
            let entries = value.as_object().into_iter().flatten();
            entries.filter_map(|(key, value)| Some((key.clone(), value.as_str()?.to_owned()))).collect()
        };
        let decode = |(key, value): (String, String)| {
            Some((key, BASE64_STANDARD.decode(value.replace(['\r', '\n'], "")).ok()?))
        };
        let encoded = strings(&object["data"]).into_iter().filter_map(decode);
        let plain = strings(&object["stringData"]).into_iter().map(|(key, value)| (key, value.into_bytes()));
        let metadata = &object["metadata"];
        let owners = metadata["ownerReferences"].as_array().into_iter().flatten();
        Self {
            version: text(&metadata["resourceVersion"]),
            kind: text(&object["type"]),
            owners: owners.map(|owner| text(&owner["uid"])).collect(),
            labels: strings(&metadata["labels"]),
            annotations: strings(&metadata["annotations"]),
            data: encoded.chain(plain).collect(),
        }
    }

    /// The password of a SCRAM user.
    pub fn password(&self) -> Option<&str> {
        self.text(PASSWORD)
    }

    /// A value that is UTF-8 and not empty.
    pub(crate) fn text(&self, key: &str) -> Option<&str> {
        std::str::from_utf8(self.data.get(key)?).ok().filter(|text| !text.is_empty())
    }
}
