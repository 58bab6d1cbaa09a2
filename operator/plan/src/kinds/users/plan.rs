//! The plan for one user, from what Kafka and its Secret contain.
//!
//! A resource that owns nothing yet changes nothing while it has a problem. An owner's problem blocks only the part
//! that it concerns, so that a broken Secret cannot keep a withdrawn right in force.

use std::collections::BTreeSet;

use api::{IssuedCertificate, KafkaUserStatus, UserPart};
use jiff::Timestamp;
use security::acl::Permission;
use security::claims::Revocation;

use super::account::{self, Account, Changes, ITERATIONS};
use super::credentials::{Credentials, revoke};
use super::refused::RefusedList;
use super::{ClusterFacts, ManagedUser};
use crate::Reason;
use crate::objects::secret::Secret;
use crate::objects::verdict::{ResourceEvent, Verdict};
use crate::rules::external::External;
use crate::rules::grants::Grants;
use crate::rules::recovery::{Inheritance, Owning};
use crate::rules::secret_access::SecretRules;

/// What is observed for one user.
#[derive(Clone, Copy, Debug)]
pub struct Facts<'a> {
    /// The resource's UID.
    pub uid: &'a str,
    /// Its cluster.
    pub cluster: &'a ClusterFacts,
    /// What its cluster allows.
    pub grants: &'a Grants,
    /// Its principal in Kafka.
    pub account: &'a Account,
    /// The Secret that has the resource's name.
    pub secret: Option<&'a Secret>,
    /// The Secret that the spec takes the password from.
    pub password_secret: Option<&'a Secret>,
    /// Which Secrets the resources of its namespace may read.
    pub secret_rules: &'a SecretRules,
    /// The certificates that the cluster refuses.
    pub refused: &'a RefusedList,
    /// The time.
    pub now: Timestamp,
}

/// What to do for one user, in the order of the fields. It is safe to stop after any step.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Whether the resource replaces the credentials of the recorded owner, whose access is then [suspended
    /// first](ManagedUser::succession). Otherwise its password would stay in force if a later step failed.
    pub is_succession: bool,
    /// The status to write first: what the resource owns from here on.
    pub claim: KafkaUserStatus,
    /// The Secret as it must be; `None` if it is not to be touched.
    pub secret: Option<Secret>,
    /// The changes in Kafka.
    pub changes: Changes,
    /// What the principal loses when the claim is confirmed: the tokens that replaced credentials may have created.
    pub revocation: Revocation,
    /// The verdict once every step has succeeded.
    pub verdict: Verdict,
    /// An event to publish after the last step.
    pub event: Option<ResourceEvent>,
    /// The parts that the resource owns after the last step.
    remaining: Vec<UserPart>,
}

impl Plan {
    /// The status after the last step, given the resource version of [`Plan::secret`].
    pub fn record(&self, secret_version: Option<&str>) -> KafkaUserStatus {
        let mut record = KafkaUserStatus { managed: self.remaining.clone(), ..self.claim.clone() };
        if let Some(secret) = &self.secret {
            record.secret_version = secret.password().and(secret_version).map(str::to_owned);
        }
        record
    }

    /// Reduces the plan to what does not depend on the Secret, after the Secret could not be written.
    pub fn skip_secret(&mut self, verdict: Verdict) {
        self.verdict = verdict;
        self.secret = None;
        self.revocation = Revocation::Nothing;
        self.event = None;
        self.remaining = self.claim.managed.clone();
        if self.changes.set_credential.take().is_some() {
            self.changes.delete_credentials.clear();
        }
    }
}

impl ManagedUser {
    /// The plan for a resource that the cluster allows and that no other resource blocks.
    ///
    /// # Errors
    /// The reason why nothing can be done.
    pub fn plan(&self, facts: &Facts<'_>) -> Result<Plan, Verdict> {
        self.plan_with(facts, &Inheritance::default())
    }

    /// Like [`Self::plan`], but the resource gets back the parts that Kafka has recorded for it.
    ///
    /// # Errors
    /// The reason why nothing can be done.
    pub fn plan_with(&self, facts: &Facts<'_>, inheritance: &Inheritance) -> Result<Plan, Verdict> {
        let Facts { account, .. } = facts;
        let principal = self.principal();
        if principal != self.declared_principal() {
            let message = format!(
                "the resource owns {principal}, but its spec names another principal: undo the change, or create \
                 another KafkaUser"
            );
            return Err(Verdict::stalled(Reason::NotPossible, message));
        }
        let inherited = inheritance.ownership(self).filter(|_| !self.is_owner());
        let owned: BTreeSet<UserPart> =
            inherited.map_or(&self.status.managed, |it| &it.parts).iter().copied().collect();
        let quotas = self.effective_quotas(facts.grants);
        let declared = self.declared_parts(facts.grants);

        // A new resource must not inherit permissions either, so even the parts that it does not declare count.
        let mut foreign = &account.parts() - &owned;
        foreign.retain(|part| !(self.is_owner() || inherited.is_some()) || declared.contains(part));
        let is_restored = self.is_restored(facts, inheritance);
        let adopts = is_restored || (self.spec.adopt && !self.is_foreign());
        let conflict = (!foreign.is_empty() && !adopts).then(|| self.exists(&foreign));
        let mut taken = if conflict.is_some() { &declared - &foreign } else { declared };

        let (rules, ungranted) = self.granted_rules(facts.grants);
        let ungranted = ungranted.or_else(|| self.quota_refusal(facts.grants));
        let mut certificates = self.unexpired_certificates(facts.now);
        if let Some(restored) = self.restored_certificate(facts)
            && certificates.iter().all(|known| known.serial_number != restored.serial_number)
        {
            certificates.push(restored);
        }
        // A deletion that was missed has revoked none of the predecessor's certificates.
        let predecessor = inheritance.owner(&self.owner_key()).filter(|_| !self.is_owner());
        let mut left = Vec::from_iter(predecessor.into_iter().flat_map(|it| it.certificates_to_revoke()));
        left.retain(|left| certificates.iter().all(|known| known.serial_number != left.serial_number));
        // In a drill they are the original's, whose clients must work after a takeover. That revokes those that the backup lacks.
        let mut for_takeover = Vec::new();
        if facts.grants.recovery.is_drill {
            for_takeover.extend(left.drain(..).map(|it| IssuedCertificate { revoking: false, ..it }));
        }
        certificates.splice(..0, left);

        let credentials = match conflict.as_ref().filter(|_| foreign.contains(&UserPart::Credentials)) {
            Some(conflict) => Err(conflict.clone()),
            None => self.credentials(facts, certificates.clone()),
        };
        let credentials = credentials.and_then(|credentials| self.protect_password(facts, credentials));
        let problem = ungranted.or(conflict).or_else(|| credentials.as_ref().err().cloned());
        if let Some(problem) = problem.as_ref().filter(|_| !self.is_owner()) {
            return Err(problem.clone());
        }

        // Parts that cannot be changed at present keep their current owner.
        let mut blocked = BTreeSet::new();
        blocked.extend(credentials.is_err().then_some(UserPart::Credentials));
        blocked.extend(account.acls.is_none().then_some(UserPart::Acls));
        taken.retain(|part| owned.contains(part) || !blocked.contains(part));
        let managed = &owned | &taken;
        let Credentials { secret, mut certificates, has_listener, event } = credentials
            .unwrap_or(Credentials { secret: None, certificates, has_listener: false, event: None });
        certificates.splice(..0, for_takeover);

        let password = secret.as_ref().and_then(Secret::password);
        let has_other_password = password.is_some() && password != facts.secret.and_then(Secret::password);
        let revokes_certificates = certificates.iter().any(|certificate| certificate.revoking);
        let is_succession = inherited.is_some() && (has_other_password || revokes_certificates);

        let mut changes = Changes::default();
        if managed.contains(&UserPart::Credentials) && !blocked.contains(&UserPart::Credentials) {
            let desired = account::mechanism(&self.spec);
            changes.set_credential = desired.filter(|desired| {
                account.credentials.get(desired) != Some(&ITERATIONS)
                    || account.suspended_credentials.contains(desired)
            });
            changes.delete_credentials =
                account.credentials.keys().copied().filter(|mechanism| Some(*mechanism) != desired).collect();
        }
        if let Some(live) = account.acls.as_ref().filter(|_| managed.contains(&UserPart::Acls)) {
            let allows = live.iter().filter(|acl| is_succession && acl.permission == Permission::Allow);
            let suspended = allows.chain(&account.suspended_acls).cloned().collect();
            changes.change_acls(live, &suspended, &account::acls(&rules, &principal));
        }
        if managed.contains(&UserPart::Quotas) {
            changes.change_quotas(&account.quotas, quotas.as_ref());
        }
        let problem = problem.or_else(|| {
            (account.acls.is_none() && !rules.is_empty()).then(|| self.without_authorizer(facts.cluster))
        });
        let problem = problem.or_else(|| self.missing_password(account));

        if facts.grants.external.as_ref().is_some_and(External::is_observed) {
            return Err(problem.unwrap_or_else(|| self.observed(account, changes)));
        }
        let not_deleted = self.withhold_deletions(facts, &mut changes);
        if not_deleted.is_some() {
            // The resource stays the owner, so that it finishes once it may.
            blocked.extend(&owned - &taken);
        }
        let problem = problem.or(not_deleted);

        let has_new_password = facts.secret.is_none()
            && self.spec.password_ref().is_none()
            && secret.as_ref().and_then(Secret::password).is_some();
        let was_applied = self.is_ready() && !self.has_new_max_quotas(facts.grants);
        let event = if (is_restored || inherited.is_some()) && has_new_password {
            let note = format!("{principal} has returned without its Secret, and has a new password");
            Some(ResourceEvent { is_warning: true, reason: Reason::PasswordChanged, note })
        } else if !foreign.is_empty() && adopts {
            let note = format!("{principal} already existed in Kafka and is managed by this resource");
            Some(ResourceEvent { is_warning: false, reason: Reason::Adopted, note })
        } else if was_applied && problem.is_none() && changes != Changes::default() {
            let note =
                format!("{principal} was changed directly in Kafka; {}", changes.describe().join(", "));
            Some(ResourceEvent { is_warning: true, reason: Reason::Drift, note })
        } else {
            event
        };
        if let Some(password) = password {
            let is_applied = |live: &Secret| {
                self.status.secret_version.as_ref() == Some(&live.version)
                    && live.password() == Some(password)
            };
            if !facts.secret.is_some_and(is_applied) {
                changes.set_credential = account::mechanism(&self.spec);
            }
        }

        // The claim drops the version of a replaced password, so that an interrupted replacement still ends the tokens.
        let had_password = self.status.secret.is_some() && owned.contains(&UserPart::Credentials);
        let is_versioned = facts.secret.is_some_and(|live| !live.version.is_empty());
        let was_interrupted = password.is_some() && is_versioned && self.status.secret_version.is_none();
        let replaces_password = had_password && (has_other_password || was_interrupted);
        let is_unproven_heir = inherited.is_some() && !is_restored;
        // An adopted or released user has tokens of other credentials, and so may the name of one that was deleted.
        let has_other_certificate =
            certificate(secret.as_ref()).is_some_and(|issued| certificate(facts.secret) != Some(issued));
        let issues_credentials = !self.is_owner() && (has_other_password || has_other_certificate);
        let ends_tokens = replaces_password
            || revokes_certificates
            || is_unproven_heir
            || issues_credentials
            || !changes.delete_credentials.is_empty();

        let has_secret =
            secret.is_some() || blocked.contains(&UserPart::Credentials) && self.status.secret.is_some();
        let quota_note = self.quota_note(facts.grants);
        let verdict = problem.unwrap_or_else(|| match account::mechanism(&self.spec) {
            Some(mechanism) if !has_listener && facts.grants.external.is_some() => Verdict::ready(format!(
                "the user matches its spec, but its Secret has no address, because the operator itself does not log in \
                 with {mechanism}{quota_note}"
            )),
            Some(mechanism) if !has_listener => Verdict::ready(format!(
                "the user matches its spec, but no listener of KafkaCluster '{}' accepts {mechanism}, so the Secret \
                 has no address{quota_note}",
                self.spec.cluster
            )),
            None if principal.is_group() && facts.grants.external.is_none() && !facts.cluster.reads_groups() => {
                Verdict::ready(format!(
                    "the group matches its spec, but its ACLs apply to no client, because no listener of KafkaCluster \
                     '{}' has a groupsClaim",
                    self.spec.cluster
                ))
            }
            _ => Verdict::ready(format!("the user matches its spec{quota_note}")),
        });
        Ok(Plan {
            is_succession,
            revocation: if ends_tokens { Revocation::Tokens } else { Revocation::Nothing },
            claim: KafkaUserStatus {
                secret_version: self.status.secret_version.clone().filter(|_| !has_other_password),
                managed: managed.iter().copied().collect(),
                secret: has_secret.then(|| self.name.clone()),
                certificates,
                ..self.claim()
            },
            secret,
            changes,
            verdict,
            event,
            remaining: (&taken | &(&owned & &blocked)).into_iter().collect(),
        })
    }

    /// The parts that the spec declares, and the quotas that a grant imposes.
    pub(super) fn declared_parts(&self, grants: &Grants) -> BTreeSet<UserPart> {
        let mut parts = account::declared_parts(&self.spec);
        parts.extend(self.effective_quotas(grants).is_some().then_some(UserPart::Quotas));
        parts
    }

    /// The status once the resource's parts are deleted in Kafka, except for those in `remaining`. Its certificates
    /// are still to be refused.
    pub fn revoked(&self, remaining: Vec<UserPart>, now: Timestamp) -> KafkaUserStatus {
        let mut certificates = self.unexpired_certificates(now);
        revoke(&mut certificates);
        KafkaUserStatus { managed: remaining, secret_version: None, certificates, ..self.status.clone() }
    }

    /// The verdict on a user whose ACLs the brokers do not accept.
    pub fn without_authorizer(&self, cluster: &ClusterFacts) -> Verdict {
        let name = &self.spec.cluster;
        if self.status.external_cluster.is_some() {
            let message = format!(
                "the user's ACLs are not stored, because the brokers of KafkaExternalCluster '{name}' have no \
                 authorizer: configure one there, or remove spec.authorization here"
            );
            return Verdict::stalled(Reason::AuthorizationDisabled, message);
        }
        if cluster.has_authorization {
            let message =
                format!("waiting for the nodes of KafkaCluster '{name}' to restart with authorization");
            return Verdict::reconciling(Reason::AuthorizationPending, message);
        }
        let message = format!(
            "the user's ACLs are not stored, because KafkaCluster '{name}' allows every request: set \
             spec.authorization there, at first with enforce: false, or remove spec.authorization here"
        );
        Verdict::stalled(Reason::AuthorizationDisabled, message)
    }

    fn exists(&self, parts: &BTreeSet<UserPart>) -> Verdict {
        let names = parts.iter().map(|part| match part {
            UserPart::Credentials => "credentials",
            UserPart::Acls => "ACLs",
            UserPart::Quotas => "quotas",
        });
        let advice = if self.is_foreign() {
            "spec.adopt works only in the cluster's own namespace, so use another name, or ask the \
                     cluster's administrator who uses them"
        } else {
            "set spec.adopt to true to take them over, or use another name"
        };

        let message = format!(
            "Kafka has {} for {} that this resource did not create: {advice}",
            names.collect::<Vec<_>>().join(" and "),
            self.principal()
        );
        Verdict::stalled(Reason::UserExists, message)
    }
}

fn certificate(secret: Option<&Secret>) -> Option<&str> {
    secret?.text(super::secret::USER_CERTIFICATE)
}
