//! Chooses the recovery point of a restore, and checks that the bucket has all that it needs.

use env::Env;
use futures::{StreamExt, TryStreamExt};
use image::BackupKey;
use model::LeaderEpoch;
use remote::{
    GroupOffset, PointChoice, PointEnd, PointItem, PointTopic, RecoveryPoint, SavedRecord, Section, keys,
};

use super::partitions::Tracked;
use super::{Backup, Problem};
use crate::config::RestoreConfig;
use crate::remote::RemoteErrorKind;

const NOT_FOUND: &str = "RecoveryPointNotFound";
const CONCURRENT_PARTITIONS: usize = 32;
/// How far a restored leader epoch is ahead, since the original cluster and its clients may still be running.
const EPOCH_JUMP: i32 = 1 << 16;

/// What is restored.
pub(super) struct Source {
    pub(super) point: RecoveryPoint,
    /// The selected topics by name, with the offset that each partition must reach, and its first leader epoch.
    pub(super) topics: Vec<PointTopic>,
    /// What each of their partitions downloads, in the same order.
    pub(super) download_bytes: Vec<u64>,
    /// The highest of the owner, the point and the heads.
    pub(super) generation: u32,
    /// How many partitions lack records of the point.
    pub(super) truncated_count: usize,
}

impl Source {
    pub(super) fn topic(&self, name: &str) -> Option<&PointTopic> {
        self.topics.binary_search_by(|it| it.name.as_str().cmp(name)).ok().map(|index| &self.topics[index])
    }
}

impl<E: Env> Backup<E> {
    pub(super) async fn part<T: PointItem>(
        &self,
        point: &RecoveryPoint,
        index: usize,
    ) -> Result<Vec<T>, Problem> {
        self.attempt(|| self.remote.read_part(point, index)).await
    }

    /// A corrupt point is an error, and never silently replaced by an older one.
    async fn choose(&self, choice: &PointChoice) -> Result<RecoveryPoint, Problem> {
        let mut names = self.attempt(|| self.remote.point_names()).await?;
        names.retain(|name| choice.allows(name));
        while let Some(name) = names.pop() {
            if let Some(point) = self.attempt(|| self.remote.read_point(&name)).await? {
                return Ok(point);
            }
        }
        let url = self.remote.status().url;
        Err(Problem::new(
            NOT_FOUND,
            format!("{url} has no {choice}; check the URL, and the points with `ottla backups list`"),
        ))
    }

    /// Until the point is pinned in the metadata, it also checks that every object exists.
    pub(super) async fn read_source(&self, config: &RestoreConfig) -> Result<Source, Problem> {
        let image = self.metadata.image();
        let pinned = image.backup_value(BackupKey::RestorePoint).map(PointChoice::Named);
        let point = self.choose(pinned.as_ref().unwrap_or(&config.point)).await?;
        let mut topics: Vec<PointTopic> = Vec::new();
        for index in 0..point.part_count(Section::Topics) {
            topics.extend(self.part(&point, index).await?);
        }
        let may_create = image.restore_phase() < Some(image::RestorePhase::Records);
        if let Some(name) =
            config.topics.iter().find(|name| may_create && topics.iter().all(|it| it.name != **name))
        {
            let detail = format!(
                "recovery point {} has no topic {name:?}; correct the name, or choose a point before its deletion",
                point.name
            );
            return Err(Problem::new(NOT_FOUND, detail));
        }
        if let Some(name) = config.topics.intersection(&config.excluded_topics).find(|_| pinned.is_none()) {
            return Err(Problem::new(
                NOT_FOUND,
                format!("topic {name:?} is both selected and excluded; remove it from one list"),
            ));
        }
        let unknown = config.excluded_topics.iter().filter(|name| topics.iter().all(|it| it.name != **name));
        let unknown: Vec<&String> = unknown.filter(|_| pinned.is_none()).collect();
        topics.retain(|topic| {
            may_create && config.selects(&topic.name) || image.topic_by_id(topic.id).is_some()
        });
        topics.sort_by(|a, b| a.name.cmp(&b.name));
        if pinned.is_none() {
            for index in 0..point.part_count(Section::Metadata) {
                self.part::<SavedRecord>(&point, index).await?;
            }
            for index in 0..point.part_count(Section::Offsets) {
                self.part::<GroupOffset>(&point, index).await?;
            }
        }
        let mut generation = self.attempt(|| self.remote.stored_generation()).await?.max(point.generation);
        let reads = futures::stream::iter(Tracked::all(&topics))
            .map(|it| self.read_head(&point, &topics[it.topic], it.index, pinned.is_none()));
        let heads: Vec<_> = reads.buffered(CONCURRENT_PARTITIONS).try_collect().await?;
        let mut truncated_count = 0;
        for (end, (start, _, written)) in topics.iter_mut().flat_map(|topic| &mut topic.ends).zip(&heads) {
            truncated_count += usize::from(start.offset < end.offset);
            (*end, generation) = (*start, generation.max(*written));
        }
        if !unknown.is_empty() {
            tracing::warn!(topics = ?unknown, "the recovery point lacks some excluded topics; check their names");
        }
        Ok(Source {
            point,
            topics,
            download_bytes: heads.iter().map(|(_, bytes, _)| *bytes).collect(),
            generation,
            truncated_count,
        })
    }

    /// A partition's offset and epoch for [`Source::topics`], the size of its download, and its head's generation.
    async fn read_head(
        &self,
        point: &RecoveryPoint,
        topic: &PointTopic,
        index: usize,
        verifies: bool,
    ) -> Result<(PointEnd, u64, u32), Problem> {
        let (folder, end) = (keys::partition(topic.id, index as i32), topic.ends[index]);
        let reading = self.attempt(|| async {
            let (head, offset) = self.remote.head_at_point(&folder, point.generation, end, !verifies).await?;
            if let Some(head) = head.as_ref().filter(|_| verifies) {
                self.remote.require_objects(&folder, head).await?;
            }
            Ok::<_, Problem>((head, offset))
        });
        let (head, offset) = reading.await.map_err(|mut problem| {
            if verifies && problem.reason == RemoteErrorKind::Missing.name() {
                problem.detail +=
                    "; or leave the topic out with spec.restore.excludeTopics, --exclude-topic or ottla.restore.exclude.topics";
            }
            problem.of_partition(&topic.name, index)
        })?;
        if offset < end.offset {
            tracing::warn!(
                partition = format_args!("{}-{index}", topic.name),
                from = end.offset.0,
                to = offset.0,
                "the original cluster truncated a partition after the recovery point; restoring it as it was afterwards"
            );
        }
        let writer = head.as_ref().map(|head| head.writer);
        let epoch =
            LeaderEpoch(writer.map_or(end.epoch, |it| it.epoch.max(end.epoch)).0.saturating_add(EPOCH_JUMP));
        let size_bytes = head.filter(|_| !topic.is_tiered).map_or(0, |head| head.size_bytes());
        Ok((PointEnd { offset, epoch }, size_bytes, writer.map_or(0, |it| it.generation)))
    }
}
