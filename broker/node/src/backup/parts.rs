//! Writes one section of a recovery point, in parts of a bounded size.

use env::Env;
use remote::{PointItem, RecoveryPoint};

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
        backup.attempt(|| backup.remote.collector.write_for_point(generation, &key, bytes.clone())).await
    }
}
