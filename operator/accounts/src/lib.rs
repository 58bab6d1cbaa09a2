//! Reads and changes what Kafka stores for a principal, for the operator and for `ottla up`.
//!
//! Invariant: carries out the changes of `plan::kinds::users` and decides none; knows no Kubernetes.

mod connect;

pub use connect::missing_connect_rights;
pub use security::Principal;

use std::collections::{BTreeMap, BTreeSet};

use api::UserPart;
use client::{Client, ClientError, QuotaEntity, ScramChange, Standing, StoredCredentials, first_error};
use env::Env;
use model::ErrorCode;
use plan::kinds::unmanaged::{StoredAccess, user_of};
use plan::kinds::users::claims::ClaimChange;
use plan::kinds::users::{Account, Changes, ITERATIONS};
use security::acl::{Acl, AclFilter, Permission};
use security::claims::{Revocation, USER_PREFIX};
use security::quota::QuotaKind;
use security::scram::ScramMechanism;

/// The SCRAM credentials and quotas of all users at one moment. ACLs can be many, and are read for each user.
pub struct Catalog {
    credentials: Result<BTreeMap<String, StoredCredentials>, ClientError>,
    quotas: Result<BTreeMap<QuotaEntity, BTreeMap<String, f64>>, ClientError>,
}

impl Catalog {
    /// Reads them from one broker.
    ///
    /// # Errors
    /// A request failed.
    pub async fn read<E: Env>(client: &Client<E>) -> Result<Self, ClientError> {
        let credentials = client.describe_stored_credentials().await?;
        Ok(Self { credentials: Ok(credentials), quotas: Ok(client.describe_client_quotas().await?) })
    }

    /// Reads what the cluster offers. A refused request fails only the accounts that need it.
    pub async fn read_available<E: Env>(client: &Client<E>) -> Self {
        let credentials = client.describe_stored_credentials().await;
        Self { credentials, quotas: client.describe_client_quotas().await }
    }

    /// Everything that Kafka stores for one principal.
    ///
    /// # Errors
    /// A part cannot be read.
    pub async fn account<E: Env>(
        &self,
        client: &Client<E>,
        principal: &Principal,
    ) -> Result<Account, ClientError> {
        self.partial_account(client, principal, &UserPart::ALL.into()).await
    }

    /// Like [`Self::account`], but leaves out a part that the cluster refuses to describe, unless it is `required`.
    ///
    /// # Errors
    /// Any other part cannot be read.
    pub async fn partial_account<E: Env>(
        &self,
        client: &Client<E>,
        principal: &Principal,
        required: &BTreeSet<UserPart>,
    ) -> Result<Account, ClientError> {
        let leave_out = |part: UserPart, error: &ClientError| {
            if error.is_refusal() && !required.contains(&part) { Ok(()) } else { Err(error.clone()) }
        };
        let mut account = Account::default();
        let name = principal.name();

        // The credentials and quotas with a group's name are those of a user.
        match &self.credentials {
            _ if principal.is_group() => {}
            Ok(all) => {
                for (mechanism, (iterations, standing)) in all.get(name).into_iter().flatten() {
                    account.credentials.insert(*mechanism, *iterations);
                    account
                        .suspended_credentials
                        .extend((*standing == Standing::Suspended).then_some(*mechanism));
                }
            }
            Err(error) => leave_out(UserPart::Credentials, error)?,
        }

        match &self.quotas {
            _ if principal.is_group() => {}
            Ok(all) => {
                let quotas = all.get(&QuotaEntity::user(name)).into_iter().flatten();
                account.quotas =
                    quotas.filter_map(|(key, rate)| Some((QuotaKind::from_key(key)?, *rate))).collect();
            }
            Err(error) => leave_out(UserPart::Quotas, error)?,
        }

        match client.describe_stored_acls(&acls_of(principal)).await {
            Ok(acls) => {
                account.suspended_acls = suspended(&acls).cloned().collect();
                account.acls = Some(acls.into_keys().collect());
            }
            Err(error) if lacks_authorizer(&error) => {}
            Err(error) => leave_out(UserPart::Acls, &error)?,
        }
        Ok(account)
    }
}

/// All passwords, ACLs and owners of a cluster's users.
///
/// # Errors
/// A request failed.
pub async fn stored_access<E: Env>(client: &Client<E>) -> Result<StoredAccess, ClientError> {
    let mut stored = StoredAccess { owners: owners(client).await?, ..StoredAccess::default() };
    for (user, credentials) in client.describe_stored_credentials().await? {
        if credentials.values().any(|(_, standing)| *standing == Standing::Suspended) {
            stored.suspended.insert(user.clone());
        }
        if credentials.values().any(|(iterations, _)| *iterations == ITERATIONS) {
            stored.with_resource_password.insert(user.clone());
        }
        stored.with_password.insert(user);
    }

    match client.describe_stored_acls(&AclFilter::default()).await {
        Ok(acls) => {
            stored.suspended.extend(suspended(&acls).filter_map(user_of).map(str::to_owned));
            stored.acls = Some(acls.into_keys().collect());
        }
        Err(error) if lacks_authorizer(&error) => {}
        Err(error) => return Err(error),
    }
    Ok(stored)
}

/// The entries of users among the resource owners.
///
/// # Errors
/// The request failed.
pub async fn owners<E: Env>(client: &Client<E>) -> Result<BTreeMap<String, String>, ClientError> {
    client.describe_resource_owners(USER_PREFIX).await
}

/// Changes what Kafka records of a principal, and returns whether the brokers have taken that. Those of 0.5.0 revoke no
/// tokens, refuse a suspension, and without a bucket store no owners.
///
/// # Errors
/// The request failed for another reason.
pub async fn record<E: Env>(client: &Client<E>, change: &ClaimChange) -> Result<bool, ClientError> {
    let ClaimChange { entry, revocation, refusals } = change;
    let outcome = match client.alter_user_owner(entry, *revocation, refusals).await {
        Err(error) if error.is_refusal() && *revocation == Revocation::Tokens => {
            client.alter_user_owner(entry, Revocation::Nothing, refusals).await
        }
        outcome => outcome,
    };
    match outcome {
        Err(error) if error.is_refusal() => Ok(false),
        outcome => outcome.map(|()| true),
    }
}

/// Deletes what gives a principal access among its `parts`, in a cluster that cannot suspend it. DENYs and quotas stay.
///
/// # Errors
/// A request failed, or the brokers have no authorizer.
pub async fn revoke<E: Env>(
    client: &Client<E>,
    principal: &Principal,
    parts: &[UserPart],
) -> Result<(), ClientError> {
    if parts.contains(&UserPart::Credentials) {
        delete(client, principal, &[UserPart::Credentials]).await?;
    }
    if parts.contains(&UserPart::Acls) {
        client.delete_acls(&[AclFilter { permission: Permission::Allow, ..acls_of(principal) }]).await?;
    }
    Ok(())
}

fn suspended(acls: &BTreeMap<Acl, Standing>) -> impl Iterator<Item = &Acl> {
    acls.iter().filter(|(_, standing)| **standing == Standing::Suspended).map(|(acl, _)| acl)
}

/// Whether an ACL request failed because a node has no authorizer.
pub fn lacks_authorizer(error: &ClientError) -> bool {
    error.code() == Some(ErrorCode::SecurityDisabled)
}

/// Applies changes. A failure does not stop the later ones, so that permissions are withdrawn in any case; only the old
/// credential and the old DENYs stay until the new ones are set.
///
/// # Errors
/// The first failure.
pub async fn apply<E: Env>(
    client: &Client<E>,
    principal: &Principal,
    changes: &Changes,
    password: Option<&str>,
) -> Result<(), ClientError> {
    let name = principal.name();
    let created = first_error(client.create_acls(&changes.create_acls).await);
    let removable =
        changes.delete_acls.iter().filter(|acl| created.is_ok() || acl.permission == Permission::Allow);
    let filters: Vec<AclFilter> = removable.cloned().map(AclFilter::from).collect();
    let deleted = client.delete_acls(&filters).await.map(drop);
    let quotas = alter_quotas(client, name, &changes.quotas).await;
    let credentials = async {
        if let Some((mechanism, password)) = changes.set_credential.zip(password) {
            let change = ScramChange::Set { mechanism, password: password.into(), iterations: ITERATIONS };
            alter_credential(client, name, change).await?;
        }
        delete_credentials(client, name, &changes.delete_credentials).await
    };
    created.and(deleted).and(quotas).and(credentials.await)
}

/// Deletes parts of a principal without reading them first, because a broker may not know their latest state yet.
/// Returns the parts that remain: the ACLs, if a node has no authorizer.
///
/// # Errors
/// A request failed.
pub async fn delete<E: Env>(
    client: &Client<E>,
    principal: &Principal,
    parts: &[UserPart],
) -> Result<Vec<UserPart>, ClientError> {
    let name = principal.name();
    let mut remaining = Vec::new();
    for part in parts {
        match part {
            // These would be the parts of a user with the group's name.
            UserPart::Credentials | UserPart::Quotas if principal.is_group() => {}
            UserPart::Credentials => delete_credentials(client, name, &ScramMechanism::ALL).await?,
            UserPart::Acls => match client.delete_acls(&[acls_of(principal)]).await {
                Err(error) if lacks_authorizer(&error) => remaining.push(*part),
                deleted => drop(deleted?),
            },
            UserPart::Quotas => {
                let kinds = QuotaKind::ALL.into_iter().filter(|kind| *kind != QuotaKind::Connections);
                let removals: Vec<_> = kinds.map(|kind| (kind, None)).collect();
                alter_quotas(client, name, &removals).await?;
            }
        }
    }
    Ok(remaining)
}

fn acls_of(principal: &Principal) -> AclFilter {
    AclFilter { principal: Some(principal.to_string()), ..AclFilter::default() }
}

async fn alter_quotas<E: Env>(
    client: &Client<E>,
    name: &str,
    changes: &[(QuotaKind, Option<f64>)],
) -> Result<(), ClientError> {
    if changes.is_empty() {
        return Ok(());
    }
    let changes = changes.iter().map(|(kind, rate)| (kind.key().to_owned(), *rate)).collect();
    first_error(client.alter_client_quotas(&[(QuotaEntity::user(name), changes)].into()).await)
}

async fn delete_credentials<E: Env>(
    client: &Client<E>,
    name: &str,
    mechanisms: &[ScramMechanism],
) -> Result<(), ClientError> {
    for mechanism in mechanisms {
        match alter_credential(client, name, ScramChange::Delete(*mechanism)).await {
            Err(error) if error.code() == Some(ErrorCode::ResourceNotFound) => {}
            deleted => deleted?,
        }
    }
    Ok(())
}

async fn alter_credential<E: Env>(
    client: &Client<E>,
    name: &str,
    change: ScramChange,
) -> Result<(), ClientError> {
    first_error(client.alter_scram_credentials(&[(name.to_owned(), change)].into()).await)
}
