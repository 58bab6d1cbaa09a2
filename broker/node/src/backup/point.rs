//! Writes a recovery point: the metadata and group offsets of one moment, once all records before it are uploaded.

use std::time::Duration;

use env::Env;
use image::{BackupKey, MetadataImage};
use model::{LeaderEpoch, Offset};
use remote::{GroupOffset, PointEnd, PointItem, PointTopic, RecoveryPoint, SavedRecord, keys, point_name};
use wire::CopyGroupOffsetsRequest;

use super::partitions::Tracked;
use super::{Backup, Problem, RETRY_BACKOFF, ROLE_INTERVAL};
use crate::coordinators::OFFSETS_TOPIC;

const INTERVAL_MIN: Duration = Duration::from_secs(1);
/// The longest pause after a point that failed.
const FAILURE_BACKOFF: Duration = Duration::from_secs(15);
const POLL_INTERVAL_MAX: Duration = Duration::from_secs(1);
/// A part ends at this size, so that a restore can write it as one batch.
const PART_BYTES: usize = 256 << 10;

/// The items for the next part of a section, and their size.
struct Part<T>(Vec<T>, usize);

impl<E: Env> Backup<E> {
    pub(super) fn interval(&self) -> Duration {
        INTERVAL_MIN.max(Duration::from_millis(self.remote.setting("ottla.remote.upload.interval.ms")))
    }

    pub(super) async fn write_points(&self) {
        let env = &self.node.env;
        loop {
            let (started, generation) = (env.now(), self.remote.owned_generation());
            let is_owned = || self.remote.owned_generation() == generation;
            let lost = async {
                while is_owned() {
                    env.sleep(ROLE_INTERVAL).await;
                }
            };
            let written = tokio::select! {
                biased;
                () = lost => continue,
                written = self.write_point(generation) => written,
            };
            let pause_max = if written.is_ok() { Duration::MAX } else { FAILURE_BACKOFF };
            match written {
                Ok(()) => *self.report.lock() = Default::default(),
                Err(problem) => self.report(problem),
            }
            while is_owned() && env.now().saturating_since(started) < self.interval().min(pause_max) {
                env.sleep(ROLE_INTERVAL).await;
            }
        }
    }

    async fn write_point(&self, generation: Option<u32>) -> Result<(), Problem> {
        let (env, phase) = (&self.node.env, self.metadata.image().restore_phase());
        if !self.remote.is_drill() && self.metadata.image().backup_value::<i64>(BackupKey::Since).is_none() {
            self.store(phase, &[(BackupKey::Since, env.wall_clock().0.to_string())]).await?;
        }
        let Some(generation) = generation else {
            return Err(self
                .remote
                .status()
                .problem
                .map_or(Problem::waiting("the bucket is not checked yet"), Into::into));
        };
        let newest = self.attempt(|| self.remote.point_names()).await?.pop();
        let time = env.wall_clock();
        let name = point_name(time, newest.as_deref(), env.random_u64());
        // Afterwards this broker knows every topic and leader of that time.
        self.store(phase, &[(BackupKey::StartedPoint, name.clone())]).await?;
        let (image, mut point) = (
            self.metadata.image(),
            RecoveryPoint::new(name, time, generation, self.node.cluster_id().to_owned()),
        );
        self.save_metadata(&mut point, &image).await?;
        // Whatever a group has produced before it committed is then before the ends of the partitions.
        let saves_offsets_first = true;
        mistakes::inject!(OffsetsAreSavedLast => let saves_offsets_first = false);
        if saves_offsets_first {
            self.save_offsets(&mut point, &image).await?;
        }
        let topics = self.await_uploads(&image).await;
        mistakes::inject!(OffsetsAreSavedLast => self.save_offsets(&mut point, &image).await?);
        point.topic_count = topics.len() as u32;
        point.partition_count = topics.iter().map(|it| it.ends.len() as u32).sum();
        let mut part = Part(Vec::new(), 0);
        for topic in topics {
            self.add(&mut point, &mut part, topic).await?;
        }
        self.save(&mut point, &mut part).await?;
        let key = keys::point_complete(&point.name);
        self.attempt(|| self.remote.write_for_point(generation, &key, point.encode())).await?;
        tracing::debug!(point = point.name, "wrote a recovery point");
        self.store(phase, &[(BackupKey::Point, point.name), (BackupKey::PointTime, time.0.to_string())]).await
    }

    async fn add<T: PointItem>(
        &self,
        point: &mut RecoveryPoint,
        part: &mut Part<T>,
        item: T,
    ) -> Result<(), Problem> {
        part.1 += item.size_bytes();
        part.0.push(item);
        if part.1 < PART_BYTES { Ok(()) } else { self.save(point, part).await }
    }

    async fn save<T: PointItem>(&self, point: &mut RecoveryPoint, part: &mut Part<T>) -> Result<(), Problem> {
        if std::mem::take(&mut part.1) == 0 {
            return Ok(());
        }
        let (key, bytes) = point.add_part(&std::mem::take(&mut part.0));
        self.attempt(|| self.remote.write_for_point(point.generation, &key, bytes.clone())).await
    }

    async fn save_metadata(&self, point: &mut RecoveryPoint, image: &MetadataImage) -> Result<(), Problem> {
        let mut part = Part(Vec::new(), 0);
        for (record, version) in Vec::from_iter(controller::saved_records(&self.node.configs(image))) {
            let bytes = record
                .encode(version)
                .map_err(|error| Problem::waiting(format!("failed to encode metadata: {error}")))?;
            self.add(point, &mut part, SavedRecord(bytes)).await?;
        }
        self.save(point, &mut part).await
    }

    async fn save_offsets(&self, point: &mut RecoveryPoint, image: &MetadataImage) -> Result<(), Problem> {
        let mut part = Part(Vec::new(), 0);
        for partition in 0..image.topic(OFFSETS_TOPIC).map_or(0, |topic| topic.partitions.len() as i32) {
            let mut request = CopyGroupOffsetsRequest { partition, ..Default::default() };
            loop {
                let page = self.copy_offsets(request.clone()).await;
                let Some(GroupOffset { group, topic, partition, .. }) = page.last().cloned() else { break };
                let continues = page[0].group == request.after_group && !request.after_topic.is_empty();
                point.group_count +=
                    page.chunk_by(|a, b| a.group == b.group).count() as u32 - u32::from(continues);
                (request.after_group, request.after_topic, request.after_partition) =
                    (group, topic, partition);
                for offset in page {
                    self.add(point, &mut part, offset).await?;
                }
            }
        }
        self.save(point, &mut part).await
    }

    /// The topics of `image` by name, without those that were deleted before their upload.
    async fn await_uploads(&self, image: &MetadataImage) -> Vec<PointTopic> {
        let mut topics = self.topics_of(image);
        let (mut tracked, mut pause) = (Tracked::all(&topics), RETRY_BACKOFF);
        while let Some(problem) = self.poll(&self.metadata.image(), &topics, &mut tracked, false).await {
            self.report(problem);
            self.node.env.sleep(pause).await;
            pause = POLL_INTERVAL_MAX.min(pause + RETRY_BACKOFF);
        }
        for it in tracked.iter().filter(|it| it.is_done) {
            topics[it.topic].ends[it.index] = PointEnd { offset: it.end, epoch: it.epoch };
        }
        topics.retain(|topic| topic.ends.iter().all(|end| end.offset != Offset::UNKNOWN));
        topics
    }

    fn topics_of(&self, image: &MetadataImage) -> Vec<PointTopic> {
        let names = image.topics.by_name.keys().filter(|name| !model::is_internal_topic(name));
        let topics = names.filter_map(|name| {
            let topic = image.topic(name)?;
            let factor =
                topic.partitions.values().map(|it| it.replicas.len() - it.removing_replicas.len()).max()?;
            Some(PointTopic {
                name: name.to_string(),
                id: topic.id,
                replication_factor: factor.max(1) as i16,
                is_tiered: self.node.configs(image).is_tiered(name),
                ends: vec![
                    PointEnd { offset: Offset::UNKNOWN, epoch: LeaderEpoch::NONE };
                    topic.partitions.len()
                ],
            })
        });
        topics.collect()
    }
}
