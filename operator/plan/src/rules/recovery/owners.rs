//! The record of which resource owns each topic, user, subject and group. It is in Kafka, so the backup has it.
//!
//! An entry names the `KafkaCluster` for which it was written. A restored cluster inherits the entries of others: each
//! counts until its name has an owner again, and so gives ownership only once.

use std::collections::BTreeMap;

use api::UserPart;
use serde::{Deserialize, Serialize};

use super::{Owning, Recovery};
use crate::objects::verdict::Verdict;

/// The longest key that brokers accept.
const KEY_BYTES_MAX: usize = 2048;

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
    /// Whether the operator issues the user's certificates. Brokers read this and `parts`, to suspend restored users.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) has_certificate: bool,
    /// The `status.inheritedConfig` of a topic.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) inherited_config: Vec<String>,
}

#[derive(PartialEq, Serialize, Deserialize)]
struct Entry {
    cluster: String,
    #[serde(flatten)]
    owner: Ownership,
}

impl Entry {
    fn parse(text: &str) -> Option<Self> {
        serde_json::from_str(text).ok()
    }

    fn is_inherited(&self, recovery: &Recovery) -> bool {
        recovery.is_restored && recovery.cluster_uid.as_ref() != Some(&self.cluster)
    }
}

/// The changes that make the `stored` entries of a kind name the owners among `resources`. Those are all that the cluster
/// allows, oldest first. Without a backup, no entry is added.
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
        if key.len() <= KEY_BYTES_MAX && (recovery.has_backup || stored.contains_key(&key)) {
            desired.entry(key).or_insert_with(|| Entry { cluster: cluster.clone(), owner });
        }
    }

    let entry = |key: &String| Entry::parse(stored.get(key)?);
    let ended = stored
        .keys()
        .filter(|key| !desired.contains_key(*key) && entry(key).is_some_and(|it| !it.is_inherited(recovery)));
    let changed = desired.iter().filter(|(key, desired)| entry(key).as_ref() != Some(desired));
    let changed = changed.map(|(key, desired)| (key.clone(), Some(serde_json::json!(desired).to_string())));
    ended.map(|key| (key.clone(), None)).chain(changed).collect()
}

/// The entry that names a resource as an owner, for a cluster that keeps such entries.
pub fn owner_entry(recovery: &Recovery, resource: &impl Owning) -> Option<(String, Option<String>)> {
    let cluster = recovery.cluster_uid.clone().filter(|_| recovery.has_backup || recovery.is_restored)?;
    let key = Some(resource.owner_key()).filter(|key| key.len() <= KEY_BYTES_MAX)?;
    let entry = Entry { cluster, owner: resource.ownership()? };
    Some((key, Some(serde_json::json!(entry).to_string())))
}

/// The owners in the backup whose names have had no owner since the restore.
#[derive(Clone, Debug, Default)]
pub struct Inheritance(BTreeMap<String, Ownership>);

impl Inheritance {
    /// From the entries that the brokers store.
    pub fn new(recovery: &Recovery, stored: BTreeMap<String, String>) -> Self {
        let entries = stored.into_iter().filter_map(|(key, text)| Some((key, Entry::parse(&text)?)));
        Self(entries.filter(|(_, it)| it.is_inherited(recovery)).map(|(key, it)| (key, it.owner)).collect())
    }

    /// What the backup says that this resource owned.
    pub fn ownership(&self, resource: &impl Owning) -> Option<&Ownership> {
        self.0.get(&resource.owner_key()).filter(|owner| resource.is_named_by(owner))
    }

    /// The other resource that owned what this one declares.
    pub(crate) fn other_owner(&self, resource: &impl Owning) -> Option<&Ownership> {
        self.0.get(&resource.owner_key()).filter(|owner| !resource.is_named_by(owner))
    }

    /// Whether `resource` comes before `rival`, whichever is older.
    pub fn prefers<R: Owning>(&self, resource: &R, rival: &R) -> bool {
        !rival.has_claimed()
            && (self.ownership(resource).is_some() || self.is_reserved(rival))
            && self.ownership(rival).is_none()
    }

    fn is_reserved(&self, resource: &impl Owning) -> bool {
        resource.takes_existing() && self.other_owner(resource).is_some()
    }

    /// Why a resource must leave its name to the owner in the backup. `rivals` are not being deleted.
    pub fn refusal<'a, R: Owning + 'a>(
        &self,
        resource: &R,
        mut rivals: impl Iterator<Item = &'a R>,
    ) -> Option<Verdict> {
        let owner = self.other_owner(resource).filter(|_| !resource.has_claimed())?;
        let advice = if rivals.any(|rival| self.ownership(rival).is_some()) {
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
            "in the restored backup, {} belongs to the resource '{}' in {namespace}: {advice}",
            resource.owner_key(),
            owner.name
        );
        Some(Verdict::stalled(R::TAKEN, message))
    }
}
