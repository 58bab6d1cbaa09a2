//! The recovery points from which a restore takes its records.

use std::collections::BTreeMap;

use model::{Offset, TimestampMs, Uuid};
use remote::{
    PointChoice, PointContent, PointPartition, PointTopic, RecoveryPoint, RemoteError, SavedLog, keys,
};

use crate::{Problem, Reader, reasons};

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
    /// The time at which the restore ends. The base is then the newest point that had ended before it.
    pub until: Option<TimestampMs>,
    /// With that time: the points after the base, up to the first one that was begun after it.
    pub later: Vec<SavedPoint>,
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
        let (names, until) = match moment {
            Moment::Point(choice) => (vec![reader.choose(choice).await?.name], None),
            Moment::Time(time) => (points_around(reader, *time).await?, Some(*time)),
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
        Ok(Self { base: points.remove(0), until, later: points })
    }

    /// The base's name, and those of the later points.
    pub fn point_names(&self) -> Vec<String> {
        self.points().map(|saved| saved.point.name.clone()).collect()
    }

    /// The base, and the later points.
    pub fn points(&self) -> impl Iterator<Item = &SavedPoint> {
        std::iter::once(&self.base).chain(&self.later)
    }

    /// The first point that has a topic, and so has its configs.
    pub fn first_with(&self, id: Uuid) -> Option<&SavedPoint> {
        self.points().find(|saved| saved.topics.contains_key(&id))
    }

    /// A topic as the base has it. A partition that only a later point has counts as empty there.
    pub fn topic(&self, id: Uuid) -> Option<PointTopic> {
        let mut topic = self.base.topics.get(&id).cloned();
        for later in self.later.iter().filter_map(|saved| saved.topics.get(&id)) {
            let topic = topic.get_or_insert_with(|| PointTopic { partitions: Vec::new(), ..later.clone() });
            let known_count = topic.partitions.len();
            topic.partitions.extend(later.partitions.iter().skip(known_count).map(before_its_creation));
        }
        topic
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

fn before_its_creation(later: &PointPartition) -> PointPartition {
    let empty = SavedLog { start: Offset(0), fingerprint: 0, manifest: None };
    PointPartition { end: Offset(0), epoch: later.epoch, content: PointContent::Saved(empty) }
}

/// The names from the newest point that had ended before `time` to the first one that was begun at or after it.
async fn points_around(reader: Reader<'_>, time: TimestampMs) -> Result<Vec<String>, Problem> {
    let names = reader.point_names().await?;
    let not_found = |side: &str, advice: &str| {
        let detail =
            format!("{} has no complete recovery point {side} {}; {advice}", reader.url(), time.utc_text());
        Problem::new(reasons::NOT_FOUND, detail)
    };

    let mut base_position = None;
    for (position, name) in names.iter().enumerate().rev() {
        if PointChoice::At(time).allows(name)
            && reader.point(name).await?.is_some_and(|point| point.finished() < time)
        {
            base_position = Some(position);
            break;
        }
    }
    let base_position = base_position.ok_or_else(|| {
        not_found("before", "check the time zone, and the points with `ottla backups list`")
    })?;

    let mut chosen = vec![names[base_position].clone()];
    for name in &names[base_position + 1..] {
        let Some(point) = reader.point(name).await? else { continue };
        chosen.push(point.name);
        if point.time >= time {
            return Ok(chosen);
        }
    }

    let advice = format!(
        "check the time zone. If the cluster runs, write a point with `ottla backups create`; otherwise restore exactly the \
         point {}",
        chosen[0]
    );
    Err(not_found("after", &advice))
}
