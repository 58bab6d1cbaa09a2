//! Strimzi's `KafkaNodePool`, and the nodes of a `Kafka` without node pools.

use std::collections::{BTreeMap, BTreeSet};

use api::Quantity;
use serde_json::{Value, json};

use crate::field::{Field, Source, merged, object};
use crate::inventory::{self, CLUSTER, LEGACY_BROKERS, LEGACY_CONTROLLERS, POOL};
use crate::selector::Context;
use crate::{metadata, pod, variables};

/// More nodes than a pool can have. A larger number is refused when the result is validated.
const NODES_MAX: i32 = 1000;
/// Pools of controllers start at a multiple of this, so that the pools of brokers can grow.
const CONTROLLER_ID_STEP: usize = 1000;
/// The size of the volume that replaces ephemeral storage without a limit.
const DEFAULT_SIZE: &str = "10Gi";

/// The pools of a cluster.
#[derive(Default)]
pub(crate) struct Pools {
    pub(crate) pools: Vec<Value>,
    /// The node ID of each broker, by its ID under Strimzi.
    pub(crate) node_ids: BTreeMap<i32, i32>,
    pub(crate) brokers: i32,
    /// Whether every volume is ephemeral or has `deleteClaim`.
    pub(crate) deletes_claims: bool,
}

struct Pool<'a> {
    name: &'a str,
    /// The resource whose labels the pods have.
    source: &'a Source,
    spec: Field<'a>,
    roles: Value,
    count: i32,
    /// The node IDs under Strimzi.
    ids: Vec<i32>,
    /// The templates that apply, the one with precedence first.
    templates: [Field<'a>; 2],
    resources: Field<'a>,
}

impl Pool<'_> {
    fn is_broker(&self) -> bool {
        self.roles.as_array().is_some_and(|roles| roles.contains(&json!("broker")))
    }
}

/// `rack` is the label of the Kubernetes nodes that gives the brokers their racks.
pub(crate) fn convert(
    kafka: &Source,
    node_pools: &[&Source],
    context: Context<'_>,
    rack: Option<&str>,
) -> Pools {
    let mut pools =
        if node_pools.is_empty() { legacy_brokers(kafka) } else { read_node_pools(kafka, node_pools) };
    let zookeeper = kafka.root().get("spec").get("zookeeper");
    if inventory::replaces_zookeeper(kafka, node_pools) {
        zookeeper.changed(format!("ZooKeeper becomes the pool '{LEGACY_CONTROLLERS}'"));
        pools.push(legacy_pool(kafka, LEGACY_CONTROLLERS, "controller", zookeeper));
    } else {
        zookeeper.omit();
    }

    // A pool whose size is a variable could grow into the IDs that follow its own.
    let has_variable_size =
        pools.iter().any(|pool| variables::has_variable(pool.spec.get("replicas").peek()));
    let keeps_ids = |pool: &Pool<'_>| {
        let are_known = !has_variable_size || pool.ids.first() == Some(&0);
        pool.is_broker() && are_known && pool.ids.windows(2).all(|ids| ids[0] + 1 == ids[1])
    };
    let mut taken: BTreeSet<i32> =
        pools.iter().filter(|it| keeps_ids(it)).flat_map(|it| it.ids.clone()).collect();
    let mut result = Pools::default();
    let mut delete_claims = Vec::new();
    for pool in &pools {
        let first = match pool.ids.first().filter(|_| keeps_ids(pool)) {
            Some(first) => *first,
            None => {
                let step = if pool.is_broker() { 100 } else { CONTROLLER_ID_STEP };
                let is_free = |first: &i32| taken.range(*first..first + pool.count.max(1)).next().is_none();
                let first = (0..).step_by(step).skip(1).find(is_free).unwrap_or_default();
                taken.extend(first..first + pool.count.max(1));
                if pool.is_broker() && has_variable_size {
                    pool.spec.changed(format!(
                        "the node IDs depend on a variable in the replicas of a pool: they become {first} and up"
                    ));
                } else if pool.is_broker() && pool.count > 0 {
                    pool.spec.changed(format!(
                        "node IDs must be consecutive: {:?} become {first} and up",
                        pool.ids
                    ));
                }
                first
            }
        };
        if pool.is_broker() {
            result.node_ids.extend(pool.ids.iter().copied().zip(first..));
            result.brokers += pool.count;
        }

        let [own, shared] = &pool.templates;
        let part = |name: &str| own.get(name).or(shared.get(name));
        let container = part("kafkaContainer").or(own.get("zookeeperContainer"));
        let claim = object([("metadata", metadata::from_pvc_template(&part("persistentVolumeClaim")))]);
        let template = pod::Template {
            pod: part("pod"),
            container,
            resources: pool.resources.clone(),
            labels: inventory::inherited_labels(pool.source),
            rack: rack.filter(|_| pool.is_broker()),
            program: pod::Program::Broker,
        };

        let cluster = context.inventory.cluster_name(kafka.name());
        let own = context.inventory.find(kafka.namespace(), &[(CLUSTER, cluster), (POOL, pool.name)]);
        result.pools.push(object([
            ("name", pool.name.into()),
            ("roles", pool.roles.clone()),
            ("replicas", pool.spec.get("replicas").integer_or_variable()),
            ("firstNodeId", Some(first).filter(|first| *first != 0).into()),
            ("storage", merged([storage(&pool.spec.get("storage"), &mut delete_claims), claim])),
            ("resources", pod::resources(&pool.resources)),
            ("template", pod::template(&template, Context { own, ..context })),
        ]));
    }

    if !node_pools.is_empty() {
        let shared = kafka.root().get("spec").get("kafka");
        let templates =
            ["pod", "kafkaContainer", "persistentVolumeClaim"].map(|it| shared.get("template").get(it));
        for field in templates.iter().chain([&shared.get("resources")]).filter(|field| !field.is_read()) {
            field.dropped("every node pool overrides it");
        }
    }

    let (delete, keep): (Vec<_>, Vec<_>) = delete_claims.into_iter().partition(|it| it.flag() == Some(true));
    result.deletes_claims = !pools.is_empty() && keep.is_empty();
    for field in delete.iter().filter(|_| !keep.is_empty()) {
        field.dropped("spec.deletionPolicy applies to all volumes, so all are kept");
    }
    result
}

fn count(spec: &Field<'_>) -> i32 {
    let count = match spec.get("replicas").integer_or_variable() {
        Value::String(variable) => {
            variables::substituted(&variable).parse().unwrap_or(variables::ASSUMED_NODES)
        }
        _ => spec.get("replicas").integer().unwrap_or(0),
    };
    count.clamp(0, NODES_MAX)
}

/// The pools in the order of their names, in which Strimzi assigns node IDs.
fn read_node_pools<'a>(kafka: &'a Source, sources: &[&'a Source]) -> Vec<Pool<'a>> {
    let shared = kafka.root().get("spec").get("kafka");
    for ignored in [shared.get("replicas"), shared.get("storage")] {
        ignored.omit();
    }

    let mut sources = sources.to_vec();
    sources.sort_by_key(|source| source.name());
    let mut taken: BTreeSet<i32> = sources.iter().flat_map(|source| current_ids(source)).collect();

    // Ottla has no pool without nodes.
    for empty in sources.extract_if(.., |source| source.root().peek()["spec"]["replicas"] == 0) {
        empty.root().dropped(format!("KafkaNodePool {}: it has no nodes", empty.name()));
    }

    let pools = sources.into_iter().map(|source| {
        metadata::mark_identity(source);
        let spec = source.root().get("spec");
        let inherited = inventory::inherited_labels(source);
        for (key, label) in source.root().get("metadata").get("labels").entries() {
            if inherited.contains_key(key) {
                label.mark()
            } else if !label.is_read() {
                label.omit()
            }
        }

        for name in ["perPodService", "perPodIngress", "perPodRoute"] {
            let template = spec.get("template").get(name);
            if template.exists() {
                template.needs_edit(
                    "a pool has no settings for Services and routes: put these labels and annotations into the \
                     listener, or into its entries of brokers",
                );
            }
        }

        let count = count(&spec);
        let mut ids = current_ids(source);
        let preferred = metadata::annotation(source, "strimzi.io/next-node-ids").text().unwrap_or_default();
        let mut free = id_ranges(preferred).chain(0..);
        let desired = usize::try_from(count).unwrap_or_default();
        while ids.len() < desired {
            ids.extend(free.find(|id| taken.insert(*id)));
        }

        ids.sort_unstable();
        ids.truncate(desired);
        Pool {
            name: source.name(),
            source,
            roles: spec.get("roles").take(),
            count,
            ids,
            templates: [spec.get("template"), shared.get("template")],
            resources: spec.get("resources").or(shared.get("resources")),
            spec,
        }
    });
    pools.collect()
}

fn is_node_id(id: &i32) -> bool {
    (0..=1_000_000).contains(id)
}

fn current_ids(pool: &Source) -> Vec<i32> {
    let ids = pool.root().peek()["status"]["nodeIds"].as_array().into_iter().flatten();
    ids.filter_map(|id| i32::try_from(id.as_i64()?).ok()).filter(is_node_id).collect()
}

/// The IDs of an annotation such as `[3, 10-19]`.
fn id_ranges(text: &str) -> impl Iterator<Item = i32> {
    let id = |text: &str| text.trim().parse().ok().filter(is_node_id);
    let ranges = text.trim().trim_matches(['[', ']']).split(',').take(100).filter_map(move |range| {
        let (first, last) = range.split_once('-').unwrap_or((range, range));
        Some(id(first)?..=id(last)?)
    });
    ranges.flatten()
}

/// The brokers of a cluster without node pools.
fn legacy_brokers(kafka: &Source) -> Vec<Pool<'_>> {
    let brokers = kafka.root().get("spec").get("kafka");
    if !brokers.get("replicas").exists() {
        let message =
            "the input has no KafkaNodePool of this cluster and namespace: add their files with more -f";
        brokers.get("replicas").needs_edit(message);
        return Vec::new();
    }
    vec![legacy_pool(kafka, LEGACY_BROKERS, "broker", brokers)]
}

/// The pool for `spec.kafka` or `spec.zookeeper`.
fn legacy_pool<'a>(source: &'a Source, name: &'a str, role: &str, spec: Field<'a>) -> Pool<'a> {
    Pool {
        name,
        source,
        roles: json!([role]),
        count: count(&spec),
        ids: (0..count(&spec)).collect(),
        templates: [spec.get("template"), spec.get("template")],
        resources: spec.get("resources"),
        spec,
    }
}

/// A pool's storage. The field `deleteClaim` of each persistent volume is added to `delete_claims`.
fn storage<'a>(storage: &Field<'a>, delete_claims: &mut Vec<Field<'a>>) -> Value {
    let is_jbod = storage.get("type").text() == Some("jbod");
    let volumes = if is_jbod { storage.get("volumes").items() } else { vec![storage.clone()] };
    let mut sizes = Vec::new();
    let mut classes = Vec::new();
    let mut ephemeral = Vec::new();
    for volume in volumes.iter().filter(|volume| volume.exists()) {
        volume.get("id").mark();
        if volume.get("type").text() == Some("ephemeral") {
            sizes.push(volume.get("sizeLimit").text().unwrap_or(DEFAULT_SIZE).into());
            ephemeral.push(volume);
        } else {
            sizes.push(volume.get("size").take());
            classes.push(volume.get("class").take());
            delete_claims.push(volume.get("deleteClaim"));
        }
    }

    let text = |size: &Value| size.as_str().map_or_else(|| size.to_string(), str::to_owned);
    let bytes = |size: &Value| text(size).parse::<Quantity>().ok().map(|size| size.bytes());
    let largest = sizes.iter().max_by_key(|size| bytes(size)).cloned().unwrap_or_default();
    for volume in ephemeral {
        let size = text(&largest);
        volume.changed(match volumes.len() {
            1 => format!("Ottla has no ephemeral storage: each node gets a PVC of {size}"),
            count => format!(
                "Ottla has no ephemeral storage: each node gets {count} PVCs of {size}, one for this volume"
            ),
        });
    }

    let differ = |values: &[Value]| values.windows(2).any(|pair| pair[0] != pair[1]);
    if differ(&classes) {
        storage.get("type").needs_edit(
            "a node's volumes have one StorageClass, and the result has that of the first: check storage.class",
        );
    }

    if differ(&sizes) && sizes.iter().any(variables::has_variable) {
        storage.get("type").needs_edit(
            "a node's volumes have one size, and a variable hides which is the largest: check storage.size",
        );
    } else if sizes.iter().any(|size| bytes(size) != bytes(&largest)) {
        storage.changed("a node's volumes have one size: they all get the largest");
    }

    let attributes: Vec<Value> =
        volumes.iter().map(|volume| volume.get("volumeAttributesClass").take()).collect();
    if attributes.iter().any(|class| *class != attributes[0]) {
        storage.changed("a node's volumes have one VolumeAttributesClass: they all get that of the first");
    }

    object([
        ("size", largest),
        ("class", classes.first().cloned().unwrap_or_default()),
        ("volumeAttributesClassName", attributes.first().cloned().unwrap_or_default()),
        ("volumes", Some(volumes.len()).filter(|count| *count > 1).into()),
    ])
}
