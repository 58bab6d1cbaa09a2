//! A user's generated credentials, as the [backup of secrets](crate::objects::secret_backup) keeps them.
//!
//! They return as a Secret without an owner, like one that a backup tool has [restored](super::restore).

use std::collections::BTreeMap;

use api::{IssuedCertificate, KafkaUserStatus, UserAuthenticationType};
use serde::{Deserialize, Serialize};

use super::secret::{USER_CERTIFICATE, USER_KEY};
use super::{ManagedUser, RENEW_CREDENTIALS, account};
use crate::objects::labels::MANAGED_BY;
use crate::objects::secret::{PASSWORD, Secret, USERNAME};
use crate::objects::secret_backup::user_entry;

/// Backups keep this JSON, so fields may only be added.
#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct SavedCredentials {
    /// The entries of the Secret that cannot be derived from others.
    data: BTreeMap<String, String>,
    /// The last renewal that was carried out. Without it, the annotation in Git would request that one again.
    renewal: Option<String>,
    /// All certificates that are still valid, so that a later deletion of the user revokes them.
    certificates: Vec<IssuedCertificate>,
}

impl ManagedUser {
    /// The name of the user's entry in the bucket; `None` for a link's user, whose name no resource has again.
    pub fn backup_entry(&self) -> Option<String> {
        let namespace = self.is_foreign().then_some(self.namespace.as_str());
        let is_of_link = crate::rules::link_users::link_namespace(&self.name).is_some();
        (!is_of_link).then(|| user_entry(namespace, &self.name, &self.principal_name()))
    }

    /// Whether the operator generates the user's password or certificate.
    pub fn has_generated_credentials(&self) -> bool {
        let has_password = account::mechanism(&self.spec).is_some() && self.spec.password_ref().is_none();
        has_password || self.spec.authentication_type() == Some(UserAuthenticationType::Tls)
    }
}

impl SavedCredentials {
    /// The text to save for a user with this Secret and status.
    pub fn to_text(secret: &Secret, status: &KafkaUserStatus) -> String {
        let entry = |key: &str| Some((key.to_owned(), secret.text(key)?.to_owned()));
        let saved = Self {
            data: [USERNAME, PASSWORD, USER_CERTIFICATE, USER_KEY].into_iter().filter_map(entry).collect(),
            renewal: secret.annotations.get(RENEW_CREDENTIALS).cloned(),
            certificates: status.certificates.iter().filter(|it| !it.revoking).cloned().collect(),
        };
        serde_json::json!(saved).to_string()
    }

    /// `None` for another format.
    pub fn parse(text: &str) -> Option<Self> {
        serde_json::from_str(text).ok()
    }

    /// The user with the saved certificates in its status, and the Secret to plan with in place of the missing one.
    pub fn restore(self, user: &ManagedUser) -> (ManagedUser, Secret) {
        let mut user = user.clone();
        for certificate in self.certificates {
            if user.status.certificates.iter().all(|known| known.serial_number != certificate.serial_number) {
                user.status.certificates.push(certificate);
            }
        }

        let secret = Secret {
            labels: [(MANAGED_BY.0.to_owned(), MANAGED_BY.1.to_owned())].into(),
            annotations: self
                .renewal
                .map(|value| (RENEW_CREDENTIALS.to_owned(), value))
                .into_iter()
                .collect(),
            data: self.data.into_iter().map(|(key, text)| (key, text.into_bytes())).collect(),
            ..Secret::default()
        };
        (user, secret)
    }
}
