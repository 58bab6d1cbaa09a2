//! Whether the volume that replaces a lost one can have a Kubernetes node without another replica.
//!
//! The default anti-affinity is only a preference, because a stricter one would change every pod. Without a free Node the
//! scheduler would put the pod beside another one, and the new local volume would keep it there for good. So the lost PVC,
//! which keeps the pod from being scheduled, is not deleted until such a Node exists.
//!
//! Only what a Node says about itself is checked, not its free resources or disks.

use std::collections::{BTreeMap, BTreeSet};

use api::{LostVolume, Pool, Role};
use k8s_openapi::api::core::v1::{
    Node, NodeSelectorRequirement, NodeSelectorTerm, PodSpec, Taint, Toleration,
};

use crate::Reason;
use crate::cluster::live::{identity, lost_volumes, pods};
use crate::cluster::names::Names;
use crate::cluster::{Facts, Problem};
use crate::objects::object::PodExt;

const HOSTNAME: &str = "kubernetes.io/hostname";

/// Why the lost `volume` of a Kafka node is not replaced yet. `machines` are all Kubernetes Nodes.
pub fn awaited_machine(
    facts: &Facts,
    node_id: i32,
    volume: &LostVolume,
    machines: &[Node],
) -> Option<Problem> {
    let (pool, _) = identity::nodes(facts).find(|(_, id)| *id == node_id)?;
    let spec = pods::find(facts, &volume.pod)?.spec.as_ref()?;
    let placements = placements(facts);
    if !only_prefers_apart(spec) || shares_machines(&placements) {
        return None;
    }

    // A controller may run beside a broker.
    let is_peer = |other: &&Placement<'_>| {
        other.id != node_id && other.pool.roles.iter().any(|role| pool.roles.contains(role))
    };
    let peers = Vec::from_iter(placements.iter().filter(is_peer));
    let is_taken = |machine: &Node| {
        peers
            .iter()
            .any(|peer| peer.is_scheduled && peer.machine.as_deref() == machine.metadata.name.as_deref())
    };
    let free_count = machines.iter().filter(|machine| accepts(machine, spec) && !is_taken(machine)).count();

    // Each pod that is about to be scheduled needs one of them. Of those with lost volumes, the lowest id goes first.
    let is_ahead = |peer: &Placement<'_>| !peer.is_scheduled && (peer.machine.is_none() || peer.id < node_id);
    if free_count > peers.iter().filter(|peer| is_ahead(peer)).count() {
        return None;
    }

    let message = format!(
        "PVC {} is lost, and its new volume would be beside that of another replica: add a Kubernetes node for pod {}; \
         or, to share a node, delete the PVC and the pod as docs/operations/replace-a-volume.md describes",
        volume.pvc, volume.pod
    );
    Some(Problem::transient(Reason::ReplacingVolume, message))
}

/// Where one Kafka node is.
struct Placement<'a> {
    pool: &'a Pool,
    id: i32,
    /// The Kubernetes node of its pod, or else that of its lost volume.
    machine: Option<String>,
    is_scheduled: bool,
}

fn placements(facts: &Facts) -> Vec<Placement<'_>> {
    let lost = lost_volumes::statuses(facts);
    let place = |(pool, id)| {
        let pod = Names(&facts.cluster).pod(pool, id);
        let scheduled = pods::find(facts, &pod).and_then(PodExt::node_name);
        let former = lost.iter().find(|volume| volume.pod == pod).map(|volume| volume.machine.as_str());
        Placement {
            pool,
            id,
            machine: scheduled.or(former).map(str::to_owned),
            is_scheduled: scheduled.is_some(),
        }
    };
    identity::nodes(facts).map(place).collect()
}

/// Whether two brokers or two controllers had one machine before the loss. Then a free one may never come.
fn shares_machines(placements: &[Placement<'_>]) -> bool {
    [Role::Broker, Role::Controller].iter().any(|role| {
        let with_role = placements.iter().filter(|placement| placement.pool.roles.contains(role));
        let mut seen = BTreeSet::new();
        with_role.filter_map(|placement| placement.machine.as_ref()).any(|machine| !seen.insert(machine))
    })
}

/// Whether a pod is to be apart from others, but has no rule that the scheduler must obey. With such a rule the pod waits by
/// itself, and an autoscaler sees that.
fn only_prefers_apart(spec: &PodSpec) -> bool {
    let Some(apart) = spec.affinity.as_ref().and_then(|affinity| affinity.pod_anti_affinity.as_ref()) else {
        return false;
    };
    let is_required =
        apart.required_during_scheduling_ignored_during_execution.iter().any(|terms| !terms.is_empty());

    let mut constraints = spec.topology_spread_constraints.iter().flatten();
    let is_spread =
        constraints.any(|it| it.topology_key == HOSTNAME && it.when_unsatisfiable == "DoNotSchedule");
    !is_required && !is_spread
}

/// Whether a Node is ready for a pod, and is one that the pod selects.
fn accepts(machine: &Node, pod: &PodSpec) -> bool {
    let mut conditions = machine.status.iter().flat_map(|status| &status.conditions).flatten();
    let is_ready = conditions.any(|condition| condition.type_ == "Ready" && condition.status == "True");
    let is_cordoned = machine.spec.as_ref().is_some_and(|spec| spec.unschedulable == Some(true));

    let mut taints = machine.spec.iter().flat_map(|spec| &spec.taints).flatten();
    let is_tolerated = |taint: &Taint| {
        taint.effect == "PreferNoSchedule" || pod.tolerations.iter().flatten().any(|it| tolerates(it, taint))
    };

    let labels = machine.metadata.labels.clone().unwrap_or_default();
    let has_labels = pod.node_selector.iter().flatten().all(|(key, value)| labels.get(key) == Some(value));
    let affinity = pod.affinity.as_ref().and_then(|affinity| affinity.node_affinity.as_ref());
    let required = affinity.and_then(|it| it.required_during_scheduling_ignored_during_execution.as_ref());
    let is_selected =
        required.is_none_or(|it| it.node_selector_terms.iter().any(|term| selects(term, &labels)));

    is_ready && !is_cordoned && taints.all(is_tolerated) && has_labels && is_selected
}

fn tolerates(toleration: &Toleration, taint: &Taint) -> bool {
    let covers =
        |field: &Option<String>, value: &str| field.as_deref().is_none_or(|it| it.is_empty() || it == value);
    let has_value = toleration.operator.as_deref() == Some("Exists")
        || toleration.value.as_deref().unwrap_or_default() == taint.value.as_deref().unwrap_or_default();
    covers(&toleration.key, &taint.key) && covers(&toleration.effect, &taint.effect) && has_value
}

/// Whatever is not understood matches, because a wrong refusal would delay the replacement for ever.
fn selects(term: &NodeSelectorTerm, labels: &BTreeMap<String, String>) -> bool {
    let holds = |requirement: &NodeSelectorRequirement| {
        let value = labels.get(&requirement.key);
        let is_listed = value.is_some_and(|value| requirement.values.iter().flatten().any(|it| it == value));
        match requirement.operator.as_str() {
            "In" => is_listed,
            "NotIn" => !is_listed,
            "Exists" => value.is_some(),
            "DoesNotExist" => value.is_none(),
            _ => true,
        }
    };
    term.match_expressions.iter().flatten().all(holds)
}
