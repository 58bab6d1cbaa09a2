//! What a restore has of each partition, and whether the objects are there.
//!
//! Damage to the objects of a point stops the restore. Damage to later objects only ends their partition before them.

use std::ops::Range;

use futures::{FutureExt, StreamExt, TryStreamExt};
use model::{LeaderEpoch, Offset, ProducerId};
use remote::{
    GroupOffset, Head, PartitionId, PointContent, PointTopic, RecoveryPoint, RemoteError, RemoteErrorKind,
    keys,
};

use crate::restored_log::{LOG_HAS_CHANGED, OTHER_OWNER};
use crate::{Corruption, Problem, Reader, Reading, RestoreEnd, RestoredLog, Timeline};

const CONCURRENT_PARTITIONS: usize = 32;
/// How far a restored leader epoch is ahead, since the original and its clients may still be running.
const EPOCH_JUMP: i32 = 1 << 16;

/// How a restore is planned.
pub struct Planner<'a> {
    /// The bucket.
    pub reader: Reader<'a>,
    /// What is restored.
    pub scope: Scope,
    /// What is checked.
    pub check: Check,
    /// How much each partition takes from its live head.
    pub ends: &'a (dyn Fn(PartitionId) -> RestoreEnd + Sync),
}

/// What a restore creates.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// A new cluster, whose topics keep their folders.
    Cluster,
    /// A new topic in the cluster that owns the bucket.
    Topic,
}

/// How the objects of a restore are checked.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Check {
    /// They are listed. Damage is part of the plan.
    DryRun,
    /// They are listed, and those that no point names are read while they can still be left out. Damage is an error.
    Verify,
    /// They have been verified. The restore has begun, and may have taken the bucket over.
    Nothing,
}

/// What is restored.
pub struct RestorePlan {
    /// From where.
    pub timeline: Timeline,
    /// By name.
    pub topics: Vec<TopicPlan>,
    /// The highest of the owner, the points and the heads.
    pub generation: u32,
}

/// One topic of a restore.
pub struct TopicPlan {
    /// As the [timeline](Timeline::topic) has it.
    pub saved: PointTopic,
    /// In order.
    pub partitions: Vec<PartitionPlan>,
}

/// One partition of a restore.
#[derive(Default)]
pub struct PartitionPlan {
    /// Those of its records.
    pub offsets: Range<Offset>,
    /// The offset that it must reach.
    pub required_end: Offset,
    /// Whether it lacks records of a point of level 1, because it was truncated later.
    pub is_truncated: bool,
    /// Whether it ends exactly at the base point.
    pub(crate) ends_at_cut: bool,
    /// No group may be restored beyond this offset.
    group_offset_max: Offset,
    /// Its first leader epoch.
    pub epoch: LeaderEpoch,
    /// The size of its records.
    pub size_bytes: u64,
    /// The end of the objects that a tiered topic takes as they are. Later records are downloaded.
    pub(crate) whole_end: Offset,
    /// Where a corrupt later object ends it.
    pub limit: Option<Offset>,
    /// Why it lacks records from after the base point.
    pub later_lack: Option<String>,
    /// The transactions that the restore aborts although other partitions may commit them, with their first offsets.
    pub aborted: Vec<(ProducerId, Offset)>,
    /// In a dry run: why it cannot be restored.
    pub corruption: Option<RemoteError>,
    /// In a dry run: its objects.
    pub(crate) head: Option<Head>,
    /// That of its live head.
    generation: u32,
}

/// The partition that is being planned.
#[derive(Clone, Copy)]
struct Subject<'a> {
    timeline: &'a Timeline,
    topic: &'a PointTopic,
    index: i32,
    live: Option<&'a Head>,
}

impl RestorePlan {
    /// The base point.
    pub fn point(&self) -> &RecoveryPoint {
        &self.timeline.base.point
    }

    /// A topic by its name in the backup.
    pub fn topic(&self, name: &str) -> Option<&TopicPlan> {
        let position = self.topics.binary_search_by(|topic| topic.saved.name.as_str().cmp(name)).ok()?;
        Some(&self.topics[position])
    }

    /// The topic of a plan for the one with this name.
    pub fn only_topic(&self, name: &str) -> Result<&TopicPlan, Problem> {
        let detail = || {
            format!(
                "topic {name} was created after recovery point {}, and has no record before the time; choose a later one",
                self.point().name
            )
        };
        self.topic(name).ok_or_else(|| Problem::new(crate::reasons::NOT_FOUND, detail()))
    }

    /// Each partition, with its topic and index.
    pub fn partitions(&self) -> Vec<(&PointTopic, i32, &PartitionPlan)> {
        let mut all = Vec::new();
        for topic in &self.topics {
            all.extend(
                (0..).zip(&topic.partitions).map(|(index, partition)| (&topic.saved, index, partition)),
            );
        }
        all
    }

    /// What becomes of a group's offset in the base point; `None` if its partition is not restored.
    pub fn restored_offset(&self, saved: GroupOffset) -> Option<GroupOffset> {
        // The offset may be that of a predecessor with the same name.
        let topic =
            self.topic(&saved.topic).filter(|it| self.timeline.base.topics.contains_key(&it.saved.id))?;
        let end = topic.partitions.get(saved.partition as usize)?.group_offset_max;

        // Beyond the end, the group would skip the records that are written there next.
        if saved.offset > end {
            return Some(GroupOffset { offset: end, epoch: LeaderEpoch::NONE, ..saved });
        }
        Some(saved)
    }
}

impl Planner<'_> {
    /// Plans these topics of the timeline, which are in the order of their names.
    pub async fn plan(&self, timeline: Timeline, selected: Vec<PointTopic>) -> Result<RestorePlan, Problem> {
        let partitions = self.plan_partitions(&timeline, &selected).await?;

        let known_generation = self.reader.generation().await?.max(timeline.base.point.generation);
        let generation = partitions.iter().map(|it| it.generation).fold(known_generation, u32::max);

        let mut partitions = partitions.into_iter();
        let mut topics = Vec::new();
        for saved in selected {
            let mut partitions = Vec::from_iter(partitions.by_ref().take(saved.partitions.len()));

            // Only their records show that partitions of a later point existed at the restore's time.
            let base_count = timeline.base.topics.get(&saved.id).map_or(0, |topic| topic.partitions.len());
            let is_empty = |it: &PartitionPlan| it.offsets.end.0 == 0 && it.corruption.is_none();
            if timeline.as_deleted(saved.id).is_none() && partitions[base_count..].iter().all(is_empty) {
                partitions.truncate(base_count);
            }
            if !partitions.is_empty() {
                topics.push(TopicPlan { saved, partitions });
            }
        }
        Ok(RestorePlan { timeline, topics, generation })
    }

    /// Those of all topics, in order.
    async fn plan_partitions(
        &self,
        timeline: &Timeline,
        topics: &[PointTopic],
    ) -> Result<Vec<PartitionPlan>, Problem> {
        let mut positions = Vec::new();
        for (position, topic) in topics.iter().enumerate() {
            positions.extend((0..topic.partitions.len() as i32).map(|index| (position, index)));
        }

        let plans = futures::stream::iter(positions).map(|(position, index)| {
            self.plan_or_explain(Subject { timeline, topic: &topics[position], index, live: None }).boxed()
        });
        plans.buffered(CONCURRENT_PARTITIONS).try_collect().await
    }

    async fn plan_or_explain(&self, subject: Subject<'_>) -> Result<PartitionPlan, Problem> {
        // A running original may replace the objects of its live head at any time.
        let mut error = match self.reader.retrying(|| self.plan_partition(subject)).await {
            Ok(plan) => return Ok(plan),
            Err(error) => error,
        };

        if self.check == Check::DryRun && error.is_corruption() {
            let saved = &subject.topic.partitions[subject.index as usize];
            let offsets = saved.saved().map_or(Offset(0), |log| log.start)..saved.end;
            return Ok(PartitionPlan {
                offsets,
                required_end: saved.end,
                corruption: Some(error),
                ..Default::default()
            });
        }

        if self.check == Check::Verify
            && self.scope == Scope::Cluster
            && error.kind == RemoteErrorKind::Missing
        {
            error.message += "; or leave the topic out with spec.restore.excludeTopics, --exclude-topic or ottla.restore.exclude.topics";
        }
        Err(Problem::from(error).for_partition(&subject.topic.name, subject.index))
    }

    async fn plan_partition(&self, subject: Subject<'_>) -> Result<PartitionPlan, RemoteError> {
        let Subject { timeline, topic, index, .. } = subject;
        let saved = &topic.partitions[index as usize];
        let mut end = (self.ends)((topic.id, index));

        let (live, later_lack) = self.read_live_head(subject, end).await?;
        let subject = Subject { live: live.as_ref(), ..subject };
        let point_end = if saved.content == PointContent::LowerBound {
            self.lower_bound_end(subject)?
        } else if timeline.ends_at_cut(end) {
            timeline.cut.end((topic.id, index), saved)
        } else {
            saved.end
        };
        let mut plan = PartitionPlan {
            required_end: point_end,
            is_truncated: saved.content == PointContent::LowerBound && point_end < saved.end,
            ends_at_cut: timeline.ends_at_cut(end),
            group_offset_max: point_end,
            epoch: subject.first_epoch(),
            later_lack: later_lack.filter(|_| end != RestoreEnd::AtPoint),
            generation: subject.live.map_or(0, |live| live.writer.generation),
            ..Default::default()
        };

        if let Some(corruption) = self.later_corruption(subject, point_end, end).await? {
            end = RestoreEnd::UpTo(corruption.start);
            plan.limit = Some(corruption.start);
            plan.later_lack = Some(corruption.error.message);
        }

        let Some(log) = self.log(subject, end).await? else { return Ok(plan) };
        plan.offsets = log.head.log_start..log.end;

        let ending = log.ending(self.reader).await?;
        plan.size_bytes = ending.size_bytes;
        plan.whole_end = ending.kept.end();
        // What is open at a consistent cut is aborted in all partitions alike.
        if !plan.ends_at_cut || timeline.cut.inconsistency.is_some() {
            plan.aborted = ending.aborted;
        }

        if timeline.until.is_some() {
            plan.later_lack = log.shortfall;
        } else if end != RestoreEnd::AtPoint && subject.live.map(Head::end) > Some(log.end) {
            let is_taken_over = plan.generation > timeline.base.point.generation;
            let cause = if is_taken_over { OTHER_OWNER } else { LOG_HAS_CHANGED };
            plan.later_lack.get_or_insert_with(|| cause.to_owned());
        }

        // Only a running original can change what a restore has after the point.
        if timeline.until.is_some() || self.scope == Scope::Topic {
            plan.required_end = log.end;
        }
        // The groups of a lacking partition may be far beyond its saved end, which may be before its restored start.
        if saved.is_lacking() {
            plan.group_offset_max = log.end;
        }

        plan.head = (self.check == Check::DryRun).then_some(log.head);
        Ok(plan)
    }

    async fn log(&self, subject: Subject<'_>, end: RestoreEnd) -> Result<Option<RestoredLog>, RemoteError> {
        subject.timeline.restored_log(self.reader, (subject.topic, subject.index), subject.live, end).await
    }

    /// The live head, or why the restore must do without it.
    async fn read_live_head(
        &self,
        subject: Subject<'_>,
        end: RestoreEnd,
    ) -> Result<(Option<Head>, Option<String>), RemoteError> {
        if self.scope == Scope::Topic && end == RestoreEnd::AtPoint {
            return Ok((None, None));
        }

        let folder = keys::partition(subject.topic.id, subject.index);
        let saved = &subject.topic.partitions[subject.index as usize];
        let state = match self.reader.live_head(&folder).await {
            Err(error) if error.kind == RemoteErrorKind::Missing && saved.saved().is_some() => "corrupt",
            Ok(None) if saved.manifest().is_some() => "missing, or the topic was deleted",
            read => return Ok((read?, None)),
        };
        Ok((None, Some(format!("the object {} is {state}", keys::head(&folder)))))
    }

    /// Checks the objects of a partition's restore. Returns the first damage if the restore can end before it and still has
    /// the records up to `point_end`. Any other damage is an error.
    async fn later_corruption(
        &self,
        subject: Subject<'_>,
        point_end: Offset,
        end: RestoreEnd,
    ) -> Result<Option<Corruption>, RemoteError> {
        if self.check == Check::Nothing {
            return Ok(None);
        }
        let Some(RestoredLog { folder, head, .. }) = self.log(subject, end).await? else { return Ok(None) };

        let last_offset = [head.end().plus(-1)];
        let is_served_in_place = subject.topic.is_tiered && self.scope == Scope::Cluster;
        let reading = if self.check == Check::DryRun || subject.timeline.until.is_some() {
            Reading::NOTHING
        } else if is_served_in_place && head.end() > point_end {
            Reading::Samples(&last_offset)
        } else {
            Reading::After(point_end)
        };
        let Some(corruption) = self.reader.find_corruption(&folder, &head, reading).await? else {
            return Ok(None);
        };

        let shorter = self.log(subject, RestoreEnd::UpTo(corruption.start)).await?.map(|log| log.head);
        let Some(shorter) = shorter.filter(|shorter| (point_end..head.end()).contains(&shorter.end())) else {
            return Err(corruption.error);
        };
        // Without a manifest, a compacted copy has the point's values only as a whole.
        let is_lower_bound =
            subject.topic.partitions[subject.index as usize].content == PointContent::LowerBound;
        if is_lower_bound && shorter.objects.iter().any(|object| object.last_crc == 0) {
            return Err(corruption.error);
        }
        if let Some(own_corruption) = self.reader.find_corruption(&folder, &shorter, Reading::NOTHING).await?
        {
            return Err(own_corruption.error);
        }

        if let Some(live) = subject.live
            && self.has_replaced(&folder, live, corruption.offset).await?
        {
            return Err(RemoteError::retry("the original cluster has replaced an object"));
        }
        Ok(Some(corruption))
    }

    /// Whether the live head no longer has the entry that it had at `offset` when it was `before`.
    async fn has_replaced(&self, folder: &str, before: &Head, offset: Offset) -> Result<bool, RemoteError> {
        let Some(entry) = before.entries().find(|entry| offset < entry.end) else { return Ok(false) };
        Ok(self.reader.live_head(folder).await?.is_none_or(|now| now.entries().all(|other| other != entry)))
    }

    /// Up to where the live head has the records of a point of level 1.
    fn lower_bound_end(
        &self,
        Subject { timeline, topic, index, live }: Subject<'_>,
    ) -> Result<Offset, RemoteError> {
        let key = keys::head(&keys::partition(topic.id, index));

        // This restore's own takeover is no reason to refuse.
        let generation = match live {
            Some(live) if self.check == Check::Nothing => {
                live.writer.generation.max(timeline.base.point.generation)
            }
            _ => timeline.base.point.generation,
        };
        topic.partitions[index as usize].within(generation, live).map_err(|reason| match live {
            Some(_) => RemoteError::corrupt(&key, reason),
            None => RemoteError::missing(&key),
        })
    }
}

impl Subject<'_> {
    /// Far ahead of every epoch that the bucket has of the partition.
    fn first_epoch(self) -> LeaderEpoch {
        let saved = self.timeline.points().filter_map(|point| point.partition(self.topic.id, self.index));
        let epochs = saved.map(|partition| partition.epoch).chain(self.live.map(|live| live.writer.epoch));
        LeaderEpoch(epochs.max().map_or(0, |last| last.0).saturating_add(EPOCH_JUMP))
    }
}
