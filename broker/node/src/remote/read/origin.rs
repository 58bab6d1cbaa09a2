//! A partition's head as this cluster sees it. In a restored cluster, that begins as what its recovery point has.
//!
//! The object `head` is the original cluster's until a leader of the restored one replaces it, which in a drill never
//! happens. Until then every reader builds the head from the point's manifest and from the later objects that continue it.
//! The first write after a takeover stores that head, so all other code treats a restore like a lost disk.
//!
//! A restore to a time or to a cut may end within an object or a transaction. Its head stops before those, and the leader downloads
//! the rest as a tail.

use std::sync::Arc;

use env::Env;
use image::{BackupKey, MetadataImage, restore_limit_key};
use model::{Offset, TimestampMs};
use remote::{Head, PartitionId, keys};
use restore::{RestoreEnd, RestoredLog, Timeline};

use super::Reads;
use crate::remote::context::with_log;
use crate::remote::store::StoredHead;
use crate::remote::{RemoteError, RemoteErrorKind, RemoteOwner};

/// Where the restore of this cluster ends a partition.
pub(crate) fn restore_end(image: &MetadataImage, (topic, index): PartitionId) -> RestoreEnd {
    if let Some(limit) = image.backup_text(&restore_limit_key(topic, index)).and_then(|it| it.parse().ok()) {
        RestoreEnd::UpTo(Offset(limit))
    } else if image.backup_value(BackupKey::RestoreEndsAtPoint) == Some(true) {
        RestoreEnd::AtPoint
    } else {
        RestoreEnd::UNLIMITED
    }
}

/// The names of the points of this cluster's restore, and the time at which it ends. `None` until it has stored them.
pub(crate) fn restore_points(image: &MetadataImage) -> Option<(Vec<String>, Option<TimestampMs>)> {
    let mut names = vec![image.backup_value(BackupKey::RestorePoint)?];
    let later = image.backup_text(BackupKey::RestoreLaterPoints.name()).unwrap_or_default();
    names.extend(later.split_whitespace().map(str::to_owned));

    Some((names, image.backup_value(BackupKey::RestoreUntil).map(TimestampMs)))
}

impl<E: Env, P: RemoteOwner<E>> Reads<E, P> {
    /// Reads a partition's head, and caches it.
    pub(crate) async fn read_head(&self, partition: &P) -> Result<Option<Arc<StoredHead>>, RemoteError> {
        let folder = partition.folder();
        let stored = self.store.get_head(&folder).await;
        let stored = match self.origin_point() {
            Some(_) => Box::pin(self.apply_origin(partition, stored)).await?,
            None => stored?,
        };

        self.store.cache.remove(&keys::head(&folder));
        Ok(stored.map(|stored| self.store.cache_head(&folder, stored)))
    }

    /// The point from which this cluster was restored, for as long as its leaders may need it. That ends one deletion delay
    /// after the cluster's own backup has begun.
    pub(crate) fn origin_point(&self) -> Option<String> {
        let image = self.context.metadata.image();
        let name = image.backup_value(BackupKey::RestorePoint)?;

        let has_own_point = image.backup_value::<String>(BackupKey::Point).is_some();
        let since = image.backup_value(BackupKey::Since).map(TimestampMs);
        let is_over = has_own_point && since.is_some_and(|since| self.context.has_delay_passed(since));
        (!is_over).then_some(name)
    }

    /// Replaces the original cluster's head by the restored one.
    async fn apply_origin(
        &self,
        partition: &P,
        stored: Result<Option<StoredHead>, RemoteError>,
    ) -> Result<Option<StoredHead>, RemoteError> {
        let image = self.context.metadata.image();
        let is_drill = self.ownership.is_drill();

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

        let live_start = live.map(|live| live.log_start);
        let head = match self.restored_head(partition, live).await {
            Ok(Some(head)) => head,
            Ok(None) => return stored,
            // The point has expired. A drill goes on with what the original still has.
            Err(error) if error.kind == RemoteErrorKind::Missing && !image.is_restoring() => return stored,
            Err(error) => return Err(error),
        };
        // The log goes beyond this head if other brokers of the drill have taken the bucket over and uploaded its own records,
        // or if 0.4.0 has restored it, which took more of the live head.
        let may_have_more = is_replaced || live_start.is_some_and(|start| start <= head.log_start);
        if may_have_more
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

    /// The head with which a restored partition begins. `None` if neither the points nor the `live` head have it.
    async fn restored_head(&self, partition: &P, live: Option<&Head>) -> Result<Option<Head>, RemoteError> {
        let Some(log) = self.restored_log(partition, live).await? else { return Ok(None) };
        let mut head = if self.has_tail(&log) { log.ending(self.reader()).await?.kept } else { log.head };
        let Some(live) = live else { return Ok(Some(head)) };

        head.has_manifests |= live.has_manifests;
        head.protected_until = live.protected_until;
        // A takeover discards later records, so their objects stay for the deletion delay.
        if head.objects.last() != live.objects.last() {
            head.protected_until = self.context.end_of_delay(self.context.timestamp());
        }
        Ok(Some(head))
    }

    /// Whether the head of a restored log stops before its last records.
    pub(crate) fn has_tail(&self, log: &RestoredLog) -> bool {
        let ends_at_time =
            self.context.metadata.image().backup_value::<i64>(BackupKey::RestoreUntil).is_some();
        ends_at_time || log.end < log.head.end()
    }

    /// The records that the restore of this cluster gives a partition.
    pub(crate) async fn restored_log(
        &self,
        partition: &P,
        live: Option<&Head>,
    ) -> Result<Option<RestoredLog>, RemoteError> {
        let (topic_id, index) = partition.key();
        let Some(timeline) = self.origin.get_or_try_init(|| self.read_origin()).await? else {
            return Ok(None);
        };
        let Some(topic) = timeline.topic(topic_id).filter(|topic| (index as usize) < topic.partitions.len())
        else {
            return Ok(None);
        };

        let end = restore_end(&self.context.metadata.image(), partition.key());
        timeline.restored_log(self.reader(), (&topic, index), live, end).await
    }

    async fn read_origin(&self) -> Result<Option<Timeline>, RemoteError> {
        let image = self.context.metadata.image();
        let (names, until) =
            restore_points(&image).ok_or_else(|| RemoteError::retry("the metadata is not current"))?;

        for name in &names {
            if !image.is_restoring() && self.store.read_point(name).await?.is_none() {
                return Ok(None);
            }
        }
        Timeline::read(self.reader(), &names, until, &|_| true).await.map(Some)
    }
}
