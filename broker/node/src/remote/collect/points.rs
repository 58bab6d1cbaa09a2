//! Reads, writes and deletes the objects of recovery points. `backup` decides what they contain and how long they stay.

use std::collections::BTreeSet;

use bytes::Bytes;
use env::{Env, ObjectVersion, PutCondition};
use remote::{Garbage, KeptPoints, LaterPoints, PartitionId, Pins, PointIndex, PointTopic, Section, keys};
use restore::Reader;

use super::Collector;
use crate::remote::{RemoteError, RemoteErrorKind, RemoteOwner};

/// Which objects of a revoked point are deleted.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum PointParts {
    All,
    /// The topics show the sweeps which manifests the point has released, even if a listing lacks them.
    AllButTopics,
}

impl<E: Env, P: RemoteOwner<E>> Collector<E, P> {
    /// What the points with these `names`, which are all of the bucket, say about some partitions.
    pub(super) async fn read_kept_points(
        &self,
        names: &[String],
        partitions: Vec<PartitionId>,
    ) -> Result<KeptPoints, RemoteError> {
        let (pins, _) = self.reads.reader().retrying(|| self.store.read_pins()).await?;

        let mut points = KeptPoints::new(partitions);
        mistakes::inject!(EmptiedFolderIsAnUnfinishedPoint => let names = &self.store.folders(keys::POINTS).await?);
        for name in names {
            match self.reads.reader().retrying(|| self.read_topics_by_name(name)).await {
                Ok(Some(topics)) => points.add_complete(name, &topics),
                // Only a complete point is pinned, so its `complete` is lost, and may be put back.
                Ok(None) if pins.keeps(name) => points.add_unreadable(name),
                Ok(None) => self.add_incomplete(&mut points, name).await?,
                Err(error) if error.is_corruption() => points.add_unreadable(name),
                Err(error) => return Err(error),
            }
        }
        Ok(points)
    }

    async fn add_incomplete(&self, points: &mut KeptPoints, name: &str) -> Result<(), RemoteError> {
        let is_begun = self.store.is_point_begun(name).await?;
        mistakes::inject!(EmptiedFolderIsAnUnfinishedPoint => let is_begun = true);
        if is_begun {
            points.add_unfinished(name);
        } else {
            points.add_revoked(name, &self.reads.reader().remaining_topics(name).await?);
        }
        Ok(())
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

    /// Deletes objects in the folder of a point that is revoked.
    pub(crate) async fn delete_parts(
        &self,
        name: &str,
        parts: PointParts,
        pins: &Pins,
    ) -> Result<(), RemoteError> {
        let folder = keys::point(name);
        let mut found = BTreeSet::new();
        self.store.for_each_object(&folder, |part| found.extend([format!("{folder}{part}")])).await?;

        // Parts are numbered without a gap, so those that the listing lacks can be found.
        let reader = self.reads.reader();
        for section in [Section::Topics, Section::Metadata, Section::Offsets] {
            for key in (0..).map(|index| keys::point_part(name, section, index)) {
                if !found.contains(&key) && !reader.exists(&key).await? {
                    break;
                }
                found.insert(key);
            }
        }
        let cut = keys::point_cut(name);
        if !found.contains(&cut) && reader.exists(&cut).await? {
            found.insert(cut);
        }

        if parts == PointParts::AllButTopics {
            let topics = format!("{folder}{}-", Section::Topics.name());
            found.retain(|key| !key.starts_with(&topics));
        }
        let mut garbage = found.into_iter().map(|key| Garbage::in_point(name, key, pins)).collect();
        self.deletions.delete_all(&mut garbage).await
    }

    /// Changes the index of the points, which is written anew if it is missing or corrupt.
    pub(crate) async fn update_index(&self, added: &[String], removed: &[String]) -> Result<(), RemoteError> {
        let (stored, version) = match self.store.get(keys::POINT_INDEX, PointIndex::decode).await {
            Ok(found) => found.map(|(index, version, _)| (index, version)).unzip(),
            Err(error) if error.kind == RemoteErrorKind::Missing => {
                tracing::warn!(
                    object = keys::POINT_INDEX,
                    "the index of the recovery points is corrupt; writing it again from the listing"
                );
                let corrupt = self.store.get(keys::POINT_INDEX, |_| Ok::<_, String>(())).await?;
                (None, corrupt.map(|(_, version, _)| version))
            }
            Err(error) => return Err(error),
        };

        let mut index = stored.clone().unwrap_or_default();
        index.0.extend(added.iter().cloned());
        for name in removed {
            index.0.remove(name);
        }
        if stored.as_ref() == Some(&index) || version.is_none() && index.0.is_empty() {
            return Ok(());
        }

        // The condition keeps a former coordinator from dropping a point that its successor has added.
        self.ownership.confirm_ownership().await?;
        let condition = version.map_or(PutCondition::IfAbsent, PutCondition::IfMatch);
        self.store.put(keys::POINT_INDEX, vec![index.encode()], condition).await.map(drop)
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
