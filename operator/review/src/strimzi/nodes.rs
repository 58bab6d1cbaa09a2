//! The replicas and volumes of a `KafkaNodePool`, or of a `Kafka` without node pools.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::fields::keys;
use super::lines::Lines;
use super::resource::{POOL, Resource, integer, is_unresolved, items, text};
use super::side::Cluster;
use crate::Reason;
use crate::compare::Pair;

/// The annotation with which Strimzi removes brokers that still have replicas.
pub(super) const SKIP_SCALE_DOWN_CHECK: &str = "strimzi.io/skip-broker-scaledown-check";

/// What Strimzi does about any change of storage that it does not support.
const IGNORED: &str = "Strimzi ignores all changes of this storage until that is reverted; move the partitions to a new pool or volume instead";

/// Nodes with one storage.
#[derive(Clone, Copy)]
pub(super) struct Nodes<'a> {
    pub(super) resource: Resource<'a>,
    /// The mapping with `replicas` and `storage`.
    pub(super) path: &'static str,
}

/// One volume of each node.
pub(super) struct Volume<'a> {
    pub(super) path: String,
    pub(super) spec: &'a Value,
}

impl<'a> Nodes<'a> {
    pub(super) fn for_pool(pool: Resource<'a>) -> Self {
        Self { resource: pool, path: "spec" }
    }

    /// The nodes that a `Kafka` declares by itself.
    pub(super) fn in_kafka(cluster: &Cluster<'a>) -> impl Iterator<Item = Self> + use<'a> {
        let resource = cluster.kafka;
        let brokers = cluster.has_own_nodes().then_some("spec.kafka");
        let zookeeper = resource.get("spec.zookeeper").is_object().then_some("spec.zookeeper");
        brokers.into_iter().chain(zookeeper).map(move |path| Self { resource, path })
    }

    pub(super) fn in_cluster(cluster: &Cluster<'a>) -> impl Iterator<Item = Self> {
        Self::in_kafka(cluster).chain(cluster.pools.iter().copied().map(Self::for_pool))
    }

    pub(super) fn field(self, name: &str) -> &'a Value {
        &self.resource.get(self.path)[name]
    }

    pub(super) fn has_role(self, role: &str) -> bool {
        if self.resource.kind() == POOL {
            items(self.field("roles")).iter().any(|given| given == role)
        } else {
            (role == "broker") == (self.path == "spec.kafka")
        }
    }

    /// The volumes of JBOD storage, or else the only one.
    pub(super) fn volumes(self) -> Vec<Volume<'a>> {
        let storage = self.field("storage");
        let path = format!("{}.storage", self.path);
        if storage["type"] != "jbod" {
            return Vec::from_iter(storage.is_object().then_some(Volume { path, spec: storage }));
        }

        let volumes = items(&storage["volumes"]).iter().enumerate();
        volumes.map(|(index, spec)| Volume { path: format!("{path}.volumes[{index}]"), spec }).collect()
    }

    pub(super) fn has_ephemeral_volume(self) -> bool {
        self.volumes().iter().any(Volume::is_ephemeral)
    }

    /// What deletes the data of a removed node, if anything does.
    pub(super) fn deletion(self) -> Option<&'static str> {
        self.volumes().iter().find_map(Volume::deletion)
    }
}

impl Volume<'_> {
    pub(super) fn is_ephemeral(&self) -> bool {
        self.spec["type"] == "ephemeral"
    }

    /// What deletes the volume's data when it is removed. An unresolved value may stand for either cause.
    fn deletion(&self) -> Option<&'static str> {
        if self.is_ephemeral() {
            Some("ephemeral storage")
        } else if deletes_claim(self.spec) {
            Some("deleteClaim: true")
        } else if is_unresolved(&self.spec["deleteClaim"]) || is_unresolved(&self.spec["type"]) {
            Some("storage that a ${VARIABLE} may make ephemeral or deletable")
        } else {
            None
        }
    }
}

fn deletes_claim(volume: &Value) -> bool {
    text(&volume["deleteClaim"]) == "true"
}

/// The line of a new pool. `joined` is its cluster, if that exists already.
pub(super) fn creation(joined: Option<&Cluster<'_>>, lines: &mut Lines<'_>) {
    let pool = Nodes::for_pool(lines.resource);
    let was_persistent =
        joined.is_some_and(|cluster| !Nodes::in_cluster(cluster).any(Nodes::has_ephemeral_volume));

    if was_persistent && pool.has_ephemeral_volume() {
        let message =
            "is added with ephemeral storage: its nodes lose their data whenever their pods are deleted";
        lines.add(Reason::DurabilityLowered, "spec.storage", message);
    } else if joined.is_some() && pool.has_role("controller") {
        lines.add_without_rule("spec.roles", "adds controllers to a running cluster");
    } else {
        lines.add(Reason::Created, "", "is created");
    }
}

/// The line of nodes that are all removed. `event` is what removes them.
pub(super) fn removal(nodes: Nodes<'_>, event: &str, lines: &mut Lines<'_>) {
    let path = if nodes.resource.kind() == POOL { "" } else { nodes.path };
    if integer(nodes.field("replicas")) == Some(0) {
        lines.add(Reason::Changed, path, format!("{event}; it has no nodes"));
    } else if let Some(cause) = nodes.deletion() {
        let message = format!("{event}, and with {cause} the nodes' volumes are deleted with all their data");
        lines.add(Reason::VolumesDeleted, path, message);
    } else {
        let message =
            format!("{event}, so what only these nodes store becomes unavailable; the PVCs are kept");
        lines.add(Reason::PoolRemoved, path, message);
    }
}

/// The lines of changed roles, replicas and storage. `cluster` is that of the new side.
pub(super) fn update(nodes: Pair<Nodes<'_>>, cluster: Option<&Cluster<'_>>, lines: &mut Lines<'_>) {
    let path = nodes.new.path;
    let is_unchecked = cluster.is_some_and(|cluster| cluster.kafka.has_flag(SKIP_SCALE_DOWN_CHECK));

    for field in lines.take(&format!("{path}.roles")) {
        let roles = field.values.map(|roles| BTreeSet::from_iter(items(roles).iter().map(text)));
        if roles.old.contains("broker") && !roles.new.contains("broker") && !field.is_unresolved() {
            add_fewer_brokers(nodes.old, is_unchecked, &field.position, "loses the role broker", lines);
        } else if roles.differs() || !field.values.new.is_array() {
            lines.give_back(field);
        }
    }

    for field in lines.take(&format!("{path}.replicas")) {
        let change = format!("{} {}", field.label(), field.transition());
        match field.values.and_then(integer) {
            Some(counts) if counts.new < counts.old && nodes.old.has_role("controller") => {
                let message = format!("{change}: voters are removed, and the quorum may lose its majority");
                lines.add_at(Reason::NodesRemoved, &field, message);
            }
            Some(counts) if counts.new < counts.old => {
                add_fewer_brokers(nodes.old, is_unchecked, &field.position, &change, lines);
            }
            Some(_) if !nodes.new.has_role("controller") => {
                lines.add_at(Reason::Changed, &field, format!("{change}: brokers are added"));
            }
            _ => lines.give_back(field),
        }
    }

    if !lines.take(&format!("{path}.storage")).is_empty() {
        update_storage(nodes, lines);
    }
}

fn add_fewer_brokers(old: Nodes<'_>, is_unchecked: bool, path: &str, change: &str, lines: &mut Lines<'_>) {
    let unchecked = format!("{change}: {SKIP_SCALE_DOWN_CHECK} removes brokers that still have replicas");
    match old.deletion() {
        Some(cause) if is_unchecked => {
            lines.add(Reason::VolumesDeleted, path, format!("{unchecked}, and with {cause} their records"));
        }
        None if is_unchecked => lines.add(Reason::NodesRemoved, path, unchecked),
        _ => {
            let message = format!("{change}: Strimzi removes the brokers once they have no replicas");
            lines.add(Reason::NodesRemoved, path, message);
        }
    }
}

fn update_storage(nodes: Pair<Nodes<'_>>, lines: &mut Lines<'_>) {
    let path = format!("{}.storage", nodes.new.path);
    let storages = nodes.map(|nodes| nodes.field("storage"));
    if storages.old["type"] != "jbod" || storages.new["type"] != "jbod" {
        return update_volume(storages, &path, lines);
    }

    for key in keys(storages).into_iter().filter(|key| *key != "volumes") {
        if storages.old[key] != storages.new[key] {
            lines.add_without_rule(&format!("{path}.{key}"), &format!("{path}.{key} changes"));
        }
    }

    let volumes = nodes.map(|nodes| {
        BTreeMap::from_iter(nodes.volumes().into_iter().map(|volume| (text(&volume.spec["id"]), volume)))
    });
    for (id, old) in volumes.old.iter().filter(|(id, _)| !volumes.new.contains_key(*id)) {
        let lost = "a partition without another replica loses its records";
        match old.deletion() {
            Some(cause) => {
                let message = format!("volume {id} is removed, and with {cause} deleted: {lost}");
                lines.add(Reason::VolumesDeleted, &path, message);
            }
            None => {
                let message =
                    format!("volume {id} is removed from each node, and only its PVCs are kept: {lost}");
                lines.add(Reason::DurabilityLowered, &path, message);
            }
        }
    }

    for (id, new) in &volumes.new {
        match volumes.old.get(id) {
            Some(old) => update_volume(Pair { old: old.spec, new: new.spec }, &new.path, lines),
            None if new.is_ephemeral() => {
                let message =
                    format!("volume {id} is ephemeral: its records are lost whenever a pod is deleted");
                lines.add(Reason::DurabilityLowered, &new.path, message);
            }
            None if is_unresolved(&new.spec["type"]) => lines.add_unresolved(&new.path),
            None => lines.add(Reason::Changed, &new.path, format!("volume {id} is added")),
        }
    }
}

fn update_volume(volumes: Pair<&Value>, volume_path: &str, lines: &mut Lines<'_>) {
    // The other fields of two types have nothing in common.
    let is_retyped = volumes.old["type"] != volumes.new["type"];

    for key in keys(volumes).into_iter().filter(|key| !is_retyped || *key == "type") {
        let path = format!("{volume_path}.{key}");
        let values = volumes.map(|volume| &volume[key]);
        let texts = values.map(|value| if value.is_null() { "unset".to_owned() } else { text(value) });
        if !texts.differs() {
            continue;
        }
        if is_unresolved(values.old) || is_unresolved(values.new) {
            lines.add_unresolved(&path);
            continue;
        }

        let change = format!("{key} {} -> {}", texts.old, texts.new);
        match key {
            "size" => match texts.as_ref().and_then(|size| api::thousandths(size)) {
                Some(sizes) if sizes.new < sizes.old => {
                    let message = format!("{change}: a volume cannot shrink, and {IGNORED}");
                    lines.add(Reason::TransitionRefused, &path, message);
                }
                Some(sizes) if sizes.new > sizes.old => {
                    let message = format!("{change}: the PVCs grow, if their StorageClass allows it");
                    lines.add(Reason::Changed, &path, message);
                }
                Some(_) => {}
                None => lines.add_without_rule(&path, &change),
            },
            "deleteClaim" if deletes_claim(volumes.new) => {
                let message = format!("{change}: the PVCs are now deleted with their nodes");
                lines.add(Reason::ProtectionRemoved, &path, message);
            }
            "deleteClaim" if deletes_claim(volumes.old) => {
                lines.add(Reason::Changed, &path, format!("{change}: the PVCs now outlive their nodes"));
            }
            "deleteClaim" => {}
            "type" | "class" | "selector" | "sizeLimit" | "id" => {
                lines.add(
                    Reason::TransitionRefused,
                    &path,
                    format!("{change} is not supported, and {IGNORED}"),
                );
            }
            _ => lines.add_without_rule(&path, &format!("{path} changes")),
        }
    }
}
