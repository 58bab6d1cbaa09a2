//! A user's generated credentials, as the [backup of secrets](crate::objects::secret_backup) keeps them.
//!
//! They return as a Secret without an owner, like one that a backup tool has [restored](super::restore).
//!
//! The users of a drill get other credentials, and their Secrets are marked. When the drill takes the bucket over, the saved
//! credentials replace the marked ones. A user that has none gets new ones, because whoever ran the drill knows the old.

use std::collections::BTreeMap;

use api::{IssuedCertificate, KafkaUserStatus, UserAuthenticationType};
use security::claims::Revocation;
use serde::{Deserialize, Serialize};

use super::secret::{CA_STORE_PASSWORD, USER_CERTIFICATE, USER_KEY, USER_STORE_PASSWORD};
use super::{ManagedUser, Plan, RENEW_CREDENTIALS, account};
use crate::objects::labels::MANAGED_BY;
use crate::objects::secret::{PASSWORD, Secret, USERNAME};
use crate::objects::secret_backup::user_entry;

/// On a user's Secret: its generated credentials are those of a drill.
const DRILL: &str = "ottla.dev/drill";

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

    /// The user and the Secret to plan with after a takeover, in place of the Secret `live` that it had in the drill.
    pub fn after_drill(&self, live: &Secret, saved: Option<SavedCredentials>) -> (ManagedUser, Secret) {
        // Without its version, the plan does not take the password for the one that Kafka has.
        let mut secret = Secret { version: String::new(), ..live.clone() };
        let Some(saved) = saved else {
            secret.data.retain(|key, _| ![PASSWORD, USER_CERTIFICATE, USER_KEY].contains(&key.as_str()));
            return (self.clone(), secret);
        };

        let mut user = self.clone();
        for certificate in &mut user.status.certificates {
            let is_saved = saved.certificates.iter().any(|it| it.serial_number == certificate.serial_number);
            certificate.revoking |= !is_saved;
        }
        let (user, restored) = saved.restore(&user);

        // The plan derives the operator's other entries again. Applications may have read the stores' passwords.
        let stays = |key: &str| {
            !Secret::KEYS.contains(&key) || [USER_STORE_PASSWORD, CA_STORE_PASSWORD].contains(&key)
        };
        secret.data.retain(|key, _| stays(key));
        secret.data.extend(restored.data);
        secret.annotations.remove(RENEW_CREDENTIALS);
        secret.annotations.extend(restored.annotations);
        (user, secret)
    }
}

impl Secret {
    /// Whether its password or certificate was in use in a drill.
    pub fn is_from_drill(&self) -> bool {
        self.annotations.contains_key(DRILL)
    }
}

impl Plan {
    /// Completes a plan that was made with [`ManagedUser::after_drill`]. The tokens that the drill's credentials have created
    /// end with them, even if this plan is interrupted.
    pub fn end_drill(&mut self) {
        if self.secret.is_some() {
            self.revocation = Revocation::Tokens;
            self.claim.secret_version = None;
        }
    }

    /// Marks the user's Secret in a drill, and removes the mark in any other cluster.
    pub fn mark_secret(&mut self, user: &ManagedUser, is_drill: bool) {
        let Some(secret) = &mut self.secret else { return };
        if is_drill && user.has_generated_credentials() && user.backup_entry().is_some() {
            secret.annotations.insert(DRILL.to_owned(), "true".to_owned());
        } else {
            secret.annotations.remove(DRILL);
        }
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

    pub(super) fn certificates(&self) -> &[IssuedCertificate] {
        &self.certificates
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
