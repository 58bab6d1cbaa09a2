//! Writes one section of a recovery point, in parts of a bounded size, and reads parts again.

use env::Env;
use remote::{GroupOffset, PointChoice, PointItem, PointTopic, RecoveryPoint, SavedRecord, Section};

use super::Backup;
use crate::remote::RemoteError;

/// A part ends at this size, so that a restore can write it as one batch.
const PART_BYTES: usize = 256 << 10;

pub(super) struct SectionWriter<'a, E: Env, T> {
    backup: &'a Backup<E>,
    point: &'a mut RecoveryPoint,
    /// The items for the next part.
    items: Vec<T>,
    size_bytes: usize,
}

impl<'a, E: Env, T: PointItem> SectionWriter<'a, E, T> {
    pub(super) fn new(backup: &'a Backup<E>, point: &'a mut RecoveryPoint) -> Self {
        Self { backup, point, items: Vec::new(), size_bytes: 0 }
    }

    pub(super) async fn add(&mut self, item: T) -> Result<(), RemoteError> {
        self.size_bytes += item.size_bytes();
        self.items.push(item);

        if self.size_bytes >= PART_BYTES {
            self.write_part().await?;
        }
        Ok(())
    }

    pub(super) async fn finish(mut self) -> Result<(), RemoteError> {
        if self.items.is_empty() { Ok(()) } else { self.write_part().await }
    }

    async fn write_part(&mut self) -> Result<(), RemoteError> {
        let (key, bytes) = self.point.add_part(&self.items);
        self.items.clear();
        self.size_bytes = 0;

        let backup = self.backup;
        let generation = self.point.generation;
        backup.attempt(|| backup.remote.write_for_point(generation, &key, bytes.clone())).await
    }
}

impl<E: Env> Backup<E> {
    pub(super) async fn part<T: PointItem>(
        &self,
        point: &RecoveryPoint,
        index: usize,
    ) -> Result<Vec<T>, RemoteError> {
        self.attempt(|| self.remote.read_part(point, index)).await
    }

    /// A point's topics, by name.
    pub(super) async fn topics_in(&self, point: &RecoveryPoint) -> Result<Vec<PointTopic>, RemoteError> {
        self.attempt(|| self.remote.read_topics(point)).await
    }

    /// Checks that a point's metadata and group offsets can be read.
    pub(super) async fn check_other_parts(&self, point: &RecoveryPoint) -> Result<(), RemoteError> {
        for index in 0..point.part_count(Section::Metadata) {
            self.part::<SavedRecord>(point, index).await?;
        }
        for index in 0..point.part_count(Section::Offsets) {
            self.part::<GroupOffset>(point, index).await?;
        }
        Ok(())
    }

    /// The newest complete point that a choice allows. `names` are in order. A corrupt one is an error, and is never skipped.
    pub(super) async fn newest_complete(
        &self,
        names: &[String],
        choice: &PointChoice,
    ) -> Result<Option<RecoveryPoint>, RemoteError> {
        for name in names.iter().rev().filter(|name| choice.allows(name)) {
            if let Some(point) = self.attempt(|| self.remote.read_point(name)).await?
                && !choice.is_too_early_for(&point)
            {
                return Ok(Some(point));
            }
        }
        Ok(None)
    }
}
