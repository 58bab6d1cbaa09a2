//! The overview: health with all problems, how clients connect, totals, and the last minutes of throughput and lag.

use std::collections::BTreeMap;

use admin::objects::items;
use admin::problems::{Area, Problem, Severity};
use admin::{backup, counted};
use serde_json::{Value, json};

use super::{changes, problems};
use crate::call::{Call, PAGE_ROWS};
use crate::error::Result;
use crate::snapshot::{Snapshot, total};
use crate::target::Listener;

/// The length of each list of the busiest topics and the slowest groups.
const TOP: usize = 5;

pub async fn get(call: &Call<'_>) -> Result<Value> {
    let (snapshot, operator, declared) =
        tokio::join!(call.snapshot(), changes::summary(call), problems::declared(call));
    let snapshot = snapshot?;
    let problems = problems::all(call, &snapshot, declared).await;

    let mut bytes = snapshot.log_dirs.values().any(|dirs| dirs.is_ok()).then_some(0);
    for (topic_partition, partition) in snapshot.partitions() {
        bytes = total([bytes, snapshot.size(&topic_partition, partition.leader)]);
    }

    let is_own = |name: &&String| admin::state_topics::contents(name).is_none();
    let groups = snapshot.groups.iter().flatten().filter(|it| !snapshot.lags(it).is_empty());
    let mut lags: Vec<_> = groups.map(|it| (&it.listed.id, snapshot.group_lag(it))).collect();

    // An unknown lag ranks above none.
    lags.sort_by_key(|(id, lag)| (*lag == Some(0), std::cmp::Reverse(*lag), *id));
    let history = call.session.snapshots.history.lock();
    let mut rates: Vec<_> =
        history.rates.iter().filter(|(name, rate)| is_own(name) && **rate > 0.0).collect();
    rates.sort_by(|one, other| other.1.total_cmp(one.1));

    Ok(json!({
        "health": health(&snapshot, &problems),
        "problems": problems[..problems.len().min(PAGE_ROWS)],
        "problemCount": problems.len(),
        "listeners": listeners(call),
        "clusterId": snapshot.cluster_id,
        "brokers": snapshot.brokers.len(),
        "activeBrokers": snapshot.brokers.iter().filter(|(it, is_fenced)| !is_fenced && !snapshot.unresponsive.contains(&it.id)).count(),
        "topics": snapshot.metadata.topics.keys().filter(is_own).count(),
        "partitions": snapshot.metadata.topics.values().filter(|it| is_own(&&it.name)).map(|it| it.partitions.len()).sum::<usize>(),
        "groups": snapshot.groups.as_ref().ok().filter(|_| !snapshot.hides_groups).map(Vec::len),
        "bytes": bytes,
        "backup": snapshot.tiering.recovery.as_ref().map(backup::to_json),
        "reassigning": snapshot.reassignments.as_ref().ok().map(BTreeMap::len),
        "timeMs": snapshot.time_ms,
        "lag": snapshot.total_lag(),
        "history": history.points,
        "busiest": rates[..rates.len().min(TOP)],
        "slowest": lags[..lags.len().min(TOP)],
        "groupsFailure": snapshot.groups_failure(),
        "operator": operator.as_ref().ok(),
    }))
}

/// A level and one sentence. `problems` are sorted.
fn health(snapshot: &Snapshot, problems: &[Problem]) -> Value {
    if let Some(worst) = problems.first().filter(|problem| problem.affects_health()) {
        let level = if worst.severity == Severity::Critical { "bad" } else { "warning" };
        return json!({"level": level, "message": worst.message});
    }

    // Many a laptop's disk is nearly full, and its cluster is fine.
    let is_clear =
        problems.iter().all(|problem| problem.area == Area::Disks && problem.severity == Severity::Warning);
    json!({
        "level": if is_clear { "good" } else { "info" },
        "message": format!("All partitions are in sync on {}.", counted(snapshot.brokers.len(), "broker")),
    })
}

/// How clients connect: to the listeners of the cluster's resource if the user may see it, or else as the console does.
fn listeners(call: &Call<'_>) -> Vec<Value> {
    let may_describe = *call.session.may_describe_cluster.lock() == Some(true);
    let declared = match &call.target.object {
        Some(cluster) if may_describe => items(&cluster["status"]["listeners"]),
        _ => &[],
    };
    if declared.is_empty() {
        return call.target.listeners.iter().map(Listener::client_settings).collect();
    }

    let specs = call.target.object.as_ref().map_or(&[][..], |cluster| items(&cluster["spec"]["listeners"]));
    let describe = |status: &Value| {
        let spec = specs.iter().find(|spec| spec["name"] == status["name"]);
        json!({
            "name": status["name"],
            "bootstrap": status["bootstrap"],
            "protocol": status["securityProtocol"],
            "mechanism": status["saslMechanism"],
            "needsCertificate": spec.is_some_and(|spec| spec["authentication"]["type"] == "tls"),
        })
    };
    declared.iter().filter(|status| status["bootstrap"].is_string()).map(describe).collect()
}
