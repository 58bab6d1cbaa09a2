//! A `KafkaUser` in an [external cluster](crate::rules::external).

use std::collections::BTreeSet;

use api::{Deletable, UserAuthenticationType, UserPart};

use super::account::{self, Account, Changes, ITERATIONS};
use super::credentials::Credentials;
use super::{Facts, ManagedUser};
use crate::Reason;
use crate::objects::secret::Secret;
use crate::objects::verdict::Verdict;
use crate::rules::external;
use crate::rules::grants::Grants;

impl ManagedUser {
    /// Why the spec cannot work in an external cluster, if it cannot.
    pub fn needs_ottla(&self) -> Option<Verdict> {
        let (kind, instead) = match self.spec.authentication_type()? {
            UserAuthenticationType::Tls => {
                ("tls", "use tls-external, with a certificate from that cluster's CA")
            }
            UserAuthenticationType::ServiceAccount => ("service-account", "use scram-sha-512"),
            _ => return None,
        };
        Some(external::needs_ottla(&format!("spec.authentication.type {kind}"), &self.spec.cluster, instead))
    }

    /// The parts of the principal that must be read for a plan. A hosted service may offer only some.
    pub fn required_parts(&self, grants: &Grants) -> BTreeSet<UserPart> {
        if grants.external.is_none() {
            return UserPart::ALL.into();
        }

        let mut parts = self.declared_parts(grants);
        parts.extend(&self.status.managed);
        // A tenant must not get a password for a principal whose permissions are unknown.
        if self.is_foreign() && parts.contains(&UserPart::Credentials) {
            parts.insert(UserPart::Acls);
        }
        parts
    }

    /// Refuses to lose or replace by accident a password that clients use, because Kafka does not reveal it.
    pub(super) fn protect_password(
        &self,
        facts: &Facts<'_>,
        credentials: Credentials,
    ) -> Result<Credentials, Verdict> {
        let Some(cluster) = &facts.grants.external else { return Ok(credentials) };
        let is_for_link = crate::rules::link_users::link_namespace(&self.name).is_some();
        if facts.account.credentials.is_empty() || is_for_link {
            return Ok(credentials);
        }

        let is_owned = self.status.managed.contains(&UserPart::Credentials);
        let Some(password) = credentials.secret.as_ref().and_then(Secret::password) else {
            // The Secret is emptied only together with the credential.
            if is_owned && !cluster.spec.allows_deletion(Deletable::Users) {
                let kept = ["the password, and its Secret".to_owned()];
                return Err(external::not_deleted(&self.spec.cluster, Deletable::Users, &kept));
            }
            return Ok(credentials);
        };

        let stored = facts.secret.and_then(Secret::password);
        let is_generated = self.spec.password_ref().is_none() && stored != Some(password);
        let is_renewal = is_owned && stored.is_some();
        let advice = if is_generated && !is_renewal {
            "name a Secret with the password in spec.authentication.password.valueFrom"
        } else if !is_owned && password.ends_with(['\n', '\r']) {
            "remove the line break from the end of the given password"
        } else {
            return Ok(credentials);
        };

        let message = format!(
            "User:{} has a password, which Kafka does not reveal, and another one would lock its clients out: {advice}",
            self.principal_name()
        );
        Err(Verdict::stalled(Reason::PasswordUnknown, message))
    }

    /// The verdict in mode `Observe`.
    pub(super) fn observed(&self, account: &Account, mut changes: Changes) -> Verdict {
        changes.set_credential.take_if(|mechanism| account.credentials.contains_key(mechanism));

        let mut verdict = external::observed(&self.spec.cluster, &changes.describe());
        if account::mechanism(&self.spec).is_some() {
            verdict.message += "; the password is not compared, and no Secret is written";
        }
        verdict
    }

    /// Removes the deletions that the cluster does not allow, and returns the verdict that names them.
    pub(super) fn withhold_deletions(&self, facts: &Facts<'_>, changes: &mut Changes) -> Option<Verdict> {
        if facts.grants.external.as_ref()?.spec.allows_deletion(Deletable::Users) {
            return None;
        }

        let mut kept = Vec::new();
        kept.extend(
            changes.delete_credentials.drain(..).map(|mechanism| format!("the {mechanism} credential")),
        );
        kept.extend(changes.delete_acls.drain(..).map(|acl| format!("the ACL '{acl}'")));
        let removed_quotas = changes.quotas.extract_if(.., |(_, rate)| rate.is_none());
        kept.extend(removed_quotas.map(|(kind, _)| format!("the quota {}", kind.key())));

        (!kept.is_empty()).then(|| external::not_deleted(&self.spec.cluster, Deletable::Users, &kept))
    }
}

/// Whether a restored resource may take its principal back without `adopt`. A Secret can be left from another cluster, so
/// in an external one the operator must also have set the password.
pub(super) fn may_be_restored(facts: &Facts<'_>) -> bool {
    facts.grants.external.is_none() || facts.account.credentials.values().any(|count| *count == ITERATIONS)
}
