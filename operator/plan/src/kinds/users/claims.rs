//! A principal that a resource has owned has access only while a resource claims it (docs/decisions/0016).
//!
//! Kafka has an entry for each such principal, which the brokers read as a [`security::claims::Claim`]. A deletion that is
//! seen removes the entry with the principal. [`review`] finds the others by comparing the entries with the resources, so
//! it does not matter what was away when a resource was deleted:
//!
//! - The entry of a claimed principal is confirmed for the cluster's latest start. Until then the brokers put its logins
//!   off, so that neither a deleted user nor a replaced password works for a moment.
//! - An unclaimed principal is suspended, unless its resource had `deletionPolicy: Retain`.
//! - Its credentials leave the backup an hour later. After a rebuild, its resource may only be late.

use std::collections::BTreeMap;

use api::{DeletionPolicy, IssuedCertificate, KafkaUserStatus};
use jiff::{SignedDuration, Timestamp};
use security::certificate::Serial;
pub use security::claims::REFUSED_PREFIX;
use security::claims::{ClaimEnd, Revocation, USER_PREFIX, refused_key};

use super::{ManagedUser, SavedCredentials};
use crate::Reason;
use crate::objects::secret_backup::user_entry;
use crate::rules::grants::Grants;
use crate::rules::recovery::{Inheritance, OwnerEntry, Owning, Recovery};

/// How long after the suspension of a user its resource still gets the credentials from the backup.
const RETURN_TIME_MAX: SignedDuration = SignedDuration::from_hours(1);
/// How long Kafka names a revoked certificate. By then every kubelet has delivered the list of refused certificates.
const REFUSAL_TIME: SignedDuration = SignedDuration::from_hours(1);

/// The reasons of a resource that has not met its brokers, or whose changes have not reached them.
const NOT_APPLIED: [Reason; 7] = [
    Reason::ClusterNotFound,
    Reason::ClusterDeleted,
    Reason::ClusterStopped,
    Reason::ClusterNotReady,
    Reason::NamespaceNotListed,
    Reason::Restoring,
    Reason::KafkaFails,
];
/// The reasons of a resource that waits for its cluster's bucket. An outage of the store must not lock its user out.
const AWAITS_BUCKET: [Reason; 2] = [Reason::WaitingForBucket, Reason::RestoringSecrets];

/// A key among the resource owners, and its new value; `None` removes it.
pub type EntryChange = (String, Option<String>);

/// One atomic change of what Kafka records of a principal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClaimChange {
    /// The change of the principal's entry.
    pub entry: EntryChange,
    /// What the principal loses with it.
    pub revocation: Revocation,
    /// The entries of the certificates that are revoked with it.
    pub refusals: Vec<EntryChange>,
}

impl ManagedUser {
    /// Whether the principal keeps its access when the resource is deleted. A tenant's must end with the tenant's grant.
    pub fn is_retained(&self) -> bool {
        self.spec.deletion_policy == Some(DeletionPolicy::Retain) && !self.is_foreign()
    }

    /// Records that the resource owns what `status` lists; `None` if the cluster stores no owners.
    pub fn confirmation(
        &self,
        recovery: &Recovery,
        status: &KafkaUserStatus,
        revocation: Revocation,
        now: Timestamp,
    ) -> Option<ClaimChange> {
        let entry = self.entry(recovery, status)?;
        let refusals = refusals(&status.certificates, now);
        Some(ClaimChange { entry: (self.owner_key(), Some(entry.to_text())), revocation, refusals })
    }

    /// Records a deletion, after which only the parts in `status` are left. Without any, the entry goes too, or a later
    /// resource would take over a user that an administrator creates under that name.
    pub fn removal(
        &self,
        recovery: &Recovery,
        status: &KafkaUserStatus,
        now: Timestamp,
    ) -> Option<ClaimChange> {
        let mut entry = self.entry(recovery, status)?;
        entry.owner.end = Some(ClaimEnd::Suspended);
        let (text, revocation) = if !status.managed.is_empty() {
            (Some(entry.to_text()), Revocation::Access)
        } else if self.status.managed == [api::UserPart::Quotas] && self.status.certificates.is_empty() {
            (None, Revocation::Nothing)
        } else {
            (None, Revocation::Tokens)
        };
        let refusals = refusals(&status.certificates, now);
        Some(ClaimChange { entry: (self.owner_key(), text), revocation, refusals })
    }

    /// Records that the principal has left Git on purpose.
    pub fn release(&self, recovery: &Recovery) -> Option<ClaimChange> {
        let entry = self.entry(recovery, &self.status)?;
        Some(ended(self.owner_key(), entry, ClaimEnd::Released))
    }

    /// Suspends what the recorded owner has left, for a resource that replaces its credentials and will own `status`.
    pub fn succession(
        &self,
        inheritance: &Inheritance,
        status: &KafkaUserStatus,
        now: Timestamp,
    ) -> Option<ClaimChange> {
        let entry = inheritance.entry(&self.owner_key())?.clone();
        let change = ended(self.owner_key(), entry, ClaimEnd::Suspended);
        Some(ClaimChange { refusals: refusals(&status.certificates, now), ..change })
    }

    fn entry(&self, recovery: &Recovery, status: &KafkaUserStatus) -> Option<OwnerEntry> {
        let user = ManagedUser { status: status.clone(), ..self.clone() };
        let mut entry = OwnerEntry::new(recovery, &user)?;
        entry.owner.confirmed_for = Some(recovery.started_ms);
        Some(entry)
    }

    /// Whether the status is about the current spec, and has none of these reasons.
    fn has_verdict_other_than(&self, reasons: &[Reason]) -> bool {
        let ready = self.status.conditions.iter().find(|condition| condition.kind == "Ready");
        self.status.observed_generation == self.generation
            && ready.is_some_and(|ready| reasons.iter().all(|reason| ready.reason != reason.as_str()))
    }

    /// Whether the status says what has become of the current spec in Kafka.
    pub(super) fn is_judged(&self) -> bool {
        self.has_verdict_other_than(&NOT_APPLIED) && self.has_verdict_other_than(&AWAITS_BUCKET)
    }

    /// Whether the resource owns the principal of an entry, or may be about to take it back.
    fn holds(&self, key: &str, entry: &OwnerEntry, grants: &Grants) -> bool {
        let may_return =
            !self.is_deleting && !self.is_judged() && self.identity().namespace == entry.owner.namespace;
        self.owner_key() == key && (self.is_owner() || may_return) && self.denial(grants).is_none()
    }
}

/// What the comparison of one cluster's entries with its resources has found.
#[derive(Debug, Default)]
pub struct Review {
    /// The entries that confirm claims.
    pub confirmations: Vec<EntryChange>,
    /// The principals that were claimed when their entries were written, and that none of the resources claims.
    pub unclaimed: Vec<Unclaimed>,
    /// The principals that have been suspended, and whose credentials may be in the backup.
    pub suspended: Vec<Unclaimed>,
}

/// A principal that a resource has owned.
#[derive(Debug)]
pub struct Unclaimed {
    key: String,
    entry: OwnerEntry,
}

/// Compares the `stored` entries with all `users` of a cluster. Only a status that `is_trusted` confirms a claim.
pub fn review(
    grants: &Grants,
    stored: &BTreeMap<String, String>,
    users: &[&ManagedUser],
    is_trusted: impl Fn(&ManagedUser) -> bool,
) -> Review {
    let mut by_key = BTreeMap::<String, Vec<&ManagedUser>>::new();
    for user in users {
        by_key.entry(user.owner_key()).or_default().push(user);
    }

    let mut review = Review::default();
    for (key, rivals) in &by_key {
        let owners =
            rivals.iter().filter(|it| it.is_owner() && is_trusted(it) && it.denial(grants).is_none());
        let owner = owners.min_by_key(|owner| owner.precedence()).filter(|owner| !owner.is_deleting);
        let entry = stored.get(key).and_then(|text| OwnerEntry::parse(text));
        let confirmed = owner.and_then(|owner| confirmed_entry(owner, &grants.recovery, entry.as_ref()));
        review.confirmations.extend(confirmed.map(|entry| (key.clone(), Some(entry.to_text()))));
    }

    for (key, text) in stored {
        let Some(entry) = OwnerEntry::parse(text) else { continue };
        if by_key.get(key).into_iter().flatten().any(|user| user.holds(key, &entry, grants)) {
            continue;
        }

        // A user that 0.5.0 has left in force may be in use, so the status only reports it.
        let is_from_before_upgrade =
            entry.owner.confirmed_for.is_none() && !entry.is_inherited(&grants.recovery);
        match entry.owner.end {
            None if !is_from_before_upgrade => review.unclaimed.push(Unclaimed { key: key.clone(), entry }),
            Some(ClaimEnd::Suspended) if !entry.owner.is_withdrawn => {
                review.suspended.push(Unclaimed { key: key.clone(), entry });
            }
            _ => {}
        }
    }
    review
}

/// The entry of an owner, if it differs from the stored one and may replace that.
fn confirmed_entry(
    owner: &ManagedUser,
    recovery: &Recovery,
    stored: Option<&OwnerEntry>,
) -> Option<OwnerEntry> {
    let mut desired = owner.entry(recovery, &owner.status)?;
    let Some(stored) = stored else { return Some(desired) };

    // A later start counts for the brokers that have it, so it is never lowered.
    desired.owner.confirmed_for = desired.owner.confirmed_for.max(stored.owner.confirmed_for);
    let is_in_force = stored.owner.end.is_none() && stored.owner.confirmed_for == desired.owner.confirmed_for;
    let is_ungated = is_in_force || stored.owner.end.is_none() && stored.owner.confirmed_for.is_none();
    (desired != *stored && (is_ungated || owner.has_verdict_other_than(&NOT_APPLIED))).then_some(desired)
}

impl Unclaimed {
    /// The principal's name, as a status has it.
    pub fn name(&self) -> &str {
        self.key.strip_prefix(USER_PREFIX).unwrap_or(&self.key)
    }

    /// The namespace of its former resource; `None` for the cluster's own.
    pub fn namespace(&self) -> Option<&str> {
        self.entry.owner.namespace.as_deref()
    }

    /// Ends the claim, unless one of the `listed` resources of its namespace has it. Those must have been read from the API
    /// server after the entry: a watch may lag, or not cover the namespace.
    pub fn end(&self, grants: &Grants, listed: &[ManagedUser]) -> Option<ClaimChange> {
        if listed.iter().any(|user| user.holds(&self.key, &self.entry, grants)) {
            return None;
        }

        let end = if self.entry.owner.is_retained { ClaimEnd::Released } else { ClaimEnd::Suspended };
        let mut change = ended(self.key.clone(), self.entry.clone(), end);
        if self.entry.owner.confirmed_for.is_none() {
            // The restore has suspended it, and an administrator may have ended that since.
            change.revocation = Revocation::Nothing;
        }
        Some(change)
    }

    /// The name of its credentials in the backup.
    pub fn backup_entry(&self) -> String {
        user_entry(self.namespace(), &self.entry.owner.name, self.name())
    }

    /// The entry that sets the time at which its credentials leave the backup, unless it has one.
    pub fn schedule_withdrawal(&self, now: Timestamp) -> Option<EntryChange> {
        let mut entry = self.entry.clone();
        let due = (now + RETURN_TIME_MAX).as_second();
        entry.owner.withdraw_at.replace(due).is_none().then(|| (self.key.clone(), Some(entry.to_text())))
    }

    /// Whether that time has come.
    pub fn is_withdrawal_due(&self, now: Timestamp) -> bool {
        self.entry.owner.withdraw_at.is_some_and(|due| due <= now.as_second())
    }

    /// The entry after the withdrawal. It keeps the certificates that only the backup has named, so that a later resource
    /// revokes them.
    pub fn withdrawn(&self, saved: Option<&SavedCredentials>) -> EntryChange {
        let mut entry = self.entry.clone();
        entry.owner.add_certificates(saved.map_or(&[], SavedCredentials::certificates));
        entry.owner.is_withdrawn = true;
        (self.key.clone(), Some(entry.to_text()))
    }
}

fn ended(key: String, mut entry: OwnerEntry, end: ClaimEnd) -> ClaimChange {
    entry.owner.end = Some(end);
    let revocation = match end {
        ClaimEnd::Suspended => Revocation::Access,
        ClaimEnd::Released => Revocation::Nothing,
    };
    ClaimChange { entry: (key, Some(entry.to_text())), revocation, refusals: Vec::new() }
}

fn refusals(certificates: &[IssuedCertificate], now: Timestamp) -> Vec<EntryChange> {
    let revoked = certificates.iter().filter(|certificate| certificate.revoking);
    let serials = revoked.filter_map(|certificate| Serial::parse(&certificate.serial_number));
    serials.map(|serial| (refused_key(&serial), Some(now.to_string()))).collect()
}

/// Removes those of the `stored` refusals that the brokers' list has taken over.
pub fn expired_refusals(stored: &BTreeMap<String, String>, now: Timestamp) -> Vec<EntryChange> {
    let is_recent = |time: &str| time.parse().is_ok_and(|time| now.duration_since(time) < REFUSAL_TIME);
    let expired = stored.iter().filter(|(key, time)| key.starts_with(REFUSED_PREFIX) && !is_recent(time));
    expired.map(|(key, _)| (key.clone(), None)).collect()
}
