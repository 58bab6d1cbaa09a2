//! The spec that the simulated user wants, and random changes to it.

use std::collections::BTreeSet;
use std::ops::Range;

use model::NodeId;
use serde_json::{Value, json};

use crate::call::{CLUSTER, Kind, TOPIC, Verb};
use crate::harness::Harness;
use crate::object::is_terminating;
use crate::pod::BROKEN_IMAGE;

/// The cluster's name.
pub const NAME: &str = "demo";
/// One of its Services.
pub const BOOTSTRAP: &str = "demo-bootstrap";
/// The topic that is produced to continuously, and one that is created, changed and deleted.
pub const ORDERS: &str = "orders";
pub const NOTES: &str = "notes";
pub const ORDERS_PARTITION_COUNT: i32 = 4;
/// A static and a dynamic broker config key.
pub const STATIC_KEY: &str = "num.partitions";
pub const DYNAMIC_KEY: &str = "log.retention.ms";

/// The label of Kubernetes nodes that names their rack.
pub const RACK_LABEL: &str = "topology.kubernetes.io/zone";

/// The desired state of the cluster and its topics.
#[derive(Clone, Debug, Default)]
pub struct DesiredSpec {
    /// The size of the first pool. Its nodes are also the controllers, unless there is a controller pool.
    brokers: i32,
    pub controllers: i32,
    /// The size of a second broker pool, which is added and removed.
    pub more_brokers: i32,
    pub has_racks: bool,
    /// The partitions of [`ORDERS`] in addition to those that are produced to.
    pub more_partitions: usize,
    /// Volumes per node.
    pub volume_count: u8,
    /// The size of each volume.
    pub size_gib: u64,
    pub image: String,
    pub static_value: u64,
    pub dynamic_value: u64,
    /// The values of the annotations that request a restart and new certificates.
    pub restart: u64,
    pub renewal: u64,
    /// The partition count and replication factor of [`NOTES`].
    pub notes: Option<(usize, usize)>,
    is_broken: bool,
    pub is_paused: bool,
    is_stopped: bool,
    fenced: Option<u64>,
}

impl DesiredSpec {
    pub fn draw(harness: &Harness) -> Self {
        let controllers = harness.choose(&[0, 0, 1, 3]);
        Self {
            brokers: 3,
            controllers,
            image: "ottla:1".to_owned(),
            volume_count: 1,
            size_gib: 1,
            static_value: 1,
            dynamic_value: 1 << 30,
            ..Self::default()
        }
    }

    /// Makes one random change.
    pub fn change(&mut self, harness: &Harness) {
        match harness.draw(0..16) {
            0 => self.image = format!("ottla:{}", harness.draw(1..4)),
            1 => self.static_value = harness.draw(1..4),
            2 => self.dynamic_value += 1,
            3 => self.restart += 1,
            4 => self.renewal += 1,
            5 | 6 if self.controllers > 0 => self.controllers = harness.choose(&[1, 3, 5]),
            5..=7 => self.brokers = 8 - self.brokers,
            8 | 9 => self.more_brokers = harness.choose(&[0, 0, 1, 2]),
            10 if self.notes.is_some() => self.notes = None,
            10 | 11 => {
                let partitions = self.notes.map_or(1, |(partitions, _)| partitions + harness.choose(&[0, 1]));
                self.notes = Some((partitions, harness.choose(&[2, 3])));
            }
            12 => self.is_broken ^= true,
            13 => self.is_paused ^= true,
            14 => self.is_stopped ^= true,
            _ => self.fenced = self.fenced.xor(Some(harness.draw(0..3))),
        }
    }

    /// Reverts every setting that keeps the cluster from becoming ready.
    pub fn unblock(&mut self) {
        self.is_broken = false;
        self.is_paused = false;
        self.is_stopped = false;
        self.fenced = None;
    }

    /// Writes this state to the resources. A resource that is being deleted is recreated by a later call.
    pub fn apply(&self, harness: &Harness) {
        let image = if self.is_broken { BROKEN_IMAGE } else { &self.image };
        let pod_inputs = json!([image, self.static_value, self.has_racks, self.restart, self.fenced]);
        harness.checker.lock().set_desired(pod_inputs, self.dynamic_value, self.is_stopped);

        let storage = json!({"size": format!("{}Gi", self.size_gib), "volumes": self.volume_count});
        let pools = self.pools().map(|(name, roles, ids)| {
            json!({"name": name, "roles": roles, "firstNodeId": ids.start, "replicas": ids.len(), "storage": storage})
        });
        let cluster = json!({
            "metadata": {"annotations": {
                "ottla.dev/restart": self.restart.to_string(),
                "ottla.dev/renew-certificates": self.renewal.to_string(),
            }},
            "spec": {
                "pools": pools.collect::<Value>(),
                "listeners": [{"name": "internal", "port": 9092, "type": "internal"}],
                "rack": self.has_racks.then(|| json!({"topologyKey": RACK_LABEL})),
                "image": image,
                "config": {STATIC_KEY: self.static_value, DYNAMIC_KEY: self.dynamic_value},
                "paused": self.is_paused,
                "state": if self.is_stopped { "Stopped" } else { "Running" },
                "fencedBroker": self.fenced,
            },
        });
        put(harness, CLUSTER, NAME, Some(cluster));

        let topic = |partitions: usize, replicas: usize, in_sync: usize| {
            let config = json!({"min.insync.replicas": in_sync});
            json!({"spec": {"cluster": NAME, "partitions": partitions, "replicas": replicas, "config": config}})
        };
        put(
            harness,
            TOPIC,
            ORDERS,
            Some(topic(ORDERS_PARTITION_COUNT as usize + self.more_partitions, 3, 2)),
        );
        put(harness, TOPIC, NOTES, self.notes.map(|(partitions, replicas)| topic(partitions, replicas, 1)));
    }

    /// The nodes that have one of these roles.
    pub fn nodes(&self, roles: &[&str]) -> BTreeSet<NodeId> {
        let pools = self.pools().filter(|(_, own, _)| own.iter().any(|role| roles.contains(role)));
        pools.flat_map(|(_, _, ids)| ids).map(NodeId).collect()
    }

    /// The name, roles and node IDs of each pool.
    fn pools(&self) -> impl Iterator<Item = (&'static str, &'static [&'static str], Range<i32>)> {
        let first: &[&str] = if self.controllers == 0 { &["broker", "controller"] } else { &["broker"] };
        let pools = [
            ("nodes", first, 0..self.brokers),
            ("more", &["broker"], 10..10 + self.more_brokers),
            ("quorum", &["controller"], 100..100 + self.controllers),
        ];
        pools.into_iter().filter(|(_, _, ids)| !ids.is_empty())
    }
}

fn put(harness: &Harness, kind: Kind, name: &str, desired: Option<Value>) {
    match (harness.get(kind, name), desired) {
        (Some(live), _) if is_terminating(&live) => {}
        (Some(_), Some(desired)) => drop(harness.write(Verb::Merge, kind, name, desired)),
        (Some(_), None) => drop(harness.write(Verb::Delete, kind, name, json!({}))),
        (None, Some(desired)) => {
            let mut without_nulls = Value::Null;
            json_patch::merge(&mut without_nulls, &desired);
            harness.create(kind, name, without_nulls);
        }
        (None, None) => {}
    }
}
