//! The state that all parts of one run share.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI32};
use std::time::Duration;

use client::{Client, ClientConfig};
use env::Env;
use image::MetadataImage;
use jiff::Timestamp;
use model::{NodeId, Offset};
use node::Node;
use parking_lot::Mutex;
use render::VolumeContents;
use serde_json::{Value, json};
use sim::{Host, SimBucket, SimEnv, World};
use tokio::sync::Notify;

use crate::api_server::{ApiResult, ApiServer, NAMESPACE};
use crate::call::{Call, Kind, LEASE, POD, STATEFUL_SET, Verb};
use crate::invariants::InvariantChecker;
use crate::object::{name, ordinals};

/// Event counts, by name.
pub type Counts = BTreeMap<&'static str, u64>;

/// A model of Kubernetes in a simulated world.
pub struct Harness {
    pub world: World,
    /// The environment of a host that never fails.
    pub env: SimEnv,
    pub api: Mutex<ApiServer>,
    /// Notified on every change of an object. A `watch` channel would wake tasks in an order that the seed does not
    /// determine.
    changed: Notify,
    /// The nodes that have started and are not shutting down.
    pub nodes: Mutex<BTreeMap<NodeId, Node<SimEnv>>>,
    /// The newest metadata image seen on any node, and its end offset.
    metadata: Mutex<(Offset, Arc<MetadataImage>)>,
    /// Whether the operator is killed and its calls fail.
    pub injects_faults: AtomicBool,
    /// Whether the next watch event is replaced by `410 Gone`.
    pub expire_next_watch: AtomicBool,
    /// Each pod has its own Kubernetes node. The nodes are assigned to this many racks round-robin.
    pub rack_count: AtomicI32,
    /// Selects the operator's calls to reject, as an admission policy would.
    pub forbids: Mutex<fn(&Call) -> bool>,
    /// Whether the namespace is being deleted, so that nothing can be created in it.
    pub is_namespace_terminating: AtomicBool,
    /// The clusters whose brokers cannot run.
    pub outages: Mutex<BTreeSet<String>>,
    /// What the formatted volumes hold, by their log directories.
    pub volumes: Mutex<BTreeMap<String, VolumeContents>>,
    /// The buckets, by their URLs.
    stores: Mutex<BTreeMap<String, SimBucket>>,
    /// Whether [`Self::checker`] applies. It knows one cluster, and counts the reasons for its restarts.
    pub checks_invariants: bool,
    pub checker: Mutex<InvariantChecker>,
    pub counts: Mutex<Counts>,
}

impl Harness {
    pub fn new(seed: u64) -> Arc<Self> {
        Arc::new(Self::from_seed(seed))
    }

    /// A history has several clusters and its own ledger, and decides itself when the operator crashes.
    pub fn for_histories(seed: u64) -> Arc<Self> {
        Arc::new(Self {
            injects_faults: AtomicBool::new(false),
            checks_invariants: false,
            rack_count: AtomicI32::new(3),
            ..Self::from_seed(seed)
        })
    }

    fn from_seed(seed: u64) -> Self {
        let world = World::new(seed);
        Self {
            env: world.host("kubernetes").boot(),
            world,
            api: Mutex::default(),
            changed: Notify::new(),
            nodes: Mutex::default(),
            metadata: Mutex::default(),
            injects_faults: AtomicBool::new(true),
            expire_next_watch: AtomicBool::new(false),
            rack_count: AtomicI32::new(1),
            forbids: Mutex::new(|_| false),
            is_namespace_terminating: AtomicBool::new(false),
            outages: Mutex::default(),
            volumes: Mutex::default(),
            stores: Mutex::default(),
            checks_invariants: true,
            checker: Mutex::default(),
            counts: Mutex::default(),
        }
    }

    pub fn handle(&self, call: &Call) -> ApiResult {
        let now = Timestamp::from_second(self.env.wall_clock().0 / 1000).expect("a valid timestamp");
        let mut api = self.api.lock();
        let before = api.history.len();
        let result = api.handle(call, now);
        if api.history.len() > before && call.kind != LEASE {
            tracing::debug!(at = ?self.world.now().since_origin(), "{call}");
            self.changed.notify_waiters();
        }
        result
    }

    /// Completes at the first change of an object after this call.
    pub fn change(&self) -> impl Future<Output = ()> {
        self.changed.notified()
    }

    /// Makes a write that is expected to succeed.
    pub fn write(&self, verb: Verb, kind: Kind, name: &str, body: Value) -> Arc<Value> {
        let call = Call::new(verb, kind, name, body);
        self.handle(&call).unwrap_or_else(|status| panic!("{call} was rejected with {status}"))
    }

    /// Creates `object` with this kind and name.
    pub fn create(&self, kind: Kind, name: &str, mut object: Value) -> Arc<Value> {
        object["apiVersion"] = kind.api_version.into();
        object["kind"] = kind.name.into();
        object["metadata"]["name"] = name.into();
        self.write(Verb::Create, kind, name, object)
    }

    pub fn delete_if_exists(&self, kind: Kind, name: &str) {
        if self.get(kind, name).is_some() {
            self.write(Verb::Delete, kind, name, json!({}));
        }
    }

    pub fn get(&self, kind: Kind, name: &str) -> Option<Arc<Value>> {
        self.api.lock().get(kind, name)
    }

    pub fn all(&self, kind: Kind) -> Vec<Arc<Value>> {
        self.api.lock().all(kind)
    }

    /// The objects with a cluster's label.
    pub fn of_cluster(&self, kind: Kind, cluster: &str) -> Vec<Arc<Value>> {
        let mut objects = self.all(kind);
        objects.retain(|object| object["metadata"]["labels"]["ottla.dev/cluster"] == cluster);
        objects
    }

    /// The addresses of the pods that a cluster's StatefulSets are to have.
    pub fn broker_addresses(&self, cluster: &str, port: u16) -> Vec<String> {
        let sets = self.of_cluster(STATEFUL_SET, cluster);
        let pods = sets.iter().flat_map(|set| ordinals(set).map(|id| format!("{}-{id}", name(set))));
        pods.map(|pod| format!("{}:{port}", self.pod_host(cluster, &pod).name())).collect()
    }

    /// The host of a node's pod. It outlives the pod, and has the pod's volumes.
    pub fn pod_host(&self, cluster: &str, pod: &str) -> Host {
        self.world.host(&format!("{pod}.{cluster}-pods.{NAMESPACE}.svc"))
    }

    /// Kills a cluster's brokers. They start again once it is removed from [`Self::outages`].
    pub fn begin_outage(&self, cluster: &str) {
        self.outages.lock().insert(cluster.to_owned());
        for pod in self.of_cluster(POD, cluster) {
            self.pod_host(cluster, name(&pod)).kill();
        }
    }

    /// The bucket with this URL, which is empty at first.
    pub fn store(&self, url: &str) -> SimBucket {
        self.stores.lock().entry(url.to_owned()).or_insert_with(|| SimBucket::new(&self.world)).clone()
    }

    /// The true time, in milliseconds since the epoch.
    pub fn now_ms(&self) -> i64 {
        self.env.wall_clock().0
    }

    /// The newest metadata that a node knows to be committed.
    pub fn metadata(&self) -> Arc<MetadataImage> {
        let mut newest = self.metadata.lock();
        for view in self.nodes.lock().values().map(Node::cluster_view) {
            if view.metadata_end > newest.0 {
                *newest = (view.metadata_end, view.metadata);
            }
        }
        Arc::clone(&newest.1)
    }

    pub fn count(&self, what: &'static str) {
        *self.counts.lock().entry(what).or_default() += 1;
    }

    pub fn draw(&self, range: Range<u64>) -> u64 {
        self.world.random(|rng| rng.range(range))
    }

    pub fn one_in(&self, count: u64) -> bool {
        self.world.random(|rng| rng.one_in(count))
    }

    pub fn choose<T: Clone>(&self, items: &[T]) -> T {
        self.world.random(|rng| rng.choose(items).clone())
    }

    pub async fn pause(&self, range_ms: Range<u64>) {
        self.world.sleep(Duration::from_millis(self.draw(range_ms))).await;
    }
}

/// A client that times out after a few seconds, like the agent's.
pub fn client(env: &SimEnv, bootstrap: Vec<String>) -> Client<SimEnv> {
    let limit = Duration::from_secs(5);
    let config =
        ClientConfig { bootstrap, deadline: limit, request_timeout: limit, ..ClientConfig::default() };
    Client::new(env.clone(), config).expect("an address")
}
