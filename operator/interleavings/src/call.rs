//! API server requests and their HTTP encoding.

use std::collections::BTreeMap;
use std::fmt;

use hyper::header::CONTENT_TYPE;
use hyper::http::request::Parts;
use hyper::{Method, Request};
use serde_json::Value;

/// A Kubernetes object kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Kind {
    pub plural: &'static str,
    pub name: &'static str,
    pub api_version: &'static str,
}

impl Kind {
    /// Whether it is one of Ottla's custom resources.
    pub fn is_custom(self) -> bool {
        self.api_version == api::API_VERSION
    }
}

const fn kind(api_version: &'static str, name: &'static str, plural: &'static str) -> Kind {
    Kind { plural, name, api_version }
}

pub const CLUSTER: Kind = kind(api::API_VERSION, "KafkaCluster", "kafkaclusters");
pub const TOPIC: Kind = kind(api::API_VERSION, "KafkaTopic", "kafkatopics");
pub const USER: Kind = kind(api::API_VERSION, "KafkaUser", "kafkausers");
pub const LINK: Kind = kind(api::API_VERSION, "KafkaMirrorLink", "kafkamirrorlinks");
const EXTERNAL_CLUSTER: Kind = kind(api::API_VERSION, "KafkaExternalCluster", "kafkaexternalclusters");
const GROUP: Kind = kind(api::API_VERSION, "KafkaGroup", "kafkagroups");
const SCHEMA: Kind = kind(api::API_VERSION, "KafkaSchema", "kafkaschemas");
const CONNECT: Kind = kind(api::API_VERSION, "KafkaConnect", "kafkaconnects");
const CONNECTOR: Kind = kind(api::API_VERSION, "KafkaConnector", "kafkaconnectors");
pub const POD: Kind = kind("v1", "Pod", "pods");
pub const PVC: Kind = kind("v1", "PersistentVolumeClaim", "persistentvolumeclaims");
pub const SECRET: Kind = kind("v1", "Secret", "secrets");
pub const SERVICE: Kind = kind("v1", "Service", "services");
pub const STATEFUL_SET: Kind = kind("apps/v1", "StatefulSet", "statefulsets");
pub const DEPLOYMENT: Kind = kind("apps/v1", "Deployment", "deployments");
pub const PDB: Kind = kind("policy/v1", "PodDisruptionBudget", "poddisruptionbudgets");
pub const LEASE: Kind = kind("coordination.k8s.io/v1", "Lease", "leases");
pub const SERVICE_ACCOUNT: Kind = kind("v1", "ServiceAccount", "serviceaccounts");
const POLICY: Kind = kind("networking.k8s.io/v1", "NetworkPolicy", "networkpolicies");
const CONFIG_MAP: Kind = kind("v1", "ConfigMap", "configmaps");
pub const KINDS: [Kind; 20] = [
    CLUSTER,
    EXTERNAL_CLUSTER,
    TOPIC,
    USER,
    LINK,
    GROUP,
    SCHEMA,
    CONNECT,
    CONNECTOR,
    POD,
    PVC,
    SECRET,
    SERVICE,
    STATEFUL_SET,
    DEPLOYMENT,
    PDB,
    LEASE,
    SERVICE_ACCOUNT,
    POLICY,
    CONFIG_MAP,
];

const APPLY: &str = "application/apply-patch+yaml";
const MERGE: &str = "application/merge-patch+json";
const JSON: &str = "application/json";

/// The operation of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verb {
    Get,
    List,
    /// Watches for changes after this resource version.
    Watch(u64),
    Create,
    Replace,
    Apply,
    Merge,
    MergeStatus,
    Delete,
    Evict,
}

/// One request.
#[derive(Clone, Debug)]
pub struct Call {
    pub verb: Verb,
    pub kind: Kind,
    /// The object's name. For lists and watches, a label selector: `key=value`, `key` or empty.
    pub name: String,
    pub body: Value,
}

impl Call {
    pub fn new(verb: Verb, kind: Kind, name: &str, body: Value) -> Self {
        Self { verb, kind, name: name.to_owned(), body }
    }

    pub fn is_write(&self) -> bool {
        !matches!(self.verb, Verb::Get | Verb::List | Verb::Watch(_))
    }

    /// Parses an HTTP request. Returns `None` if it concerns none of [`KINDS`].
    pub fn from_http(head: &Parts, body: &[u8]) -> Option<Call> {
        let mut path = head.uri.path().split('/').skip_while(|part| *part != "namespaces").skip(2);
        let plural = path.next()?;
        let name = path.next();
        let subresource = path.next();
        let kind = KINDS.into_iter().find(|kind| kind.plural == plural)?;
        let query: BTreeMap<_, _> =
            form_urlencoded::parse(head.uri.query().unwrap_or_default().as_bytes()).collect();
        let body: Value = serde_json::from_slice(body).unwrap_or_default();
        let content = head.headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let verb = match (head.method.as_str(), subresource, content) {
            ("GET", None, _) if name.is_some() => Verb::Get,
            ("GET", None, _) if query.contains_key("watch") => {
                Verb::Watch(query["resourceVersion"].parse().ok()?)
            }
            ("GET", None, _) => Verb::List,
            ("POST", None, _) => Verb::Create,
            ("POST", Some("eviction"), _) => Verb::Evict,
            ("PUT", None, _) => Verb::Replace,
            ("PATCH", None, Some(APPLY)) => Verb::Apply,
            ("PATCH", None, Some(MERGE)) => Verb::Merge,
            ("PATCH", Some("status"), Some(MERGE)) => Verb::MergeStatus,
            ("DELETE", None, _) => Verb::Delete,
            _ => panic!("the model does not support {} {}", head.method, head.uri),
        };
        let selector = query.get("labelSelector").map(AsRef::as_ref);
        let name = name.or(selector).or(body["metadata"]["name"].as_str()).unwrap_or_default().to_owned();
        Some(Call { verb, kind, name, body })
    }

    /// Encodes the call as an HTTP request.
    pub fn to_http(&self, namespace: &str) -> Request<Vec<u8>> {
        let Call { verb, kind: Kind { plural, api_version, .. }, name, body } = self;
        let (method, rest, content) = match verb {
            Verb::Get => (Method::GET, format!("/{name}"), JSON),
            Verb::List => (Method::GET, format!("?labelSelector={name}"), JSON),
            Verb::Watch(after) => {
                (Method::GET, format!("?watch=true&resourceVersion={after}&labelSelector={name}"), JSON)
            }
            Verb::Create => (Method::POST, "?fieldManager=ottla-operator".to_owned(), JSON),
            Verb::Evict => (Method::POST, format!("/{name}/eviction"), JSON),
            Verb::Replace => (Method::PUT, format!("/{name}"), JSON),
            Verb::Apply => (Method::PATCH, format!("/{name}?fieldManager=ottla-operator"), APPLY),
            Verb::Merge => (Method::PATCH, format!("/{name}"), MERGE),
            Verb::MergeStatus => (Method::PATCH, format!("/{name}/status"), MERGE),
            Verb::Delete => (Method::DELETE, format!("/{name}"), JSON),
        };

        let root = if *api_version == "v1" { "api" } else { "apis" };
        let uri = format!("/{root}/{api_version}/namespaces/{namespace}/{plural}{rest}");
        let body = if body.is_null() { Vec::new() } else { body.to_string().into_bytes() };
        Request::builder()
            .method(method)
            .uri(uri)
            .header(CONTENT_TYPE, content)
            .body(body)
            .expect("a valid path")
    }
}

impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} {} {}", self.verb, self.kind.name, self.name)
    }
}
