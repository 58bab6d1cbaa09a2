//! The fields of the Gateway API's TLSRoute and TCPRoute that the operator writes or reads. They are the same in all
//! versions.

use api::ParentRef;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde::{Deserialize, Serialize};

use super::{Kind, Object};

macro_rules! routes {
    ($($name:ident: $doc:literal,)*) => {
        $(
            #[doc = $doc]
            #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
            #[serde(default, rename_all = "camelCase")]
            pub struct $name {
                api_version: String,
                kind: String,
                pub(crate) metadata: ObjectMeta,
                spec: RouteSpec,
                #[serde(skip_serializing_if = "Option::is_none")]
                status: Option<RouteStatus>,
            }

            impl Default for $name {
                fn default() -> Self {
                    Self {
                        api_version: Kind::$name.api_version().to_owned(),
                        kind: Kind::$name.name().to_owned(),
                        metadata: ObjectMeta::default(),
                        spec: RouteSpec::default(),
                        status: None,
                    }
                }
            }
        )*

        impl Object {
            /// A route; `None` if `kind` is not a kind of route.
            pub(crate) fn route(kind: Kind, metadata: ObjectMeta, spec: RouteSpec) -> Option<Self> {
                match kind {
                    $(Kind::$name => Some($name { metadata, spec, ..$name::default() }.into()),)*
                    _ => None,
                }
            }

            /// The conditions that the Gateways' controllers have set on a route.
            pub(crate) fn route_conditions(&self) -> impl Iterator<Item = &RouteCondition> {
                let status = match self {
                    $(Object::$name(route) => route.status.as_ref(),)*
                    _ => None,
                };
                status.into_iter().flat_map(|status| &status.parents).flat_map(|parent| &parent.conditions)
            }
        }
    };
}

routes! {
    TlsRoute: "A TLSRoute of the Gateway API 1.5 or later.",
    AlphaTlsRoute: "A TLSRoute of the Gateway API's experimental channel.",
    TcpRoute: "A TCPRoute of the Gateway API 1.6 or later.",
    AlphaTcpRoute: "A TCPRoute of the Gateway API's experimental channel.",
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct RouteSpec {
    pub(crate) parent_refs: Vec<ParentRef>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) hostnames: Vec<String>,
    pub(crate) rules: Vec<RouteRule>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct RouteRule {
    pub(crate) backend_refs: Vec<BackendRef>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct BackendRef {
    pub(crate) name: String,
    pub(crate) port: u16,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct RouteStatus {
    parents: Vec<ParentStatus>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct ParentStatus {
    conditions: Vec<RouteCondition>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct RouteCondition {
    #[serde(rename = "type")]
    pub(crate) kind: String,
    pub(crate) status: String,
    pub(crate) reason: String,
    pub(crate) message: String,
    pub(crate) observed_generation: Option<i64>,
}
