//! Removes the folders of deleted topics: a broker that knew the topic marks its folder, and one broker sweeps the marked
//! ones after the deletion delay. What a recovery point names stays for as long as that point. If an administrator
//! deletes all points that have the topic, it does not wait for the delay.
//!
//! That the metadata lacks a topic proves nothing, because volumes may have been restored or lost, and clusters may share
//! a cluster id. So each broker keeps the ids of its topics in a file until they are marked.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use env::{Disk, Env, PutCondition};
use image::BackupKey;
use model::{Instant, LeaderEpoch, TimestampMs, Uuid};
use remote::{DeletionMark, FolderSweep, Garbage, KeptPoints, PartitionId, Writer, keys};

use super::Collector;
use crate::remote::ownership::Role;
use crate::remote::{RemoteError, RemoteOwner};

/// In the first log directory, with one topic id on each line.
const FILE_NAME: &str = "remote-topics";
const MARK_INTERVAL: Duration = Duration::from_secs(1);
/// An unmarked folder is reported after this many listings. Its topic may be new, or about to be marked.
const REPORTED_LISTING: u32 = 2;
/// A topic is marked a little after its deletion, by which time its points may have been deleted too.
const MARK_LAG_MS: i64 = 5000;

/// Why a deleted topic is removed now.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Trigger {
    DelayPassed,
    /// An administrator has deleted points since. That counts only if no point has the topic's records any more.
    Erasure,
}

/// What the removal remembers between its rounds.
#[derive(Default)]
struct Removal {
    /// How often each folder was listed that has neither a topic nor a mark.
    unmarked: BTreeMap<Uuid, u32>,
    /// Reading all recovery points takes many requests, so a round that has done so is not repeated before this time.
    paused_until: Instant,
    /// The last deletion of points before that round. A later one ends the pause.
    erased: Option<TimestampMs>,
}

impl<E: Env, P: RemoteOwner<E>> Collector<E, P> {
    pub(super) async fn mark_loop(self: Arc<Self>) {
        let env = &self.context.node.env;
        let path = self.partitions.logs.dirs.all[0].log_dir.path().join(FILE_NAME);

        // Without the file, a topic that was deleted just before the restart is reported and kept.
        let text = env.disk().read(&path).await.unwrap_or_default();
        let mut saved: BTreeSet<Uuid> = String::from_utf8_lossy(&text).lines().flat_map(str::parse).collect();
        self.ownership.load_stored_topics(&saved);

        loop {
            env.sleep(MARK_INTERVAL).await;

            let known = self.ownership.stored_topics();
            if known != saved {
                let text: String = known.iter().map(|id| id.to_string() + "\n").collect();
                match env.disk().write_atomic(&path, text.into()).await {
                    Ok(()) => saved.clone_from(&known),
                    Err(error) => {
                        tracing::debug!(path = %path.display(), %error, "failed to write a file; retrying")
                    }
                }
            }

            if let Err(error) = self.mark_deleted(known).await {
                tracing::debug!(%error, "failed to mark a deleted topic in the bucket; retrying");
            }
        }
    }

    async fn mark_deleted(&self, mut topics: BTreeSet<Uuid>) -> Result<(), RemoteError> {
        match self.context.raft.current_image() {
            Some(image) => topics.retain(|id| image.topic_by_id(*id).is_none()),
            None => return Ok(()),
        }

        for id in topics {
            match self.ownership.role() {
                Role::Owner(generation) => self.mark(id, generation).await?,
                Role::Reader(_) => {}
                Role::Unknown => return Err(self.ownership.not_owned()),
            }
            self.ownership.remove_stored_topic(id);
        }
        Ok(())
    }

    /// Also marks a folder that is empty so far, since an upload may still be on its way.
    async fn mark(&self, id: Uuid, generation: u32) -> Result<(), RemoteError> {
        if self.stored_mark(id, generation).await?.is_some() {
            return Ok(());
        }

        let mark = DeletionMark { generation, time: self.context.node.env.wall_clock() };
        self.ownership.confirm_ownership().await?;
        self.store.put(&keys::deletion_mark(id), vec![mark.encode()], PutCondition::Always).await?;

        tracing::info!(folder = keys::topic(id), delay = ?self.context.delete_delay(),
            "a topic was deleted; removing it from the bucket after the delay");
        Ok(())
    }

    /// The mark of an earlier owner does not count, because a restore may have brought the topic back.
    async fn stored_mark(&self, id: Uuid, generation: u32) -> Result<Option<DeletionMark>, RemoteError> {
        let stored = self.store.get(&keys::deletion_mark(id), DeletionMark::decode).await?;
        Ok(stored.map(|(mark, ..)| mark).filter(|mark| mark.generation == generation))
    }

    pub(super) async fn removal_loop(self: Arc<Self>) {
        let mut removal = Removal::default();
        loop {
            self.context.node.env.sleep(self.context.config.check_interval).await;

            let is_paused = self.context.node.env.now() < removal.paused_until
                && self.context.erased_time() == removal.erased;
            if let Role::Owner(generation) = self.ownership.role()
                && !is_paused
                && self.context.is_first_broker()
                && !self.context.metadata.image().is_restoring()
                && let Err(error) = self.remove_marked(generation, &mut removal).await
            {
                tracing::debug!(%error, "failed to remove deleted topics from the bucket; retrying");
            }
        }
    }

    async fn remove_marked(&self, generation: u32, removal: &mut Removal) -> Result<(), RemoteError> {
        let mut due: BTreeMap<Uuid, Vec<PartitionId>> = BTreeMap::new();
        let triggers = self.due_topics(generation, &mut removal.unmarked).await?;
        for &id in triggers.keys() {
            let folders = self.store.folders(&keys::topic(id)).await?;
            due.insert(id, folders.iter().flat_map(|name| name.parse()).map(|index| (id, index)).collect());
        }
        if due.is_empty() {
            return Ok(());
        }

        let erased = self.context.erased_time();
        let names = self.store.point_names().await?;
        let points = self.read_kept_points(&names, due.values().flatten().copied().collect()).await?;
        if !names.is_empty() {
            removal.paused_until = self.context.node.env.now() + self.points_lifetime();
            removal.erased = erased;
        }

        for (id, partitions) in due {
            if triggers[&id] == Trigger::Erasure && partitions.iter().any(|it| points.has_records(*it)) {
                continue;
            }
            if let Err(error) = self.remove_topic(id, partitions, generation, &points).await {
                tracing::warn!(topic_id = %id, %error, "failed to remove a deleted topic from the bucket; retrying");
            }
        }
        Ok(())
    }

    /// The deleted topics that may be removed. It reports the folders of unknown topics.
    async fn due_topics(
        &self,
        generation: u32,
        unmarked: &mut BTreeMap<Uuid, u32>,
    ) -> Result<BTreeMap<Uuid, Trigger>, RemoteError> {
        let folders = self.store.topic_folders().await?;
        let image = self
            .context
            .raft
            .current_image()
            .ok_or_else(|| RemoteError::retry("the metadata is not current"))?;
        let (existing, others): (BTreeSet<Uuid>, _) =
            folders.into_iter().partition(|id| image.topic_by_id(*id).is_some());
        self.ownership.add_stored_topics(existing);
        unmarked.retain(|id, _| others.contains(id));
        drop(image);

        let mut due = BTreeMap::new();
        for id in others {
            match self.stored_mark(id, generation).await {
                Ok(Some(mark)) => due.extend(self.removal_trigger(mark.time).map(|trigger| (id, trigger))),
                Ok(None) => report_unmarked(id, unmarked.entry(id).or_default()),
                Err(error) => {
                    tracing::warn!(topic_id = %id, %error, "failed to read the mark of a deleted topic; retrying");
                }
            }
        }
        Ok(due)
    }

    /// `None` while a topic that was marked at this time must stay.
    fn removal_trigger(&self, marked: TimestampMs) -> Option<Trigger> {
        let image = self.context.metadata.image();
        let newest_point = image.backup_value(BackupKey::PointTime).map(TimestampMs);

        if self.context.node.configs(&image).has_backup() && newest_point <= Some(marked) {
            // A point that was begun before the deletion may still come to need the topic's heads.
            None
        } else if self.context.has_delay_passed(marked) {
            Some(Trigger::DelayPassed)
        } else if self.context.erased_time() > Some(TimestampMs(marked.0.saturating_sub(MARK_LAG_MS))) {
            Some(Trigger::Erasure)
        } else {
            None
        }
    }

    /// Heads go first, so that none names a missing object, and the mark goes last.
    async fn remove_topic(
        &self,
        id: Uuid,
        partitions: Vec<PartitionId>,
        generation: u32,
        points: &KeptPoints,
    ) -> Result<(), RemoteError> {
        let exists = self.context.raft.committed_image().1.topic_by_id(id).is_some();
        assert!(!exists, "topic {id} is removed from the bucket although it exists");
        let any_leader = Writer { generation, epoch: LeaderEpoch(i32::MAX) };

        let mut is_needed = false;
        for partition in partitions {
            // A restore reads the heads, and the objects that only they name.
            if self
                .context
                .metadata
                .image()
                .unfinished_topic_restores()
                .any(|restore| restore.source_id == id)
            {
                return Ok(());
            }

            let Some(head) = Garbage::head_of_deleted(partition, points) else {
                is_needed = true;
                continue;
            };
            self.deletions.delete_all(&mut vec![head]).await?;

            let folder = keys::partition(id, partition.1);
            let listing = self.store.list_partition(&folder).await?;
            if listing.has_head {
                return Err(RemoteError::retry(format!(
                    "the store still lists the deleted head in {folder}"
                )));
            }

            let later_points = self.later_points(points).await?;
            let sweep = FolderSweep::new(partition, listing, None, any_leader, points, later_points);
            let mut outcome = self.find_garbage(&folder, sweep).await?;
            self.deletions.delete_all(&mut outcome.garbage).await?;
            is_needed |= outcome.has_manifests;
        }

        if is_needed {
            return Ok(());
        }
        self.deletions.delete_all(&mut vec![Garbage::deletion_mark(id)]).await
    }
}

fn report_unmarked(id: Uuid, listing_count: &mut u32) {
    *listing_count = listing_count.saturating_add(1);
    if *listing_count == REPORTED_LISTING {
        tracing::warn!(
            folder = keys::topic(id),
            "the bucket has a topic that this cluster neither has nor has deleted; keeping it. Give each cluster its own \
             prefix, export it with `ottla remote export`, or delete the folder once no recovery point has the topic"
        );
    }
}
