//! Kubernetes' objects as the API server shows them: JSON with a kind and a name.

use std::collections::BTreeMap;

use serde_json::Value;

/// The kinds that clusters and the workers of links are made of.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[allow(missing_docs)] // the names are Kubernetes'
pub enum Kind {
    Secret,
    ServiceAccount,
    Service,
    PodDisruptionBudget,
    NetworkPolicy,
    PersistentVolumeClaim,
    StatefulSet,
    Deployment,
    Pod,
    /// cert-manager's.
    Certificate,
}

impl Kind {
    /// The API's group (none for the core's) and version.
    pub fn api_version(self) -> &'static str {
        match self {
            Kind::Secret | Kind::ServiceAccount | Kind::Service | Kind::PersistentVolumeClaim | Kind::Pod => {
                "v1"
            }
            Kind::PodDisruptionBudget => "policy/v1",
            Kind::NetworkPolicy => "networking.k8s.io/v1",
            Kind::StatefulSet | Kind::Deployment => "apps/v1",
            Kind::Certificate => "cert-manager.io/v1",
        }
    }

    /// The kind's name, as in `kind: Service`.
    pub fn name(self) -> &'static str {
        match self {
            Kind::Secret => "Secret",
            Kind::ServiceAccount => "ServiceAccount",
            Kind::Service => "Service",
            Kind::PodDisruptionBudget => "PodDisruptionBudget",
            Kind::NetworkPolicy => "NetworkPolicy",
            Kind::PersistentVolumeClaim => "PersistentVolumeClaim",
            Kind::StatefulSet => "StatefulSet",
            Kind::Deployment => "Deployment",
            Kind::Pod => "Pod",
            Kind::Certificate => "Certificate",
        }
    }

    /// The name in the API's paths.
    pub fn plural(self) -> &'static str {
        match self {
            Kind::Secret => "secrets",
            Kind::ServiceAccount => "serviceaccounts",
            Kind::Service => "services",
            Kind::PodDisruptionBudget => "poddisruptionbudgets",
            Kind::NetworkPolicy => "networkpolicies",
            Kind::PersistentVolumeClaim => "persistentvolumeclaims",
            Kind::StatefulSet => "statefulsets",
            Kind::Deployment => "deployments",
            Kind::Pod => "pods",
            Kind::Certificate => "certificates",
        }
    }
}

/// One object of a namespace.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ObjectId {
    /// Its kind.
    pub kind: Kind,
    /// Its name.
    pub name: String,
}

impl ObjectId {
    /// An object of a namespace.
    pub fn new(kind: Kind, name: impl Into<String>) -> Self {
        Self { kind, name: name.into() }
    }
}

impl std::fmt::Display for ObjectId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.kind.name(), self.name)
    }
}

/// Objects as they are.
pub type Objects = BTreeMap<ObjectId, Value>;

/// The text at a JSON pointer; empty when there is none.
pub(crate) fn text<'a>(value: &'a Value, pointer: &str) -> &'a str {
    value.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

/// An annotation of an object.
pub(crate) fn annotation<'a>(object: &'a Value, name: &str) -> Option<&'a str> {
    object.get("metadata")?.get("annotations")?.get(name)?.as_str()
}

/// The list at a JSON pointer; empty when there is none.
pub(crate) fn list<'a>(value: &'a Value, pointer: &str) -> &'a [Value] {
    value.pointer(pointer).and_then(Value::as_array).map(Vec::as_slice).unwrap_or_default()
}
