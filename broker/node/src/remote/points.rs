//! Reads, writes and expires the objects of recovery points, and checks a partition against one.

use std::collections::BTreeSet;

use bytes::Bytes;
use env::{Env, PutCondition};
use model::{Offset, TimestampMs};
use remote::{Entry, Head, PointEnd, PointItem, RecoveryPoint, is_point_name, keys};

use super::lookup::head_key;
use super::{RemoteError, RemoteErrorKind, RemoteOwner, RemoteStorage};

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    /// From the oldest, including unfinished ones.
    pub(crate) async fn point_names(&self) -> Result<Vec<String>, RemoteError> {
        let mut names = self.store.folders(keys::POINTS).await?;
        names.retain(|name| is_point_name(name));
        names.sort();
        Ok(names)
    }

    /// `None` unless it is complete.
    pub(crate) async fn read_point(&self, name: &str) -> Result<Option<RecoveryPoint>, RemoteError> {
        let found =
            self.store.get(&keys::point_complete(name), |bytes| RecoveryPoint::decode(name, bytes)).await?;
        Ok(found.map(|(point, ..)| point))
    }

    pub(crate) async fn read_part<T: PointItem>(
        &self,
        point: &RecoveryPoint,
        index: usize,
    ) -> Result<Vec<T>, RemoteError> {
        let key = keys::point_part(&point.name, T::SECTION, index);
        let found = self.store.get(&key, |bytes| point.decode_part(index, bytes)).await?;
        found.map(|(items, ..)| items).ok_or_else(|| RemoteError::missing(&key))
    }

    /// Writes an object of a point, if this cluster still owns the bucket in that generation.
    pub(crate) async fn write_for_point(
        &self,
        generation: u32,
        key: &str,
        bytes: Bytes,
    ) -> Result<(), RemoteError> {
        self.check(false).await?;
        if self.owned_generation() != Some(generation) {
            return Err(RemoteError::retry("the bucket's generation has changed"));
        }
        self.store.put(key, vec![bytes], PutCondition::Always).await.map(drop)
    }

    /// Deletes the points whose successor is older than the deletion delay; without a backup, the last one too. Returns the
    /// time before which no remaining or unfinished point was begun.
    pub(super) async fn remove_old_points(&self) -> Result<Option<TimestampMs>, RemoteError> {
        let names = self.point_names().await?;
        let (mut oldest, mut keeps_any) = (None, self.node.configs(&self.metadata.image()).has_backup());
        for (index, name) in names.iter().enumerate() {
            match self.read_point(name).await {
                Ok(Some(point)) if self.has_delay_passed(point.time) => oldest = Some((index, point.time)),
                Ok(Some(point)) => {
                    (oldest, keeps_any) = (oldest.or(Some((0, point.time))), true);
                    break;
                }
                Err(error) if error.kind != RemoteErrorKind::Missing => return Err(error),
                _ => {}
            }
        }
        let kept = keeps_any.then(|| oldest.unwrap_or((0, TimestampMs::NONE)));
        for name in &names[..kept.map_or(names.len(), |(index, _)| index)] {
            self.delete_folder(&keys::point(name), keys::point_complete(name)).await?;
        }
        Ok(kept.map(|(_, time)| time))
    }

    /// A partition's head, and up to where that has the records of a point.
    pub(crate) async fn head_at_point(
        &self,
        folder: &str,
        generation: u32,
        end: PointEnd,
        may_have_taken_over: bool,
    ) -> Result<(Option<Head>, Offset), RemoteError> {
        let key = head_key(folder);
        let head = self.store.get(&key, Head::decode).await?.map(|(head, ..)| head);
        let generation = head
            .as_ref()
            .filter(|_| may_have_taken_over)
            .map_or(generation, |it| it.writer.generation.max(generation));
        match end.within(generation, head.as_ref()) {
            Ok(offset) => Ok((head, offset)),
            Err(_) if head.is_none() => Err(RemoteError::missing(&key)),
            Err(reason) => Err(RemoteError::corrupt(&key, reason)),
        }
    }

    /// Fails if an object of the head does not exist.
    pub(crate) async fn require_objects(&self, folder: &str, head: &Head) -> Result<(), RemoteError> {
        self.first_missing(folder, head)
            .await?
            .map_or(Ok(()), |it| Err(RemoteError::missing(&it.data_key(folder))))
    }

    /// The first object that does not exist, unless its writer has replaced or expired it meanwhile.
    pub(super) async fn first_missing(
        &self,
        folder: &str,
        head: &Head,
    ) -> Result<Option<Entry>, RemoteError> {
        // Random numbers take less memory than names.
        let (mut listed, mut page) = (BTreeSet::new(), None);
        while !head.objects.is_empty() {
            let listing = self.store.list(folder, page.as_deref()).await?;
            listed.extend(listing.objects.iter().filter_map(|name| keys::random_of_data(name)));
            page = listing.next_page;
            if page.is_none() {
                break;
            }
        }
        let mut current = None;
        for start in Vec::from_iter(head.pages.iter().map(|page| page.start).chain([head.end()])) {
            for entry in self.store.objects_around(folder, head, start).await? {
                if listed.contains(&entry.random) {
                    continue;
                }
                if current.is_none() {
                    current = self.store.read_head(folder).await?;
                }
                let current = current.as_ref().map_or(head, |stored| &stored.head);
                if self.store.object_at(folder, current, entry.start).await? == Some(entry) {
                    return Ok(Some(entry));
                }
            }
        }
        Ok(None)
    }
}
