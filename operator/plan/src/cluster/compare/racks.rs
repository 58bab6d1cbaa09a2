//! Broker racks, taken from a label of the pod's Kubernetes node. The node is known only after scheduling, so the
//! operator then annotates the pod with its rack, and the agent waits for that.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1::Pod;

use crate::cluster::change::ObjectChange;
use crate::cluster::live::configuration::running_spec;
use crate::cluster::live::pods;
use crate::cluster::names::{Names, RACK, broker_pools, node_ids};
use crate::cluster::{Concern, Facts, Problem};
use crate::objects::object::{ObjectExt, Patch, PodExt, string_map};
use crate::{Kind, ObjectId, Reason};

/// A scheduled pod that still needs its rack annotation.
struct Rackless<'a> {
    name: String,
    pod: &'a Pod,
    /// The Kubernetes node that it runs on.
    node: &'a str,
    /// The label key that the pod was created with. A new key applies from its next restart.
    label: String,
}

fn rackless(facts: &Facts) -> impl Iterator<Item = Rackless<'_>> {
    let names = Names(&facts.cluster);
    let pods =
        broker_pools(&facts.cluster).flat_map(move |pool| node_ids(pool).map(move |id| names.pod(pool, id)));
    pods.filter_map(|name| {
        let pod = pods::find(facts, &name)?;
        let label = running_spec(facts, &name)?.rack?;
        let node = pod.node_name()?;

        let has_none = pod.annotation(RACK).is_none() && !pod.is_terminating();
        has_none.then_some(Rackless { name, pod, node, label })
    })
}

/// The Kubernetes nodes whose labels are needed, for [`Facts::node_labels`].
pub fn nodes_of_rackless_pods(facts: &Facts) -> BTreeSet<String> {
    rackless(facts).map(|rackless| rackless.node.to_owned()).collect()
}

pub(in crate::cluster) fn changes(facts: &Facts, problems: &mut Vec<Problem>) -> Vec<ObjectChange> {
    let mut changes = Vec::new();
    let mut missing: BTreeMap<String, BTreeSet<&str>> = BTreeMap::new();
    for Rackless { name, pod, node, label } in rackless(facts) {
        // The reconciler reports why a node could not be read.
        let Some(labels) = facts.node_labels.get(node) else { continue };
        match labels.get(&label).filter(|rack| !rack.is_empty()) {
            Some(rack) => changes.push(ObjectChange {
                id: ObjectId::new(Kind::Pod, name),
                // The next pod of this name may run elsewhere.
                patch: Patch::Metadata {
                    uid: pod.metadata.uid.clone(),
                    labels: BTreeMap::new(),
                    annotations: string_map([(RACK, rack.as_str())]),
                },
            }),
            None => drop(missing.entry(label).or_default().insert(node)),
        }
    }

    for (label, nodes) in missing {
        let nodes: Vec<&str> = nodes.into_iter().collect();
        let message = format!(
            "spec.rack: label {label} is missing on {}: label these Kubernetes nodes so that their brokers can start",
            nodes.join(", ")
        );
        problems.push(Problem::stalled(Reason::RackUnknown, message).concerning(Concern::Objects));
    }
    changes
}
