//! The resources that describe clusters: who owns what, the operator's plan, and the pods. The console only reads them.

mod api_server;
mod owners;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use admin::objects::{Listed, items, text};
use futures::future::BoxFuture;
use serde_json::{Value, json};
use tokio::sync::Mutex;

pub use api_server::ApiServer;
pub(crate) use owners::Owner;

/// The kinds of objects that the console reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ObjectKind {
    /// `KafkaCluster`.
    Cluster,
    /// `KafkaExternalCluster`.
    ExternalCluster,
    /// `KafkaTopic`.
    Topic,
    /// `KafkaUser`.
    User,
    /// `KafkaMirrorLink`.
    Link,
    /// `KafkaGroup`.
    Group,
    /// `KafkaSchema`.
    Schema,
    /// `KafkaConnect`.
    Connect,
    /// `KafkaConnector`.
    Connector,
    /// The pods of nodes, which have the label [`POD_SELECTOR`].
    Pod,
}

/// The label selector of the pods of nodes.
pub const POD_SELECTOR: &str = "ottla.dev/pool";

/// How long after a failure a list is not asked for, since each attempt may delay a page.
const RETRY_INTERVAL: Duration = Duration::from_secs(15);

impl ObjectKind {
    /// Its name in Kubernetes' URLs.
    pub fn plural(self) -> &'static str {
        match self {
            Self::Cluster => "kafkaclusters",
            Self::ExternalCluster => "kafkaexternalclusters",
            Self::Topic => "kafkatopics",
            Self::User => "kafkausers",
            Self::Link => "kafkamirrorlinks",
            Self::Group => "kafkagroups",
            Self::Schema => "kafkaschemas",
            Self::Connect => "kafkaconnects",
            Self::Connector => "kafkaconnectors",
            Self::Pod => "pods",
        }
    }

    /// How long a list is shown again. There may be thousands of topics and users.
    fn age_max(self) -> Duration {
        Duration::from_secs(if matches!(self, Self::Topic | Self::User | Self::Group | Self::Schema) {
            30
        } else {
            2
        })
    }

    /// Whether a cluster may have objects of this kind in a namespace.
    fn may_be_in(self, namespace: &str, cluster: &Value) -> bool {
        let fields: &[&str] = match self {
            Self::Topic | Self::Schema | Self::Connect | Self::Connector => {
                &["topicNamespaces", "userNamespaces"]
            }
            Self::User | Self::Group => &["userNamespaces"],
            Self::Link => &["mirrorNamespaces"],
            Self::Cluster | Self::ExternalCluster | Self::Pod => &[],
        };
        let mut grants = fields.iter().flat_map(|field| items(&cluster["spec"][field]));
        cluster["metadata"]["namespace"] == namespace
            || grants.any(|grant| grant == "*" || grant == namespace || grant["namespace"] == namespace)
    }

    /// Keeps only what the console reads of an object.
    fn trim(self, object: &Value) -> Value {
        let pick = |from: &Value, keys: &[&str]| {
            Value::Object(
                keys.iter().filter_map(|key| Some(((*key).to_owned(), from.get(key)?.clone()))).collect(),
            )
        };
        let mut metadata =
            pick(&object["metadata"], &["namespace", "name", "generation", "deletionTimestamp"]);
        let spec = &object["spec"];
        let status = &object["status"];
        let (spec, mut status) = match self {
            Self::Cluster => (
                pick(spec, &["listeners", "topicNamespaces", "userNamespaces", "mirrorNamespaces"]),
                status.clone(),
            ),
            Self::ExternalCluster => {
                let fields = [
                    "bootstrapServers",
                    "tls",
                    "mode",
                    "allowDeletion",
                    "topicNamespaces",
                    "userNamespaces",
                    "mirrorNamespaces",
                ];
                let mut kept = pick(spec, &fields);
                kept["authentication"] = pick(&spec["authentication"], &["type"]);
                (kept, status.clone())
            }
            Self::Topic => {
                (pick(spec, &["cluster", "clusterNamespace", "topicName"]), pick(status, &["topicId"]))
            }
            Self::User => (pick(spec, &["cluster", "clusterNamespace"]), pick(status, &["username"])),
            Self::Group => (pick(spec, &["cluster", "clusterNamespace"]), pick(status, &["groupId"])),
            Self::Schema => (pick(spec, &["cluster", "clusterNamespace"]), pick(status, &["subject", "id"])),
            Self::Link => {
                (pick(spec, &["source", "target", "mode", "state", "mirrorMaker2"]), status.clone())
            }
            // Their configs may have passwords.
            Self::Connect => {
                let mut kept = pick(spec, &["cluster", "clusterNamespace", "user", "replicas", "logging"]);
                kept["plugins"] =
                    items(&spec["plugins"]).iter().map(|plugin| pick(plugin, &["name", "maven"])).collect();
                (kept, status.clone())
            }
            Self::Connector => (pick(spec, &["connect", "class", "tasksMax", "state"]), status.clone()),
            Self::Pod => {
                metadata["labels"] = object["metadata"]["labels"].clone();
                (pick(spec, &["nodeName"]), status.clone())
            }
        };

        if matches!(self, Self::Topic | Self::User | Self::Group | Self::Schema) {
            let conditions = items(&object["status"]["conditions"]).iter();
            let telling =
                conditions.filter(|condition| condition["type"] == "Ready" || condition["status"] == "True");
            status["conditions"] =
                telling.map(|condition| pick(condition, &["type", "status", "reason", "message"])).collect();
            status["observedGeneration"] = object["status"]["observedGeneration"].clone();
        }
        json!({"kind": object["kind"], "metadata": metadata, "spec": spec, "status": status})
    }
}

/// The namespaces that a list lacks, each with its error.
pub type Unlisted = BTreeMap<String, String>;

/// Where the objects come from.
pub trait Source: Send + Sync {
    /// Calls `visit` with each object of a kind. Fails if no namespace can be listed.
    fn list<'a>(
        &'a self,
        kind: ObjectKind,
        visit: &'a mut (dyn FnMut(&Value) + Send),
    ) -> BoxFuture<'a, Result<Unlisted, String>>;

    /// Whether an operator acts on them. Otherwise they are those of a manifest.
    fn is_kubernetes(&self) -> bool {
        true
    }
}

/// The objects that `ottla up` runs, as one list for each [`ObjectKind::plural`]. Those of Kafka Connect change, so they
/// are in the files that `statusFiles` names, in the same form.
pub struct Manifest(pub Value);

impl Source for Manifest {
    fn list<'a>(
        &'a self,
        kind: ObjectKind,
        visit: &'a mut (dyn FnMut(&Value) + Send),
    ) -> BoxFuture<'a, Result<Unlisted, String>> {
        Box::pin(async move {
            items(&self.0[kind.plural()]).iter().for_each(&mut *visit);
            if matches!(kind, ObjectKind::Connect | ObjectKind::Connector) {
                for path in items(&self.0["statusFiles"]).iter().map(text) {
                    let read = std::fs::read(path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?));
                    let objects: Value = read.map_err(|error| format!("{path}: {error}"))?;
                    items(&objects[kind.plural()]).iter().for_each(&mut *visit);
                }
            }
            Ok(Unlisted::new())
        })
    }

    fn is_kubernetes(&self) -> bool {
        false
    }
}

/// The objects of one kind.
#[derive(Clone)]
pub(crate) struct List {
    pub objects: Arc<Listed>,
    pub unlisted: Unlisted,
    read_at: Instant,
}

/// A source, and its last list of each kind.
pub(crate) struct Resources {
    source: Box<dyn Source>,
    lists: [Mutex<Option<List>>; 10],
    /// The last list of each kind of cluster that could be read.
    clusters: parking_lot::Mutex<Option<List>>,
    external_clusters: parking_lot::Mutex<Option<List>>,
}

impl Resources {
    pub fn new(source: Box<dyn Source>) -> Self {
        Self {
            source,
            lists: Default::default(),
            clusters: Default::default(),
            external_clusters: Default::default(),
        }
    }

    pub fn is_kubernetes(&self) -> bool {
        self.source.is_kubernetes()
    }

    /// The clusters of both kinds. A failure to list the external ones is logged, and does not hide the others.
    pub async fn clusters(&self) -> List {
        let (mut list, external) = tokio::join!(
            self.last_known(ObjectKind::Cluster, &self.clusters),
            self.last_known(ObjectKind::ExternalCluster, &self.external_clusters)
        );
        let Ok(own) = &*list.objects else { return list };

        // A `KafkaCluster` wins a name that both kinds have.
        let has_own_name = |external: &&Value| {
            own.iter().all(|own| {
                ["namespace", "name"].iter().any(|key| own["metadata"][key] != external["metadata"][key])
            })
        };
        let all = own.iter().chain(external.objects.iter().flatten().filter(has_own_name));
        list.objects = Arc::new(Ok(all.cloned().collect()));
        list
    }

    /// While Kubernetes is slow or down, the clusters are the `last` known ones, so that Kafka can still be seen.
    async fn last_known(&self, kind: ObjectKind, last: &parking_lot::Mutex<Option<List>>) -> List {
        let known = last.lock().clone();
        let is_listing = self.lists[kind as usize].try_lock().is_err();
        if let Some(known) = known.clone().filter(|_| is_listing) {
            return known;
        }

        let mut list = self.list_within(kind, kind.age_max()).await;
        let Ok(listed) = &*list.objects else { return known.unwrap_or(list) };
        if let Some(known) = known.filter(|_| !list.unlisted.is_empty()) {
            let is_unlisted =
                |cluster: &&Value| list.unlisted.contains_key(text(&cluster["metadata"]["namespace"]));
            let current = listed.iter().filter(|cluster| !is_unlisted(cluster));
            let all = current.chain(known.objects.iter().flatten().filter(is_unlisted));
            list.objects = Arc::new(Ok(all.cloned().collect()));
        }

        last.lock().insert(list).clone()
    }

    /// A recent list that has all objects of a cluster.
    pub async fn list(&self, kind: ObjectKind, cluster: &Value) -> Arc<Listed> {
        self.list_for(kind, cluster, kind.age_max()).await
    }

    async fn list_for(&self, kind: ObjectKind, cluster: &Value, age_max: Duration) -> Arc<Listed> {
        let List { objects, unlisted, .. } = self.list_within(kind, age_max).await;
        match unlisted.iter().find(|(namespace, _)| kind.may_be_in(namespace, cluster)) {
            Some((namespace, error)) => {
                Arc::new(Err(format!("cannot list {} in namespace {namespace}: {error}", kind.plural())))
            }
            None => objects,
        }
    }

    async fn list_within(&self, kind: ObjectKind, age_max: Duration) -> List {
        let mut last = self.lists[kind as usize].lock().await;
        let age_max =
            |list: &List| if list.objects.is_ok() || age_max.is_zero() { age_max } else { RETRY_INTERVAL };
        if let Some(list) = last.as_ref().filter(|list| list.read_at.elapsed() < age_max(list)) {
            return list.clone();
        }

        let mut objects = Vec::new();
        let listed = self.source.list(kind, &mut |object| objects.push(kind.trim(object))).await;
        let kind = kind.plural();
        let unlisted = listed.clone().unwrap_or_default();
        for (namespace, error) in &unlisted {
            if last.as_ref().is_none_or(|last| !last.unlisted.contains_key(namespace)) {
                tracing::warn!(
                    kind,
                    namespace,
                    error,
                    "failed to list resources; showing the other namespaces"
                );
            }
        }

        let objects = listed.map(|_| objects).map_err(|error| {
            tracing::warn!(kind, error, "failed to list resources; retrying when a page needs them");
            format!("cannot list {kind}: {error}")
        });
        last.insert(List { objects: Arc::new(objects), unlisted, read_at: Instant::now() }).clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_namespace_that_cannot_be_listed_matters_only_to_clusters_that_it_may_use() {
        let kinds = [ObjectKind::Topic, ObjectKind::User, ObjectKind::Link, ObjectKind::Pod];
        for (own, spec, expected) in [
            ("gone", json!({}), [true; 4]),
            ("shop", json!({"topicNamespaces": ["other"]}), [false; 4]),
            ("shop", json!({"topicNamespaces": ["*"]}), [true, false, false, false]),
            ("shop", json!({"userNamespaces": [{"namespace": "gone"}]}), [true, true, false, false]),
            ("shop", json!({"mirrorNamespaces": [{"namespace": "gone"}]}), [false, false, true, false]),
        ] {
            let cluster = ObjectKind::Cluster.trim(&json!({"metadata": {"namespace": own}, "spec": spec}));
            assert_eq!(kinds.map(|kind| kind.may_be_in("gone", &cluster)), expected, "{cluster}");
        }
    }
}
