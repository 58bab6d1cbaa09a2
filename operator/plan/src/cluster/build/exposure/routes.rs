//! The TLSRoutes, TCPRoutes and Ingresses of the listeners. Each has the name of the Service that it leads to.

use api::{Listener, ListenerEndpoint, ListenerType, ParentRef, RouteKind};
use k8s_openapi::api::networking::v1::{
    HTTPIngressPath, HTTPIngressRuleValue, Ingress, IngressBackend, IngressRule, IngressServiceBackend,
    IngressSpec, IngressTLS, ServiceBackendPort,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use render::Address;

use super::{addresses, first_of, openshift, spelling};
use crate::cluster::names::{Names, brokers, labels};
use crate::cluster::{Facts, Problem, ROUTE_VERSIONS};
use crate::objects::object::route::{BackendRef, RouteRule, RouteSpec};
use crate::objects::object::{Object, ObjectExt, StringMap, metadata, string_map, strings};
use crate::{Kind, Reason};

/// Ingress has no field for TLS passthrough. These request it from ingress-nginx and the two HAProxy controllers.
pub(super) const PASSTHROUGH: [(&str, &str); 4] = [
    ("nginx.ingress.kubernetes.io/ssl-passthrough", "true"),
    ("nginx.ingress.kubernetes.io/backend-protocol", "HTTPS"),
    ("haproxy.org/ssl-passthrough", "true"),
    ("haproxy-ingress.github.io/ssl-passthrough", "true"),
];

/// On an Ingress: how the Route that OpenShift makes of it treats TLS.
const OPENSHIFT_TERMINATION: &str = "route.openshift.io/termination";

pub(super) fn all(facts: &Facts) -> impl Iterator<Item = Object> {
    facts.cluster.spec.listeners.iter().flat_map(|listener| for_listener(facts, listener))
}

/// The kind of a listener's routes; `None` if it has none, or the API server does not serve it.
fn kind(facts: &Facts, listener: &Listener) -> Option<Kind> {
    let [tls, tcp] = ROUTE_VERSIONS;
    let versions: &[Kind] = match (listener.kind, listener.route_kind()) {
        (_, Some(RouteKind::Tls)) => &tls,
        (_, Some(RouteKind::Tcp)) => &tcp,
        (ListenerType::Ingress, None) => &[Kind::Ingress],
        (ListenerType::Route, None) => &[Kind::Route],
        _ => &[],
    };
    versions.iter().copied().find(|kind| !facts.exposure.missing_kinds.contains(kind))
}

fn for_listener(facts: &Facts, listener: &Listener) -> Vec<Object> {
    let Some(kind) = kind(facts, listener) else { return Vec::new() };
    if kind == Kind::Route {
        return openshift::routes(facts, listener).into_iter().map(Object::from).collect();
    }

    let names = Names(&facts.cluster);
    let bootstrap = addresses::for_bootstrap(facts, listener).into_iter();
    let bootstrap =
        bootstrap.map(|address| (names.external_bootstrap(listener), address, listener.bootstrap.as_ref()));
    let of_brokers = brokers(&facts.cluster).filter_map(|(pool, id)| {
        Some((
            names.external(listener, id),
            addresses::for_broker(facts, listener, pool, id)?,
            listener.broker(id),
        ))
    });
    let routes = bootstrap.chain(of_brokers).filter_map(|(name, address, endpoint)| {
        let metadata = route_metadata(facts, listener, &name, endpoint);
        match kind {
            Kind::Ingress => Some(ingress(listener, metadata, name, &address.host).into()),
            _ => Object::route(kind, metadata, route_spec(listener, name, address)),
        }
    });
    routes.collect()
}

pub(super) fn route_metadata(
    facts: &Facts,
    listener: &Listener,
    name: &str,
    endpoint: Option<&ListenerEndpoint>,
) -> ObjectMeta {
    let mut all_labels = StringMap::new();
    let mut annotations =
        string_map(PASSTHROUGH.into_iter().filter(|_| listener.kind == ListenerType::Ingress));
    let of_gateway = listener.gateway.as_ref().map(|it| (&it.labels, &it.annotations));
    let of_ingress = listener.ingress.as_ref().map(|it| (&it.labels, &it.annotations));
    let of_route = listener.route.as_ref().map(|it| (&it.labels, &it.annotations));
    let of_endpoint = endpoint.map(|it| (&it.labels, &it.annotations));

    for (more_labels, more_annotations) in
        [of_gateway, of_ingress, of_route, of_endpoint].into_iter().flatten()
    {
        all_labels.extend(more_labels.clone());
        annotations.extend(more_annotations.clone());
    }

    all_labels.extend(labels(&facts.cluster));
    ObjectMeta { annotations: Some(annotations).filter(|it| !it.is_empty()), ..metadata(name, all_labels) }
}

fn route_spec(listener: &Listener, service: String, address: Address) -> RouteSpec {
    let parents = listener.gateway.iter().flat_map(|gateway| &gateway.parent_refs).cloned();
    let rules = vec![RouteRule { backend_refs: vec![BackendRef { name: service, port: listener.port }] }];
    if listener.is_routed_by_name() {
        RouteSpec { parent_refs: parents.collect(), hostnames: vec![address.host], rules }
    } else {
        let parent_refs = parents.map(|parent| ParentRef { port: Some(address.port), ..parent }).collect();
        RouteSpec { parent_refs, hostnames: Vec::new(), rules }
    }
}

fn ingress(listener: &Listener, metadata: ObjectMeta, service: String, host: &str) -> Ingress {
    let class_name = listener.ingress.as_ref().and_then(|ingress| ingress.class_name.clone());
    ingress_object(metadata, ingress_spec(class_name, host, service, listener.port))
}

/// An Ingress. If its annotations request passthrough from OpenShift, it has the only form that OpenShift accepts.
pub(super) fn ingress_object(metadata: ObjectMeta, mut spec: IngressSpec) -> Ingress {
    let termination = metadata.annotations.as_ref().and_then(|all| all.get(OPENSHIFT_TERMINATION));
    if termination.is_some_and(|termination| termination == "passthrough") {
        // A passthrough Route cannot have a path.
        let rules = spec.rules.iter_mut().flatten().filter_map(|rule| rule.http.as_mut());
        for path in rules.flat_map(|http| &mut http.paths) {
            path.path = None;
            path.path_type = "ImplementationSpecific".into();
        }

        // For a host that is listed under `tls`, OpenShift creates no Route until it finds the entry's Secret.
        for tls in spec.tls.iter_mut().flatten().filter(|tls| tls.secret_name.is_none()) {
            tls.hosts = None;
        }
    }
    Ingress { metadata, spec: Some(spec), status: None }
}

/// Sends all TLS connections for `host` to a Service.
pub(super) fn ingress_spec(
    class_name: Option<String>,
    host: &str,
    service: String,
    port: u16,
) -> IngressSpec {
    let port = ServiceBackendPort { number: Some(port.into()), name: None };
    let backend = IngressBackend {
        service: Some(IngressServiceBackend { name: service, port: Some(port) }),
        resource: None,
    };
    let paths = vec![HTTPIngressPath { path: Some("/".into()), path_type: "Prefix".into(), backend }];
    IngressSpec {
        ingress_class_name: class_name,
        rules: Some(vec![IngressRule {
            host: Some(host.into()),
            http: Some(HTTPIngressRuleValue { paths }),
        }]),
        tls: Some(vec![IngressTLS { hosts: Some(strings([host])), secret_name: None }]),
        default_backend: None,
    }
}

/// Why the routes of a `gateway` listener carry no connections. An Ingress has no status that would tell.
pub(super) fn problem(facts: &Facts, listener: &Listener) -> Option<Problem> {
    let name = &listener.name;
    let route_kind = spelling(listener.route_kind()?);
    if kind(facts, listener).is_none() {
        let message = format!(
            "listener {name} needs {route_kind}s, which the API server does not serve: install the Gateway API's CRD \
             for them, or change the listener's type"
        );
        return Some(Problem::stalled(Reason::GatewayApiMissing, message));
    }

    let mut waiting = Vec::new();
    let mut unresolved = None;
    for id in for_listener(facts, listener).iter().map(Object::id) {
        // The failure to create one is reported separately.
        let Some(live) = facts.own(&id) else { continue };
        let generation = live.meta().generation;
        let current = || {
            live.route_conditions()
                .filter(|it| it.observed_generation.is_none() || it.observed_generation >= generation)
        };

        if let Some(refusal) = current().find(|it| it.kind == "Accepted" && it.status == "False") {
            let message = format!(
                "listener {name}: a Gateway does not accept {id} ({}): correct gateway.parentRefs, or the Gateway's \
                 listeners and their allowedRoutes",
                [refusal.reason.as_str(), &refusal.message].join(" ").trim()
            );
            return Some(Problem::stalled(Reason::RouteNotAccepted, message));
        }

        if let Some(failure) = current().find(|it| it.kind == "ResolvedRefs" && it.status == "False") {
            let message = format!(
                "listener {name}: a Gateway cannot resolve the backend of {id} ({}), so it forwards no connections: \
                 check that Service {} exists, and that the Gateway's controller may read it",
                [failure.reason.as_str(), &failure.message].join(" ").trim(),
                id.name
            );
            // The Gateway's controller may see a new route before it sees its Service.
            unresolved.get_or_insert(match failure.reason.as_str() {
                "BackendNotFound" => Problem::transient(Reason::WaitingForGateway, message),
                _ => Problem::stalled(Reason::RouteNotAccepted, message),
            });
        }

        if !current().any(|it| it.kind == "Accepted" && it.status == "True") {
            waiting.push(id);
        }
    }

    if unresolved.is_some() {
        return unresolved;
    }

    let message = format!(
        "listener {name} is waiting for a Gateway to accept {}: check that the Gateway in gateway.parentRefs exists, and \
         that its controller supports {route_kind}s",
        first_of(&waiting)?
    );
    Some(Problem::transient(Reason::WaitingForGateway, message))
}
