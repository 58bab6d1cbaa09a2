//! A worker's report on its share of a link, served at `/status` and written to the link's state topic.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::kafka_mirror_link::RemovedRange;

/// The maximum number of problems, and of warnings, in a report.
pub const PROBLEMS_MAX: usize = 20;

/// The report of one worker, or of all workers of a link after [`Report::merge`].
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Report {
    /// The link's id.
    pub link: String,
    /// The `revision` of the worker's file.
    pub revision: String,
    /// When the report was made, in milliseconds since 1970.
    pub time_ms: i64,
    /// The generation of the workers' group.
    pub generation: i32,
    /// The worker's place in the group, from 0.
    pub rank: u32,
    /// The size of the group; 0 while the worker is not a member.
    pub workers: u32,
    /// Whether the worker has read what is stored, compared the topics and measured their lag; after a merge, whether
    /// all workers have.
    pub is_current: bool,
    /// Whether this is the last report of a worker that was stopped; after a merge, whether any worker was.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_stopped: bool,
    /// The source's cluster id.
    pub source_cluster_id: Option<String>,
    /// The target's cluster id.
    pub target_cluster_id: Option<String>,
    /// The topics, by their names on the source.
    pub topics: BTreeMap<String, TopicReport>,
    /// What earlier workers measured of the topics whose lag is not measured now. Use [`Report::known_lag`].
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub earlier_lags: BTreeMap<String, KnownLag>,
    /// When the offsets of all groups were last copied, in milliseconds since 1970.
    pub groups_synced_at_ms: Option<i64>,
    /// Problems that block copying or promotion, the most important first.
    pub problems: Vec<Problem>,
    /// The number of problems, including those left out.
    pub problem_count: u64,
    /// Warnings that do not stop the copy, but matter for a promotion or failover.
    pub warnings: Vec<Problem>,
    /// Diverged topics that wait for an approval.
    pub recopy: Option<Recopy>,
    /// Bytes that were fetched and are not written yet.
    pub buffered_bytes: u64,
    /// Who else uses the topics on the source. Only rank 0 of a link that can be promoted lists them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub source_clients: Option<SourceClients>,
}

/// The connected clients that have written or read a link's topics on its source, without its own workers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct SourceClients {
    /// When they were listed, in milliseconds since 1970.
    pub listed_at_ms: i64,
    /// Some of them: producers before consumers, and the most recent first.
    pub clients: Vec<SourceClient>,
    /// Their number, including those left out.
    pub count: usize,
    /// Why there may be others; empty if the count is complete.
    pub unknown: Vec<String>,
}

/// One of the [`SourceClients`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct SourceClient {
    /// Such as `User:alice`.
    pub principal: String,
    /// Its address, as the brokers see it.
    pub host: String,
    /// Its client id, if it has sent one.
    pub client_id: Option<String>,
    /// How long before the listing it last produced, if it has.
    pub since_write_ms: Option<u64>,
    /// How long before the listing it last fetched, if it has.
    pub since_read_ms: Option<u64>,
}

/// One topic of a link. The figures cover the partitions of the reporting workers.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct TopicReport {
    /// Its name on the target.
    pub target: String,
    /// Its state.
    pub state: TopicState,
    /// The number of partitions.
    pub partitions: u32,
    /// Offsets between the source's log start and its high watermark.
    pub source_records: u64,
    /// Offsets between the end of the copy and the source's high watermark.
    pub lag_records: u64,
    /// How long ago the copy was last known to be complete, in the slowest partition.
    pub lag_seconds: f64,
    /// When the source's end was last seen, in the partition for which that is longest ago, in milliseconds since 1970.
    /// It is 0 if one partition's was never seen, and absent without partitions and in reports of the first release.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub measured_at_ms: Option<i64>,
}

/// The lag of a whole topic at one time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct KnownLag {
    /// As [`TopicReport::lag_records`].
    pub records: u64,
    /// As [`TopicReport::lag_seconds`].
    pub seconds: f64,
    /// When it was measured, in milliseconds since 1970.
    pub measured_at_ms: i64,
}

/// The state of a topic. When reports differ, the later variant wins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum TopicState {
    /// It is being copied.
    #[default]
    Mirroring,
    /// The link or the topic is paused.
    Paused,
    /// Its copy is not ready yet.
    Pending,
    /// A promotion is under way.
    Promoting,
    /// At least one partition is not being copied; a problem says why.
    Failed,
    /// The copy is complete and writable.
    Promoted,
    /// The copy is writable, and may lack the source's last records.
    FailedOver,
}

/// A problem or a warning.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Problem {
    /// The kind.
    pub reason: Reason,
    /// The topic, by its name on the source, unless it concerns the link.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topic: Option<String>,
    /// The partition, unless it concerns the topic.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partition: Option<i32>,
    /// What failed, on what, and what to do.
    pub message: String,
}

/// The kind of a problem or warning, the most important first. Its name is a condition's reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Reason {
    /// The worker's file, or a file that it names, is not valid.
    InvalidConfig,
    /// The target refused the credentials, or TLS failed.
    TargetAuthenticationFailed,
    /// The source refused the credentials, or TLS failed.
    SourceAuthenticationFailed,
    /// The target does not respond.
    TargetUnavailable,
    /// The source does not respond.
    SourceUnavailable,
    /// An ACL is missing on the target.
    TargetAuthorizationFailed,
    /// An ACL is missing on the source.
    SourceAuthorizationFailed,
    /// The target cannot keep offsets: it is not Ottla, or its image is too old.
    TargetUnsupported,
    /// The target cannot run the transactions that `exactlyOnce` needs.
    TransactionsUnavailable,
    /// The source's Kafka version is too old.
    SourceUnsupported,
    /// Source and target are the same cluster.
    SameCluster,
    /// The workers of the link have different files.
    WorkersDiffer,
    /// The source topic was deleted or recreated, or the source is another cluster.
    SourceChanged,
    /// The source lost records that were already copied.
    SourceTruncated,
    /// The copy lost records that cannot be copied again.
    TargetTruncated,
    /// The source deleted records that were not copied.
    RecordsLost,
    /// The target's topic has records that the source lacks.
    Diverged,
    /// The target already has a topic of that name, which is not what the link would create.
    TopicExists,
    /// The topic's last promotion or failover was another link's.
    TopicsSwitched,
    /// The topic would be copied back to its origin, or its copy has another origin.
    TopicHasAnotherOrigin,
    /// The source has records in message format v0 or v1.
    UnsupportedMessageFormat,
    /// The source sent corrupt records.
    CorruptRecords,
    /// A record exceeds the target's limit.
    RecordTooLarge,
    /// The target refused a topic, a config or records.
    TargetRefused,
    /// A partition has committed records to copy, and its copy does not advance.
    NoProgress,
    /// A promotion waits for `writersStopped`.
    WritersNotStopped,
    /// A promotion waits for a transaction on the source.
    OpenTransaction,
    /// The offsets of a group could not be copied.
    GroupSyncFailed,
    /// ACLs could not be copied.
    AclSyncFailed,
    /// Warning: a promotion does not start, because some of its topics have problems.
    PromotionBlocked,
    /// Warning: the link's approval is not the value that it asks for.
    ApprovalIgnored,
    /// Warning: the link continued after records that the source had deleted.
    RecordsSkipped,
    /// Warning: the source of a compacted topic may have removed tombstones before they were copied.
    TombstonesAtRisk,
    /// Warning: the copy lacks records at its start that the source has, and that a group or its retention still needs.
    CopyStartsLater,
    /// Warning: the copy may differ from its source, and the link cannot find out.
    CopyMayDiffer,
    /// Warning: the copy lost records, which were copied again at other offsets.
    RecordsCopiedAgain,
    /// Warning: a copy has records of other producers, and group offsets stay before them.
    LocalRecords,
    /// Warning: a link back keeps records that its source has deleted or never had.
    OlderRecordsKept,
    /// Warning: a selected topic is not copied.
    TopicLeftOut,
    /// Warning: the filters leave out the topic of the source's schema registry.
    SchemasNotCopied,
    /// Warning: the link's rights may hide groups from it.
    GroupsMayBeHidden,
    /// Warning: groups that read copies from the target get no offsets in the originals.
    GroupsNotTranslatedBack,
    /// Warning: the filters match no topic.
    NoTopics,
    /// Warning: a group has members on the source, and would read some records again after a switch.
    GroupActiveOnSource,
    /// Warning: a group has members on the target, so its offsets are not copied.
    GroupActiveOnTarget,
    /// Warning: the target keeps copied offsets that the source has deleted.
    GroupOffsetsKept,
    /// Warning: the start offsets or configs of share groups cannot be copied.
    ShareGroupsNotCopied,
    /// Warning: a config of the source was not copied.
    ConfigNotCopied,
    /// Warning: a copy has fewer replicas than its source.
    FewerReplicas,
    /// Warning: the target lacks SCRAM users of the source.
    UsersMissing,
    /// Warning: the target lacks ACLs of the source.
    AclsMissing,
    /// Warning: ACLs were removed on one cluster, and the link may not remove them on the other.
    AclsKept,
    /// Warning: the worker may not compare users and ACLs.
    AccessNotCompared,
    /// Warning: nothing confirms what another link has recorded about the origin of a topic.
    UnconfirmedOrigin,
    /// A reason of a later release.
    #[serde(other)]
    Unknown,
}

/// Diverged topics of the target, which the link must truncate, or delete and copy again.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Recopy {
    /// The value that approves exactly this; it changes with the topics' contents.
    pub approval: String,
    /// For each topic, how many records exist only on the target.
    pub topics: BTreeMap<String, u64>,
    /// The sum of those.
    pub records_lost: u64,
    /// What is removed of the topics that are truncated. The others are deleted.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ranges: Vec<RemovedRange>,
    /// By topic and partition: the source has, or once had, the records before this offset. It is 0 or absent where that
    /// is not known, and `i64::MAX` where the source has had them all.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub common_ends: BTreeMap<String, Vec<i64>>,
}

impl Report {
    /// Combines the reports of a link's workers. Members of an earlier generation are left out.
    pub fn merge(reports: impl IntoIterator<Item = Report>) -> Report {
        let mut reports: Vec<Report> = reports.into_iter().collect();
        let newest = reports.iter().filter(|report| report.workers > 0).max_by_key(|report| report.time_ms);
        let (generation, workers) = newest.map_or((0, 0), |report| (report.generation, report.workers));
        reports.retain(|report| report.workers == 0 || report.generation == generation);
        reports.sort_by_key(|report| (report.workers == 0, report.rank));

        let members = || reports.iter().filter(|report| report.workers > 0);
        let current: BTreeSet<u32> =
            members().filter(|report| report.is_current).map(|report| report.rank).collect();
        let mut merged = Report {
            generation,
            workers,
            is_current: workers > 0 && current.len() == workers as usize,
            time_ms: members().chain(reports.first()).map(|report| report.time_ms).min().unwrap_or_default(),
            groups_synced_at_ms: members().map(|report| report.groups_synced_at_ms).min().flatten(),
            ..Report::default()
        };

        let mut left_out = 0;
        for report in reports.into_iter().rev() {
            merged.link = report.link;
            merged.revision = report.revision;
            merged.source_cluster_id = report.source_cluster_id.or(merged.source_cluster_id);
            merged.target_cluster_id = report.target_cluster_id.or(merged.target_cluster_id);
            merged.recopy = report.recopy.or(merged.recopy);
            merged.source_clients = report.source_clients.or(merged.source_clients);
            merged.has_stopped |= report.has_stopped;
            for (name, lag) in report.earlier_lags {
                let known = merged.earlier_lags.entry(name).or_insert(lag);
                *known = if lag.measured_at_ms > known.measured_at_ms { lag } else { *known };
            }

            merged.buffered_bytes = merged.buffered_bytes.saturating_add(report.buffered_bytes);
            left_out =
                report.problem_count.saturating_sub(report.problems.len() as u64).saturating_add(left_out);
            merged.problems.extend(report.problems);
            merged.warnings.extend(report.warnings);

            for (name, part) in report.topics {
                let topic = merged.topics.entry(name).or_default();
                topic.target = part.target;
                topic.state = topic.state.max(part.state);
                topic.partitions = topic.partitions.saturating_add(part.partitions);
                topic.source_records = topic.source_records.saturating_add(part.source_records);
                topic.lag_records = topic.lag_records.saturating_add(part.lag_records);
                topic.lag_seconds = topic.lag_seconds.max(part.lag_seconds);
                topic.measured_at_ms = topic.measured_at_ms.into_iter().chain(part.measured_at_ms).min();
            }
        }

        merged.keep_most_important();
        merged.problem_count = merged.problem_count.saturating_add(left_out);
        merged
    }

    /// Sorts and counts the problems and warnings, and keeps at most [`PROBLEMS_MAX`] of each, so that many of one
    /// reason hide no other reason.
    pub fn keep_most_important(&mut self) {
        for list in [&mut self.problems, &mut self.warnings] {
            list.sort();
            list.dedup();
        }
        self.problem_count = self.problems.len() as u64;
        for list in [&mut self.problems, &mut self.warnings] {
            let by_reason = list.chunk_by(|a, b| a.reason == b.reason);
            let mut turns: Vec<_> = by_reason.flat_map(|same| same.iter().enumerate()).collect();
            turns.sort();
            *list = turns.into_iter().take(PROBLEMS_MAX).map(|(_, problem)| problem.clone()).collect();
            list.sort();
        }
    }

    /// The last lag that was measured in all partitions of a topic. This must be a merged report.
    pub fn known_lag(&self, topic: &str) -> Option<KnownLag> {
        let own = self.topics.get(topic).filter(|topic| self.is_current && topic.partitions > 0);
        let own = own.map(|topic| KnownLag {
            records: topic.lag_records,
            seconds: topic.lag_seconds,
            measured_at_ms: topic.measured_at_ms.unwrap_or(self.time_ms),
        });
        own.filter(|lag| lag.measured_at_ms > 0).or_else(|| self.earlier_lags.get(topic).copied())
    }

    /// The lag of all topics, in offsets.
    pub fn lag_records(&self) -> u64 {
        self.topics.values().fold(0, |sum, topic| sum.saturating_add(topic.lag_records))
    }

    /// The lag of the slowest partition.
    pub fn lag_seconds(&self) -> f64 {
        self.topics.values().map(|topic| topic.lag_seconds).fold(0.0, f64::max)
    }

    /// The number of topics in each state.
    pub fn topics_by_state(&self) -> BTreeMap<TopicState, u32> {
        let mut counts = BTreeMap::new();
        for topic in self.topics.values() {
            *counts.entry(topic.state).or_default() += 1;
        }
        counts
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_warnings_of_one_reason_hide_no_other() {
        let warning = |reason, partition| Problem { reason, topic: None, partition, message: String::new() };
        let mut report = Report { warnings: vec![warning(Reason::AclsMissing, None)], ..Report::default() };
        report.warnings.extend((0..50).map(|index| warning(Reason::RecordsSkipped, Some(index))));
        report.keep_most_important();
        assert_eq!(report.warnings.len(), PROBLEMS_MAX);
        assert_eq!(report.warnings[PROBLEMS_MAX - 1].reason, Reason::AclsMissing);
    }

    #[test]
    fn a_lag_is_known_only_if_all_its_partitions_were_measured() {
        let earlier = KnownLag { records: 500, seconds: 0.0, measured_at_ms: 1000 };
        let worker = |rank, measured_at_ms| Report {
            rank,
            workers: 2,
            is_current: true,
            time_ms: 9000,
            topics: [(
                "t".to_owned(),
                TopicReport { partitions: 1, lag_records: 3, measured_at_ms, ..Default::default() },
            )]
            .into(),
            earlier_lags: [("t".to_owned(), earlier)].into(),
            ..Report::default()
        };
        for (times, expected) in [
            (&[Some(7000), Some(8000)][..], (6, 7000)),
            (&[Some(7000), Some(0)], (500, 1000)),
            (&[Some(7000)], (500, 1000)),
            // The first release's.
            (&[None, None], (6, 9000)),
        ] {
            let lag = Report::merge((0..).zip(times).map(|(rank, time)| worker(rank, *time)))
                .known_lag("t")
                .unwrap();
            assert_eq!((lag.records, lag.measured_at_ms), expected, "{times:?}");
        }
    }
}
