//! Kubernetes objects, as `k8s-openapi` types, and their identities.

mod accessors;
pub(crate) mod certificate;
pub(crate) mod openshift;
mod patch;
pub(crate) mod route;

use std::collections::BTreeMap;

use k8s_openapi::ByteString;
use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod, Secret, Service, ServiceAccount};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use k8s_openapi::api::networking::v1::{Ingress, NetworkPolicy};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta, OwnerReference};
use serde_json::{Value, json};

pub use accessors::ObjectExt;
pub(crate) use accessors::{PodExt, StatefulSetExt, requested_storage, secret_bytes, termination_messages};
pub use certificate::Certificate;
use openshift::Route;
pub use patch::Patch;
use route::{AlphaTcpRoute, AlphaTlsRoute, TcpRoute, TlsRoute};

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
    Ingress,
    EndpointSlice,
    /// The Gateway API's, in version `v1`.
    TlsRoute,
    /// The same objects in version `v1alpha2`.
    AlphaTlsRoute,
    /// The Gateway API's, in version `v1`.
    TcpRoute,
    /// The same objects in version `v1alpha2`.
    AlphaTcpRoute,
    /// OpenShift's.
    Route,
}

impl Kind {
    /// The API's group (none for the core's) and version.
    pub fn api_version(self) -> &'static str {
        match self {
            Kind::Secret | Kind::ServiceAccount | Kind::Service | Kind::PersistentVolumeClaim | Kind::Pod => {
                "v1"
            }
            Kind::PodDisruptionBudget => "policy/v1",
            Kind::NetworkPolicy | Kind::Ingress => "networking.k8s.io/v1",
            Kind::StatefulSet | Kind::Deployment => "apps/v1",
            Kind::Certificate => "cert-manager.io/v1",
            Kind::EndpointSlice => "discovery.k8s.io/v1",
            Kind::TlsRoute | Kind::TcpRoute => "gateway.networking.k8s.io/v1",
            Kind::AlphaTlsRoute | Kind::AlphaTcpRoute => "gateway.networking.k8s.io/v1alpha2",
            Kind::Route => "route.openshift.io/v1",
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
            Kind::Ingress => "Ingress",
            Kind::EndpointSlice => "EndpointSlice",
            Kind::TlsRoute | Kind::AlphaTlsRoute => "TLSRoute",
            Kind::TcpRoute | Kind::AlphaTcpRoute => "TCPRoute",
            Kind::Route => "Route",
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
            Kind::Ingress => "ingresses",
            Kind::EndpointSlice => "endpointslices",
            Kind::TlsRoute | Kind::AlphaTlsRoute => "tlsroutes",
            Kind::TcpRoute | Kind::AlphaTcpRoute => "tcproutes",
            Kind::Route => "routes",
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

/// The live objects of a namespace.
pub type Objects = BTreeMap<ObjectId, Object>;

/// A type that an [`Object`] can hold.
pub trait TypedObject: Into<Object> {
    /// The content of `object`, if it has this type.
    fn from_object(object: &Object) -> Option<&Self>;
}

macro_rules! objects {
    ($($kind:ident),*) => {
        /// An object of any [`Kind`]. Fields that are newer than `k8s-openapi`'s Kubernetes version are dropped on reading.
        #[derive(Clone, Debug, PartialEq)]
        #[allow(missing_docs)] // the names are Kubernetes'
        pub enum Object {
            $($kind(Box<$kind>),)*
        }

        impl Object {
            /// Parses an object of a known kind. The items of a list do not state theirs.
            ///
            /// # Errors
            /// `json` is not an object of this kind.
            pub fn from_json(kind: Kind, json: Value) -> serde_json::Result<Self> {
                match kind {
                    $(Kind::$kind => serde_json::from_value(json).map(Object::$kind),)*
                }
            }

            /// The object's kind.
            pub fn kind(&self) -> Kind {
                match self {
                    $(Object::$kind(_) => Kind::$kind,)*
                }
            }

            pub(crate) fn meta_mut(&mut self) -> &mut ObjectMeta {
                match self {
                    $(Object::$kind(object) => &mut object.metadata,)*
                }
            }

            fn serialized(&self) -> Value {
                match self {
                    $(Object::$kind(object) => json!(object),)*
                }
            }
        }

        impl ObjectExt for Object {
            fn meta(&self) -> &ObjectMeta {
                match self {
                    $(Object::$kind(object) => &object.metadata,)*
                }
            }
        }

        $(
            impl ObjectExt for $kind {
                fn meta(&self) -> &ObjectMeta {
                    &self.metadata
                }
            }

            impl From<$kind> for Object {
                fn from(object: $kind) -> Self {
                    Object::$kind(Box::new(object))
                }
            }

            impl TypedObject for $kind {
                fn from_object(object: &Object) -> Option<&Self> {
                    if let Object::$kind(object) = object { Some(object) } else { None }
                }
            }
        )*
    };
}

objects! {
    Secret, ServiceAccount, Service, PodDisruptionBudget, NetworkPolicy, PersistentVolumeClaim, StatefulSet,
    Deployment, Pod, Certificate, Ingress, EndpointSlice, TlsRoute, AlphaTlsRoute, TcpRoute, AlphaTcpRoute,
    Route
}

impl Object {
    /// The object's kind and name.
    pub fn id(&self) -> ObjectId {
        ObjectId::new(self.kind(), self.name())
    }

    /// The object as it is sent to the API server. The reconciler stores a hash of this JSON on the object, so any change of
    /// its form makes an upgraded operator apply the object again.
    pub fn to_json(&self) -> Value {
        let mut json = self.serialized();
        // `k8s-openapi` writes the type of an embedded PVC, which released operators do not send.
        let templates = json.pointer_mut("/spec/volumeClaimTemplates").and_then(Value::as_array_mut);
        for template in templates.into_iter().flatten().filter_map(Value::as_object_mut) {
            template.remove("apiVersion");
            template.remove("kind");
        }
        json
    }
}

/// Labels or annotations.
pub(crate) type StringMap = BTreeMap<String, String>;

pub(crate) fn string_map<'a>(entries: impl IntoIterator<Item = (&'a str, &'a str)>) -> StringMap {
    entries.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
}

pub(crate) fn strings<const N: usize>(items: [&str; N]) -> Vec<String> {
    items.map(str::to_owned).into()
}

/// The metadata of a planned object, without its namespace and owner.
pub(crate) fn metadata(name: impl Into<String>, labels: StringMap) -> ObjectMeta {
    ObjectMeta { name: Some(name.into()), labels: Some(labels), ..ObjectMeta::default() }
}

pub(crate) fn match_labels(labels: StringMap) -> LabelSelector {
    LabelSelector { match_labels: Some(labels), match_expressions: None }
}

/// Whether an object with these labels matches. An empty selector matches all.
pub(crate) fn selects(selector: &LabelSelector, labels: &StringMap) -> bool {
    selector.match_labels.iter().flatten().all(|(key, value)| labels.get(key) == Some(value))
        && selector.match_expressions.iter().flatten().all(|term| {
            let label = labels.get(&term.key);
            let is_listed = term.values.iter().flatten().any(|value| label == Some(value));
            match term.operator.as_str() {
                "In" => is_listed,
                "NotIn" => !is_listed,
                "Exists" => label.is_some(),
                "DoesNotExist" => label.is_none(),
                _ => false,
            }
        })
}

/// The owner reference that makes one of Ottla's resources the controller of an object.
pub(crate) fn controller_reference(kind: &str, name: &str, uid: &str) -> OwnerReference {
    OwnerReference {
        api_version: api::API_VERSION.to_owned(),
        kind: kind.to_owned(),
        name: name.to_owned(),
        uid: uid.to_owned(),
        controller: Some(true),
        block_owner_deletion: None,
    }
}

/// The owner reference that keeps an object for as long as a PVC exists.
pub(crate) fn volume_reference(pvc: &k8s_openapi::api::core::v1::PersistentVolumeClaim) -> OwnerReference {
    OwnerReference {
        api_version: "v1".to_owned(),
        kind: "PersistentVolumeClaim".to_owned(),
        name: pvc.metadata.name.clone().unwrap_or_default(),
        uid: pvc.uid().to_owned(),
        ..OwnerReference::default()
    }
}

/// The command that keeps an object from being deleted with its owners.
pub(crate) fn remove_owners_command(kind: &str, namespace: &str, name: &str) -> String {
    let patch = json!({"metadata": {"ownerReferences": null}});
    format!("kubectl patch -n {namespace} {kind} {name} --type merge -p '{patch}'")
}

/// The `data` of a Secret.
pub(crate) fn secret_data(
    entries: impl IntoIterator<Item = (impl Into<String>, impl AsRef<[u8]>)>,
) -> BTreeMap<String, ByteString> {
    entries.into_iter().map(|(key, value)| (key.into(), ByteString(value.as_ref().to_vec()))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_item_with_unknown_fields_is_read() {
        let item = json!({"metadata": {"name": "a"}, "spec": {"nodeName": "n", "fieldOfTheFuture": 1}});
        let object = Object::from_json(Kind::Pod, item).unwrap();
        assert_eq!(object.id(), ObjectId::new(Kind::Pod, "a"));
        assert_eq!(Pod::from_object(&object).and_then(Pod::node_name), Some("n"));
        assert_eq!(Service::from_object(&object), None);
    }

    #[test]
    fn a_certificate_keeps_its_type_and_omits_absent_fields() {
        let manifest = json!({
            "apiVersion": "cert-manager.io/v1",
            "kind": "Certificate",
            "metadata": {"name": "a"},
            "spec": {"secretName": "a", "issuerRef": {"name": "ca"}, "dnsNames": []},
        });
        assert_eq!(Object::from_json(Kind::Certificate, manifest.clone()).unwrap().to_json(), manifest);
    }
}
