//! The record of which resource owns each topic, user, subject and group. It is in Kafka, so it outlives the resources,
//! and the backup has it.
//!
//! The entry of a topic or user stays until that is deleted, and lets a later resource of the same namespace take it back.
//!
//! An entry also names the `KafkaCluster` for which it was written. A restored cluster inherits the entries of others:
//! each counts until its name has an owner again.

use std::collections::BTreeMap;

use api::{IssuedCertificate, UserPart};
use security::claims::ClaimEnd;
use serde::{Deserialize, Serialize};

use super::{Owning, Recovery};
use crate::objects::verdict::Verdict;

/// The longest key that brokers accept.
const KEY_BYTES_MAX: usize = 2048;
/// As many certificates as a user can have, and as fit into an entry.
const CERTIFICATE_COUNT_MAX: usize = 16;

/// A resource and what it owns. Backups keep this JSON, so fields may only be added.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Ownership {
    /// `None` for the cluster's own namespace, whichever that is after a restore.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) namespace: Option<String>,
    pub(crate) name: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) topic_id: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) parts: Vec<UserPart>,
    /// Whether the operator issues the user's certificates. Brokers read this, `parts`, `confirmed_for` and `end` as a
    /// [`security::claims::Claim`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) has_certificate: bool,
    /// The start of the cluster for which a user's claim was last confirmed; `None` in the entries of 0.5.0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) confirmed_for: Option<i64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) end: Option<ClaimEnd>,
    /// The expiry of each valid certificate by its serial number, so that a successor can revoke them without the status.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) certificates: BTreeMap<String, String>,
    /// Whether the user is released, and not suspended, when its resource is gone.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_retained: bool,
    /// When the credentials of a suspended user leave the backup, in seconds since 1970.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) withdraw_at: Option<i64>,
    /// Whether they have left it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_withdrawn: bool,
    /// The `status.inheritedConfig` of a topic.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) inherited_config: Vec<String>,
}

impl Ownership {
    /// The id of the topic that the resource owned.
    pub fn topic_id(&self) -> Option<&str> {
        self.topic_id.as_deref()
    }

    /// The user's certificates, each to be revoked.
    pub fn certificates_to_revoke(&self) -> impl Iterator<Item = IssuedCertificate> {
        self.certificates.iter().map(|(serial_number, not_after)| IssuedCertificate {
            serial_number: serial_number.clone(),
            not_after: not_after.clone(),
            revoking: true,
        })
    }

    /// Adds those of a user's certificates that are not revoked. Beyond the limit, the first to expire are left out.
    pub(crate) fn add_certificates(&mut self, certificates: &[IssuedCertificate]) {
        let valid = certificates.iter().filter(|certificate| !certificate.revoking);
        self.certificates.extend(valid.map(|it| (it.serial_number.clone(), it.not_after.clone())));

        let mut by_expiry = Vec::from_iter(std::mem::take(&mut self.certificates));
        by_expiry.sort_by(|(_, one), (_, other)| other.cmp(one));
        self.certificates = by_expiry.into_iter().take(CERTIFICATE_COUNT_MAX).collect();
        self.has_certificate |= !self.certificates.is_empty();
    }

    /// The resource's name, after its namespace if that is not the cluster's.
    pub fn resource(&self) -> String {
        match &self.namespace {
            Some(namespace) => format!("{namespace}/{}", self.name),
            None => self.name.clone(),
        }
    }
}

/// What Kafka stores under a key.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct OwnerEntry {
    cluster: String,
    #[serde(flatten)]
    pub(crate) owner: Ownership,
}

impl OwnerEntry {
    /// The entry that names a resource as an owner, for a cluster that keeps such entries.
    pub(crate) fn new(recovery: &Recovery, resource: &impl Owning) -> Option<Self> {
        let cluster = recovery.cluster_uid.clone().filter(|_| resource.owner_key().len() <= KEY_BYTES_MAX)?;
        Some(Self { cluster, owner: resource.ownership()? })
    }

    pub(crate) fn parse(text: &str) -> Option<Self> {
        serde_json::from_str(text).ok()
    }

    pub(crate) fn to_text(&self) -> String {
        serde_json::json!(self).to_string()
    }

    /// Whether it came with a restored backup.
    pub(crate) fn is_inherited(&self, recovery: &Recovery) -> bool {
        recovery.is_restored && recovery.cluster_uid.as_ref() != Some(&self.cluster)
    }
}

/// The changes that give an entry to each owner among `resources`. Those are all that the cluster allows, oldest first.
pub fn owner_changes<'a, R: Owning + 'a>(
    recovery: &Recovery,
    stored: &BTreeMap<String, String>,
    resources: impl IntoIterator<Item = &'a R>,
) -> Vec<(String, Option<String>)> {
    let Some(cluster) = recovery.cluster_uid.as_ref().filter(|_| !recovery.is_unfinished) else {
        return Vec::new();
    };

    let mut desired = BTreeMap::new();
    for (key, owner) in resources.into_iter().filter_map(|it| Some((it.owner_key(), it.ownership()?))) {
        let is_needed = R::IS_REMEMBERED || recovery.has_backup || stored.contains_key(&key);
        if is_needed && key.len() <= KEY_BYTES_MAX {
            desired.entry(key).or_insert_with(|| OwnerEntry { cluster: cluster.clone(), owner });
        }
    }

    desired.retain(|key, desired| {
        stored.get(key).and_then(|text| OwnerEntry::parse(text)).as_ref() != Some(desired)
    });
    desired.into_iter().map(|(key, entry)| (key, Some(entry.to_text()))).collect()
}

/// The `stored` entries whose names none of `resources` has claimed, by key. An inherited one waits for its resource, and
/// is left out.
pub fn unclaimed_owners<'a, R: Owning + 'a>(
    recovery: &Recovery,
    stored: &BTreeMap<String, String>,
    resources: impl IntoIterator<Item = &'a R>,
) -> BTreeMap<String, Ownership> {
    let mut entries = parse(stored);
    for resource in resources.into_iter().filter(|resource| resource.has_claimed()) {
        entries.remove(&resource.owner_key());
    }

    entries.retain(|_, entry| !entry.is_inherited(recovery));
    entries.into_iter().map(|(key, entry)| (key, entry.owner)).collect()
}

/// The entry that names a resource as an owner, for a cluster that keeps such entries.
pub fn owner_entry(recovery: &Recovery, resource: &impl Owning) -> Option<(String, Option<String>)> {
    Some((resource.owner_key(), Some(OwnerEntry::new(recovery, resource)?.to_text())))
}

fn parse(stored: &BTreeMap<String, String>) -> BTreeMap<String, OwnerEntry> {
    stored.iter().filter_map(|(key, text)| Some((key.clone(), OwnerEntry::parse(text)?))).collect()
}

/// What resources without a claim inherit from the recorded owners of their names.
#[derive(Clone, Debug, Default)]
pub struct Inheritance(BTreeMap<String, FormerOwner>);

#[derive(Clone, Debug)]
struct FormerOwner {
    entry: OwnerEntry,
    /// Whether the entry came with a restored backup, and its name has had no owner since.
    is_restored: bool,
}

/// How a resource relates to the recorded owner of its name. The closest relation is the smallest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Relation {
    Same,
    Renamed,
    Unrelated,
}

impl Inheritance {
    /// From the entries of one kind that the brokers store.
    pub fn new<R: Owning>(recovery: &Recovery, stored: &BTreeMap<String, String>) -> Self {
        let former = parse(stored).into_iter().map(|(key, entry)| {
            let is_restored = entry.is_inherited(recovery);
            (key, FormerOwner { entry, is_restored })
        });
        Self(former.filter(|(_, former)| R::IS_REMEMBERED || former.is_restored).collect())
    }

    /// The recorded owner of the name with this key, whichever resource that is.
    pub fn owner(&self, key: &str) -> Option<&Ownership> {
        self.entry(key).map(|entry| &entry.owner)
    }

    pub(crate) fn entry(&self, key: &str) -> Option<&OwnerEntry> {
        self.0.get(key).map(|former| &former.entry)
    }

    /// What this resource owned, under its present name or a former one.
    pub fn ownership(&self, resource: &impl Owning) -> Option<&Ownership> {
        self.owner(&resource.owner_key()).filter(|_| self.relation(resource) != Relation::Unrelated)
    }

    /// What a resource of this very name owned in the backup from which the cluster was restored.
    pub fn restored_ownership(&self, resource: &impl Owning) -> Option<&Ownership> {
        let former = self.0.get(&resource.owner_key())?;
        (former.is_restored && self.relation(resource) == Relation::Same).then_some(&former.entry.owner)
    }

    /// The other resource that owned what this one declares.
    pub(crate) fn other_owner(&self, resource: &impl Owning) -> Option<&Ownership> {
        self.owner(&resource.owner_key()).filter(|_| self.relation(resource) == Relation::Unrelated)
    }

    /// Whether `resource` comes before `rival`, whichever is older.
    pub fn prefers<R: Owning>(&self, resource: &R, rival: &R) -> bool {
        !rival.has_claimed() && (self.relation(resource) < self.relation(rival) || self.is_reserved(rival))
    }

    fn relation<R: Owning>(&self, resource: &R) -> Relation {
        let identity = resource.identity();
        let owner = self.owner(&resource.owner_key()).filter(|owner| owner.namespace == identity.namespace);
        match owner {
            Some(owner) if owner.name == identity.name => Relation::Same,
            Some(_) if R::IS_REMEMBERED => Relation::Renamed,
            _ => Relation::Unrelated,
        }
    }

    fn is_reserved(&self, resource: &impl Owning) -> bool {
        resource.takes_existing() && self.other_owner(resource).is_some()
    }

    /// Why a resource must leave its name to the recorded owner. `rivals` are not being deleted.
    pub fn refusal<'a, R: Owning + 'a>(
        &self,
        resource: &R,
        mut rivals: impl Iterator<Item = &'a R>,
    ) -> Option<Verdict> {
        let owner = self.owner(&resource.owner_key()).filter(|_| !resource.has_claimed())?;
        let advice = if rivals.any(|rival| self.relation(rival) < self.relation(resource)) {
            "change that resource instead".to_owned()
        } else if self.is_reserved(resource) {
            format!("apply that resource, or annotate this one with {}=true", super::ADOPT)
        } else {
            return None;
        };

        let namespace = owner
            .namespace
            .as_ref()
            .map_or("the cluster's namespace".to_owned(), |it| format!("namespace '{it}'"));
        let message = format!(
            "{} belongs to the resource '{}' in {namespace}: {advice}",
            resource.owner_key(),
            owner.name
        );
        Some(Verdict::stalled(R::TAKEN, message))
    }
}
