//! Names, labels and ports of a cluster's objects (docs/decisions/0005).

use api::{KafkaCluster, Listener, ListenerType, Pool, Role};
use render::Address;

use crate::objects::labels::CLUSTER;
use crate::objects::object::{StringMap, string_map};
use crate::{Kind, ObjectId};

/// On a PVC: the Kafka cluster ID.
pub const CLUSTER_ID: &str = "ottla.dev/cluster-id";
/// On a PVC: whether its node has been ready on it.
pub const FORMED: &str = "ottla.dev/formed";
/// On the StatefulSet of a removed pool, once its nodes were drained and scaled down.
pub const DRAINED: &str = "ottla.dev/drained";
/// The `render::NodeSpec` of a pod.
pub const NODE_SPEC: &str = "ottla.dev/node-spec";
/// The `render::Placement` of a pod.
pub const PLACEMENT: &str = "ottla.dev/placement";
/// The rack of a pod's broker.
pub const RACK: &str = "ottla.dev/rack";
/// The image and resources requested for a pod's broker, and the last value of the restart annotation.
pub const BROKER: &str = "ottla.dev/broker";
/// On a `KafkaCluster`: a new value requests new node and listener certificates. On their Secret: the last value.
pub const RENEW_CERTIFICATES: &str = "ottla.dev/renew-certificates";
/// On a `KafkaCluster`: a new value requests a recovery point.
pub const BACKUP: &str = "ottla.dev/backup";
/// On the Secret of the node certificates: the expiry of the current and of the next certificate.
pub const VALID_UNTIL: &str = "ottla.dev/valid-until";
pub const NEXT_VALID_UNTIL: &str = "ottla.dev/next-valid-until";
/// On a `KafkaCluster`: a spec as JSON, whose changes are to be previewed.
pub const PREVIEW: &str = "ottla.dev/preview";
/// On a `KafkaCluster`: the hash of the approved plan.
pub const APPROVED: &str = "ottla.dev/approved-plan";
/// The label with the pool's name.
pub const POOL: &str = "ottla.dev/pool";
/// The label of pods that clients can connect to.
pub const SERVES_CLIENTS: &str = "ottla.dev/serves-clients";
/// The port of the metadata quorum.
pub(crate) const CONTROLLER_PORT: u16 = 9090;
/// The port of the inter-broker listener, which the operator and the agents use too.
pub(crate) const REPLICATION_PORT: u16 = 9091;
/// The port of the broker's metrics and health.
pub(crate) const HTTP_PORT: u16 = 9404;
/// The port of the agent's probes and metrics.
pub(crate) const AGENT_PORT: u16 = 9405;

/// The labels of all objects of a cluster.
pub(crate) fn labels(cluster: &KafkaCluster) -> StringMap {
    let name = &cluster.metadata.name;
    string_map([
        ("app.kubernetes.io/name", "ottla"),
        ("app.kubernetes.io/instance", name),
        ("app.kubernetes.io/managed-by", "ottla-operator"),
        (CLUSTER, name),
    ])
}

/// Selects all pods of a cluster.
pub(crate) fn cluster_selector(cluster: &KafkaCluster) -> StringMap {
    string_map([(CLUSTER, cluster.metadata.name.as_str())])
}

/// Selects the pods of a pool.
pub(crate) fn pool_selector(cluster: &KafkaCluster, pool: &Pool) -> StringMap {
    string_map([(CLUSTER, cluster.metadata.name.as_str()), (POOL, &pool.name)])
}

/// The labels of all objects of a pool.
pub(crate) fn pool_labels(cluster: &KafkaCluster, pool: &Pool) -> StringMap {
    let mut labels = labels(cluster);
    labels.insert(POOL.into(), pool.name.clone());
    labels
}

/// The labels of a pool's pods.
pub(crate) fn pod_labels(cluster: &KafkaCluster, pool: &Pool) -> StringMap {
    let mut labels = pool_labels(cluster, pool);
    if pool.roles.contains(&Role::Broker) {
        labels.insert(SERVES_CLIENTS.into(), "true".into());
    }
    labels
}

/// Selects the broker pods. If all nodes are brokers it uses only the cluster label, which pods of earlier versions have
/// too.
pub(crate) fn broker_selector(cluster: &KafkaCluster) -> StringMap {
    let mut selector = cluster_selector(cluster);
    if broker_pools(cluster).count() < cluster.spec.pools.len() {
        selector.insert(SERVES_CLIENTS.into(), "true".into());
    }
    selector
}

/// The pools with the broker role.
pub(crate) fn broker_pools(cluster: &KafkaCluster) -> impl Iterator<Item = &Pool> {
    cluster.spec.pools.iter().filter(|pool| pool.roles.contains(&Role::Broker))
}

/// The pools with the controller role.
pub(crate) fn controller_pools(cluster: &KafkaCluster) -> impl Iterator<Item = &Pool> {
    cluster.spec.pools.iter().filter(|pool| pool.roles.contains(&Role::Controller))
}

/// The names of a cluster's objects.
#[derive(Clone, Copy)]
pub(crate) struct Names<'a>(pub(crate) &'a KafkaCluster);

impl<'a> Names<'a> {
    pub(crate) fn namespace(&self) -> &'a str {
        self.0.metadata.namespace.as_deref().unwrap_or("default")
    }
}

impl Names<'_> {
    fn cluster(&self) -> &str {
        &self.0.metadata.name
    }

    pub(crate) fn identity(&self) -> String {
        format!("{}-identity", self.cluster())
    }

    /// The Secret of the nodes' certificates.
    pub(crate) fn certificates(&self) -> String {
        crate::objects::security_names::node_certificates(self.cluster())
    }

    /// The PDB of dedicated controllers.
    pub(crate) fn controllers(&self) -> String {
        format!("{}-controllers", self.cluster())
    }

    pub(crate) fn pods(&self) -> String {
        format!("{}-pods", self.cluster())
    }

    pub(crate) fn bootstrap(&self) -> String {
        format!("{}-bootstrap", self.cluster())
    }

    /// The Service, Deployment, PDB and NetworkPolicy of the schema registry.
    pub(crate) fn registry(&self) -> String {
        format!("{}-schema-registry", self.cluster())
    }

    /// The bootstrap Service for external clients.
    pub(crate) fn external_bootstrap(&self, listener: &Listener) -> String {
        format!("{}-{}-bootstrap", self.cluster(), listener.name)
    }

    /// The Service of a shared load balancer. It does not reuse the name of a Service with a selector, whose endpoints
    /// Kubernetes would leave behind.
    pub(crate) fn shared(&self, listener: &Listener) -> String {
        format!("{}-{}-shared", self.cluster(), listener.name)
    }

    /// The Service of one broker for external clients.
    pub(crate) fn external(&self, listener: &Listener, node_id: i32) -> String {
        format!("{}-{}-{node_id}", self.cluster(), listener.name)
    }

    pub(crate) fn stateful_set(&self, pool: &Pool) -> String {
        self.stateful_set_of(&pool.name)
    }

    /// The StatefulSet of the pool with this name.
    pub(crate) fn stateful_set_of(&self, pool: &str) -> String {
        format!("{}-{pool}", self.cluster())
    }

    pub(crate) fn pod(&self, pool: &Pool, node_id: i32) -> String {
        format!("{}-{node_id}", self.stateful_set(pool))
    }

    /// The PVC of a node's volume. Volumes count from 0.
    pub(crate) fn pvc(&self, pool: &Pool, node_id: i32, volume: u8) -> ObjectId {
        let name = format!("{}-{}", render::volume_name(volume), self.pod(pool, node_id));
        ObjectId::new(Kind::PersistentVolumeClaim, name)
    }

    pub(crate) fn pvcs(&self, pool: &Pool, node_id: i32) -> impl Iterator<Item = ObjectId> + use<> {
        let pvcs: Vec<_> = (0..pool.storage.volumes).map(|volume| self.pvc(pool, node_id, volume)).collect();
        pvcs.into_iter()
    }

    /// The inverse of [`Self::PVC`]: the pool's name, the node ID and the volume.
    pub(crate) fn parse_pvc<'a>(&self, id: &'a ObjectId) -> Option<(&'a str, i32, u8)> {
        let (volume_name, pod) =
            id.name.split_once('-').filter(|_| id.kind == Kind::PersistentVolumeClaim)?;
        let (pool, node_id) = pod.strip_prefix(self.cluster())?.strip_prefix('-')?.rsplit_once('-')?;
        let volume = volume_name.trim_start_matches(char::is_alphabetic).parse().unwrap_or(0);
        (render::volume_name(volume) == volume_name).then_some((pool, node_id.parse().ok()?, volume))
    }

    /// The address of a node's controller listener.
    pub(crate) fn controller(&self, pool: &Pool, node_id: i32) -> Address {
        Address::new(format!("{}.{}", self.pod(pool, node_id), self.domain()), CONTROLLER_PORT)
    }

    /// The DNS suffix that makes a pod's name a host name.
    pub(crate) fn domain(&self) -> String {
        format!("{}.{}.svc", self.pods(), self.namespace())
    }
}

/// The ids of a pool's nodes.
pub(crate) fn node_ids(pool: &Pool) -> impl Iterator<Item = i32> + use<> {
    let first = pool.first_node_id;
    (0..pool.replicas).map(move |index| first.saturating_add_unsigned(index))
}

/// The listeners of one type.
pub(crate) fn listeners(cluster: &KafkaCluster, kind: ListenerType) -> impl Iterator<Item = &Listener> {
    cluster.spec.listeners.iter().filter(move |listener| listener.kind == kind)
}

/// The objects to read before planning: the cluster's own, and the pods and PVCs of its StatefulSets.
pub fn object_ids(cluster: &KafkaCluster) -> Vec<ObjectId> {
    let names = Names(cluster);
    let name = &cluster.metadata.name;
    let mut ids = vec![
        ObjectId::new(Kind::Secret, names.identity()),
        ObjectId::new(Kind::Secret, names.certificates()),
        ObjectId::new(Kind::ServiceAccount, name),
        fallback_account(cluster),
        ObjectId::new(Kind::Service, names.pods()),
        ObjectId::new(Kind::Service, names.bootstrap()),
        ObjectId::new(Kind::PodDisruptionBudget, name),
        ObjectId::new(Kind::PodDisruptionBudget, names.controllers()),
        ObjectId::new(Kind::NetworkPolicy, name),
    ];
    if cluster.spec.is_secured() {
        ids.push(ObjectId::new(Kind::Secret, crate::objects::security_names::listener_files(name)));
    }

    ids.extend(cluster.spec.listeners.iter().flat_map(|listener| service_ids(cluster, listener)));
    for pool in &cluster.spec.pools {
        ids.push(ObjectId::new(Kind::StatefulSet, names.stateful_set(pool)));
        for node_id in node_ids(pool) {
            ids.extend(names.pvcs(pool, node_id));
            ids.push(ObjectId::new(Kind::Pod, names.pod(pool, node_id)));
        }
    }
    ids
}

/// The Services of one listener.
pub(in crate::cluster) fn service_ids(cluster: &KafkaCluster, listener: &Listener) -> Vec<ObjectId> {
    let names = Names(cluster);
    let names = match listener.kind {
        ListenerType::Internal => Vec::new(),
        _ if listener.is_shared() => vec![names.shared(listener)],
        _ => {
            let of_brokers = brokers(cluster).map(|(_, id)| names.external(listener, id));
            [names.external_bootstrap(listener)].into_iter().chain(of_brokers).collect()
        }
    };
    names.into_iter().map(|name| ObjectId::new(Kind::Service, name)).collect()
}

/// The node ID of each broker, with its pool.
pub(super) fn brokers(cluster: &KafkaCluster) -> impl Iterator<Item = (&Pool, i32)> {
    broker_pools(cluster).flat_map(|pool| node_ids(pool).map(move |id| (pool, id)))
}

/// The ServiceAccount of a cluster whose name is taken.
pub(in crate::cluster) fn fallback_account(cluster: &KafkaCluster) -> ObjectId {
    ObjectId::new(Kind::ServiceAccount, Names(cluster).pods())
}
