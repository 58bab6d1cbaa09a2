//! The resources that describe clusters: who owns what, the operator's plan, and the pods. The console only reads them.

mod api_server;
mod owners;

use std::sync::Arc;
use std::time::{Duration, Instant};

use admin::objects::Listed;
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
    /// `KafkaTopic`.
    Topic,
    /// `KafkaUser`.
    User,
    /// `KafkaMirrorLink`.
    Link,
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
            Self::Topic => "kafkatopics",
            Self::User => "kafkausers",
            Self::Link => "kafkamirrorlinks",
            Self::Pod => "pods",
        }
    }

    /// How long a list is shown again. There may be thousands of topics and users.
    fn age_max(self) -> Duration {
        Duration::from_secs(if matches!(self, Self::Topic | Self::User) { 30 } else { 2 })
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
        let (spec, status) = (&object["spec"], &object["status"]);
        let (spec, status) = match self {
            Self::Cluster => (pick(spec, &["listeners"]), status.clone()),
            Self::Topic => {
                (pick(spec, &["cluster", "clusterNamespace", "topicName"]), pick(status, &["topicId"]))
            }
            Self::User => (pick(spec, &["cluster", "clusterNamespace"]), pick(status, &["username"])),
            Self::Link => {
                (pick(spec, &["source", "target", "mode", "state", "mirrorMaker2"]), status.clone())
            }
            Self::Pod => {
                metadata["labels"] = object["metadata"]["labels"].clone();
                (pick(spec, &["nodeName"]), status.clone())
            }
        };
        json!({"metadata": metadata, "spec": spec, "status": status})
    }
}

/// Where the objects come from.
pub trait Source: Send + Sync {
    /// Calls `visit` with each object of a kind.
    fn list<'a>(
        &'a self,
        kind: ObjectKind,
        visit: &'a mut (dyn FnMut(&Value) + Send),
    ) -> BoxFuture<'a, Result<(), String>>;

    /// Whether an operator acts on them. Otherwise they are those of a manifest.
    fn is_kubernetes(&self) -> bool {
        true
    }
}

/// The objects that `ottla up` runs, as one list for each [`ObjectKind::plural`].
pub struct Manifest(pub Value);

impl Source for Manifest {
    fn list<'a>(
        &'a self,
        kind: ObjectKind,
        visit: &'a mut (dyn FnMut(&Value) + Send),
    ) -> BoxFuture<'a, Result<(), String>> {
        admin::objects::items(&self.0[kind.plural()]).iter().for_each(visit);
        Box::pin(std::future::ready(Ok(())))
    }

    fn is_kubernetes(&self) -> bool {
        false
    }
}

/// A list, and when it was read.
type TimedList = (Instant, Arc<Listed>);

/// A source, and its last list of each kind.
pub(crate) struct Resources {
    source: Box<dyn Source>,
    lists: [Mutex<Option<TimedList>>; 5],
    /// The last list of clusters that could be read.
    clusters: parking_lot::Mutex<Option<Arc<Listed>>>,
}

impl Resources {
    pub fn new(source: Box<dyn Source>) -> Self {
        Self { source, lists: Default::default(), clusters: Default::default() }
    }

    pub fn is_kubernetes(&self) -> bool {
        self.source.is_kubernetes()
    }

    /// The clusters. While Kubernetes is slow or down, they are the last known ones, so that Kafka can still be seen.
    pub async fn clusters(&self) -> Arc<Listed> {
        let known = self.clusters.lock().clone();
        let is_listing = self.lists[ObjectKind::Cluster as usize].try_lock().is_err();
        if let Some(known) = known.clone().filter(|_| is_listing) {
            return known;
        }
        let listed = self.list(ObjectKind::Cluster).await;
        if listed.is_ok() {
            *self.clusters.lock() = Some(Arc::clone(&listed));
        }
        known.filter(|_| listed.is_err()).unwrap_or(listed)
    }

    /// A recent list.
    pub async fn list(&self, kind: ObjectKind) -> Arc<Listed> {
        self.list_within(kind, kind.age_max()).await
    }

    async fn list_within(&self, kind: ObjectKind, age_max: Duration) -> Arc<Listed> {
        let mut last = self.lists[kind as usize].lock().await;
        let age_max =
            |list: &Listed| if list.is_ok() || age_max.is_zero() { age_max } else { RETRY_INTERVAL };
        if let Some((_, list)) = last.as_ref().filter(|(time, list)| time.elapsed() < age_max(list)) {
            return Arc::clone(list);
        }
        let mut objects = Vec::new();
        let listed = self.source.list(kind, &mut |object| objects.push(kind.trim(object))).await;
        let listed = listed.map(|()| objects).map_err(|error| {
            tracing::warn!(
                kind = kind.plural(),
                error,
                "failed to list resources; retrying when a page needs them"
            );
            format!("cannot list {}: {error}", kind.plural())
        });
        Arc::clone(&last.insert((Instant::now(), Arc::new(listed))).1)
    }
}
