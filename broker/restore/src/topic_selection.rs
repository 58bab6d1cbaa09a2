//! Finds one topic in a backup that may have several with its name.
//!
//! A producer often recreates a deleted topic, so the newest one may be just the one that nobody wants. Without an id or a
//! point it is chosen only if it has no predecessor, or if a restore has created it, which has settled that question.
//!
//! A topic that was deleted before its first point counts too, if it had records. The cluster's metadata describes it.

use futures::{FutureExt, Stream, StreamExt, TryStreamExt};
use image::DeletedTopic;
use model::{TimestampMs, Uuid};
use remote::{PointChoice, PointTopic, RecoveryPoint, RemoteError, keys};

use crate::{Moment, Problem, Reader, RestoreEnd, SavedConfigs, Timeline, listed, reasons};

const CONCURRENT_POINTS: usize = 16;
/// How many points are searched for other topics with a name, at even distances. A day has fewer at the default interval.
const SEARCHED_POINT_COUNT_MAX: usize = 400;
const NOT_INTO_LIVE_CLUSTER: &str =
    "it cannot restore a topic into a live cluster; restore a new cluster from it";

/// A user's choice of one topic.
pub struct TopicSelection {
    /// Its name in the backup.
    pub name: String,
    /// Tells it from others with that name.
    pub id: Option<Uuid>,
    /// The latest point means the newest one that has the topic.
    pub moment: Moment,
    /// Whether what no point names is left out.
    pub is_exact: bool,
    /// The id of the cluster that restores it, which owns the bucket.
    pub cluster_id: String,
    /// The topics with that name which this cluster has deleted lately, in that order. Their last uploads have ended.
    pub deleted: Vec<DeletedTopic>,
}

/// What the newest state of a name is.
enum Newest<'a> {
    /// The topic in the point with this name.
    InPoint(String),
    /// A topic that no point has.
    Unsaved(&'a DeletedTopic),
}

/// A deleted topic that no point has, and that had records.
struct Unsaved<'a> {
    topic: &'a DeletedTopic,
    record_count: i64,
}

/// A topic in one point.
struct Sighting {
    point: RecoveryPoint,
    id: Uuid,
    record_count: i64,
    /// When it had that many.
    counted_at: TimestampMs,
}

impl TopicSelection {
    /// Whether the restore may take what a deleted topic has uploaded after the points.
    pub fn may_pass_points(&self) -> bool {
        !self.is_exact && matches!(self.moment, Moment::Point(PointChoice::Latest) | Moment::Time(_))
    }

    /// The points and the topic to restore.
    pub async fn find(&self, reader: Reader<'_>) -> Result<(Timeline, PointTopic), Problem> {
        let moment = match &self.moment {
            Moment::Point(PointChoice::Latest) => match self.newest(reader).await? {
                Newest::InPoint(name) => Moment::Point(PointChoice::Named(name)),
                Newest::Unsaved(deleted) => {
                    // The base gives it no records, but the broker defaults and the generation.
                    let timeline = Timeline::choose(reader, &self.moment, &|_| false).await?;
                    return with_deleted(timeline, deleted);
                }
            },
            moment => moment.clone(),
        };
        let selects = |topic: &PointTopic| topic.name == self.name && self.id.is_none_or(|id| id == topic.id);
        let mut timeline = Timeline::choose(reader, &moment, &selects).await?;
        if let Some(continued) = self.points_in_place_of(reader, &timeline).await? {
            timeline = Timeline::choose_among(reader, &continued, &moment, &selects).await?;
        }
        timeline.require_immutable(NOT_INTO_LIVE_CLUSTER)?;

        let mut topics = timeline.topics();
        if topics.len() > 1 {
            let sightings = topics.iter().filter_map(|topic| {
                let saved = timeline.first_with(topic.id)?;
                Some(Sighting::new(saved.point.clone(), &saved.topics[&topic.id]))
            });
            return Err(self.ambiguous(&[], &Vec::from_iter(sightings)));
        }
        let Some(topic) = topics.pop() else { return self.find_between_points(reader, timeline).await };

        let passes_points = self.end(&timeline, topic.id, /* is_deleted */ true) != RestoreEnd::AtPoint;
        match self.deleted.iter().find(|deleted| deleted.id == topic.id) {
            Some(deleted) if passes_points => with_deleted(timeline, deleted),
            _ => Ok((timeline, topic)),
        }
    }

    /// Finds a topic that the timeline's points lack, because it was created and deleted between them.
    async fn find_between_points(
        &self,
        reader: Reader<'_>,
        timeline: Timeline,
    ) -> Result<(Timeline, PointTopic), Problem> {
        let end = timeline.later.last().map(|next| next.point.finished());
        let is_between = |deleted: &DeletedTopic| deleted.time >= timeline.until && deleted.time <= end;

        let unsaved = self.unsaved(reader, is_between).await?;
        match unsaved.as_slice() {
            [] => Err(self.not_found(&format!("recovery point {} has no", timeline.base.point.name))),
            [only] => with_deleted(timeline, only.topic),
            several => Err(self.ambiguous(several, &[])),
        }
    }

    /// How much the restore takes from the live heads. Only those of a deleted topic no longer change.
    pub fn end(&self, timeline: &Timeline, id: Uuid, is_deleted: bool) -> RestoreEnd {
        let reaches_past_points = match &self.moment {
            Moment::Point(choice) => *choice == PointChoice::Latest,
            Moment::Time(_) => timeline.later.last().is_some_and(|next| !next.topics.contains_key(&id)),
        };
        if reaches_past_points && is_deleted && !self.is_exact {
            RestoreEnd::UNLIMITED
        } else {
            RestoreEnd::AtPoint
        }
    }

    /// The points of this cluster's history, if a time has led to those of a cluster from which it has taken the bucket
    /// back. They may have other records at the same offsets, so they count only for a topic that this cluster never had.
    async fn points_in_place_of(
        &self,
        reader: Reader<'_>,
        timeline: &Timeline,
    ) -> Result<Option<Vec<String>>, RemoteError> {
        let is_chosen_by_time = match &self.moment {
            // A point's exact time names it.
            Moment::Point(PointChoice::At(time)) => *time != timeline.base.point.time,
            Moment::Point(choice) => choice.is_time(),
            Moment::Time(_) => true,
        };
        if !is_chosen_by_time || timeline.points().all(|saved| saved.point.cluster_id == self.cluster_id) {
            return Ok(None);
        }

        let continued = reader.continued_points(&reader.point_names().await?, &self.cluster_id).await?;
        if timeline.points().all(|saved| continued.contains(&saved.point.name)) {
            return Ok(None);
        }
        let has_topic = self.newest_sighting(reader, &continued).await?.is_some();
        Ok(has_topic.then_some(continued))
    }

    async fn newest(&self, reader: Reader<'_>) -> Result<Newest<'_>, Problem> {
        let mut saved = self.saved(reader).await?;
        let unsaved = self.unsaved(reader, |deleted| saved.iter().all(|it| it.id != deleted.id)).await?;

        // Two topics never have the name at once, so one that a point has after a deletion is the later one.
        let saved_time = saved.first().map(|newest| newest.point.time);
        if let Some(newest) = unsaved.first().filter(|newest| newest.topic.time >= saved_time) {
            if newest.topic.is_restored || unsaved.len() + saved.len() == 1 {
                return Ok(Newest::Unsaved(newest.topic));
            }
        } else if let Some(newest) = saved.first() {
            let is_only = unsaved.is_empty() && saved.iter().all(|it| it.id == newest.id);
            if is_only || is_restored(reader, &saved).await? {
                return Ok(Newest::InPoint(newest.point.name.clone()));
            }
        } else {
            return Err(self.not_found(&format!("no recovery point in {} has a", reader.url())));
        }

        // A restore of a deleted topic goes on to its last upload, so its last point would understate it.
        saved.dedup_by_key(|sighting| sighting.id);
        for sighting in &mut saved {
            let uploaded = self.unsaved(reader, |deleted| deleted.id == sighting.id).await?.pop();
            if let Some(Unsaved { topic, record_count }) = uploaded {
                sighting.record_count = record_count;
                sighting.counted_at = topic.time.unwrap_or(sighting.counted_at);
            }
        }
        Err(self.ambiguous(&unsaved, &saved))
    }

    /// The deleted topics that the request and `is_wanted` select, and that had records, the newest first.
    async fn unsaved(
        &self,
        reader: Reader<'_>,
        is_wanted: impl Fn(&DeletedTopic) -> bool,
    ) -> Result<Vec<Unsaved<'_>>, RemoteError> {
        let mut unsaved = Vec::new();
        for topic in self.deleted.iter().rev() {
            if !self.may_pass_points() || self.id.is_some_and(|id| id != topic.id) || !is_wanted(topic) {
                continue;
            }

            let record_count = uploaded_record_count(reader, topic).await?;
            if record_count > 0 {
                unsaved.push(Unsaved { topic, record_count });
            }
        }
        Ok(unsaved)
    }

    /// The selected topic in its newest point and, unless an id selects it, the topics with its name in earlier ones.
    async fn saved(&self, reader: Reader<'_>) -> Result<Vec<Sighting>, RemoteError> {
        let mut names = reader.point_names().await?;
        let Some(mut newest) = self.newest_sighting(reader, &names).await? else { return Ok(Vec::new()) };

        // A cluster from which the bucket was taken back may have had an earlier state of a topic that is deleted here.
        if newest.point.cluster_id != self.cluster_id {
            let continued = reader.continued_points(&names, &self.cluster_id).await?;
            if let Some(sighting) = self.newest_sighting(reader, &continued).await? {
                newest = sighting;
                names = continued;
            }
        }

        names.retain(|older| *older < newest.point.name);
        let mut all = vec![newest];
        if self.id.is_none() {
            all.extend(sample(reader, names, &self.name).await?);
        }
        Ok(all)
    }

    async fn newest_sighting(
        &self,
        reader: Reader<'_>,
        points: &[String],
    ) -> Result<Option<Sighting>, RemoteError> {
        let mut search = sightings(reader, points.to_vec(), &self.name);
        while let Some(sighting) = search.try_next().await? {
            if self.id.is_none_or(|id| id == sighting.id) {
                return Ok(Some(sighting));
            }
        }
        Ok(None)
    }

    /// `subject` is what lacks the topic, up to the article.
    fn not_found(&self, subject: &str) -> Problem {
        let id = self.id.map(|id| format!(" with the id {id}")).unwrap_or_default();
        let detail = format!(
            "{subject} topic {:?}{id}; check the name, and find its points with `ottla backups list --url URL --topic NAME`",
            self.name
        );
        Problem::new(reasons::NOT_FOUND, detail)
    }

    fn ambiguous(&self, unsaved: &[Unsaved<'_>], sightings: &[Sighting]) -> Problem {
        let mut described = Vec::from_iter(unsaved.iter().map(Unsaved::description));
        described.extend(sightings.iter().map(Sighting::description));
        let detail = format!(
            "topic {} was recreated, so the backup has {} topics with that name: {}; choose one with --topic-id or \
             spec.restore.topicId",
            self.name,
            described.len(),
            listed(&described)
        );
        Problem::new(reasons::AMBIGUOUS_TOPIC, detail)
    }
}

impl Timeline {
    /// Refuses to restore the topic `name` if newer points have the result of an earlier restore under that name, unless its
    /// id is `accepted`. The `deleted` topics with that name count too, because no point may have the last of them.
    pub async fn refuse_superseded_topic(
        &self,
        reader: Reader<'_>,
        name: &str,
        deleted: &[DeletedTopic],
        accepted: [Uuid; 2],
    ) -> Result<(), Problem> {
        let is_later = |topic: &&DeletedTopic| topic.time.is_none_or(|time| time > self.base.point.time);
        for topic in deleted.iter().rev().filter(is_later) {
            if accepted.contains(&topic.id) {
                return Ok(());
            }
            if topic.is_restored {
                let record_count = uploaded_record_count(reader, topic).await?;
                return Err(superseded(name, topic.id, &Unsaved { topic, record_count }.description()));
            }
        }

        let mut names = reader.point_names().await?;
        names.retain(|later| *later > self.base.point.name);

        let later = sample(reader, names, name).await?;
        for sightings in Vec::from_iter(later.chunk_by(|one, other| one.id == other.id)) {
            let newest = &sightings[0];
            if accepted.contains(&newest.id) {
                break;
            }
            if is_restored(reader, sightings).await? {
                return Err(superseded(name, newest.id, &newest.description()));
            }
        }
        Ok(())
    }
}

impl Sighting {
    fn new(point: RecoveryPoint, topic: &PointTopic) -> Self {
        let counts = topic.partitions.iter().map(|it| it.end.0 - it.saved().map_or(0, |log| log.start.0));
        Self {
            counted_at: point.time,
            point,
            id: topic.id,
            record_count: counts.fold(0, i64::saturating_add),
        }
    }

    fn description(&self) -> String {
        format!("{} ({} offsets at {})", self.id, self.record_count, self.counted_at.utc_text())
    }
}

impl Unsaved<'_> {
    fn description(&self) -> String {
        let time = self.topic.time.map_or_else(|| "its deletion".to_owned(), TimestampMs::utc_text);
        format!("{} ({} offsets at {time})", self.topic.id, self.record_count)
    }
}

impl Reader<'_> {
    /// Those of these points whose history the owner with this cluster id continues. If a cluster has taken the bucket back,
    /// the points of the owners in between are left out. So are corrupt points and those that the store refuses to give,
    /// because one such point, however old, would otherwise prevent every restore.
    async fn continued_points(self, names: &[String], cluster_id: &str) -> Result<Vec<String>, RemoteError> {
        let reads = names.iter().map(|name| self.point(name).boxed());
        let mut reads = futures::stream::iter(Vec::from_iter(reads)).buffered(CONCURRENT_POINTS);

        let mut points = Vec::new();
        while let Some(read) = reads.next().await {
            match read {
                Err(error) if error.is_corruption() => {}
                read => points.extend(read?),
            }
        }

        // An owner continues its own last point. A new one continues that of its predecessor.
        let mut history = Vec::new();
        let mut owner = cluster_id;
        let mut earlier = &points[..];
        while let Some(last) = earlier.len().checked_sub(1) {
            let own = earlier.iter().rposition(|point| point.cluster_id == owner);
            mistakes::inject!(AbandonedHistoryIsRestored => let own = None);
            let position = own.unwrap_or(last);

            history.push(earlier[position].name.clone());
            owner = &earlier[position].cluster_id;
            earlier = &earlier[..position];
        }
        history.reverse();
        Ok(history)
    }
}

/// The refusal of a state that is older than that of the restored topic with this `id`.
fn superseded(name: &str, id: Uuid, description: &str) -> Problem {
    let detail = format!(
        "topic {name} was restored before, and the backup has a newer state of it than this restore chooses: {description}. \
         To get that, set spec.restore to {{topicId: \"{id}\"}}; to confirm the older state, set spec.restore.supersedes to \
         \"{id}\""
    );
    Problem::new(reasons::SUPERSEDED, detail)
}

/// The timeline that goes on to the deletion of a topic, and the topic as it has it.
fn with_deleted(mut timeline: Timeline, deleted: &DeletedTopic) -> Result<(Timeline, PointTopic), Problem> {
    timeline.require_immutable(NOT_INTO_LIVE_CLUSTER)?;
    timeline.deleted = Some(deleted.clone());

    let topic = timeline.topic(deleted.id).expect("a timeline has its deleted topic");
    Ok((timeline, topic))
}

/// How many offsets the heads of a deleted topic have.
async fn uploaded_record_count(reader: Reader<'_>, topic: &DeletedTopic) -> Result<i64, RemoteError> {
    let id = topic.id;
    let read = move |index| async move { reader.live_head(&keys::partition(id, index)).await }.boxed();
    let mut heads = futures::stream::iter(0..topic.partition_count).map(read).buffered(CONCURRENT_POINTS);

    let mut count = 0_i64;
    while let Some(head) = heads.try_next().await? {
        count = count.saturating_add(head.map_or(0, |head| head.end().0 - head.log_start.0));
    }
    Ok(count)
}

/// Whether a restore has created the topic of the first sighting. A cluster that was itself restored since has forgotten
/// that, so the topic's oldest point is asked.
async fn is_restored(reader: Reader<'_>, sightings: &[Sighting]) -> Result<bool, Problem> {
    let Some(oldest) = sightings.iter().rfind(|it| it.id == sightings[0].id) else { return Ok(false) };
    Ok(SavedConfigs::read(reader, &oldest.point).await?.is_restored(oldest.id))
}

/// The topics with a name in a bounded number of these points, the newest first. Damaged points are left out.
async fn sample(reader: Reader<'_>, points: Vec<String>, name: &str) -> Result<Vec<Sighting>, RemoteError> {
    let step = points.len().div_ceil(SEARCHED_POINT_COUNT_MAX).max(1);
    let mut search = sightings(reader, points.into_iter().step_by(step).collect(), name);

    let mut found = Vec::new();
    while let Some(read) = search.next().await {
        match read {
            Err(error) if error.is_corruption() => {}
            read => found.push(read?),
        }
    }
    Ok(found)
}

/// The topics with a name in these points, the newest first.
fn sightings<'a>(
    reader: Reader<'a>,
    points: Vec<String>,
    name: &'a str,
) -> impl Stream<Item = Result<Sighting, RemoteError>> + Send + Unpin + 'a {
    let reads = futures::stream::iter(points.into_iter().rev())
        .map(move |point| sighting(reader, point, name).boxed());
    reads.buffered(CONCURRENT_POINTS).filter_map(|read| std::future::ready(read.transpose()))
}

async fn sighting(reader: Reader<'_>, point: String, name: &str) -> Result<Option<Sighting>, RemoteError> {
    let Some(point) = reader.point(&point).await? else { return Ok(None) };

    match reader.items(&point, |topic: &PointTopic| topic.name == name).await {
        Ok(topics) => Ok(topics.first().map(|topic| Sighting::new(point, topic))),
        // It has expired meanwhile.
        Err(_) if reader.point(&point.name).await?.is_none() => Ok(None),
        Err(error) => Err(error),
    }
}
