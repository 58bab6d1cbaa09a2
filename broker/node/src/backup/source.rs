//! Chooses the recovery point of a restore, and finds out what the bucket has of each partition.
//!
//! Damage to the point's own objects stops the restore. Damage to later objects only ends their partition before them.

use env::Env;
use futures::{StreamExt, TryStreamExt};
use image::{BackupKey, MetadataImage, RestorePhase};
use model::{LeaderEpoch, Offset};
use remote::{Entry, Head, PointChoice, PointContent, PointTopic, RecoveryPoint, keys};

use super::{Backup, Problem};
use crate::config::RestoreConfig;
use crate::remote::{Damage, Reading, RemoteError, RemoteErrorKind, RestoreEnd};

const NOT_FOUND: &str = "RecoveryPointNotFound";
const CONCURRENT_PARTITIONS: usize = 32;
/// How far a restored leader epoch is ahead, since the original cluster and its clients may still be running.
const EPOCH_JUMP: i32 = 1 << 16;

/// What is restored.
pub(super) struct Source {
    pub(super) point: RecoveryPoint,
    /// The selected topics, by name.
    pub(super) topics: Vec<SourceTopic>,
    /// The highest of the owner, the point and the heads.
    pub(super) generation: u32,
}

pub(super) struct SourceTopic {
    pub(super) saved: PointTopic,
    pub(super) partitions: Vec<SourcePartition>,
}

pub(super) struct SourcePartition {
    /// The offset that it must reach. It is before the point's only if a point of level 1 was truncated later.
    pub(super) end: Offset,
    /// No group may be restored beyond this offset.
    pub(super) group_offset_max: Offset,
    /// Its first leader epoch.
    pub(super) epoch: LeaderEpoch,
    pub(super) size_bytes: u64,
    /// Its first object, if that has records of the point.
    pub(super) oldest: Option<Entry>,
    /// Where a damaged later object ends it.
    pub(super) limit: Option<Offset>,
    /// Why it lacks records that were uploaded after the point.
    pub(super) later_lack: Option<String>,
    /// That of its live head.
    generation: u32,
}

/// Whether a restore has stored its point yet.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// It has not, so every object is checked. The restore is to end here.
    Verifying(RestoreEnd),
    /// It has, and may have taken the bucket over.
    Begun,
}

impl Source {
    pub(super) fn topic(&self, name: &str) -> Option<&SourceTopic> {
        let position = self.topics.binary_search_by(|topic| topic.saved.name.as_str().cmp(name)).ok()?;
        Some(&self.topics[position])
    }

    /// Each partition, with its topic and index.
    pub(super) fn partitions(&self) -> Vec<(&PointTopic, i32, &SourcePartition)> {
        let mut all = Vec::new();
        for topic in &self.topics {
            all.extend(
                (0..).zip(&topic.partitions).map(|(index, partition)| (&topic.saved, index, partition)),
            );
        }
        all
    }
}

impl<E: Env> Backup<E> {
    /// A corrupt point is an error, and never silently replaced by an older one.
    pub(super) async fn choose(&self, choice: &PointChoice) -> Result<RecoveryPoint, Problem> {
        let choice = match choice {
            PointChoice::Pinned(_) => self.attempt(|| self.remote.read_pins()).await?.0.resolve(choice),
            _ => choice.clone(),
        };

        let names = self.attempt(|| self.remote.point_names()).await?;
        self.newest_complete(&names, &choice).await?.ok_or_else(|| self.point_not_found(&choice))
    }

    pub(super) fn point_not_found(&self, choice: &PointChoice) -> Problem {
        let url = self.remote.status().url;
        Problem::new(
            NOT_FOUND,
            format!("{url} has no {choice}; check the URL, and the points with `ottla backups list`"),
        )
    }

    pub(super) async fn read_source(&self, config: &RestoreConfig) -> Result<Source, Problem> {
        let image = self.metadata.image();
        let stored_choice = image.backup_value(BackupKey::RestorePoint).map(PointChoice::Named);
        let stage = match stored_choice {
            Some(_) => Stage::Begun,
            None if config.is_exact => Stage::Verifying(RestoreEnd::AtPoint),
            None => Stage::Verifying(RestoreEnd::UNLIMITED),
        };

        let point = self.choose(stored_choice.as_ref().unwrap_or(&config.point)).await?;
        let all_topics = self.topics_in(&point).await?;
        if stage != Stage::Begun {
            check_settings(config, &point, &all_topics)?;
            tracing::info!(
                point = point.name,
                "checking the objects of a recovery point, and those uploaded later"
            );
            self.check_other_parts(&point).await?;
        }

        let selected = select_topics(config, &point, all_topics, &image)?;
        let partitions = self.read_partitions(&point, &selected, stage).await?;

        let owner_generation = self.attempt(|| self.remote.stored_generation()).await?;
        let generation =
            partitions.iter().map(|it| it.generation).fold(owner_generation.max(point.generation), u32::max);

        let mut partitions = partitions.into_iter();
        let topics = selected.into_iter().map(|saved| SourceTopic {
            partitions: partitions.by_ref().take(saved.partitions.len()).collect(),
            saved,
        });
        Ok(Source { point, topics: topics.collect(), generation })
    }

    /// Those of all topics, in order.
    async fn read_partitions(
        &self,
        point: &RecoveryPoint,
        topics: &[PointTopic],
        stage: Stage,
    ) -> Result<Vec<SourcePartition>, Problem> {
        let mut positions = Vec::new();
        for (position, topic) in topics.iter().enumerate() {
            positions.extend((0..topic.partitions.len() as i32).map(|index| (position, index)));
        }

        let reads = futures::stream::iter(positions).map(|(position, index)| async move {
            let topic = &topics[position];
            let read = self.attempt(|| self.read_partition(point, topic, index, stage)).await;

            read.map_err(|mut error| {
                if stage != Stage::Begun && error.kind == RemoteErrorKind::Missing {
                    error.message +=
                        "; or leave the topic out with spec.restore.excludeTopics, --exclude-topic or ottla.restore.exclude.topics";
                }
                Problem::from(error).for_partition(&topic.name, index)
            })
        });
        reads.buffered(CONCURRENT_PARTITIONS).try_collect().await
    }

    async fn read_partition(
        &self,
        point: &RecoveryPoint,
        topic: &PointTopic,
        index: i32,
        stage: Stage,
    ) -> Result<SourcePartition, RemoteError> {
        let folder = keys::partition(topic.id, index);
        let saved = &topic.partitions[index as usize];

        let mut later_lack = None;
        let live = match self.attempt(|| self.remote.live_head(&folder)).await {
            Err(error) if error.kind == RemoteErrorKind::Missing && saved.saved().is_some() => {
                later_lack = Some(format!("the object {} is corrupt", keys::head(&folder)));
                None
            }
            Ok(None) if saved.manifest().is_some() => {
                later_lack =
                    Some(format!("the object {} is missing, or the topic was deleted", keys::head(&folder)));
                None
            }
            read => read?,
        };
        let live = live.as_ref();

        let end = match saved.content {
            PointContent::LowerBound => lower_bound_end(point, topic, index, live, stage)?,
            _ => saved.end,
        };

        let mut limit = None;
        let mut restore_end = match stage {
            Stage::Verifying(restore_end) => restore_end,
            Stage::Begun => RestoreEnd::from_metadata(&self.metadata.image(), (topic.id, index)),
        };
        if stage != Stage::Begun
            && let Some(damage) = self.later_damage(topic, index, live, end, restore_end).await?
        {
            restore_end = RestoreEnd::UpTo(damage.start);
            limit = Some(damage.start);
            later_lack = Some(damage.error.message);
        }

        let head = self.remote.restored_head(topic, index, live, restore_end).await?;
        if restore_end == RestoreEnd::AtPoint {
            later_lack = None;
        } else if live.map(Head::end) > head.as_ref().map(Head::end) {
            later_lack.get_or_insert_with(|| {
                "retention, compaction or a truncation has changed the log since".to_owned()
            });
        }

        let oldest = match &head {
            Some(head) => self.remote.oldest_object(&folder, head).await?,
            None => None,
        };
        // The groups of a lacking partition may be far beyond its saved end, which may be before its restored start.
        let group_offset_max = match &head {
            Some(head) if saved.is_lacking() => head.end(),
            _ => end,
        };
        let last_epoch = live.map_or(saved.epoch, |live| live.writer.epoch.max(saved.epoch));
        Ok(SourcePartition {
            end,
            group_offset_max,
            epoch: LeaderEpoch(last_epoch.0.saturating_add(EPOCH_JUMP)),
            size_bytes: head.map_or(0, |head| head.size_bytes()),
            oldest: oldest.filter(|oldest| oldest.start < end || saved.is_lacking()),
            limit,
            later_lack,
            generation: live.map_or(0, |live| live.writer.generation),
        })
    }

    /// Checks the objects of a partition's restore. Returns the first damage if the restore can end before it and still has
    /// the point's records up to `end`. Any other damage is an error.
    async fn later_damage(
        &self,
        topic: &PointTopic,
        index: i32,
        live: Option<&Head>,
        end: Offset,
        restore_end: RestoreEnd,
    ) -> Result<Option<Damage>, RemoteError> {
        let folder = keys::partition(topic.id, index);
        let Some(head) = self.remote.restored_head(topic, index, live, restore_end).await? else {
            return Ok(None);
        };

        // What the restore reads of later objects is read here first, while they can still be left out.
        let last_offset = [head.end().plus(-1)];
        let reading = if topic.is_tiered && head.end() > end {
            Reading::Samples(&last_offset)
        } else {
            Reading::After(end)
        };
        let Some(damage) = self.remote.find_damage(&folder, &head, reading).await? else { return Ok(None) };

        let shorter = self.remote.restored_head(topic, index, live, RestoreEnd::UpTo(damage.start)).await?;
        let Some(shorter) = shorter.filter(|shorter| (end..head.end()).contains(&shorter.end())) else {
            return Err(damage.error);
        };
        // Without a manifest, a compacted copy has the point's values only as a whole.
        let is_lower_bound = topic.partitions[index as usize].content == PointContent::LowerBound;
        if is_lower_bound && shorter.objects.iter().any(|object| object.last_crc == 0) {
            return Err(damage.error);
        }
        if let Some(own_damage) = self.remote.find_damage(&folder, &shorter, Reading::NOTHING).await? {
            return Err(own_damage.error);
        }

        // A running original may have replaced the object since its head was read.
        if let Some(live) = live
            && self.remote.has_replaced(&folder, live, damage.offset).await?
        {
            return Err(RemoteError::retry("the original cluster has replaced an object"));
        }
        Ok(Some(damage))
    }
}

/// Up to where the live head has the records of a point of level 1.
fn lower_bound_end(
    point: &RecoveryPoint,
    topic: &PointTopic,
    index: i32,
    live: Option<&Head>,
    stage: Stage,
) -> Result<Offset, RemoteError> {
    let key = keys::head(&keys::partition(topic.id, index));

    // This restore's own takeover is no reason to refuse.
    let generation = match live {
        Some(live) if stage == Stage::Begun => live.writer.generation.max(point.generation),
        _ => point.generation,
    };
    topic.partitions[index as usize].within(generation, live).map_err(|reason| match live {
        Some(_) => RemoteError::corrupt(&key, reason),
        None => RemoteError::missing(&key),
    })
}

fn check_settings(
    config: &RestoreConfig,
    point: &RecoveryPoint,
    topics: &[PointTopic],
) -> Result<(), Problem> {
    if config.is_exact && !point.is_immutable() {
        let detail = format!(
            "recovery point {} was written before level 2 of {}, so a restore cannot end exactly there; choose a newer \
             point, or remove spec.restore.exact (ottla.restore.exact)",
            point.name,
            controller::REMOTE_FEATURE
        );
        return Err(Problem::new(NOT_FOUND, detail));
    }
    if let Some(name) = config.topics.intersection(&config.excluded_topics).next() {
        let detail = format!("topic {name:?} is both selected and excluded; remove it from one list");
        return Err(Problem::new(NOT_FOUND, detail));
    }

    let unknown = Vec::from_iter(
        config.excluded_topics.iter().filter(|name| topics.iter().all(|it| it.name != **name)),
    );
    if !unknown.is_empty() {
        tracing::warn!(topics = ?unknown, "the recovery point lacks some excluded topics; check their names");
    }
    Ok(())
}

/// The topics that the restore has created, and until the phase `Records` those that it selects.
fn select_topics(
    config: &RestoreConfig,
    point: &RecoveryPoint,
    mut topics: Vec<PointTopic>,
    image: &MetadataImage,
) -> Result<Vec<PointTopic>, Problem> {
    let may_create = image.restore_phase() < Some(RestorePhase::Records);
    if may_create
        && let Some(name) = config.topics.iter().find(|name| topics.iter().all(|it| it.name != **name))
    {
        let detail = format!(
            "recovery point {} has no topic {name:?}; correct the name, or choose a point before it was deleted or excluded",
            point.name
        );
        return Err(Problem::new(NOT_FOUND, detail));
    }

    topics.retain(|topic| image.topic_by_id(topic.id).is_some() || may_create && config.selects(&topic.name));
    Ok(topics)
}
