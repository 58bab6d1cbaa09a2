//! The values that an external cluster takes from Secrets, and what its resources learn from them.

use std::collections::BTreeMap;

use api::KafkaExternalClusterSpec;
use api::kafka_mirror_link::LinkAuthenticationType;
use serde_json::json;

use super::ManagedExternalCluster;
use crate::kinds::users::{ClusterFacts, SealKey, UserListener, UserRegistry};
use crate::objects::pki::{self, CertificateInfo};
use crate::objects::secret::Secret;
use crate::objects::verdict::Verdict;
use crate::rules::grants::Grants;
use crate::rules::secret_access::{SecretRules, read_secret_value};

/// The values by their fields below `spec`. The type has no `Debug`, so that it cannot be logged.
#[derive(Clone, PartialEq, Eq)]
pub struct SecretValues(BTreeMap<&'static str, Vec<u8>>);

impl SecretValues {
    /// `secrets` are those that the spec names, as far as they exist.
    ///
    /// # Errors
    /// A Secret is missing, or may not be sent to an address of the resource's choice.
    pub fn read(
        spec: &KafkaExternalClusterSpec,
        secrets: &BTreeMap<String, Secret>,
        rules: &SecretRules,
    ) -> Result<Self, Verdict> {
        let mut values = BTreeMap::new();
        for (field, source) in spec.secret_refs() {
            let value =
                read_secret_value(&format!("spec.{field}"), &source, secrets.get(&source.name), rules)?;
            values.insert(field, value.to_vec());
        }
        Ok(Self(values))
    }

    /// The value of a field, if the spec has that field.
    pub fn bytes(&self, field: &str) -> Option<&[u8]> {
        self.0.get(field).map(Vec::as_slice)
    }

    /// The value of a field that holds PEM.
    pub fn text(&self, field: &str) -> Option<String> {
        self.bytes(field).map(|bytes| String::from_utf8_lossy(bytes).into_owned())
    }

    /// The user names that the login's certificate has by default, and under the usual mapping rules.
    pub fn certificate_users(&self) -> Vec<String> {
        let certificate = self.text("authentication.certificate");
        let Some(login) = certificate.and_then(|pem| CertificateInfo::parse(&pem).ok()) else {
            return Vec::new();
        };

        let mut names = Vec::from_iter(login.distinguished_name);
        names.extend([format!("CN={}", login.common_name), login.common_name]);
        names.dedup();
        names
    }

    /// Only the certificates of a field. They are copied to users' Secrets, where a key from the same file must not go.
    pub fn certificates(&self, field: &str) -> Vec<String> {
        let certificates = self.text(field).and_then(|bundle| pki::certificates(&bundle).ok());
        certificates.iter().flatten().map(|certificate| format!("{}\n", certificate.trim_end())).collect()
    }
}

impl ManagedExternalCluster {
    /// What the cluster allows. `values` is `None` if its Secrets cannot be read.
    pub fn grants(&self, values: Option<&SecretValues>) -> Grants {
        let mut grants = Grants::from(&self.spec);
        grants.broker_count = self.status.brokers.and_then(|count| count.try_into().ok()).unwrap_or_default();

        grants.super_users.extend(values.into_iter().flat_map(SecretValues::certificate_users));
        grants
    }

    /// What its users need to know. `values` is `None` if its Secrets cannot be read.
    pub fn user_facts(&self, values: Option<&SecretValues>) -> ClusterFacts {
        let certificates =
            |field| values.map(|values| values.certificates(field).concat()).unwrap_or_default();
        let mut facts = ClusterFacts::for_external(
            &self.spec,
            &certificates("tls.ca"),
            &certificates("schemaRegistry.ca"),
        );
        facts.secret_names.push(SealKey::secret_name(&self.name));

        if values.is_none() {
            facts.listeners.iter_mut().for_each(|listener| listener.bootstrap = None);
        }
        facts
    }
}

impl ClusterFacts {
    /// The facts of an external cluster, with the CA certificates of its brokers and of its registry.
    pub fn for_external(spec: &KafkaExternalClusterSpec, ca: &str, registry_ca: &str) -> Self {
        let listener = listener(spec).map(|listener| UserListener {
            spec: listener,
            bootstrap: Some(spec.bootstrap_servers.replace(' ', "")),
            certificates: ca.to_owned(),
            is_pending: false,
        });
        let registry = spec.schema_registry.as_ref().map(|registry| UserRegistry {
            url: registry.url.clone(),
            certificates: registry_ca.to_owned(),
            ..UserRegistry::default()
        });
        Self { listeners: Vec::from_iter(listener), registry, ..Self::default() }
    }
}

/// The operator's own listener, which is the only one that it knows. `None` if it cannot make credentials for it.
fn listener(spec: &KafkaExternalClusterSpec) -> Option<api::Listener> {
    // Clients take the port from the bootstrap servers, and never from here.
    let mut listener =
        json!({"name": "external", "port": 9092, "type": "internal", "tls": spec.tls.is_some()});

    match spec.authentication.as_ref().map(|login| login.kind) {
        None => {}
        Some(kind @ (LinkAuthenticationType::ScramSha256 | LinkAuthenticationType::ScramSha512)) => {
            listener["authentication"] = json!({"type": kind});
        }
        Some(_) => return None,
    }
    Some(serde_json::from_value(listener).expect("a link and a listener spell the SCRAM types alike"))
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, DistinguishedName, DnType, KeyPair};

    use super::*;

    #[test]
    fn the_whole_subject_of_a_login_is_reserved() {
        let mut params = CertificateParams::default();
        params.distinguished_name = DistinguishedName::new();
        params.distinguished_name.push(DnType::OrganizationName, "Shop, Inc.");
        params.distinguished_name.push(DnType::CommonName, "ottla");
        let certificate = params.self_signed(&KeyPair::generate().unwrap()).unwrap();

        let values = SecretValues([("authentication.certificate", certificate.pem().into_bytes())].into());
        assert_eq!(values.certificate_users(), [r"CN=ottla,O=Shop\, Inc.", "CN=ottla", "ottla"]);
    }
}
