//! A cluster's PodDisruptionBudgets (PDBs): at most one broker and at most one voter can be evicted at a time.
//!
//! The Eviction API refuses a pod that two PDBs select, so each pod is in exactly one. Brokers and dedicated controllers
//! have a PDB each: a broker on a local volume returns only when its Kubernetes node has been drained, which a shared PDB
//! would prevent if a controller runs there too. A combined node counts against both limits, so a cluster that has one
//! has a single PDB.
//!
//! While a PVC is `Terminating`, no pod can be evicted, because a drain would delete that volume.

use api::{KafkaCluster, Role};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use crate::cluster::Facts;
use crate::cluster::live::{registry, terminating_pvcs};
use crate::cluster::names::{Names, SERVES_CLIENTS, broker_selector, cluster_selector, labels};
use crate::objects::object::{ObjectExt, match_labels, metadata};
use crate::rules::workload::{Settings, UnreadyEviction, Workload};
use crate::{Kind, ObjectId};

/// The PDBs that the cluster should have.
pub(in crate::cluster) fn budgets(facts: &Facts) -> Vec<PodDisruptionBudget> {
    let mut budgets = usual_budgets(facts);
    if terminating_pvcs::blocks_evictions(facts) {
        for spec in budgets.iter_mut().filter_map(|budget| budget.spec.as_mut()) {
            spec.max_unavailable = Some(IntOrString::Int(0));
            spec.unhealthy_pod_eviction_policy = Some("IfHealthyBudget".into());
        }
    }
    budgets
}

fn usual_budgets(facts: &Facts) -> Vec<PodDisruptionBudget> {
    let cluster = &facts.cluster;
    let (main, controllers) = ids(cluster);
    let shared = budget(cluster, &main, cluster.node_count(), all_pods(cluster));
    if !has_separate_roles(cluster) {
        return Vec::from_iter(shared);
    }

    let no_broker = LabelSelectorRequirement {
        key: SERVES_CLIENTS.into(),
        operator: "DoesNotExist".into(),
        values: None,
    };
    let no_brokers = LabelSelector { match_expressions: Some(vec![no_broker]), ..all_pods(cluster) };

    // The controllers stay in the main PDB until they have their own, whose name may be taken.
    let is_new = !facts.objects.contains_key(&main) && !facts.objects.contains_key(&controllers);
    let first = if is_new || facts.own(&controllers).is_some() {
        budget(cluster, &main, cluster.broker_count(), match_labels(broker_selector(cluster)))
    } else {
        shared
    };
    let second = budget(cluster, &controllers, cluster.node_count() - cluster.broker_count(), no_brokers);
    first.into_iter().chain(second).collect()
}

/// The PDBs to delete. A disabled registry deletes its own.
pub(in crate::cluster) fn obsolete(facts: &Facts) -> Vec<ObjectId> {
    let cluster = &facts.cluster;
    if cluster.spec.has_budgets() || cluster.spec.paused {
        return Vec::from_iter(merged(facts));
    }
    let for_registry =
        cluster.spec.enabled_registry().map(|_| registry::id(cluster, Kind::PodDisruptionBudget));
    let all = <[ObjectId; 2]>::from(ids(cluster)).into_iter().chain(for_registry);
    all.filter(|id| facts.own(id).is_some_and(|live| !live.is_terminating())).collect()
}

/// The controllers' PDB, if the cluster should have only one and the main PDB already selects all pods.
fn merged(facts: &Facts) -> Option<ObjectId> {
    let cluster = &facts.cluster;
    let (main, controllers) = ids(cluster);
    let is_covered =
        facts.own_as::<PodDisruptionBudget>(&main)?.spec.as_ref()?.selector == Some(all_pods(cluster));
    let is_terminating = facts.own(&controllers)?.is_terminating();
    (is_covered && !is_terminating && !has_separate_roles(cluster)).then_some(controllers)
}

/// The main PDB, and that of dedicated controllers.
fn ids(cluster: &KafkaCluster) -> (ObjectId, ObjectId) {
    let id = |name| ObjectId::new(Kind::PodDisruptionBudget, name);
    (id(cluster.metadata.name.clone()), id(Names(cluster).controllers()))
}

/// Whether no node is both a broker and a controller. Nodes that are being removed count.
fn has_separate_roles(cluster: &KafkaCluster) -> bool {
    let mut pools = cluster.spec.pools.iter().filter(|pool| pool.replicas > 0);
    !pools.any(|pool| pool.roles.contains(&Role::Broker) && pool.roles.contains(&Role::Controller))
}

fn all_pods(cluster: &KafkaCluster) -> LabelSelector {
    match_labels(cluster_selector(cluster))
}

/// A PDB for `pod_count` pods. An unready pod can be evicted only while the others are ready. A single pod can always be
/// evicted; otherwise it would block drains for as long as it is unready.
fn budget(
    cluster: &KafkaCluster,
    id: &ObjectId,
    pod_count: u32,
    selector: LabelSelector,
) -> Option<PodDisruptionBudget> {
    let unready = if pod_count > 1 { UnreadyEviction::IfOthersAreReady } else { UnreadyEviction::Always };
    let settings = Settings::for_cluster(&cluster.spec);
    Workload::new(&settings, metadata(&id.name, labels(cluster)), selector).budget(unready)
}
