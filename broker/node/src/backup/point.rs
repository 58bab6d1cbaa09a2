//! Writes a recovery point.
//!
//! 1. Read its *predecessor*, the newest complete point. Unchanged and unavailable partitions keep that one's manifests.
//! 2. Write its name to the metadata log, and wait to read it. Then this broker knows every topic and leader of that time.
//! 3. Take its [cut](super::cut).
//! 4. Save the metadata, and add the point to the index. From then on it protects the manifests that are written for it.
//! 5. Save the group offsets. Whatever a group has produced before it committed is then before the partitions' ends.
//! 6. Wait until each leader has uploaded what was committed, and has saved its head as a manifest.
//! 7. Save the topics with those manifests and the cut, and then `complete`, which has the checksums of all parts.
//!
//! At level 1 of the feature a point has no predecessor, no cut and no manifests, and waits for every partition.

use std::collections::BTreeMap;
use std::time::Duration;

use controller::config::broker_settings;
use env::Env;
use image::{BackupKey, MetadataImage};
use model::{Instant, TimestampMs, Uuid};
use remote::{
    PartitionId, PointCut, PointDetails, PointPartition, PointTopic, RecoveryPoint, SavedRecord,
    is_in_future, keys, point_name,
};

use super::cut::Cut;
use super::last_point::is_point_requested;
use super::parts::SectionWriter;
use super::{Backup, Problem};
use crate::coordinators::OFFSETS_TOPIC;

const INTERVAL_MIN: Duration = Duration::from_secs(1);
/// The longest pause after a point that has failed.
const FAILURE_BACKOFF: Duration = Duration::from_secs(15);
/// A point waits for an unavailable partition for one interval, within these limits. An election takes less time.
const PATIENCE_MIN: Duration = Duration::from_secs(15);
const PATIENCE_MAX: Duration = Duration::from_secs(60);
/// How long it waits for one that its predecessor has lacked too.
pub(super) const RENEWED_PATIENCE: Duration = Duration::from_secs(2);

/// A point in progress.
pub(super) struct Draft {
    pub(super) point: RecoveryPoint,
    pub(super) predecessor: Option<Predecessor>,
    /// Whether it has manifests, and so may do without a partition.
    pub(super) is_immutable: bool,
    pub(super) lacks: Lacks,
    pub(super) cut: Cut,
}

pub(super) struct Predecessor {
    pub(super) point: RecoveryPoint,
    pub(super) topics: BTreeMap<Uuid, PointTopic>,
}

/// The partitions that a point has stopped waiting for.
#[derive(Default)]
pub(super) struct Lacks {
    partition_count: u32,
    offsets_partitions: Vec<i32>,
    /// Why it lacks one of them.
    example: String,
}

impl Lacks {
    pub(super) fn add(&mut self, topic: &str, index: i32, cause: &str) {
        if topic == OFFSETS_TOPIC {
            self.offsets_partitions.push(index);
        } else {
            self.partition_count += 1;
        }
        self.example = format!("{topic}-{index}: {cause}");
    }
}

impl Draft {
    /// What the predecessor has of a partition.
    pub(super) fn previous(&self, (topic, index): PartitionId) -> Option<&PointPartition> {
        self.predecessor.as_ref()?.topics.get(&topic)?.partitions.get(index as usize)
    }
}

impl<E: Env> Backup<E> {
    pub(super) fn interval(&self) -> Duration {
        INTERVAL_MIN.max(Duration::from_millis(
            self.remote.context.setting(broker_settings::OTTLA_REMOTE_UPLOAD_INTERVAL_MS),
        ))
    }

    /// How long a point waits for a partition that has become unavailable.
    pub(super) fn patience(&self) -> Duration {
        self.interval().clamp(PATIENCE_MIN, PATIENCE_MAX)
    }

    pub(super) async fn point_loop(&self) {
        loop {
            // With another owner or level, a new point begins at once.
            let generation = self.remote.ownership.owned_generation();
            let is_immutable = self.has_immutable_points();
            let has_changed = || {
                self.remote.ownership.owned_generation() != generation
                    || self.has_immutable_points() != is_immutable
            };

            tokio::select! {
                biased;
                () = self.wait_until(has_changed) => {}
                () = self.write_and_pause(generation) => {}
            }
        }
    }

    async fn write_and_pause(&self, generation: Option<u32>) {
        let started = self.node.env.now();
        let has_passed = |pause| self.node.env.now().saturating_since(started) >= pause;

        match self.write_point(generation, started).await {
            Ok(()) => {
                self.report.lock().clear_problem();
                self.wait_until(|| {
                    let is_requested = is_point_requested(&self.metadata.image());
                    has_passed(if is_requested { INTERVAL_MIN } else { self.interval() })
                })
                .await;
            }
            Err(problem) => {
                self.report(problem);
                self.wait_until(|| has_passed(self.interval().min(FAILURE_BACKOFF))).await;
            }
        }
    }

    async fn write_point(&self, generation: Option<u32>, started: Instant) -> Result<(), Problem> {
        // A clock that was ahead then would keep the points of an earlier owner until its time.
        let now = self.remote.context.timestamp();
        let has_begun =
            self.value(BackupKey::Since).is_some_and(|since| !is_in_future(TimestampMs(since), now));
        if !self.remote.ownership.is_drill() && !has_begun {
            self.store(&[(BackupKey::Since, now.0.to_string())]).await?;
        }
        let generation = generation.ok_or_else(|| self.remote.ownership.not_owned())?;

        let mut draft = self.begin(generation).await?;
        let mut image = self.metadata.image();
        if draft.is_immutable {
            (draft.cut, image) = self.take_cut().await?;
        }
        // The point would have no topics.
        if !self.node.configs(&image).has_backup() {
            return Err(Problem::waiting("the backup was turned off"));
        }

        self.save_metadata(&mut draft.point, &image).await?;
        if draft.is_immutable {
            // The index comes second, so that a point which it has is unfinished for as long as its first object exists.
            let name = [draft.point.name.clone()];
            self.attempt(|| self.remote.collector.update_index(&name, &[])).await?;
        }
        self.save_offsets(&mut draft, &image).await?;
        let topics = self.await_uploads(&mut draft, &image).await;
        mistakes::inject!(OffsetsAreSavedLast => self.save_offsets(&mut draft, &image).await?);
        self.save_topics(&mut draft.point, topics).await?;

        self.complete(&mut draft, &image).await?;
        tracing::debug!(point = draft.point.name, duration = ?self.node.env.now().saturating_since(started), "wrote a recovery point");
        self.announce(draft).await
    }

    /// Steps 1 and 2.
    async fn begin(&self, generation: u32) -> Result<Draft, Problem> {
        let is_immutable = self.has_immutable_points();
        let mut names = self.attempt(|| self.remote.store.point_names()).await?;
        let predecessor = if is_immutable { self.read_predecessor(&names, generation).await? } else { None };

        let time = self.node.env.wall_clock();
        let newest = names.pop().max(self.value(BackupKey::StartedPoint));
        let name = point_name(time, newest.as_deref(), self.node.env.random_u64());
        // Otherwise a broker that starts with a wrong clock would find only this point's time.
        self.store_clock().await?;
        self.store(&[(BackupKey::StartedPoint, name.clone())]).await?;

        let point = RecoveryPoint::new(name, time, generation, self.node.cluster_id().to_owned());
        Ok(Draft {
            point,
            predecessor,
            is_immutable,
            lacks: Lacks::default(),
            cut: Cut::none(PointCut::UNRECORDED),
        })
    }

    /// Without a predecessor, every partition writes a manifest and its head. That also shows whether the head still exists.
    async fn read_predecessor(
        &self,
        names: &[String],
        generation: u32,
    ) -> Result<Option<Predecessor>, Problem> {
        let reading = async {
            // The points of an earlier owner may have another history.
            let Some(point) =
                self.reader().newest_complete(names).await?.filter(|it| it.generation == generation)
            else {
                return Ok(None);
            };

            let topics =
                self.reader().topics(&point).await?.into_iter().map(|topic| (topic.id, topic)).collect();
            Ok::<_, crate::remote::RemoteError>(Some(Predecessor { point, topics }))
        };

        match reading.await {
            Err(error) if error.is_corruption() => {
                tracing::warn!(%error, "failed to read the newest recovery point; writing the next one without it");
                Ok(None)
            }
            read => Ok(read?),
        }
    }

    async fn save_metadata(&self, point: &mut RecoveryPoint, image: &MetadataImage) -> Result<(), Problem> {
        let records = Vec::from_iter(controller::saved_records(&self.node.configs(image)));
        assert!(!records.is_empty(), "a point without metadata would have no folder");

        let mut section = SectionWriter::new(self, point);
        for (record, version) in records {
            let bytes = record
                .encode(version)
                .map_err(|error| Problem::waiting(format!("failed to encode metadata: {error}")))?;
            section.add(SavedRecord(bytes)).await?;
        }
        Ok(section.finish().await?)
    }

    async fn save_topics(&self, point: &mut RecoveryPoint, topics: Vec<PointTopic>) -> Result<(), Problem> {
        point.topic_count = topics.len() as u32;
        point.partition_count = topics.iter().map(|topic| topic.partitions.len() as u32).sum();

        let mut section = SectionWriter::new(self, point);
        for topic in topics {
            section.add(topic).await?;
        }
        Ok(section.finish().await?)
    }

    /// Writes `complete`, if the point's manifests have been protected all the time.
    async fn complete(&self, draft: &mut Draft, image: &MetadataImage) -> Result<(), Problem> {
        if draft.is_immutable {
            let RecoveryPoint { name, generation, .. } = &draft.point;
            let key = keys::point_cut(name);
            let cut = draft.cut.stored.encode(name);
            self.attempt(|| self.remote.collector.write_for_point(*generation, &key, cut.clone())).await?;

            draft.point.details = Some(PointDetails {
                finished: self.node.env.wall_clock(),
                lacking_partition_count: draft.lacks.partition_count,
                lacking_offsets_partitions: draft.lacks.offsets_partitions.clone(),
                excluded_topics: self.node.configs(image).backup_exclusions(),
                delete_delay_ms: self.remote.context.delete_delay().as_millis() as u64,
            });
        }
        let point = &draft.point;
        let _catalog = self.catalog.lock().await;

        // Another coordinator may have given this point up, or the bucket may have been emptied.
        self.reader().part::<SavedRecord>(point, 0).await?;
        if let Some(Predecessor { point: predecessor, .. }) = &draft.predecessor
            && self.attempt(|| self.remote.store.read_point(&predecessor.name)).await?.is_none()
        {
            return Err(Problem::waiting(format!(
                "the previous recovery point {} has disappeared",
                predecessor.name
            )));
        }

        let key = keys::point_complete(&point.name);
        self.attempt(|| async {
            if self.remote.collector.current_started_point().as_ref() != Some(&point.name) {
                return Err(Problem::waiting(
                    "another broker has begun a point, or the metadata is not current",
                ));
            }
            Ok(self.remote.collector.write_for_point(point.generation, &key, point.encode()).await?)
        })
        .await
    }

    /// Stores the new point in the metadata, from which every broker reports it.
    async fn announce(&self, Draft { point, lacks, cut, .. }: Draft) -> Result<(), Problem> {
        let lacking_count = point.details.as_ref().map_or(0, PointDetails::lacking_count);
        let was_lacking = self.value::<String>(BackupKey::LackingCount).is_some();
        if lacking_count > 0 && !was_lacking {
            tracing::warn!(
                point = point.name,
                partition_count = lacking_count,
                example = lacks.example,
                "recovery points lack the newest records of unavailable partitions, until those are back"
            );
        }

        let inconsistency = cut.stored.inconsistency.unwrap_or_default();
        let mut values = vec![
            (BackupKey::Consistency, format!("{} {inconsistency}", point.name)),
            (BackupKey::Point, point.name),
            (BackupKey::PointTime, point.time.0.to_string()),
        ];
        if lacking_count > 0 {
            values.push((BackupKey::LackingCount, format!("{lacking_count} {}", lacks.example)));
        } else if was_lacking {
            tracing::info!("recovery points have all partitions again");
            values.push((BackupKey::LackingCount, String::new()));
        }
        self.store(&values).await
    }
}
