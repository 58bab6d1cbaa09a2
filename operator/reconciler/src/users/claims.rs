//! Compares the owners that a cluster has recorded with its `KafkaUser` resources, and revokes the access of the principals
//! that none claims. [`plan::kinds::users::claims`] has the rule.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use client::Client;
use env::Env;
use plan::kinds::users::claims::{self, Unclaimed};
use plan::kinds::users::external_claims::{self, Fate};
use plan::kinds::users::{ManagedUser, SavedCredentials};
use plan::objects::security_names::created_users;
use security::claims::{REFUSED_PREFIX, Revocation};

use super::{Resource, Users, config_map, seal, withdrawals};
use crate::catalog::Key;
use crate::context::Context;
use crate::managed::{self, check_cluster, is_deleted_in_bulk, list_if_allowed};
use crate::secret_backup::SecretStore;

type AllUsers<E> = managed::AllResources<E, Users>;

pub(super) async fn compare<E: Env>(context: &Context<E>, all: &AllUsers<E>) -> anyhow::Result<()> {
    let Some(client) = &all.cluster.client else { return Ok(()) };
    let users = Vec::from_iter(all.resources.iter().map(|resource| &resource.object));
    if all.cluster.grants.external.is_some() {
        return compare_external(context, all, client, &users).await;
    }

    let stored = accounts::owners(client).await?;
    let resources: Vec<&Resource> = all.resources.iter().map(Arc::as_ref).collect();
    let unverified = seal::unverified(context, &resources).await?;
    let is_trusted = |user: &ManagedUser| {
        !unverified.contains_key(&Key { namespace: user.namespace.clone(), name: user.name.clone() })
    };
    let review = claims::review(&all.cluster.grants, &stored, &users, is_trusted);
    drop(stored);

    let mut changes = review.confirmations;
    let refusals = client.describe_resource_owners(REFUSED_PREFIX).await?;
    changes.extend(claims::expired_refusals(&refusals, context.timestamp()));
    if all.cluster.users.secret_backup.as_ref().is_some_and(|backup| backup.location.is_some()) {
        changes
            .extend(review.suspended.iter().filter_map(|user| user.schedule_withdrawal(context.timestamp())));
    }

    if !changes.is_empty() || !review.unclaimed.is_empty() {
        // The last recovery point of a deleted namespace must have the owners as they were.
        if is_deleted_in_bulk::<E, Users>(context, &all.key).await?.0 {
            return Ok(());
        }
        managed::write_owners(all, client, &changes).await?;
        end_claims(context, all, client, &review.unclaimed).await?;
    }

    // These come last, because the store may be down.
    let recovery = &all.cluster.grants.recovery;
    if recovery.has_backup && !recovery.is_drill && !recovery.awaits_bucket {
        withdrawals::carry_out(context, &all.key, client).await?;
        withdraw_suspended(context, all, client, &review.suspended).await?;
    }
    Ok(())
}

/// Suspends or releases the principals that the API server has no resource for either.
async fn end_claims<E: Env>(
    context: &Context<E>,
    all: &AllUsers<E>,
    client: &Client<E>,
    unclaimed: &[Unclaimed],
) -> anyhow::Result<()> {
    let cluster = &all.key;
    let mut by_namespace = BTreeMap::<&str, Vec<&Unclaimed>>::new();
    for user in unclaimed {
        by_namespace.entry(user.namespace().unwrap_or(&cluster.namespace)).or_default().push(user);
    }

    for (namespace, users) in by_namespace {
        let Some(mut listed) = list_if_allowed::<E, Users>(context, Some(namespace)).await? else {
            tracing::warn!(
                cluster = cluster.name,
                namespace,
                count = users.len(),
                "failed to list the KafkaUser resources of a namespace, so its users are neither suspended nor confirmed \
                 for a new start of the cluster; restore the CRD, or the operator's Role there"
            );
            continue;
        };
        listed.retain(|user| names(user, cluster));

        for user in users {
            let Some(change) = user.end(&all.cluster.grants, &listed) else { continue };
            if accounts::record(client, &change).await? && change.revocation == Revocation::Access {
                let principal = user.name();
                tracing::info!(
                    cluster = cluster.name,
                    namespace,
                    principal,
                    "suspended a user that has no KafkaUser"
                );
            }
        }
    }
    Ok(())
}

/// Withdraws the credentials of the suspended users whose resources have not come back in time.
async fn withdraw_suspended<E: Env>(
    context: &Context<E>,
    all: &AllUsers<E>,
    client: &Client<E>,
    suspended: &[Unclaimed],
) -> anyhow::Result<()> {
    let backup = all.cluster.users.secret_backup.as_ref().filter(|backup| backup.location.is_some());
    let Some(backup) = backup else { return Ok(()) };

    let store = SecretStore::new(context, all.key.clone(), client, backup);
    for user in suspended.iter().filter(|user| user.is_withdrawal_due(context.timestamp())) {
        let entry = user.backup_entry();
        // Credentials that the key does not open are withdrawn all the same.
        let saved = match store.inherited(&entry).await {
            Err(error) if !error.is_stalled() => anyhow::bail!(error.message),
            saved => saved.ok().flatten().and_then(|text| SavedCredentials::parse(&text)),
        };
        withdrawals::add(context, &all.key, vec![entry]).await?;
        managed::write_owners(all, client, &[user.withdrawn(saved.as_ref())]).await?;
        withdrawals::carry_out(context, &all.key, client).await?;
    }
    Ok(())
}

async fn compare_external<E: Env>(
    context: &Context<E>,
    all: &AllUsers<E>,
    client: &Client<E>,
    users: &[&ManagedUser],
) -> anyhow::Result<()> {
    let Some(cluster_id) = all.cluster.cluster_id.as_deref() else { return Ok(()) };
    let cluster = &all.key;
    let name = created_users(&cluster.name);
    let stored = config_map::read(context, cluster, &name).await?;
    let review = external_claims::review(&all.cluster.grants, cluster_id, &stored, users);
    config_map::change(context, cluster, &name, &review.changes).await?;
    if review.unclaimed.is_empty() {
        return Ok(());
    }

    let (false, Some(created_at)) = is_deleted_in_bulk::<E, Users>(context, cluster).await? else {
        return Ok(());
    };
    let namespaces = BTreeSet::from_iter(review.unclaimed.values().map(|user| user.namespace()));
    let Some(listed) = list_everywhere(context, namespaces).await? else { return Ok(()) };
    let external = all.cluster.grants.external.as_ref().expect("the cluster is external");
    if !managed::is_current(context, cluster, external).await {
        return Ok(());
    }

    check_cluster(client, Some(cluster_id)).await?;
    for (key, user) in &review.unclaimed {
        match user.fate(&listed, |user| names(user, cluster), created_at, context.timestamp()) {
            Fate::Wait => continue,
            Fate::Forget => {}
            Fate::Revoke => {
                let principal = user.principal();
                accounts::revoke(client, &principal, &user.parts).await?;
                tracing::info!(
                    cluster = cluster.name,
                    namespace = cluster.namespace,
                    %principal,
                    "deleted the password and the ALLOW ACLs of a user whose KafkaUser is gone"
                );
            }
        }
        config_map::change(context, cluster, &name, &[(key.clone(), None)]).await?;
    }
    Ok(())
}

/// The users of the watched namespaces and of the `others`; `None` if one cannot be listed.
async fn list_everywhere<E: Env>(
    context: &Context<E>,
    others: BTreeSet<&str>,
) -> kube::Result<Option<Vec<ManagedUser>>> {
    let watched = &context.options.namespaces;
    if watched.is_empty() {
        return list_if_allowed::<E, Users>(context, None).await;
    }

    let mut users = Vec::new();
    for namespace in BTreeSet::from_iter(watched.iter().map(String::as_str).chain(others)) {
        let Some(listed) = list_if_allowed::<E, Users>(context, Some(namespace)).await? else {
            return Ok(None);
        };
        users.extend(listed);
    }
    Ok(Some(users))
}

/// Whether a resource names this cluster.
fn names(user: &ManagedUser, cluster: &Key) -> bool {
    user.spec.cluster == cluster.name && user.cluster_namespace() == cluster.namespace
}
