//! The objects of some manifest files. A faulty resource stays among them. Otherwise the plan would
//! take it for a removed one, and report a deletion that does not happen.

mod tools;
mod variables;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use api::{AnyResource, FileError, ManifestFile, Place};
use serde::de::DeserializeOwned;
use serde_json::Value;

pub use tools::Tool;

/// The objects of one side of a change.
#[derive(Debug, Default)]
pub struct Manifests {
    /// Ottla's resources, and the other objects that affect them, in the order of the files.
    pub(crate) entries: Vec<Entry>,
    /// Strimzi's objects. They have no [`Entry::resource`], and those of kinds that Ottla lacks are [`Kind::Misspelt`].
    pub(crate) strimzi: Vec<Entry>,
    /// The documents that are not YAML, or not Kubernetes objects.
    pub unreadable: Vec<FileError>,
}

/// Why files are read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The files are the subject of the check or the plan.
    Reviewed,
    /// The files come from another repository, and stay as they are.
    Context,
}

/// The kinds that matter to a review. The last three are not Ottla's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    Cluster,
    ExternalCluster,
    Topic,
    User,
    Group,
    Schema,
    Link,
    Connect,
    Connector,
    /// An object of Ottla's API group, with a kind that Ottla does not have.
    Misspelt,
    Secret,
    Namespace,
    Crd,
}

/// What identifies an object in Kubernetes. Prints as `NAMESPACE/NAME`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Id {
    pub(crate) kind: Kind,
    /// The namespace; empty for a kind without namespaces.
    pub(crate) namespace: String,
    pub(crate) name: String,
}

/// One object.
#[derive(Debug)]
pub(crate) struct Entry {
    pub(crate) id: Id,
    pub(crate) role: Role,
    pub(crate) place: Place,
    /// The object as it is written.
    pub(crate) object: Value,
    /// The resource, with a namespace; `None` if it is not Ottla's, or cannot be read.
    pub(crate) resource: Option<AnyResource>,
    /// Why the API server would reject the object.
    pub(crate) errors: Vec<FileError>,
    /// The paths of the values that a tool has yet to substitute or decrypt.
    pub(crate) unresolved: BTreeSet<String>,
    unresolved_texts: BTreeMap<String, String>,
}

impl Manifests {
    /// Reads files. An object without a namespace gets `namespace`.
    pub fn read(files: &[ManifestFile], namespace: &str, role: Role) -> Self {
        let mut manifests = Self::default();
        for file in files {
            let scan = file.scan();
            manifests.unreadable.extend(scan.errors);
            for entry in scan.objects.into_iter().filter_map(|place| Entry::read(place, namespace, role)) {
                if is_strimzis(&entry.object) {
                    manifests.strimzi.push(entry);
                } else {
                    manifests.entries.push(entry);
                }
            }
        }

        // Among manifests, one that was once saved from `kubectl get` is a manifest too, and its status is stale.
        if !manifests.resources().all(Entry::is_live) {
            for entry in manifests.entries.iter_mut().filter(|entry| entry.is_live()) {
                entry.object["metadata"]["uid"].take();
                entry.object["status"].take();
            }
        }
        manifests
    }

    /// The number of Ottla's resources.
    pub fn resource_count(&self) -> usize {
        self.resources().count()
    }

    /// The number of Strimzi's resources.
    pub fn strimzi_count(&self) -> usize {
        self.strimzi.len()
    }

    /// Whether an API server has printed the resources.
    pub fn is_live(&self) -> bool {
        self.resources().any(Entry::is_live)
    }

    /// The namespaces that the resources set; `None` stands for the resources that set none.
    pub fn namespaces(&self) -> BTreeSet<Option<&str>> {
        self.resources().map(|entry| written_namespace(&entry.object)).collect()
    }

    fn resources(&self) -> impl Iterator<Item = &Entry> {
        self.entries.iter().filter(|entry| entry.id.kind.is_ottlas())
    }
}

impl Entry {
    /// Reads one object. Returns `None` for an object that does not matter to a review.
    fn read(mut place: Place, default_namespace: &str, role: Role) -> Option<Self> {
        let object = place.to_json();
        let metadata = &object["metadata"];
        let is_link_user = !metadata["labels"][plan::kinds::links::LINK_UID].is_null();
        if metadata["uid"].is_string() && (is_link_user || metadata["deletionTimestamp"].is_string()) {
            return None;
        }

        // SOPS adds this to every document of a file, and removes it when it decrypts.
        if object.get("sops").is_some() {
            place = place.without(&["sops".to_owned()].into());
        }

        let name = metadata["name"].as_str().unwrap_or_default();
        let reading = place.read();
        let kind = match (object["apiVersion"].as_str()?, object["kind"].as_str()?) {
            (_, kind) if reading.is_some() => Kind::from_name(kind),
            (_, "Kafka") if is_strimzis(&object) => Kind::Cluster,
            (_, kind) if is_strimzis(&object) => Kind::from_name(kind),
            ("v1", "Secret") => Kind::Secret,
            ("v1", "Namespace") => Kind::Namespace,
            (_, "CustomResourceDefinition") if name.ends_with(".ottla.dev") || is_strimzis_crd(name) => {
                Kind::Crd
            }
            _ => return None,
        };
        let namespace = match kind {
            Kind::Namespace | Kind::Crd => "",
            _ => written_namespace(&object).unwrap_or(default_namespace),
        };

        let id = Id::new(kind, namespace, name);
        let mut entry = Self {
            id,
            role,
            place,
            object,
            resource: None,
            errors: Vec::new(),
            unresolved: BTreeSet::new(),
            unresolved_texts: BTreeMap::new(),
        };
        if kind.is_ottlas() {
            entry.unresolved_texts = variables::unresolved_values(kind, &entry.object);
            entry.unresolved = entry.unresolved_texts.keys().cloned().collect();
        }
        if let Some(reading) = reading {
            let reading = variables::read_around(&entry.place, &entry.unresolved, reading);
            entry.errors = reading.errors;
            entry.resource = reading.resource.map(|resource| in_namespace(resource, &entry.id.namespace));
        }
        Some(entry)
    }

    pub(crate) fn is_live(&self) -> bool {
        self.object["metadata"]["uid"].is_string()
    }

    /// The stored status; `None` for a manifest from Git.
    pub(crate) fn stored_status(&self) -> Option<&Value> {
        let status = &self.object["status"];
        let has_fields = status.as_object().is_some_and(|fields| !fields.is_empty());
        (self.is_live() || has_fields).then_some(status)
    }

    /// The stored status, or an empty one.
    pub(crate) fn status<Status: DeserializeOwned + Default>(&self) -> Status {
        self.stored_status().and_then(|status| Status::deserialize(status).ok()).unwrap_or_default()
    }

    pub(crate) fn annotation(&self, key: &str) -> Option<&str> {
        self.object["metadata"]["annotations"][key].as_str()
    }

    /// A text field of the spec, as it is written.
    pub(crate) fn spec_text(&self, field: &str) -> Option<&str> {
        self.object["spec"][field].as_str()
    }

    /// The cluster that the resource belongs to, or a connector's `KafkaConnect`. A link has none.
    ///
    /// A reference to a cluster of either kind has [`Kind::Cluster`].
    pub(crate) fn parent(&self) -> Option<Id> {
        if self.id.kind == Kind::Connector {
            return Some(self.neighbour(Kind::Connect, self.spec_text("connect")?));
        }
        let namespace = self.spec_text("clusterNamespace").unwrap_or(&self.id.namespace);
        Some(Id::new(Kind::Cluster, namespace, self.spec_text("cluster")?))
    }

    /// The parent, or the clusters of a link, each with the field that references it.
    pub(crate) fn references(&self) -> Vec<(String, Id)> {
        let field = if self.id.kind == Kind::Connector { "spec.connect" } else { "spec.cluster" };
        let mut references = Vec::from_iter(self.parent().map(|parent| (field.to_owned(), parent)));

        // A link that has failed over needs no source.
        let sides: &[&str] =
            if self.spec_text("state") == Some("FailedOver") { &["target"] } else { &["source", "target"] };
        for side in sides {
            let spec = &self.object["spec"][side];
            let Some(name) = spec["cluster"].as_str() else { continue };
            let namespace = spec["clusterNamespace"].as_str().unwrap_or(&self.id.namespace);
            references.push((format!("spec.{side}.cluster"), Id::new(Kind::Cluster, namespace, name)));
        }
        references
    }

    /// Another object of the same namespace.
    pub(crate) fn neighbour(&self, kind: Kind, name: &str) -> Id {
        Id::new(kind, &self.id.namespace, name)
    }

    /// The name of the topic, principal, group or subject; for the other kinds that of the resource.
    pub(crate) fn kafka_name(&self) -> String {
        if let Some(AnyResource::KafkaUser(user)) = &self.resource {
            return user.spec.principal_in(&self.id.namespace, &self.id.name);
        }
        self.id.kind.name_field().and_then(|field| self.spec_text(field)).unwrap_or(&self.id.name).to_owned()
    }

    /// The path of the field that gives [`Self::kafka_name`].
    pub(crate) fn name_path(&self) -> String {
        if let Some(user) = self.user().filter(|user| user.spec.service_account_name().is_some()) {
            return user.name_field().to_owned();
        }

        match self.id.kind.name_field() {
            Some(field) if self.spec_text(field).is_some() => format!("spec.{field}"),
            _ => "metadata.name".to_owned(),
        }
    }

    /// Whether the spec or the status has a topic's `partitions` or `replicas`. Otherwise they are only assumed, because the
    /// cluster's default may have changed since the topic was created.
    pub(crate) fn has_count(&self, field: &str) -> bool {
        self.object["spec"][field].is_number() || self.object["status"][field].is_number()
    }

    /// Whether the number of a pool's nodes is only a placeholder.
    pub(crate) fn has_unresolved_node_count(&self) -> bool {
        let is_count = |path: &String| path.starts_with("spec.pools[") && path.ends_with("].replicas");
        self.unresolved.iter().any(is_count)
    }

    /// The text of an unresolved value, such as `${DISK_SIZE}`.
    pub(crate) fn unresolved_text(&self, path: &str) -> Option<&str> {
        self.unresolved_texts.get(path).map(String::as_str)
    }

    /// Whether a value at or below `path` is unresolved.
    pub(crate) fn is_unresolved(&self, path: &str) -> bool {
        self.unresolved.iter().any(|unresolved| is_within(unresolved, path))
    }
}

impl Kind {
    const RESOURCES: [Self; 9] = [
        Self::Cluster,
        Self::ExternalCluster,
        Self::Topic,
        Self::User,
        Self::Group,
        Self::Schema,
        Self::Link,
        Self::Connect,
        Self::Connector,
    ];

    fn from_name(name: &str) -> Self {
        Self::RESOURCES.into_iter().find(|kind| kind.name() == name).unwrap_or(Self::Misspelt)
    }

    pub(crate) fn is_ottlas(self) -> bool {
        self <= Self::Misspelt
    }

    /// The name in Kubernetes.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Cluster => "KafkaCluster",
            Self::ExternalCluster => "KafkaExternalCluster",
            Self::Topic => "KafkaTopic",
            Self::User => "KafkaUser",
            Self::Group => "KafkaGroup",
            Self::Schema => "KafkaSchema",
            Self::Link => "KafkaMirrorLink",
            Self::Connect => "KafkaConnect",
            Self::Connector => "KafkaConnector",
            Self::Misspelt => "Unknown",
            Self::Secret => "Secret",
            Self::Namespace => "Namespace",
            Self::Crd => "CustomResourceDefinition",
        }
    }

    /// The word in a line of a plan.
    pub(crate) fn noun(self) -> &'static str {
        match self {
            Self::Cluster => "cluster",
            Self::ExternalCluster => "external cluster",
            Self::Topic => "topic",
            Self::User => "user",
            Self::Group => "group",
            Self::Schema => "subject",
            Self::Link => "link",
            Self::Connect => "connect",
            Self::Connector => "connector",
            Self::Misspelt => "resource",
            Self::Secret => "secret",
            Self::Namespace => "namespace",
            Self::Crd => "crd",
        }
    }

    /// The field with the name of what a resource of this kind owns in Kafka.
    pub(crate) fn name_field(self) -> Option<&'static str> {
        match self {
            Self::Topic => Some("topicName"),
            Self::User => Some("userName"),
            Self::Group => Some("groupId"),
            Self::Schema => Some("subject"),
            _ => None,
        }
    }
}

impl Id {
    pub(crate) fn new(kind: Kind, namespace: &str, name: &str) -> Self {
        Self { kind, namespace: namespace.to_owned(), name: name.to_owned() }
    }

    /// The id with which other resources refer to this one.
    pub(crate) fn as_reference(&self) -> Self {
        let kind = if self.kind == Kind::ExternalCluster { Kind::Cluster } else { self.kind };
        Self { kind, ..self.clone() }
    }
}

impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.namespace.is_empty() {
            f.write_str(&self.name)
        } else {
            write!(f, "{}/{}", self.namespace, self.name)
        }
    }
}

/// Whether `path` is `outer`, or a field or an item below it.
pub(crate) fn is_within(path: &str, outer: &str) -> bool {
    path.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}

/// Whether a CRD with this name defines one of Strimzi's kinds.
pub(crate) fn is_strimzis_crd(name: &str) -> bool {
    name.ends_with(".kafka.strimzi.io")
}

fn is_strimzis(object: &Value) -> bool {
    object["apiVersion"].as_str().is_some_and(|version| version.starts_with("kafka.strimzi.io/"))
}

fn written_namespace(object: &Value) -> Option<&str> {
    object["metadata"]["namespace"].as_str().filter(|namespace| !namespace.is_empty())
}

fn in_namespace(mut resource: AnyResource, namespace: &str) -> AnyResource {
    let metadata = match &mut resource {
        AnyResource::KafkaCluster(cluster) => &mut cluster.metadata,
        AnyResource::KafkaExternalCluster(cluster) => &mut cluster.metadata,
        AnyResource::KafkaTopic(topic) => &mut topic.metadata,
        AnyResource::KafkaUser(user) => &mut user.metadata,
        AnyResource::KafkaGroup(group) => &mut group.metadata,
        AnyResource::KafkaMirrorLink(link) => &mut link.metadata,
        AnyResource::KafkaSchema(schema) => &mut schema.metadata,
        AnyResource::KafkaConnect(connect) => &mut connect.metadata,
        AnyResource::KafkaConnector(connector) => &mut connector.metadata,
    };
    metadata.namespace = Some(namespace.to_owned());
    resource
}
