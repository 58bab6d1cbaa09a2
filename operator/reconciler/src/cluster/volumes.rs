//! Nodes whose volumes were lost, automatic expansions, and the check before PVCs get an owner reference.

use client::{Client, ClientError};
use env::Env;
use gate::{MayStartEmpty, StopRefusal};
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

/// Adds to `facts` the formatted nodes with a new PVC that may start empty: other replicas have all their data, and the PVC
/// needs no expansion. Returns the problem of the first that may not.
pub(super) async fn renewed<E: Env>(client: Option<&Client<E>>, facts: &mut Facts) -> Option<Problem> {
    let mut first = None;
    for node in plan::cluster::nodes_with_new_volumes(facts) {
        if let Err(problem) = check_new_volumes(client, facts, node).await {
            first.get_or_insert(problem);
            continue;
        }
        tracing::warn!(
            cluster = facts.cluster.metadata.name,
            node,
            "a node lost its volume; starting it with an empty one"
        );
        facts.starting_empty.insert(node);
    }
    first
}

async fn check_new_volumes<E: Env>(
    client: Option<&Client<E>>,
    facts: &mut Facts,
    node: i32,
) -> Result<(), Problem> {
    may_start_empty(client, node).await.map_err(|refusal| {
        let message = format!(
            "node {node} lost its volume, and cannot start with an empty one until other nodes have all of its data: \
             {refusal}"
        );
        Problem::stalled(Reason::VolumeLost, message).concerning(Concern::Storage)
    })?;

    if let Some(client) = client
        && plan::cluster::needs_replica_bytes(facts, node)
    {
        let layout = gate::layout(client).await.map_err(|error| {
            let message =
                format!("failed to read the size of the replicas of node {node}: {error}; retrying");
            Problem::transient(Reason::BrokerUnreachable, message).concerning(Concern::Storage)
        })?;
        let hosted =
            layout.partitions.values().filter(|partition| partition.replicas.contains(&NodeId(node)));
        facts.replica_bytes.insert(node, hosted.map(|partition| partition.bytes).sum());
    }
    plan::cluster::awaited_expansion(facts, node).map_or(Ok(()), Err)
}

/// Checks with the ready brokers that other nodes have all of a node's data.
pub(super) async fn may_start_empty<E: Env>(
    client: Option<&Client<E>>,
    node: i32,
) -> Result<MayStartEmpty, StopRefusal> {
    match client {
        Some(client) => gate::may_start_empty(client, NodeId(node)).await,
        None => Err(StopRefusal::Unknown(ClientError::NotAvailable("no broker is ready".to_owned()))),
    }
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
        let note =
            format!("PVC {} needs more space; storage.autoExpand expands it to {size}", change.id.name);
        context
            .events
            .normal(&resource.object, &kafka_clusters(), Reason::VolumeExpanded.as_str(), &note)
            .await;
    }
}
