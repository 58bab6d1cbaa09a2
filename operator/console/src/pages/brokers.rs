//! The brokers, and where the partitions are.

use std::collections::BTreeMap;

use model::{NodeId, TopicPartition};
use serde::Serialize;
use serde_json::{Value, json};

use super::topics;
use crate::call::Call;
use crate::error::Result;
use crate::snapshot::{Health, Snapshot, total};

/// A topic with more partitions takes several rows of the grid.
const ROW_PARTITIONS: usize = 24;

/// What a broker has of the partitions that the user may see.
#[derive(Clone, Copy, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Load {
    leaders: usize,
    pub replicas: usize,
    /// Without those that a reassignment is adding.
    pub out_of_sync: usize,
    bytes: Option<i64>,
}

pub fn loads(snapshot: &Snapshot) -> BTreeMap<NodeId, Load> {
    let mut loads = BTreeMap::<NodeId, Load>::new();
    for (topic_partition, partition) in snapshot.partitions() {
        for id in &partition.replicas {
            let is_adding = snapshot.reassignment(&topic_partition).is_some_and(|it| it.adding.contains(id));
            let load = loads.entry(*id).or_insert(Load { bytes: Some(0), ..Load::default() });
            load.replicas += 1;
            load.leaders += usize::from(partition.leader == *id);
            load.out_of_sync += usize::from(!partition.isr.contains(id) && !is_adding);
            load.bytes = total([load.bytes, snapshot.size(&topic_partition, *id).or(is_adding.then_some(0))]);
        }
    }
    loads
}

pub async fn get(call: &Call<'_>) -> Result<Value> {
    let snapshot = call.snapshot().await?;
    let selects = call.selector();
    let loads = loads(&snapshot);
    let brokers = snapshot.brokers.iter().map(|(broker, is_fenced)| {
        let dirs = snapshot.log_dirs.get(&broker.id).into_iter().flatten().flatten().map(|dir| {
            let error = dir.error.as_ref().map(ToString::to_string);
            json!({"path": dir.path, "total": dir.total_bytes, "free": dir.usable_bytes, "error": error})
        });
        json!({
            "id": broker.id.0,
            "address": format!("{}:{}", broker.host, broker.port),
            "rack": broker.rack,
            "isFenced": is_fenced,
            "isUnresponsive": snapshot.unresponsive.contains(&broker.id),
            "load": loads.get(&broker.id).copied().unwrap_or_default(),
            "dirs": dirs.collect::<Vec<_>>(),
        })
    });

    let is_shown = |name: &str| {
        call.text("grid") != "none"
            && selects(name)
            && (!call.text("internal").is_empty() || admin::state_topics::contents(name).is_none())
    };
    let mut rows = Vec::new();
    for topic in snapshot.metadata.topics.values().filter(|topic| is_shown(&topic.name)) {
        let partitions = topic.partitions.iter().map(|it| (TopicPartition::new(&topic.name, it.index), it));
        let partitions: Vec<_> = partitions
            .filter(|(partition, it)| {
                call.text("unhealthy").is_empty() || snapshot.health(partition, it) != Health::InSync
            })
            .collect();
        rows.extend(partitions.chunks(ROW_PARTITIONS).map(<[_]>::to_vec));
    }

    let grid = call.page(&rows, |row| {
        row.iter().map(|(partition, it)| topics::partition(&snapshot, partition, it)).collect()
    });
    Ok(json!({"brokers": brokers.collect::<Vec<_>>(), "grid": grid}))
}
