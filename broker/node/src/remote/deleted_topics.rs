//! Removes the folders of deleted topics. It compares the bucket with the metadata, so an outage leaks nothing.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use env::{Env, PutCondition};
use model::{TimestampMs, Uuid};
use remote::{DeletionMark, keys};

use super::ownership::Role;
use super::{RemoteError, RemoteOwner, RemoteStorage};

/// A folder whose topic is not in the metadata.
#[derive(Clone, Copy)]
enum Unknown {
    /// Seen once. The topic may be newer than this broker's metadata.
    New,
    Deleted(TimestampMs),
    /// An earlier owner wrote it.
    Foreign,
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    pub(super) async fn deleted_topics_loop(self: Arc<Self>) {
        let (mut unknown, mut has_listed) = (BTreeMap::new(), false);
        loop {
            self.node.env.sleep(self.config.check_interval).await;
            let Role::Owner(generation) = self.role() else { continue };
            let image = self.metadata.image();
            self.stored_topics.lock().retain(|id| image.topic_by_id(*id).is_some());
            let first = image.cluster.brokers.values().find(|broker| !broker.fenced).map(|broker| broker.id);
            let is_responsible = first == Some(self.node.config.node_id);
            drop(image);
            if is_responsible || !has_listed {
                match self.compare_topics(is_responsible.then_some(generation), &mut unknown).await {
                    Ok(()) => has_listed = true,
                    Err(error) => {
                        tracing::debug!(%error, "failed to list the topics in the bucket; retrying")
                    }
                }
            }
        }
    }

    /// Only the broker with a `generation` deletes. The others learn which topics were tiered before they started.
    async fn compare_topics(
        &self,
        generation: Option<u32>,
        unknown: &mut BTreeMap<Uuid, Unknown>,
    ) -> Result<(), RemoteError> {
        let folders = self.store.folders(keys::TOPICS).await?;
        let image =
            self.raft.current_image().ok_or_else(|| RemoteError::retry("the metadata is not current"))?;
        let (existing, others): (Vec<Uuid>, Vec<Uuid>) = folders
            .iter()
            .filter_map(|name| name.parse::<Uuid>().ok())
            .partition(|id| image.topic_by_id(*id).is_some());
        drop(image);
        for id in existing {
            let is_new = self.stored_topics.lock().insert(id);
            self.ownership.lock().has_news |= is_new;
        }
        let before = std::mem::take(unknown);
        let Some(generation) = generation else { return Ok(()) };
        for id in others {
            let state = match before.get(&id) {
                None => Unknown::New,
                Some(state) => self.advance(id, *state, generation).await.unwrap_or_else(|error| {
                    tracing::warn!(topic_id = %id, %error, "failed to remove a deleted topic from the bucket; retrying");
                    *state
                }),
            };
            unknown.insert(id, state);
        }
        Ok(())
    }

    async fn advance(&self, id: Uuid, state: Unknown, generation: u32) -> Result<Unknown, RemoteError> {
        let age = |time: TimestampMs| {
            Duration::from_millis(self.node.env.wall_clock().0.saturating_sub(time.0).max(0) as u64)
        };
        match state {
            Unknown::New => self.mark(id, generation).await,
            Unknown::Deleted(time) if age(time) >= self.config.delete_delay => {
                self.remove(id).await.map(|()| state)
            }
            _ => Ok(state),
        }
    }

    async fn mark(&self, id: Uuid, generation: u32) -> Result<Unknown, RemoteError> {
        let folder = keys::topic(id);
        let key = format!("{folder}{}", keys::DELETED);
        let stored = self.store.get(&key, DeletionMark::decode).await?;
        if let Some((mark, ..)) = stored.filter(|(mark, ..)| mark.generation == generation) {
            return Ok(Unknown::Deleted(mark.time));
        }
        let (mut topic, mut is_own) = (None, generation == 1);
        for index in self.store.folders(&folder).await? {
            let Some(stored) = self.store.read_head(&format!("{folder}{index}/")).await? else { continue };
            (topic, is_own) = (Some(stored.head.topic.clone()), stored.head.writer.generation == generation);
            if is_own {
                break;
            }
        }
        if !is_own {
            tracing::warn!(
                topic,
                folder,
                "the bucket has a topic of an earlier owner that this cluster lacks; keeping it. \
                Export it with `ottla remote export`, or delete the folder"
            );
            return Ok(Unknown::Foreign);
        }
        let mark = DeletionMark { generation, time: self.node.env.wall_clock() };
        self.check(false).await?;
        self.store.put(&key, vec![mark.encode()], PutCondition::Always).await?;
        tracing::info!(topic, folder, delay = ?self.config.delete_delay, "a topic was deleted; removing it from the bucket after the delay");
        Ok(Unknown::Deleted(mark.time))
    }

    /// Heads go first, so that none names a missing object, and the mark goes last.
    async fn remove(&self, id: Uuid) -> Result<(), RemoteError> {
        let topic = keys::topic(id);
        for index in self.store.folders(&topic).await? {
            let (folder, mut page) = (format!("{topic}{index}/"), None);
            self.delete_all(&mut vec![format!("{folder}{}", keys::HEAD)]).await?;
            loop {
                let listing = self.store.list(&folder, page.as_deref()).await?;
                self.delete_all(&mut listing.objects.iter().map(|name| format!("{folder}{name}")).collect())
                    .await?;
                page = listing.next_page;
                if page.is_none() {
                    break;
                }
            }
        }
        self.delete_all(&mut vec![format!("{topic}{}", keys::DELETED)]).await
    }
}
