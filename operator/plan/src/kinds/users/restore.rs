//! Recognizes a `KafkaUser` that was restored from a backup: it has a new UID and no status, and its Secret has no owner.
//!
//! Outside the cluster's namespace the resource and its Secret can be forged. There a user counts as restored only if Kafka
//! has exactly what it declares and the operator made its credentials, so it gains nothing that it could not declare anew.

use std::collections::BTreeSet;

use api::{IssuedCertificate, KafkaUserStatus, UserPart};

use super::account::{self, Changes, ITERATIONS};
use super::{Facts, ManagedUser, external, secret};
use crate::objects::labels::MANAGED_BY;
use crate::objects::pki::{self, CertificateInfo, CertifiedKey};
use crate::objects::secret::Secret;
use crate::rules::recovery::Inheritance;

impl ManagedUser {
    /// What a restored resource owns if it is deleted before its first reconciliation; `None` if it is not restored.
    ///
    /// Without this claim, its password and permissions would outlive it. `spec.adopt` does not count, because a
    /// resource that never took a principal over must not delete it.
    pub fn claim_for_deletion(
        &self,
        facts: &Facts<'_>,
        inheritance: &Inheritance,
    ) -> Option<KafkaUserStatus> {
        assert!(self.is_deleting && !self.is_owner(), "an owner deletes what its status lists");

        self.is_restored(facts, inheritance).then(|| KafkaUserStatus {
            managed: self.declared_parts(facts.grants).into_iter().collect(),
            certificates: self.restored_certificate(facts).into_iter().collect(),
            ..self.claim()
        })
    }

    /// The user's Secret, if it has no owner and the operator wrote it for this principal.
    pub(super) fn restored_secret<'a>(&self, facts: &Facts<'a>) -> Option<&'a Secret> {
        let is_for_user = |secret: &Secret| {
            let certificate =
                secret.text(secret::USER_CERTIFICATE).and_then(|pem| CertificateInfo::parse(pem).ok());
            secret.text(crate::objects::secret::USERNAME) == Some(self.principal_name().as_str())
                || certificate.is_some_and(|info| info.common_name == self.common_name())
        };
        facts.secret.filter(|secret| {
            secret.owners.is_empty()
                && secret.labels.get(MANAGED_BY.0).is_some_and(|manager| manager == MANAGED_BY.1)
                && is_for_user(secret)
        })
    }

    /// The certificate in the restored Secret, if the cluster's clients CA signed it for this user.
    pub(super) fn restored_certificate(&self, facts: &Facts<'_>) -> Option<IssuedCertificate> {
        let secret = self.restored_secret(facts)?;
        let ca = facts.cluster.clients_ca.as_ref()?;
        let key = CertifiedKey::parse(secret.text(secret::USER_CERTIFICATE)?, secret.text(secret::USER_KEY)?)
            .ok()?;
        let info = CertificateInfo::parse(&key.certificate).ok()?;
        let is_own = info.common_name == self.common_name() && pki::is_signed_by(&key.certificate, ca);
        (is_own && self.status.username.is_none()).then(|| IssuedCertificate {
            serial_number: info.serial,
            not_after: info.not_after.to_string(),
            revoking: false,
        })
    }

    /// Whether an earlier resource of this name created what Kafka has for the principal.
    pub(super) fn is_restored(&self, facts: &Facts<'_>, inheritance: &Inheritance) -> bool {
        if self.status.username.is_some() {
            return false;
        }
        if inheritance.other_owner(self).is_some() || !external::may_be_restored(facts) {
            return false;
        }

        let has_secret = self.restored_secret(facts).is_some();
        let declared = account::declared_parts(&self.spec);
        let existing = facts.account.parts();
        let differing = self.differing_parts(facts);
        if !self.is_foreign() {
            let matches = differing.is_disjoint(&declared) && !existing.is_disjoint(&declared);
            return has_secret || (self.has_finalizer && matches);
        }

        // A ServiceAccount's principal cannot be that of another namespace.
        let has_own_credentials = self.spec.service_account_name().is_some()
            || existing.contains(&UserPart::Credentials)
            || self.restored_certificate(facts).is_some();
        (has_secret || self.has_finalizer) && has_own_credentials && differing.is_empty()
    }

    /// The parts of the principal that are not as the operator would have written them for this spec.
    fn differing_parts(&self, facts: &Facts<'_>) -> BTreeSet<UserPart> {
        let live = facts.account;
        let mut changes = Changes::default();
        changes.change_quotas(&live.quotas, self.effective_quotas(facts.grants).as_ref());
        let acls = account::acls(&self.granted_rules(facts.grants).0, &self.principal());
        let credentials = account::mechanism(&self.spec).map(|mechanism| (mechanism, ITERATIONS));
        let parts = [
            (UserPart::Credentials, !live.credentials.clone().into_iter().eq(credentials)),
            (UserPart::Acls, live.acls.as_ref().is_some_and(|live| *live != acls)),
            (UserPart::Quotas, !changes.quotas.is_empty()),
        ];
        parts.into_iter().filter_map(|(part, differs)| differs.then_some(part)).collect()
    }

    pub(super) fn common_name(&self) -> &str {
        self.spec.user_name.as_ref().unwrap_or(&self.name)
    }
}
