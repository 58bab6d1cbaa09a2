//! The OpenShift Routes of `route` listeners. Each has the name of the Service that it leads to.
//!
//! A Route whose host changes is deleted and created again. OpenShift assigns a host only to a new Route, and changing
//! one takes a permission that a project's administrator cannot grant to the operator.

use api::{Listener, ListenerEndpoint, ListenerType, canonical_host};

use super::first_of;
use super::routes::route_metadata;
use crate::cluster::names::{Names, brokers};
use crate::cluster::{Facts, Problem};
use crate::objects::object::ObjectExt;
use crate::objects::object::openshift::Route;
use crate::{Kind, ObjectId, Reason};

/// On a Route whose host is from the spec: that host.
const GIVEN_HOST: &str = "ottla.dev/given-host";

/// The desired Routes of a listener. One that needs another host is left out, so that it is deleted as obsolete.
pub(super) fn routes(facts: &Facts, listener: &Listener) -> Vec<Route> {
    let names = Names(&facts.cluster);
    let bootstrap = names.external_bootstrap(listener);
    let mut routes =
        vec![route(facts, listener, bootstrap, listener.given_bootstrap_host(), listener.bootstrap.as_ref())];

    for (pool, id) in brokers(&facts.cluster) {
        let name = names.external(listener, id);
        let host = match live(facts, &name) {
            // The spec need not describe a broker that is being removed.
            Some(live) if facts.leaving.contains(&id) => live.annotation(GIVEN_HOST).map(str::to_owned),
            _ => listener.given_host(id, &names.pod(pool, id)),
        };
        routes.push(route(facts, listener, name, host, listener.broker(id)));
    }

    routes.retain(|desired| live(facts, desired.name()).is_none_or(|live| keeps_host(live, desired)));
    routes
}

/// The host that OpenShift has assigned to a Route.
pub(super) fn assigned_host(facts: &Facts, name: &str) -> Option<String> {
    let route = live(facts, name)?;
    if route.annotation(GIVEN_HOST).is_some() {
        return None;
    }
    canonical_host(route.host()?)
}

/// Why the Routes of a listener carry no connections. One router's admission is enough, because routers can be sharded.
pub(super) fn problem(facts: &Facts, listener: &Listener) -> Option<Problem> {
    if listener.kind != ListenerType::Route {
        return None;
    }
    let name = &listener.name;
    if facts.exposure.missing_kinds.contains(&Kind::Route) {
        let message = format!(
            "listener {name} needs OpenShift's Routes, but the API server does not serve route.openshift.io/v1: \
             change the listener's type to gateway, ingress or loadbalancer"
        );
        return Some(Problem::stalled(Reason::RouteApiMissing, message));
    }

    let mut waiting = Vec::new();
    for desired in routes(facts, listener) {
        let id = ObjectId::new(Kind::Route, desired.name());
        let Some(live) = live(facts, &id.name) else {
            waiting.push(id);
            continue;
        };
        if live.admissions().any(|(_, admitted)| admitted.status == "True") {
            continue;
        }

        if let Some((router, refusal)) = live.admissions().find(|(_, admitted)| admitted.status == "False") {
            let message = format!(
                "listener {name}: router {router} does not admit {id} ({}): delete any other Route with its host, \
                 or set another in bootstrap.host or advertised.host",
                [refusal.reason.as_str(), &refusal.message].join(" ").trim()
            );
            return Some(Problem::stalled(Reason::RouteNotAdmitted, message));
        }
        waiting.push(id);
    }

    let message = format!(
        "listener {name} is waiting for a router to admit {}: check that an IngressController selects this \
         namespace and the labels in route.labels",
        first_of(&waiting)?
    );
    Some(Problem::transient(Reason::WaitingForRouter, message))
}

fn route(
    facts: &Facts,
    listener: &Listener,
    name: String,
    host: Option<String>,
    endpoint: Option<&ListenerEndpoint>,
) -> Route {
    let mut metadata = route_metadata(facts, listener, &name, endpoint);
    if let Some(host) = &host {
        metadata.annotations.get_or_insert_default().insert(GIVEN_HOST.into(), host.clone());
    }
    Route::passthrough(metadata, host, name, listener.port)
}

fn live<'a>(facts: &'a Facts, name: &str) -> Option<&'a Route> {
    facts.own_as(&ObjectId::new(Kind::Route, name))
}

fn keeps_host(live: &Route, desired: &Route) -> bool {
    desired.host() == live.annotation(GIVEN_HOST) || desired.host() == live.host()
}
