//! Takes over the Secret that Strimzi has written for a user, with its password or certificate.
//!
//! Whoever edits a `KafkaUser` often may not read or write Secrets. So a Secret is adopted only in the cluster's namespace, if
//! Strimzi has labelled it as a user's, an administrator has removed its owner, and it holds the credentials of this very
//! principal. Any other Secret stays as it is.
//!
//! A user that is adopted without its password is ready only while Kafka has that password.

use api::{IssuedCertificate, UserAuthenticationType};

use super::credentials::is_usable;
use super::{Account, Facts, ManagedUser, account, secret};
use crate::Reason;
use crate::objects::object::remove_owners_command;
use crate::objects::pki::{self, CertificateInfo, CertifiedKey};
use crate::objects::secret::Secret;
use crate::objects::verdict::Verdict;
use crate::rules::secret_access::Reader;

/// The prefix of the labels by which Strimzi finds its Secrets.
pub(super) const STRIMZI_LABELS: &str = "strimzi.io/";

/// A Secret that becomes the user's.
pub(super) struct Adoption<'a> {
    pub(super) secret: &'a Secret,
    /// The client certificate in it, which is revoked with the user from now on.
    pub(super) certificate: Option<IssuedCertificate>,
}

impl ManagedUser {
    /// Whether the resource asks to adopt a Secret of its name, should there be one.
    pub fn adopts_secret(&self) -> bool {
        let has_certificate = self.spec.authentication_type() == Some(UserAuthenticationType::Tls);
        let has_password = account::mechanism(&self.spec).is_some();
        self.spec.adopt && !self.is_foreign() && (has_certificate || has_password)
    }

    /// Whether the metadata of a Secret allow its adoption, so that the plan needs its values.
    pub fn may_adopt(&self, secret: &Secret) -> bool {
        self.adopts_secret() && is_strimzi_user(secret) && secret.owners.is_empty()
    }

    /// The adoption of a Secret that is not the user's yet; `None` if none is asked for, or it is not Strimzi's.
    pub(super) fn adoption<'a>(&self, facts: &Facts<'a>) -> Result<Option<Adoption<'a>>, Verdict> {
        let Some(secret) = facts.secret.filter(|secret| self.adopts_secret() && is_strimzi_user(secret))
        else {
            return Ok(None);
        };

        if !secret.owners.is_empty() {
            return Err(self.not_adopted(&format!(
                "it still has an owner, and would be deleted with it: pause Strimzi and stop its entity operator, then run: {}",
                remove_owners_command("secret", &self.namespace, &self.name)
            )));
        }
        let reader = Reader::Password { key: crate::objects::secret::PASSWORD };
        facts.secret_rules.check(reader, "spec.adopt", &self.name, Some(secret))?;

        if account::mechanism(&self.spec).is_none() {
            let certificate = self.adopted_certificate(facts, secret)?;
            return Ok(Some(Adoption { secret, certificate: Some(certificate) }));
        }

        let login = format!(" required username={} ", security::jaas::quote(&self.principal_name()));
        let is_for_user = secret.text(secret::JAAS_CONFIG).is_some_and(|config| config.contains(&login));
        if !is_for_user || !secret.password().is_some_and(is_usable) {
            return Err(self.lacks("password"));
        }
        Ok(Some(Adoption { secret, certificate: None }))
    }

    /// The verdict on a user that relies on a password which Kafka lacks, as an exported one does in another cluster.
    pub(super) fn missing_password(&self, account: &Account) -> Option<Verdict> {
        let expects_password = self.spec.expects_password == Some(true) && self.spec.authentication.is_none();
        let can_log_in = account.credentials.keys().any(|it| !account.suspended_credentials.contains(it));
        if !expects_password || can_log_in {
            return None;
        }

        let message = format!(
            "{} cannot log in, because Kafka has no password for it: set spec.authentication, which generates one or \
             takes it from a Secret; if the user logs in otherwise, remove spec.expectsPassword",
            self.principal()
        );
        Some(Verdict::reconciling(Reason::PasswordNotFound, message))
    }

    fn adopted_certificate(&self, facts: &Facts<'_>, secret: &Secret) -> Result<IssuedCertificate, Verdict> {
        let [certificate, key] =
            [secret::USER_CERTIFICATE, secret::USER_KEY].map(|key| secret.text(key).unwrap_or_default());
        let info =
            CertifiedKey::parse(certificate, key).and_then(|pair| CertificateInfo::parse(&pair.certificate));
        let Some(info) = info.ok().filter(|info| info.common_name == self.common_name()) else {
            return Err(self.lacks("certificate and key"));
        };

        let ca = self.clients_ca(facts, facts.cluster.listener_of(self)?)?;
        if !pki::is_signed_by(certificate, ca) {
            return Err(self.not_adopted(&format!(
                "the clients CA of KafkaCluster '{}' has not signed its certificate: import Strimzi's in \
                 spec.certificateAuthorities.clients there, or delete the Secret to get a new certificate",
                self.spec.cluster
            )));
        }
        Ok(IssuedCertificate {
            serial_number: info.serial,
            not_after: info.not_after.to_string(),
            revoking: false,
        })
    }

    fn lacks(&self, credentials: &str) -> Verdict {
        self.not_adopted(&format!(
            "it has no {credentials} of User:{}: give the resource the user name and the type of authentication that it had \
             under Strimzi",
            self.principal_name()
        ))
    }

    fn not_adopted(&self, cause: &str) -> Verdict {
        Verdict::stalled(
            Reason::SecretExists,
            format!("the Secret '{}' is not adopted, because {cause}", self.name),
        )
    }
}

fn is_strimzi_user(secret: &Secret) -> bool {
    secret.labels.get("strimzi.io/kind").is_some_and(|kind| kind == "KafkaUser")
}
