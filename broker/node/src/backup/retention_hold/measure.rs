//! Finds out whether a retention would delete records of a topic now.
//!
//! Each leader reports the size of its log, and the least that retention could delete of it: the oldest object if the log
//! begins in the bucket, and otherwise the first batch. The leader and the coordinator both judge that. Only the leader knows
//! its static defaults, and with two clocks, one that is behind cannot end a hold.

use env::Env;
use futures::{FutureExt, StreamExt};
use image::MetadataImage;
use model::retention::{Retention, Span};
use model::{LeaderEpoch, Offset, TimestampMs, Uuid};
use wire::check_backup_partitions_request::BackupPartition;
use wire::check_backup_partitions_response::CheckedBackupPartition;
use wire::{CheckBackupPartitionsRequest, CheckBackupPartitionsResponse};

use crate::backup::Backup;
use crate::logs::LogOwner;
use crate::replicas::Partition;

const CONCURRENT_PARTITIONS: usize = 16;

/// A topic that is held, or may need a hold.
pub(super) struct Subject<'a> {
    pub(super) id: Uuid,
    pub(super) name: &'a str,
    /// The retention that applies without the hold.
    pub(super) retention: Retention,
    /// The start of the hold.
    pub(super) since: TimestampMs,
}

/// What a topic's retention would do now.
#[derive(Clone, Copy)]
pub(super) enum Verdict {
    Keeps,
    /// A replica could delete records. `needed` is the least retention that keeps those of the measured partitions.
    Deletes {
        needed: Retention,
    },
    /// A leader has not measured its log, as one of 0.4.0 never does, or disagrees with the coordinator.
    Unknown,
}

/// A log as its retention sees it.
struct MeasuredLog {
    /// `None` if the log is empty.
    oldest: Option<Span>,
    size_bytes: u64,
}

impl<E: Env> Backup<E> {
    /// On the coordinator: one verdict for each topic.
    pub(super) async fn judge(&self, image: &MetadataImage, subjects: &[Subject<'_>]) -> Vec<Verdict> {
        let mut partitions = Vec::new();
        let mut ranges = Vec::new();
        for subject in subjects {
            let start = partitions.len();
            if !subject.retention.keeps_everything() {
                partitions.extend(requested_partitions(image, subject.id));
            }
            ranges.push(start..partitions.len());
        }

        // A leader of 0.4.0 ignores `measures_oldest`. With `is_restore` it then changes nothing.
        let request = CheckBackupPartitionsRequest {
            is_restore: true,
            measures_oldest: true,
            partitions,
            ..Default::default()
        };
        let results = self.poll_leaders(image, request).await;

        let now = self.node.env.wall_clock();
        subjects.iter().zip(ranges).map(|(subject, range)| verdict(subject, &results[range], now)).collect()
    }

    /// On a leader: the response to a request with `measures_oldest`.
    pub(crate) async fn measure_partitions(
        &self,
        request: &CheckBackupPartitionsRequest,
    ) -> CheckBackupPartitionsResponse {
        let limit = self.node.config.request_timeout;
        let results = futures::stream::iter(0..request.partitions.len()).map(|index| {
            let measuring =
                env::timeout(&self.node.env, limit, self.measure_partition(&request.partitions[index]));
            measuring.map(|result| result.flatten().unwrap_or_default()).boxed()
        });

        let partitions = results.buffered(CONCURRENT_PARTITIONS).collect().await;
        CheckBackupPartitionsResponse { partitions, ..Default::default() }
    }

    /// `None` if the log cannot be measured now.
    async fn measure_partition(&self, requested: &BackupPartition) -> Option<CheckedBackupPartition> {
        let partition = self.logs.table.by_id(requested.topic_id, requested.partition)?;

        // A leader that does not serve yet may still be downloading its log.
        let serves = || partition.leader_epoch() == Some(LeaderEpoch(requested.leader_epoch));
        if !partition.try_with(|_| serves())? {
            return None;
        }
        let log = self.measure_log(&partition).await?;

        let retention = self.node.configs(&self.metadata.image()).retention(&partition.topic_partition.topic);
        Some(CheckedBackupPartition {
            size_bytes: log.size_bytes as i64,
            oldest_bytes: log.oldest.map_or(0, |oldest| oldest.size_bytes as i64),
            oldest_time_ms: log.oldest.map_or(-1, |oldest| oldest.retained_from.0),
            keeps_oldest: log.is_kept_by(retention, self.node.env.wall_clock()),
            ..Default::default()
        })
    }

    async fn measure_log(&self, partition: &Partition<E>) -> Option<MeasuredLog> {
        let log_start = partition.try_with(|log| log.log_start_offset())?;

        // Local retention may delete segments meanwhile, so the local start is compared after the read.
        let local = storage::oldest_span(partition).await.ok()?;
        let (local_start, local_bytes) =
            partition.try_with(|log| (log.local_start_offset(), log.size_bytes()))?;
        if local_start == log_start {
            return Some(MeasuredLog { oldest: local, size_bytes: local_bytes });
        }

        // The pending bytes come first, so that an upload in between is counted twice and not missed.
        let pending_bytes = partition.try_with(|log| log.pending_bytes())?;
        let (oldest, remote_bytes) = self.remote.reads.oldest_span(partition, log_start).await.ok()?;
        Some(MeasuredLog { oldest: Some(oldest), size_bytes: remote_bytes + pending_bytes })
    }
}

impl MeasuredLog {
    /// `None` if the leader has not measured it.
    fn from_result(result: &CheckedBackupPartition) -> Option<Self> {
        let oldest_bytes = u64::try_from(result.oldest_bytes).ok()?;
        let oldest = (oldest_bytes > 0).then_some(Span {
            end: Offset(result.end_offset),
            size_bytes: oldest_bytes,
            retained_from: TimestampMs(result.oldest_time_ms),
        });
        Some(Self { oldest, size_bytes: result.size_bytes.unsigned_abs() })
    }

    fn is_kept_by(&self, retention: Retention, now: TimestampMs) -> bool {
        retention.expiry(self.size_bytes, now).log_start(self.oldest).is_none()
    }
}

fn requested_partitions(image: &MetadataImage, topic_id: Uuid) -> Vec<BackupPartition> {
    let Some(topic) = image.topic_by_id(topic_id) else { return Vec::new() };

    let requested = topic.partitions.iter().map(|(index, partition)| BackupPartition {
        topic_id,
        partition: index.0,
        leader_epoch: partition.leader_epoch.0,
        ..Default::default()
    });
    requested.collect()
}

fn verdict(subject: &Subject<'_>, results: &[CheckedBackupPartition], now: TimestampMs) -> Verdict {
    let now = now.max(subject.since);
    mistakes::inject!(HoldEndsByAgeAtRestore => let now = subject.since);

    let logs = Vec::from_iter(results.iter().filter_map(MeasuredLog::from_result));
    if logs.iter().any(|log| !log.is_kept_by(subject.retention, now)) {
        let needs =
            logs.iter().filter_map(|log| Some(Retention::needed_for(log.oldest?, log.size_bytes, now)));
        return Verdict::Deletes {
            needed: needs.fold(Retention { ms: Some(0), bytes: Some(0) }, Retention::longest),
        };
    }

    let leaders_agree = results.iter().all(|result| result.keeps_oldest);
    mistakes::inject!(HoldEndsByAgeAtRestore => let leaders_agree = logs.len() == results.len());
    if leaders_agree { Verdict::Keeps } else { Verdict::Unknown }
}
