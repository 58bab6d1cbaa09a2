//! What somebody wants of a cluster, and how that changes.

use std::collections::BTreeSet;
use std::ops::Range;

use model::NodeId;
use serde_json::{Value, json};

use crate::call::{CLUSTER, Kind, TOPIC, Verb};
use crate::harness::Lab;
use crate::object::is_going;
use crate::pod::BROKEN_IMAGE;

/// The cluster's name.
pub const NAME: &str = "demo";
/// One of its Services.
pub const BOOTSTRAP: &str = "demo-bootstrap";
/// The topic that is written to all the time, and one that comes, changes and goes.
pub const ORDERS: &str = "orders";
pub const NOTES: &str = "notes";
pub const ORDERS_PARTITION_COUNT: i32 = 4;
/// A key that brokers read when they start, and one that they take while they run.
pub const STATIC_KEY: &str = "num.partitions";
pub const LIVE_KEY: &str = "log.retention.ms";

/// The label of Kubernetes nodes that names their rack.
pub const RACK_LABEL: &str = "topology.kubernetes.io/zone";

/// See the module.
#[derive(Clone, Debug, Default)]
pub struct Wish {
    /// Of the first pool. They are the controllers too, unless there is a pool of those.
    brokers: i32,
    pub controllers: i32,
    /// Of a pool that comes and goes.
    pub more_brokers: i32,
    pub has_racks: bool,
    /// Of [`ORDERS`], beside those that are written to.
    pub more_partitions: usize,
    /// Of each node.
    pub volume_count: u8,
    /// Of each volume.
    pub size_gib: u64,
    pub image: String,
    pub static_value: u64,
    pub live_value: u64,
    /// The annotations that ask for a restart and for new certificates.
    pub restart: u64,
    pub renewal: u64,
    /// The partitions and replicas of [`NOTES`].
    pub notes: Option<(usize, usize)>,
    is_broken: bool,
    pub is_paused: bool,
    is_stopped: bool,
    fenced: Option<u64>,
}

impl Wish {
    pub fn draw(lab: &Lab) -> Self {
        let controllers = lab.choose(&[0, 0, 1, 3]);
        Self {
            brokers: 3,
            controllers,
            image: "ottla:1".to_owned(),
            volume_count: 1,
            size_gib: 1,
            static_value: 1,
            live_value: 1 << 30,
            ..Self::default()
        }
    }

    /// Changes one thing.
    pub fn change(&mut self, lab: &Lab) {
        match lab.draw(0..16) {
            0 => self.image = format!("ottla:{}", lab.draw(1..4)),
            1 => self.static_value = lab.draw(1..4),
            2 => self.live_value += 1,
            3 => self.restart += 1,
            4 => self.renewal += 1,
            5 | 6 if self.controllers > 0 => self.controllers = lab.choose(&[1, 3, 5]),
            5..=7 => self.brokers = 8 - self.brokers,
            8 | 9 => self.more_brokers = lab.choose(&[0, 0, 1, 2]),
            10 if self.notes.is_some() => self.notes = None,
            10 | 11 => {
                let partitions = self.notes.map_or(1, |(partitions, _)| partitions + lab.choose(&[0, 1]));
                self.notes = Some((partitions, lab.choose(&[2, 3])));
            }
            12 => self.is_broken ^= true,
            13 => self.is_paused ^= true,
            14 => self.is_stopped ^= true,
            _ => self.fenced = self.fenced.xor(Some(lab.draw(0..3))),
        }
    }

    /// Takes back whatever keeps the cluster from serving.
    pub fn relent(&mut self) {
        (self.is_broken, self.is_paused, self.is_stopped, self.fenced) = (false, false, false, None);
    }

    /// Has the resources say it. One that is being deleted is made again by a later call.
    pub fn apply(&self, lab: &Lab) {
        let image = if self.is_broken { BROKEN_IMAGE } else { &self.image };
        let of_pods = json!([image, self.static_value, self.has_racks, self.restart, self.fenced]);
        lab.judge.lock().wishes(of_pods, self.live_value, self.is_stopped);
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
                "config": {STATIC_KEY: self.static_value, LIVE_KEY: self.live_value},
                "paused": self.is_paused,
                "state": if self.is_stopped { "Stopped" } else { "Running" },
                "fencedBroker": self.fenced,
            },
        });
        put(lab, CLUSTER, NAME, Some(cluster));
        let topic = |partitions: usize, replicas: usize, in_sync: usize| {
            let config = json!({"min.insync.replicas": in_sync});
            json!({"spec": {"cluster": NAME, "partitions": partitions, "replicas": replicas, "config": config}})
        };
        put(lab, TOPIC, ORDERS, Some(topic(ORDERS_PARTITION_COUNT as usize + self.more_partitions, 3, 2)));
        put(lab, TOPIC, NOTES, self.notes.map(|(partitions, replicas)| topic(partitions, replicas, 1)));
    }

    /// The nodes that have one of these roles.
    pub fn nodes(&self, roles: &[&str]) -> BTreeSet<NodeId> {
        let pools = self.pools().filter(|(_, own, _)| own.iter().any(|role| roles.contains(role)));
        pools.flat_map(|(_, _, ids)| ids).map(NodeId).collect()
    }

    /// Name, roles and node ids of each.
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

fn put(lab: &Lab, kind: Kind, name: &str, wanted: Option<Value>) {
    match (lab.get(kind, name), wanted) {
        (Some(live), _) if is_going(&live) => {}
        (Some(_), Some(wanted)) => drop(lab.write(Verb::Merge, kind, name, wanted)),
        (Some(_), None) => drop(lab.write(Verb::Delete, kind, name, json!({}))),
        (None, Some(wanted)) => {
            let mut without_nulls = Value::Null;
            json_patch::merge(&mut without_nulls, &wanted);
            lab.create(kind, name, without_nulls);
        }
        (None, None) => {}
    }
}
