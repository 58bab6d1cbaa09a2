//! What a new spec would do to a cluster, from the two manifests alone.
//!
//! The forecast builds the StatefulSets of the old spec, gives each a healthy pod per node, and then runs the operator's
//! own validation and restart comparison for the new spec. It has no list of the fields that restart pods.
//!
//! It assumes that all pods have started with the old spec, and ignores pauses, approvals and windows, which only delay.

use std::collections::{BTreeMap, BTreeSet};

use api::{ClusterState, KafkaCluster, KafkaClusterStatus, Pool, RestoreStatus};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Pod, PodCondition, PodStatus, PodTemplateSpec};

use super::build::exposure::{narrowing, placement};
use super::build::{registry, restarts, stateful_set};
use super::live::health::RESTORED;
use super::live::{identity, restart_request};
use super::names::{Names, node_ids};
use super::status::preview::assume_node_ports;
use super::validate::conflicts::Conflicts;
use super::validate::validate;
use super::{BrokerConfigs, Facts, Inputs, Problem, RestartReason, owned};
use crate::objects::labels::RESTART;
use crate::objects::object::{Object, StatefulSetExt, TypedObject, controller_reference};
use crate::{Objects, Reason};

/// Stands for the operator's image, which no manifest names.
const OPERATOR_IMAGE: &str = "ottla";
/// Any time serves, since a forecast ignores the windows.
const NOW: &str = "2027-01-01T00:00:00Z";

/// A cluster before a change.
#[derive(Clone, Debug)]
pub struct Running<'a> {
    /// Its valid manifest, with a namespace.
    pub cluster: &'a KafkaCluster,
    /// What is known or assumed of its status: the feature levels, the image and the restore.
    pub status: KafkaClusterStatus,
    /// The config keys of its brokers.
    pub configs: BrokerConfigs,
}

/// What the operator would do with a new spec.
#[derive(Clone, Debug, Default)]
pub struct Forecast {
    /// Why it would stall instead.
    pub problems: Vec<Problem>,
    /// The nodes that restart, by their ids.
    pub restarts: BTreeMap<i32, NodeRestart>,
    /// Whether the pods of a schema registry that stays enabled are replaced.
    pub restarts_registry: bool,
    /// Descriptions of the advertised addresses that change.
    pub addresses: Vec<String>,
    /// Descriptions of the narrower NetworkPolicies, which wait for an approval.
    pub narrowings: Vec<String>,
}

/// The restart of one node.
#[derive(Clone, Debug, Default)]
pub struct NodeRestart {
    /// The pod's name.
    pub pod: String,
    /// Why it restarts.
    pub reasons: BTreeSet<RestartReason>,
}

/// Why the operator would plan nothing for a new cluster with this manifest.
pub fn spec_problem(cluster: &KafkaCluster) -> Option<Problem> {
    validate(&facts(cluster, KafkaClusterStatus::default(), Objects::new())).err()
}

/// The forecast for a valid manifest that replaces that of `running`.
pub fn forecast(running: Running<'_>, desired: &KafkaCluster) -> Forecast {
    let before = with_running_pods(running.cluster, settled_status(running.cluster, running.status));

    let mut during = facts(desired, before.status.clone(), before.objects.clone());
    during.configs = Some(running.configs);
    assume_node_ports(&mut during);

    // The other problems concern Secrets, images and volumes that a manifest does not show.
    let problems = match validate(&during) {
        Ok(valid) => {
            let problems = valid.settings_problems.into_iter();
            problems.filter(|problem| problem.reason == Reason::RemoteStorageInUse).collect()
        }
        Err(problem) => vec![problem],
    };
    if !problems.is_empty() {
        return Forecast { problems, ..Forecast::default() };
    }

    // The end of a scale-down can restart the remaining nodes.
    let after = Facts { cluster: during.desired_cluster(), leaving: BTreeSet::new(), ..during.clone() };

    let mut forecast = Forecast {
        restarts_registry: restarts_registry(&before, &after),
        addresses: placement::pending(&during),
        narrowings: narrowing::pending(&during).iter().map(|it| it.describe(&during)).collect(),
        ..Forecast::default()
    };
    for facts in [&during, &after] {
        let sets: Vec<Object> =
            facts.cluster.spec.pools.iter().filter_map(|pool| set_for(facts, pool)).collect();
        for restart in restarts::restarts(facts, &sets) {
            let node = forecast.restarts.entry(restart.node_id).or_default();
            node.pod = restart.pod;
            node.reasons.extend(restart.reasons);
        }
    }
    forecast
}

/// What `spec.restore` does in a new cluster.
pub fn restore_effect(restore: &api::Restore) -> &'static str {
    if restore.if_backup_exists {
        "if the bucket has a backup, the cluster restores it and takes the bucket over"
    } else if restore.take_over {
        "the cluster restores the backup and takes the bucket over"
    } else {
        "the cluster restores the backup as a drill, which only reads the bucket"
    }
}

fn facts(cluster: &KafkaCluster, status: KafkaClusterStatus, objects: Objects) -> Facts {
    let mut cluster = cluster.clone();
    cluster.metadata.namespace.get_or_insert_with(|| "default".to_owned());
    cluster.spec.paused = false;

    let inputs = Inputs {
        cluster,
        uid: "cluster".to_owned(),
        generation: 1,
        status,
        operator_image: OPERATOR_IMAGE.to_owned(),
        upgrades_clusters: false,
        image_pull_secrets: Vec::new(),
        operator_namespace: String::new(),
        new_cluster_id: "A".repeat(22),
        replication_factors: BTreeMap::new(),
        now: NOW.to_owned(),
    };
    Facts::new(inputs, objects)
}

/// Completes a status to that of a cluster which has been ready, owns its bucket, and has finished its restore.
fn settled_status(cluster: &KafkaCluster, mut status: KafkaClusterStatus) -> KafkaClusterStatus {
    let spec = &cluster.spec;
    status.image = spec.image.clone().or(status.image).or_else(|| Some(OPERATOR_IMAGE.to_owned()));
    status.remote_location =
        status.remote_location.or_else(|| Some(spec.remote_storage.as_ref()?.location()));

    if let Some(restore) = &spec.restore {
        let phase = "Complete".to_owned();
        status.restore.get_or_insert(RestoreStatus {
            phase,
            drill: !restore.takes_over(),
            ..RestoreStatus::default()
        });
    } else {
        // This is what running brokers report about a `spec.restore` that is added later.
        let reason = Reason::RestoreIgnored.as_str();
        status.conditions.push(crate::condition(&[], RESTORED, /* status */ false, reason, "", 1, NOW));
    }
    status
}

/// The facts of a cluster whose pods have all started with its spec.
fn with_running_pods(cluster: &KafkaCluster, status: KafkaClusterStatus) -> Facts {
    let mut facts = facts(cluster, status, Objects::new());
    assume_node_ports(&mut facts);

    for pool in &cluster.spec.pools {
        let mut set = set_for(&facts, pool).expect("all node ports are assigned, and nothing conflicts");
        let name = set.id().name;
        set.meta_mut().uid = Some(name.clone());

        if cluster.spec.state == ClusterState::Running
            && let Some(template) = StatefulSet::from_object(&set).and_then(StatefulSet::template)
        {
            for node_id in node_ids(pool) {
                let mut pod = Object::from(started_pod(cluster, node_id, template));
                pod.meta_mut().name = Some(Names(cluster).pod(pool, node_id));
                pod.meta_mut().owner_references =
                    Some(vec![controller_reference("StatefulSet", &name, &name)]);
                facts.objects.insert(pod.id(), pod);
            }
        }
        facts.objects.insert(set.id(), set);
    }

    let for_registry = cluster.spec.enabled_registry().and_then(|it| narrowing::registry_policy(&facts, it));
    for policy in narrowing::cluster_policy(&facts).into_iter().chain(for_registry) {
        let policy = owned(&facts, policy);
        facts.objects.insert(policy.id(), policy);
    }
    facts
}

fn set_for(facts: &Facts, pool: &Pool) -> Option<Object> {
    let set =
        stateful_set::stateful_set(facts, pool, &identity::for_new_cluster(facts), &Conflicts::default())?;
    Some(owned(facts, set))
}

fn started_pod(cluster: &KafkaCluster, node_id: i32, template: &PodTemplateSpec) -> Pod {
    let status = if cluster.spec.fenced_broker == Some(node_id) { "False" } else { "True" };
    let ready =
        PodCondition { type_: "Ready".to_owned(), status: status.to_owned(), ..PodCondition::default() };

    Pod {
        metadata: template.metadata.clone().unwrap_or_default(),
        spec: None,
        status: Some(PodStatus { conditions: Some(vec![ready]), ..PodStatus::default() }),
    }
}

fn restarts_registry(before: &Facts, after: &Facts) -> bool {
    // The Deployment remembers a restart request that the manifest no longer has.
    let mut after = after.clone();
    if let Some(request) = restart_request::value(&after).or_else(|| restart_request::value(before)) {
        after.cluster.metadata.annotations.insert(RESTART.to_owned(), request);
    }

    let template = |facts: &Facts| {
        let spec = &facts.cluster.spec;
        if spec.state == ClusterState::Stopped {
            return None;
        }
        Some(registry::pod::template(facts, spec.enabled_registry()?))
    };
    template(before).zip(template(&after)).is_some_and(|(old, new)| old != new)
}
