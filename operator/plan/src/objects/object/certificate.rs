//! The fields of cert-manager's `Certificate` that the operator writes or reads.

use api::{CertificateSubject, IssuerRef};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde::{Deserialize, Serialize};

use super::Kind;

/// A cert-manager `Certificate`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Certificate {
    pub(crate) api_version: String,
    pub(crate) kind: String,
    pub(crate) metadata: ObjectMeta,
    pub(crate) spec: CertificateSpec,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) status: Option<CertificateStatus>,
}

impl Default for Certificate {
    fn default() -> Self {
        Self {
            api_version: Kind::Certificate.api_version().to_owned(),
            kind: Kind::Certificate.name().to_owned(),
            metadata: ObjectMeta::default(),
            spec: CertificateSpec::default(),
            status: None,
        }
    }
}

impl Certificate {
    /// The message of the `Ready` condition, once cert-manager has set that.
    pub(crate) fn ready_message(&self) -> Option<&str> {
        let ready = self.status.as_ref()?.conditions.iter().find(|condition| condition.kind == "Ready")?;
        Some(&ready.message)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct CertificateSpec {
    pub(crate) secret_name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) issuer_ref: Option<IssuerRef>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) common_name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) subject: Option<CertificateSubject>,
    pub(crate) dns_names: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) ip_addresses: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) usages: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) private_key: Option<PrivateKey>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct PrivateKey {
    pub(crate) encoding: String,
    pub(crate) rotation_policy: String,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct CertificateStatus {
    conditions: Vec<CertificateCondition>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct CertificateCondition {
    #[serde(rename = "type")]
    kind: String,
    message: String,
}
