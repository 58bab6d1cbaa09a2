//! Reads from Kubernetes where the workers of a `KafkaConnect` are, and which Secrets they have.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use connectors::Connect;
use env::Env;
use k8s_openapi::api::core::v1::{self, Namespace, Pod};
use kube::api::ListParams;
use kube::{Api, ResourceExt};
use plan::kinds::connect::{CONNECT, ManagedConnect, REST_PORT, SECRETS_DIRECTORY};
use plan::kinds::connectors::{ConnectorError, Live, Workers};
use plan::objects::secret::Secret;

use crate::catalog::Key;
use crate::connects::Connects;
use crate::context::Context;
use crate::managed::{Kind, Resource, visible};
use crate::resources::RawResource;

const CALL_TIMEOUT: Duration = Duration::from_secs(30);

/// Workers that have responded.
pub(super) struct Reached {
    pub(super) client: Connect,
    pub(super) workers: Workers,
    pub(super) connectors: BTreeMap<String, Live>,
}

fn unreadable(what: &str, error: &kube::Error) -> ConnectorError {
    ConnectorError::Unavailable(format!("failed to read {what} from the API server: {error}"))
}

/// Lists the connectors of the `KafkaConnect` `key`. The text of a failure is redacted.
pub(super) async fn reach<E: Env>(
    context: &Context<E>,
    key: &Key,
    has_deletions: bool,
) -> Result<Reached, ConnectorError> {
    let connect = read_connect(context, key, has_deletions).await?;
    check_mode(context, &connect)?;

    let cluster =
        Key { namespace: connect.cluster_namespace().to_owned(), name: connect.spec.cluster.clone() };
    if context.clusters.get(&cluster).is_some_and(|cluster| cluster.is_stopped()) {
        return Err(ConnectorError::ClusterStopped(cluster.name));
    }

    let api: Api<Pod> = Api::namespaced(context.kube.clone(), &key.namespace);
    let listed = api.list(&ListParams::default().labels(&connect.selector())).await;
    let mut pods = listed.map_err(|error| unreadable("their pods", &error))?.items;
    let name = connect.workers_name();
    pods.retain(|pod| {
        pod.owner_references().iter().any(|owner| owner.kind == "StatefulSet" && owner.name == name)
    });

    let (ready, addresses): (Vec<&Pod>, Vec<_>) =
        pods.iter().filter_map(|pod| Some((pod, ready_address(pod)?))).unzip();
    if ready.is_empty() {
        let cause = if connect.spec.replicas == 0 {
            "its spec.replicas is 0"
        } else {
            "none is ready; see its status"
        };
        return Err(ConnectorError::Unavailable(cause.to_owned()));
    }

    let rest_secret =
        connect.status.rest_secret.clone().filter(|name| connect.possible_secret_names().contains(name));
    let rest_secret = rest_secret.unwrap_or_else(|| connect.rest_name());

    // Of the Secrets that users name, only those are read that the workers were given.
    let names = pods.iter().flat_map(secret_names).chain([rest_secret.clone()]).collect();
    let secrets = read_secrets(context, &key.namespace, names).await?;
    let rest = secrets.get(&rest_secret);
    let rest = rest
        .ok_or_else(|| ConnectorError::Unavailable(format!("Secret '{rest_secret}' does not exist yet")))?;
    let client = Connect::at_pods(&addresses, rest, CALL_TIMEOUT)?;
    let workers = facts(&connect, &ready, &secrets, context.timestamp());
    let connectors = client
        .list()
        .await
        .map_err(|error| ConnectorError::Unavailable(workers.redactor.redact(&error.to_string())))?;
    Ok(Reached { client, workers, connectors })
}

/// The workers store each change of a connector in the cluster that they are connected to.
fn check_mode<E: Env>(context: &Context<E>, connect: &ManagedConnect) -> Result<(), ConnectorError> {
    let Some(bound) = &connect.status.external_cluster else { return Ok(()) };
    let key = Key { namespace: bound.namespace.clone(), name: bound.name.clone() };

    match context.clusters.get(&key) {
        _ if bound.name != connect.spec.cluster => {
            Err(ConnectorError::Unavailable("they are moving to another cluster".to_owned()))
        }
        Some(cluster) => connect.check_mode(&cluster.grants).map_err(ConnectorError::Forbidden),
        None => {
            Err(ConnectorError::Unavailable(format!("KafkaExternalCluster '{}' was not found", bound.name)))
        }
    }
}

async fn read_connect<E: Env>(
    context: &Context<E>,
    key: &Key,
    has_deletions: bool,
) -> Result<ManagedConnect, ConnectorError> {
    if has_deletions {
        let namespace =
            visible(Api::<Namespace>::all(context.kube.clone()).get_metadata_opt(&key.namespace).await);
        let namespace = namespace.map_err(|error| unreadable("the namespace", &error))?;
        if namespace.is_some_and(|namespace| namespace.metadata.deletion_timestamp.is_some()) {
            return Err(ConnectorError::NoConnect);
        }
    }

    let api: Api<RawResource> = context.namespaced(&key.namespace, &Connects::api_resource());
    let raw = api.get_opt(&key.name).await.map_err(|error| unreadable("it", &error))?;
    let raw = raw.filter(|raw| raw.metadata.deletion_timestamp.is_none()).ok_or(ConnectorError::NoConnect)?;
    let parsed = Resource::<Connects>::from_raw(raw).map(|resource| resource.object);
    parsed.ok_or_else(|| ConnectorError::Unavailable("this operator cannot parse its spec".to_owned()))
}

async fn read_secrets<E: Env>(
    context: &Context<E>,
    namespace: &str,
    names: BTreeSet<String>,
) -> Result<BTreeMap<String, Secret>, ConnectorError> {
    let api: Api<v1::Secret> = Api::namespaced(context.kube.clone(), namespace);
    let mut secrets = BTreeMap::new();
    for name in names {
        let found =
            api.get_opt(&name).await.map_err(|error| unreadable(&format!("Secret '{name}'"), &error))?;
        secrets.extend(found.map(|secret| (name, secret.into())));
    }
    Ok(secrets)
}

fn facts(
    connect: &ManagedConnect,
    ready: &[&Pod],
    secrets: &BTreeMap<String, Secret>,
    now: jiff::Timestamp,
) -> Workers {
    let id = |pod: &&Pod| {
        format!("{}.{}.{}.svc:{REST_PORT}", pod.name_any(), connect.workers_name(), connect.namespace)
    };
    let recently = now.as_second() - connect.reassignment_seconds();
    let keys = |name: &String| {
        let secret =
            secrets.get(name).filter(|_| ready.iter().all(|pod| secret_names(pod).contains(name)))?;
        Some(secret.data.keys().cloned().collect())
    };

    let mut workers = Workers {
        providers: connect.providers(),
        ready: ready.iter().map(id).collect(),
        recent: ready
            .iter()
            .filter(|pod| started_at(pod).is_some_and(|started| started > recently))
            .map(id)
            .collect(),
        secrets: connect.spec.secrets.iter().map(|name| (name.clone(), keys(name))).collect(),
        secrets_directory: SECRETS_DIRECTORY.to_owned(),
        user: connect.spec.user.clone(),
        ..Workers::default()
    };

    for (name, secret) in secrets {
        let is_own = connect.possible_secret_names().contains(name) && secret.labels.contains_key(CONNECT);
        if is_own || connect.spec.user.as_ref() == Some(name) {
            workers.redactor.add_credentials(secret);
        } else {
            workers.redactor.add_secret(secret);
        }
    }
    workers
}

fn ready_address(pod: &Pod) -> Option<SocketAddr> {
    let status = pod.status.as_ref().filter(|_| pod.metadata.deletion_timestamp.is_none())?;
    status.conditions.iter().flatten().find(|it| it.type_ == "Ready" && it.status == "True")?;
    Some(SocketAddr::new(status.pod_ip.as_ref()?.parse().ok()?, REST_PORT))
}

fn started_at(pod: &Pod) -> Option<i64> {
    let containers = pod.status.as_ref()?.container_statuses.iter().flatten();
    containers
        .filter_map(|it| Some(it.state.as_ref()?.running.as_ref()?.started_at.as_ref()?.0.as_second()))
        .max()
}

/// The Secrets in a pod's volumes and variables.
fn secret_names(pod: &Pod) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    let Some(spec) = &pod.spec else { return names };
    for volume in spec.volumes.iter().flatten() {
        names.extend(volume.secret.as_ref().and_then(|secret| secret.secret_name.clone()));
        let sources = volume.projected.iter().flat_map(|projected| projected.sources.iter().flatten());
        names.extend(sources.filter_map(|source| Some(source.secret.as_ref()?.name.clone())));
    }

    for container in &spec.containers {
        let variables = container.env.iter().flatten();
        names.extend(
            variables.filter_map(|it| Some(it.value_from.as_ref()?.secret_key_ref.as_ref()?.name.clone())),
        );
        names.extend(
            container.env_from.iter().flatten().filter_map(|it| Some(it.secret_ref.as_ref()?.name.clone())),
        );
    }
    names
}
