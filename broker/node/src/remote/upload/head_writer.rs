//! A leader's changes to a head. Nothing counts until [`HeadWriter::commit`], and nothing is deleted before.

use env::{Env, ObjectVersion, PutCondition};
use model::Offset;
use remote::keys::{self, ObjectKind, ObjectName};
use remote::{Entry, Garbage, Head, ManifestName, Page, Writer, containing};
use tokio::sync::MutexGuard;

use super::Uploads;
use super::progress::Term;
use crate::remote::context::RemoteContext;
use crate::remote::context::with_log;
use crate::remote::ownership::Role;
use crate::remote::store::StoredHead;
use crate::remote::{RemoteError, RemoteErrorKind, RemoteOwner};

/// The state of the metadata for which a head is changed.
#[derive(Clone, Copy)]
pub(crate) struct Leadership {
    pub(crate) writer: Writer,
    /// Whether the topic is tiered or backed up.
    pub(crate) is_in_bucket: bool,
}

pub(crate) struct HeadWriter<'a, E: Env, P> {
    pub(super) uploads: &'a Uploads<E, P>,
    pub(crate) partition: &'a P,
    pub(crate) folder: String,
    pub(crate) writer: Writer,
    /// With the changes so far.
    pub(crate) head: Head,
    /// `None` if the bucket has no head yet.
    pub(crate) version: Option<ObjectVersion>,
    /// The objects that the changes have taken out of the head.
    pub(super) dropped: Vec<ObjectName>,
    pub(crate) is_in_bucket: bool,
    /// Whether the head is no longer that of the previous owner, but an earlier one.
    pub(super) is_rebuilt: bool,
    _exclusive: MutexGuard<'a, ()>,
}

impl<'a, E: Env, P: RemoteOwner<E>> HeadWriter<'a, E, P> {
    /// Reads the head, unless the cached one has the `known` random number.
    pub(crate) async fn open(
        uploads: &'a Uploads<E, P>,
        partition: &'a P,
        Leadership { writer, is_in_bucket }: Leadership,
        known: Option<u64>,
    ) -> Result<Self, RemoteError> {
        let _exclusive = partition.remote().upload.writing.lock().await;
        let folder = partition.folder();

        let stored = match uploads.store.cached_head(&folder) {
            Some(cached) if Some(cached.head.random) == known => Some(cached),
            _ => uploads.reads.read_head(partition).await?,
        };
        let version = stored.as_ref().and_then(|stored| stored.version.clone());
        let head = match stored {
            Some(stored) => stored.head.clone(),
            None => Head::empty(
                &partition.topic_partition().topic,
                writer,
                with_log(partition, |log| log.log_start_offset())?,
            ),
        };

        let dropped = Vec::new();
        let this = Self {
            uploads,
            partition,
            folder,
            writer,
            head,
            version,
            dropped,
            is_in_bucket,
            is_rebuilt: false,
            _exclusive,
        };
        this.refuse_later_writer().await?;
        Ok(this)
    }

    /// Fails unless the current metadata has this leadership, or gives this broker the last upload of a deleted topic.
    pub(crate) fn check_leadership(&self) -> Result<(), RemoteError> {
        let RemoteContext { node, raft, .. } = &*self.uploads.context;
        let name = self.partition.topic_partition();

        let leads = raft.current_image().is_some_and(|image| {
            let (topic_id, index) = self.partition.key();
            if let Some(upload) = image.last_upload(topic_id, index) {
                let is_uploader = image.last_uploader(topic_id, index) == Some(node.config.node_id);
                return is_uploader && upload.epoch == self.writer.epoch;
            }

            let registration = image.partition(topic_id, name.partition);
            registration
                .is_some_and(|it| it.leader == node.config.node_id && it.leader_epoch == self.writer.epoch)
                && node.configs(&image).is_in_bucket(&name.topic) == self.is_in_bucket
        });
        if !leads || self.uploads.ownership.role() != Role::Owner(self.writer.generation) {
            return Err(RemoteError::retry("the leadership has ended, or the metadata is not current"));
        }
        Ok(())
    }

    /// Takes the records of another head in place of the current ones. A sweep finds the former objects.
    pub(crate) fn replace_records(&mut self, new: Head) {
        let Head { protected_until, has_manifests, .. } = self.head;
        self.head = Head { protected_until, has_manifests, ..new };
    }

    /// Removes the batches that end after `offset`. Their objects stay for the deletion delay.
    pub(crate) async fn truncate(&mut self, offset: Offset) -> Result<(), RemoteError> {
        let store = &self.uploads.store;

        // The objects of the page in which the log now ends return into the head.
        let mut last_page = Vec::new();
        if offset > self.head.log_start
            && let Some(last) = store.object_before(&self.folder, &self.head, offset).await?
            && let Some(page) = containing(&self.head.pages, last.start)
        {
            last_page = store.page(&self.folder, page).await?.0.clone();
        }
        let shortened = self.put_shortened(offset).await?;

        let epochs = self.head.epochs.clone();
        self.head.truncate(offset, &last_page);
        if let Some(entry) = shortened {
            self.head.push(entry, &epochs);
        }
        self.protect_former_objects();
        Ok(())
    }

    /// Keeps the objects that the head no longer references for the deletion delay. The new value also tells a restore that
    /// this head may not continue an earlier manifest.
    pub(crate) fn protect_former_objects(&mut self) {
        let context = &self.uploads.context;
        self.head.protected_until = context.end_of_delay(context.timestamp());
    }

    /// If `offset` is within an object, writes a new one with the batches before it.
    async fn put_shortened(&self, offset: Offset) -> Result<Option<Entry>, RemoteError> {
        let Self { uploads, folder, head, .. } = self;
        // The page that begins there may be the reason for the truncation.
        if offset <= head.log_start || head.entries().any(|entry| entry.start == offset) {
            return Ok(None);
        }
        let Some(entry) = uploads.store.object_at(folder, head, offset).await?.filter(|it| it.start < offset)
        else {
            return Ok(None);
        };

        let _memory = uploads.reserve_upload(entry.data_bytes).await;
        let Some(built) = uploads.shortened(folder, head, &entry, offset, self.writer).await? else {
            return Ok(None);
        };
        uploads.store.put(&built.entry.data_key(folder), built.parts, PutCondition::Always).await?;
        Ok(Some(built.entry))
    }

    /// Raises the head's log start offset towards `start`, by at most one page.
    pub(super) async fn expire(&mut self, start: Offset) -> Result<(), RemoteError> {
        assert!(start > self.head.log_start, "the log start offset of {} does not advance", self.folder);

        let Some(page) = self.head.pages.first().copied() else {
            let objects = std::mem::take(&mut self.head.objects);
            self.head.objects = self.drop_before(start, objects);
            self.head.start_at(start);
            return Ok(());
        };

        let start = start.min(page.end);
        let objects = match self.uploads.store.page(&self.folder, &page).await {
            Ok(page) => page.0.clone(),
            // The whole page expires, and a sweep finds its objects.
            Err(error) if error.kind == RemoteErrorKind::Missing && start == page.end => Vec::new(),
            Err(error) => return Err(error),
        };

        let kept = self.drop_before(start, objects);
        if kept.is_empty() {
            self.head.pages.remove(0);
            self.dropped.push(page.name(ObjectKind::Page));
        } else if kept[0].start > page.start {
            self.head.pages[0] = self.put_page(Page(kept)).await?;
            self.dropped.push(page.name(ObjectKind::Page));
        }
        self.head.start_at(start);
        Ok(())
    }

    /// Drops the objects that end by `start`, and returns the others.
    fn drop_before(&mut self, start: Offset, mut objects: Vec<Entry>) -> Vec<Entry> {
        let kept = objects.split_off(objects.partition_point(|object| object.end <= start));
        self.dropped.extend(objects.iter().map(|object| object.name(ObjectKind::Data)));
        kept
    }

    async fn put_page(&self, page: Page) -> Result<Entry, RemoteError> {
        let entry = page.entry(self.writer, self.uploads.context.node.env.random_u64());
        self.uploads
            .store
            .put(&entry.page_key(&self.folder), vec![page.encode()], PutCondition::Always)
            .await?;
        Ok(entry)
    }

    /// Asks for a sweep in the next pass. With manifests, orphans wait for the next round of sweeps, which reads the points.
    pub(super) fn note_orphans(&self) {
        if !self.head.has_manifests {
            self.partition.remote().upload.progress.lock().has_orphans = true;
        }
    }

    /// Spares the next pass the reading of a head that a sweep has written again with the same records.
    pub(crate) fn update_summary(&self, term: Term) {
        let mut progress = self.partition.remote().upload.progress.lock();
        if progress.term == term
            && let Some(summary) = &mut progress.head
        {
            summary.random = self.head.random;
            summary.has_manifests = self.head.has_manifests;
        }
    }

    /// Writes the head if no other leader has. After an error it must be read again, because the write may have happened.
    pub(crate) async fn commit(&mut self) -> Result<(), RemoteError> {
        self.commit_for(None).await
    }

    /// Like [`HeadWriter::commit`], and saves the head as a manifest for a recovery point.
    ///
    /// The manifest is written first, and counts only if the head's write succeeds. So whoever sweeps with this head or a
    /// later one finds the manifest in the listing.
    pub(super) async fn commit_for(&mut self, point: Option<String>) -> Result<(), RemoteError> {
        let uploads = self.uploads;
        while self.head.objects.len() > uploads.context.config.page_entry_count {
            let page = Page(self.head.objects.drain(..uploads.context.config.page_entry_count).collect());
            let entry = self.put_page(page).await?;
            self.head.pages.push(entry);
        }

        self.check_leadership()?;
        if self.is_takeover() {
            Box::pin(self.save_former_head()).await?;
        }
        self.head.writer = self.writer;
        self.head.random = uploads.context.node.env.random_u64();
        self.head.has_manifests |= point.is_some();
        mistakes::inject!(HeadForgetsItsManifests => self.head.has_manifests = false);
        let bytes = self.head.encode().expect("a changed head is consistent");
        let garbage = Garbage::dropped(&self.folder, &self.head, &std::mem::take(&mut self.dropped));
        mistakes::inject!(ObjectsAreDeletedBeforeTheHeadWrite => uploads.deletions.add(garbage.clone()));

        if let Some(point) = &point {
            let key = ManifestName { point: point.clone(), random: self.head.random }.key(&self.folder);
            uploads.store.put(&key, vec![bytes.clone()], PutCondition::Always).await?;
        }

        let condition = self.version.clone().map_or(PutCondition::IfAbsent, PutCondition::IfMatch);
        mistakes::inject!(HeadIsWrittenUnconditionally => let condition = PutCondition::Always);
        self.version = Some(uploads.store.put(&keys::head(&self.folder), vec![bytes], condition).await?);
        uploads
            .store
            .cache_head(&self.folder, StoredHead { head: self.head.clone(), version: self.version.clone() });

        if let Some(point) = &point {
            self.confirm_manifest(point);
        }
        uploads.deletions.add(garbage);
        Ok(())
    }
}
