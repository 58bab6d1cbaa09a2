//! Reads what the workers need from their cluster, their user and their Secrets.

use std::collections::BTreeMap;
use std::time::Duration;

use env::Env;
use plan::Reason;
use plan::kinds::connect::{Inputs, ManagedConnect, listed_secret};
use plan::objects::secret::Secret;
use plan::objects::verdict::Verdict;
use plan::rules::external::{Target, not_connected};
use plan::rules::managed::ClusterAvailability;
use plan::rules::secret_access::Reader;

use super::Connects;
use crate::context::Context;
use crate::links::objects::failed;
use crate::managed::{Item, Kind, Resource};
use crate::resources::RawResource;
use crate::secret_access::{self, get_if, get_named};
use crate::users::Users;

const RIGHTS_TIME_MAX: Duration = Duration::from_secs(15);

pub(super) async fn read<E: Env>(context: &Context<E>, item: &Item<Connects>) -> Result<Inputs, Verdict> {
    let connect = &item.resource.object;
    connect.check(item.rivals.iter().map(|rival| &rival.object))?;
    let cluster = context.clusters.get(&item.resource.cluster());
    let cluster = cluster.ok_or_else(|| connect.without_brokers(ClusterAvailability::Missing))?;
    connect.check_grant(&cluster.grants)?;
    connect.check_mode(&cluster.grants)?;
    if !cluster.is_stopped() {
        cluster.grants.recovery.check_workers(connect.cluster_namespace(), &connect.spec.cluster)?;
    }

    let is_external = cluster.grants.external.is_some();
    if is_external && cluster.client.is_none() {
        return Err(not_connected(&connect.spec.cluster));
    }

    let client = match &cluster.client {
        _ if cluster.is_deleting => Err(ClusterAvailability::Deleting),
        _ if cluster.is_stopped() => Err(ClusterAvailability::Stopped),
        client => client.as_ref().ok_or(ClusterAvailability::Unreachable),
    };
    let client = client.map_err(|state| connect.without_brokers(state))?;
    let mut inputs = Inputs { broker_count: cluster.grants.broker_count, ..Inputs::default() };

    let target = if is_external {
        Target::External { cluster_id: cluster.cluster_id.as_deref() }
    } else {
        Target::Own
    };
    inputs.external_cluster = connect.binding_for(target)?;
    if connect.is_moving(&inputs) {
        super::storage::check_move(context, connect, &cluster).await?;
    }

    let principal;
    (principal, inputs.connection) = match &connect.spec.user {
        None => ("ANONYMOUS".to_owned(), connect.anonymous_connection(&cluster.users)?),
        Some(name) => {
            let (principal, secret) = user(context, connect, name).await?;
            inputs.password = secret.password().map(str::to_owned);
            (principal, connect.user_connection(&secret)?)
        }
    };
    inputs.closed_listener = connect.closed_listener(&cluster.users, &cluster.grants);
    inputs.secrets = listed_secrets(context, connect).await?;

    // Another Kafka may grant permissions by other means than ACLs.
    if !is_external && cluster.users.enforces_acls && !cluster.grants.super_users.contains(&principal) {
        let checked = env::timeout(
            &context.env,
            RIGHTS_TIME_MAX,
            accounts::missing_connect_rights(client, connect, &principal),
        );
        let checked =
            checked.await.ok_or_else(|| connect.without_brokers(ClusterAvailability::Unreachable))?;
        inputs.missing_rights = checked.map_err(|error| {
            Verdict::reconciling(
                Reason::KafkaFails,
                format!("failed to read the ACLs of User:{principal}; retrying: {error}"),
            )
        })?;
    }

    super::policies::check(client, connect, &cluster.grants).await?;
    Ok(inputs)
}

/// Checks every Secret that the spec names, and returns those of `spec.secrets`.
async fn listed_secrets<E: Env>(
    context: &Context<E>,
    connect: &ManagedConnect,
) -> Result<BTreeMap<String, Secret>, Verdict> {
    let mut listed = BTreeMap::new();
    let named = connect.named_secrets();
    if named.is_empty() {
        return Ok(listed);
    }

    let namespace = &connect.namespace;
    let rules = secret_access::rules(context, namespace).await.map_err(|error| failed(&error))?;
    for (reader, field, name) in named {
        let found =
            get_named(context, &rules, reader, namespace, &name).await.map_err(|error| failed(&error))?;
        rules.check(reader, field, &name, found.as_ref())?;

        if matches!(reader, Reader::Connectors { .. }) {
            let secret = listed_secret(&name, found)?;
            listed.insert(name, secret);
        }
    }
    Ok(listed)
}

/// The principal's name, and its Secret, which is empty if the operator makes no credentials for it.
async fn user<E: Env>(
    context: &Context<E>,
    connect: &ManagedConnect,
    name: &str,
) -> Result<(String, Secret), Verdict> {
    let users = context.namespaced::<RawResource>(&connect.namespace, &Users::api_resource());
    let user =
        users.get_opt(name).await.map_err(|error| failed(&error))?.and_then(Resource::<Users>::from_raw);
    let principal = connect.principal(user.as_ref().map(|user| &user.object))?;
    let is_own = |secret: &Secret| user.as_ref().is_some_and(|user| secret.owners.contains(&user.uid));
    match get_if(context, &connect.namespace, name, is_own).await.map_err(|error| failed(&error))? {
        None if user.is_some_and(|user| user.object.status.secret.is_some()) => Err(Verdict::reconciling(
            Reason::UserNotReady,
            format!("waiting for the Secret of KafkaUser '{name}'"),
        )),
        secret => Ok((principal, secret.unwrap_or_default())),
    }
}
