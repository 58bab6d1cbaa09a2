//! The overview: health with its reason, totals, and the last minutes of throughput and lag.

use std::collections::BTreeMap;

use admin::counted;
use serde_json::{Value, json};

use super::changes;
use crate::call::Call;
use crate::error::Result;
use crate::snapshot::{Health, Snapshot};

/// The length of each list of the busiest topics and the slowest groups.
const TOP: usize = 5;

pub async fn get(call: &Call<'_>) -> Result<Value> {
    let (snapshot, operator) = tokio::join!(call.snapshot(), changes::summary(call));
    let snapshot = snapshot?;
    let mut counts = BTreeMap::<Health, usize>::new();
    let mut bytes = None;
    for (at, partition) in snapshot.partitions() {
        *counts.entry(snapshot.health(&at, partition)).or_default() += 1;
        if let Some(size) = snapshot.size(&at, partition.leader) {
            *bytes.get_or_insert(0) += size;
        }
    }
    let is_own = |name: &&String| admin::state_topics::contents(name).is_none();
    let groups =
        snapshot.groups.iter().flatten().filter(|it| it.committed.as_ref().is_some_and(|it| !it.is_empty()));
    let mut lags: Vec<_> = groups.filter_map(|it| Some((&it.listed.id, snapshot.group_lag(it)?))).collect();
    lags.sort_by_key(|(id, lag)| (-lag, *id));
    let history = call.session.snapshots.history.lock();
    let mut rates: Vec<_> =
        history.rates.iter().filter(|(name, rate)| is_own(name) && **rate > 0.0).collect();
    rates.sort_by(|one, other| other.1.total_cmp(one.1));
    let (level, message) = health(&snapshot, &counts);
    Ok(json!({
        "health": {"level": level, "message": message},
        "clusterId": snapshot.cluster_id,
        "brokers": snapshot.brokers.len(),
        "activeBrokers": snapshot.brokers.iter().filter(|(_, is_fenced)| !is_fenced).count(),
        "topics": snapshot.metadata.topics.keys().filter(is_own).count(),
        "partitions": snapshot.metadata.topics.values().filter(|it| is_own(&&it.name)).map(|it| it.partitions.len()).sum::<usize>(),
        "groups": snapshot.groups.as_ref().ok().map(Vec::len),
        "bytes": bytes,
        "reassigning": snapshot.reassignments.as_ref().ok().map(BTreeMap::len),
        "timeMs": snapshot.time_ms,
        "history": history.points,
        "busiest": rates[..rates.len().min(TOP)],
        "slowest": lags[..lags.len().min(TOP)],
        "operator": operator.ok().flatten(),
    }))
}

/// `good`, `warning` or `bad`, and one sentence.
fn health(snapshot: &Snapshot, counts: &BTreeMap<Health, usize>) -> (&'static str, String) {
    let fenced = snapshot.brokers.iter().filter(|(_, is_fenced)| *is_fenced);
    let fenced: Vec<String> = fenced.map(|(broker, _)| broker.id.to_string()).collect();
    let down = match fenced.as_slice() {
        [] => None,
        [one] => Some(format!("broker {one} is down or restarting")),
        several => Some(format!("brokers {} are down or restarting", several.join(", "))),
    };
    let cause = down.as_ref().map(|down| format!(", because {down}")).unwrap_or_default();
    let partitions =
        |count: usize| format!("{} {}", counted(count, "partition"), if count == 1 { "is" } else { "are" });
    let unanswered = snapshot.partitions().filter(|(at, _)| !snapshot.ranges.contains_key(at)).count();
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
        (_, Some(down)) => ("warning", format!("All partitions are in sync, but {down}.")),
        _ if unanswered > 0 => (
            "warning",
            format!("The leaders of {} did not respond to the console.", counted(unanswered, "partition")),
        ),
        _ => {
            ("good", format!("All partitions are in sync on {}.", counted(snapshot.brokers.len(), "broker")))
        }
    }
}
