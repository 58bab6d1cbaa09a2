//! What all parts of one run share.

use std::collections::BTreeMap;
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
use serde_json::Value;
use sim::{SimEnv, World};
use tokio::sync::Notify;

use crate::api_server::{Answer, ApiServer};
use crate::call::{Call, Kind, LEASE, Verb};
use crate::invariants::Judge;

/// How often something has happened, by its name.
pub type Counts = BTreeMap<&'static str, u64>;

/// A Kubernetes in a simulated world.
pub struct Lab {
    pub world: World,
    /// Of a host that never fails.
    pub env: SimEnv,
    pub api: Mutex<ApiServer>,
    /// Tells of each change of an object. A `watch` would wake in an order that no seed decides.
    changed: Notify,
    /// The nodes that have started, and have not been told to stop.
    pub nodes: Mutex<BTreeMap<NodeId, Node<SimEnv>>>,
    /// The newest metadata that one of them was seen with, and where it ends.
    metadata: Mutex<(Offset, Arc<MetadataImage>)>,
    /// Whether operators die, and their calls fail.
    pub is_rough: AtomicBool,
    /// Whether the next change that a watch would tell ends it instead.
    pub expires: AtomicBool,
    /// Each pod has a Kubernetes node of its own, and these are in so many racks, in turn.
    pub rack_count: AtomicI32,
    /// Which calls of operators are refused, as by an admission policy.
    pub forbids: Mutex<fn(&Call) -> bool>,
    pub judge: Mutex<Judge>,
    pub counts: Mutex<Counts>,
}

impl Lab {
    pub fn new(seed: u64) -> Arc<Self> {
        let world = World::new(seed);
        Arc::new(Self {
            env: world.host("kubernetes").boot(),
            world,
            api: Mutex::default(),
            changed: Notify::new(),
            nodes: Mutex::default(),
            metadata: Mutex::default(),
            is_rough: AtomicBool::new(true),
            expires: AtomicBool::new(false),
            rack_count: AtomicI32::new(1),
            forbids: Mutex::new(|_| false),
            judge: Mutex::default(),
            counts: Mutex::default(),
        })
    }

    pub fn answer(&self, call: &Call) -> Answer {
        let now = Timestamp::from_second(self.env.wall_clock().0 / 1000).expect("of this age");
        let mut api = self.api.lock();
        let before = api.history.len();
        let answer = api.answer(call, now);
        if api.history.len() > before && call.kind != LEASE {
            tracing::debug!(at = ?self.world.now().since_origin(), "{call}");
            self.changed.notify_waiters();
        }
        answer
    }

    /// Ends with the first change of an object after this call.
    pub fn change(&self) -> impl Future<Output = ()> {
        self.changed.notified()
    }

    /// A write of somebody who knows that it will be taken.
    pub fn write(&self, verb: Verb, kind: Kind, name: &str, body: Value) -> Arc<Value> {
        let call = Call::new(verb, kind, name, body);
        self.answer(&call).unwrap_or_else(|status| panic!("{call} is refused with {status}"))
    }

    /// Makes an object of what it has besides its kind and name.
    pub fn create(&self, kind: Kind, name: &str, mut object: Value) -> Arc<Value> {
        object["apiVersion"] = kind.api_version.into();
        object["kind"] = kind.name.into();
        object["metadata"]["name"] = name.into();
        self.write(Verb::Create, kind, name, object)
    }

    pub fn get(&self, kind: Kind, name: &str) -> Option<Arc<Value>> {
        self.api.lock().get(kind, name)
    }

    pub fn all(&self, kind: Kind) -> Vec<Arc<Value>> {
        self.api.lock().all(kind)
    }

    /// The newest metadata that a node knows to be committed.
    pub fn metadata(&self) -> Arc<MetadataImage> {
        let mut newest = self.metadata.lock();
        for belief in self.nodes.lock().values().map(Node::belief) {
            if belief.metadata_end > newest.0 {
                *newest = (belief.metadata_end, belief.metadata);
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

/// A client that gives up after a few seconds, as an agent's does.
pub fn client(env: &SimEnv, bootstrap: Vec<String>) -> Client<SimEnv> {
    let limit = Duration::from_secs(5);
    let config =
        ClientConfig { bootstrap, deadline: limit, request_timeout: limit, ..ClientConfig::default() };
    Client::new(env.clone(), config).expect("an address")
}
