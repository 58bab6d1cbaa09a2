//! A partition's head as this cluster sees it. In a restored cluster, that begins as what its recovery point has.
//!
//! The object `head` is the original cluster's until a leader of the restored one replaces it, which in a drill never
//! happens. Until then every reader builds the head from the point's manifest and from the later objects that continue it.
//! The first write after a takeover stores that head, so all other code treats a restore like a lost disk.

use std::collections::BTreeMap;
use std::sync::Arc;

use env::Env;
use image::{BackupKey, MetadataImage, restore_limit_key};
use model::{Offset, TimestampMs, Uuid};
use remote::{Entry, Head, PartitionId, PointContent, PointTopic, Writer, continued, keys};

use super::lookup::StoredHead;
use super::{RemoteError, RemoteErrorKind, RemoteOwner, RemoteStorage, with_log};

/// The topics of the point from which this cluster was restored; none if that has expired.
pub(super) type Origin = BTreeMap<Uuid, PointTopic>;

/// Where the restore of a partition ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RestoreEnd {
    /// With the records of its point.
    AtPoint,
    /// With the last later object that continues them, and ends by this offset.
    UpTo(Offset),
}

impl RestoreEnd {
    pub(crate) const UNLIMITED: Self = Self::UpTo(Offset(i64::MAX));

    /// As the restore has stored it.
    pub(crate) fn from_metadata(image: &MetadataImage, (topic, index): PartitionId) -> Self {
        if let Some(limit) =
            image.backup_text(&restore_limit_key(topic, index)).and_then(|it| it.parse().ok())
        {
            Self::UpTo(Offset(limit))
        } else if image.backup_value(BackupKey::RestoreEndsAtPoint) == Some(true) {
            Self::AtPoint
        } else {
            Self::UNLIMITED
        }
    }
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    /// Reads a partition's head, and caches it.
    pub(super) async fn read_head(&self, partition: &P) -> Result<Option<Arc<StoredHead>>, RemoteError> {
        let folder = partition.folder();
        let stored = self.store.get_head(&folder).await;
        let stored = match self.origin_point() {
            Some(point) => Box::pin(self.apply_origin(partition, &point, stored)).await?,
            None => stored?,
        };

        self.store.cache.remove(&keys::head(&folder));
        Ok(stored.map(|stored| self.store.cache_head(&folder, stored)))
    }

    /// The point from which this cluster was restored, for as long as its leaders may need it. That ends one deletion delay
    /// after the cluster's own backup has begun.
    pub(crate) fn origin_point(&self) -> Option<String> {
        let image = self.metadata.image();
        let name = image.backup_value(BackupKey::RestorePoint)?;

        let has_own_point = image.backup_value::<String>(BackupKey::Point).is_some();
        let since = image.backup_value(BackupKey::Since).map(TimestampMs);
        let is_over = has_own_point && since.is_some_and(|since| self.has_delay_passed(since));
        (!is_over).then_some(name)
    }

    /// Replaces the original cluster's head by the restored one.
    async fn apply_origin(
        &self,
        partition: &P,
        point: &str,
        stored: Result<Option<StoredHead>, RemoteError>,
    ) -> Result<Option<StoredHead>, RemoteError> {
        let image = self.metadata.image();
        let is_drill = self.is_drill();

        let live = match &stored {
            Ok(stored) => stored.as_ref().map(|stored| &stored.head),
            // The point does not depend on a corrupt head. Once this cluster has written heads, it may be one of those.
            Err(error) if error.kind == RemoteErrorKind::Missing && (is_drill || image.is_restoring()) => {
                None
            }
            Err(_) => return stored,
        };
        let is_replaced =
            live.map(|it| it.writer.generation) > image.backup_value(BackupKey::RestoreGeneration);
        if is_replaced && !is_drill {
            return stored;
        }

        let (topic_id, index) = partition.key();
        let origin = self.origin.get_or_try_init(|| self.read_origin(point)).await?;
        let Some(topic) = origin.get(&topic_id).filter(|topic| (index as usize) < topic.partitions.len())
        else {
            return stored;
        };

        let end = RestoreEnd::from_metadata(&image, partition.key());
        let head = match self.restored_head(topic, index, live, end).await {
            Ok(Some(head)) => head,
            Ok(None) => return stored,
            // The point has expired. A drill goes on with what the original still has.
            Err(error) if error.kind == RemoteErrorKind::Missing && !image.is_restoring() => return stored,
            Err(error) => return Err(error),
        };
        // Other brokers of the drill may have taken the bucket over, and have uploaded its own records since.
        if is_replaced
            && !image.is_restoring()
            && head.end() < with_log(partition, |log| log.local_start_offset())?
        {
            return stored;
        }

        let version = match stored {
            Ok(stored) => stored.and_then(|stored| stored.version),
            Err(_) => {
                let corrupt =
                    self.store.get(&keys::head(&partition.folder()), |_| Ok::<_, String>(())).await?;
                corrupt.map(|(_, version, _)| version)
            }
        };
        Ok(Some(StoredHead { head, version }))
    }

    async fn read_origin(&self, name: &str) -> Result<Origin, RemoteError> {
        match self.read_point(name).await? {
            Some(point) => {
                Ok(self.read_topics(&point).await?.into_iter().map(|topic| (topic.id, topic)).collect())
            }
            None if self.metadata.image().is_restoring() => {
                Err(RemoteError::missing(&keys::point_complete(name)))
            }
            None => Ok(Origin::new()),
        }
    }

    /// The object `head` in a folder, whoever wrote it.
    pub(crate) async fn live_head(&self, folder: &str) -> Result<Option<Head>, RemoteError> {
        Ok(self.store.get_head(folder).await?.map(|stored| stored.head))
    }

    /// Whether the live head no longer has the entry that it had at `offset` when it was `before`.
    pub(crate) async fn has_replaced(
        &self,
        folder: &str,
        before: &Head,
        offset: Offset,
    ) -> Result<bool, RemoteError> {
        let Some(entry) = before.entries().find(|entry| offset < entry.end) else { return Ok(false) };
        Ok(self.live_head(folder).await?.is_none_or(|now| now.entries().all(|other| other != entry)))
    }

    /// The head with which a restore of a partition begins. `None` if neither the point nor the `live` head has it.
    pub(crate) async fn restored_head(
        &self,
        topic: &PointTopic,
        index: i32,
        live: Option<&Head>,
        end: RestoreEnd,
    ) -> Result<Option<Head>, RemoteError> {
        let folder = keys::partition(topic.id, index);
        let partition = &topic.partitions[index as usize];
        let empty = |start| Head::empty(&topic.name, Writer { generation: 0, epoch: partition.epoch }, start);

        let saved = match &partition.content {
            PointContent::Saved(log) | PointContent::Stale(log, _) => {
                self.read_manifest(&folder, partition).await?.unwrap_or_else(|| empty(log.start))
            }
            // The point names no objects, so the live head is all there is, unless a damaged object limits it.
            PointContent::LowerBound | PointContent::Absent => {
                if live.is_none() || end == RestoreEnd::AtPoint || end == RestoreEnd::UNLIMITED {
                    return Ok(live.cloned());
                }
                empty(Offset(0))
            }
        };
        let Some(live) = live else { return Ok(Some(saved)) };

        let mut head = match end {
            RestoreEnd::AtPoint => saved,
            RestoreEnd::UpTo(limit) => {
                continued(&saved, live, &self.objects_ending_in(&folder, live, saved.end(), limit).await?)
            }
        };
        head.has_manifests |= live.has_manifests;
        head.protected_until = live.protected_until;
        // A takeover discards later records, so their objects stay for the deletion delay.
        if head.objects.last() != live.objects.last() {
            head.protected_until = self.end_of_delay(self.node.env.wall_clock());
        }
        Ok(Some(head))
    }

    /// A head's objects whose end offset is from `first` to `last`, up to a page that cannot be read.
    async fn objects_ending_in(
        &self,
        folder: &str,
        head: &Head,
        first: Offset,
        last: Offset,
    ) -> Result<Vec<Entry>, RemoteError> {
        let is_selected = |object: &&Entry| (first..=last).contains(&object.end);

        let mut objects = Vec::new();
        for entry in head.pages.iter().filter(|page| page.end >= first && page.start < last) {
            match self.retrying(|| self.store.page(folder, entry)).await {
                Ok(page) => objects.extend(page.0.iter().filter(is_selected)),
                Err(error) if error.kind == RemoteErrorKind::Missing => return Ok(objects),
                Err(error) => return Err(error),
            }
        }

        objects.extend(head.objects.iter().filter(is_selected));
        Ok(objects)
    }

    /// The object with a head's log start offset.
    pub(crate) async fn oldest_object(
        &self,
        folder: &str,
        head: &Head,
    ) -> Result<Option<Entry>, RemoteError> {
        self.store.object_at(folder, head, head.log_start).await
    }
}
