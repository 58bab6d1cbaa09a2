//! The one rule for which Secrets a resource may read.
//!
//! The operator can read every Secret of a namespace, and whoever edits a resource often cannot. So each Secret that a
//! `KafkaUser`, a `KafkaConnect` or a link names passes [`SecretRules::check`] before its values go anywhere.

mod references;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use api::SecretKeyRef;

use crate::Reason;
use crate::objects::labels::{CLUSTER, CREDENTIALS_LABEL, LINK, MANAGED_BY};
use crate::objects::secret::{CLIENT_PROPERTIES, Secret, USERNAME};
use crate::objects::security_names::{CA_KEY, is_public};
use crate::objects::verdict::Verdict;
use crate::rules::link_users::{is_link_principal, link_namespace};
pub(crate) use references::cluster_credentials;
pub use references::template_secrets;

/// The label, with the value `true`, that admits a Secret if the operator requires labels.
pub const READABLE_LABEL: &str = "ottla.dev/readable";

/// The field of [`Reader::Password`].
pub(crate) const PASSWORD_FIELD: &str = "spec.authentication.password.valueFrom.secretKeyRef";

/// What a Secret is read for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reader<'a> {
    /// The given password of a `KafkaUser`, which is copied into the user's Secret.
    Password {
        /// The key that has the password.
        key: &'a str,
    },
    /// `spec.secrets` of a `KafkaConnect`.
    Connectors {
        /// The `KafkaUser` whose credentials the workers have anyway.
        user: Option<&'a str>,
    },
    /// A volume or a variable in the pod template of a `KafkaConnect`.
    ConnectPod {
        /// The `KafkaUser` whose credentials the workers have anyway.
        user: Option<&'a str>,
    },
    /// A side of a link or an external cluster, which sends the values to any address.
    Link,
}

/// The rules of one namespace.
#[derive(Clone, Debug, Default)]
pub struct SecretRules {
    cluster_secrets: Vec<String>,
    /// The kind and name of a link or an external cluster, by the name of a Secret with its credentials.
    link_credentials: BTreeMap<String, String>,
    requires_label: bool,
}

impl SecretRules {
    /// The rules of a namespace whose clusters have these [`secret_names`](crate::kinds::users::ClusterFacts::secret_names).
    pub fn new(cluster_secrets: Vec<String>) -> Self {
        Self { cluster_secrets, ..Self::default() }
    }

    /// Reserves the Secrets of another cluster of the namespace.
    pub(crate) fn add_cluster_secrets(&mut self, names: Vec<String>) {
        self.cluster_secrets.extend(names);
    }

    /// Reserves the credentials of one of the namespace's links for links.
    pub fn add_link(&mut self, name: &str, spec: &api::kafka_mirror_link::KafkaMirrorLinkSpec) {
        for secret in references::link_credentials(spec) {
            self.link_credentials.insert(secret, format!("KafkaMirrorLink '{name}'"));
        }
    }

    /// Reserves the logins of one of the namespace's external clusters in the same way.
    pub fn add_external_cluster(&mut self, name: &str, spec: &api::KafkaExternalClusterSpec) {
        for secret in references::credentials(&serde_json::json!(spec)) {
            self.link_credentials.insert(secret, format!("KafkaExternalCluster '{name}'"));
        }
    }

    /// Admits only Secrets with the [`READABLE_LABEL`].
    pub fn require_label(&mut self) {
        self.requires_label = true;
    }

    /// Whether a cluster uses a Secret of this name, or may come to.
    pub fn belongs_to_cluster(&self, name: &str) -> bool {
        self.cluster_secrets.iter().any(|secret| secret == name)
    }

    /// Checks the Secret `name`, which `field` of a spec refers to. `secret` is `None` if it does not exist.
    ///
    /// A Secret that is refused without its values is also refused with them, so they need not be requested then.
    ///
    /// # Errors
    /// The Secret is not meant for this reader.
    pub fn check(
        &self,
        reader: Reader<'_>,
        field: &str,
        name: &str,
        secret: Option<&Secret>,
    ) -> Result<(), Verdict> {
        if self.reveals_nothing(reader, name, secret) {
            return Ok(());
        }

        let objection = self.objection_to_name(reader, name);
        let objection = objection.as_deref().or_else(|| objection_to_secret(reader, secret?));
        if let Some(objection) = objection {
            let reason = match reader {
                Reader::Password { .. } => Reason::PasswordForbidden,
                _ => Reason::SecretForbidden,
            };
            let message = format!(
                "{field}: the Secret '{name}' {objection}, so this resource may not read it: put the values that it \
                 needs into a Secret of their own"
            );
            return Err(Verdict::stalled(reason, message));
        }

        self.check_label(reader, field, name, secret)
    }

    /// Whether the Secret has only what Connect's workers know anyway: their own login, or a CA's certificates.
    fn reveals_nothing(&self, reader: Reader<'_>, name: &str, secret: Option<&Secret>) -> bool {
        let (Reader::Connectors { user } | Reader::ConnectPod { user }) = reader else { return false };

        if self.belongs_to_cluster(name) {
            return is_public(name) && secret.is_some_and(is_generated);
        }

        let is_users_secret =
            |secret: &Secret| is_generated(secret) && objection_to_secret(reader, secret).is_none();
        user == Some(name) && link_namespace(name).is_none() && secret.is_some_and(is_users_secret)
    }

    fn objection_to_name(&self, reader: Reader<'_>, name: &str) -> Option<String> {
        if self.belongs_to_cluster(name) {
            return Some("belongs to a KafkaCluster".to_owned());
        }
        if link_namespace(name).is_some() {
            return Some(BELONGS_TO_LINK.to_owned());
        }
        if reader == Reader::Link {
            return None;
        }

        let owner = self.link_credentials.get(name)?;
        Some(format!("has the credentials of {owner}"))
    }

    fn check_label(
        &self,
        reader: Reader<'_>,
        field: &str,
        name: &str,
        secret: Option<&Secret>,
    ) -> Result<(), Verdict> {
        let (label, permission) = match reader {
            Reader::Link => (
                CREDENTIALS_LABEL,
                "the links and external clusters of this namespace may send its values to any address",
            ),
            _ if self.requires_label => {
                (READABLE_LABEL, "whoever edits a KafkaUser or KafkaConnect in this namespace may read it")
            }
            _ => return Ok(()),
        };

        let Some(secret) = secret else {
            let reason = match reader {
                Reader::Password { .. } => Reason::PasswordNotFound,
                _ => Reason::SecretNotFound,
            };
            let message = format!(
                "{field}: there is no Secret '{name}' in this namespace: create it, with the label {label}=true"
            );
            return Err(Verdict::reconciling(reason, message));
        };

        if secret.labels.get(label).is_some_and(|value| value == "true") {
            return Ok(());
        }
        let message =
            format!("{field}: the Secret '{name}' lacks the label {label}=true: add it if {permission}");
        Err(Verdict::stalled(Reason::SecretNotLabelled, message))
    }
}

const BELONGS_TO_LINK: &str = "belongs to a KafkaMirrorLink";

/// Why the labels, the type or the values of a Secret rule it out, if they do.
fn objection_to_secret(reader: Reader<'_>, secret: &Secret) -> Option<&'static str> {
    if secret.labels.contains_key(CLUSTER) {
        return Some("belongs to a KafkaCluster");
    }
    if secret.labels.contains_key(LINK) || secret.text(USERNAME).is_some_and(is_link_principal) {
        return Some(BELONGS_TO_LINK);
    }

    // Any pod of the namespace may mount the remaining ones, and the operator does not read them.
    if matches!(reader, Reader::ConnectPod { .. }) {
        return None;
    }

    if secret.kind == "kubernetes.io/service-account-token" {
        return Some("belongs to a service account");
    }
    if secret.data.contains_key(CA_KEY) || has_signing_key(secret) {
        return Some("has the private key of a CA");
    }

    if let Reader::Password { key } = reader {
        let is_key = secret.text(key).is_some_and(|value| value.contains("PRIVATE KEY-----"));
        if is_key || secret.kind == "kubernetes.io/tls" {
            return Some("has a private key");
        }
        return is_generated(secret).then_some("belongs to the operator or to a KafkaUser");
    }

    // Of the Secrets that the operator writes, only that of a `KafkaUser` is meant for clients.
    let may_be_for_clients = secret.data.is_empty() || secret.data.contains_key(CLIENT_PROPERTIES);
    (is_generated(secret) && !may_be_for_clients).then_some("belongs to the operator")
}

fn is_generated(secret: &Secret) -> bool {
    secret.labels.get(MANAGED_BY.0).is_some_and(|manager| manager == MANAGED_BY.1)
}

/// Whether the Secret has the key of a certificate that can sign others, as that of a cert-manager CA does.
fn has_signing_key(secret: &Secret) -> bool {
    let Some(certificates) = secret.data.get("tls.crt") else { return false };
    let Ok((_, first)) = x509_parser::pem::parse_x509_pem(certificates) else { return false };

    secret.data.contains_key("tls.key") && first.parse_x509().is_ok_and(|first| first.is_ca())
}

/// The six values of a link's two sides and the workers' file must fit into one Secret of 1 MiB.
const VALUE_BYTES_MAX: usize = 256 << 10;

/// The value that `field` refers to, if it may be sent to an address of the resource's choice.
pub(crate) fn read_secret_value<'a>(
    field: &str,
    SecretKeyRef { name, key }: &SecretKeyRef,
    secret: Option<&'a Secret>,
    rules: &SecretRules,
) -> Result<&'a [u8], Verdict> {
    rules.check(Reader::Link, field, name, secret)?;

    let value = secret.and_then(|secret| secret.data.get(key));
    let value = value.filter(|value| (1..=VALUE_BYTES_MAX).contains(&value.len()));
    value.map(Vec::as_slice).ok_or_else(|| {
        let message = format!(
            "{field}: the Secret '{name}' has no key '{key}' with a value of 1 to {VALUE_BYTES_MAX} bytes: correct the \
             key or the value"
        );
        Verdict::stalled(Reason::SecretInvalid, message)
    })
}
