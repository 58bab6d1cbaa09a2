//! What one resource needs to know of the others in the input: their clusters, and the labels of their pods.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::field::Source;
use crate::successor::Succession;
use crate::{metadata, mirror};

pub(crate) type Labels = BTreeMap<String, String>;

pub(crate) const APP_NAME: &str = "app.kubernetes.io/name";
pub(crate) const INSTANCE: &str = "app.kubernetes.io/instance";
pub(crate) const MANAGED_BY: &str = "app.kubernetes.io/managed-by";
pub(crate) const PART_OF: &str = "app.kubernetes.io/part-of";
pub(crate) const CLUSTER: &str = "ottla.dev/cluster";
pub(crate) const POOL: &str = "ottla.dev/pool";
pub(crate) const SERVES_CLIENTS: &str = "ottla.dev/serves-clients";
pub(crate) const CONNECT: &str = "ottla.dev/connect";
pub(crate) const LINK: &str = "ottla.dev/mirror-link";

/// The pools that replace the brokers and the ZooKeeper nodes of a cluster without node pools.
pub(crate) const LEGACY_BROKERS: &str = "kafka";
pub(crate) const LEGACY_CONTROLLERS: &str = "controllers";

/// The pods of a pool or of a link.
pub(crate) struct Pods {
    pub(crate) namespace: String,
    /// Their labels under Strimzi.
    pub(crate) before: Labels,
    /// Their labels under Ottla.
    pub(crate) after: Labels,
}

/// The resources of the input.
#[derive(Default)]
pub(crate) struct Inventory<'a> {
    /// Set if the new cluster takes over the clients of Strimzi's.
    pub(crate) succession: Option<Succession<'a>>,
    pub(crate) pods: Vec<Pods>,
    /// The labels of the pods that have no successor, such as the Entity Operator's.
    pub(crate) removed: Vec<Labels>,
    /// The labels of the pods that stay with Strimzi, such as the bridge's.
    pub(crate) remaining: Vec<Labels>,
    /// The `Kafka` resources.
    pub(crate) clusters: Vec<&'a Source>,
    /// The `KafkaUser` resources.
    pub(crate) users: Vec<&'a Source>,
    /// The `KafkaConnect` resources.
    pub(crate) connects: Vec<&'a Source>,
    /// The `KafkaConnector` resources.
    pub(crate) connectors: Vec<&'a Source>,
    /// The node pools, by their namespace and cluster.
    pub(crate) node_pools: BTreeMap<(&'a str, Option<&'a str>), Vec<&'a Source>>,
}

/// Whether two objects can be in the same namespace. One without a namespace gets that of the kubectl context.
pub(crate) fn may_share(one: &str, other: &str) -> bool {
    one == other || one.is_empty() || other.is_empty()
}

/// Whether a template may not set this label, because Ottla does.
pub(crate) fn is_reserved(key: &str) -> bool {
    [APP_NAME, INSTANCE, MANAGED_BY].contains(&key)
}

fn labels<'k>(pairs: impl IntoIterator<Item = (&'k str, &'k str)>) -> Labels {
    pairs.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
}

fn labels_of(object: &Value) -> Labels {
    let entries = object["metadata"]["labels"].as_object().into_iter().flatten();
    labels(entries.filter_map(|(key, value)| Some((key.as_str(), value.as_str()?))))
}

/// The labels of a resource that Strimzi copies to its pods.
pub(crate) fn inherited_labels(source: &Source) -> Labels {
    let prefixes = ["app.kubernetes.io/", "kustomize.toolkit.fluxcd.io", "strimzi.io/"];
    let mut labels = labels_of(source.root().peek());
    labels.retain(|key, _| !prefixes.iter().any(|prefix| key.starts_with(prefix)));
    labels
}

/// The labels that Strimzi gives the pods of one component of a resource.
fn strimzi_labels(owner: &Source, suffix: &str, component: &str) -> Labels {
    let name = owner.name();
    labels([
        ("strimzi.io/cluster", name),
        ("strimzi.io/kind", owner.kind()),
        ("strimzi.io/name", &format!("{name}-{suffix}")),
        ("strimzi.io/component-type", component),
        ("strimzi.io/controller", "strimzipodset"),
        ("strimzi.io/controller-name", &format!("{name}-{suffix}")),
        (APP_NAME, component),
        (INSTANCE, name),
        (PART_OF, &format!("strimzi-{name}")),
        (MANAGED_BY, "strimzi-cluster-operator"),
    ])
}

impl<'a> Inventory<'a> {
    pub(crate) fn new(sources: &'a [Source], succession: Option<Succession<'a>>) -> Self {
        let mut inventory = Self { succession, ..Self::default() };
        for pool in sources.iter().filter(|source| source.strimzi_kind() == Some("KafkaNodePool")) {
            let key = (pool.namespace(), metadata::cluster_label(pool));
            inventory.node_pools.entry(key).or_default().push(pool);
        }

        for source in sources {
            match source.strimzi_kind() {
                Some("Kafka") => inventory.add_cluster(source),
                Some("KafkaUser") => inventory.users.push(source),
                Some("KafkaMirrorMaker2") => inventory.add_links(source),
                Some("KafkaConnect") => inventory.add_connect(source),
                Some("KafkaConnector") => inventory.connectors.push(source),
                Some("KafkaBridge") => {
                    inventory.remaining.push(strimzi_labels(source, "bridge", "kafka-bridge"))
                }
                _ => {}
            }
        }
        inventory
    }

    /// The name of the `KafkaCluster` for Strimzi's cluster of this name.
    pub(crate) fn cluster_name(&self, name: &'a str) -> &'a str {
        match self.succession {
            Some(Succession { from, to }) if from == name => to,
            _ => name,
        }
    }

    pub(crate) fn pools_of(&self, kafka: &'a Source) -> &[&'a Source] {
        self.node_pools.get(&(kafka.namespace(), Some(kafka.name()))).map_or(&[], Vec::as_slice)
    }

    /// The pods of a resource in `namespace` that have these labels under Ottla.
    pub(crate) fn find(&self, namespace: &str, labels: &[(&str, &str)]) -> Option<&Pods> {
        self.pods.iter().find(|pods| {
            let has = |(key, value): &(&str, &str)| pods.after.get(*key).is_some_and(|own| own == value);
            pods.namespace == namespace && labels.iter().all(has)
        })
    }

    fn add_cluster(&mut self, kafka: &'a Source) {
        self.clusters.push(kafka);
        let spec = &kafka.root().peek()["spec"];
        let shared = &spec["kafka"]["template"]["pod"];
        let node_pools = self.pools_of(kafka).to_vec();
        let name = self.cluster_name(kafka.name());
        let own = |pool: &str, is_broker: bool| {
            let all = [(APP_NAME, "ottla"), (INSTANCE, name), (CLUSTER, name), (POOL, pool)];
            labels(all.into_iter().chain(is_broker.then_some((SERVES_CLIENTS, "true"))))
        };

        let for_nodes = |pool: &str, is_broker: bool, is_controller: bool| {
            let mut all = strimzi_labels(kafka, "kafka", "kafka");
            all.extend(labels([
                ("strimzi.io/pool-name", pool),
                ("strimzi.io/controller-name", &format!("{}-{pool}", kafka.name())),
                ("strimzi.io/broker-role", &is_broker.to_string()),
                ("strimzi.io/controller-role", &is_controller.to_string()),
            ]));
            all
        };

        for pool in &node_pools {
            let spec = &pool.root().peek()["spec"];
            let has = |role: &str| spec["roles"].as_array().is_some_and(|roles| roles.contains(&role.into()));
            let template = Some(&spec["template"]["pod"]).filter(|it| !it.is_null()).unwrap_or(shared);
            let before = for_nodes(pool.name(), has("broker"), has("controller"));
            self.add(pool, template, before, own(pool.name(), has("broker")));
        }

        let zookeeper = strimzi_labels(kafka, "zookeeper", "zookeeper");
        if node_pools.is_empty() {
            self.add(kafka, shared, for_nodes(LEGACY_BROKERS, true, false), own(LEGACY_BROKERS, true));
        }

        if replaces_zookeeper(kafka, &node_pools) {
            self.add(kafka, &spec["zookeeper"]["template"]["pod"], zookeeper, own(LEGACY_CONTROLLERS, false));
        } else {
            self.removed.push(zookeeper);
        }

        let others = ["entity-operator", "cruise-control", "kafka-exporter"];
        self.removed.extend(others.map(|component| strimzi_labels(kafka, component, component)));
    }

    fn add_connect(&mut self, source: &'a Source) {
        self.connects.push(source);
        let after =
            labels([(APP_NAME, "ottla-connect"), (INSTANCE, source.name()), (CONNECT, source.name())]);
        self.add(
            source,
            &source.root().peek()["spec"]["template"]["pod"],
            strimzi_labels(source, "connect", "kafka-connect"),
            after,
        );
    }

    fn add_links(&mut self, source: &Source) {
        let template = &source.root().peek()["spec"]["template"]["pod"];
        for link in mirror::link_names(source) {
            let after = labels([(APP_NAME, "ottla-mirror"), (INSTANCE, &link), (LINK, &link)]);
            self.add(source, template, strimzi_labels(source, "mirrormaker2", "kafka-mirror-maker-2"), after);
        }
    }

    /// Adds pods that get labels from their resource, from their operator, and from their template.
    fn add(&mut self, source: &Source, template: &Value, strimzis: Labels, ottlas: Labels) {
        let before = [inherited_labels(source), strimzis, labels_of(template)];
        let manager = labels([(MANAGED_BY, "ottla-operator")]);
        let after = [inherited_labels(source), labels_of(template), ottlas, manager];
        let [before, after] = [&before[..], &after[..]]
            .map(|parts| parts.iter().flatten().map(|(key, value)| (key.clone(), value.clone())).collect());
        self.pods.push(Pods { namespace: source.namespace().to_owned(), before, after });
    }
}

/// Whether the cluster has ZooKeeper, and no controllers that it has been migrated to.
pub(crate) fn replaces_zookeeper(kafka: &Source, node_pools: &[&Source]) -> bool {
    let is_controller = |pool: &&Source| {
        pool.root().peek()["spec"]["roles"]
            .as_array()
            .is_some_and(|roles| roles.contains(&"controller".into()))
    };
    !kafka.root().peek()["spec"]["zookeeper"].is_null() && !node_pools.iter().any(is_controller)
}
