//! The output of `kafka-metadata-quorum describe`.

use client::{Quorum, QuorumReplica};
use model::{TimestampMs, Uuid};

use super::endpoint;
use crate::compat::scripts::{Error, joined};

const COLUMNS: [&str; 7] =
    ["NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp", "LastCaughtUpTimestamp", "Status"];

fn leader(quorum: &Quorum) -> Result<&QuorumReplica, Error> {
    quorum.voters.iter().find(|voter| voter.id == quorum.leader).ok_or_else(|| {
        Error::failed(format!("the leader {} is not a voter; try again after the election", quorum.leader))
    })
}

pub fn status(cluster_id: &str, quorum: &Quorum) -> Result<String, Error> {
    let leader = leader(quorum)?;
    let slowest = quorum.voters.iter().min_by_key(|voter| voter.log_end_offset).unwrap_or(leader);
    let lag_ms = match (leader.last_caught_up, slowest.last_caught_up) {
        _ if slowest.id == leader.id => 0,
        (TimestampMs::NONE, _) | (_, TimestampMs::NONE) => -1,
        (for_leader, of_slowest) => for_leader.0 - of_slowest.0,
    };

    let list = |replicas: &[QuorumReplica]| {
        format!("[{}]", joined(replicas.iter().map(|replica| json(quorum, replica)), ", "))
    };
    let lines = [
        ("ClusterId:", cluster_id.to_owned()),
        ("LeaderId:", leader.id.to_string()),
        ("LeaderEpoch:", quorum.leader_epoch.0.to_string()),
        ("HighWatermark:", quorum.high_watermark.to_string()),
        ("MaxFollowerLag:", (leader.log_end_offset.0 - slowest.log_end_offset.0).to_string()),
        ("MaxFollowerLagTimeMs:", lag_ms.to_string()),
        ("CurrentVoters:", list(&quorum.voters)),
        ("CurrentObservers:", list(&quorum.observers)),
    ];
    Ok(joined(lines.map(|(label, value)| format!("{label:24}{value}")), "\n"))
}

fn json(quorum: &Quorum, replica: &QuorumReplica) -> String {
    let mut fields = vec![format!("\"id\": {}", replica.id)];
    if replica.directory_id != Uuid::ZERO {
        fields.push(format!("\"directoryId\": \"{}\"", replica.directory_id));
    }
    if let Some(listeners) = quorum.listeners.get(&replica.id).filter(|listeners| !listeners.is_empty()) {
        fields.push(format!("\"endpoints\": [\"{}\"]", joined(listeners.iter().map(endpoint), "\", \"")));
    }
    format!("{{{}}}", fields.join(", "))
}

/// With `now`, times are printed as ages.
pub fn replication(quorum: &Quorum, now: Option<TimestampMs>) -> Result<String, Error> {
    let leader = leader(quorum)?;
    let time = |time: TimestampMs| match now {
        Some(now) if time != TimestampMs::NONE => format!("{} ms ago", (now.0 - time.0).max(0)),
        _ => time.0.to_string(),
    };
    let row = |replica: &QuorumReplica, status: &str| {
        [
            replica.id.to_string(),
            replica.directory_id.to_string(),
            replica.log_end_offset.to_string(),
            (leader.log_end_offset.0 - replica.log_end_offset.0).to_string(),
            time(replica.last_fetch),
            time(replica.last_caught_up),
            status.to_owned(),
        ]
    };

    let mut rows = vec![COLUMNS.map(str::to_owned), row(leader, "Leader")];
    rows.extend(
        quorum.voters.iter().filter(|voter| voter.id != leader.id).map(|voter| row(voter, "Follower")),
    );
    rows.extend(quorum.observers.iter().map(|observer| row(observer, "Observer")));

    let widths: [usize; COLUMNS.len()] =
        std::array::from_fn(|column| rows.iter().map(|row| row[column].len()).max().unwrap_or(0));
    let lines = rows
        .iter()
        .map(|row| joined(row.iter().zip(widths).map(|(cell, width)| format!("{cell:width$}\t")), ""));
    Ok(joined(lines, "\n"))
}
