//! The overview: health with its reason, totals, and the last minutes of throughput and lag.

use std::collections::BTreeMap;

use admin::backup::{self, State};
use admin::counted;
use serde_json::{Value, json};

use super::changes;
use crate::call::Call;
use crate::error::{Kind, Result};
use crate::snapshot::{Health, Snapshot, total};

/// The length of each list of the busiest topics and the slowest groups.
const TOP: usize = 5;

pub async fn get(call: &Call<'_>) -> Result<Value> {
    let (snapshot, operator) = tokio::join!(call.snapshot(), changes::summary(call));
    let snapshot = snapshot?;
    let mut counts = BTreeMap::<Health, usize>::new();
    let mut bytes = snapshot.log_dirs.values().any(Result::is_ok).then_some(0);
    for (topic_partition, partition) in snapshot.partitions() {
        *counts.entry(snapshot.health(&topic_partition, partition)).or_default() += 1;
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

    let (level, message) = health(&snapshot, &counts);
    Ok(json!({
        "health": {"level": level, "message": message},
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
        "history": history.points,
        "busiest": rates[..rates.len().min(TOP)],
        "slowest": lags[..lags.len().min(TOP)],
        "groupsFailure": snapshot.groups_failure(),
        "operatorFailure": operator.as_ref().err().filter(|error| error.kind != Kind::Denied),
        "operator": operator.as_ref().ok(),
    }))
}

/// `good`, `warning` or `bad`, and one sentence.
fn health(snapshot: &Snapshot, counts: &BTreeMap<Health, usize>) -> (&'static str, String) {
    let recovery = snapshot.tiering.recovery.as_ref();
    if let Some(restore) = recovery.and_then(|it| it.restoring()) {
        return match restore.fault() {
            Some(fault) => ("bad", format!("The restore cannot continue: {}.", fault.message)),
            None => ("warning", "The cluster is being restored, and clients must wait.".to_owned()),
        };
    }

    let fenced = snapshot.brokers.iter().filter(|(_, is_fenced)| *is_fenced);
    let fenced: Vec<String> = fenced.map(|(broker, _)| broker.id.to_string()).collect();
    let unresponsive: Vec<String> = snapshot.unresponsive.iter().map(ToString::to_string).collect();
    let down = match fenced.as_slice() {
        [] => match unresponsive.as_slice() {
            [] => None,
            [one] => Some(format!("broker {one} does not respond")),
            several => Some(format!("brokers {} do not respond", several.join(", "))),
        },
        [one] => Some(format!("broker {one} is down or restarting")),
        several => Some(format!("brokers {} are down or restarting", several.join(", "))),
    };

    let failing = snapshot.follower_lags.iter().find(|lag| lag.is_failing).map(ToString::to_string);
    let causes: Vec<&str> = down.iter().chain(&failing).map(String::as_str).collect();
    let cause =
        if causes.is_empty() { String::new() } else { format!(", because {}", causes.join(", and ")) };
    let partitions =
        |count: usize| format!("{} {}", counted(count, "partition"), if count == 1 { "is" } else { "are" });
    let offline_dirs =
        snapshot.log_dirs.values().flatten().flatten().filter(|dir| dir.error.is_some()).count();

    match (counts.last_key_value(), down) {
        (Some((Health::Offline, count)), _) => {
            ("bad", format!("{} without a leader{cause}.", partitions(*count)))
        }
        (Some((Health::BelowMinIsr, count)), _) => (
            "bad",
            format!(
                "{} below min.insync.replicas{cause}. Writes with acks=all fail there.",
                partitions(*count)
            ),
        ),
        (Some((Health::UnderReplicated, count)), _) => {
            ("warning", format!("{} under-replicated{cause}.", partitions(*count)))
        }
        (Some((Health::Unknown, count)), down) => {
            let cause = down.unwrap_or_else(|| "a leader did not respond to the console".to_owned());
            ("warning", format!("The state of {} is unknown, because {cause}.", counted(*count, "partition")))
        }
        (_, Some(down)) => ("warning", format!("All partitions are in sync, but {down}.")),
        _ if snapshot.lacks_controller() => (
            "warning",
            "The controller does not respond, so the partitions' state may be out of date.".to_owned(),
        ),
        _ if offline_dirs > 0 => (
            "warning",
            format!("All partitions are in sync, with {} offline.", counted(offline_dirs, "disk")),
        ),
        _ => match (&snapshot.tiering.problem, recovery.map(backup::state)) {
            (_, Some((State::Failing, message))) => {
                ("warning", format!("The backup has a problem: {message}."))
            }
            (Some(problem), Some((State::Ready | State::Pending, _))) => {
                ("warning", format!("The bucket has a problem: {}.", problem.message))
            }
            (Some(problem), _) => ("warning", format!("Tiered storage has a problem: {}.", problem.message)),
            (None, _) => (
                "good",
                format!("All partitions are in sync on {}.", counted(snapshot.brokers.len(), "broker")),
            ),
        },
    }
}
