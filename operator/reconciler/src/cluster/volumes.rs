//! Nodes whose volumes were lost, automatic expansions, and the check before PVCs get an owner reference.

use std::collections::BTreeSet;

use client::Client;
use env::Env;
use model::NodeId;
use plan::Reason;
use plan::cluster::{Concern, Facts, ObjectChange, Plan, Problem};

use super::observe;
use crate::catalog::Key;
use crate::context::Context;
use crate::resources::kafka_clusters;

/// Whether the plan's owner references may be added to PVCs: the `KafkaCluster` is still as it was read before the PVCs.
///
/// `kubectl delete --cascade=orphan` removes these references. If it began between the two reads, restoring them would make
/// the garbage collector delete the PVCs.
pub(super) async fn may_adopt<E: Env>(
    context: &Context<E>,
    key: &Key,
    facts: &Facts,
    plan: &Plan,
) -> kube::Result<bool> {
    if !plan.changes.iter().any(|change| change.adopts(facts)) {
        return Ok(false);
    }
    Ok(observe::resource(context, key).await?.is_some_and(|resource| {
        let metadata = resource.metadata();
        metadata.uid.as_ref() == Some(&facts.uid)
            && metadata.deletion_timestamp.is_none()
            && resource.generation() == facts.generation
    }))
}

/// The formatted nodes with a new PVC that may start empty, because other replicas have all their data; and the problem of
/// the first that may not.
pub(super) async fn renewed<E: Env>(
    client: Option<&Client<E>>,
    facts: &Facts,
) -> (BTreeSet<i32>, Option<Problem>) {
    let (mut starting_empty, mut problem) = (BTreeSet::new(), None);
    for node in plan::cluster::nodes_with_new_volumes(facts) {
        let verdict = match client {
            Some(client) => gate::may_start_empty(client, NodeId(node)).await,
            None => Err(gate::Refusal::Unknown(client::ClientError::NotAvailable(
                "no broker is ready".to_owned(),
            ))),
        };
        match verdict {
            Ok(()) => {
                tracing::warn!(
                    cluster = facts.cluster.metadata.name,
                    node,
                    "a node lost its volume; starting it with an empty one"
                );
                starting_empty.insert(node);
            }
            Err(refusal) => {
                let message = format!(
                    "node {node} lost its volume, and cannot start with an empty one until other nodes have all of \
                    its data: {refusal}"
                );
                problem.get_or_insert(Problem::stalled(Reason::VolumeLost, message).of(Concern::Storage));
            }
        }
    }
    (starting_empty, problem)
}

/// Publishes an event for each of the automatic expansions that were `due` and have been requested.
pub(super) async fn report_expansions<E: Env>(
    context: &Context<E>,
    resource: &observe::Resource,
    facts: &Facts,
    due: &[ObjectChange],
) {
    let left = plan::cluster::expansions(facts, &[]);
    for change in due.iter().filter(|change| !left.contains(change)) {
        let plan::Patch::Storage(size) = &change.patch else { continue };
        let note = format!("PVC {} is nearly full; storage.autoExpand expands it to {size}", change.id.name);
        context
            .events
            .normal(&resource.object, &kafka_clusters(), Reason::VolumeExpanded.as_str(), &note)
            .await;
    }
}
