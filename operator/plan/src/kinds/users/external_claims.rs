//! The [claims](super::claims) of the users that resources have created in an external cluster.
//!
//! Those brokers store no owners and suspend nothing. So the record is a ConfigMap that outlives the
//! `KafkaExternalCluster`, and an unclaimed user loses its password and its ALLOW ACLs.

use std::collections::BTreeMap;

use api::{Deletable, PrincipalType, UserPart};
use jiff::{SignedDuration, Timestamp};
use security::Principal;
use serde::{Deserialize, Serialize};

use super::claims::EntryChange;
use super::{ManagedUser, typed_principal};
use crate::objects::secret_backup::user_entry;
use crate::rules::grants::Grants;

/// How long a new `KafkaExternalCluster` waits for the users that return with it, since a revocation cannot be undone.
const RETURN_TIME_MAX: SignedDuration = SignedDuration::from_secs(60);

/// A user that a resource has created. The ConfigMap has this JSON, so fields may only be added.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct CreatedUser {
    cluster_id: String,
    username: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    principal_type: Option<PrincipalType>,
    /// What the resource owned.
    pub parts: Vec<UserPart>,
    /// The resource's namespace, name and time of creation.
    resource: (String, String, i64),
}

/// What the comparison of the record with an external cluster's resources has found.
#[derive(Debug, Default)]
pub struct Review {
    /// The changes of the ConfigMap.
    pub changes: Vec<EntryChange>,
    /// The users that none of the resources claims, by their keys.
    pub unclaimed: BTreeMap<String, CreatedUser>,
}

/// What becomes of a user that none of its cluster's resources seemed to claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// It may have a resource after all.
    Wait,
    /// Its resource has moved to another cluster, or another `KafkaExternalCluster` manages it now.
    Forget,
    /// It loses its access.
    Revoke,
}

impl ManagedUser {
    /// The key of its principal in the ConfigMap, which allows only some characters.
    pub fn created_user_key(&self) -> String {
        user_entry(None, "", &self.principal_name())
    }

    fn is_in(&self, cluster_id: &str) -> bool {
        self.status.external_cluster.as_ref().is_some_and(|bound| bound.cluster_id == cluster_id)
    }

    /// An adoption can stall for long, in order to protect the password that a revocation would delete.
    fn holds_external(&self) -> bool {
        self.is_owner() || !self.is_deleting && (self.spec.adopt || !self.is_judged())
    }
}

/// Compares the `stored` record with all `users` of the external cluster that has this id.
pub fn review(
    grants: &Grants,
    cluster_id: &str,
    stored: &BTreeMap<String, String>,
    users: &[&ManagedUser],
) -> Review {
    let parse = |(key, text): (&String, &String)| {
        Some((key.clone(), serde_json::from_str::<CreatedUser>(text).ok()?))
    };
    let mut desired: BTreeMap<String, CreatedUser> = stored.iter().filter_map(parse).collect();
    desired.retain(|_, user| user.cluster_id == cluster_id);
    let mut unclaimed = desired.clone();

    for user in users.iter().filter(|user| user.holds_external()) {
        let key = user.created_user_key();
        unclaimed.remove(&key);
        if !user.is_owner() || user.is_deleting {
            continue;
        }

        // An adopted user was there before its resource, and may be there after it.
        if user.spec.adopt || user.is_retained() || !user.is_in(cluster_id) {
            desired.remove(&key);
            continue;
        }
        let created = CreatedUser {
            cluster_id: cluster_id.to_owned(),
            username: user.principal_name(),
            principal_type: user.status.principal_type,
            parts: user.status.managed.clone(),
            resource: (user.namespace.clone(), user.name.clone(), user.created_at),
        };
        desired.insert(key, created);
    }

    // What the cluster does not allow to delete is released, also if it allows that later.
    let allows_deletion =
        grants.external.as_ref().is_some_and(|it| it.deletion_refusal(Deletable::Users, None).is_none());
    desired.retain(|_, user| allows_deletion && !grants.super_users.contains(&user.username));
    unclaimed.retain(|key, _| desired.contains_key(key));

    let removed = stored.keys().filter(|key| !desired.contains_key(*key)).map(|key| (key.clone(), None));
    let texts = desired.iter().map(|(key, user)| (key.clone(), Some(serde_json::json!(user).to_string())));
    let changes = removed.chain(texts.filter(|(key, text)| stored.get(key) != text.as_ref())).collect();
    Review { changes, unclaimed }
}

impl CreatedUser {
    /// Its principal.
    pub fn principal(&self) -> Principal {
        typed_principal(&self.username, self.principal_type)
    }

    /// The namespace of its former resource.
    pub fn namespace(&self) -> &str {
        &self.resource.0
    }

    /// Decides by the `listed` users of all namespaces, which must have been read from the API server after the record.
    /// `is_ours` tells those that name this `KafkaExternalCluster`, which was created at `cluster_created_at`.
    pub fn fate(
        &self,
        listed: &[ManagedUser],
        is_ours: impl Fn(&ManagedUser) -> bool,
        cluster_created_at: Timestamp,
        now: Timestamp,
    ) -> Fate {
        let namesakes = Vec::from_iter(listed.iter().filter(|user| user.principal_name() == self.username));
        let has_moved = |user: &ManagedUser| {
            (user.namespace.clone(), user.name.clone(), user.created_at) == self.resource
        };
        let is_elsewhere =
            |user: &&ManagedUser| !is_ours(user) && (has_moved(user) || user.is_in(&self.cluster_id));

        if namesakes.iter().any(|user| is_ours(user) && user.holds_external()) {
            Fate::Wait
        } else if namesakes.iter().any(is_elsewhere) {
            Fate::Forget
        } else if now.duration_since(cluster_created_at) < RETURN_TIME_MAX {
            Fate::Wait
        } else {
            Fate::Revoke
        }
    }
}
