//! How clients reach the listeners: Services, routes, Ingresses, the NetworkPolicy, and the advertised addresses.

pub(in crate::cluster) mod addresses;
pub(in crate::cluster) mod narrowing;
mod openshift;
pub(in crate::cluster) mod placement;
pub(in crate::cluster) mod policy;
pub(in crate::cluster) mod registry;
mod routes;
pub(in crate::cluster) mod services;
pub(in crate::cluster) mod slices;

use api::Listener;
use k8s_openapi::api::core::v1::Service;

use super::listeners;
use crate::cluster::live::{self, ownership};
use crate::cluster::{Concern, Facts, Problem, build};
use crate::objects::object::{Object, ObjectExt};
use crate::{Kind, ObjectId};

pub use placement::nodes_with_addresses;
pub use slices::SLICE_MANAGER;

/// On the Services of a listener that is neither `internal` nor `nodeport`: the listener's name.
const LISTENER: &str = "ottla.dev/listener";
/// On the headless Service, while the cluster has routes, Ingresses or EndpointSlices. It outlasts their listener, so
/// that an interrupted operator still finds and deletes them.
const HAS_ROUTES: &str = "ottla.dev/has-routes";

/// The routes and Ingresses that the spec needs.
pub fn route_ids(facts: &Facts) -> Vec<ObjectId> {
    let for_registry = has_registry_ingress(facts).then(|| live::registry::id(&facts.cluster, Kind::Ingress));
    routes::all(facts).map(|route| route.id()).chain(for_registry).collect()
}

fn has_registry_ingress(facts: &Facts) -> bool {
    facts.cluster.spec.enabled_registry().is_some_and(|registry| registry.ingress.is_some())
}

/// Whether the cluster needs or may have routes, Ingresses or EndpointSlices, so that they must be listed.
pub fn may_have_routes(facts: &Facts) -> bool {
    let is_routed = |listener: &Listener| listener.is_routed_by_name() || listener.is_routed_by_port();
    let is_marked = |service: &Service| service.label(LISTENER).or(service.annotation(HAS_ROUTES)).is_some();
    facts.cluster.spec.listeners.iter().any(is_routed)
        || has_registry_ingress(facts)
        || facts.objects_of::<Service>().any(|(_, service)| is_marked(service))
}

/// Whether a listener depends on objects that are not watched: routes, Ingresses, EndpointSlices and nodes.
pub(in crate::cluster) fn needs_polling(facts: &Facts) -> bool {
    has_registry_ingress(facts)
        || facts.cluster.spec.listeners.iter().any(|listener| {
            listener.is_routed_by_name()
                || listener.is_routed_by_port()
                || addresses::node_address_type(listener).is_some()
        })
}

/// The Services of all listeners, and the routes and Ingresses in front of them.
pub(in crate::cluster) fn objects(facts: &Facts) -> Vec<Object> {
    let mut headless = build::services::pods(&facts.cluster);
    if has_registry_ingress(facts)
        || facts.objects.keys().any(|id| {
            (ownership::is_route(id.kind) || id.kind == Kind::EndpointSlice) && facts.own(id).is_some()
        })
    {
        headless.metadata.annotations.get_or_insert_default().insert(HAS_ROUTES.into(), "true".into());
    }
    let services =
        [headless, build::services::bootstrap(&facts.cluster)].into_iter().chain(services::all(facts));
    services.map(Object::from).chain(routes::all(facts)).chain(registry::ingress(facts)).collect()
}

/// What keeps clients from reaching a listener. None of it blocks anything else.
pub(in crate::cluster) fn problems(facts: &Facts) -> impl Iterator<Item = Problem> {
    let for_listener = |listener| {
        let problem = addresses::balancer_problem(facts, listener)
            .or_else(|| routes::problem(facts, listener))
            .or_else(|| openshift::problem(facts, listener));
        problem
            .map(|problem| problem.concerning(Concern::Objects))
            .or_else(|| listeners::missing_names(facts, listener))
    };
    facts.cluster.spec.listeners.iter().filter_map(for_listener)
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
