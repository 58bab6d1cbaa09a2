//! Changes in progress: the operator's plan, each node's place in a rolling restart, and reassignments.

use std::collections::{BTreeMap, BTreeSet};

use admin::objects::{Objects, items, text};
use client::Reassignment;
use model::{NodeId, TopicPartition};
use serde_json::{Value, json};

use super::brokers::{Load, loads};
use super::topics::ids;
use crate::call::Call;
use crate::error::{Result, denied};
use crate::resources::ObjectKind;
use crate::snapshot::{Snapshot, total};

/// The operator's view, as in `ottla status`; `None` without an operator.
pub async fn summary(call: &Call<'_>) -> Result<Option<Value>> {
    let Some((resources, cluster)) = call.resources().filter(|(resources, _)| resources.is_kubernetes())
    else {
        return Ok(None);
    };
    if !call.may_describe_cluster().await? {
        return Err(denied("Describe on the cluster"));
    }

    let objects = Objects {
        clusters: Vec::new(),
        pods: resources.list(ObjectKind::Pod, cluster).await.as_ref().clone(),
        topics: Ok(Vec::new()),
        users: Ok(Vec::new()),
        links: Ok(Vec::new()),
        groups: Ok(Vec::new()),
        schemas: Ok(Vec::new()),
        connects: Ok(Vec::new()),
        connectors: Ok(Vec::new()),
        lacks_other_namespaces: false,
    };
    Ok(Some(admin::summary::summarize(cluster, &objects)))
}

pub async fn get(call: &Call<'_>) -> Result<Value> {
    let (snapshot, operator) = tokio::join!(call.snapshot(), summary(call));
    let snapshot = match (snapshot, &operator) {
        (Err(error), Ok(Some(cluster))) => {
            let nodes = nodes(&BTreeMap::new(), &BTreeMap::new(), cluster);
            return Ok(json!({"nodes": nodes, "operator": cluster, "reassignmentsFailure": error}));
        }
        (snapshot, _) => snapshot?,
    };

    let reassignments = snapshot.reassignments.as_ref().map(|all| {
        let all: Vec<_> = all.iter().map(|(partition, it)| (partition, it, progress(&snapshot, partition, it))).collect();
        let mut page = call.page(&all, |(partition, it, progress)| {
            let from: Vec<NodeId> = it.replicas.iter().copied().filter(|id| !it.adding.contains(id)).collect();
            json!({"topic": partition.topic, "partition": partition.partition.0, "from": ids(&from), "to": ids(&it.target()), "progress": progress})
        });
        let sum = all.iter().try_fold([0, 0], |[copied, all], (.., it)| it.map(|it| [copied + it[0], all + it[1]]));
        page["progress"] = json!(sum);
        page
    });

    let cluster = operator.as_ref().ok().and_then(Option::as_ref);
    let brokers = snapshot
        .brokers
        .iter()
        .map(|(broker, is_fenced)| (broker.id, *is_fenced || snapshot.unresponsive.contains(&broker.id)))
        .collect();

    Ok(json!({
        "nodes": nodes(&brokers, &loads(&snapshot), cluster.unwrap_or(&Value::Null)),
        "operator": cluster,
        "operatorFailure": operator.as_ref().err(),
        "reassignments": reassignments.as_ref().ok(),
        "reassignmentsFailure": reassignments.as_ref().err(),
    }))
}

/// The bytes that the new replicas have, and those that they need.
fn progress(
    snapshot: &Snapshot,
    partition: &TopicPartition,
    reassignment: &Reassignment,
) -> Option<[i64; 2]> {
    let size =
        snapshot.size(partition, snapshot.metadata.leader(&partition.topic, partition.partition)?.0)?;
    // A broker that reports its disks without the replica has not created it yet.
    let copied = |id: &NodeId| {
        snapshot.log_dirs.get(id)?.is_ok().then(|| snapshot.size(partition, *id).unwrap_or(0).min(size))
    };
    let copied = total(reassignment.adding.iter().map(copied))?;
    Some([copied, size * reassignment.adding.len() as i64])
}

/// Each node's state, from whether its broker is fenced or unresponsive, its replicas, its pod and the plan.
fn nodes(fenced: &BTreeMap<NodeId, bool>, loads: &BTreeMap<NodeId, Load>, cluster: &Value) -> Vec<Value> {
    // A pod's name ends with its node id.
    let by_node = |list: &'_ Value| -> BTreeMap<NodeId, Value> {
        let id = |item: &Value| text(&item["pod"]).rsplit('-').next()?.parse().ok().map(NodeId);
        items(list).iter().filter_map(|item| Some((id(item)?, item.clone()))).collect()
    };
    let pods = by_node(&cluster["nodes"]);
    let restarts = by_node(&cluster["plan"]["restarts"]);
    let node = |id: &NodeId| {
        let pod = pods.get(id);
        let restart = restarts.get(id);
        let load = loads.get(id).copied().unwrap_or_default();
        let is_pod_unready = pod.is_some_and(|pod| pod["ready"] != true);
        let is_absent = pod.is_none() && !fenced.contains_key(id);
        let state = if fenced.get(id) == Some(&true) || is_pod_unready || is_absent {
            "down"
        } else if load.out_of_sync > 0 {
            "catchingUp"
        } else if restart.is_some() {
            "waiting"
        } else {
            "ready"
        };

        json!({
            "id": id.0,
            "state": state,
            "pod": pod.or(restart).map(|it| &it["pod"]),
            "podState": pod.map(|pod| &pod["state"]),
            "reasons": restart.map_or(&[][..], |restart| items(&restart["reasons"])),
            "replicas": load.replicas,
            "outOfSync": load.out_of_sync,
        })
    };
    let all: BTreeSet<&NodeId> = fenced.keys().chain(pods.keys()).chain(restarts.keys()).collect();
    all.into_iter().map(node).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_node_has_its_place_in_a_rolling_restart() {
        let pod = |id: i32, ready: bool| json!({"pod": format!("a-1-nodes-{id}"), "ready": ready});
        let restart = |id: i32| json!({"pod": format!("a-1-nodes-{id}"), "reasons": ["new image"]});
        let cluster = json!({
            "nodes": [pod(0, true), pod(1, true), pod(2, false), pod(3, true), pod(10, true)],
            "plan": {"restarts": [restart(3), restart(11)]},
        });
        let fenced = (0..4).map(|id| (NodeId(id), false)).collect();
        let mut behind = Load::default();
        behind.out_of_sync = 1;

        let nodes = nodes(&fenced, &BTreeMap::from([(NodeId(1), behind)]), &cluster);
        let states: Vec<&str> = nodes.iter().map(|node| text(&node["state"])).collect();
        assert_eq!(states, ["ready", "catchingUp", "down", "waiting", "ready", "down"]);
        assert_eq!(nodes[3]["reasons"], json!(["new image"]));
    }
}
