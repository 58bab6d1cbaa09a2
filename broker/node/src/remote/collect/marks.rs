//! Marks the folders of deleted topics. Any broker that knew a topic does that.
//!
//! That the metadata lacks a topic proves nothing, because volumes may have been restored or lost, and clusters may share
//! a cluster id. So each broker keeps the ids of its topics in a file until they are marked.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use env::{Disk, Env, PutCondition};
use model::Uuid;
use remote::{DeletionMark, keys};

use super::Collector;
use crate::remote::ownership::Role;
use crate::remote::{RemoteError, RemoteOwner};

/// In the first log directory, with one topic id on each line.
const FILE_NAME: &str = "remote-topics";
const MARK_INTERVAL: Duration = Duration::from_secs(1);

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
            if self.context.is_first_broker() {
                self.marked_topics.lock().insert(id);
            }
            self.ownership.remove_stored_topic(id);
        }
        Ok(())
    }

    /// Also marks a folder that is empty so far, since an upload may still be on its way.
    async fn mark(&self, id: Uuid, generation: u32) -> Result<(), RemoteError> {
        // An earlier owner's mark is from an earlier deletion, after which a restore has brought the topic back.
        if self.stored_mark(id).await?.is_some_and(|mark| mark.generation == generation) {
            return Ok(());
        }
        self.write_mark(id, generation).await
    }

    /// Begins the deletion delay of a topic.
    pub(super) async fn write_mark(&self, id: Uuid, generation: u32) -> Result<(), RemoteError> {
        let mark = DeletionMark { generation, time: self.context.timestamp() };
        self.ownership.confirm_ownership().await?;
        self.store.put(&keys::deletion_mark(id), vec![mark.encode()], PutCondition::Always).await?;

        tracing::info!(folder = keys::topic(id), delay = ?self.context.delete_delay(),
            "a topic was deleted; removing it from the bucket after the delay");
        Ok(())
    }

    pub(super) async fn stored_mark(&self, id: Uuid) -> Result<Option<DeletionMark>, RemoteError> {
        let stored = self.store.get(&keys::deletion_mark(id), DeletionMark::decode).await?;
        Ok(stored.map(|(mark, ..)| mark))
    }
}
