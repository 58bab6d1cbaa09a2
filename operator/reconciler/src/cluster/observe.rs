//! The first step of a reconciliation: reads a cluster's state from Kubernetes and from its brokers. It writes to neither.

use std::collections::{BTreeMap, BTreeSet};

use api::{KafkaCluster, KafkaClusterSpec, KafkaClusterStatus};
use client::Client;
use env::Env;
use futures::stream::{self, StreamExt, TryStreamExt};
use gate::MayRemove;
use k8s_openapi::api::core::v1::Node;
use kube::Api;
use kube::api::{DynamicObject, ListParams, ObjectMeta};
use model::Uuid;
use plan::cluster::{BrokerConfigs, Concern, Facts, Inputs, Problem, Retired};
use plan::{Kind, Object, ObjectId, Objects};

use super::index::{LABELLED_KINDS, Selection};
use super::write::problem;
use super::{Worker, brokers, certificates, features, scale, volumes};
use crate::apply::{objects, to_object};
use crate::catalog::Key;
use crate::context::Context;
use crate::resources::{for_kind, kafka_clusters};

/// The most concurrent requests; each may need a connection.
const REQUEST_COUNT_MAX: usize = 4;

/// A `KafkaCluster` as it was read.
pub(super) struct Resource {
    /// The whole object, for events.
    pub(super) object: DynamicObject,
    /// The spec, or the error if this version cannot parse it.
    pub(super) spec: Result<KafkaClusterSpec, String>,
    /// The stored status.
    pub(super) status: KafkaClusterStatus,
}

impl Resource {
    pub(super) fn metadata(&self) -> &ObjectMeta {
        &self.object.metadata
    }

    pub(super) fn generation(&self) -> i64 {
        self.metadata().generation.unwrap_or_default()
    }
}

/// Reads the resource; `None` if it does not exist.
pub(super) async fn resource<E: Env>(context: &Context<E>, key: &Key) -> kube::Result<Option<Resource>> {
    let api = objects(context, &key.namespace, &kafka_clusters());
    let Some(mut object) = api.get_opt(&key.name).await? else { return Ok(None) };
    let spec = serde_json::from_value(object.data["spec"].take()).map_err(|error| error.to_string());
    // A status that cannot be parsed is replaced.
    let status = serde_json::from_value(object.data["status"].take()).unwrap_or_default();
    Ok(Some(Resource { object, spec, status }))
}

/// How the objects that the spec does not name are found. Their contents always come from the API server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Discovery {
    /// By lists, which miss none.
    Lists,
    /// By the [index](super::index), which may miss the newest.
    Index,
}

/// Everything that was observed of a cluster.
pub(super) struct Observed<E: Env> {
    pub(super) facts: Facts,
    /// The environment whose connections authenticate with the nodes' certificate.
    pub(super) env: E,
    /// The client of the ready brokers.
    pub(super) client: Option<Client<E>>,
    /// Nodes that were scaled away, each with the proof that its registration and PVCs can be removed.
    pub(super) removable: Vec<(Retired, MayRemove)>,
    pub(super) problems: ObservedProblems,
}

/// The problems that were found while observing.
pub(super) struct ObservedProblems {
    node_labels: Option<Problem>,
    exposure: Vec<Problem>,
    lost_volume: Option<Problem>,
    cert_manager: Option<Problem>,
    node_certificates: Option<Problem>,
}

impl ObservedProblems {
    /// These and the problems of the listeners' certificates, in the order in which the status lists them.
    pub(super) fn with_listeners(self, listeners: Vec<Problem>) -> impl Iterator<Item = Problem> {
        let first = self.node_labels.into_iter().chain(self.lost_volume);
        first.chain(listeners).chain(self.cert_manager).chain(self.node_certificates).chain(self.exposure)
    }
}

/// Observes a cluster. Returns `None`, and logs why, if no certificate for its nodes can be issued.
pub(super) async fn observe<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    resource: &Resource,
    spec: &KafkaClusterSpec,
    discovery: Discovery,
) -> kube::Result<Option<Observed<E>>> {
    let context = &worker.context;
    let mut base = kubernetes_facts(worker, key, resource, spec, discovery).await?;
    let exposure = super::exposure::observe(context, key, &mut base).await;
    let (node_labels, unread_node) = node_labels(context, &base).await;
    let node_networks = worker.node_lists.observe(context, spec).await;
    let namespace_policy = crate::namespace_policy::read(context, &key.namespace).await?;
    let (certificates, env, renewal) = match certificates::desired(worker, key, &base).await {
        Ok(desired) => desired,
        Err(error) => {
            let error = format!("{error:#}");
            tracing::error!(cluster = key.name, error, "failed to issue the nodes' certificate; retrying");
            return Ok(None);
        }
    };
    let (listener_objects, cert_manager) = listener_objects(context, key, &base).await?;
    let health = worker.monitor.observe(&env, key, &base).await;
    let events = super::diagnosis::events(context, key, &base).await;
    let client = worker.brokers.client(&env, key, plan::cluster::ready_brokers(&base));
    let attribution =
        plan::objects::attribution::stored("KafkaCluster", &key.namespace, &key.name, base.generation);
    let client = client.map(|client| client.on_behalf_of(&attribution));
    let configs = broker_configs(key, &base, client.as_ref()).await;
    let features = match client.as_ref().filter(|_| configs.is_some()) {
        Some(client) => features::describe(client).await,
        None => None,
    };
    let group_types = plan::cluster::strandable_group_types(&base);
    let strandable_groups = match client.as_ref().filter(|_| features.is_some() && !group_types.is_empty()) {
        Some(client) => {
            features::strandable_groups(client, &group_types).await.map_err(|error| error.to_string())
        }
        None => Ok([].into()),
    };
    let responding = client.as_ref().filter(|_| configs.is_some());
    let service_accounts = super::service_accounts::observe(worker, &base.cluster, responding).await;
    let objects = base.objects.into_iter().chain(listener_objects).collect();
    let facts = Facts {
        objects,
        node_labels,
        node_networks,
        namespace_policy,
        certificates: Some(certificates),
        configs,
        features,
        strandable_groups,
        health,
        events,
        service_accounts,
        ..base
    };

    // A node that was scaled away rejoins the facts if it still has partitions, and its volumes are then checked too.
    let (mut facts, removable) = scale::retired(client.as_ref(), facts).await;
    brokers::check_defaults(client.as_ref(), &mut facts).await;
    let unread_volume = super::lost_volumes::observe(context, &mut facts).await;
    let lost_volume = volumes::renewed(client.as_ref(), &mut facts).await.or(unread_volume);
    Ok(Some(Observed {
        facts,
        env,
        client,
        removable,
        problems: ObservedProblems {
            node_labels: unread_node,
            exposure,
            lost_volume,
            cert_manager,
            node_certificates: renewal,
        },
    }))
}

/// The facts that follow from the resource and the objects of all its nodes.
async fn kubernetes_facts<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    resource: &Resource,
    spec: &KafkaClusterSpec,
    discovery: Discovery,
) -> kube::Result<Facts> {
    let context = &worker.context;
    let cluster = KafkaCluster {
        api_version: api::API_VERSION.to_owned(),
        kind: "KafkaCluster".to_owned(),
        metadata: api::ObjectMeta {
            name: key.name.clone(),
            namespace: Some(key.namespace.clone()),
            labels: BTreeMap::new(),
            annotations: resource.metadata().annotations.clone().unwrap_or_default(),
        },
        spec: spec.clone(),
    };

    let objects = live_objects(worker, key, discovery, plan::cluster::object_ids(&cluster)).await?;
    let inputs = Inputs {
        cluster,
        uid: resource.metadata().uid.clone().unwrap_or_default(),
        generation: resource.generation(),
        status: resource.status.clone(),
        operator_image: context.options.image.clone(),
        upgrades_clusters: context.options.upgrade_clusters,
        image_pull_secrets: context.options.image_pull_secrets.clone(),
        operator_namespace: context.options.lease_namespace.clone(),
        new_cluster_id: Uuid::from_random(|| context.env.random_u64()).to_string(),
        replication_factors: context.clusters.replication_factors(key),
        now: context.now(),
    };

    let mut facts = Facts::new(inputs, objects);
    if !facts.leaving.is_empty() {
        // The spec does not name the pods of nodes that are being removed.
        facts.objects =
            live_objects(worker, key, discovery, plan::cluster::object_ids(&facts.cluster)).await?;
    }

    let for_registry = registry_objects(context, key, &facts).await?;
    facts.objects.extend(for_registry);
    Ok(facts)
}

/// The objects and pods of the schema registry. A cluster without one costs no request.
async fn registry_objects<E: Env>(context: &Context<E>, key: &Key, facts: &Facts) -> kube::Result<Objects> {
    let mut ids = plan::cluster::registry_ids(facts);
    if ids.is_empty() {
        return Ok(Objects::new());
    }

    ids.retain(|id| !facts.objects.contains_key(id));
    let mut live = named_objects(context, key, ids).await?;
    let labelled = ListParams::default().labels(&format!("{}={}", plan::cluster::REGISTRY, key.name));
    for pod in objects(context, &key.namespace, &for_kind(Kind::Pod)).list(&labelled).await? {
        let pod = to_object(Kind::Pod, &pod)?;
        live.insert(pod.id(), pod);
    }
    Ok(live)
}

/// The Secrets and cert-manager Certificates of secured listeners, and any failure to read the latter.
async fn listener_objects<E: Env>(
    context: &Context<E>,
    key: &Key,
    facts: &Facts,
) -> kube::Result<(Objects, Option<Problem>)> {
    let (certificates, secrets) =
        plan::cluster::certificate_ids(facts).into_iter().partition(|id| id.kind == Kind::Certificate);
    let mut objects = named_objects(context, key, secrets).await?;
    match named_objects(context, key, certificates).await {
        Ok(found) => objects.extend(found),
        // cert-manager's API may be absent or forbidden. Writes name the version that was read, so none overwrites anything.
        Err(kube::Error::Api(status)) if [403, 404].contains(&status.code) => {}
        Err(error) => {
            return Ok((
                objects,
                Some(problem("cert-manager Certificates", &error).concerning(Concern::Certificates)),
            ));
        }
    }
    Ok((objects, None))
}

/// The configuration that the first ready broker reports.
async fn broker_configs<E: Env>(
    key: &Key,
    facts: &Facts,
    client: Option<&Client<E>>,
) -> Option<BrokerConfigs> {
    let node_id = plan::cluster::ready_brokers(facts).first()?.node_id;
    let configs = brokers::configs(client?, node_id).await;
    if let Err(error) = &configs {
        tracing::info!(cluster = key.name, node_id, %error, "failed to describe a broker's configuration; retrying");
    }

    let mut configs = configs.ok()?;
    if !facts.cluster.spec.topic_policies.is_empty() {
        brokers::probe_key(client?, key, plan::rules::policies::CONFIG_KEY, &mut configs).await;
    }
    if plan::cluster::needs_zones_probe(facts) {
        brokers::probe_key(client?, key, model::zones::CLIENT_ZONES_KEY, &mut configs).await;
    }
    Some(configs)
}

/// Those of `ids` that exist, the Services, PVCs, StatefulSets and PDBs with the cluster's label, and the PDBs of other
/// owners. The operator's other PDBs select none of these pods, and a namespace can have many.
async fn live_objects<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    discovery: Discovery,
    ids: Vec<ObjectId>,
) -> kube::Result<Objects> {
    let context = &worker.context;
    let own = LABELLED_KINDS.map(|kind| (kind, Selection::Labelled));
    let mut ids = BTreeSet::from_iter(ids);
    let mut live = Objects::new();

    for (kind, selection) in own.into_iter().chain([(Kind::PodDisruptionBudget, Selection::Foreign)]) {
        if discovery == Discovery::Index
            && let Some(indexed) = worker.index.select(kind, selection, key)
        {
            ids.extend(indexed);
            continue;
        }

        let selected = ListParams::default().labels(&selection.label_selector(key));
        for object in objects(context, &key.namespace, &for_kind(kind)).list(&selected).await? {
            let id = ObjectId::new(kind, object.metadata.name.clone().unwrap_or_default());
            live.insert(id, to_object(kind, &object)?);
        }
    }

    let missing: Vec<ObjectId> = ids.into_iter().filter(|id| !live.contains_key(id)).collect();
    live.extend(named_objects(context, key, missing).await?);
    Ok(live)
}

/// Those of these objects that exist.
async fn named_objects<E: Env>(context: &Context<E>, key: &Key, ids: Vec<ObjectId>) -> kube::Result<Objects> {
    let found: Vec<Option<(ObjectId, Object)>> = stream::iter(ids)
        .map(|id| async {
            let found = objects(context, &key.namespace, &for_kind(id.kind)).get_opt(&id.name).await?;
            found.map(|object| to_object(id.kind, &object).map(|object| (id, object))).transpose()
        })
        .buffer_unordered(REQUEST_COUNT_MAX)
        .try_collect()
        .await?;
    Ok(found.into_iter().flatten().collect())
}

/// The labels of the Kubernetes nodes whose pods still need a rack, and the first failure to read one.
async fn node_labels<E: Env>(
    context: &Context<E>,
    facts: &Facts,
) -> (BTreeMap<String, BTreeMap<String, String>>, Option<Problem>) {
    let nodes: Api<Node> = Api::all(context.kube.clone());
    let responses = stream::iter(plan::cluster::nodes_of_rackless_pods(facts)).map(|name| async {
        let node = nodes.get_metadata_opt(&name).await;
        (name, node)
    });
    let mut labels = BTreeMap::new();
    let mut problem = None;
    for (name, node) in responses.buffered(REQUEST_COUNT_MAX).collect::<Vec<_>>().await {
        match node {
            Ok(node) => labels.extend(node.map(|node| (name, node.metadata.labels.unwrap_or_default()))),
            Err(error) => drop(problem.get_or_insert_with(|| unread_node(&name, &error))),
        }
    }
    (labels, problem)
}

/// The problem when a Kubernetes node's rack label cannot be read. A namespace-scoped operator may lack the permission.
fn unread_node(name: &str, error: &kube::Error) -> Problem {
    let mut problem = problem(&format!("spec.rack needs the labels of node {name}"), error);
    if matches!(error, kube::Error::Api(status) if status.code == 403) {
        problem.message += ": set readNodes=true in the values of the operator's chart";
    }
    problem.concerning(Concern::Objects)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_forbidden_node_read_names_the_chart_value() {
        let problem_for = |code| {
            let message =
                r#"nodes "node-1" is forbidden: User "operator" cannot get resource "nodes""#.to_owned();
            let status = kube::core::Status { code, message, ..Default::default() };
            unread_node("node-1", &kube::Error::Api(status.boxed()))
        };
        let forbidden = problem_for(403);
        assert!(forbidden.is_stalled && forbidden.message.contains("set readNodes=true"), "{forbidden:?}");
        let other = problem_for(500);
        assert!(!other.is_stalled && !other.message.contains("readNodes"), "{other:?}");
    }
}
