//! Removes the folders of deleted topics: a broker that knew the topic marks its folder, and one broker removes the marked
//! ones after the delay.
//!
//! That the metadata lacks a topic proves nothing, because volumes may have been restored or lost, and clusters may share
//! a cluster id. So each broker keeps the ids of its topics in a file until they are marked.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use env::{Disk, Env, PutCondition};
use model::{TimestampMs, Uuid};
use remote::{DeletionMark, keys};

use super::ownership::Role;
use super::{RemoteError, RemoteOwner, RemoteStorage};

/// In the first log directory, with one topic id on each line.
const FILE_NAME: &str = "remote-topics";
const MARK_INTERVAL: Duration = Duration::from_secs(1);
/// An unmarked folder is reported after this many listings. Its topic may be new, or about to be marked.
const REPORTED_LISTING: u32 = 2;

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    pub(super) async fn mark_loop(self: Arc<Self>) {
        let (env, path) = (&self.node.env, self.logs.dirs.all[0].log_dir.path().join(FILE_NAME));
        // Without the file, a topic that was deleted just before the restart is reported and kept.
        let text = env.disk().read(&path).await.unwrap_or_default();
        let mut saved: BTreeSet<Uuid> = String::from_utf8_lossy(&text).lines().flat_map(str::parse).collect();
        self.stored_topics.lock().extend(&saved);
        self.ownership.lock().has_news = true;
        loop {
            env.sleep(MARK_INTERVAL).await;
            let known = self.stored_topics.lock().clone();
            if known != saved {
                let text: String = known.iter().map(|id| id.to_string() + "\n").collect();
                match env.disk().write_atomic(&path, text.into()).await {
                    Ok(()) => saved.clone_from(&known),
                    Err(error) => {
                        tracing::debug!(path = %path.display(), %error, "failed to write a file; retrying")
                    }
                }
            }
            let deleted = self
                .raft
                .current_image()
                .map(|image| Vec::from_iter(known.into_iter().filter(|id| image.topic_by_id(*id).is_none())));
            for id in deleted.unwrap_or_default() {
                if let Err(error) = self.mark(id).await {
                    tracing::debug!(topic_id = %id, %error, "failed to mark a deleted topic in the bucket; retrying");
                    break;
                }
                self.stored_topics.lock().remove(&id);
            }
        }
    }

    async fn stored_mark(&self, id: Uuid, generation: u32) -> Result<Option<DeletionMark>, RemoteError> {
        let stored = self.store.get(&mark_key(id), DeletionMark::decode).await?;
        Ok(stored.map(|(mark, ..)| mark).filter(|mark| mark.generation == generation))
    }

    /// Also marks a folder that is empty so far, since an upload may still be on its way.
    async fn mark(&self, id: Uuid) -> Result<(), RemoteError> {
        let generation = match self.role() {
            Role::Owner(generation) => generation,
            Role::Reader(_) => return Ok(()),
            Role::Unknown => return Err(RemoteError::retry("the bucket is not checked yet")),
        };
        if self.stored_mark(id, generation).await?.is_none() {
            let mark = DeletionMark { generation, time: self.node.env.wall_clock() };
            self.check(false).await?;
            self.store.put(&mark_key(id), vec![mark.encode()], PutCondition::Always).await?;
            tracing::info!(folder = keys::topic(id), delay = ?self.config.delete_delay,
                "a topic was deleted; removing it from the bucket after the delay");
        }
        Ok(())
    }

    /// Whether this is the unfenced broker with the lowest id, which works for the whole cluster.
    pub(crate) fn is_first_broker(&self) -> bool {
        self.metadata
            .image()
            .cluster
            .brokers
            .values()
            .find(|it| !it.fenced)
            .is_some_and(|it| it.id == self.node.config.node_id)
    }

    pub(super) async fn removal_loop(self: Arc<Self>) {
        let mut unmarked = BTreeMap::new();
        loop {
            self.node.env.sleep(self.config.check_interval).await;
            if let Role::Owner(generation) = self.role()
                && self.is_first_broker()
                && !self.metadata.image().is_restoring()
                && let Err(error) = self.remove_marked(generation, &mut unmarked).await
            {
                tracing::debug!(%error, "failed to remove old recovery points and deleted topics; retrying");
            }
        }
    }

    /// `unmarked` counts the listings of each folder that has neither a topic nor a mark.
    async fn remove_marked(
        &self,
        generation: u32,
        unmarked: &mut BTreeMap<Uuid, u32>,
    ) -> Result<(), RemoteError> {
        let oldest_point = self.remove_old_points().await?;
        let folders = self.store.folders(keys::TOPICS).await?;
        let image =
            self.raft.current_image().ok_or_else(|| RemoteError::retry("the metadata is not current"))?;
        let (existing, others): (BTreeSet<Uuid>, _) = folders
            .iter()
            .flat_map(|name| name.parse::<Uuid>())
            .partition(|id| image.topic_by_id(*id).is_some());
        drop(image);
        self.stored_topics.lock().extend(existing);
        unmarked.retain(|id, _| others.contains(id));
        for id in others {
            match self.remove_if_due(id, generation, oldest_point).await {
                Ok(true) => {}
                Ok(false) => {
                    if *unmarked.entry(id).and_modify(|count| *count += 1).or_insert(1) == REPORTED_LISTING {
                        tracing::warn!(
                            folder = keys::topic(id),
                            "the bucket has a topic that this cluster neither has nor has deleted; keeping it. Give each \
                             cluster its own prefix, export it with `ottla remote export`, or delete the folder"
                        );
                    }
                }
                Err(error) => {
                    tracing::warn!(topic_id = %id, %error, "failed to remove a deleted topic from the bucket; retrying");
                }
            }
        }
        Ok(())
    }

    /// Returns whether it is marked. Heads go first, so that none names a missing object, and the mark goes last.
    async fn remove_if_due(
        &self,
        id: Uuid,
        generation: u32,
        oldest_point: Option<TimestampMs>,
    ) -> Result<bool, RemoteError> {
        let Some(mark) = self.stored_mark(id, generation).await? else { return Ok(false) };
        if !self.has_delay_passed(mark.time) || oldest_point.is_some_and(|time| time <= mark.time) {
            return Ok(true);
        }
        let topic = keys::topic(id);
        for index in self.store.folders(&topic).await? {
            let folder = format!("{topic}{index}/");
            self.delete_folder(&folder, format!("{folder}{}", keys::HEAD)).await?;
        }
        self.delete_all(&mut vec![mark_key(id)]).await.map(|()| true)
    }
}

fn mark_key(id: Uuid) -> String {
    format!("{}{}", keys::topic(id), keys::DELETED)
}
