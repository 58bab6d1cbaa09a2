//! Gives a leader of a topic that is being restored the records in the folder of its source.
//!
//! The new topic has its own id, and so its own folder. A tiered one gets copies of the source's objects there, which never
//! touch a disk. Its head says how far that has come, so any leader continues it.

use std::sync::Arc;

use controller::config::broker_settings;
use env::{Env, PutCondition};
use futures::{StreamExt, TryStreamExt};
use image::TopicRestore;
use model::LeaderEpoch;
use remote::{Entry, Head, PointTopic, Writer, keys};
use restore::{RestoreEnd, Timeline};

use super::Restores;
use super::refill::RefillRate;
use super::refill::Tail;
use crate::remote::upload::{HeadWriter, Leadership};
use crate::remote::{RemoteError, RemoteErrorKind, RemoteOwner};

/// How many objects share one write of the head.
const OBJECTS_PER_COMMIT: usize = 16;
const CONCURRENT_COPIES: usize = 2;

/// How much a topic's restore takes from the live head of a source partition.
pub(crate) fn topic_restore_end(restore: &TopicRestore, index: i32) -> RestoreEnd {
    if !restore.uses_live_heads {
        return RestoreEnd::AtPoint;
    }
    restore.limits.get(&index).map_or(RestoreEnd::UNLIMITED, |limit| RestoreEnd::UpTo(*limit))
}

impl<E: Env, P: RemoteOwner<E>> Restores<E, P> {
    /// The points of a topic's restore.
    pub(crate) async fn read_timeline(&self, restore: &TopicRestore) -> Result<Timeline, RemoteError> {
        let is_source = |topic: &PointTopic| topic.id == restore.source_id;
        let mut timeline =
            Timeline::read(self.reads.reader(), &restore.points, restore.until, &is_source).await?;

        // The description stays for as long as the restore is unfinished, so every broker reads the same.
        if restore.uses_live_heads {
            timeline.deleted = self.context.metadata.image().deleted_topic(restore.source_id);
        }
        Ok(timeline)
    }

    /// The records of one partition; `None` if the backup has none.
    pub(crate) async fn topic_tail(
        &self,
        restore: &TopicRestore,
        index: i32,
    ) -> Result<Option<Tail>, RemoteError> {
        let reader = self.reads.reader();
        let timeline = self.cached_timeline(restore).await?;
        let topic =
            timeline.topic(restore.source_id).filter(|topic| (index as usize) < topic.partitions.len());
        let Some(topic) = topic else { return Ok(None) };

        let end = topic_restore_end(restore, index);
        let mut live = None;
        if end != RestoreEnd::AtPoint {
            live = match reader.live_head(&keys::partition(topic.id, index)).await {
                // The points do not depend on a corrupt head, and the plan has warned of it.
                Err(error) if error.kind == RemoteErrorKind::Missing => None,
                read => read?,
            };
        }

        let Some(log) = timeline.restored_log(reader, (&topic, index), live.as_ref(), end).await? else {
            return Ok(None);
        };
        let ending = log.ending(reader).await?;
        Ok(Some(Tail { log, ending, rate: RefillRate::TopicRestore }))
    }

    /// Spares each further partition the reading of the points.
    async fn cached_timeline(&self, restore: &TopicRestore) -> Result<Arc<Timeline>, RemoteError> {
        let mut cached = self.topic_origin.lock().await;
        if let Some((_, timeline)) = cached.as_ref().filter(|(id, _)| *id == restore.topic_id) {
            return Ok(Arc::clone(timeline));
        }

        let timeline = Arc::new(self.read_timeline(restore).await?);
        *cached = Some((restore.topic_id, Arc::clone(&timeline)));
        Ok(timeline)
    }

    /// Makes the head of a tiered partition name copies of the objects that its restore [keeps](restore::Ending::kept).
    pub(crate) async fn copy_objects(
        &self,
        partition: &P,
        epoch: LeaderEpoch,
        tail: &Tail,
    ) -> Result<(), RemoteError> {
        let source = tail.log.folder.as_str();
        let kept = &tail.ending.kept;
        let writer = Writer {
            generation: self.ownership.owned_generation().ok_or_else(|| self.ownership.not_owned())?,
            epoch,
        };

        let mut own =
            HeadWriter::open(&self.uploads, partition, Leadership { writer, is_in_bucket: true }, None)
                .await?;
        if own.version.is_none() {
            own.head = Head {
                was_compacted: kept.was_compacted,
                ..Head::empty(&partition.topic_partition().topic, writer, kept.log_start)
            };
        }

        while own.head.end() < kept.end() {
            let mut objects = self.store.objects_around(source, kept, own.head.end()).await?;
            objects.retain(|object| object.end > own.head.end());
            objects.truncate(OBJECTS_PER_COMMIT);

            let copies = futures::stream::iter(objects).map(|object| self.copy_object(&own, source, object));
            let copies: Vec<Entry> = copies.buffered(CONCURRENT_COPIES).boxed().try_collect().await?;

            own.head.objects.extend(copies);
            own.head.epochs = kept.epochs.clone();
            own.head.epochs.truncate_to(own.head.end());
            own.commit().await?;
            self.end_claim(partition);
        }
        Ok(())
    }

    /// The size of the objects that a leader has copied so far.
    pub(crate) fn copied_bytes(&self, partition: &P) -> u64 {
        self.store.cached_head(&partition.folder()).map_or(0, |stored| stored.head.size_bytes())
    }

    /// The copy has this leader in its name, so no former leader's sweep deletes it.
    async fn copy_object(
        &self,
        own: &HeadWriter<'_, E, P>,
        source: &str,
        object: Entry,
    ) -> Result<Entry, RemoteError> {
        let store = &self.store;
        let size_bytes = object.snapshot_range().end;

        let upload_quota =
            || self.context.setting(broker_settings::REMOTE_LOG_MANAGER_COPY_MAX_BYTES_PER_SECOND);
        self.pace_refill(size_bytes, RefillRate::TopicRestore).await;
        store.writes.rate_limit.pace(&self.context.node.env, size_bytes, upload_quota).await;
        let _memory = self.uploads.reserve_upload(size_bytes).await;

        let source_key = object.data_key(source);
        let read = || {
            store.get_range(&source_key, 0..size_bytes, |bytes| object.verify(bytes).map(|()| bytes.clone()))
        };
        let bytes = self.reads.reader().retrying(read).await?;

        own.check_leadership()?;
        let copy = Entry { writer: own.writer, ..object };
        let key = copy.data_key(&own.folder);
        self.reads.reader().retrying(|| store.put(&key, vec![bytes.clone()], PutCondition::Always)).await?;
        Ok(copy)
    }
}
