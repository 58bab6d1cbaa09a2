//! Provides and revokes the credentials with which the workers connect to one side of a link.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::KafkaUserSpec;
use api::kafka_mirror_link::{LinkSide, Side};
use env::Env;
use plan::ObjectExt;
use plan::kinds::links::{Connection, LinkUser, Stored, UserStep};
use plan::objects::secret::Secret;
use plan::objects::verdict::Verdict;
use plan::rules::secret_access::{Reader, SecretRules};

use super::Resource;
use super::objects::{delete, get, kafka_users};
use crate::apply::{enforce, objects};
use crate::catalog::{ClusterEntry, Key};
use crate::context::Context;
use crate::managed::visible;
use crate::secret_access::{cluster_rules, get_named};
use crate::users::secrets;

/// One side of a link, as far as it can be used.
pub(super) struct Prepared {
    /// How the workers connect, or why they may not.
    pub(super) connection: Result<Connection, Verdict>,
    /// Why the brokers may still refuse them.
    pub(super) pending: Option<Verdict>,
}

impl From<Result<Connection, Verdict>> for Prepared {
    fn from(connection: Result<Connection, Verdict>) -> Self {
        Self { connection, pending: None }
    }
}

/// The cluster of a side, if it has one that exists.
pub(super) fn cluster<E: Env>(
    context: &Context<E>,
    resource: &Resource,
    side: Side,
) -> Option<Arc<ClusterEntry<E>>> {
    let (namespace, name) = resource.object.cluster_of(side)?;
    let key = Key { namespace: namespace.to_owned(), name: name.to_owned() };
    context.clusters.get(&key).filter(|cluster| !cluster.is_deleting)
}

/// Reads a side's Secrets, or makes its user what the spec and the grant say. Its cluster must have been listed.
pub(super) async fn prepare<E: Env>(
    context: &Context<E>,
    resource: &Resource,
    side: Side,
    stored: Option<&Stored>,
) -> kube::Result<Prepared> {
    let link = &resource.object;
    let rules = cluster_rules(context, &link.namespace);
    let Some((namespace, _)) = link.cluster_of(side) else {
        let secrets = read_secrets(context, &link.namespace, link.spec.side(side), &rules).await?;
        return Ok(link.external_connection(side, &secrets, &rules).into());
    };

    // `access` repeats a refusal, which then revokes the link's user.
    let cluster = cluster(context, resource, side);
    if let Some(cluster) = &cluster
        && let Ok(Some(login)) = link.shared_login(side, &cluster.grants)
    {
        drop(set_user(context, resource, side, None).await?);
        let secrets = read_secrets(context, &link.namespace, &login, &rules).await?;
        return Ok(link.shared_connection(side, &login, &secrets, &rules).into());
    }

    let access = match cluster {
        Some(cluster) => link.access(side, &cluster.users, &cluster.grants, stored),
        None => Err(link.without_cluster(side)),
    };
    let desired = access.as_ref().ok().and_then(|access| access.user.as_ref());
    let user = set_user(context, resource, side, desired).await?;
    let (access, user) = match access.and_then(|access| Ok((access, user?))) {
        Ok(both) => both,
        Err(verdict) => return Ok(Err(verdict).into()),
    };

    let mut secret = None;
    if let Some(user) = &user {
        let found = secrets::get(context, namespace, &link.user_name(&resource.uid, side)).await?;
        secret = found.filter(|secret| secret.owners.iter().any(|uid| uid == user.uid()));
    }

    let pending = access.user.as_ref().and_then(|_| link.user_problem(side, user.as_ref()));
    let waiting = || pending.clone().unwrap_or_else(|| link.waiting_for("the workers' credentials", side));
    Ok(Prepared { connection: access.connection(secret.as_ref()).ok_or_else(waiting), pending })
}

/// Makes a side's `KafkaUser` the desired one, or deletes it. Returns it if it is the desired one.
pub(super) async fn set_user<E: Env>(
    context: &Context<E>,
    resource: &Resource,
    side: Side,
    desired: Option<&KafkaUserSpec>,
) -> kube::Result<Result<Option<LinkUser>, Verdict>> {
    let link = &resource.object;
    let watched = &context.options.namespaces;
    let is_watched =
        |(namespace, _): &(&str, &str)| watched.is_empty() || watched.iter().any(|one| one == namespace);
    let Some((namespace, _)) = link.cluster_of(side).filter(is_watched) else { return Ok(Ok(None)) };
    let users = objects(context, namespace, &kafka_users());
    let json = visible(get(&users, &link.user_name(&resource.uid, side)).await)?;
    let live = json.as_ref().map(LinkUser::from_json);
    Ok(match (link.user_step(&resource.uid, side, desired, live.as_ref()), live) {
        (UserStep::Apply(mut user), _) => {
            if let Some(cluster) = cluster(context, resource, side) {
                user.inherit(&cluster.grants.workloads);
            }
            Ok(Some(LinkUser::from_json(&enforce(&users, &user.to_json(), json.as_ref()).await?)))
        }
        (UserStep::Delete, Some(live)) => {
            delete(&users, live.meta()).await?;
            tracing::info!(%resource, %side, "revoked the credentials of a link");
            Ok(None)
        }
        (UserStep::Delete | UserStep::Skip, _) => Ok(None),
        (UserStep::Conflict(verdict), _) => Err(verdict),
    })
}

/// The Secrets that `login` names, as far as they exist in the link's namespace.
async fn read_secrets<E: Env>(
    context: &Context<E>,
    namespace: &str,
    login: &LinkSide,
    rules: &SecretRules,
) -> kube::Result<BTreeMap<String, Secret>> {
    let mut secrets = BTreeMap::new();
    for (_, source) in login.secret_refs() {
        if !secrets.contains_key(&source.name)
            && let Some(secret) = get_named(context, rules, Reader::Link, namespace, &source.name).await?
        {
            secrets.insert(source.name.clone(), secret);
        }
    }
    Ok(secrets)
}
