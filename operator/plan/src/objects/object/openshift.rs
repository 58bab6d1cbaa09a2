//! The fields of OpenShift's `Route` that the operator writes or reads.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use serde::{Deserialize, Serialize};

use super::Kind;
use super::route::RouteCondition;

/// An OpenShift `Route`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Route {
    api_version: String,
    kind: String,
    pub(crate) metadata: ObjectMeta,
    spec: Spec,
    #[serde(skip_serializing_if = "Option::is_none")]
    status: Option<Status>,
}

impl Default for Route {
    fn default() -> Self {
        Self {
            api_version: Kind::Route.api_version().to_owned(),
            kind: Kind::Route.name().to_owned(),
            metadata: ObjectMeta::default(),
            spec: Spec::default(),
            status: None,
        }
    }
}

impl Route {
    /// A Route that passes TLS connections to a port of a Service's pods. Without a host, OpenShift assigns one.
    pub(crate) fn passthrough(
        metadata: ObjectMeta,
        host: Option<String>,
        service: String,
        port: u16,
    ) -> Self {
        let spec = Spec {
            host,
            to: Target { kind: "Service".into(), name: service },
            port: Port { target_port: IntOrString::Int(port.into()) },
            tls: Tls { termination: "passthrough".into() },
        };
        Self { metadata, spec, ..Self::default() }
    }

    pub(crate) fn host(&self) -> Option<&str> {
        self.spec.host.as_deref()
    }

    /// The name and the `Admitted` condition of each router that has seen the Route.
    pub(crate) fn admissions(&self) -> impl Iterator<Item = (&str, &RouteCondition)> {
        let routers = self.status.iter().flat_map(|status| &status.ingress).flatten();
        routers.filter_map(|router| {
            let admitted = router.conditions.iter().find(|condition| condition.kind == "Admitted")?;
            Some((router.router_name.as_str(), admitted))
        })
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Spec {
    #[serde(skip_serializing_if = "Option::is_none")]
    host: Option<String>,
    to: Target,
    port: Port,
    tls: Tls,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Target {
    kind: String,
    name: String,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Port {
    target_port: IntOrString,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Tls {
    termination: String,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Status {
    /// Can be `null` until a router has seen the Route.
    ingress: Option<Vec<RouterStatus>>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RouterStatus {
    router_name: String,
    conditions: Vec<RouteCondition>,
}
