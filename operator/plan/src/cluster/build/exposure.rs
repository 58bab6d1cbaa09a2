//! How clients reach the listeners: Services, routes, Ingresses, the NetworkPolicy, and the advertised addresses.

pub(in crate::cluster) mod addresses;
mod node_ports;
pub(in crate::cluster) mod placement;
pub(in crate::cluster) mod policy;
mod routes;
pub(in crate::cluster) mod services;
mod slices;

use std::collections::{BTreeMap, BTreeSet};

use api::{KafkaCluster, Listener, ListenerType, Pool};
use k8s_openapi::api::core::v1::{NodeAddress, Service};

use crate::cluster::names::{Names, broker_pools, node_ids};
use crate::cluster::{Concern, Facts, Plan, Problem};
use crate::object::{Object, ObjectExt};
use crate::{Kind, ObjectId};

pub use node_ports::node_port_conflict;
pub use placement::nodes_with_addresses;
pub use routes::{ROUTE_VERSIONS, route_ids};
pub use slices::SLICE_MANAGER;

/// On the Services of a listener that is neither `internal` nor `nodeport`: the listener's name.
const LISTENER: &str = "ottla.dev/listener";
/// On the headless Service, while the cluster has routes, Ingresses or EndpointSlices. It outlasts their listener, so
/// that an interrupted operator still finds and deletes them.
const HAS_ROUTES: &str = "ottla.dev/has-routes";

/// What was observed for the listeners, apart from the objects in the namespace.
#[derive(Clone, Debug, Default)]
pub struct Exposure {
    /// The kinds of [`ROUTE_VERSIONS`] that the API server does not serve.
    pub missing_kinds: BTreeSet<Kind>,
    /// The addresses of the Kubernetes nodes in [`nodes_with_addresses`], if they could be read.
    pub node_addresses: BTreeMap<String, Vec<NodeAddress>>,
}

/// Whether the cluster needs or may have routes, Ingresses or EndpointSlices, so that they must be listed.
pub fn may_have_routes(facts: &Facts) -> bool {
    let is_routed = |listener: &Listener| listener.is_routed_by_name() || listener.is_routed_by_port();
    let is_marked = |service: &Service| service.label(LISTENER).or(service.annotation(HAS_ROUTES)).is_some();
    facts.cluster.spec.listeners.iter().any(is_routed)
        || facts.objects_of::<Service>().any(|(_, service)| is_marked(service))
}

/// Whether a listener depends on objects that are not watched: routes, Ingresses, EndpointSlices and nodes.
pub(in crate::cluster) fn needs_polling(facts: &Facts) -> bool {
    facts.cluster.spec.listeners.iter().any(|listener| {
        listener.is_routed_by_name()
            || listener.is_routed_by_port()
            || addresses::node_address_type(listener).is_some()
    })
}

/// The Services of all listeners, and the routes and Ingresses in front of them.
pub(in crate::cluster) fn objects(facts: &Facts) -> Vec<Object> {
    let mut headless = super::services::pods(&facts.cluster);
    if facts
        .objects
        .keys()
        .any(|id| (routes::is_route(id.kind) || id.kind == Kind::EndpointSlice) && facts.own(id).is_some())
    {
        headless.metadata.annotations.get_or_insert_default().insert(HAS_ROUTES.into(), "true".into());
    }
    let services =
        [headless, super::services::bootstrap(&facts.cluster)].into_iter().chain(services::all(facts));
    services.map(Object::from).chain(routes::all(facts)).collect()
}

/// Whether objects of this kind are deleted when the spec no longer needs them.
pub fn is_disposable(kind: Kind) -> bool {
    matches!(kind, Kind::Service | Kind::NetworkPolicy) || routes::is_route(kind)
}

/// Adds what follows the live objects, whatever the spec says and even while changes are held.
pub(in crate::cluster) fn follow(facts: &Facts, plan: &mut Plan) {
    slices::plan(facts, plan);
    let changes = placement::pod_changes(facts);
    plan.changes.extend(changes);
}

/// What keeps clients from reaching a listener. None of it blocks anything else.
pub(in crate::cluster) fn problems(facts: &Facts) -> impl Iterator<Item = Problem> {
    let of_listener = |listener| {
        let problem =
            addresses::balancer_problem(facts, listener).or_else(|| routes::problem(facts, listener));
        problem
            .map(|problem| problem.of(Concern::Objects))
            .or_else(|| super::listeners::missing_names(facts, listener))
    };
    facts.cluster.spec.listeners.iter().filter_map(of_listener)
}

/// The Services of one listener.
pub(in crate::cluster) fn service_ids(cluster: &KafkaCluster, listener: &Listener) -> Vec<ObjectId> {
    let names = Names(cluster);
    let names = match listener.kind {
        ListenerType::Internal => Vec::new(),
        _ if listener.is_shared() => vec![names.shared(listener)],
        _ => {
            let of_brokers = brokers(cluster).map(|(_, id)| names.external(listener, id));
            [names.external_bootstrap(listener)].into_iter().chain(of_brokers).collect()
        }
    };
    names.into_iter().map(|name| ObjectId::new(Kind::Service, name)).collect()
}

/// The node ID of each broker, with its pool.
fn brokers(cluster: &KafkaCluster) -> impl Iterator<Item = (&Pool, i32)> {
    broker_pools(cluster).flat_map(|pool| node_ids(pool).map(move |id| (pool, id)))
}

/// Names the first of several objects in a message.
fn first_of(ids: &[ObjectId]) -> Option<String> {
    let (first, others) = ids.split_first()?;
    Some(if others.is_empty() { first.to_string() } else { format!("{first} and {} more", others.len()) })
}

/// The value of one of the spec's enums, as manifests spell it.
fn spelling(value: impl serde::Serialize) -> String {
    serde_json::json!(value).as_str().unwrap_or_default().to_owned()
}
