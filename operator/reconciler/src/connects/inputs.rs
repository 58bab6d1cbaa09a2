//! Reads what the workers need from their cluster, their user and their Secrets.

use std::time::Duration;

use env::Env;
use plan::Reason;
use plan::connect::{Inputs, KafkaConnect, listed_secret};
use plan::managed::{ClusterAvailability, Verdict};
use plan::users::Secret;

use super::Connects;
use crate::context::Context;
use crate::links::objects::failed;
use crate::managed::{Item, Kind, Resource};
use crate::resources::RawResource;
use crate::secret_access::get_if;
use crate::users::Users;

const RIGHTS_TIME_MAX: Duration = Duration::from_secs(15);

pub(super) async fn read<E: Env>(context: &Context<E>, item: &Item<Connects>) -> Result<Inputs, Verdict> {
    let connect = &item.resource.object;
    connect.check(item.rivals.iter().map(|rival| &rival.object))?;
    let cluster = context.clusters.get(&item.resource.cluster());
    let cluster = cluster.ok_or_else(|| connect.without_brokers(ClusterAvailability::Missing))?;
    connect.check_grant(&cluster.grants)?;
    cluster.grants.recovery.check_workers(connect.cluster_namespace(), &connect.spec.cluster)?;
    let client = match &cluster.client {
        _ if cluster.is_deleting => Err(ClusterAvailability::Deleting),
        _ if cluster.is_stopped() => Err(ClusterAvailability::Stopped),
        client => client.as_ref().ok_or(ClusterAvailability::Unreachable),
    };
    let client = client.map_err(|state| connect.without_brokers(state))?;
    let mut inputs = Inputs { broker_count: cluster.grants.broker_count, ..Inputs::default() };
    let principal;
    (principal, inputs.connection) = match &connect.spec.user {
        None => ("ANONYMOUS".to_owned(), connect.anonymous_connection(&cluster.users)?),
        Some(name) => {
            let (principal, secret) = user(context, connect, name).await?;
            inputs.password = secret.password().map(str::to_owned);
            (principal, connect.user_connection(&secret)?)
        }
    };
    let cluster_secrets = context.clusters.secret_names(&connect.namespace);
    for name in &connect.spec.secrets {
        let found = get_if(context, &connect.namespace, name, |_| !cluster_secrets.contains(name)).await;
        inputs.secrets.insert(
            name.clone(),
            listed_secret(name, found.map_err(|error| failed(&error))?, &cluster_secrets)?,
        );
    }
    if cluster.users.enforces_acls && !cluster.grants.super_users.contains(&principal) {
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
    Ok(inputs)
}

/// The principal's name, and its Secret, which is empty if the operator makes no credentials for it.
async fn user<E: Env>(
    context: &Context<E>,
    connect: &KafkaConnect,
    name: &str,
) -> Result<(String, Secret), Verdict> {
    let users = context.namespaced::<RawResource>(&connect.namespace, &Users::api_resource());
    let user = users.get_opt(name).await.map_err(|error| failed(&error))?.and_then(Resource::<Users>::of);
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
