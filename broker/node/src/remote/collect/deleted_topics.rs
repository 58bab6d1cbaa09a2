//! Removes the marked folders of deleted topics after the deletion delay. One broker does that, in rounds.
//!
//! What a recovery point references stays for as long as that point. If an administrator deletes all points that have the
//! topic, it does not wait for the delay.
//!
//! An earlier owner's mark counts too, unless a restore has brought the topic back. That mark is then deleted.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use image::BackupKey;
use model::{Instant, LeaderEpoch, TimestampMs, Uuid};
use remote::{FolderSweep, Garbage, KeptPoints, PartitionId, Writer, is_in_future, keys};

use super::Collector;
use crate::remote::ownership::Role;
use crate::remote::{RemoteError, RemoteErrorKind, RemoteOwner};

/// How often the task looks whether a round is due.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// An unmarked folder is reported after this many rounds. Its topic may be new, or about to be marked.
const REPORTED_ROUND: u32 = 2;

/// Something that is still in the bucket after an erasure.
#[derive(Clone, Debug)]
pub(crate) struct Remainder {
    pub(crate) subject: String,
    pub(crate) cause: String,
    pub(crate) state: RemainderState,
}

/// Whether an erasure waits for a [`Remainder`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RemainderState {
    /// It does.
    Pending,
    /// It does, and that needs a new recovery point.
    AwaitsPoint,
    /// It stays until an administrator acts, or the remaining points expire.
    Final,
}

/// What the removal remembers between its rounds.
#[derive(Default)]
struct Removal {
    next_at: Instant,
    /// The last deletion of points before the last round. A later one begins a round at once.
    erased: Option<TimestampMs>,
    /// How many rounds there were since that.
    round_count: u32,
    /// The deleted topics that are not removed yet. A listing may lack them or their partitions.
    known: BTreeMap<Uuid, KnownTopic>,
    unmarked: BTreeMap<Uuid, Unmarked>,
    /// The generation in which the existing topics were checked for marks of earlier owners.
    checked_generation: u32,
}

#[derive(Default)]
struct KnownTopic {
    name: Option<String>,
    partition_count: i32,
}

/// A listed folder that has neither a topic nor a mark.
#[derive(Default)]
struct Unmarked {
    round_count: u32,
    /// Whether it was found to have no objects. A store with versioning goes on listing it.
    is_empty: bool,
}

/// Why a deleted topic is removed now.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Trigger {
    DelayPassed,
    /// An administrator has deleted points since. That counts only if no point has the topic's records any more.
    Erasure,
}

/// The state of a deleted topic after a round.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum TopicState {
    Removed,
    /// All that was found is removed, but the mark stays, because the store's listings have been incomplete.
    Watched,
    KeptByPoints,
    /// Objects were deleted, so the next round looks again.
    Shrinking,
    BeingRestored,
}

/// The result of a round.
#[derive(Default)]
struct Round {
    remainders: Vec<(Uuid, String, RemainderState)>,
    has_read_points: bool,
    has_deleted: bool,
}

impl Round {
    fn leave(&mut self, id: Uuid, state: RemainderState, cause: impl Into<String>) {
        self.remainders.push((id, cause.into(), state));
    }
}

impl<E: Env, P: RemoteOwner<E>> Collector<E, P> {
    /// What is left of deleted and unknown topics; `None` until a round has ended for this erasure.
    pub(crate) fn topic_remainders(&self, erased: TimestampMs) -> Option<Vec<Remainder>> {
        let report = self.removal_report.lock().clone();
        report.filter(|(reported, _)| *reported == erased).map(|(_, remainders)| remainders)
    }

    pub(super) async fn removal_loop(self: Arc<Self>) {
        let env = &self.context.node.env;
        let mut removal =
            Removal { next_at: env.now() + self.context.config.check_interval, ..Removal::default() };

        loop {
            env.sleep(POLL_INTERVAL).await;
            let erased = self.context.erased_time();
            let is_due = env.now() >= removal.next_at || erased != removal.erased;
            let Role::Owner(generation) = self.ownership.role() else { continue };
            if !is_due || !self.context.is_first_broker() || self.context.metadata.image().is_restoring() {
                continue;
            }

            if erased != removal.erased {
                removal.erased = erased;
                removal.round_count = 0;
            }
            let round = self.remove_marked(generation, &mut removal).await;
            self.end_round(round, &mut removal);
        }
    }

    /// Reports a round, and schedules the next.
    fn end_round(&self, round: Result<Round, RemoteError>, removal: &mut Removal) {
        let check_interval = self.context.config.check_interval;
        let mut pause = check_interval;

        let remainders = match round {
            Ok(round) => {
                removal.round_count += 1;
                if round.has_deleted {
                    pause = check_interval / 4;
                } else if round.has_read_points {
                    // Reading all recovery points takes many requests.
                    pause = check_interval.max(self.points_lifetime());
                }

                let remainders = round.remainders.into_iter();
                remainders
                    .map(|(id, cause, state)| Remainder { subject: removal.label(id), cause, state })
                    .collect()
            }
            Err(error) => {
                tracing::debug!(%error, "failed to remove deleted topics from the bucket; retrying");
                let subject = "deleted topics".to_owned();
                vec![Remainder { subject, cause: error.message, state: RemainderState::Pending }]
            }
        };

        let is_awaited = remainders.iter().any(|it: &Remainder| it.state != RemainderState::Final);
        if is_awaited && self.context.running_erasure().is_some() {
            pause = check_interval.min(POLL_INTERVAL * (1 << removal.round_count.min(8)));
        }
        removal.next_at = self.context.node.env.now() + pause;
        *self.removal_report.lock() = removal.erased.map(|erased| (erased, remainders));
    }

    async fn remove_marked(&self, generation: u32, removal: &mut Removal) -> Result<Round, RemoteError> {
        let mut round = Round::default();
        if removal.round_count == 0 && self.context.running_erasure().is_some() {
            self.learn_revoked_topics(removal).await?;
        }

        let mut due = BTreeMap::new();
        for id in self.absent_topics(generation, removal, &mut round).await? {
            match self.trigger(id, generation, removal, &mut round).await {
                Ok(Some(trigger)) => {
                    let known = removal.known.entry(id).or_default();
                    known.partition_count = self.partition_count(id, known.partition_count).await?;
                    due.insert(
                        id,
                        (trigger, Vec::from_iter((0..known.partition_count).map(|index| (id, index)))),
                    );
                }
                Ok(None) => {}
                Err(error) => {
                    tracing::warn!(topic_id = %id, %error, "failed to read the mark of a deleted topic; retrying");
                    round.leave(id, RemainderState::Pending, error.message);
                }
            }
        }
        if due.is_empty() {
            return Ok(round);
        }

        let names = self.store.point_names().await?;
        let partitions = due.values().flat_map(|(_, partitions)| partitions).copied().collect();
        let points = self.read_kept_points(&names, partitions).await?;
        round.has_read_points = !names.is_empty();

        for (id, (trigger, partitions)) in due {
            let must_wait =
                trigger == Trigger::Erasure && partitions.iter().any(|it| points.has_records(*it));
            let removed = if must_wait {
                Ok(TopicState::KeptByPoints)
            } else {
                self.remove_topic(id, &partitions, generation, &points).await
            };

            round.has_deleted |= removed == Ok(TopicState::Shrinking);
            match removed {
                Ok(TopicState::Removed) => drop(removal.known.remove(&id)),
                Ok(TopicState::Watched) => {}
                Ok(TopicState::KeptByPoints) => {
                    round.leave(
                        id,
                        RemainderState::Final,
                        "it is deleted, but remaining recovery points have it",
                    );
                }
                Ok(TopicState::Shrinking) => {
                    round.leave(id, RemainderState::Pending, "its objects are being deleted")
                }
                Ok(TopicState::BeingRestored) => {
                    round.leave(id, RemainderState::Pending, "a restore is reading it")
                }
                Err(error) => {
                    tracing::warn!(topic_id = %id, %error, "failed to remove a deleted topic from the bucket; retrying");
                    round.leave(id, RemainderState::Pending, error.message);
                }
            }
        }
        Ok(round)
    }

    /// The points that an erasure has revoked have the names and partitions of the topics that it may remove.
    async fn learn_revoked_topics(&self, removal: &mut Removal) -> Result<(), RemoteError> {
        for name in self.store.point_names().await? {
            if self.store.is_point_begun(&name).await? {
                continue;
            }

            let topics = self.reads.reader().remaining_topics(&name).await?;
            let image = self.context.metadata.image();
            for topic in topics.into_iter().filter(|topic| image.topic_by_id(topic.id).is_none()) {
                let known = removal.known.entry(topic.id).or_default();
                known.partition_count = known.partition_count.max(topic.partitions.len() as i32);
                known.name = Some(topic.name);
            }
        }
        Ok(())
    }

    /// The topics that may have a folder, and that this cluster does not have.
    async fn absent_topics(
        &self,
        generation: u32,
        removal: &mut Removal,
        round: &mut Round,
    ) -> Result<BTreeSet<Uuid>, RemoteError> {
        let listed = self.store.topic_folders().await?;
        let image = self
            .context
            .raft
            .current_image()
            .ok_or_else(|| RemoteError::retry("the metadata is not current"))?;
        let exists = |id: &Uuid| image.topic_by_id(*id).is_some();
        let (existing, mut absent): (BTreeSet<Uuid>, _) = listed.into_iter().partition(exists);
        self.ownership.add_stored_topics(existing.iter().copied());

        // A topic moves from the stored ones to the marked ones, so they are read in this order.
        let unmarked = Vec::from_iter(self.ownership.stored_topics().into_iter().filter(|id| !exists(id)));
        for id in std::mem::take(&mut *self.marked_topics.lock()) {
            removal.known.entry(id).or_default();
        }
        removal.known.retain(|id, _| !exists(id));
        absent.extend(removal.known.keys());
        removal.unmarked.retain(|id, _| absent.contains(id));

        // A mark that such a topic has so far is that of an earlier deletion.
        for id in unmarked {
            absent.remove(&id);
            round.leave(id, RemainderState::Pending, "it is being marked as deleted");
        }

        if generation > 1 && removal.checked_generation != generation {
            self.delete_former_marks(existing, generation).await?;
            removal.checked_generation = generation;
        }
        Ok(absent)
    }

    /// A later owner that lacks one of these topics must not take it for deleted.
    async fn delete_former_marks(
        &self,
        existing: BTreeSet<Uuid>,
        generation: u32,
    ) -> Result<(), RemoteError> {
        for id in existing {
            let mark = self.reads.reader().retrying(|| self.stored_mark(id)).await;
            if mark.as_ref().is_err_and(RemoteError::is_corruption) {
                continue;
            }

            let is_former = mark?.is_some_and(|mark| mark.generation < generation);
            if is_former && self.context.metadata.image().topic_by_id(id).is_some() {
                self.deletions.delete_all(&mut vec![Garbage::deletion_mark(id)]).await?;
            }
        }
        Ok(())
    }

    /// `None` while an absent topic must stay.
    async fn trigger(
        &self,
        id: Uuid,
        generation: u32,
        removal: &mut Removal,
        round: &mut Round,
    ) -> Result<Option<Trigger>, RemoteError> {
        let is_known = removal.known.contains_key(&id);
        if !is_known && removal.unmarked.get(&id).is_some_and(|unmarked| unmarked.is_empty) {
            return Ok(None);
        }

        let mark = self.stored_mark(id).await?.filter(|mark| mark.generation <= generation);
        mistakes::inject!(MarksOfEarlierOwnersAreIgnored => let mark = mark.filter(|mark| mark.generation == generation));
        let Some(mark) = mark else {
            self.report_unmarked(id, removal, round).await?;
            return Ok(None);
        };
        // A clock that was ahead would keep the topic until its time.
        if is_in_future(mark.time, self.context.timestamp()) {
            self.write_mark(id, generation).await?;
            round.leave(
                id,
                RemainderState::Final,
                "a wrong clock has dated its deletion; delete the points again",
            );
            return Ok(None);
        }

        let image = self.context.metadata.image();
        let newest_point = image.backup_value(BackupKey::PointTime).map(TimestampMs);
        let is_erased = is_erased_after(removal.erased, mark.time);

        if image.last_uploads(id).next().is_some() {
            // The upload would write objects after their removal.
            if is_erased {
                round.leave(id, RemainderState::Pending, "it is deleted, and its last upload has not ended");
            }
            Ok(None)
        } else if self.context.node.configs(&image).has_backup() && newest_point <= Some(mark.time) {
            // A point that was begun before the deletion may still come to need the topic's heads.
            if is_erased {
                round.leave(
                    id,
                    RemainderState::AwaitsPoint,
                    "it is deleted, and stays until the next recovery point",
                );
            }
            Ok(None)
        } else if self.context.has_delay_passed(mark.time) {
            Ok(Some(Trigger::DelayPassed))
        } else {
            Ok(is_erased.then_some(Trigger::Erasure))
        }
    }

    async fn report_unmarked(
        &self,
        id: Uuid,
        removal: &mut Removal,
        round: &mut Round,
    ) -> Result<(), RemoteError> {
        let unmarked = removal.unmarked.entry(id).or_default();
        if unmarked.round_count < REPORTED_ROUND || unmarked.is_empty {
            unmarked.is_empty = !self.reads.reader().has_topic_objects(id).await?;
        }
        if unmarked.is_empty {
            removal.known.remove(&id);
            return Ok(());
        }

        unmarked.round_count = unmarked.round_count.saturating_add(1);
        if unmarked.round_count == REPORTED_ROUND {
            tracing::warn!(
                folder = keys::topic(id),
                "the bucket has a topic that this cluster neither has nor has deleted; keeping it. Give each cluster its own \
                 prefix, export it with `ottla remote export`, or delete the folder once no recovery point has the topic"
            );
        }

        let state = if unmarked.round_count < REPORTED_ROUND {
            RemainderState::Pending
        } else {
            RemainderState::Final
        };
        round.leave(
            id,
            state,
            "this cluster neither has it nor has deleted it; delete its folder in topics/ yourself",
        );
        Ok(())
    }

    /// At least `known_count`. Partitions are numbered without a gap, so those that the listing lacks can be found.
    async fn partition_count(&self, id: Uuid, known_count: i32) -> Result<i32, RemoteError> {
        /// A folder with a higher number is not Ottla's.
        const INDEX_MAX: i32 = 1 << 20;

        let listed = self.store.folders(&keys::topic(id)).await?;
        let indexes = listed.iter().flat_map(|name| name.parse::<i32>()).filter(|index| *index < INDEX_MAX);
        let mut count = indexes.map(|index| index + 1).fold(known_count, i32::max);

        while self.reads.reader().exists(&keys::head(&keys::partition(id, count))).await? {
            count += 1;
        }
        Ok(count)
    }

    /// The mark goes last, in a round that has found nothing else. Without it, no later round would delete an object.
    async fn remove_topic(
        &self,
        id: Uuid,
        partitions: &[PartitionId],
        generation: u32,
        points: &KeptPoints,
    ) -> Result<TopicState, RemoteError> {
        let mut state = TopicState::Removed;
        for partition in partitions {
            // A restore reads the heads, and the objects that only they reference.
            if self
                .context
                .metadata
                .image()
                .unfinished_topic_restores()
                .any(|restore| restore.source_id == id)
            {
                return Ok(TopicState::BeingRestored);
            }
            state = state.max(self.remove_partition(*partition, generation, points).await?);
        }

        if state != TopicState::Removed {
            return Ok(state);
        }
        if self.may_have_unlisted_objects(id).await? {
            return Ok(TopicState::Watched);
        }
        self.deletions.delete_all(&mut vec![Garbage::deletion_mark(id)]).await?;
        Ok(TopicState::Removed)
    }

    /// Only a listing finds an object that nothing references. After incomplete ones, the rounds of a second deletion delay
    /// look again. Going on for longer would make them ever more expensive on a store that never lists everything.
    async fn may_have_unlisted_objects(&self, id: Uuid) -> Result<bool, RemoteError> {
        if !self.store.has_incomplete_listings() {
            return Ok(false);
        }
        let mark = self.stored_mark(id).await?;
        Ok(mark.is_some_and(|mark| !self.context.has_delay_passed(self.context.end_of_delay(mark.time))))
    }

    /// The head goes first, so that it never references a missing object.
    async fn remove_partition(
        &self,
        partition: PartitionId,
        generation: u32,
        points: &KeptPoints,
    ) -> Result<TopicState, RemoteError> {
        let (id, index) = partition;
        let exists = self.context.raft.committed_image().1.topic_by_id(id).is_some();
        assert!(!exists, "topic {id} is removed from the bucket although it exists");
        let Some(head_object) = Garbage::head_of_deleted(partition, points) else {
            return Ok(TopicState::KeptByPoints);
        };

        let folder = keys::partition(id, index);
        let (head, had_head) = match self.store.get_head(&folder).await {
            Ok(stored) => (stored.as_ref().map(|stored| stored.head.clone()), stored.is_some()),
            Err(error) if error.kind == RemoteErrorKind::Missing => (None, true),
            Err(error) => return Err(error),
        };
        if had_head {
            self.deletions.delete_all(&mut vec![head_object]).await?;
        }

        // A leader's last write may have created the head only now.
        let mut listing = self.store.list_partition(&folder).await?;
        if std::mem::take(&mut listing.has_head) && self.reads.reader().exists(&keys::head(&folder)).await? {
            return Ok(TopicState::Shrinking);
        }

        let any_leader = Writer { generation, epoch: LeaderEpoch(i32::MAX) };
        let later_points = self.later_points(points).await?;
        let mut sweep = FolderSweep::new(partition, listing, None, any_leader, points, later_points);
        if let Some(head) = &head {
            sweep.release_head(head);
        }
        let mut outcome = self.find_garbage(&folder, sweep).await?;

        let has_garbage = !outcome.garbage.is_empty();
        self.deletions.delete_all(&mut outcome.garbage).await?;
        Ok(if had_head || has_garbage {
            TopicState::Shrinking
        } else if outcome.has_manifests {
            TopicState::KeptByPoints
        } else {
            TopicState::Removed
        })
    }
}

/// Whether an administrator has deleted points since a topic's deletion, which was noted at `deletion_time`.
pub(crate) fn is_erased_after(erased: Option<TimestampMs>, deletion_time: TimestampMs) -> bool {
    /// A deletion is noted a little later, by which time its points may have been deleted too.
    const LAG_MS: i64 = 5000;

    erased > Some(TimestampMs(deletion_time.0.saturating_sub(LAG_MS)))
}

impl Removal {
    fn label(&self, id: Uuid) -> String {
        match self.known.get(&id).and_then(|known| known.name.as_ref()) {
            Some(name) => format!("topic {name} (id {id})"),
            None => format!("the topic with id {id}"),
        }
    }
}
