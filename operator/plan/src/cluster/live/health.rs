//! What the nodes of a cluster report about themselves, and the conditions that follow from it.
//!
//! Kubernetes notices a lost machine only after about a minute, and knows nothing of leaders or free disk space. The
//! operator therefore probes the nodes. A [`Topology`] is the small part of the facts that is needed to interpret a
//! [`Probe`], so that probes can continue between reconciliations without a request to the API server.

mod availability;
mod bucket;
mod own_problems;
mod recovery;
mod replication;
mod space;
mod spread;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api::{ClusterState, Condition, Pool, Role};
use k8s_openapi::api::core::v1::Pod;
use model::TopicPartition;
use render::Address;

use super::configuration::running_spec;
use super::{pods, restore};
use crate::cluster::Facts;
use crate::cluster::names::{CONTROLLER_PORT, Names, REPLICATION_PORT, node_ids};
use crate::objects::labels::CLUSTER;
use crate::objects::object::{ObjectExt, PodExt, TypedObject};
use crate::{Health, Kind, ObjectId, Reason, conditions};

use crate::objects::outage::Outage;
pub(in crate::cluster) use bucket::bucket_condition;
pub use bucket::{ProbedBucket, REMOTE_STORAGE_READY};
pub use own_problems::ProbedProblem;
pub(in crate::cluster) use recovery::{
    BACKUP_READY, DRILL, RESTORED, backup_status, makes_backups, recovery_conditions, restore_problem,
};
pub use recovery::{ProbedRecovery, RecoveryProblem};
pub use replication::ProbedLag;
pub use space::expansions;
pub(in crate::cluster) use space::full_volumes;

/// The condition that says whether clients can read and write.
pub const AVAILABLE: &str = "Available";
/// The condition that warns of volumes that are nearly full.
const STORAGE_HEALTHY: &str = "StorageHealthy";
/// The condition that warns of replicas or voters that share a Kubernetes node.
const REPLICAS_SPREAD: &str = "ReplicasSpread";
/// The condition that says why replicas are behind.
const REPLICAS_IN_SYNC: &str = "ReplicasInSync";
/// The condition that has what brokers report about themselves. It is present only while it is `False`.
const BROKERS_HEALTHY: &str = "BrokersHealthy";
/// The conditions that follow from probes.
pub(in crate::cluster) const CONDITIONS: [&str; 5] =
    [AVAILABLE, STORAGE_HEALTHY, REPLICAS_SPREAD, REPLICAS_IN_SYNC, BROKERS_HEALTHY];
/// How many pods, PVCs or Kubernetes nodes a message names.
const NAME_COUNT_MAX: usize = 10;

/// The responses of a cluster's nodes at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Probe {
    /// The nodes that responded.
    pub responding: BTreeSet<i32>,
    /// The nodes that were probed and did not respond.
    pub unresponsive: BTreeSet<i32>,
    /// Why the first of those brokers did not respond, unless it only timed out.
    pub broker_error: Option<String>,
    /// The voters, if the active controller responded through a broker.
    pub voters: Option<BTreeSet<i32>>,
    /// The partitions, if a broker that reaches the active controller reported them.
    pub partitions: Option<Vec<ProbedPartition>>,
    /// Why the replicas of each broker are behind.
    pub lags: BTreeMap<i32, Vec<ProbedLag>>,
    /// What each broker reports about itself.
    pub problems: BTreeMap<i32, Vec<ProbedProblem>>,
    /// The disk space of each broker's volumes, in their order; `None` for a volume whose space is unknown.
    pub volumes: BTreeMap<i32, Vec<Option<DiskSpace>>>,
    /// The brokers that have checked their bucket.
    pub buckets: BTreeMap<i32, ProbedBucket>,
    /// The backup and the restore, if a broker with a bucket responded.
    pub recovery: Option<ProbedRecovery>,
}

impl Probe {
    /// The nodes that responded, without the brokers whose volumes are all full.
    pub fn writable(&self) -> BTreeSet<i32> {
        let is_full = |id: &i32| {
            let volumes = self.volumes.get(id).map(Vec::as_slice).unwrap_or_default();
            !volumes.is_empty() && volumes.iter().all(|volume| volume.as_ref().is_some_and(space::is_full))
        };
        self.responding.iter().copied().filter(|id| !is_full(id)).collect()
    }
}

/// A partition in a [`Probe`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProbedPartition {
    /// The partition.
    pub topic_partition: TopicPartition,
    /// Its leader, if it has one.
    pub leader: Option<i32>,
    /// Its replicas.
    pub replicas: Vec<i32>,
    /// Its in-sync replicas.
    pub isr: Vec<i32>,
    /// Its topic's `min.insync.replicas`. It may be given as 1 if all replicas are in sync and [writable](Probe::writable).
    pub min_isr: usize,
}

/// The space of a volume's file system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiskSpace {
    /// Its size.
    pub total_bytes: u64,
    /// What producers can still use.
    pub usable_bytes: u64,
}

/// Where a cluster's nodes run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Topology {
    is_stopped: bool,
    nodes: BTreeMap<i32, Node>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Node {
    pod: String,
    pool: String,
    has_pod: bool,
    kubernetes_node: Option<String>,
    /// Where to probe it, if Kubernetes reports its process as running.
    address: Option<String>,
    is_broker: bool,
    is_ready: bool,
    volumes: Vec<space::Volume>,
    /// The location of the bucket that its pod was created with.
    bucket: Option<String>,
}

/// A node to probe.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Target {
    /// Its id.
    pub node_id: i32,
    /// `host:port` of a broker's replication listener, or else of the controller listener.
    pub address: String,
    /// Whether it has the broker role.
    pub is_broker: bool,
    /// Whether it was started with a bucket.
    pub has_bucket: bool,
}

/// The status, reason and message of a condition. A message has no figure that changes by itself, so that an idle
/// cluster's status is never written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::cluster) struct Finding {
    /// `None` stands for `Unknown`.
    pub(in crate::cluster) holds: Option<bool>,
    pub(in crate::cluster) reason: Reason,
    pub(in crate::cluster) message: String,
}

impl Finding {
    pub(in crate::cluster) fn new(
        holds: impl Into<Option<bool>>,
        reason: Reason,
        message: impl Into<String>,
    ) -> Self {
        Self { holds: holds.into(), reason, message: message.into() }
    }

    pub(in crate::cluster) fn condition(
        &self,
        kind: &str,
        previous: &[Condition],
        generation: i64,
        now: &str,
    ) -> Condition {
        let status = match self.holds {
            Some(true) => "True",
            Some(false) => "False",
            None => "Unknown",
        };
        let same = previous.iter().find(|before| before.kind == kind && before.status == status);
        Condition {
            kind: kind.to_owned(),
            status: status.to_owned(),
            reason: self.reason.as_str().to_owned(),
            message: self.message.clone(),
            last_transition_time: same.map_or(now, |before| &before.last_transition_time).to_owned(),
            observed_generation: Some(generation),
        }
    }
}

/// What follows from a [`Probe`]. It is equal for two probes unless the status or a PVC has to change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assessment {
    available: Finding,
    outage: Option<Outage>,
    /// Whether no broker runs, so that the outage needs no confirmation.
    is_down: bool,
    /// Whether the outage has lasted longer than a failover takes.
    is_confirmed: bool,
    space: space::Report,
    pub(super) bucket: bucket::Report,
    pub(super) recovery: Option<ProbedRecovery>,
    /// Whether the probe found a topic of an application. The names of the cluster's own topics start with `_`.
    pub(super) has_topics: bool,
    /// `None` if the probe does not tell.
    spread: Option<Finding>,
    replication: Finding,
    own_problems: own_problems::Report,
    /// The pods of the responding brokers that have a replica outside its ISR.
    lagging: BTreeSet<String>,
}

impl Topology {
    /// The topology of a cluster, including the nodes that are being removed.
    pub fn from_facts(facts: &Facts) -> Self {
        let pools = facts.cluster.spec.pools.iter();
        let nodes =
            pools.flat_map(|pool| node_ids(pool).map(move |id| (id, Node::from_facts(facts, pool, id))));
        Self { is_stopped: facts.cluster.spec.state == ClusterState::Stopped, nodes: nodes.collect() }
    }

    /// The nodes whose processes Kubernetes reports as running.
    pub fn targets(&self) -> Vec<Target> {
        let target = |(id, node): (&i32, &Node)| {
            Some(Target {
                node_id: *id,
                address: node.address.clone()?,
                is_broker: node.is_broker,
                has_bucket: node.bucket.is_some(),
            })
        };
        self.nodes.iter().filter_map(target).collect()
    }

    /// Whether Kubernetes reports any broker's process as running.
    pub fn has_running_broker(&self) -> bool {
        self.nodes.values().any(|node| node.is_broker && node.address.is_some())
    }

    /// Interprets a probe. `failing_for` is how long before it the probes began to find an outage.
    pub fn assess(&self, probe: &Probe, failing_for: Duration) -> Assessment {
        let space = space::report(self, probe);
        let (available, outage) = availability::assess(self, probe);
        let is_ready = |id: &i32| self.nodes.get(id).is_some_and(|node| node.is_broker && node.is_ready);
        Assessment {
            available,
            // A broker that is starting may not know of its restore yet.
            recovery: probe
                .recovery
                .clone()
                .filter(|it| it.restore.is_some() || probe.responding.iter().any(is_ready)),
            has_topics: probe
                .partitions
                .iter()
                .flatten()
                .any(|partition| !partition.topic_partition.topic.starts_with('_')),
            is_down: !self.has_running_broker(),
            is_confirmed: outage.is_some() && failing_for >= availability::FAILOVER_MAX,
            outage,
            space,
            spread: spread::assess(self, probe),
            bucket: bucket::report(self, probe),
            replication: replication::assess(self, probe),
            own_problems: own_problems::assess(self, probe),
            lagging: replication::brokers_behind(probe)
                .into_iter()
                .filter(|id| probe.responding.contains(id))
                .filter_map(|id| Some(&self.nodes.get(&id)?.pod))
                .collect::<BTreeSet<_>>()
                .into_iter()
                .cloned()
                .collect(),
        }
    }
}

impl Node {
    fn from_facts(facts: &Facts, pool: &Pool, id: i32) -> Self {
        let name = Names(&facts.cluster).pod(pool, id);
        // Pods have no owner for a moment when their StatefulSet is replaced.
        let is_orphan =
            |pod: &&Pod| pod.owners().is_empty() && pod.label(CLUSTER) == Some(&facts.cluster.metadata.name);
        let orphan =
            || Pod::from_object(facts.objects.get(&ObjectId::new(Kind::Pod, &name))?).filter(is_orphan);
        let pod = pods::find(facts, &name).or_else(orphan);
        let is_broker = pool.roles.contains(&Role::Broker);
        let port = if is_broker { REPLICATION_PORT } else { CONTROLLER_PORT };
        let ip = pod.filter(|pod| pods::is_broker_running(pod)).and_then(PodExt::pod_ip);
        Self {
            pool: pool.name.clone(),
            has_pod: pod.is_some(),
            kubernetes_node: pod.and_then(PodExt::node_name).map(str::to_owned),
            address: ip.map(|ip| Address::new(ip, port).to_string()),
            is_broker,
            is_ready: pod.is_some_and(pods::is_ready),
            volumes: space::volumes(facts, pool, id),
            bucket: running_spec(facts, &name).and_then(|spec| Some(spec.remote?.storage.location())),
            pod: name,
        }
    }
}

impl Assessment {
    /// Whether the probe found an outage, confirmed or not.
    pub fn is_failing(&self) -> bool {
        self.outage.is_some()
    }

    /// The outage, once it has lasted longer than a failover takes. A cluster that its spec stops has none.
    pub fn outage(&self) -> Option<&Outage> {
        self.outage.as_ref().filter(|_| self.is_confirmed && self.available.reason != Reason::Stopped)
    }

    /// What `Available` should say; `None` while it stays `True` because the outage may be a failover in progress.
    pub(in crate::cluster) fn availability(&self, previous: &[Condition]) -> Option<&Finding> {
        let was_available = previous.iter().any(|one| one.kind == AVAILABLE && one.status == "True");
        let may_pass = was_available && self.is_failing() && !self.is_confirmed && !self.is_down;
        (!may_pass).then_some(&self.available)
    }

    /// Conditions that PVC availability, corrected for a confirmed outage; `None` if there is nothing to correct. This
    /// needs no facts, so that it does not wait for a reconciliation whose requests hang.
    pub fn corrected(&self, previous: &[Condition], generation: i64, now: &str) -> Option<Vec<Condition>> {
        let is_true = |kind: &str| previous.iter().any(|one| one.kind == kind && one.status == "True");
        if !self.is_confirmed || !is_true(AVAILABLE) {
            return None;
        }

        let Finding { reason, message, .. } = &self.available;
        let mut corrected = if is_true("Ready") {
            conditions(previous, Health::Reconciling, reason.as_str(), message, generation, now)
        } else {
            Vec::new()
        };

        let is_replaced = |one: &Condition| is_true("Ready") && one.kind == "Ready";
        corrected.extend(previous.iter().filter(|one| !is_replaced(one)).map(
            |one| match one.kind.as_str() {
                AVAILABLE => self.available.condition(AVAILABLE, previous, generation, now),
                _ => one.clone(),
            },
        ));
        Some(corrected)
    }
}

/// The [`CONDITIONS`]. One that the assessment says nothing about keeps its previous value.
pub(in crate::cluster) fn health_conditions(facts: &Facts) -> Vec<Condition> {
    let previous = &facts.status.conditions;
    let generation = facts.generation;
    let topology = Topology::from_facts(facts);

    // Without a running broker there is nothing to probe.
    let unprobed =
        (!topology.has_running_broker()).then(|| topology.assess(&Probe::default(), Duration::ZERO));
    let assessment = facts.health.as_ref().or(unprobed.as_ref());
    let condition = |kind: &str, finding: Option<&Finding>| {
        let unknown = Finding::new(None, Reason::NotProbed, "no broker has reported this yet");
        match (finding, previous.iter().find(|one| one.kind == kind)) {
            (None, Some(before)) => Condition { observed_generation: Some(generation), ..before.clone() },
            _ => finding.unwrap_or(&unknown).condition(kind, previous, generation, &facts.now),
        }
    };

    let restoring = restore::unfinished(facts)
        .filter(|_| topology.has_running_broker())
        .map(|_| Finding::new(false, Reason::Restoring, "clients are refused until the restore is complete"));
    let mut conditions = vec![
        condition(AVAILABLE, restoring.as_ref().or_else(|| assessment?.availability(previous))),
        condition(STORAGE_HEALTHY, assessment.and_then(|assessment| assessment.space.finding.as_ref())),
        condition(REPLICAS_SPREAD, assessment.and_then(|assessment| assessment.spread.as_ref())),
        condition(REPLICAS_IN_SYNC, assessment.map(|assessment| &assessment.replication)),
    ];

    let was_reported = previous.iter().any(|one| one.kind == BROKERS_HEALTHY);
    match assessment.map(|assessment| &assessment.own_problems) {
        Some(own_problems::Report::Found(finding)) => {
            conditions.push(condition(BROKERS_HEALTHY, Some(finding)))
        }
        Some(own_problems::Report::Unknown) | None if was_reported => {
            conditions.push(condition(BROKERS_HEALTHY, None))
        }
        _ => {}
    }
    conditions
}

/// Why a cluster with running brokers is not available, if it is not.
pub(in crate::cluster) fn unavailability(facts: &Facts) -> Option<(Reason, String)> {
    let assessment =
        facts.health.as_ref().filter(|assessment| assessment.is_failing() && !assessment.is_down)?;
    let finding = assessment.availability(&facts.status.conditions)?;
    let is_cause =
        finding.reason != Reason::NodesNotReady && facts.cluster.spec.state == ClusterState::Running;
    is_cause.then(|| (finding.reason, finding.message.clone()))
}

/// Whether a pod's broker responds and has a replica outside its ISR.
pub(in crate::cluster) fn lags(facts: &Facts, pod: &str) -> bool {
    facts.health.as_ref().is_some_and(|assessment| assessment.lagging.contains(pod))
}

/// The conditions of a new status that deserve a `Warning` event: a volume that fills, replicas that begin to share a
/// Kubernetes node, the start of an outage, failing replication, a problem of the bucket, and config keys that have no effect.
pub fn new_warnings<'a>(before: &[Condition], after: &'a [Condition]) -> Vec<&'a Condition> {
    let is_new = |now: &&Condition| {
        let was = before.iter().find(|was| was.kind == now.kind);
        match now.kind.as_str() {
            // The message names the PVCs.
            STORAGE_HEALTHY => now.status == "False" && was.is_none_or(|was| was.message != now.message),
            REPLICAS_SPREAD
            | BROKERS_HEALTHY
            | REMOTE_STORAGE_READY
            | BACKUP_READY
            | super::secret_backup::BACKUP_KEY_VERIFIED
            | super::secret_backup::SECRETS_BACKED_UP => {
                now.status == "False" && was.is_none_or(|was| was.reason != now.reason)
            }
            REPLICAS_IN_SYNC => {
                now.reason == Reason::ReplicationFailing.as_str()
                    && was.is_none_or(|was| was.reason != now.reason)
            }
            // A stop or the restart of the only broker is planned.
            AVAILABLE => {
                now.status != "True"
                    && was.is_some_and(|was| was.status == "True")
                    && !matches!(Reason::parse(&now.reason), Some(Reason::Stopped | Reason::NodesNotReady))
            }
            _ => {
                matches!(
                    Reason::parse(&now.reason),
                    Some(
                        Reason::ConfigIgnored
                            | Reason::RestoreIgnored
                            | Reason::MissingPrincipals
                            | Reason::OpenToAllPods
                            | Reason::SigningKeysStale
                            | Reason::PolicyViolation
                    )
                ) && was.is_none_or(|was| was.message != now.message)
            }
        }
    };
    after.iter().filter(is_new).collect()
}

/// Items for a message. A long list is truncated.
fn listed(items: &[String], separator: &str) -> String {
    let first = items[..items.len().min(NAME_COUNT_MAX)].join(separator);
    match items.len().saturating_sub(NAME_COUNT_MAX) {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}
