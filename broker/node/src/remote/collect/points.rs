//! Reads, writes and deletes the objects of recovery points. `backup` decides what they contain and how long they stay.

use bytes::Bytes;
use env::{Env, ObjectVersion, PutCondition};
use remote::{Garbage, KeptPoints, LaterPoints, PartitionId, Pins, PointTopic, keys};
use restore::Reader;

use super::Collector;
use crate::remote::{RemoteError, RemoteOwner};

impl<E: Env, P: RemoteOwner<E>> Collector<E, P> {
    /// What the points with these `names`, which are all of the bucket, say about some partitions.
    pub(super) async fn read_kept_points(
        &self,
        names: &[String],
        partitions: Vec<PartitionId>,
    ) -> Result<KeptPoints, RemoteError> {
        let (pins, _) = self.reads.reader().retrying(|| self.store.read_pins()).await?;

        let mut points = KeptPoints::new(partitions);
        for name in names {
            match self.reads.reader().retrying(|| self.read_topics_by_name(name)).await {
                Ok(Some(topics)) => points.add_complete(name, &topics),
                // Only a complete point is pinned, so its `complete` is lost, and may be put back.
                Ok(None) if pins.keeps(name) => points.add_unreadable(name),
                Ok(None) => points.add_unfinished(name),
                Err(error) if error.is_corruption() => points.add_unreadable(name),
                Err(error) => return Err(error),
            }
        }
        Ok(points)
    }

    /// `None` unless the point is complete.
    async fn read_topics_by_name(&self, name: &str) -> Result<Option<Vec<PointTopic>>, RemoteError> {
        let Some(point) = self.store.read_point(name).await? else { return Ok(None) };
        Reader::without_retries(&*self.store).topics(&point).await.map(Some)
    }

    /// Lists the points again. The caller has already listed the folder that it sweeps.
    pub(super) async fn later_points(&self, known: &KeptPoints) -> Result<LaterPoints, RemoteError> {
        let is_unchanged = self.store.point_names().await? == known.names();
        Ok(if is_unchanged { LaterPoints::None } else { LaterPoints::Possible })
    }

    /// The point that was begun last; `None` while this broker's metadata is not current.
    pub(crate) fn current_started_point(&self) -> Option<String> {
        self.context.raft.current_image()?.backup_value(image::BackupKey::StartedPoint)
    }

    /// Writes an object of a point, if this cluster still owns the bucket in that generation.
    pub(crate) async fn write_for_point(
        &self,
        generation: u32,
        key: &str,
        bytes: Bytes,
    ) -> Result<(), RemoteError> {
        if self.ownership.confirm_ownership().await? != generation {
            return Err(RemoteError::retry("the bucket's generation has changed"));
        }
        self.store.put(key, vec![bytes], PutCondition::Always).await.map(drop)
    }

    /// Ends these points by deleting their `complete`. Sweeps then find the objects that only they have named.
    pub(crate) async fn revoke_points(&self, names: &[&str], pins: &Pins) -> Result<(), RemoteError> {
        let complete = names.iter().map(|name| Garbage::in_point(name, keys::point_complete(name), pins));
        self.deletions.delete_all(&mut complete.collect()).await
    }

    /// Deletes the folder of a point that is revoked.
    pub(crate) async fn delete_parts(&self, name: &str, pins: &Pins) -> Result<(), RemoteError> {
        let folder = keys::point(name);
        let mut parts = Vec::new();
        let add = |part: &str| parts.push(Garbage::in_point(name, format!("{folder}{part}"), pins));
        self.store.for_each_object(&folder, add).await?;

        self.deletions.delete_all(&mut parts).await
    }

    /// Replaces an object `pins` that is missing or corrupt.
    pub(crate) async fn rewrite_pins(&self, pins: &Pins) -> Result<(), RemoteError> {
        let corrupt = self.store.get(keys::PINS, |_| Ok::<_, String>(())).await?;
        self.write_pins(pins, corrupt.map(|(_, version, _)| version)).await
    }

    /// Replaces the pins that were read in this `version`.
    pub(crate) async fn write_pins(
        &self,
        pins: &Pins,
        version: Option<ObjectVersion>,
    ) -> Result<(), RemoteError> {
        self.ownership.confirm_ownership().await?;
        let condition = version.map_or(PutCondition::IfAbsent, PutCondition::IfMatch);
        self.store.put(keys::PINS, vec![pins.encode()], condition).await.map(drop)
    }
}
