//! The recovery points from which a restore takes its records.

use std::collections::BTreeMap;

use image::DeletedTopic;
use model::{LeaderEpoch, Offset, TimestampMs, Uuid};
use remote::{
    PointChoice, PointContent, PointCut, PointPartition, PointTopic, RecoveryPoint, RemoteError, SavedLog,
    keys,
};

use crate::{Problem, Reader, RestoreEnd, reasons};

/// Which state of the backup a user asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Moment {
    /// That of a point.
    Point(PointChoice),
    /// That of a time between two points.
    Time(TimestampMs),
}

/// The points of a restore.
pub struct Timeline {
    /// The restore has all its records, and its configs and group offsets.
    pub base: SavedPoint,
    /// Where an exact restore of the base ends, and whether that is consistent.
    pub cut: PointCut,
    /// The time at which the restore ends. The base is then the newest point that had ended before it.
    pub until: Option<TimestampMs>,
    /// With that time: the points after the base, up to the first one that was begun after it.
    pub later: Vec<SavedPoint>,
    /// A deleted topic whose restore goes beyond the points. It may have partitions that none of them has.
    pub deleted: Option<DeletedTopic>,
    /// The wall clock when the points were read.
    read_at: TimestampMs,
}

/// A point with those of its topics that may be restored.
pub struct SavedPoint {
    /// Its description.
    pub point: RecoveryPoint,
    /// By id.
    pub topics: BTreeMap<Uuid, PointTopic>,
}

/// Which topics a timeline keeps in memory.
type TopicFilter<'a> = &'a (dyn Fn(&PointTopic) -> bool + Sync);

impl Timeline {
    /// Finds the points for a moment.
    pub async fn choose(
        reader: Reader<'_>,
        moment: &Moment,
        keeps: TopicFilter<'_>,
    ) -> Result<Self, Problem> {
        match moment {
            Moment::Point(choice) => {
                Ok(Self::read(reader, &[reader.choose(choice).await?.name], None, keeps).await?)
            }
            Moment::Time(_) => Self::choose_among(reader, &reader.point_names().await?, moment, keeps).await,
        }
    }

    /// Finds the points for a moment that is given by a time, among those with the names of the `candidates`.
    pub(crate) async fn choose_among(
        reader: Reader<'_>,
        candidates: &[String],
        moment: &Moment,
        keeps: TopicFilter<'_>,
    ) -> Result<Self, Problem> {
        let (names, until) = match moment {
            Moment::Point(choice) => (vec![reader.choose_among(candidates, choice).await?.name], None),
            Moment::Time(time) => (reader.points_around(candidates, *time).await?, Some(*time)),
        };

        let timeline = Self::read(reader, &names, until, keeps).await?;
        if until.is_some() {
            timeline.require_immutable(
                "a restore cannot end at a time near it; choose a later time, or a point",
            )?;
        }
        Ok(timeline)
    }

    /// Reads the points with these [names](Timeline::point_names) again.
    pub async fn read(
        reader: Reader<'_>,
        names: &[String],
        until: Option<TimestampMs>,
        keeps: TopicFilter<'_>,
    ) -> Result<Self, RemoteError> {
        assert!(!names.is_empty(), "a restore has no recovery point");

        let mut points = Vec::new();
        for name in names {
            let point =
                reader.point(name).await?.ok_or_else(|| RemoteError::missing(&keys::point_complete(name)))?;
            let topics = reader.items(&point, keeps).await?;
            points.push(SavedPoint {
                point,
                topics: topics.into_iter().map(|topic| (topic.id, topic)).collect(),
            });
        }

        let base = points.remove(0);
        // What only a later owner has is another history.
        for later in points.iter_mut().filter(|later| later.point.generation > base.point.generation) {
            later.topics.retain(|id, _| base.topics.contains_key(id));
        }
        Ok(Self {
            cut: reader.cut(&base.point.name).await?,
            base,
            until,
            later: points,
            deleted: None,
            read_at: reader.store.now(),
        })
    }

    /// The base's name, and those of the later points.
    pub fn point_names(&self) -> Vec<String> {
        self.points().map(|saved| saved.point.name.clone()).collect()
    }

    /// The base, and the later points.
    pub fn points(&self) -> impl Iterator<Item = &SavedPoint> {
        std::iter::once(&self.base).chain(&self.later)
    }

    /// Whether a partition's restore with this `end` stops at the base's [cut](Timeline::cut).
    pub(crate) fn ends_at_cut(&self, end: RestoreEnd) -> bool {
        end == RestoreEnd::AtPoint && self.until.is_none()
    }

    /// Whether the points' times contradict their order, or their names.
    pub(crate) fn has_wrong_clock(&self) -> bool {
        let is_in_order = self.points().map(|saved| saved.point.time).is_sorted();
        !is_in_order || self.base.point.is_backdated(self.read_at)
    }

    /// The first point that has a topic, and so has its configs.
    pub fn first_with(&self, id: Uuid) -> Option<&SavedPoint> {
        self.points().find(|saved| saved.topics.contains_key(&id))
    }

    /// A topic as the base has it. A partition that only a later point or the deleted topic has counts as empty there.
    pub fn topic(&self, id: Uuid) -> Option<PointTopic> {
        let mut topic = self.base.topics.get(&id).cloned();
        for later in self.later.iter().filter_map(|saved| saved.topics.get(&id)) {
            let topic = topic.get_or_insert_with(|| PointTopic { partitions: Vec::new(), ..later.clone() });
            let known_count = topic.partitions.len();
            let added = later.partitions.iter().skip(known_count);
            topic.partitions.extend(added.map(|partition| before_its_creation(partition.epoch)));
        }

        let Some(deleted) = self.deleted.as_ref().filter(|deleted| deleted.id == id) else { return topic };
        let mut at_deletion = PointTopic {
            name: deleted.name.clone(),
            id,
            replication_factor: deleted.replication_factor,
            is_tiered: deleted.is_tiered,
            partitions: Vec::new(),
        };
        if let Some(saved) = topic {
            if self.until.is_some() {
                at_deletion = saved;
            } else {
                at_deletion.partitions = saved.partitions;
            }
        }

        let partition_count = at_deletion.partitions.len().max(deleted.partition_count as usize);
        at_deletion.partitions.resize(partition_count, before_its_creation(LeaderEpoch(0)));
        Some(at_deletion)
    }

    /// The deleted topic with this id, if it is restored as it was at its deletion, and not as at an earlier time.
    pub fn as_deleted(&self, id: Uuid) -> Option<&DeletedTopic> {
        self.deleted.as_ref().filter(|deleted| deleted.id == id && self.until.is_none())
    }

    /// The topics of all points, by name. One that was recreated follows its predecessor.
    pub(crate) fn topics(&self) -> Vec<PointTopic> {
        let mut topics = Vec::new();
        for saved in self.points() {
            let is_new = |id: &&Uuid| self.first_with(**id).is_some_and(|first| std::ptr::eq(first, saved));
            topics.extend(saved.topics.keys().filter(is_new).filter_map(|id| self.topic(*id)));
        }
        topics.sort_by(|one, other| one.name.cmp(&other.name));
        topics
    }

    /// `consequence` completes "so".
    pub(crate) fn require_immutable(&self, consequence: &str) -> Result<(), Problem> {
        let Some(saved) = self.points().find(|saved| !saved.point.is_immutable()) else { return Ok(()) };

        let feature = controller::REMOTE_FEATURE;
        let detail = format!(
            "recovery point {} was written before level 2 of {feature}, so {consequence}",
            saved.point.name
        );
        Err(Problem::new(reasons::NOT_FOUND, detail))
    }
}

impl SavedPoint {
    pub(crate) fn partition(&self, topic: Uuid, index: i32) -> Option<&PointPartition> {
        self.topics.get(&topic)?.partitions.get(index as usize)
    }
}

fn before_its_creation(epoch: LeaderEpoch) -> PointPartition {
    let empty = SavedLog { start: Offset(0), fingerprint: 0, manifest: None };
    PointPartition { end: Offset(0), epoch, content: PointContent::Saved(empty) }
}
