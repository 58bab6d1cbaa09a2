//! The summary of a cluster without Kubernetes, from its brokers.

use admin::backup::{self, State};
use client::Client;
use env::machine::Machine;
use model::{NodeId, TopicPartition};
use serde_json::{Value, json};

use crate::failure::CommandError;
use crate::output::counted;

/// Asks for the brokers, the quorum and all partitions. What needs the controller is optional: it may be down.
pub async fn summary(client: &Client<Machine>) -> Result<Value, CommandError> {
    let cluster = client.describe_cluster().await?;
    let metadata = client.all_topics().await?;
    let (quorum, reassignments, unresponsive, lags, tiering, policies) = tokio::join!(
        client.describe_quorum(),
        client.list_partition_reassignments(),
        crate::nodes::unresponsive(client),
        admin::follower_lag::read(client, &metadata),
        admin::tiering::Tiering::read(client, client::RemoteSelection::None),
        admin::policies::summary(client)
    );

    let mut count = 0;
    let mut offline = Vec::new();
    let mut under_replicated = Vec::new();
    for topic in metadata.topics.values() {
        for partition in &topic.partitions {
            let topic_partition = TopicPartition::new(&topic.name, partition.index);
            let adding = reassignments
                .as_ref()
                .ok()
                .and_then(|all| all.get(&topic_partition))
                .map_or(0, |one| one.adding.len());
            count += 1;

            if partition.leader == NodeId::NONE {
                offline.push(topic_partition.to_string());
            } else if partition.isr.len() + adding < partition.replicas.len() {
                under_replicated.push(topic_partition.to_string());
            }
        }
    }

    let fenced = cluster.brokers.iter().filter(|(_, is_fenced)| *is_fenced).count();
    let (health, reason, message) = match (&quorum, offline.len(), fenced, under_replicated.len()) {
        (_, count @ 1.., ..) => (
            "Unavailable",
            "PartitionsWithoutLeader",
            format!("{} without a leader", counted(count, "partition")),
        ),
        (Err(error), ..) => {
            ("Unknown", "QuorumUnknown", format!("cannot describe the metadata quorum: {error}"))
        }
        (_, _, 1.., _) => ("Degraded", "BrokersFenced", counted(fenced, "fenced broker")),
        (.., count @ 1..) => ("Degraded", "UnderReplicated", counted(count, "under-replicated partition")),
        _ if !unresponsive.is_empty() => (
            "Unknown",
            "BrokersUnresponsive",
            format!(
                "no response from {}; check its process and its advertised address",
                counted(unresponsive.len(), "broker")
            ),
        ),
        _ => (
            "Ready",
            "Ready",
            format!("{}; all partitions are in sync", counted(cluster.brokers.len(), "active broker")),
        ),
    };

    let (health, reason, message) = match tiering.problem.as_ref().filter(|_| health == "Ready") {
        Some(problem) => ("Degraded", problem.reason.as_str(), problem.message.clone()),
        None => (health, reason, message),
    };
    let (health, reason, message) = match tiering.recovery.as_ref().map(backup::state) {
        Some((State::Restoring, message)) => ("Unavailable", "Restoring", message),
        Some((State::Failing, message)) if health == "Ready" => ("Degraded", "BackupFailing", message),
        _ => (health, reason, message),
    };

    let brokers = cluster.brokers.iter().map(|(broker, is_fenced)| {
        json!({
            "node": broker.id.0,
            "fenced": is_fenced,
            "unresponsive": unresponsive.contains(&broker.id),
            "endpoint": format!("{}:{}", broker.host, broker.port),
        })
    });

    let quorum = quorum.ok().map(|quorum| {
        json!({"leader": quorum.leader.0, "voters": quorum.voters.iter().map(|voter| voter.id.0).collect::<Vec<_>>()})
    });
    let lags = lags.iter().map(|lag| {
        json!({
            "follower": lag.follower.0,
            "leader": lag.leader.0,
            "partitions": lag.partition_count,
            "failing": lag.is_failing,
            "message": lag.to_string(),
        })
    });

    Ok(json!({
        "health": health,
        "healthy": health == "Ready",
        "reason": reason,
        "message": message,
        "clusterId": cluster.cluster_id,
        "brokers": brokers.collect::<Vec<_>>(),
        "quorum": quorum,
        "backup": tiering.recovery.as_ref().map(backup::to_json),
        "topicPolicies": policies,
        "partitions": {
            "count": count,
            "offline": offline,
            "underReplicated": under_replicated,
            "lagCauses": lags.collect::<Vec<_>>(),
            "reassigning": reassignments.ok().map(|all| all.len()),
        },
    }))
}
