//! Polls the leaders until each partition of a recovery point is saved. No partition delays the others for ever:
//!
//! - Of one that is unavailable for too long, the point keeps what its predecessor had.
//! - Of one with a long transaction or a large backlog, it *settles* for the records that are uploaded so far.
//!
//! Either way it names the partition as lacking. The first point waits for any backlog, because it has nothing to keep.

use std::collections::BTreeSet;
use std::time::Duration;

use env::Env;
use image::MetadataImage;
use model::{Instant, LeaderEpoch, Offset, PartitionIndex};
use remote::{ManifestName, PartitionId, PointContent, PointPartition, PointTopic, SavedLog};
use wire::CheckBackupPartitionsRequest;
use wire::check_backup_partitions_request::BackupPartition;
use wire::check_backup_partitions_response::CheckedBackupPartition;

use super::leader::Obstacle;
use super::point::{Draft, RENEWED_PATIENCE};
use super::{Backup, Problem, RETRY_BACKOFF};

const POLL_INTERVAL_MAX: Duration = Duration::from_secs(1);
/// Longer than the default timeout of a transaction, after which its coordinator aborts it.
const TRANSACTION_PATIENCE: Duration = Duration::from_secs(90);
/// A point waits for a backlog for one interval, and for at least this time.
const BACKLOG_PATIENCE_MIN: Duration = Duration::from_secs(300);

/// A partition that a point waits for.
struct Awaited {
    /// Its topic's position in the point.
    topic: usize,
    request: BackupPartition,
    awaited_since: Instant,
    unavailable_since: Option<Instant>,
    /// Since when the point settles for less than all its records, and why.
    settling: Option<(Instant, String)>,
}

impl Awaited {
    fn id(&self) -> PartitionId {
        (self.request.topic_id, self.request.partition)
    }

    /// Addresses the request to the current leader. Returns whether the partition still exists.
    fn follow_leader(&mut self, image: &MetadataImage) -> bool {
        let request = &mut self.request;
        let Some(partition) = image.partition(request.topic_id, PartitionIndex(request.partition)) else {
            return false;
        };

        // A new leader's log may never reach the former's end, and its own high watermark is late enough too.
        if request.leader_epoch != partition.leader_epoch.0 {
            request.leader_epoch = partition.leader_epoch.0;
            request.end_offset = Offset::UNKNOWN.0;
            request.awaits_markers = true;
        }
        true
    }
}

impl<E: Env> Backup<E> {
    /// The backed-up topics of `image` by name, without those that were deleted before their upload.
    pub(super) async fn await_uploads(&self, draft: &mut Draft, image: &MetadataImage) -> Vec<PointTopic> {
        let mut topics = self.backed_up_topics(image);
        let mut awaited = self.awaited_partitions(draft, &topics);
        let mut deleted = BTreeSet::new();
        let mut pause = RETRY_BACKOFF;

        loop {
            let image = self.metadata.image();
            let gone = awaited.extract_if(.., |partition| !partition.follow_leader(&image));
            deleted.extend(gone.map(|partition| partition.request.topic_id));

            let request = CheckBackupPartitionsRequest {
                point: if draft.is_immutable { draft.point.name.clone() } else { String::new() },
                partitions: awaited.iter().map(|partition| partition.request.clone()).collect(),
                ..Default::default()
            };
            let results = self.poll_leaders(&image, request).await;

            let mut gravest = None;
            for (mut partition, result) in std::mem::take(&mut awaited).into_iter().zip(results) {
                let topic = &mut topics[partition.topic];
                let index = partition.request.partition;
                match self.outcome(draft, &topic.name, &mut partition, &result) {
                    Some(outcome) => topic.partitions[index as usize] = outcome,
                    None => {
                        let problem =
                            Problem::new(&result.reason, result.detail).for_partition(&topic.name, index);
                        problem.keep_if_graver(&mut gravest);
                        awaited.push(partition);
                    }
                }
            }

            let Some(problem) = gravest else { break };
            self.report(problem);
            self.node.env.sleep(pause).await;
            pause = POLL_INTERVAL_MAX.min(pause + RETRY_BACKOFF);
        }

        assert!(awaited.is_empty(), "a point ends while it waits for partitions");
        topics.retain(|topic| !deleted.contains(&topic.id));
        topics
    }

    /// Their partitions are absent so far.
    fn backed_up_topics(&self, image: &MetadataImage) -> Vec<PointTopic> {
        let configs = self.node.configs(image);
        let names = image.topics.by_name.keys().filter(|name| configs.is_backed_up(name));

        let topics = names.filter_map(|name| {
            let topic = image.topic(name)?;
            let factor =
                topic.partitions.values().map(|it| it.replicas.len() - it.removing_replicas.len()).max()?;
            Some(PointTopic {
                name: name.to_string(),
                id: topic.id,
                replication_factor: factor.max(1) as i16,
                is_tiered: configs.is_tiered(name),
                partitions: vec![
                    PointPartition::unavailable(LeaderEpoch::NONE, None);
                    topic.partitions.len()
                ],
            })
        });
        topics.collect()
    }

    fn awaited_partitions(&self, draft: &Draft, topics: &[PointTopic]) -> Vec<Awaited> {
        let corrupt = self.corrupt_partitions();
        let awaited_since = self.node.env.now();

        let mut awaited = Vec::new();
        for (position, topic) in topics.iter().enumerate() {
            for index in 0..topic.partitions.len() as i32 {
                let mut request =
                    BackupPartition { topic_id: topic.id, partition: index, ..Default::default() };
                match draft.cut.noted_end((topic.id, index)) {
                    Some((epoch, end)) => {
                        request.leader_epoch = epoch;
                        request.end_offset = end;
                    }
                    None => request.awaits_markers = true,
                }

                // A corrupt partition gets a new manifest, after its leader has repaired it.
                if let Some(offset) = corrupt.get(&(topic.id, index)) {
                    request.damaged_offset = offset.0;
                } else if let Some(log) = draft.previous((topic.id, index)).and_then(PointPartition::saved) {
                    request.known_fingerprint = log.fingerprint as i64;
                }
                awaited.push(Awaited {
                    topic: position,
                    request,
                    awaited_since,
                    unavailable_since: None,
                    settling: None,
                });
            }
        }
        awaited
    }

    /// What the point has of a partition after a poll; `None` if it goes on waiting.
    fn outcome(
        &self,
        draft: &mut Draft,
        topic: &str,
        partition: &mut Awaited,
        result: &CheckedBackupPartition,
    ) -> Option<PointPartition> {
        let epoch = LeaderEpoch(partition.request.leader_epoch);
        let end = Offset(result.end_offset);
        partition.request.end_offset = end.0;
        partition.request.awaits_markers = result.awaits_markers;
        if !draft.is_immutable {
            return result.is_done.then_some(PointPartition {
                end,
                epoch,
                content: PointContent::LowerBound,
            });
        }

        let previous = draft.previous(partition.id());
        let previous_time = draft.predecessor.as_ref().map(|predecessor| predecessor.point.time);
        let earlier = || PointPartition::unavailable(epoch, previous.zip(previous_time));

        let lacking = if result.is_done {
            let log = saved_log(&draft.point.name, previous, result)?;
            if partition.settling.is_none() {
                draft.cut.add_saved(topic, partition.id(), epoch.0, result);
                return Some(PointPartition { end, epoch, content: PointContent::Saved(log) });
            }
            earlier().with_more(log, end)
        } else if self.keeps_waiting(draft, partition, result) {
            return None;
        } else {
            earlier()
        };

        let cause = partition.settling.as_ref().map_or(&result.detail, |(_, cause)| cause);
        draft.lacks.add(topic, partition.request.partition, cause);
        draft.cut.spoil(topic, partition.request.partition, cause);
        Some(lacking)
    }

    /// Whether the point polls a partition again that is not done. It may settle for less from now on.
    fn keeps_waiting(&self, draft: &Draft, partition: &mut Awaited, result: &CheckedBackupPartition) -> bool {
        let now = self.node.env.now();
        if let Some((since, _)) = &partition.settling {
            return now < *since + self.patience();
        }

        let previous = draft.previous(partition.id());
        let patience = match Obstacle::from_code(result.obstacle) {
            Obstacle::Unavailable => {
                let has_lacked = previous.is_some_and(PointPartition::is_lacking);
                let patience = if has_lacked { RENEWED_PATIENCE } else { self.patience() };
                return now < *partition.unavailable_since.get_or_insert(now) + patience;
            }
            Obstacle::OpenTransaction => TRANSACTION_PATIENCE,
            Obstacle::Transfer if draft.predecessor.is_none() => Duration::MAX,
            Obstacle::Transfer | Obstacle::Erasure => self.interval().max(BACKLOG_PATIENCE_MIN),
        };
        partition.unavailable_since = None;

        if now.saturating_since(partition.awaited_since) >= patience {
            partition.settling = Some((now, result.detail.clone()));
            partition.request.end_offset = previous.map_or(0, |previous| previous.end.0);
            partition.request.awaits_markers = false;
        }
        true
    }
}

/// What a leader has saved. `None` if its result names no manifest although there are records.
fn saved_log(
    point: &str,
    previous: Option<&PointPartition>,
    result: &CheckedBackupPartition,
) -> Option<SavedLog> {
    let start = Offset(result.start_offset);
    let fingerprint = result.fingerprint as u64;

    if result.start_offset == result.end_offset {
        Some(SavedLog { start, fingerprint, manifest: None })
    } else if result.manifest_id != 0 {
        let manifest = ManifestName { point: point.to_owned(), random: result.manifest_id as u64 };
        Some(SavedLog { start, fingerprint, manifest: Some(manifest) })
    } else {
        previous?.saved().filter(|log| log.fingerprint == fingerprint).cloned()
    }
}
