//! Finds the *cut* of a recovery point: group offsets and partition ends between which no transaction is partly committed.
//!
//! The coordinator takes all brokers through these steps. None of them uses the bucket.
//!
//! 1. Delay new commits, and wait until the decided ones have all their markers, also in `__consumer_offsets`.
//! 2. Note the groups' offsets. Whatever a group has produced before it committed is then before the ends.
//! 3. Note every high watermark.
//! 4. Resume the commits. Each broker confirms that its pause has lasted until then.
//!
//! So a committed transaction has all its markers before the ends, and its offsets among the noted ones. Any other has no
//! commit marker before them, and an exact restore aborts it everywhere.
//!
//! A broker may respond as the leader although it has been replaced. The coordinator therefore writes to the metadata log
//! afterwards, and accepts a response only if its leader epoch is still the current one.
//!
//! A point never fails for its cut. It says why it is not consistent, and a partition without a noted end has what its
//! leader has uploaded.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use client::ClientError;
use env::Env;
use image::{BackupKey, MetadataImage};
use model::{NodeId, Offset, PartitionIndex, TopicPartition};
use remote::{GroupOffset, PartitionId, PointCut};
use wire::CutBackupRequest;
use wire::check_backup_partitions_response::CheckedBackupPartition;
use wire::cut_backup_response::CutPartition;

use super::cut_step::CutStep;
use super::status::shortened;
use super::{Backup, Problem};
use crate::coordinators::{OFFSETS_TOPIC, TRANSACTIONS_TOPIC};

/// How often a cut is tried while leaders change or topics are created.
const ATTEMPT_COUNT: u32 = 3;
const ATTEMPT_BACKOFF: Duration = Duration::from_millis(500);
/// How long a step outside the pause may take.
const STEP_TIME_MAX: Duration = Duration::from_secs(5);

/// The cut of a point in progress.
#[derive(Default)]
pub(super) struct Cut {
    /// The id under which the group coordinators have noted their offsets; `None` if the point takes the current ones.
    pub(super) id: Option<i64>,
    noted: BTreeMap<PartitionId, CutPartition>,
    /// For each partition, the first record that a group has not read at the cut.
    first_unread: BTreeMap<PartitionId, i64>,
    /// What the point stores.
    pub(super) stored: PointCut,
}

/// Why an attempt has no cut.
struct CutFailure {
    reason: String,
    /// Whether another attempt may succeed, and is unlikely to delay the commits for long.
    may_pass: bool,
}

impl Cut {
    /// That of a point that takes the offsets and the ends as it finds them.
    pub(super) fn none(reason: impl Into<String>) -> Self {
        Self { stored: PointCut::inconsistent(shortened(&reason.into())), ..Self::default() }
    }

    /// The leader epoch and the high watermark of a partition at the cut.
    pub(super) fn noted_end(&self, id: PartitionId) -> Option<(i32, i64)> {
        self.noted.get(&id).map(|noted| (noted.leader_epoch, noted.end_offset))
    }

    /// Keeps the first reason why the point is not consistent.
    pub(super) fn spoil(&mut self, topic: &str, index: i32, cause: &str) {
        self.stored
            .inconsistency
            .get_or_insert_with(|| shortened(&format!("partition {topic}-{index}: {cause}")));
    }

    /// Called with each offset that the point saves.
    pub(super) fn add_offset(&mut self, saved: &GroupOffset, image: &MetadataImage) {
        let Some(id) = image.topic(&saved.topic).map(|topic| (topic.id, saved.partition)) else { return };
        let offset = saved.offset.0;

        if self.noted.get(&id).is_some_and(|noted| (noted.start_offset..noted.end_offset).contains(&offset)) {
            let first = self.first_unread.entry(id).or_insert(offset);
            *first = offset.min(*first);
        }
    }

    /// Called when a leader in this `epoch` has saved a partition.
    pub(super) fn add_saved(
        &mut self,
        topic: &str,
        id: PartitionId,
        epoch: i32,
        saved: &CheckedBackupPartition,
    ) {
        let Some(noted) = self.noted.remove(&id) else { return };
        if noted.leader_epoch != epoch {
            return self.spoil(topic, id.1, "its leader has changed while the point was written");
        }
        if saved.cleaned_end_offset > noted.stable_offset {
            return self.spoil(topic, id.1, "the log cleaner has passed the cut before it was uploaded");
        }

        // Kafka Streams deletes the records of its own topics as soon as it has committed them.
        if self.first_unread.get(&id).is_some_and(|first| *first < saved.start_offset) {
            self.spoil(
                topic,
                id.1,
                "records that a group had not read were deleted while the point was written",
            );
        }
        if noted.is_mirrored {
            self.spoil(topic, id.1, "a mirror link writes it, which copies each partition on its own");
        }
        if noted.end_offset < saved.end_offset {
            self.stored.ends.insert(id, Offset(noted.end_offset));
        }
    }
}

impl<E: Env> Backup<E> {
    /// Returns the cut, with the metadata whose topics it has.
    pub(super) async fn take_cut(&self) -> Result<(Cut, Arc<MetadataImage>), Problem> {
        let limit = self.commit_pause_max();
        if limit.is_zero() {
            return Ok((Cut::none("ottla.remote.backup.commit.pause.ms is 0"), self.metadata.image()));
        }

        let mut attempt_count = 0;
        loop {
            attempt_count += 1;
            let id = (self.node.env.random_u64() >> 1).max(1) as i64;
            let noted = self.note_partitions(id, limit).await;
            if noted.is_ok() {
                self.store(&[(BackupKey::Cut, id.to_string())]).await?;
            }

            let image = self.metadata.image();
            let (cut, may_pass) = match noted.and_then(|noted| self.confirm(id, noted, &image)) {
                Ok(confirmed) => confirmed,
                Err(failure) => (Cut::none(failure.reason), failure.may_pass),
            };
            if !may_pass || attempt_count == ATTEMPT_COUNT {
                return Ok((cut, image));
            }
            self.node.env.sleep(ATTEMPT_BACKOFF).await;
        }
    }

    /// Takes the steps, and returns what the brokers have noted.
    async fn note_partitions(&self, cut_id: i64, limit: Duration) -> Result<Vec<CutPartition>, CutFailure> {
        let env = &self.node.env;
        let image = self.metadata.image();
        let brokers = Vec::from_iter(image.cluster.brokers.values().filter(|it| !it.fenced).map(|it| it.id));
        let request =
            |step| CutBackupRequest { cut_id, step: step as i8, pause_ms: limit.as_millis() as i32 };

        // A pause that cannot succeed would only delay the commits.
        if let Some(partition) = internal_partitions(&image).find(|(_, _, leader)| *leader == NodeId::NONE) {
            return Err(CutFailure {
                reason: format!("partition {}: it has no leader", partition.0),
                may_pass: false,
            });
        }
        self.send_step(&brokers, request(CutStep::Prepare), STEP_TIME_MAX).await?;

        let until = env.now() + limit;
        let paused = async {
            let mut noted = Vec::new();
            for step in [CutStep::PauseCommits, CutStep::NoteOffsets, CutStep::NoteEnds] {
                noted.extend(
                    self.send_step(&brokers, request(step), until.saturating_since(env.now())).await?,
                );
            }
            Ok::<_, CutFailure>(noted)
        };
        let noted = paused.await;
        let resumed = self.send_step(&brokers, request(CutStep::ResumeCommits), STEP_TIME_MAX).await;

        let outcome = noted.and_then(|noted| resumed.map(|_| noted));
        outcome.map_err(|failure| CutFailure { may_pass: false, ..failure })
    }

    /// Sends a step to all brokers at once, and waits for all of them.
    async fn send_step(
        &self,
        brokers: &[NodeId],
        request: CutBackupRequest,
        time_max: Duration,
    ) -> Result<Vec<CutPartition>, CutFailure> {
        let request = &request;
        let requests = brokers.iter().map(|broker| async move {
            let response = env::timeout(&self.node.env, time_max, self.send_step_to(*broker, request)).await;
            let late = || CutFailure {
                reason: "it was too slow for the pause of commits".to_owned(),
                may_pass: false,
            };
            let result = response.unwrap_or_else(|| Err(late()));
            result.map_err(|failure| CutFailure {
                reason: format!("broker {broker}: {}", failure.reason),
                ..failure
            })
        });

        let mut partitions = Vec::new();
        for response in futures::future::join_all(requests).await {
            partitions.extend(response?);
        }
        Ok(partitions)
    }

    async fn send_step_to(
        &self,
        broker: NodeId,
        request: &CutBackupRequest,
    ) -> Result<Vec<CutPartition>, CutFailure> {
        let passing = |reason| CutFailure { reason, may_pass: true };
        if broker == self.node.config.node_id {
            return self.take_cut_step(request).await.map_err(passing);
        }

        match self.brokers.request(broker, |_| request.clone()).await {
            Ok(response) if response.error_code == 0 => Ok(response.partitions),
            Ok(response) => Err(passing(response.error_message.unwrap_or_default())),
            Err(ClientError::Unsupported { .. }) => {
                Err(CutFailure { reason: "it runs a release before 0.5.0".to_owned(), may_pass: false })
            }
            Err(error) => Err(passing(error.to_string())),
        }
    }

    /// Keeps the responses of those brokers that `image`, which is from after the pause, still has as leaders. Returns also
    /// whether another attempt may have more partitions.
    fn confirm(
        &self,
        id: i64,
        noted: Vec<CutPartition>,
        image: &MetadataImage,
    ) -> Result<(Cut, bool), CutFailure> {
        const UNNOTED: &str = "it was unavailable, new or changing its leader at the cut";

        let is_current = |noted: &CutPartition| {
            let partition = image.partition(noted.topic_id, PartitionIndex(noted.partition));
            partition.is_some_and(|it| it.leader_epoch.0 == noted.leader_epoch)
        };
        let current = noted.into_iter().filter(is_current).map(|it| ((it.topic_id, it.partition), it));
        let mut cut = Cut { id: Some(id), noted: current.collect(), ..Cut::default() };

        // An unpaused coordinator may have committed anything, and offsets from after the cut would skip records.
        if let Some((name, _, leader)) =
            internal_partitions(image).find(|(_, id, _)| !cut.noted.contains_key(id))
        {
            return Err(CutFailure {
                reason: format!("partition {name}: {UNNOTED}"),
                may_pass: leader != NodeId::NONE,
            });
        }

        let configs = self.node.configs(image);
        let mut may_pass = false;
        let backed_up = image.topics.by_name.keys().filter(|name| configs.is_backed_up(name));
        for topic in backed_up.filter_map(|name| image.topic(name)) {
            for (index, partition) in &topic.partitions {
                if !cut.noted.contains_key(&(topic.id, index.0)) {
                    cut.spoil(&topic.name, index.0, UNNOTED);
                    may_pass |= partition.leader != NodeId::NONE;
                }
            }
        }
        Ok((cut, may_pass))
    }
}

/// The name, id and leader of each partition that coordinates transactions or groups.
fn internal_partitions(image: &MetadataImage) -> impl Iterator<Item = (TopicPartition, PartitionId, NodeId)> {
    let topics = [TRANSACTIONS_TOPIC, OFFSETS_TOPIC].into_iter().filter_map(|name| image.topic(name));
    topics.flat_map(|topic| {
        let partitions = topic.partitions.iter();
        partitions
            .map(|(index, it)| (TopicPartition::new(&*topic.name, *index), (topic.id, index.0), it.leader))
    })
}
