//! The summary of a cluster without Kubernetes, from its brokers.

mod nearby;

use std::collections::BTreeMap;
use std::time::Duration;

use admin::backup;
use admin::connect::Storage;
use admin::problems::{self, Area, Problem, Severity};
use admin::replicas::{self, Health};
use admin::unread::{Unread, within};
use client::{Client, Metadata};
use env::machine::Machine;
use model::TopicPartition;
use serde_json::{Value, json};

use crate::terminal::failure::CommandError;
use crate::terminal::output::counted;

/// How long each further check may take, so that a broker that hangs does not delay the report about it.
const CHECK_TIME_MAX: Duration = Duration::from_secs(5);

/// The reasons that decide the health before any other, in this order. Scripts rely on these pairs.
const HEALTH_BY_REASON: [(&str, &str); 6] = [
    ("Restoring", "Unavailable"),
    ("PartitionsWithoutLeader", "Unavailable"),
    ("QuorumUnknown", "Unknown"),
    ("BrokersFenced", "Degraded"),
    ("UnderReplicated", "Degraded"),
    ("BrokersUnresponsive", "Unknown"),
];

/// Asks for the brokers, the quorum and all partitions. What needs the controller is optional: it may be down.
pub async fn summary(client: &Client<Machine>) -> Result<Value, CommandError> {
    let cluster = client.describe_cluster().await?;
    let metadata = client.all_topics().await?;
    let declared = nearby::declared(&cluster.cluster_id);
    let limit = client.config().request_timeout.min(CHECK_TIME_MAX);
    let (
        quorum,
        reassignments,
        unresponsive,
        lags,
        tiering,
        policies,
        log_dirs,
        min_isr,
        own_problems,
        service_problems,
    ) = tokio::join!(
        client.describe_quorum(),
        client.list_partition_reassignments(),
        crate::operations::brokers::unresponsive(client),
        admin::follower_lag::read(client, &metadata),
        admin::tiering::Tiering::read(client, client::RemoteSelection::None),
        admin::policies::summary(client),
        replicas::log_dirs(client, &metadata, limit),
        replicas::min_isr(client, &metadata, limit),
        problems::own::read(client, &metadata, limit),
        service_problems(client, &metadata, &declared.connects, limit),
    );
    let quorum = quorum.map_err(Unread::from);

    let mut partition_counts = BTreeMap::new();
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
            let health = Health::from_metadata(partition, adding, min_isr.get(&topic.name).copied());
            *partition_counts.entry(health).or_default() += 1;

            if health == Health::Offline {
                offline.push(topic_partition.to_string());
            } else if health != Health::InSync {
                under_replicated.push(topic_partition.to_string());
            }
        }
    }

    let broker_problems = problems::brokers::find(&problems::brokers::Observed {
        brokers: &cluster.brokers,
        unresponsive: &unresponsive,
        partition_counts: &partition_counts,
        follower_lags: &lags,
        log_dirs: &log_dirs,
        tiering: &tiering,
        quorum: &quorum,
    });
    let problems = declared.merge([broker_problems, own_problems, service_problems].concat());
    let in_sync = format!("{}; all partitions are in sync", counted(cluster.brokers.len(), "active broker"));
    let (health, cause) = health(&problems);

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
        "reason": cause.map_or("Ready", |problem| &problem.reason),
        "message": cause.map_or(&in_sync, |problem| &problem.message),
        "problems": problems,
        "clusterId": cluster.cluster_id,
        "brokers": brokers.collect::<Vec<_>>(),
        "quorum": quorum,
        "backup": tiering.recovery.as_ref().map(backup::to_json),
        "topicPolicies": policies,
        "partitions": {
            "count": partition_counts.values().sum::<usize>(),
            "offline": offline,
            "underReplicated": under_replicated,
            "lagCauses": lags.collect::<Vec<_>>(),
            "reassigning": reassignments.ok().map(|all| all.len()),
        },
    }))
}

async fn service_problems(
    client: &Client<Machine>,
    metadata: &Metadata,
    declared: &[Storage],
    limit: Duration,
) -> Vec<Problem> {
    let search = problems::services::Search {
        metadata,
        groups: within(client, limit, client.list_groups(&[], &[])).await,
        declared,
        connect: &admin::connect::Reader::default(),
        limit,
    };
    problems::services::read(client, &search).await
}

/// The health in one word, and the problem that decides it. `problems` are sorted.
fn health(problems: &[Problem]) -> (&'static str, Option<&Problem>) {
    for (reason, health) in HEALTH_BY_REASON {
        if let Some(problem) = problems.iter().find(|problem| problem.reason == reason) {
            return (health, Some(problem));
        }
    }

    // A failing bucket also fails the backup, and has the more exact reason.
    let error_in =
        |area| problems.iter().find(|problem| problem.area == area && problem.severity == Severity::Error);
    match error_in(Area::Bucket).or(error_in(Area::Backup)).or(problems.first()) {
        Some(problem) if problem.severity == Severity::Unknown => ("Unknown", Some(problem)),
        Some(problem) if problem.affects_health() => ("Degraded", Some(problem)),
        _ => ("Ready", None),
    }
}
