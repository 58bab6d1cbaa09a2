//! The sizes and the upload lag of tiered partitions, and the problem of a cluster's bucket.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use client::{Client, Recovery, RemoteProblem, RemoteReplica, RemoteSelection, RemoteStorage};
use env::Env;
use futures::future::join_all;
use model::{NodeId, PartitionIndex, TopicPartition};
use serde_json::{Value, json};

use crate::unread::Unread;

/// How long a broker may take. One that does not respond costs only the figures that it alone has.
const TIME_MAX: Duration = Duration::from_secs(4);

/// What the brokers report. It is empty for a cluster without a bucket.
#[derive(Clone, Debug, Default)]
pub struct Tiering {
    topics: BTreeSet<String>,
    leaders: BTreeMap<TopicPartition, RemoteReplica>,
    /// The first problem of the bucket or of a partition.
    pub problem: Option<RemoteProblem>,
    /// The backup and the restore, if a broker has described its bucket.
    pub recovery: Option<Recovery>,
    /// Why a problem may be missing, in a cluster that has or may have a bucket.
    pub unread: Option<Unread>,
}

/// The figures of some partitions, from their leaders. One that is unknown for any of them is `None`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Figures {
    /// The size on the leaders' disks.
    pub local_bytes: Option<i64>,
    /// The size in the bucket, which includes the local records that are uploaded.
    pub remote_bytes: Option<i64>,
    /// The size of the records that wait for their upload.
    pub lag_bytes: Option<i64>,
    /// How long the oldest of them has waited.
    pub lag_seconds: Option<u64>,
    /// The first problem of one of the partitions.
    pub problem: Option<String>,
}

impl Tiering {
    /// Asks the brokers in the client's metadata.
    pub async fn read<E: Env>(client: &Client<E>, selection: RemoteSelection<'_>) -> Self {
        let brokers: Vec<NodeId> = client.metadata().brokers.keys().copied().collect();
        let ask = |id| env::timeout(client.env(), TIME_MAX, client.describe_remote_storage(id, selection));
        let responses = join_all(brokers.iter().copied().map(ask)).await;
        let responses: Vec<RemoteStorage> = responses.into_iter().flatten().flatten().collect();

        let silent_count = brokers.len() - responses.len();
        let may_have_bucket = responses.iter().all(|response| response.report().is_some());
        let mut all = Self::from_responses(responses);
        if may_have_bucket && silent_count > 0 {
            all.unread =
                Some(Unread::Failed(format!("no response from {}", crate::counted(silent_count, "broker"))));
        } else if may_have_bucket && all.recovery.is_none() {
            all.unread = Some(Unread::Denied("this needs Describe on the cluster".to_owned()));
        }
        all
    }

    fn from_responses(responses: impl IntoIterator<Item = RemoteStorage>) -> Self {
        let responses = Vec::from_iter(responses);
        let mut all = Self { recovery: Recovery::from_responses(&responses), ..Self::default() };
        for response in responses {
            let RemoteStorage::Bucket(report) = response else { continue };
            all.problem =
                all.problem.or(report.bucket.and_then(|it| it.problem.or(it.first_partition_problem)));
            for replica in report.replicas {
                all.topics.extend(replica.is_tiered.then(|| replica.partition.topic.clone()));
                all.problem = all.problem.or_else(|| replica.problem.clone());
                all.leaders.extend(replica.is_leader.then(|| (replica.partition.clone(), replica)));
            }
        }
        all
    }

    /// Whether a broker has reported a tiered replica of the topic.
    pub fn has(&self, topic: &str) -> bool {
        self.topics.contains(topic)
    }

    /// The totals of some partitions of a tiered topic.
    pub fn figures(&self, topic: &str, partitions: impl IntoIterator<Item = PartitionIndex>) -> Figures {
        let leaders: Vec<_> = partitions
            .into_iter()
            .map(|index| self.leaders.get(&TopicPartition::new(topic, index)))
            .collect();
        let sum = |figure: fn(&RemoteReplica) -> Option<u64>| {
            leaders
                .iter()
                .try_fold(0_i64, |sum, leader| Some(sum.saturating_add_unsigned(leader.and_then(figure)?)))
        };
        Figures {
            local_bytes: sum(|it| Some(it.local_bytes)),
            remote_bytes: sum(|it| it.remote_bytes),
            lag_bytes: sum(|it| Some(it.lag_bytes)),
            lag_seconds: leaders.iter().try_fold(0, |most, leader| Some((*leader)?.lag.as_secs().max(most))),
            problem: leaders.iter().flatten().find_map(|it| Some(it.problem.as_ref()?.message.clone())),
        }
    }
}

impl Figures {
    /// As the command line and the console show them.
    pub fn to_json(&self) -> Value {
        json!({
            "localBytes": self.local_bytes,
            "remoteBytes": self.remote_bytes,
            "uploadLagBytes": self.lag_bytes,
            "uploadLagSeconds": self.lag_seconds,
            "problem": self.problem,
        })
    }
}

#[cfg(test)]
mod tests {
    use model::Offset;

    use super::*;

    #[test]
    fn a_total_is_unknown_unless_every_leader_knows_its_part() {
        let replica = |(index, is_leader, remote_bytes): (u8, _, _)| RemoteReplica {
            partition: TopicPartition::new("t", PartitionIndex(index.into())),
            is_leader,
            is_tiered: true,
            log_start_offset: Offset(0),
            local_start_offset: Offset(0),
            local_bytes: 1,
            uploaded_end: None,
            remote_bytes,
            lag_bytes: 0,
            lag: Duration::from_secs(index.into()),
            problem: None,
        };

        let replicas =
            [(0, true, Some(5)), (1, true, Some(7)), (2, true, None), (3, false, None)].map(replica).into();
        let tiering = Tiering::from_responses([RemoteStorage::Bucket(client::RemoteReport {
            is_enabled: true,
            bucket: None,
            replicas,
        })]);
        let [two, three, four] = [2, 3, 4].map(|count| tiering.figures("t", (0..count).map(PartitionIndex)));
        assert_eq!((two.remote_bytes, three.remote_bytes), (Some(12), None));
        assert_eq!((three.local_bytes, three.lag_seconds), (Some(3), Some(2)));
        assert_eq!(four, Figures::default());
    }
}
